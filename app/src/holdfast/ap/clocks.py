"""Detects a node with a bad clock by comparing it with the other nodes. Pure.

A reading is the node's clock minus the caller's at the midpoint of a round trip, so its error is at most half the round
trip. The caller's own clock cancels out. The reference is the median of at least two other clocks that agree: with a
single one, or several that disagree, it is impossible to tell which is wrong. A clock becomes bad when its offset
exceeds ``BAD_THRESHOLD`` times the maximum drift, and good again below ``RECOVERY_THRESHOLD`` times that.
"""

from __future__ import annotations

import math
import statistics
from collections.abc import Mapping
from dataclasses import dataclass

BAD_THRESHOLD = 0.8
RECOVERY_THRESHOLD = 0.5


@dataclass(frozen=True, slots=True)
class Reading:
    """One clock reading. ``ahead_ms`` is the node's clock minus the caller's."""

    ahead_ms: float
    round_trip_ms: float


def reading(sent_ms: float, received_ms: float, node_ms: float) -> Reading:
    """Build a reading from the caller's send and receive times and the node's clock in the reply."""
    return Reading(node_ms - (sent_ms + received_ms) / 2, received_ms - sent_ms)


def deadline(last: Reading, before: Reading, at_ms: float) -> int:
    """Convert the deadline ``at_ms`` from the caller's clock to the node's clock, erring on the early side.

    The result is early by the reply's latency, because the node may have read its clock at any point in the round trip.
    That wastes no time, since a write's reply needs as long to return. The previous reading, ``before``, is used if it
    gives a later result, so that one slow reply does not shorten the next writes' deadlines. It is ignored if ``last``
    shows that the clock has been set back.
    """
    lower_bound, earlier = (r.ahead_ms - r.round_trip_ms / 2 for r in (last, before))
    if lower_bound < earlier <= lower_bound + last.round_trip_ms:
        lower_bound = earlier
    return math.floor(at_ms + lower_bound) - 1


def is_precise(last: Reading, drift_ms: int) -> bool:
    """Whether the round trip took at most a quarter of the maximum drift."""
    return last.round_trip_ms <= max(drift_ms / 4, 1)


def offset(node: str, readings: Mapping[str, Reading], drift_ms: int) -> float | None:
    """How far ``node`` is ahead of the majority of the others in ms, or None if that cannot be determined.

    Imprecise readings are ignored. The others agree if more than half of their readings, and at least two, are within
    half the drift of their median.
    """
    usable = {n: r for n, r in readings.items() if is_precise(r, drift_ms)}
    if node not in usable:
        return None
    others = [r.ahead_ms for n, r in usable.items() if n != node]
    if len(others) < 2:
        return None
    median = statistics.median(others)
    agreeing = [a for a in others if abs(a - median) <= drift_ms / 2]
    if len(agreeing) < 2 or len(agreeing) * 2 <= len(others):
        return None
    return usable[node].ahead_ms - statistics.median(agreeing)


def good(was_good: bool, ahead_ms: float | None, drift_ms: int) -> bool:
    """Whether the clock is good, with hysteresis. An unknown offset counts as good: no clock is known to be better."""
    if ahead_ms is None:
        return True
    return abs(ahead_ms) <= drift_ms * (BAD_THRESHOLD if was_good else RECOVERY_THRESHOLD)
