"""Detects time ranges that cannot be restored to, because the clock went backward or timestamps are missing. Pure.

A backward clock step shows in one of three ways:

- The node's clock is behind an earlier mark or backup.
- The clock has advanced less than the machine's uptime since the last backup.
- A mark is lower than an earlier one, which happens after Redis restarts.

Every second that the clock passed twice is ambiguous. The size of the step is uncertain: commands may have run before
the first evidence of it, though not before the last backup. So the range extends back from the evidence by the time
since that backup, plus a margin.
"""

from __future__ import annotations

import math
from collections.abc import Sequence
from dataclasses import dataclass

from .. import moments
from .sets import Set

CLOCK_SLACK_SEC = 1
#: The longest plausible delay from a command's start to its AOF write, barring a stalled disk or very long script.
STALL_SEC = 10
#: How much further back an ambiguous range is extended: three backup intervals of five minutes.
MARGIN_SEC = 900


@dataclass(slots=True)
class NewWrites:
    """A summary of the writes in the current timeline since the last backup.

    ``first`` and ``last``: the marks in effect at the first new command and at the end.
    ``at``: the modification time of the active incremental file.
    ``regressions``: (mark, highest earlier mark) where marks went backward, in any timeline.
    ``boot``: the boot ID. ``uptime``: seconds since boot just before the node was queried; a set stores the value from
    just after.
    """

    commands: int = 0
    at: float = 0.0
    first: int | None = None
    last: int | None = None
    regressions: tuple[tuple[int, int], ...] = ()
    boot: str = ""
    uptime: float = 0.0


def ambiguous_range(sets: Sequence[Set], timeline: str, now: float, new: NewWrites) -> tuple[float, float] | None:
    """Return the ambiguous (start, end) in seconds, or None. ``now`` is the node's clock."""
    backup_times = [s.moment for s in sets if s.listing[0] == timeline]
    known = max((second for s in sets for p in s.pieces if p.line == timeline for second, _ in p.marks), default=None)
    since = max(backup_times) if backup_times else moments.from_stamp(timeline)
    last = new.last if new.last is not None else known
    # (uptime, clock) of each backup since the last boot.
    samples = [(b[1], s.moment) for s in sets if (b := s.facts.get("boot")) and b[0] == new.boot and b[1] <= new.uptime]
    elapsed = new.uptime - max(samples)[0] if samples else new.uptime
    earliest = now - elapsed
    spans: list[tuple[float, float]] = []
    if samples and now < max(samples)[1] + elapsed - 2 * CLOCK_SLACK_SEC:
        spans.append((earliest - MARGIN_SEC, max(samples)[1] + elapsed + STALL_SEC))
    highest = max(m for m in (since if backup_times else None, last, known, -math.inf) if m is not None)
    if highest > now + CLOCK_SLACK_SEC:
        spans.append((min(since, earliest) - MARGIN_SEC, highest))
    spans += [(min(since, earliest, mark) - MARGIN_SEC, top) for mark, top in new.regressions]
    first = new.first if new.first is not None else known
    if backup_times and new.commands and (first is None or first < math.floor(since)):
        # There are new commands but no new mark, so the node is not writing timestamps.
        spans.append((since if first is None else min(since, first), now))
    elif new.commands > 1 and (last is None or new.at > last + STALL_SEC):
        spans.append((since - 1 if last is None else last, now))
    return (min(a for a, _ in spans), max(b for _, b in spans)) if spans else None
