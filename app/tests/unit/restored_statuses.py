"""Node statuses of a region that was restored from backups."""

from __future__ import annotations

from dataclasses import replace

from holdfast.nodes.guard import RECOVERING, Guard
from holdfast.nodes.status import Status

NAMES = ("a", "b", "c")
T = "2026-05-01T10:14:59Z"
GRACE = 60.0


def node(name: str, state: str, epoch: int = 1, region: str = "east", **more: object) -> Status:
    made = Status(True, guard=Guard(state, region, name, epoch, 1, f"inc-{name}"), run_id=f"run-{name}")
    return replace(made, **more)  # type: ignore[arg-type]


def restored(name: str, **more: object) -> Status:
    return node(name, RECOVERING, **{"restored_to": T, **more})  # type: ignore[arg-type]
