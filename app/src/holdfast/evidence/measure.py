"""What the probe of a drill shows, from its file alone. Definitions are those of `probe/report.py`; on top of them:

- *moment*: the fault; of a run without one the begin of the phase Switch, or else of the run.
- *RTO* of a face is that of its worst client: the last one to be served again, not the first. That of a drill is the
  worst face's.
- *refused*: the longest time between two acknowledged writes of one client in which a write of it was refused.
- What could not be measured for sure is a *problem*. A run with a problem has a picture but no numbers.
"""

from __future__ import annotations

from bisect import bisect_right
from collections import defaultdict
from dataclasses import dataclass, field
from pathlib import Path
from typing import Any

from ..probe.keep_alive import RESPONSE_TIMEOUTS
from ..probe.records import LOST, NEVER_READ, decode, parse_time
from ..probe.report import NoRun, Report
from ..probe.series import Gap, loss_window
from .clients import Client, Failures, measure_client, refused_seconds
from .drill import FIGURES, Drill
from .zone_loss import ZoneLog, ZoneLoss

#: A probe that itself did not run for so long, or for this share of the time, has not measured the service.
MAX_STALL_SEC = 5.0
MAX_STALLED_SHARE = 0.1
MAX_UNSENT_SHARE = 0.1
#: Wall-clock times (fault, phases) are placed on the probe's clock; a step larger than this puts them elsewhere.
MAX_CLOCK_STEP_SEC = 1.0


@dataclass(frozen=True, slots=True)
class Face:
    """Times are seconds since the probe's begin. ``seconds``: [second, offered, accepted, unsent] writes."""

    mode: str
    seconds: list[list[int]]
    availability: float | None
    latency: dict[str, Any]
    outcomes: dict[str, int]
    acknowledged: int
    outcome_unknown: int
    refused_seconds: float
    violations: int
    unexplained_violations: int
    clients: list[Client] = field(default_factory=list)
    rpo_seconds: float = 0.0
    loss_window_seconds: float = 0.0
    lost: int = 0  # including overwritten writes, unlike the next two
    lost_before: int = 0
    lost_after: int = 0
    lost_at: dict[int, int] = field(default_factory=dict)
    loss_span: tuple[float, float] | None = None  # start and end of the loss window

    @property
    def recovered(self) -> bool:
        return bool(self.clients) and all(client.recovered for client in self.clients)

    @property
    def rto(self) -> Gap | None:
        return max((client.rto for client in self.clients if client.rto), key=lambda gap: gap.seconds, default=None)

    @property
    def rto_client(self) -> str:
        return next((client.name for client in self.clients if client.rto and client.rto == self.rto), "")

    @property
    def rto_seconds(self) -> float:
        return round(self.rto.seconds, 3) if self.rto else 0.0


@dataclass(frozen=True, slots=True)
class Measurement:
    """``began`` is wall clock, ``moment`` seconds after it."""

    problems: list[str]
    faces: list[Face]
    began: float = 0.0
    length: float = 0.0
    moment: float | None = None
    moment_is: str = ""
    probe: dict[str, Any] = field(default_factory=dict)
    lock_and_counter: dict[str, int] | None = None
    zone_loss: ZoneLoss | None = None

    @property
    def measured(self) -> bool:
        return not self.problems and bool(self.faces)

    def numbers(self) -> dict[str, float | int | None]:
        """The worst face counts for times; losses and the loss window cover all faces. None: not measured."""
        if not self.measured:
            return dict.fromkeys(FIGURES)
        span_ends = [at for face in self.faces for at in face.loss_span or ()]
        return {
            "rto_seconds": max(f.rto_seconds for f in self.faces),
            "rpo_seconds": max(f.rpo_seconds for f in self.faces),
            "loss_window_seconds": loss_window(span_ends, self.moment or 0.0),
            "lost_acked_total": sum(f.lost for f in self.faces),
            "lost_acked_writes": sum(f.lost_before for f in self.faces),
            "lost_acked_after_fault": sum(f.lost_after for f in self.faces),
            "refused_seconds": max(f.refused_seconds for f in self.faces),
        }


def measure(path: Path, drill: Drill) -> Measurement:
    """Memory: some 30 bytes a write. Never raises for what is in the file."""
    failures: dict[str, Failures] = defaultdict(Failures)
    report, zone, number = Report(), ZoneLog(), 0
    try:
        with path.open(encoding="utf-8", errors="replace") as lines:
            for number, record in enumerate(decode(lines), start=1):  # noqa: B007
                report.add(record)
                if record is not None:
                    zone.add(record)
                if record is not None and record["type"] == "request" and record["op"] == "write":
                    failures[record["writer"]].add(record)
        if number == 0:
            return Measurement(["probe.jsonl is empty"], [])
        return _measure(report, failures, zone, drill)
    except FileNotFoundError:
        return Measurement(["probe.jsonl is missing: no probe measured this run"], [])
    except OSError as problem:
        return Measurement([f"probe.jsonl cannot be read ({problem.strerror})"], [])
    except NoRun as problem:
        return Measurement([str(problem)], [])
    except (LookupError, TypeError, ValueError, AttributeError, OverflowError, MemoryError):
        return Measurement([f"probe.jsonl is corrupt at line {number}"], [])


