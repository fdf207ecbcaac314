"""How each client of a drill fared: its outage, whether it recovered, and whether it is stuck on a connection. Pure."""

from __future__ import annotations

from array import array
from bisect import bisect_left
from dataclasses import dataclass, field
from typing import Any

from ..probe.acks import WriterLog
from ..probe.records import OK, PRESENT, UNSENT
from ..probe.report import Report
from ..probe.series import Gap, longest_gap


@dataclass(frozen=True, slots=True)
class Stuck:
    """A stuck keep-alive client: its last writes, ``errors`` in number, all got errors on the same connection."""

    address: str
    connection: int
    outcome: str
    errors: int


@dataclass(slots=True)
class Failures:
    """Tracks one client's failed writes. Call ``add`` for every write. ``times`` holds the failures' start times."""

    times: array[float] = field(default_factory=lambda: array("d"))
    _streak: Stuck | None = None

    def add(self, write: dict[str, Any]) -> None:
        previous, self._streak = self._streak, None
        if write["outcome"] in (OK, UNSENT):
            return
        self.times.append(write["m0"])
        if "connection" in write and "status" in write:
            earlier = previous.errors if previous and previous.connection == write["connection"] else 0
            self._streak = Stuck(write["address"], write["connection"], write["outcome"], earlier + 1)

    @property
    def stuck(self) -> Stuck | None:
        """The current streak of errors, or None. It takes two errors to show that the connection stayed open."""
        return self._streak if self._streak and self._streak.errors > 1 else None


@dataclass(frozen=True, slots=True)
class Client:
    """One client's results.

    ``rto`` is its longest gap without a surviving write; the gap's start and end are in seconds since the probe began.
    """

    name: str
    keep_alive: bool
    rto: Gap | None
    recovered: bool
    stuck: Stuck | None

    @property
    def rto_seconds(self) -> float:
        return round(self.rto.seconds, 3) if self.rto else 0.0


def measure_client(name: str, failures: Failures, report: Report, fault: float) -> Client:
    """Compute one client's RTO and whether it recovered. ``fault`` is a time on the probe's monotonic clock."""
    log = report.acks.writers[name]
    surviving = log.ack_times(PRESENT)
    last = max(surviving, default=0.0)
    recovered = last > fault and report.written_until - last <= report.patience
    gap = longest_gap(surviving, fault, report.written_until)
    rto = gap and Gap(gap.start - report.began, gap.end - report.began, gap.open)
    return Client(name, log.keep_alive, rto, recovered, None if recovered else failures.stuck)


def refused_seconds(log: WriterLog, failures: Failures, report: Report) -> float:
    """The longest time between two acknowledged writes that contains a failed one."""
    if not failures.times:
        return 0.0
    acked = sorted(log.acked_at[seq] for seq in log.acked())
    longest = 0.0
    for at in failures.times:
        place = bisect_left(acked, at)
        start = acked[place - 1] if place else report.began
        end = acked[place] if place < len(acked) else max(report.written_until, at)
        longest = max(longest, end - start)
    return round(longest, 3)
