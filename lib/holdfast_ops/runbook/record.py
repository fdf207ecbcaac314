"""The contents of record.json: timed phases, and arguments without secrets."""

import dataclasses
import datetime
import re
import time
from pathlib import Path
from typing import Any, TypedDict

from holdfast.evidence.record_json import PhaseRecord, RunRecord

#: Names of arguments whose values are not recorded. `prefix` is included because, like `key`, it reveals a user's key
#: or part of one.
SECRET = re.compile(r"password|secret|passphrase|token|key|^prefix$", re.IGNORECASE)
HIDDEN = "(not recorded)"
SLOWEST = 5


class CurrentRun(TypedDict, total=False):
    """What the engine tells role `evidence` about the run, in HOLDFAST_RUN. Empty outside a runbook."""

    name: str  # <UTC timestamp>-<runbook>
    runbook: str
    operator: str
    pid: int
    gate: bool  # confirms that no phase starts after a failed one
    given: list[str]  # the names of the -e variables
    attended: bool  # whether someone could answer a prompt
    # The runbook's declaration.Properties.
    emergency: bool
    applies_inventory: bool
    needs_current_checkout: bool


def now() -> str:
    return datetime.datetime.now(datetime.UTC).isoformat(timespec="milliseconds").replace("+00:00", "Z")


def previous(run: Path) -> str | None:
    """The name of the run before this one. It lets a report notice a run that was deleted or never shared."""
    names = (path.name for path in run.parent.glob("[0-9]*T*Z-*/") if " " not in path.name)  # skip copies: "NAME (1)"
    return max((name for name in names if name < run.name), default=None)


def without_secrets(data: Any, name: str = "") -> Any:
    if SECRET.search(name) and not isinstance(data, bool):
        return HIDDEN
    if isinstance(data, dict):
        return {str(key): without_secrets(value, str(key)) for key, value in data.items()}
    return [without_secrets(value) for value in data] if isinstance(data, list) else data


def redacted_arguments(given: dict[str, Any]) -> dict[str, Any]:
    """The arguments with secrets redacted, even if repeated under another name: `confirm` may contain the user's
    key.
    """
    hidden = {str(value) for name, value in given.items() if SECRET.search(name) and not isinstance(value, bool)}
    return dict(
        without_secrets(
            {name: HIDDEN if isinstance(value, str) and value in hidden else value for name, value in given.items()}
        )
    )


@dataclasses.dataclass
class Task:
    name: str
    is_overhead: bool
    lock: bool
    start_clock: float
    last: float
    skipped: bool = True

    @property
    def seconds(self) -> float:
        return self.last - self.start_clock


@dataclasses.dataclass
class Phase:
    number: int
    title: str
    started: str = dataclasses.field(default_factory=now)
    start_clock: float = dataclasses.field(default_factory=time.monotonic)
    ended: str | None = None
    end_clock: float | None = None
    #: Whether a task changed a host, or failed and so may have.
    acted: bool = False
    tasks: list[Task] = dataclasses.field(default_factory=list)

    def end(self) -> None:
        if self.end_clock is None:
            self.ended, self.end_clock = now(), time.monotonic()

    def report(self, failed: bool) -> PhaseRecord:
        seconds = (self.end_clock or time.monotonic()) - self.start_clock
        busy = sum(task.seconds for task in self.tasks if not task.is_overhead)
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


def new(runbook: str, operator: str, commit: str, inventory: str, given: dict[str, Any]) -> RunRecord:
    """A new record. Its verdict starts as "interrupted", so that it is correct even after kill -9."""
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
        "arguments": redacted_arguments(given),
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
