"""`holdfast probe judge`: whether zones that were changed answer worse than the others, or than before. Pure.

Each face is judged by itself, over reads and writes together. Zones are *worse* if

- an answer breaks the face's promise, and none of those compared with does;
- more requests fail, by more than one in a hundred, and at least three;
- the 99th percentile of what was answered is more than twice as long, and 100 ms longer at least;
- AP: the 99th percentile of the staleness that reads name is more than twice as large, and by a second at least.

The first two are sure. The other two may be a moment of the machine: measure again.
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

MORE_FAILED, FEWEST_FAILED = 0.01, 3
TIMES_LONGER = 2.0
OTHERS, BEFORE = "in the other zones", "before the change"
LONGER_MS, STALER_MS = 100.0, 1000.0
#: With fewer requests of a face, nothing can be said of one in a hundred.
ENOUGH_REQUESTS = 50


@dataclass(slots=True)
class Face:
    """What clients of some zones saw of one face. ``outcomes``: of the requests that failed."""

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


def faces(
    records: Iterable[dict[str, Any] | None], zones: Collection[str] | None, but: bool = False
) -> dict[str, Face]:
    """By mode, what was seen through these zones; None: through all. ``but``: through all but these. Raises NoRun."""
    acks, seen = Acks(), dict[str, Face]()
    for record in records:
        if record is None:
            continue
        acks.add(record)
        if record["type"] != "request" or (zones is not None and (record["zone"] in zones) == but):
            continue
        mode = record["mode"]
        face = seen.setdefault(mode, Face(ReadCheck(mode)))
        face.add(record)
        if "seen" in record and record["writer"] in acks.writers:
            face.check.add(record, acks.writers[record["writer"]])
    if acks.layout is None:
        raise NoRun("not a probe log: give the file written by `holdfast probe run`")
    return seen


@dataclass(frozen=True, slots=True)
class Verdict:
    """``worse``: in what, in words; empty: in nothing. ``sure``: measuring again would not show something else."""

    worse: tuple[str, ...]
    sure: bool


def judge(changed: dict[str, Face], others: dict[str, Face], before: dict[str, Face]) -> Verdict:
    """``others``: the zones that were not changed, meanwhile; ``before``: all zones, before the change. Either may be
    empty. What fails is held against both. Times change with the machine's work, so they are held against the others,
    and against those before only where all zones are changed."""
    sure, doubtful = [], []
    beside = [(seen, called) for seen, called in ((others, OTHERS), (before, BEFORE)) if seen]
    for mode, face in sorted(changed.items()):
        held = [(seen.get(mode) or Face(ReadCheck(mode)), called) for seen, called in beside]
        failures = [what for each, called in held for what in _failures(face, each, called)]
        sure += [f"{mode.upper()}: {what}" for what in failures]
        doubtful += [f"{mode.upper()}: {what}" for what in _delays(face, *held[0])] if held and not failures else []
    if not changed:
        sure.append("no requests went through the updated zones")
    return Verdict((*sure, *doubtful), bool(sure))


def _failures(face: Face, beside: Face, called: str) -> Iterator[str]:
    if face.check.violations and not beside.check.violations:
        what = face.check.examples[0]["what"]
        yield f"{face.check.violations} of {face.check.reads} reads violated consistency ({what}), versus none {called}"
    if face.failed >= FEWEST_FAILED and face.failed_share > beside.failed_share + MORE_FAILED:
        why = ", ".join(f"{outcome} {count}" for outcome, count in sorted(face.outcomes.items()))
        yield f"{face.failed} of {face.offered} requests failed ({why}) vs {beside.failed} of {beside.offered} {called}"


def _delays(face: Face, beside: Face, called: str) -> Iterator[str]:
    if face.offered < ENOUGH_REQUESTS:
        yield f"only {face.offered} requests were made, too few to evaluate"
    elif beside.took.count and _more(face.p99, beside.p99, LONGER_MS):
        yield f"p99 latency is {face.p99:.0f} ms, versus {beside.p99:.0f} ms {called}"
    if beside.staleness.count and _more(face.stale, beside.stale, STALER_MS):
        yield f"p99 staleness is {face.stale:.0f} ms, versus {beside.stale:.0f} ms {called}"


def _more(here: float, there: float, least: float) -> bool:
    return here > there * TIMES_LONGER and here > there + least


def shown(title: str, seen: dict[str, Face]) -> str:
    """One line of figures."""
    each = [
        f"{mode.upper()} {face.offered} requests, {face.failed} failed, p99 {face.p99:.0f} ms"
        + (f", {face.stale:.0f} ms stale" if face.staleness.count else "")
        for mode, face in sorted(seen.items())
    ]
    return f"{title}: {'; '.join(each)}"
