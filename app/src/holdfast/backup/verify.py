"""`holdfast backup verify`: checks that restored data loads, survives restarts and has the expected keys.

The reference is the latest census in the same backup chain that ended before the restore time. A key passes if its
version and content match, or if its version is newer (for AP, still dated before the restore time). It fails if it is
older, has different content under the same version, or is missing without having been deleted or expired and then
collected. Keys created after the census are not checked.

A missing key that the census expects to be live passes only if the AOF shows its collection (backup/history.py).
"""

from __future__ import annotations

import functools
import math
import re
from collections.abc import Callable, Iterator, Sequence
from dataclasses import dataclass, field
from itertools import islice
from pathlib import Path
from typing import Any

from .. import kinds, moments
from ..nodes import scripts
from ..nodes.guard import RECOVERING
from ..versions import Version
from . import census as censuses
from .census import BATCH, Census, Row
from .errors import Refused
from .history import History
from .plan import Plan
from .scratch_node import ScratchNode
from .sets import Set

STARTS = 3  # Redis loads the data once, and is then restarted twice
SHOWN = 20
#: How many missing keys are looked up in one pass over the AOF. This bounds memory use.
MISSING_PER_PASS = 50_000
#: How far a write's timestamp may be ahead of the node's clock (MAX_CLOCK_DRIFT_MS defaults to 500).
AHEAD_SEC = 1
#: Tombstones may be collected after a day, so an older census cannot tell which keys must exist.
CENSUS_MAX_AGE_SEC = 86_400


@dataclass(slots=True)
class Verdict:
    keys: int = 0
    same: int = 0
    younger: int = 0
    collected: int = 0
    wrong: list[tuple[str, str]] = field(default_factory=list)
    wrong_count: int = 0
    load_sec: list[float] = field(default_factory=list)
    sizes: list[int] = field(default_factory=list)
    census: str = ""

    def reject(self, key: bytes, reason: str) -> None:
        self.wrong_count += 1
        if len(self.wrong) < SHOWN:
            self.wrong.append((key.decode("utf-8", "replace"), reason))


def pick(sets: Sequence[Set], chain: str, at: float) -> Census:
    """The latest census before the restore time. Raises Refused if there is none, or it is too old.

    It must be from the same chain, because keys from before an in-place restore need not exist after it.
    """
    found = [c for c in (Census.of(s) for s in sets if s.listing[0] == chain) if c and c.ended <= at]
    if not found:
        raise Refused(
            f"no census of this data directory finished before {moments.format_time(at)}",
            "run `holdfast backup collect --census` daily, and restore to a time after a census",
        )
    newest = max(found, key=lambda c: c.ended)
    if at - newest.ended > CENSUS_MAX_AGE_SEC:
        raise Refused(
            f"the last census before {moments.format_time(at)} is too old: "
            f"it finished at {moments.format_time(newest.ended)}",
            "take a census every day, and choose a time within a day after one",
        )
    return newest


def verify(store: Path, sets: Sequence[Set], plan: Plan, directory: Path) -> Verdict:
    """Start Redis ``STARTS`` times on ``directory``, and check every key on the first and last start."""
    census = pick(sets, plan.line, plan.moment)
    seen_beats = [s.facts["sentinel"] for s in sets if s.moment <= plan.moment and s.listing[0] == plan.line]
    ended_ms = (math.floor(plan.moment) + AHEAD_SEC) * 1000
    before = math.inf if plan.newest else ended_ms
    verdict = Verdict(census=census.path)
    history = History(store, sets, plan, census)
    # Cache the AOF lookup: the checks on the first and last start normally find the same keys missing.
    collected = functools.lru_cache(maxsize=1)(lambda rows: history.collected(rows, ended_ms))
    for number in range(STARTS):
        with ScratchNode(directory) as node:
            verdict.load_sec.append(round(node.load_sec, 3))
            verdict.sizes.append(_persistent_keys(node.ask((("INFO", "keyspace"),))[0]))
            if number in (0, STARTS - 1):
                seen = Verdict()
                missing = _compare(node, censuses.rows(store, census), before, ended_ms, seen)
                _check_missing(missing, collected, history.has_gap, seen)
                _check_guard(node, plan, seen_beats[-1] if seen_beats else None, seen)
                verdict.keys, verdict.same, verdict.younger = seen.keys, seen.same, seen.younger
                verdict.collected = seen.collected
                verdict.wrong += [w for w in seen.wrong if w not in verdict.wrong]
                verdict.wrong_count = max(verdict.wrong_count, seen.wrong_count)
    if len(set(verdict.sizes)) > 1:
        verdict.reject(b"", f"the number of keys changes between restarts: {verdict.sizes}")
    return verdict


