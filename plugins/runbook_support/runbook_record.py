"""The contents of record.json: timed phases, and arguments without secrets."""

from __future__ import annotations

import dataclasses
import datetime
import re
import time
from pathlib import Path
from typing import Any

#: `prefix`, like `key`, is part of a user's key.
SECRET = re.compile(r"password|secret|passphrase|token|key|^prefix$", re.IGNORECASE)
HIDDEN = "(not recorded)"
SLOWEST = 5


def now() -> str:
    return datetime.datetime.now(datetime.UTC).isoformat(timespec="milliseconds").replace("+00:00", "Z")


def previous(run: Path) -> str | None:
    """The name of the run before this one. It lets a report notice a run that was deleted or never shared."""
    return max((path.name for path in run.parent.glob("[0-9]*T*Z-*/") if path.name < run.name), default=None)


def without_secrets(held: Any, name: str = "") -> Any:
    if SECRET.search(name) and not isinstance(held, bool):
        return HIDDEN
    if isinstance(held, dict):
        return {str(key): without_secrets(value, str(key)) for key, value in held.items()}
    return [without_secrets(value) for value in held] if isinstance(held, list) else held


def arguments_shown(given: dict[str, Any]) -> dict[str, Any]:
    """Without secrets, also where one is repeated under another name: what is typed to confirm may be the key itself."""
    hidden = {str(value) for name, value in given.items() if SECRET.search(name) and not isinstance(value, bool)}
    return dict(without_secrets({name: HIDDEN if isinstance(value, str) and value in hidden else value for name, value in given.items()}))


@dataclasses.dataclass
class Task:
    name: str
    own: bool
    lock: bool
    began: float
    last: float
    skipped: bool = True

    @property
    def seconds(self) -> float:
        return self.last - self.began


@dataclasses.dataclass
class Phase:
    number: int
    title: str
    started: str = dataclasses.field(default_factory=now)
    began: float = dataclasses.field(default_factory=time.monotonic)
    ended: str | None = None
    over: float | None = None
    #: Whether a task has changed something on a host, or may have when it failed.
    acted: bool = False
    tasks: list[Task] = dataclasses.field(default_factory=list)

    def end(self) -> None:
        if self.over is None:
            self.ended, self.over = now(), time.monotonic()

    def report(self, failed: bool) -> dict[str, Any]:
        seconds = (self.over or time.monotonic()) - self.began
        busy = sum(task.seconds for task in self.tasks if not task.own)
        slowest = sorted(self.tasks, key=lambda task: task.seconds, reverse=True)[:SLOWEST]
        return {
            "number": self.number,
            "title": self.title,
            "started": self.started,
            "ended": self.ended,
            "result": "failed" if failed else "skipped" if all(task.skipped for task in self.tasks) else "ok",
            "tasks": len(self.tasks),
            "seconds": round(seconds, 3),
            "ansible_seconds": round(max(0.0, seconds - busy), 3),
            "slowest": [{"task": task.name, "seconds": round(task.seconds, 3)} for task in slowest],
        }


def new(runbook: str, operator: str, commit: str, inventory: str, given: dict[str, Any]) -> dict[str, Any]:
    """The verdict starts as "interrupted", so that it is right even after kill -9."""
    return {
        "format": 1,
        "runbook": runbook,
        "drill": False,
        "reason": "",
        "operator": operator,
        "git_commit": commit,
        "inventory": inventory,
        "started": now(),
        "ended": None,
        "arguments": arguments_shown(given),
        "phases": [],
        "fault": None,
        "verdict": "interrupted",
        "failed_phase": None,
        "failed_task": None,
        "failed_hosts": [],
        "stopped": None,
        "facts": {},
        "targets": {},
        "rto_seconds": None,
        "rpo_seconds": None,
        "loss_window_seconds": None,
        "lost_acked_total": None,
        "lost_acked_writes": None,
    }
