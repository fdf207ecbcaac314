"""Pulls another zone's outbox and applies it to the local node.

Batches pass between the nodes without being decoded, and the next batch is prefetched while one is applied.
"""

from __future__ import annotations

import queue
import threading
import time
from collections.abc import Callable, Sequence
from contextlib import nullcontext, suppress
from dataclasses import dataclass
from functools import partial
from typing import Any

from .. import ticks
from ..nodes import scripts
from ..nodes.command import FULL, Answer
from ..nodes.guard import LEFT, RECOVERING, VOTING, Guard
from ..nodes.pool import Nodes, Result
from ..settings import Settings
from ..telemetry.audit import Audit
from ..telemetry.logs import LOG, event
from .collector import prepare_merge
from .counters import Counters
from .positions import Next, Position, between, next_action, raw_position

#: How often the replication position of an idle origin is refreshed, so that the reported staleness stays accurate.
BEAT_MS = 500
#: The slowest assumed rate of a node's clock, relative to this process's clock. chrony slews by at most 1/12.
MIN_CLOCK_RATE = 0.9
BATCH_ENTRIES = 500
BATCH_BYTES = 4 * 1024 * 1024
#: The guard states in which the local node accepts entries.
ADMITTED = (*VOTING, RECOVERING)


class Skip(Exception):
    """This round failed for the reason in the message. The next round retries."""


class Full(Skip):
    """The zone's own node had no room for some entries. It has applied the others, and its cursor has not moved."""


@dataclass(frozen=True, slots=True)
class _Local:
    """A snapshot of the local node: its guard, its clock in ms and its raw position in the origin's outbox.

    ``read_at`` is the monotonic time at which the clock reading arrived.
    """

    guard: Guard
    now_ms: int
    position: str
    read_at: float

    def clock_ms(self) -> int:
        """A lower bound of the node's clock now."""
        return self.now_ms + int((time.monotonic() - self.read_at) * 1000 * MIN_CLOCK_RATE)


@dataclass(frozen=True, slots=True)
class _Pulled:
    """The result of a pull.

    ``asked_ms`` is the local node's clock just before the pull. ``head`` is the origin's last sequence number, so it
    covers every write that the origin made before that time.
    """

    guard: Guard
    head: int
    acknowledged: Position | None
    sequences: Sequence[int]
    batch: bytes
    asked_ms: int


@dataclass(frozen=True, slots=True)
class _PendingPull:
    """A pull in flight, for the entries that follow the sequence number ``after``."""

    after: int
    asked_ms: int
    replies: queue.SimpleQueue[Result]


