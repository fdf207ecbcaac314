"""Node statuses and entries of two regions after a failover."""

from __future__ import annotations

from typing import Any

from holdfast.nodes.guard import FENCED, MEMBER, Guard
from holdfast.nodes.status import Status
from holdfast.region.compare import Entry, plan

NAMES = ("a", "b", "c")


def cp(epoch: int, counter: int, kind: str = "v") -> Entry:
    return Entry(f"{epoch:08x}.{counter:016x}.{'1' * 28}", kind)


def status(node: str, region: str, epoch: int, state: str, members: int = 1, **more: Any) -> Status:
    return Status(True, guard=Guard(state, region, node, epoch, members, f"inc-{node}"), run_id=f"run-{node}", **more)


WEST = {n: status(n, "west", 2, FENCED) for n in NAMES}
EAST = {n: status(n, "east", 2, MEMBER, 2, copied_ms=5) for n in NAMES}


def planned(own: Any, peers: Any, without: str = "", without_peers: str = "") -> Any:
    return plan(own, peers, "west", frozenset(without), frozenset(without_peers))
