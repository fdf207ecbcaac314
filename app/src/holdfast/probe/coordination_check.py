"""Checks a run's lock and counter records for double grants and lost increments. Pure.

- *granted twice*: a grant that began while another client still held the lock by its own clock.
- *lost increment*: acknowledged, but a later read saw less, or another acknowledged increment produced the same value.
- *violation*: a double grant, a lost increment or a non-increasing fencing token within one region epoch.
  Only an unplanned failover may cause a double grant or a lost increment, and a failover raises the epoch.
"""

from __future__ import annotations

from bisect import bisect_right
from collections import Counter
from collections.abc import Mapping, Sequence
from itertools import accumulate
from typing import Any

from ..versions import epoch_of
from .records import OK, indefinite

Line = Mapping[str, Any]
TYPES = ("grant", "increment")


def check(lines: Sequence[Line]) -> dict[str, int] | None:
    """Count grants, increments and anomalies. Return None if the run had no lock and counter."""
    if not lines:
        return None
    grants = sorted((line for line in lines if line["type"] == "grant"), key=lambda line: line["m1"])
    attempts = sorted((line for line in lines if line["type"] == "increment"), key=lambda line: line["m0"])
    acknowledged = [line for line in attempts if line["outcome"] == OK]
    twice, lock_violations = _lock(grants)
    lost, counter_violations = _counter(attempts, acknowledged)
    return {
        "grants": len(grants),
        "granted_twice": twice,
        "increments": len(acknowledged),
        "increments_unknown": sum(indefinite(line["outcome"]) for line in attempts),
        "increments_lost": lost,
        "violations": lock_violations + counter_violations,
    }


def _lock(grants: Sequence[Line]) -> tuple[int, int]:
    twice = violations = 0
    locks: dict[str, dict[int, Line]] = {}
    for grant in grants:
        # The lease expired before the response arrived, so the client never held the lock.
        if grant["until"] <= grant["m1"]:
            continue
        epoch, last = epoch_of(grant["version"]), locks.setdefault(grant.get("lock", ""), {})
        twice += any(grant["m1"] < other["until"] for other in last.values())
        if before := last.get(epoch):
            violations += grant["m1"] < before["until"] or grant["version"] <= before["version"]
        last[epoch] = grant
    return twice, violations


def _counter(attempts: Sequence[Line], acknowledged: Sequence[Line]) -> tuple[int, int]:
    began = [line["m0"] for line in attempts]
    least_from = [*reversed([*accumulate((line["seen"] for line in reversed(attempts)), min)]), float("inf")]
    kept = {line["seen"] for line in acknowledged if least_from[bisect_right(began, line["m1"])] > line["seen"]}
    in_epoch = Counter((epoch_of(line["version"]), line["seen"]) for line in acknowledged)
    foreign = sum(line["seen"] < 0 for line in attempts)
    return len(acknowledged) - len(kept), len(acknowledged) - len(in_epoch) + foreign
