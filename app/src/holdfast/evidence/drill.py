"""Parses record.json, the record of one runbook run.

Invalid display-only fields are ignored. An invalid field that the verdict or the results depend on raises BrokenRecord.
"""

from __future__ import annotations

import json
from collections.abc import Mapping
from dataclasses import dataclass
from pathlib import Path
from typing import Any, Literal

from ..probe.records import parse_time
from .record_json import PhaseRecord, RunRecord

FORMAT = 1
RECORD, PROBE, PAGE = "record.json", "probe.jsonl", "report.html"
VERDICTS = ("passed", "failed", "interrupted")
DEFAULT_TARGETS = {"rto_seconds": 900.0, "rpo_seconds": 300.0}
#: The fields that ``Drill.text`` and ``Drill.number`` read. mypy checks them against RunRecord.
TextField = Literal[
    "reason", "operator", "operator_key", "operator_name", "git_commit", "inventory", "previous_run", "failed_task"
]
Figure = Literal[
    "rto_seconds",
    "rpo_seconds",
    "loss_window_seconds",
    "lost_acked_total",
    "lost_acked_writes",
    "lost_acked_after_fault",
    "refused_seconds",
]
#: Maps the name of each target or aim to the measured figure that it limits. Missing a target fails the drill; an aim
#: is only displayed.
LIMITS: dict[str, Figure] = {
    "rto_seconds": "rto_seconds",
    "rpo_seconds": "loss_window_seconds",
    "lost_acked_total": "lost_acked_total",
    "lost_acked_writes": "lost_acked_writes",
    "lost_acked_after_fault": "lost_acked_after_fault",
    "refused_seconds": "refused_seconds",
}
LOSS_COUNTS = ("lost_acked_total", "lost_acked_writes", "lost_acked_after_fault")
MAX_BYTES = 8 << 20


class BrokenRecord(Exception):
    """record.json is missing or invalid; the message says how."""


@dataclass(frozen=True, slots=True)
class Phase:
    """One phase of the runbook. ``started`` and ``ended`` are Unix times, or None if not recorded."""

    number: int
    title: str
    started: float | None
    ended: float | None
    result: str
    tasks: int | None
    seconds: float | None
    ansible_seconds: float | None
    slowest: list[tuple[str, float]]


@dataclass(frozen=True, slots=True)
class Drill:
    """The record of one runbook run, whether or not it was a drill.

    ``run_verdict`` is the runbook's own result. Once the record is ``evaluated``, ``verdict`` also reflects the
    measurements.
    """

    raw: RunRecord  # as stored: a damaged record may have a value of any type in any field
    name: str
    runbook: str
    drill: bool
    started: float
    ended: float | None
    phases: list[Phase]
    fault_kind: str | None
    fault_at: float | None
    run_verdict: str
    verdict: str
    targets: dict[str, float]
    aims: dict[str, float]
    measured: bool

    @property
    def evaluated(self) -> bool:
        """Whether `holdfast evidence report` has processed this record."""
        return isinstance(self.raw.get("measured"), bool)

    @property
    def planned(self) -> bool:
        """Whether the run involved neither a failover nor a fault."""
        return self.runbook != "dr_failover" and self.fault_kind not in ("power", "partition", "link")

    @property
    def shown_verdict(self) -> str:
        """The verdict to display. A drill counts as passed only if it was measured."""
        if self.drill and self.verdict == "passed" and not self.measured:
            return "failed"
        return self.verdict

    def text(self, key: TextField) -> str:
        value = self.raw.get(key)
        return value if isinstance(value, str) else ""

    def number(self, key: Figure) -> float | None:
        return number(self.raw.get(key))

    def mapping(self, key: Literal["arguments", "facts"]) -> dict[str, Any]:
        value = self.raw.get(key)
        return value if isinstance(value, dict) else {}

    @property
    def operator(self) -> str:
        """The owner of the SSH key, if a key was recorded, and the local account."""
        name = self.text("operator_name") or (self.text("operator_key") and "unlisted key")
        return f"{name} ({self.text('operator')})" if name else self.text("operator")

    @property
    def lost_total(self) -> float | None:
        """The number of lost writes.

        Older records have no total, so add their counts from before and after the fault.
        """
        before = self.number("lost_acked_writes")
        if before is None:
            return None
        return self.number("lost_acked_total") or before + (self.number("lost_acked_after_fault") or 0)

    @property
    def loss_window(self) -> float | None:
        """The loss window in seconds, or None if unknown.

        Older records have only ``rpo_seconds``, which is the same unless writes were lost after the fault.
        """
        window = self.number("loss_window_seconds")
        return self.number("rpo_seconds") if window is None and not self.number("lost_acked_after_fault") else window

    @property
    def unreplicated(self) -> dict[str, float | None]:
        """How many unreplicated writes a failback exported and replayed. Empty for other runs."""
        counts = self.mapping("facts").get("unreplicated_writes")
        return {name: number(value) for name, value in counts.items()} if isinstance(counts, dict) else {}

    @property
    def switch(self) -> tuple[float | None, float | None]:
        """Start and end of the Switch phase, which may span several plays."""
        parts = [p for p in self.phases if p.title.split(" ")[0].lower() == "switch" and p.result != "skipped"]
        starts = [p.started for p in parts if p.started is not None]
        ends = [p.ended for p in parts if p.ended is not None]
        return min(starts, default=None), max(ends, default=None)

    @property
    def last_at(self) -> float:
        return self.started if self.ended is None else self.ended