class Puller:
    """Moves one origin's entries to the local node. ``acknowledged``: how far the origin has applied *our* outbox."""

    def __init__(self, origin: str, settings: Settings, nodes: Nodes, counters: Counters, audit: Audit) -> None:
        self.origin = origin
        self.acknowledged: Position | None = None
        self._local = settings.local_node
        self._region = settings.region
        self._drift = settings.max_clock_drift_ms
        self._timeout = max(2.0, settings.network_timeout_sec * 3)
        self._nodes, self._counters, self._audit = nodes, counters, audit
        self._prefetch: _PendingPull | None = None
        self._search_at = 0.0  # the earliest monotonic time for the next _search_for_deletes
        self._mark = 0  # the local node's collection mark (ap/collect.py) when the full merge started
        #: The local state after the last round, cached so that not every round has to read it again.
        self._cached: _Local | None = None
        self._beat_at = 0.0  # the monotonic time at which an idle origin's position is next written
        #: Set to (sequence number, monotonic time) by a round that found nothing new. The next round can wait until the
        #: origin's outbox passes that sequence number, or until that time.
        self.idle: tuple[int, float] | None = None

    def step(self, held: threading.Event) -> bool:
        """Run one round. Return True if the next should follow immediately. Raises Skip."""
        started = time.monotonic()
        next_beat = ticks.after(started, BEAT_MS / 1000)
        local, self._cached, self.idle = self._cached, None, None
        if local is None or (self._prefetch is None and started - local.read_at >= 2 * BEAT_MS / 1000):
            local, self._beat_at = self._read_local(), 0.0
        raw, was_prefetched = local.position, self._prefetch is not None
        cursor = Position.parse(raw) if raw else None
        pulled = self._pull(cursor.sequence if cursor else 0, local)
        self.acknowledged = pulled.acknowledged
        incarnation = pulled.guard.incarnation
        decision = next_action(cursor, incarnation, pulled.head, pulled.sequences)
        if decision is Next.FULL_MERGE or cursor is None:
            self._full_merge(local, raw, pulled, held)
            return True
        if decision is Next.IDLE:
            if started >= self._beat_at:
                position = Position(incarnation, cursor.sequence, pulled.asked_ms)
                try:
                    local = _local(local.guard, self._apply(local.guard, raw, position, []), str(position))
                except Skip:
                    if self._beat_at:  # retry at once: the cached guard or cursor may have been stale
                        return True
                    raise
                self._beat_at = next_beat
            self._cached, self.idle = local, (cursor.sequence, self._beat_at)
            return False
        last = pulled.sequences[-1]
        position = Position(incarnation, last, pulled.asked_ms if last == pulled.head else cursor.caught_up_ms)
        if last < pulled.head:
            self._prefetch = self._start_pull(last, local.clock_ms())
        try:
            self._cached = _local(local.guard, self._replay(local.guard, raw, position, pulled.batch), str(position))
        except Full:
            self._search_for_deletes(lambda: self._replay_rest(local, cursor, last, pulled.head, held))
            raise
        if last == pulled.head and not was_prefetched:
            self._beat_at = next_beat
        return last < pulled.head

    def _search_for_deletes(self, search: Callable[[], object]) -> None:
        """Run ``search`` to apply the deletes in the backlog while the local node is out of memory.

        Deletes may be queued behind values that do not fit. Searches are throttled to 10% of wall-clock time.
        """
        started = time.monotonic()
        if started >= self._search_at:
            try:
                search()
            finally:
                self._search_at = started + max(1.0, (time.monotonic() - started) * 10)

    def _replay_rest(self, local: _Local, cursor: Position, after: int, head: int, held: threading.Event) -> None:
        """Apply the rest of the outbox without advancing the cursor.

        This is safe because last-writer-wins is order-independent, and no tombstone is collected before the cursor has
        passed it (ap/collect.py).
        """
        while after < head and held.is_set():
            pulled = self._pull(after, local)
            if not pulled.sequences or pulled.guard.incarnation != cursor.incarnation:
                return
            with suppress(Full):
                self._replay(local.guard, local.position, cursor, pulled.batch)
            after = pulled.sequences[-1]

    def _read_local(self) -> _Local:
        keys = [scripts.GUARD, scripts.AP_STATE, scripts.PEERS, scripts.PARKED, scripts.OUTBOX]
        fields, now, _seq, _parked, _outbox, peers = self._call(self._local, scripts.AP_STATUS, keys, [])
        guard = self._admit(self._local, fields)
        return _local(guard, int(now), raw_position(peers, self.origin))

    def _pull(self, after: int, local: _Local) -> _Pulled:
        pending, self._prefetch = self._prefetch, None
        if pending is None or pending.after != after:
            pending = self._start_pull(after, local.clock_ms())
        try:
            result = pending.replies.get(timeout=self._timeout)
        except queue.Empty:
            raise Skip(f"{self.origin}: timeout") from None
        fields, head, acknowledged, count, first, last, batch = self._unwrap(self.origin, result)
        guard = self._admit(self.origin, fields)
        if guard.region_epoch != local.guard.region_epoch:
            raise Skip(f"region epoch of {self.origin} is {guard.region_epoch}, ours is {local.guard.region_epoch}")
        sequences = between(int(first), int(last), count) if count else range(0)
        return _Pulled(guard, int(head), Position.parse(acknowledged.decode()), sequences, batch, pending.asked_ms)

    def _start_pull(self, after: int, asked_ms: int) -> _PendingPull:
        replies: queue.SimpleQueue[Result] = queue.SimpleQueue()
        keys = [scripts.GUARD, scripts.OUTBOX, scripts.AP_STATE, scripts.PEERS]
        args = [after, BATCH_ENTRIES, BATCH_BYTES, self._local]
        self._nodes.send(self.origin, scripts.AP_PULL, keys, args, time.monotonic() + self._timeout, replies.put)
        return _PendingPull(after, asked_ms, replies)

    def _replay(self, guard: Guard, expected: str, position: Position, batch: bytes) -> int:
        """Apply a pulled batch and move the cursor to ``position``. Returns the local node's clock in ms."""
        keys: list[Any] = [scripts.GUARD, scripts.PEERS, scripts.AP_STATE, scripts.PARKED]
        args = [*guard.expectation(*ADMITTED), self.origin, expected, str(position), self._drift, batch]
        return self._record_result(self._call(self._local, scripts.AP_REPLAY, keys, args))

    def _apply(self, guard: Guard, expected: str, position: Position | None, page: Sequence[int | bytes]) -> int:
        """Move the cursor to ``position``, or apply ``page`` if ``position`` is None. Returns the node's clock in ms.

        ``page`` is one page of a full merge: (number of entries, packed entries).
        """
        keys: list[Any] = [scripts.GUARD, scripts.PEERS, scripts.AP_STATE, scripts.PARKED]
        args: list[Any] = [
            *guard.expectation(*ADMITTED),
            self.origin,
            "*" if position is None else expected,
            str(self._mark if position is None else position),
            self._drift,
            *(page or [0]),
        ]
        return self._record_result(self._call(self._local, scripts.AP_APPLY, keys, args))

    def _record_result(self, reply: list[Any]) -> int:
        """Record the metrics and audit events of an apply. Returns the local node's clock in ms."""
        if reply[0] in (b"CURSOR", b"MARK"):
            raise Skip("another replicator moved the cursor, or tombstones were collected during a full merge")
        applied, lost, parked, now, losers, collisions = reply
        self._counters.applied.labels(self.origin).inc(applied)
        self._counters.lost.labels(self.origin).inc(lost)
        self._counters.parked.labels(self.origin).inc(parked)
        for key, version in zip(losers[::2], losers[1::2], strict=True):
            self._counters.conflicts.labels(self.origin).inc()
            self._audit.record("LWW_DISCARDED", key=key.decode(), version=version.decode(), node=self._local)
        self._counters.twins.note(self.origin, collisions)
        if parked:
            event(LOG, 30, "ENTRIES_PARKED", origin=self.origin, count=parked)
        return int(now)

    def _full_merge(self, local: _Local, raw: str, pulled: _Pulled, held: threading.Event) -> None:
        """Merge all of the origin's entries, even parked ones, then set the cursor to its pre-merge outbox head."""
        event(LOG, 30 if raw else 20, "FULL_MERGE_STARTED", origin=self.origin, cursor=raw, head=pulled.head)
        self._mark, too_old = prepare_merge(self._call, self._local, self.origin)
        if too_old:
            raise Skip(too_old)
        copy = partial(self._copy, local, raw, pulled, held)
        try:
            merged = copy("parked") + copy("values")
        except Full:
            self._search_for_deletes(lambda: copy("values", past_full=True))
            raise
        self._apply(local.guard, raw, Position(pulled.guard.incarnation, pulled.head, pulled.asked_ms), [])
        self._counters.merges.labels(self.origin).inc()
        event(LOG, 20, "FULL_MERGE_FINISHED", origin=self.origin, entries=merged)

    def _copy(
        self, local: _Local, raw: str, pulled: _Pulled, held: threading.Event, part: str, past_full: bool = False
    ) -> int:
        keys, cursor, merged, run_id = [scripts.GUARD, scripts.PARKED], b"0", 0, b""
        while True:
            fields, cursor, count, page, server = self._call(self.origin, scripts.AP_SCAN, keys, [cursor, part])
            if self._admit(self.origin, fields) != pulled.guard or run_id not in (b"", server):
                raise Skip("the origin restarted or its guard changed during the full merge")
            run_id = server
            if count:
                with suppress(Full) if past_full else nullcontext():
                    self._apply(local.guard, raw, None, (count, page))
                merged += count
            if cursor == b"0":
                return merged
            if not held.is_set():
                raise Skip("the lease was lost during the full merge")

    def _admit(self, node: str, fields: list[bytes]) -> Guard:
        guard = Guard.from_fields(fields)
        self._nodes.learn(node, guard)
        # A recovering origin has incomplete data, and a merge from it would be mistaken for a complete one.
        states = ADMITTED if node == self._local else (*VOTING, LEFT)
        if guard is None or guard.state not in states or guard.region != self._region or guard.node != node:
            raise Skip(f"{node} is not a member: {self._nodes.guard_state(node)}")
        return guard

    def _call(self, node: str, script: scripts.Script, keys: list[Any], args: list[Any]) -> list[Any]:
        return self._unwrap(node, self._nodes.call(node, script, keys, args, time.monotonic() + self._timeout))

    def _unwrap(self, node: str, result: Result) -> list[Any]:
        if isinstance(result, Answer):
            value: list[Any] = result.value
            return value
        if result == FULL:
            raise Full(f"{node}: oom (out of memory)")
        raise Skip(f"{node}: {result.reason}" if hasattr(result, "reason") else f"{node}: guard changed")


def _local(guard: Guard, now_ms: int, raw: str) -> _Local:
    return _Local(guard, now_ms, raw, time.monotonic())
