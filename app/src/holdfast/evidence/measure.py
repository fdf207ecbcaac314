"""Computes a drill's results from the probe's log. Adds these terms to those of probe/report.py:

- *reference time*: the fault; without one, the start of the Switch phase, or else of the run.
- *RTO*: for a mode, that of the last client to recover. For a drill, that of the worst mode.
- *refused*: the longest gap between one client's acknowledged writes that contains a failed write.
- *problem*: anything that makes the measurement unreliable. Such a run gets no timings, but the losses and
  violations that its log proves still count.
"""

from __future__ import annotations

from bisect import bisect_right
from collections import defaultdict
from dataclasses import dataclass, field, replace
from pathlib import Path
from typing import Any

from ..probe.keep_alive import RESPONSE_TIMEOUTS
from ..probe.records import LOST, NEVER_READ, decode, parse_time
from ..probe.report import NoRun, Report
from ..probe.series import Gap, loss_window
from ..probe.written_keys import KeyLog, Manifest
from .clients import Client, Failures, measure_client, refused_seconds
from .drill import Drill
from .record_json import Figures
from .zone_loss import ZoneLog, ZoneLoss

#: The timings are invalid if the probe itself stalled or skipped requests beyond these limits.
MAX_STALL_SEC = 5.0
MAX_STALLED_SHARE = 0.1
MAX_UNSENT_SHARE = 0.1
#: The most that the probe host's wall clock may jump during a run. Fault and phase times are converted from wall-clock
#: time to the probe's monotonic clock, so a larger jump would misplace them.
MAX_CLOCK_STEP_SEC = 1.0


@dataclass(frozen=True, slots=True)
class ModeResult:
    """Results for CP or AP.

    Times are seconds since the probe started. ``seconds`` has the write counts as [second, offered, accepted, unsent].
    """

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
    read_back: bool = False  # whether the fate of every acknowledged write is known
    clients: list[Client] = field(default_factory=list)
    rpo_seconds: float = 0.0
    loss_window_seconds: float = 0.0
    lost: int = 0  # includes overwritten writes, unlike lost_before and lost_after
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
    """The results computed from one probe log.

    ``began`` is the probe's Unix start time; ``reference`` is the reference time in seconds after that.
    ``complete``: the log covers the drill and was read back, so any problems concern only the timings.
    """

    problems: list[str]
    modes: list[ModeResult]
    began: float = 0.0
    length: float = 0.0
    reference: float | None = None
    reference_kind: str = ""
    probe: dict[str, Any] = field(default_factory=dict)
    lock_and_counter: dict[str, int] | None = None
    zone_loss: ZoneLoss | None = None
    complete: bool = False
    min_loss_window_seconds: float = 0.0  # a lower bound that holds despite any problems
    keys: Manifest | None = None

    @property
    def measured(self) -> bool:
        return not self.problems and bool(self.modes)

    def numbers(self) -> Figures:
        """The headline results, None if unknown. Times are the worst mode's; losses cover all modes.

        Unless the log is ``complete``, the counts of lost writes are lower bounds.
        """
        losses: Figures = {
            "lost_acked_total": sum(f.lost for f in self.modes),
            "lost_acked_writes": sum(f.lost_before for f in self.modes),
            "lost_acked_after_fault": sum(f.lost_after for f in self.modes),
        }
        if not self.measured:
            unknown: Figures = {
                "rto_seconds": None,
                "rpo_seconds": None,
                "lost_acked_total": None,
                "lost_acked_writes": None,
                "lost_acked_after_fault": None,
                "refused_seconds": None,
                "loss_window_seconds": None,
            }
            return unknown | losses if self.complete or any(losses.values()) else unknown
        span_ends = [at for mode in self.modes for at in mode.loss_span or ()]
        return {
            "rto_seconds": max(f.rto_seconds for f in self.modes),
            "rpo_seconds": max(f.rpo_seconds for f in self.modes),
            "loss_window_seconds": loss_window(span_ends, self.reference or 0.0),
            **losses,
            "refused_seconds": max(f.refused_seconds for f in self.modes),
        }


