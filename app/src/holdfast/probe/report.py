"""`holdfast probe report`: computes a run's results from its log. Pure; uses a few bytes per write.

All times are on the probe's monotonic clock. Wall-clock times such as the fault's are converted with the offset in the
first record, so a clock step during the run has no effect.

- *accepted*: a write answered ``ok``; a read answered ``ok`` or ``not_found``.
- *availability*: accepted / offered. Unsent requests were not offered; their number is reported.
- *RTO*: the longest time without a surviving acknowledged write, from the fault on; the first such gap begins at the
  fault itself. *Surviving*: ``verify`` found it present. Overwritten writes cannot be verified and are not
  counted, so the resolution is about two write intervals. Without ``verify`` there is no RTO.
  *Recovered*: the last surviving write lies within a timeout and five intervals of the run's last write.
- *RPO*: the age, at the fault, of the oldest write that was acknowledged before the fault and is lost. 0 if none is.
  Writes acknowledged after the fault and lost are counted separately. Unverified writes make the RPO a lower bound.
- *loss window*: from the oldest lost write to the fault or the newest lost write, whichever is later.
- *gaps* end with the run's last write; an ``open`` gap had not closed by then, so its length is a lower bound.
- *outcome unknown*: writes that may or may not have happened; they are neither accepted nor lost.
- *stalls*: times in which the probe itself did not run. Requests that failed while it stalled are counted, because
  their failure may be the probe's own.
"""

from __future__ import annotations

import math
from dataclasses import dataclass, field
from itertools import chain
from typing import Any

from ..versions import epoch_of
from . import coordination_check
from .acks import Acks, WriterLog, state_name
from .reads import Miss, ReadCheck
from .records import LOST, NEVER_READ, NOT_FOUND, OK, PRESENT, STATES, SUPERSEDED, UNSENT, parse_time, stamp
from .series import Gap, Intervals, Latencies, PerSecond, longest_gap, loss_window


class NoRun(Exception):
    """The file is not the log of one run, or the fault lies outside the run. The message gives the fix."""


@dataclass(slots=True)
class _Operation:
    """Request statistics for one operation in one mode."""

    seconds: PerSecond = field(default_factory=PerSecond)
    latency: Latencies = field(default_factory=Latencies)
    outcomes: dict[str, int] = field(default_factory=dict)
    failed: Intervals = field(default_factory=Intervals)


