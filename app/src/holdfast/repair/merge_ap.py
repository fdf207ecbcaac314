"""The AP part of `holdfast repair`: merges the other nodes' data into the target by last-writer-wins.

Each origin first resets its position in the target's old outbox and raises its mark. It then rejects any batch or page
of the target's old history that is still in flight, so no such write can appear after the merge. The origin's outbox
position is read before the copy, and the zone's replicator resumes from it. The target's outbox needs no repair: its
fresh incarnation makes its peers do a full merge. An unreadable origin is left to the replicator, which also does a
full merge, because the target's positions were reset when it became *recovering*.

If the target's data predates a tombstone collection (ap/collect.py), its entries at or below the others' floor are
removed first: the others have each of them, have something newer, or have collected it. The target gets the others'
marks only after all merges, so a killed repair never leaves a node that looks complete.
"""

from __future__ import annotations

from collections.abc import Callable
from typing import Any

from ..ap.collect import Marks, highest
from ..ap.positions import Position, raw_position
from ..nodes import scripts
from ..nodes.command import Answer, Outcome
from ..nodes.guard import RECOVERING, Guard
from ..nodes.links import Call
from .driver import RepairNodes


class MergeFailed(Exception):
    """The origin cannot be merged now. The message says why."""


class ApMerge:
    """Merges AP data into ``target``. Every script checks that the target still has ``guard``."""

    def __init__(self, nodes: RepairNodes, target: str, guard: Guard, max_drift_ms: int) -> None:
        self._nodes, self._target, self._guard, self._drift = nodes, target, guard, max_drift_ms
        self._highest = Marks()
        self._mark, self._purged_position = 0, ""

    def purge(self, origins: list[str]) -> int:
        """Remove entries that other nodes may have collected, and return their number. Raises MergeFailed."""
        target_marks = self._marks(self._target)
        all_marks = [target_marks]
        for origin in origins:
            try:
                all_marks.append(self._marks(origin))
            except MergeFailed:  # merge() reports the failure
                continue
        self._mark, self._highest = target_marks.mark, highest(all_marks)
        removed, cursor, run_id = 0, b"0", b""
        if target_marks.before(self._highest):
            self._purged_position = str(Position(f"{self._guard.incarnation}-purged", 0, None))
        while target_marks.before(self._highest):
            args = [
                *self._guard.expectation(self._guard.state),
                cursor,
                200,
                self._highest.floor,
                self._purged_position,
                *origins,
            ]
            cursor, count, server = self._call(
                self._target, scripts.REPAIR_AP_PURGE, [scripts.GUARD, scripts.PARKED, scripts.PEERS], args
            )
            if run_id not in (b"", server):
                raise MergeFailed(f"{self._target} restarted during the merge; run this again")
            run_id, removed = server, removed + count
            if cursor == b"0":
                break
        return removed

    def settle(self) -> None:
        """Give the target the other nodes' marks, floor and clock. Call it after the merges. Raises MergeFailed."""
        args = [
            *self._guard.expectation(self._guard.state),
            self._highest.mark,
            self._highest.done,
            self._highest.floor,
        ]
        self._call(self._target, scripts.REPAIR_AP_MARKS, [scripts.GUARD, scripts.AP_STATE], args)

    def merge(self, origin: str, progress: Callable[[int], None]) -> int:
        """Copy all of ``origin`` and return the number of entries scanned. Raises MergeFailed."""
        origin_guard = self._reject_old_history(origin)
        if self._marks(origin).before(self._highest):
            raise MergeFailed("its data predates a tombstone collection: repair it first")
        now = int(self._call(self._target, scripts.AP_STATUS, _STATUS_KEYS, [])[1])
        head = self._call(origin, scripts.AP_PULL, _PULL_KEYS, [0, 0, 0, self._target])[1]
        merged = self._copy_all(origin, origin_guard, progress)
        # Ignore a failed swap: it means that the zone's replicator has already merged this origin.
        self._move_cursor(
            self._target,
            self._guard,
            origin,
            self._purged_position,
            str(Position(origin_guard.incarnation, int(head), now)),
        )
        return merged

    def take_over(self, origin: str, origin_guard: Guard, progress: Callable[[int], None]) -> int:
        """Copy a removed ``origin`` into a member, and return the number of entries. Raises MergeFailed.

        Also store the origin's final replication position, so that sessions that wrote there keep read-your-writes.
        """
        head = int(self._call(origin, scripts.AP_PULL, _PULL_KEYS, [0, 0, 0, self._target])[1])
        if not head and origin_guard.state == RECOVERING:  # the origin never finished joining, so it has no writes
            return 0
        target_marks = self._marks(self._target)
        if self._marks(origin).before(target_marks):
            raise MergeFailed("its data predates a tombstone collection and would resurrect deleted keys")
        self._mark = target_marks.mark
        merged = self._copy_all(origin, origin_guard, progress)
        for _attempt in range(5):  # retry, because the zone's replicator also updates this position
            _guard, now, *_, peers = self._call(self._target, scripts.AP_STATUS, _STATUS_KEYS, [])
            last = str(Position(origin_guard.incarnation, head, int(now)))
            if self._move_cursor(self._target, self._guard, origin, raw_position(peers, origin), last):
                return merged
        raise MergeFailed("its replication position kept changing")

    def _copy_all(self, origin: str, origin_guard: Guard, progress: Callable[[int], None]) -> int:
        return self._copy(
            origin, origin_guard, "values", progress, self._copy(origin, origin_guard, "parked", progress, 0)
        )

    def _reject_old_history(self, origin: str) -> Guard:
        closed = str(Position(f"{self._guard.incarnation}-closed", 0, None))
        for _attempt in range(5):
            fields, _now, _seq, _parked, _outbox, peers = self._call(origin, scripts.AP_STATUS, _STATUS_KEYS, [])
            origin_guard = Guard.from_fields(fields)
            if (
                origin_guard is None
                or origin_guard.region_epoch != self._guard.region_epoch
                or origin_guard.node != origin
            ):
                raise MergeFailed("it does not belong to this region epoch")
            position = raw_position(peers, self._target)
            if self._move_cursor(origin, origin_guard, self._target, position, closed) and self._raise_mark(
                origin, origin_guard
            ):
                return origin_guard
        raise MergeFailed("its replication position kept changing")

    def _raise_mark(self, origin: str, origin_guard: Guard) -> bool:
        """Raise ``origin``'s collection mark, so that it rejects in-flight pages of the target's pre-repair data."""
        args = [*origin_guard.expectation(origin_guard.state), self._marks(origin).mark + 1, ""]
        keys = [scripts.GUARD, scripts.AP_STATE]
        return not self._call(origin, scripts.AP_COLLECT_MARK, keys, args, accepted=b"LATE")

    def _marks(self, node: str) -> Marks:
        return Marks.parse(self._call(node, scripts.AP_MARKS, [scripts.GUARD, scripts.AP_STATE], [])[1:])

    def _copy(self, origin: str, origin_guard: Guard, part: str, progress: Callable[[int], None], merged: int) -> int:
        """Copy the origin's "values" or "parked" entries, and return ``merged`` plus their number.

        Each page is applied while the next one is read.
        """
        keys, run_id = [scripts.GUARD, scripts.PARKED], b""
        scanned = self._nodes.ask(origin, scripts.AP_SCAN, keys, [0, part])
        while True:
            fields, cursor, count, page, server = _reply(origin, scanned)
            now = Guard.from_fields(fields)
            if now is None or now.incarnation != origin_guard.incarnation or run_id not in (b"", server):
                raise MergeFailed("it changed or restarted during the merge")
            run_id = server
            args = [*self._guard.expectation(self._guard.state), origin, "*", self._mark, self._drift, count, page]
            calls: list[Call] = [(self._target, scripts.AP_APPLY, _APPLY_KEYS, args)]
            if cursor != b"0":
                calls.append((origin, scripts.AP_SCAN, keys, [cursor, part]))
            applied, *following = self._nodes.ask_all(calls)
            _reply(self._target, applied)
            merged += int(count)
            progress(merged)
            if not following:
                return merged
            [scanned] = following

    def _move_cursor(self, node: str, guard: Guard, origin: str, expected: str, position: str) -> bool:
        """Compare-and-swap a replication position. Return False if it was not ``expected``."""
        args = [*guard.expectation(guard.state), origin, expected, position, self._drift, 0]
        return len(self._call(node, scripts.AP_APPLY, _APPLY_KEYS, args, accepted=b"CURSOR")) > 1

    def _call(
        self, node: str, script: scripts.Script, keys: list[Any], args: list[Any], accepted: bytes = b"OK"
    ) -> list[Any]:
        return _reply(node, self._nodes.ask(node, script, keys, args), accepted)


def _reply(node: str, outcome: Outcome, accepted: bytes = b"OK") -> list[Any]:
    if not isinstance(outcome, Answer):
        raise MergeFailed(f"{node}: {outcome.reason}")
    if outcome.value[0] not in (b"OK", accepted):
        raise MergeFailed(f"{node}: guard changed")
    rest: list[Any] = outcome.value[1:]
    return rest


_APPLY_KEYS = [scripts.GUARD, scripts.PEERS, scripts.AP_STATE, scripts.PARKED]
_STATUS_KEYS = [scripts.GUARD, scripts.AP_STATE, scripts.PEERS, scripts.PARKED, scripts.OUTBOX]
_PULL_KEYS = [scripts.GUARD, scripts.OUTBOX, scripts.AP_STATE, scripts.PEERS]
