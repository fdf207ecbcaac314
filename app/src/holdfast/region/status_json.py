"""Converts node statuses to and from the JSON that `holdfast region status` prints. Pure: no I/O."""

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
    """Build the output. "epoch" is the highest known one, including fences; "serving_epoch" is that of our voters."""
    epochs = [s.guard.region_epoch for s in (*own.values(), *peers.values()) if s.guard is not None]
    fields: dict[str, Any] = {"region": settings.region, "epoch": max([*epochs, foreign_epoch])}
    fields |= {"serving_epoch": serving_epoch(own, settings.region)}
    fields |= {"tombstone_grace_seconds": settings.tombstone_grace_sec}
    if settings.changing:
        fields["changing"] = sorted(settings.changing)
    return fields | {"nodes": {n: dump(s) for n, s in own.items()}, "peers": {n: dump(s) for n, s in peers.items()}}


def dump(status: Status) -> dict[str, Any]:
    if not status.reachable:
        return {"reachable": False, "reason": status.reason}
    guard = status.guard
    beat = status.heartbeat_ms
    fields: dict[str, Any] = {"reachable": True, "role": status.role, "link": status.link}
    fields |= {"state": guard.state if guard else None, "region": guard.region if guard else None}
    fields |= {"node": guard.node if guard else None, "region_epoch": guard.region_epoch if guard else None}
    fields |= {"membership_epoch": guard.membership_epoch if guard else None}
    fields |= {"recorded_nodes": guard.nodes.split(",") if guard and guard.nodes else None}
    fields |= {"incarnation": guard.incarnation if guard else None, "confirmed": status.is_confirmed}
    fields |= {"keys": status.keys, "offset": status.offset, "lag_seconds": status.lag_seconds}
    fields |= {
        "heartbeat": datetime.fromtimestamp(beat / 1000, UTC).isoformat(timespec="milliseconds") if beat else None
    }
    if status.role == "replica":
        fields |= {"primary_offset": status.primary_offset, "link_down_seconds": status.link_down_seconds}
    if status.fenced_from or (guard is not None and guard.state == FENCED):
        fields["fenced_from"] = status.fenced_from
    unset = Status(True)
    fields |= {name: getattr(status, name) for name in _OPTIONAL if getattr(status, name) != getattr(unset, name)}
    problems = [p for p in (status.reason, status.fault) if p]
    return fields | ({"problem": "; ".join(problems)} if problems else {})


def load(name: str, fields: Mapping[str, Any]) -> Status:
    """Parse the fields that are needed to plan a promotion.

    Hosts may run an older release than the runbook, so missing fields get their defaults.
    """
    if not fields["reachable"]:
        return Status(False, fields["reason"])
    guard = None
    if fields.get("state"):
        epochs = fields["region_epoch"], fields.get("membership_epoch", 1)
        nodes = recorded(fields.get("recorded_nodes") or ())
        guard = Guard(fields["state"], fields["region"], fields.get("node", name), *epochs, "", nodes)
    beat = fields.get("heartbeat")
    return Status(
        True,
        role=fields["role"],
        guard=guard,
        fenced_from=fields.get("fenced_from", ""),
        heartbeat_ms=round(datetime.fromisoformat(beat).timestamp() * 1000) if beat else None,
        fault=fields.get("problem", ""),
        **{field: fields[field] for field in _OPTIONAL if field in fields},
    )
