"""Converts node statuses to and from the JSON that `holdfast region status` prints. Pure: no I/O."""

from __future__ import annotations

from dataclasses import replace
from datetime import UTC, datetime
from typing import Any, Final, NotRequired, TypedDict

from ..nodes.guard import FENCED, Guard, recorded
from ..nodes.status import Status, Statuses, serving_epoch
from ..nodes.voting import Votes, WhyNot, polled_votes
from ..settings import NodeSettings

#: Attributes of Status that are printed under their own name, and only if they are set.
_OPTIONAL: Final = (
    "restored_to",
    "history",
    "history_before",
    "fenced_epoch",
    "copied_ms",
    "horizon_ms",
    "note",
    "switchover",
)


class NodeStatus(TypedDict, total=False):
    """One node. If it is unreachable, it has only the first four fields. nodes/status.py explains the others."""

    reachable: bool
    reason: str
    # Only in ``RegionStatus.nodes``, and not up to 0.4.0. Read them with ``load_votes``.
    votes: bool
    why_not: str  # a WhyNot, if it does not vote

    role: str  # primary or replica
    link: str  # to its primary: up or down; "-" on a primary
    confirmed: bool  # since its last restart
    keys: int | None
    offset: int | None
    lag_seconds: float | None
    heartbeat: str | None  # ISO 8601

    # From the node's guard, or None without one. A replica has its primary's guard.
    state: str | None
    region: str | None
    node: str | None
    region_epoch: int | None
    membership_epoch: int | None
    recorded_nodes: list[str] | None
    incarnation: str | None

    # Only on a replica.
    primary_offset: int | None
    link_down_seconds: int | None

    # Only where they apply.
    fenced_from: str  # the state before the fence
    restored_to: str
    history: int
    history_before: int | None
    fenced_epoch: int | None
    copied_ms: int | None
    horizon_ms: int
    note: str
    switchover: str
    awaits_verification: bool  # of its data, after a restart
    problem: str


class RegionStatus(TypedDict):
    """Both regions, as a host of ``region`` sees them."""

    region: str
    epoch: int  # the highest known region epoch, including fences
    serving_epoch: int  # that of this region's voters, or 0
    tombstone_grace_seconds: NotRequired[float]  # older releases omit it
    changing: NotRequired[list[str]]  # the nodes that are joining or leaving
    nodes: dict[str, NodeStatus]
    peers: dict[str, NodeStatus]  # the other region's nodes


def document(settings: NodeSettings, own: Statuses, peers: Statuses, foreign_epoch: int = 0) -> RegionStatus:
    epochs = [s.guard.region_epoch for s in (*own.values(), *peers.values()) if s.guard is not None]
    fields: RegionStatus = {
        "region": settings.region,
        "epoch": max([*epochs, foreign_epoch]),
        "serving_epoch": serving_epoch(own, settings.region),
        "tombstone_grace_seconds": settings.tombstone_grace_sec,
        "nodes": {name: dump(status) for name, status in own.items()},
        "peers": {name: dump(status) for name, status in peers.items()},
    }
    why_not = polled_votes(settings.region, own, single_region=not peers).why_not
    for name, node in fields["nodes"].items():
        node |= {"votes": False, "why_not": why_not[name].value} if name in why_not else {"votes": True}
    if settings.changing:
        fields["changing"] = sorted(settings.changing)
    return fields


def dump(status: Status) -> NodeStatus:
    if not status.reachable:
        return {"reachable": False, "reason": status.reason}
    guard = status.guard
    beat = status.heartbeat_ms
    fields: NodeStatus = {"reachable": True, "role": status.role, "link": status.link}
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
    if status.role == "primary" and status.awaits_verification:
        fields["awaits_verification"] = True
    unset = Status(True)
    for name in _OPTIONAL:
        if getattr(status, name) != getattr(unset, name):
            fields[name] = getattr(status, name)
    if problems := [p for p in (status.reason, status.fault) if p]:
        fields["problem"] = "; ".join(problems)
    return fields


def load(name: str, fields: NodeStatus) -> Status:
    """Parse the fields that are needed to plan a promotion.

    Hosts may run an older release than the runbook, so missing fields get their defaults.
    """
    if not fields["reachable"]:
        return Status(False, fields["reason"])
    guard = None
    if state := fields.get("state"):  # then no field of the guard is None
        epochs = fields["region_epoch"] or 0, fields.get("membership_epoch", 1) or 0
        nodes = recorded(fields.get("recorded_nodes") or ())
        guard = Guard(state, fields["region"] or "", fields.get("node", name) or "", *epochs, "", nodes)
    beat = fields.get("heartbeat")
    optional: dict[str, Any] = {field: fields[field] for field in _OPTIONAL if field in fields}
    return Status(
        True,
        role=fields["role"],
        guard=guard,
        fenced_from=fields.get("fenced_from", ""),
        heartbeat_ms=round(datetime.fromisoformat(beat).timestamp() * 1000) if beat else None,
        fault=fields.get("problem", ""),
        **optional,
    )


def load_votes(status: RegionStatus) -> Votes:
    """The votes that a host has printed. For a release that prints none, count them from its other fields."""
    nodes, printed = {}, status["nodes"]
    for name, fields in printed.items():
        confirmed = "this run" if fields.get("confirmed") else "an earlier run"
        verified = "an earlier run" if fields.get("awaits_verification") else "this run"
        nodes[name] = replace(load(name, fields), run_id="this run", confirmed=confirmed, verified=verified)
    counted = polled_votes(status["region"], nodes, single_region=not status["peers"])
    if any(fields.get("votes") is None for fields in printed.values()):
        return counted
    voters = {name: guard for name, node in nodes.items() if printed[name]["votes"] and (guard := node.guard)}
    return Votes(counted.members, voters, {n: WhyNot(printed[n]["why_not"]) for n in printed if n not in voters})
