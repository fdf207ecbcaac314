"""A node's status as `holdfast region status` prints it, and back again for the runbooks' Preflight. Pure: no I/O."""

from __future__ import annotations

from collections.abc import Mapping
from datetime import UTC, datetime
from typing import Any

from ..nodes.guard import FENCED, Guard, recorded
from ..nodes.status import Status, Statuses, serving_epoch
from ..settings import NodeSettings

#: Attributes of Status that are printed under their own name, and only if they are set.
_OPTIONAL = (
    "restored_to",
    "history",
    "history_before",
    "fenced_epoch",
    "copied_ms",
    "horizon_ms",
    "note",
    "switchover",
)


def document(settings: NodeSettings, own: Statuses, peers: Statuses, foreign_epoch: int = 0) -> dict[str, Any]:
    """``epoch``: the highest that any node shows, be it a fence's; ``serving_epoch``: that of our voters."""
    epochs = [s.guard.region_epoch for s in (*own.values(), *peers.values()) if s.guard is not None]
    shown: dict[str, Any] = {"region": settings.region, "epoch": max([*epochs, foreign_epoch])}
    shown |= {"serving_epoch": serving_epoch(own, settings.region)}
    shown |= {"tombstone_grace_seconds": settings.tombstone_grace_sec}
    if settings.changing:
        shown["changing"] = sorted(settings.changing)
    return shown | {"nodes": {n: dump(s) for n, s in own.items()}, "peers": {n: dump(s) for n, s in peers.items()}}


def dump(status: Status) -> dict[str, Any]:
    if not status.reachable:
        return {"reachable": False, "reason": status.reason}
    guard = status.guard
    beat = status.heartbeat_ms
    shown: dict[str, Any] = {"reachable": True, "role": status.role, "link": status.link}
    shown |= {"state": guard.state if guard else None, "region": guard.region if guard else None}
    shown |= {"node": guard.node if guard else None, "region_epoch": guard.region_epoch if guard else None}
    shown |= {"membership_epoch": guard.membership_epoch if guard else None}
    shown |= {"recorded_nodes": guard.nodes.split(",") if guard and guard.nodes else None}
    shown |= {"incarnation": guard.incarnation if guard else None, "confirmed": status.is_confirmed}
    shown |= {"keys": status.keys, "offset": status.offset, "lag_seconds": status.lag_seconds}
    shown |= {
        "heartbeat": datetime.fromtimestamp(beat / 1000, UTC).isoformat(timespec="milliseconds") if beat else None
    }
    if status.role == "replica":
        shown |= {"primary_offset": status.primary_offset, "link_down_seconds": status.link_down_seconds}
    if status.fenced_from or (guard is not None and guard.state == FENCED):
        shown["fenced_from"] = status.fenced_from
    unset = Status(True)
    shown |= {name: getattr(status, name) for name in _OPTIONAL if getattr(status, name) != getattr(unset, name)}
    problems = [p for p in (status.reason, status.trouble) if p]
    return shown | ({"problem": "; ".join(problems)} if problems else {})


def load(name: str, shown: Mapping[str, Any]) -> Status:
    """The part of a status that a promotion is judged by.

    Hosts may run an older release than the runbook, so fields that it does not print get their defaults.
    """
    if not shown["reachable"]:
        return Status(False, shown["reason"])
    guard = None
    if shown.get("state"):
        epochs = shown["region_epoch"], shown.get("membership_epoch", 1)
        nodes = recorded(shown.get("recorded_nodes") or ())
        guard = Guard(shown["state"], shown["region"], shown.get("node", name), *epochs, "", nodes)
    beat = shown.get("heartbeat")
    return Status(
        True,
        role=shown["role"],
        guard=guard,
        fenced_from=shown.get("fenced_from", ""),
        heartbeat_ms=round(datetime.fromisoformat(beat).timestamp() * 1000) if beat else None,
        trouble=shown.get("problem", ""),
        **{field: shown[field] for field in _OPTIONAL if field in shown},
    )
