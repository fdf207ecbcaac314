"""What a zone drill adds to the measurement and the verdict. Pure.

The lost zone's *pinned* clients never leave its edge. Their writes must survive, but they are not expected to recover:
their failure is the evidence that the zone was down.
"""

from __future__ import annotations

from collections.abc import Mapping
from dataclasses import dataclass, field
from typing import Any

from ..probe.records import NOT_FOUND, OK, UNSENT
from ..probe.report import Report


@dataclass(frozen=True, slots=True)
class ZoneLoss:
    """The result of a zone drill.

    ``failed_elsewhere``: reads and writes through the other zones that failed after the fault.
    """

    zone: str
    failed_elsewhere: int

    def note(self, lost: Mapping[str, int]) -> str:
        """Describe the zone's outage for the report. ``lost`` maps each mode to its number of lost writes."""
        losses = ", ".join(f"{mode.upper()} {count}" for mode, count in lost.items())
        return (
            f"Zone {self.zone} was down. Lost writes: {losses}. Failed requests in the other zones: "
            f"{self.failed_elsewhere}. The timeline, availability and errors below include the clients that kept "
            f"calling zone {self.zone} to confirm that it was down."
        )


@dataclass(slots=True)
class ZoneLog:
    """Tracks the failed requests of a zone drill. Call ``add`` for every probe record. In other runs it stays empty."""

    zone: str = ""
    pinned: list[str] = field(default_factory=list)
    _failed_at: list[float] = field(default_factory=list)
    _moved_at: dict[str, float] = field(default_factory=dict)

    def add(self, record: Mapping[str, Any]) -> None:
        if record["type"] == "run":
            self.zone = record.get("lost_zone", "")
            self.pinned = [t["writer"] for t in record["targets"] if t["zone"] == self.zone and not t.get("keep_alive")]
        elif self.zone and record["type"] == "request" and record["outcome"] not in (OK, NOT_FOUND, UNSENT):
            if record["zone"] != self.zone:
                self._failed_at.append(record["m1"])
            elif record["op"] == "write" and record["writer"] not in self.pinned:
                self._moved_at.setdefault(record["writer"], record["m1"])

    def problems(self, report: Report, fault: float) -> list[str]:
        """Return the reasons why the zone drill is invalid. ``fault`` is a time on the probe's monotonic clock."""
        early = [
            f"{writer} left zone {self.zone} before the fault" for writer, at in self._moved_at.items() if at < fault
        ]
        return early + [
            f"zone {self.zone} was not down: it still served {writer} when the probe ended"
            for writer in self.pinned
            if max(report.acks.writers[writer].acked_at) > report.written_until - report.patience
        ]

    def result(self, fault: float) -> ZoneLoss | None:
        return ZoneLoss(self.zone, sum(at >= fault for at in self._failed_at)) if self.zone else None
