"""`holdfast probe canary`: compares updated zones with the other zones, or with a baseline run. Pure.

Each mode is evaluated separately, over reads and writes together. The updated zones are *worse* if

- they violate the mode's consistency guarantee, and the baseline does not;
- at least three requests fail, and the failure rate is more than one percentage point higher;
- p99 latency more than doubles and rises by over 100 ms;
- in AP, the p99 of reported staleness more than doubles and rises by over a second.

The first two are conclusive. The other two may be transient load, so measure again.
"""

from __future__ import annotations

from collections.abc import Collection, Iterable, Iterator
from dataclasses import dataclass, field
from typing import Any

from .acks import Acks
from .reads import ReadCheck
from .records import NOT_FOUND, OK, UNSENT
from .report import NoRun
from .series import Latencies

FAILURE_RATE_MARGIN, MIN_FAILURES = 0.01, 3
SLOW_FACTOR = 2.0
OTHERS, BEFORE = "in the other zones", "before the change"
LATENCY_MARGIN_MS, STALENESS_MARGIN_MS = 100.0, 1000.0
#: With fewer requests per mode, the p99 is meaningless.
ENOUGH_REQUESTS = 50


@dataclass(slots=True)
class ModeStats:
    """Request statistics for one mode in a set of zones. ``outcomes`` counts failed requests only."""

    check: ReadCheck
    offered: int = 0
    outcomes: dict[str, int] = field(default_factory=dict)
    took: Latencies = field(default_factory=Latencies)
    staleness: Latencies = field(default_factory=Latencies)

    @property
    def failed(self) -> int:
        return sum(self.outcomes.values())

    @property
    def failed_share(self) -> float:
        return self.failed / self.offered if self.offered else 0.0

    @property
    def p99(self) -> float:
        return self.took.percentile(0.99) or 0.0

    @property
    def stale(self) -> float:
        return self.staleness.percentile(0.99) or 0.0

    def add(self, record: dict[str, Any]) -> None:
        outcome = record["outcome"]
        if outcome == UNSENT:
            return
        self.offered += 1
        if outcome == OK or (record["op"] != "write" and outcome == NOT_FOUND):
            self.took.add(record["latency_ms"])
        else:
            self.outcomes[outcome] = self.outcomes.get(outcome, 0) + 1
        if record.get("staleness_ms") is not None:
            self.staleness.add(record["staleness_ms"])

    def as_json(self) -> dict[str, Any]:
        return {
            "requests": self.offered,
            "failed": self.failed,
            "outcomes": self.outcomes,
            "wrong_answers": self.check.violations,
            "p99_ms": round(self.p99, 1),
            "staleness_p99_ms": round(self.stale, 1),
        }


def stats_by_mode(
    records: Iterable[dict[str, Any] | None], zones: Collection[str] | None, exclude: bool = False
) -> dict[str, ModeStats]:
    """Statistics for ``zones`` (None: all) or, with ``exclude``, for all other zones. Raises NoRun."""
    acks, seen = Acks(), dict[str, ModeStats]()
    for record in records:
        if record is None:
            continue
        acks.add(record)
        if record["type"] != "request" or (zones is not None and (record["zone"] in zones) == exclude):
            continue
        mode = record["mode"]
        stats = seen.setdefault(mode, ModeStats(ReadCheck(mode)))
        stats.add(record)
        if "seen" in record and record["writer"] in acks.writers:
            stats.check.add(record, acks.writers[record["writer"]])
    if acks.layout is None:
        raise NoRun("not a probe log: give the file written by `holdfast probe run`")
    return seen


@dataclass(frozen=True, slots=True)
class Verdict:
    """The result of the comparison.

    ``worse`` describes each regression. ``sure``: the result is conclusive, so there is no need to measure again.
    """

    worse: tuple[str, ...]
    sure: bool


def evaluate(changed: dict[str, ModeStats], others: dict[str, ModeStats], before: dict[str, ModeStats]) -> Verdict:
    """Decide whether the updated zones (``changed``) are worse than the baselines.

    ``others``: the unchanged zones in the same run. ``before``: all zones before the change. Either may be empty.

    Failures are compared with both. Latency varies with load, so it is compared with ``before`` only if there are no
    unchanged zones.
    """
    sure, doubtful = [], []
    baselines = [(seen, label) for seen, label in ((others, OTHERS), (before, BEFORE)) if seen]
    for mode, stats in sorted(changed.items()):
        for_mode = [(seen.get(mode) or ModeStats(ReadCheck(mode)), label) for seen, label in baselines]
        failures = [what for each, label in for_mode for what in _failures(stats, each, label)]
        sure += [f"{mode.upper()}: {what}" for what in failures]
        doubtful += (
            [f"{mode.upper()}: {what}" for what in _delays(stats, *for_mode[0])] if for_mode and not failures else []
        )
    if not changed:
        sure.append("no requests went through the updated zones")
    return Verdict((*sure, *doubtful), bool(sure))


def _failures(stats: ModeStats, baseline: ModeStats, label: str) -> Iterator[str]:
    if stats.check.violations and not baseline.check.violations:
        what = stats.check.examples[0]["what"]
        yield (
            f"{stats.check.violations} of {stats.check.reads} reads violated consistency ({what}), versus none {label}"
        )
    if stats.failed >= MIN_FAILURES and stats.failed_share > baseline.failed_share + FAILURE_RATE_MARGIN:
        reason = ", ".join(f"{outcome} {count}" for outcome, count in sorted(stats.outcomes.items()))
        yield (
            f"{stats.failed} of {stats.offered} requests failed ({reason}) vs {baseline.failed} of "
            f"{baseline.offered} {label}"
        )


def _delays(stats: ModeStats, baseline: ModeStats, label: str) -> Iterator[str]:
    if stats.offered < ENOUGH_REQUESTS:
        yield f"only {stats.offered} requests were made, too few to evaluate"
    elif baseline.took.count and _exceeds(stats.p99, baseline.p99, LATENCY_MARGIN_MS):
        yield f"p99 latency is {stats.p99:.0f} ms, versus {baseline.p99:.0f} ms {label}"
    if baseline.staleness.count and _exceeds(stats.stale, baseline.stale, STALENESS_MARGIN_MS):
        yield f"p99 staleness is {stats.stale:.0f} ms, versus {baseline.stale:.0f} ms {label}"


def _exceeds(value: float, baseline: float, margin: float) -> bool:
    return value > baseline * SLOW_FACTOR and value > baseline + margin


def summary_line(title: str, seen: dict[str, ModeStats]) -> str:
    each = [
        f"{mode.upper()} {stats.offered} requests, {stats.failed} failed, p99 {stats.p99:.0f} ms"
        + (f", {stats.stale:.0f} ms stale" if stats.staleness.count else "")
        for mode, stats in sorted(seen.items())
    ]
    return f"{title}: {'; '.join(each)}"