def _persistent_keys(keyspace: bytes) -> int:
    """The number of keys without a Redis TTL. This excludes sessions and rate limit counters."""
    found = re.search(rb"db0:keys=(\d+),expires=(\d+)", keyspace)
    return int(found[1]) - int(found[2]) if found else 0


def _check_missing(
    missing: Iterator[Row], collected: Callable[[tuple[Row, ...]], set[bytes]], has_gap: bool, verdict: Verdict
) -> None:
    reason = "is missing"
    if has_gap:
        reason += ", and a gap in the backups hides whether it was collected: run `holdfast backup collect --census`"
    while rows := tuple(islice(missing, MISSING_PER_PASS)):
        # After a massive loss, further passes would take hours only to refine the count.
        found = collected(rows) if verdict.wrong_count < MISSING_PER_PASS else set()
        for row in rows:
            if row.key in found:
                verdict.collected += 1
            else:
                verdict.reject(row.key, reason)


def _compare(
    node: ScratchNode, expected: Iterator[Row], before: float, ended_ms: int, verdict: Verdict
) -> Iterator[Row]:
    """Compare the node with the census rows in ``expected``.

    Yield the missing keys that should be live at ``ended_ms``, and count all others in ``verdict``. An AP version that
    is newer than in the census must be dated earlier than ``before``, in Unix milliseconds.
    """
    while batch := list(islice(expected, BATCH)):
        yield from _compare_batch(node, batch, before, ended_ms, verdict)


def _compare_batch(
    node: ScratchNode, batch: list[Row], before: float, ended_ms: int, verdict: Verdict
) -> Iterator[Row]:
    for was, now in zip(batch, censuses.read_rows(node, [r.key for r in batch]), strict=True):
        verdict.keys += 1
        if now == was:
            verdict.same += 1
        elif not now.version:
            if kinds.is_gone(was.kind, ended_ms):
                verdict.collected += 1
            else:
                yield was
        elif now.version > was.version:  # versions have a fixed width, so text order is version order
            written = _milliseconds(now)
            if written >= before:
                verdict.reject(
                    was.key, f"was written at {moments.format_time(written / 1000)}, after the restore point"
                )
            else:
                verdict.younger += 1
        elif now.version < was.version:
            verdict.reject(was.key, f"is older than in the census: {now.version} instead of {was.version}")
        else:
            verdict.reject(was.key, "has the same version but a different value")


def _milliseconds(row: Row) -> float:
    """When an AP value was written, on its origin's clock. -inf for CP, whose tags are not reliable times."""
    if not row.key.startswith(b"ap:"):
        return -math.inf
    try:
        return Version.parse(row.version).milliseconds
    except ValueError:
        return -math.inf


def _check_guard(node: ScratchNode, plan: Plan, sentinel: str | None, verdict: Verdict) -> None:
    """Check the guard and heartbeat. ``sentinel``: the heartbeat in the last backup before the restore time."""
    state, beat = node.ask((("HGET", scripts.GUARD, "state"), ("GET", scripts.HEARTBEAT)))
    if state != RECOVERING.encode():
        verdict.reject(b"", f"the guard state is {_text(state)}: the restored node would vote")
    if sentinel and int(beat or 0) < int(sentinel):
        verdict.reject(b"", f"the heartbeat {_text(beat)} is older than the one recorded in the backup ({sentinel})")
    if beat and not plan.newest and int(beat) >= math.floor(plan.moment) * 1000:
        verdict.reject(b"", f"the heartbeat is from {moments.format_time(int(beat) / 1000)}, after the restore point")


def _text(value: Any) -> str:
    return value.decode("utf-8", "replace") if isinstance(value, bytes) else "nothing"