def _measure(report: Report, failures: dict[str, Failures], zone: ZoneLog, drill: Drill) -> Measurement:
    result = report.result()
    wall = parse_time(result["start"])
    at, kind = _moment(drill)
    moment = at - wall
    inside = 0 <= moment <= result["seconds"]
    mono = report.began + moment
    faces = [
        _face(mode, of, report, failures, mono if inside and result["verified"] else None, zone.pinned)
        for mode, of in sorted(result["modes"].items(), reverse=True)  # CP first
    ]
    problems = _problems(result, report)
    if not inside:
        problems.append(f"the {kind} is outside the probe's run ({result['start']} to {result['end']})")
    else:
        problems += _coverage(report, drill, mono, wall, kind) + zone.problems(report, mono)
    seconds, probe, both = result["seconds"], result["probe"], result["lock_and_counter"]
    return Measurement(problems, faces, wall, seconds, moment if inside else None, kind, probe, both, zone.result(mono))


def _moment(drill: Drill) -> tuple[float, str]:
    if drill.fault_at is not None:
        return drill.fault_at, "fault"
    started, _ = drill.switch
    if started is not None:
        return started, "switch"
    return drill.started, "start of the run"


def _problems(result: dict[str, Any], report: Report) -> list[str]:
    """Why the file as a whole proves nothing."""
    problems, probe = [], result["probe"]
    if not result["modes"]:
        problems.append("the probe had no target")
    if report.ended is None:
        problems.append("the probe was killed: its log has no end record")
    elif report.ended.get("requests") not in (None, report.requests):
        problems.append(f"the probe made {report.ended['requests']} requests, but its log contains {report.requests}")
    if not result["verified"]:
        problems.append("writes were not read back: run `holdfast probe verify`, then regenerate the report")
    for mode, of in result["modes"].items():
        never, holes = of["recovery"].get(NEVER_READ, 0), of["recovery"]["unrecorded"]
        if never:
            problems.append(f"{mode.upper()}: {never} acknowledged writes were not read back: run verify again")
        if holes:
            problems.append(f"{mode.upper()}: {holes} writes are missing from the log")
        write = of["operations"].get("write")
        if write is None or not write["offered"]:
            problems.append(f"{mode.upper()}: nothing was written")
        elif write["unsent"] > MAX_UNSENT_SHARE * (write["offered"] + write["unsent"]):
            problems.append(f"{mode.upper()}: the probe skipped {write['unsent']} scheduled writes")
    if report.clock_stepped > MAX_CLOCK_STEP_SEC:
        problems.append(
            f"the probe host's clock was stepped by {report.clock_stepped:.1f} s in total, so the time of the fault "
            "is uncertain"
        )
    if probe["longest_stall_seconds"] > MAX_STALL_SEC or probe["stalled_share"] > MAX_STALLED_SHARE:
        problems.append(
            f"the probe itself stalled for {probe['stalled_seconds']} s (longest {probe['longest_stall_seconds']} s)"
        )
    return problems


def _coverage(report: Report, drill: Drill, moment: float, wall: float, kind: str) -> list[str]:
    """The probe must have been served right before the moment, and gone on until the switch was done."""
    problems = []
    for writer, log in report.acks.writers.items():
        patience = report.patience * (RESPONSE_TIMEOUTS if log.keep_alive else 1)
        if not any(moment - patience <= log.acked_at[seq] <= moment for seq in log.acked()):
            problems.append(f"{writer}: no write was acknowledged in the {patience:.1f} s before the {kind}")
    _, ended = drill.switch
    needed = moment + report.patience if ended is None else max(moment, ended - wall + report.began)
    if report.written_until < needed:
        problems.append(f"the probe ended {needed - report.written_until:.1f} s too early to observe the outcome")
    return problems


def _face(
    mode: str,
    of: dict[str, Any],
    report: Report,
    failures: dict[str, Failures],
    moment: float | None,
    pinned: list[str],
) -> Face:
    """``moment``: on the probe's clock; None: there are no RTO and RPO."""
    logs = {w: log for w, log in report.acks.writers.items() if log.mode == mode}
    served = [writer for writer in logs if writer not in pinned]
    write = of["operations"].get("write", {})
    unexplained = of["violations"] - of["reads"]["stale_of_lost_writes"]
    if mode == "ap" and of["recovery"].get(LOST):
        unexplained = 0  # which of AP's promises a lost write broke cannot be told
    face: dict[str, Any] = {
        "mode": mode,
        "seconds": write.get("per_second", []),
        "availability": write.get("availability"),
        "latency": write.get("latency_ms", {}),
        "outcomes": write.get("outcomes", {}),
        "acknowledged": of["recovery"]["acknowledged"],
        "outcome_unknown": of["recovery"]["outcome_unknown"],
        "refused_seconds": max((refused_seconds(logs[w], failures[w], report) for w in served), default=0.0),
        "violations": of["violations"],
        "unexplained_violations": max(0, unexplained),
    }
    if moment is None:
        return Face(**face)
    lost = sorted(at for log in logs.values() for at in log.ack_times(LOST))
    before = bisect_right(lost, moment)
    seconds: dict[int, int] = {}
    for at in (at for log in logs.values() for at in log.lost_times()):
        second = int(at - report.began)
        seconds[second] = seconds.get(second, 0) + 1
    return Face(
        **face,
        clients=[measure_client(writer, failures[writer], report, moment) for writer in served],
        rpo_seconds=round(moment - lost[0], 3) if before else 0.0,
        loss_window_seconds=loss_window(lost, moment),
        lost=sum(seconds.values()),
        lost_before=before,
        lost_after=len(lost) - before,
        lost_at=seconds,
        loss_span=(lost[0] - report.began, max(moment, lost[-1]) - report.began) if lost else None,
    )
