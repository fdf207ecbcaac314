"""The AP part of `holdfast repair`: everything other nodes hold is merged into the healed node, last writer wins.

First the origin forgets how far it had read the healed node's old history, so that a batch of that history that is
still on its way is refused there, and so is a page of a copy, because its mark grows: what the healed node does not
find now, nobody finds later. Cursor first, then the copy, so that the zone's replicator goes on from there. The
outbox needs nothing: the node has a fresh incarnation, so its peers merge it in full. A node that cannot be read now
is left to the replicator, which merges it in full as well, because the healed node's positions were forgotten when it
became *recovering*.

Data from before a collection of tombstones (ap/collect.py) first loses what is at or below the others' floor: the
others have it, or something newer, or collected it. Only when everything is merged does the node get the others' marks,
so that a repair that was killed leaves a node that nobody takes for complete.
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


class Unread(Exception):
    """This origin cannot be merged now; the text says why."""


class ApMerge:
    """``guard``: the healed node's, still *recovering* and compared by each script."""

    def __init__(self, nodes: RepairNodes, target: str, guard: Guard, max_drift_ms: int) -> None:
        self._nodes, self._target, self._guard, self._drift = nodes, target, guard, max_drift_ms
        self._seen = Marks()
        self._mark, self._record = 0, ""

    def purge(self, origins: list[str]) -> int:
        """Remove from the target what was collected elsewhere. Returns the number of entries. Raises Unread."""
        mine = self._marks(self._target)
        found = [mine]
        for origin in origins:
            try:
                found.append(self._marks(origin))
            except Unread:  # merge() says so
                continue
        self._mark, self._seen = mine.mark, highest(found)
        removed, cursor, run_id = 0, b"0", b""
        if mine.before(self._seen):
            self._record = str(Position(f"{self._guard.incarnation}-purged", 0, None))
        while mine.before(self._seen):
            args = [*self._guard.expectation(self._guard.state), cursor, 200, self._seen.floor, self._record, *origins]
            cursor, gone, server = self._ask(
                self._target, scripts.REPAIR_AP_PURGE, [scripts.GUARD, scripts.PARKED, scripts.PEERS], args
            )
            if run_id not in (b"", server):
                raise Unread(f"{self._target} restarted during the merge; run this again")
            run_id, removed = server, removed + gone
            if cursor == b"0":
                break
        return removed

    def settle(self) -> None:
        """After the merges: the others' marks, floor and clock. Raises Unread."""
        args = [*self._guard.expectation(self._guard.state), self._seen.mark, self._seen.done, self._seen.floor]
        self._ask(self._target, scripts.REPAIR_AP_MARKS, [scripts.GUARD, scripts.AP_STATE], args)

    def merge(self, origin: str, progress: Callable[[int], None]) -> int:
        """Copy all of ``origin``; returns the number of entries looked at. Raises Unread."""
        theirs = self._close(origin)
        if self._marks(origin).before(self._seen):
            raise Unread("its data predates a tombstone collection: repair it first")
        now = int(self._ask(self._target, scripts.AP_STATUS, _STATUS_KEYS, [])[1])
        head = self._ask(origin, scripts.AP_PULL, _PULL_KEYS, [0, 0, 0, self._target])[1]
        merged = self._copy_all(origin, theirs, progress)
        # A moved cursor means that the zone's replicator has merged this origin already.
        self._move_cursor(
            self._target, self._guard, origin, self._record, str(Position(theirs.incarnation, int(head), now))
        )
        return merged

    def take_over(self, origin: str, theirs: Guard, progress: Callable[[int], None]) -> int:
        """Into a member: all of ``origin``, which takes no more writes. Returns the number of entries. Raises Unread.

        The position stays when the origin is gone: by it a read knows that it has seen a session's writes there.
        """
        head = int(self._ask(origin, scripts.AP_PULL, _PULL_KEYS, [0, 0, 0, self._target])[1])
        if not head and theirs.state == RECOVERING:  # it never joined
            return 0
        mine = self._marks(self._target)
        if self._marks(origin).before(mine):
            raise Unread("its data predates a tombstone collection and would resurrect deleted keys")
        self._mark = mine.mark
        merged = self._copy_all(origin, theirs, progress)
        for _attempt in range(5):  # the zone's replicator moves it too
            _guard, now, *_, peers = self._ask(self._target, scripts.AP_STATUS, _STATUS_KEYS, [])
            last = str(Position(theirs.incarnation, head, int(now)))
            if self._move_cursor(self._target, self._guard, origin, raw_position(peers, origin), last):
                return merged
        raise Unread("its replication position kept changing")

    def _copy_all(self, origin: str, theirs: Guard, progress: Callable[[int], None]) -> int:
        return self._copy(origin, theirs, "values", progress, self._copy(origin, theirs, "parked", progress, 0))

    def _close(self, origin: str) -> Guard:
        closed = str(Position(f"{self._guard.incarnation}-closed", 0, None))
        for _attempt in range(5):
            fields, _now, _seq, _parked, _outbox, peers = self._ask(origin, scripts.AP_STATUS, _STATUS_KEYS, [])
            theirs = Guard.from_fields(fields)
            if theirs is None or theirs.region_epoch != self._guard.region_epoch or theirs.node != origin:
                raise Unread("it does not belong to this region epoch")
            held = raw_position(peers, self._target)
            if self._move_cursor(origin, theirs, self._target, held, closed) and self._end_copies(origin, theirs):
                return theirs
        raise Unread("its replication position kept changing")

    def _end_copies(self, origin: str, theirs: Guard) -> bool:
        """Pages of the target's old history that are still on their way to ``origin`` are refused from now on."""
        args = [*theirs.expectation(theirs.state), self._marks(origin).mark + 1, ""]
        keys = [scripts.GUARD, scripts.AP_STATE]
        return not self._ask(origin, scripts.AP_COLLECT_MARK, keys, args, also=b"LATE")

    def _marks(self, node: str) -> Marks:
        return Marks.parse(self._ask(node, scripts.AP_MARKS, [scripts.GUARD, scripts.AP_STATE], [])[1:])

    def _copy(self, origin: str, theirs: Guard, part: str, progress: Callable[[int], None], merged: int) -> int:
        """Each page is applied while the next one is read."""
        keys, run_id = [scripts.GUARD, scripts.PARKED], b""
        scanned = self._nodes.ask(origin, scripts.AP_SCAN, keys, [0, part])
        while True:
            fields, cursor, count, page, server = _reply(origin, scanned)
            now = Guard.from_fields(fields)
            if now is None or now.incarnation != theirs.incarnation or run_id not in (b"", server):
                raise Unread("it changed or restarted during the merge")
            run_id = server
            args = [*self._guard.expectation(self._guard.state), origin, "*", self._mark, self._drift, count, page]
            calls: list[Call] = [(self._target, scripts.AP_APPLY, _APPLY_KEYS, args)]
            if cursor != b"0":
                calls.append((origin, scripts.AP_SCAN, keys, [cursor, part]))
            applied, *following = self._nodes.ask_all(calls)
            _reply(self._target, applied)
            merged += count
            progress(merged)
            if not following:
                return merged
            [scanned] = following

    def _move_cursor(self, node: str, guard: Guard, origin: str, expected: str, position: str) -> bool:
        """False: the cursor is not the expected one."""
        args = [*guard.expectation(guard.state), origin, expected, position, self._drift, 0]
        return len(self._ask(node, scripts.AP_APPLY, _APPLY_KEYS, args, also=b"CURSOR")) > 1

    def _ask(
        self, node: str, script: scripts.Script, keys: list[Any], args: list[Any], also: bytes = b"OK"
    ) -> list[Any]:
        return _reply(node, self._nodes.ask(node, script, keys, args), also)


def _reply(node: str, outcome: Outcome, also: bytes = b"OK") -> list[Any]:
    if not isinstance(outcome, Answer):
        raise Unread(f"{node}: {outcome.reason}")
    if outcome.value[0] not in (b"OK", also):
        raise Unread(f"{node}: guard changed")
    rest: list[Any] = outcome.value[1:]
    return rest


_APPLY_KEYS = [scripts.GUARD, scripts.PEERS, scripts.AP_STATE, scripts.PARKED]
_STATUS_KEYS = [scripts.GUARD, scripts.AP_STATE, scripts.PEERS, scripts.PARKED, scripts.OUTBOX]
_PULL_KEYS = [scripts.GUARD, scripts.OUTBOX, scripts.AP_STATE, scripts.PEERS]