def measure(path: Path, drill: Drill) -> Measurement:
    """Compute a drill's results from the probe log at ``path``.

    Needs about 30 bytes of memory per write. An invalid log is reported in ``problems`` instead of raising.
    """
    failures: dict[str, Failures] = defaultdict(Failures)
    report, zone, number = Report(), ZoneLog(), 0
    keys = KeyLog(report.acks)
    try:
        with path.open(encoding="utf-8", errors="replace") as lines:
            for number, record in enumerate(decode(lines), start=1):  # noqa: B007
                report.add(record)
                if record is not None:
                    zone.add(record)
                    keys.add(record)
                if record is not None and record["type"] == "request" and record["op"] == "write":
                    failures[record["writer"]].add(record)
        if number == 0:
            return Measurement(["probe.jsonl is empty"], [])
        return replace(_measure(report, failures, zone, drill), keys=keys.manifest())
    except FileNotFoundError:
        return Measurement(["probe.jsonl is missing: no probe measured this run"], [])
    except OSError as error:
        return Measurement([f"probe.jsonl cannot be read ({error.strerror})"], [])
    except NoRun as error:
        return Measurement([str(error)], [])
    except (LookupError, TypeError, ValueError, AttributeError, OverflowError, MemoryError):
        return Measurement([f"probe.jsonl is corrupt at line {number}"], [])


def _measure(report: Report, failures: dict[str, Failures], zone: ZoneLog, drill: Drill) -> Measurement:
    result = report.result()
    wall = parse_time(result["start"])
    at, kind = _reference_time(drill)
    reference = at - wall
    inside = 0 <= reference <= result["seconds"]
    mono = report.began + reference
    modes = [
        _mode_result(mode, stats, report, failures, mono, inside and result["verified"], zone.pinned)
        for mode, stats in sorted(result["modes"].items(), reverse=True)  # CP first
    ]
    problems = _problems(result, report)
    if not inside:
        problems.append(f"the {kind} is outside the probe's run ({result['start']} to {result['end']})")
    else:
        problems += _coverage(report, drill, mono, wall, kind) + zone.problems(report, mono)
    return Measurement(
        problems=problems + _timing_problems(result, report),
        modes=modes,
        began=wall,
        length=result["seconds"],
        reference=reference if inside else None,
        reference_kind=kind,
        probe=result["probe"],
        lock_and_counter=result["lock_and_counter"],
        zone_loss=zone.result(mono),
        complete=not problems,
        min_loss_window_seconds=_min_loss_window(report, result["probe"]["longest_stall_seconds"]),
    )


def _min_loss_window(report: Report, stall_sec: float) -> float:
    """Seconds from the oldest to the newest lost write, less a stall that may have delayed logging the newest."""
    lost = [at for log in report.acks.writers.values() for at in log.ack_times(LOST)]
    return round(max(0.0, max(lost) - min(lost) - stall_sec), 3) if lost else 0.0


def _reference_time(drill: Drill) -> tuple[float, str]:
    if drill.fault_at is not None:
        return drill.fault_at, "fault"
    started, _ = drill.switch
    if started is not None:
        return started, "switch"
    return drill.started, "start of the run"


def _problems(result: dict[str, Any], report: Report) -> list[str]:
    """Reasons why the log is incomplete."""
    problems = []
    if not result["modes"]:
        problems.append("the probe had no target")
    if report.ended is None:
        problems.append("the probe was killed: its log has no end record")
    elif report.ended.get("requests") not in (None, report.requests):
        problems.append(f"the probe made {report.ended['requests']} requests, but its log contains {report.requests}")
    if not result["verified"]:
        problems.append(
            "writes were not read back: unless the drill was rolled back, run `holdfast probe verify`, then regenerate "
            "the report"
        )
    for mode, stats in result["modes"].items():
        never, holes = stats["recovery"].get(NEVER_READ, 0), stats["recovery"]["unrecorded"]
        if never:
            problems.append(f"{mode.upper()}: {never} acknowledged writes were not read back: run verify again")
        if holes:
            problems.append(f"{mode.upper()}: {holes} writes are missing from the log")
        write = stats["operations"].get("write")
        if write is None or not write["offered"]:
            problems.append(f"{mode.upper()}: nothing was written")
    return problems