class Report:
    """Computes a run's results.

    Call ``add`` for every record in file order (None for a damaged line), then call ``result``.
    """

    def __init__(self) -> None:
        self._acks = Acks()
        self._run: dict[str, Any] | None = None
        self._end: dict[str, Any] | None = None
        self._verified: dict[str, Any] | None = None
        self._last = 0.0
        self._written_until = 0.0
        self._damaged = 0
        self._operations: dict[tuple[str, str], _Operation] = {}
        self._checks: dict[str, ReadCheck] = {}
        self._stalls = Intervals()
        self._clock_jumps = 0
        self._clock_stepped = 0.0
        self._unsent: dict[str, int] = {}
        self._coordination: list[dict[str, Any]] = []

    def add(self, record: dict[str, Any] | None) -> None:
        if record is None:
            self._damaged += 1
            return
        kind = record["type"]
        if kind == "run":
            if self._run is not None:
                raise NoRun("the file contains two runs: use one file per run")
            self._run = record
            self._checks = {t["mode"]: ReadCheck(t["mode"]) for t in record["targets"]}
        elif self._run is None:
            raise NoRun("not a probe log: give the file written by `holdfast probe run`")
        elif kind == "request":
            self._request(record)
        elif kind in coordination_check.TYPES:
            self._coordination.append(record)
        elif kind == "stall":
            self._stalls.add(record["m0"], record["m1"])
            self._clock_jumps += "clock_jump" in record
            self._clock_stepped += abs(record.get("clock_jump", 0.0))
        elif kind == "end":
            self._end = record
        elif kind == "verify_end":
            self._verified = record
        self._acks.add(record)
        if kind == "request" and record["op"] == "write":
            until = record["m1"] if record["outcome"] == OK else record["m0"]
            self._written_until = max(self._written_until, until)
        self._last = max(self._last, record.get("m1", record.get("m0", 0.0)))

    def _request(self, record: dict[str, Any]) -> None:
        mode, op, outcome = record["mode"], record["op"], record["outcome"]
        stats = self._operations.setdefault((mode, op), _Operation())
        good = outcome == OK or (op != "write" and outcome == NOT_FOUND)
        stats.seconds.add(int(record["due"] - self.began), outcome, good)
        stats.outcomes[outcome] = stats.outcomes.get(outcome, 0) + 1
        if outcome == UNSENT:
            self._unsent[record["detail"]] = self._unsent.get(record["detail"], 0) + 1
            return
        if good:
            stats.latency.add(record["latency_ms"])
        else:
            stats.failed.add(record["m0"], record["m1"])
        if op != "write" and "seen" in record and record["writer"] in self._acks.writers:
            self._checks[mode].add(record, self._acks.writers[record["writer"]])

    @property
    def acks(self) -> Acks:
        return self._acks

    @property
    def ended(self) -> dict[str, Any] | None:
        """The ``end`` record, or None if the probe was killed."""
        return self._end

    @property
    def requests(self) -> int:
        """The number of request records."""
        return sum(
            sum(stats.seconds.offered.values()) + sum(stats.seconds.unsent.values())
            for stats in self._operations.values()
        )

    @property
    def clock_stepped(self) -> float:
        """Seconds by which the wall clock was stepped, forwards and backwards added up."""
        return self._clock_stepped

    @property
    def written_until(self) -> float:
        """Monotonic time at which the last write was acknowledged or, if it failed, started."""
        return self._written_until

    @property
    def _startup_cpu(self) -> float:
        """CPU seconds spent on startup, which do not count towards the run."""
        return float(self._run.get("cpu_seconds", 0.0)) if self._run else 0.0

    @property
    def began(self) -> float:
        """The run's monotonic start time."""
        return float(self._run["m0"]) if self._run else 0.0

    @property
    def patience(self) -> float:
        """The service counts as recovered if its last surviving write is within this many seconds of the run's end."""
        run = self._run or {}
        return float(run["timeout"]) + 5 / float(run["rate"])

    def result(self, fault_at: float | None = None) -> dict[str, Any]:
        """Return the whole report as a JSON object. ``fault_at`` is the Unix time of the fault. Raises NoRun."""
        if self._run is None:
            raise NoRun("not a probe log: give the file written by `holdfast probe run`")
        offset = parse_time(self._run["start"]) - self.began
        fault = None if fault_at is None else fault_at - offset
        if fault is not None and not self.began <= fault <= self._last:
            raise NoRun(
                f"the fault is outside the run ({stamp(self.began + offset)} to {stamp(self._last + offset)}): give "
                "its time in UTC with --fault-at"
            )
        length = self._last - self.began
        return {
            "run": self._run["run"],
            "start": self._run["start"],
            "end": stamp(self._last + offset),
            "seconds": round(length, 3),
            "fault_at": None if fault_at is None else stamp(fault_at),
            "ended": self._end["reason"] if self._end else "killed",
            "damaged_lines": self._damaged,
            "verified": self._verified is not None,
            "modes": {mode: self._mode(mode, fault, offset) for mode in sorted(self._checks)},
            "lock_and_counter": coordination_check.check(self._coordination),
            "probe": self._probe(length),
        }

    def _mode(self, mode: str, fault: float | None, offset: float) -> dict[str, Any]:
        logs = {w: log for w, log in self._acks.writers.items() if log.mode == mode}
        check = self._checks[mode]
        lost_reads = _explained_by_loss(check.missed, logs, 2 / float((self._run or {})["rate"]), self._written_until)
        start = self.began if fault is None else fault
        accepted = longest_gap(chain.from_iterable(_acks(log) for log in logs.values()), start, self._written_until)
        operations = {
            o: _operation(stats, self._stalls) for (m, o), stats in sorted(self._operations.items()) if m == mode
        }
        return {
            "operations": operations,
            "longest_gap_in_accepted_writes": self._gap(accepted, offset),
            "targets": {
                w: {
                    "longest_gap_in_accepted_writes": self._gap(
                        longest_gap(_acks(log), start, self._written_until), offset
                    )
                }
                for w, log in logs.items()
            },
            "recovery": self._recovery(logs, fault, offset),
            "reads": {
                "checked": check.reads,
                "stale": check.stale,
                "stale_of_lost_writes": lost_reads,
                "stale_admitted": check.stale_admitted,
                "staleness_understated": check.understated,
                "superseded": check.superseded,
                "late_unknown_writes_seen": check.late_unknown,
                "foreign": check.foreign,
                "session_reads": check.session_reads,
                "session_declined": check.session_declined,
                "session_violations": check.session_violations,
            },
            "violations": check.violations,
            "examples": check.examples,
        }

    def _recovery(self, logs: dict[str, WriterLog], fault: float | None, offset: float) -> dict[str, Any]:
        """Count the acknowledged writes by final state, and compute the RTO and RPO."""
        states = dict.fromkeys(STATES, 0)
        surviving: list[float] = []
        lost: list[float] = []
        for log in logs.values():
            for seq in log.acked():
                state = _state(log, seq)
                states[state] += 1
                if state == PRESENT:
                    surviving.append(log.acked_at[seq])
                elif state == LOST:
                    lost.append(log.acked_at[seq])
        result: dict[str, Any] = {
            "acknowledged": sum(states.values()),
            "outcome_unknown": sum(log.unknown for log in logs.values()),
            "unrecorded": sum(log.unrecorded for log in logs.values()),
        }
        if self._verified is None:
            return result
        result |= states | {"complete": states[NEVER_READ] == 0}
        if fault is not None:
            before = [at for at in lost if at <= fault]
            gap = longest_gap(surviving, fault, self._written_until)
            tail = self._written_until - max([fault, *surviving])
            result |= {
                "lost_acked_writes": len(before),
                "lost_acked_after_fault": len(lost) - len(before),
                "rpo_seconds": round(fault - min(before), 3) if before else 0.0,
                "lost_acked_total": sum(len(log.lost_times()) for log in logs.values()),
                "loss_window_seconds": loss_window(lost, fault),
                "rto_seconds": round(gap.seconds, 3) if gap else 0.0,
                "rto_gap": self._gap(gap, offset),
                "recovered": max(surviving, default=0.0) > fault and tail <= self.patience,
            }
        return result

    def _gap(self, gap: Gap | None, offset: float) -> dict[str, Any] | None:
        if gap is None:
            return None
        return {
            "seconds": round(gap.seconds, 3),
            "start": stamp(gap.start + offset),
            "end": stamp(gap.end + offset),
            "open": gap.open,
            "own_stalls_seconds": round(self._stalls.seconds(gap.start, gap.end), 3),
        }

    def _probe(self, length: float) -> dict[str, Any]:
        covered = self._stalls.seconds(self.began, self._last)
        end = self._end or {}
        cpu = end.get("cpu_seconds")
        return {
            "stalls": len(self._stalls.starts),
            "stalled_seconds": round(covered, 3),
            "stalled_share": round(covered / length, 6) if length else 0.0,
            "clock_jumps": self._clock_jumps,
            "longest_stall_seconds": round(max((e - s for s, e in self._stalls.merged()), default=0.0), 3),
            "unsent": dict(sorted(self._unsent.items())),
            "cpu_share": round((cpu - self._startup_cpu) / length, 4) if cpu is not None and length else None,
            "max_rss_kib": end.get("max_rss_kib"),
        }