def load(directory: Path) -> Drill:
    """Read and parse the record.json in ``directory``. Raises BrokenRecord."""
    path = directory / RECORD
    try:
        if path.stat().st_size > MAX_BYTES:
            raise BrokenRecord(f"{RECORD} is larger than {MAX_BYTES >> 20} MiB")
        raw = json.loads(path.read_text(encoding="utf-8", errors="replace"))
    except FileNotFoundError:
        raise BrokenRecord(f"{RECORD} is missing: it was deleted, or the run has not written it") from None
    except OSError as error:
        raise BrokenRecord(f"{RECORD} cannot be read ({error.strerror})") from None
    except (ValueError, RecursionError):
        raise BrokenRecord(f"{RECORD} is not valid JSON: it may be truncated") from None
    return parse(raw, directory.resolve().name)


def parse(raw: RunRecord, name: str) -> Drill:
    """Validate the decoded record.json of the run ``name``. Raises BrokenRecord."""
    if not isinstance(raw, dict) or raw.get("format") != FORMAT:
        raise BrokenRecord(f"{RECORD} is not in format {FORMAT}")
    runbook, verdict = raw.get("runbook"), raw.get("verdict")
    if not isinstance(runbook, str) or not runbook:
        raise BrokenRecord(f"{RECORD} does not name a runbook")
    if verdict not in VERDICTS:
        raise BrokenRecord(f"{RECORD} has no verdict: the run is still in progress or did not finish")
    if not isinstance(raw.get("drill"), bool):
        raise BrokenRecord(f"{RECORD} does not say whether it was a drill")
    started = _time(raw, "started")
    if started is None:
        raise BrokenRecord(f"{RECORD} has no start time")
    given = raw.get("fault")
    fault: dict[str, Any] = given if isinstance(given, dict) else {}
    run_verdict = raw.get("run_verdict")
    return Drill(
        raw=raw,
        name=name,
        runbook=runbook,
        drill=raw["drill"],
        started=started,
        ended=_time(raw, "ended"),
        phases=[_phase(p) for p in _objects(raw.get("phases"))],
        fault_kind=fault.get("kind") if isinstance(fault.get("kind"), str) else None,
        fault_at=_time(fault, "at"),
        run_verdict=run_verdict if run_verdict in VERDICTS else verdict,
        verdict=verdict,
        targets=_targets(runbook, _limits(raw, "targets")),
        aims=_limits(raw, "aims"),
        measured=raw.get("measured") is True,
    )


def number(value: Any) -> float | None:
    """A finite number that is not negative, else None."""
    if isinstance(value, bool) or not isinstance(value, (int, float)) or not 0 <= value < 1e100:
        return None
    return float(value)


def _targets(runbook: str, given: dict[str, float]) -> dict[str, float]:
    """Add the default targets. A switchover may lose only the writes that a target in LOSS_COUNTS allows.

    An RPO target allows none: every record has one, and it is meant for failovers.
    """
    if runbook != "dr_failback" or "lost_acked_total" in given:
        return DEFAULT_TARGETS | given
    if given.keys() & LOSS_COUNTS:
        return DEFAULT_TARGETS | {"lost_acked_writes": 0.0, "lost_acked_after_fault": 0.0} | given
    return DEFAULT_TARGETS | {"lost_acked_total": 0.0} | given


def _limits(raw: RunRecord, key: Literal["targets", "aims"]) -> dict[str, float]:
    given = raw.get(key)
    if given is None:
        return {}
    if not isinstance(given, dict):
        raise BrokenRecord(f"{key} in {RECORD} is not an object")
    limits: dict[str, float] = {}
    for name in LIMITS:
        if given.get(name) is not None:
            limit = number(given[name])
            if limit is None:
                raise BrokenRecord(f"{key}.{name} in {RECORD} is not a non-negative number")
            limits[name] = limit
    return limits


def _time(raw: Mapping[str, object], key: Literal["started", "ended", "at"]) -> float | None:
    value = raw.get(key)
    if value is None:
        return None
    try:
        return at if isinstance(value, str) and 0 <= (at := parse_time(value)) < 1e11 else _bad_time(key)
    except (ValueError, OverflowError):
        return _bad_time(key)


def _bad_time(key: str) -> float:
    raise BrokenRecord(f"{key!r} in {RECORD} is not a timestamp with a time zone")


def _phase(raw: PhaseRecord) -> Phase:
    tasks, place = number(raw.get("tasks")), number(raw.get("number"))
    slowest = _objects(raw.get("slowest"))
    return Phase(
        number=0 if place is None else int(place),
        title=str(raw.get("title", "")),
        started=_time(raw, "started"),
        ended=_time(raw, "ended"),
        result=str(raw.get("result", "")),
        tasks=None if tasks is None else int(tasks),
        seconds=number(raw.get("seconds")),
        ansible_seconds=number(raw.get("ansible_seconds")),
        slowest=[(str(s.get("task", "")), number(s.get("seconds")) or 0.0) for s in slowest],
    )


def _objects[T](value: list[T] | None) -> list[T]:
    """The JSON objects in a stored list, which may be damaged."""
    return [item for item in value if isinstance(item, dict)] if isinstance(value, list) else []
