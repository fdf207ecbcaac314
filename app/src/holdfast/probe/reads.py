"""Checks each read for staleness and for violations of its mode's consistency guarantee. Pure.

CP guarantees linearizability per key. As a black-box check: a read that starts after a write was acknowledged must
return that write or a later one. A write of unknown outcome may take effect late, even after its successor was
acknowledged, so seeing it is a violation only if its version is older.

AP guarantees an accurate ``staleness_ms``, and read-your-writes unless it reports ``"read_your_writes": false``.
"""

from __future__ import annotations

import math
from dataclasses import dataclass, field
from typing import Any

from .acks import WriterLog
from .records import ABSENT, FOREIGN, is_register

#: How far an AP response may understate its staleness, to allow for clock skew between nodes and transit time.
STALENESS_TOLERANCE_MS = 250.0
KEPT_EXAMPLES = 10


@dataclass(frozen=True, slots=True)
class Miss:
    """A read that started at ``at`` and missed an acknowledged write. Times are monotonic.

    ``seen_at``: the start of the last earlier read that returned this write or a later one, or -inf.
    """

    at: float
    seen_at: float


@dataclass(slots=True)
class ReadCheck:
    """Checks one mode's reads. Add them in log order, after the writes that precede them.

    ``missed`` maps each acknowledged write to the reads that missed it, so that the report can attribute stale reads to
    lost writes.
    """

    mode: str
    reads: int = 0
    stale: int = 0
    stale_admitted: int = 0
    understated: int = 0
    superseded: int = 0
    late_unknown: int = 0
    foreign: int = 0
    session_reads: int = 0
    session_declined: int = 0
    session_violations: int = 0
    violations: int = 0
    missed: dict[tuple[str, int], list[Miss]] = field(default_factory=dict)
    #: Register -> sequence number -> (start, end) of the last read that returned it. Superseded writes are pruned.
    sightings: dict[str, dict[int, tuple[float, float]]] = field(default_factory=dict)
    examples: list[dict[str, Any]] = field(default_factory=list)

    def add(self, record: dict[str, Any], log: WriterLog) -> None:
        self.reads += 1
        problem = self._classify(record, log)
        seen_at = self._sighted(record)
        if record["op"] == "session_read":
            self._session(record, problem)
        if problem is None:
            return
        if problem == "foreign":
            self.foreign += 1
            self._violation(record, "a value that this run never wrote to the key")
            return
        self.stale += 1
        named = (record["writer"], record["acked"])
        self.missed.setdefault(named, []).append(Miss(record["m0"], seen_at))
        if self.mode == "cp":
            self._violation(record, f"stale: {problem}")
            return
        lag = record.get("staleness_ms")
        if record.get("stale") or lag is None:
            self.stale_admitted += 1
        elif record["acked_age_ms"] > lag + record["latency_ms"] + STALENESS_TOLERANCE_MS:
            self.understated += 1
            self._violation(record, "staler than staleness_ms says")
        else:
            self.stale_admitted += 1

    def _sighted(self, record: dict[str, Any]) -> float:
        """Record this read and return its ``Miss.seen_at``. Tracks only registers, to bound memory."""
        if not is_register(record["acked"]):
            return -math.inf
        held = self.sightings.setdefault(record["key"], {})
        for below in [seq for seq in held if seq < record["acked"]]:
            del held[below]
        before = [started for started, ended in held.values() if ended <= record["m0"]]
        if record["seen"] not in (FOREIGN, ABSENT) and record["seen"] >= record["acked"]:
            held[record["seen"]] = record["m0"], record["m1"]
        return max(before, default=-math.inf)

    def _classify(self, record: dict[str, Any], log: WriterLog) -> str | None:
        """Return None for a correct read, else "foreign", "absent", "older" or "version".

        "version" means a higher sequence number without a newer version.
        """
        seen, acked = record["seen"], record["acked"]
        if seen == FOREIGN:
            return "foreign"
        if seen == ABSENT:
            return "absent"
        version, floor = record.get("version"), record.get("acked_version")
        known = isinstance(version, str) and isinstance(floor, str)
        if seen < acked:
            newer = known and str(version) > str(floor)
            if log.is_indefinite(seen) and (newer or not known):
                self.late_unknown += 1
                return None
            if self.mode == "ap" and newer:
                self.superseded += 1
                return None
            return "older"
        if seen > acked and known and str(version) <= str(floor) and self.mode == "cp":
            return "version"
        return None

    def _session(self, record: dict[str, Any], problem: str | None) -> None:
        self.session_reads += 1
        if record.get("read_your_writes") is False:
            self.session_declined += 1
        elif problem is not None:
            self.session_violations += 1
            self._violation(record, "read-your-writes was promised and not kept")

    def _violation(self, record: dict[str, Any], what: str) -> None:
        self.violations += 1
        if len(self.examples) < KEPT_EXAMPLES:
            shown = ("start", "zone", "op", "key", "acked", "seen")
            self.examples.append({"what": what, **{k: record.get(k) for k in shown}})