def _timing_problems(result: dict[str, Any], report: Report) -> list[str]:
    """Reasons why the log's times are unreliable."""
    problems, probe = [], result["probe"]
    for mode, stats in result["modes"].items():
        write = stats["operations"].get("write")
        if write and write["unsent"] > MAX_UNSENT_SHARE * (write["offered"] + write["unsent"]):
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


def _coverage(report: Report, drill: Drill, reference: float, wall: float, kind: str) -> list[str]:
    """Check that every client was served just before the reference time, and that the probe outlasted the switch."""
    problems = []
    for writer, log in report.acks.writers.items():
        patience = report.patience * (RESPONSE_TIMEOUTS if log.keep_alive else 1)
        if not any(reference - patience <= log.acked_at[seq] <= reference for seq in log.acked()):
            problems.append(f"{writer}: no write was acknowledged in the {patience:.1f} s before the {kind}")
    _, ended = drill.switch
    needed = reference + report.patience if ended is None else max(reference, ended - wall + report.began)
    if report.written_until < needed:
        problems.append(f"the probe ended {needed - report.written_until:.1f} s too early to observe the outcome")
    return problems


def _mode_result(
    mode: str,
    stats: dict[str, Any],
    report: Report,
    failures: dict[str, Failures],
    reference: float,
    timed: bool,
    pinned: list[str],
) -> ModeResult:
    """Compute one mode's results.

    ``reference`` is the reference time on the probe's monotonic clock. RTO and RPO are computed only if ``timed``.
    """
    logs = {w: log for w, log in report.acks.writers.items() if log.mode == mode}
    served = [writer for writer in logs if writer not in pinned]
    write = stats["operations"].get("write", {})
    unexplained = stats["violations"] - stats["reads"]["stale_of_lost_writes"]
    if mode == "ap" and stats["recovery"].get(LOST):
        unexplained = 0  # AP violations cannot be separated from the effects of lost writes
    fields: dict[str, Any] = {
        "mode": mode,
        "seconds": write.get("per_second", []),
        "availability": write.get("availability"),
        "latency": write.get("latency_ms", {}),
        "outcomes": write.get("outcomes", {}),
        "acknowledged": stats["recovery"]["acknowledged"],
        "outcome_unknown": stats["recovery"]["outcome_unknown"],
        "refused_seconds": max((refused_seconds(logs[w], failures[w], report) for w in served), default=0.0),
        "violations": stats["violations"],
        "unexplained_violations": max(0, unexplained),
        "read_back": stats["recovery"].get("complete", False) and not stats["recovery"]["unrecorded"],
    }
    lost = sorted(at for log in logs.values() for at in log.ack_times(LOST))
    before = bisect_right(lost, reference)
    seconds: dict[int, int] = {}
    for at in (at for log in logs.values() for at in log.lost_times()):
        second = int(at - report.began)
        seconds[second] = seconds.get(second, 0) + 1
    fields |= {"lost": sum(seconds.values()), "lost_before": before, "lost_after": len(lost) - before}
    if not timed:
        return ModeResult(**fields)
    return ModeResult(
        **fields,
        clients=[measure_client(writer, failures[writer], report, reference) for writer in served],
        rpo_seconds=round(reference - lost[0], 3) if before else 0.0,
        loss_window_seconds=loss_window(lost, reference),
        lost_at=seconds,
        loss_span=(lost[0] - report.began, max(reference, lost[-1]) - report.began) if lost else None,
    )
