"""Node statuses for tests of the region logic."""

from __future__ import annotations

from dataclasses import replace

from holdfast.nodes.guard import MEMBER, Guard
from holdfast.nodes.status import Status

NAMES = ("a", "b", "c")
AWAY = Status(False, "connect")


def primary(
    node: str, region: str = "west", epoch: int = 1, state: str = MEMBER, confirmed: bool = True, **more: object
) -> Status:
    guard = Guard(state, region, node, epoch, 1, f"inc-{node}")
    made = Status(True, guard=guard, run_id=f"run-{node}", confirmed=f"run-{node}" if confirmed else "an older run")
    return replace(made, **more)  # type: ignore[arg-type]


def copy(node: str, region: str = "west", epoch: int = 1) -> Status:
    return replace(primary(node, region, epoch), role="replica", link="up")