def _explained_by_loss(
    missed: dict[tuple[str, int], list[Miss]], logs: dict[str, WriterLog], slack: float, until: float
) -> int:
    """Count the stale reads that data loss explains.

    A read is explained if it missed a lost write. It is also explained if it came after the last lost write and missed
    a since-overwritten register write from the loss window (within ``slack`` seconds, or later but acknowledged by the
    old region).

    It is not explained if an earlier read returned the write after recovery. Recovery is the end of the longest gap in
    surviving writes between the last lost write and ``until``. The first surviving write would not mark recovery,
    because the old region may have acknowledged it too.
    """
    acked = [(log.acked_at[seq], _state(log, seq)) for log in logs.values() for seq in log.acked()]
    lost = [at for at, state in acked if state == LOST]
    first, last = min(lost, default=0.0), max(lost, default=0.0)
    gap = longest_gap((at for at, state in acked if state == PRESENT), last, until)
    recovered_at = math.inf if gap is None or gap.open else gap.end
    newest = max((version for log in logs.values() for version in log.versions.values()), default="")
    explained = 0
    for (writer, seq), misses in missed.items():
        state = _state(logs[writer], seq)
        unseen = [miss.at for miss in misses if miss.seen_at < recovered_at]
        if state == LOST:
            explained += len(unseen)
        elif state == SUPERSEDED and lost and first - slack <= logs[writer].acked_at[seq]:
            version = logs[writer].versions.get(seq)
            if logs[writer].acked_at[seq] <= last + slack or (version and epoch_of(version) < epoch_of(newest)):
                explained += sum(at > last for at in unseen)
    return explained


def _state(log: WriterLog, seq: int) -> str:
    return state_name(log.state[seq]) if 0 < seq < len(log.state) else NEVER_READ


def _acks(log: WriterLog) -> list[float]:
    return [log.acked_at[seq] for seq in log.acked()]


def _operation(stats: _Operation, stalls: Intervals) -> dict[str, Any]:
    available = stats.seconds.availability()
    return {
        "offered": sum(stats.seconds.offered.values()),
        "accepted": sum(stats.seconds.accepted.values()),
        "unsent": sum(stats.seconds.unsent.values()),
        "availability": None if available is None else round(available, 6),
        "seconds_below_full": stats.seconds.seconds_below_full(),
        "failed_while_the_probe_stalled": stats.failed.overlapping(stalls),
        "outcomes": dict(sorted(stats.outcomes.items())),
        "latency_ms": stats.latency.as_json(),
        "per_second": stats.seconds.rows(),
    }
