"""Drives cp/collect.py in `holdfast replicate`: scans the zone's own node for old CP tombstones, a page at a time.

The replicator's lease keeps one collector active per zone, but only to save work. Batch locks exclude collectors from
each other, and a lock older than ``STALE_SEC`` is taken over. Nothing is collected unless every node votes.

The same scan expires values that nobody reads, and supersedes promises left by crashed proposers. Both need only a
majority. It also seals the tombstones of expired keys, so that they can be collected early.
"""

from __future__ import annotations

import secrets
import threading
import time
from concurrent.futures import ThreadPoolExecutor
from typing import Any

from ..errors import ServiceError
from ..nodes import scripts
from ..nodes.command import Answer
from ..nodes.guard import Guard
from ..nodes.horizon import Horizon
from ..nodes.links import drive
from ..nodes.pool import Nodes, Refused, Result
from ..settings import Settings
from ..telemetry.logs import LOG, event
from ..telemetry.metrics import Metrics
from .ballot import Proposal
from .collect import (
    Busy,
    Collected,
    CollectReply,
    CollectStep,
    Drop,
    Dropped,
    Held,
    Hold,
    Lock,
    Locked,
    collect,
    expire,
)
from .contract import GuardMismatch, NotDone
from .service import CpService
from .storage import stored

PAGE_KEYS = 200
#: The pause between pages, and the maximum pause between scans.
PAGE_PAUSE_SEC, SCAN_PAUSE_SEC = 0.05, 60.0
#: Another batch's lock counts as abandoned after this time.
STALE_SEC = 5.0
#: How many ballots run concurrently, so that they share the nodes' fsyncs.
BALLOTS_AT_ONCE = 16


class TombstoneCollector:
    """A thread that collects while ``held`` (the lease) is set, until ``stop`` is set."""

    def __init__(
        self,
        settings: Settings,
        nodes: Nodes,
        metrics: Metrics,
        horizon: Horizon,
        held: threading.Event,
        stop: threading.Event,
    ) -> None:
        self._local, self._grace_ms = settings.local_node, int(settings.tombstone_grace_sec * 1000)
        self._timeout = max(2.0, settings.network_timeout_sec * 3)
        self._pause = min(SCAN_PAUSE_SEC, max(0.5, settings.expiry_grace_sec / 4))
        self._nodes, self._horizon, self._held, self._stop = nodes, horizon, held, stop
        self._registers = CpService(nodes, self._timeout)
        self.collected = metrics.counter(
            "tombstones_collected_total", "Tombstones removed from all nodes.", {"mode": ("cp", "ap")}
        )
        self._waiting = metrics.gauge("tombstones_waiting", "CP tombstones on this zone's node at the last scan.")
        self._lock_holder, self._since, self._seen = "", 0.0, float("-inf")
        self._last_reason = ""
        self.thread = threading.Thread(target=self._run, name="collect", daemon=True)

    def _run(self) -> None:
        while not self._stop.is_set():
            if self._held.is_set():
                try:
                    self._scan()
                except Exception:
                    LOG.exception("TOMBSTONES_ERROR")
            # An abandoned lock blocks reads of keys below the floor, so scan again soon.
            blocked = time.monotonic() - self._seen < 2 * STALE_SEC
            self._stop.wait(min(self._pause, 1.0) if blocked else self._pause)

    def _scan(self) -> None:
        cursor, seen, gone = b"0", 0, 0
        rows: tuple[tuple[str, str], ...] = ()
        members = self._nodes.guards.voters()
        while self._held.is_set() and not self._stop.is_set():
            before, members = members, self._nodes.guards.voters()
            # Discard pending rows if a guard changed: their collection horizon is valid for only one region epoch.
            rows = rows if members == before else ()
            if self._local not in members or self._nodes.guards.unsettled_epoch():
                return
            guard = members[self._local]
            args = [*guard.expectation(), cursor, PAGE_KEYS, self._grace_ms, self._horizon(guard.region_epoch).cp_ms]
            keys = [scripts.GUARD, scripts.CP_STATE]
            deadline = time.monotonic() + self._timeout
            result = self._nodes.call(self._local, scripts.CP_COLLECT_SCAN, keys, args, deadline)
            if not isinstance(result, Answer):
                return
            cursor, locked, count, old, unsealed, promises = result.value
            if unsealed:
                self._resolve(drive(expire(_pairs(unsealed), members, self._nodes.names), self._round))
            if promises:
                self._resolve({key: Proposal(None, promise) for key, promise in _pairs(promises)})
            seen, rows = seen + count, rows + _pairs(old)
            # A batch locks every node for four round trips, so it is filled from several pages.
            if len(rows) >= PAGE_KEYS or cursor == b"0":
                gone, rows = gone + self._batch(rows, members, locked.decode()).count, ()
            elif locked:
                self._batch((), members, locked.decode())
            if cursor == b"0":
                self._waiting.set(seen - gone)
                return
            self._stop.wait(PAGE_PAUSE_SEC)

    def _resolve(self, proposals: dict[str, Proposal]) -> None:
        """Run the proposals concurrently. If one fails, those not yet started are left to the next scan."""
        pool = ThreadPoolExecutor(BALLOTS_AT_ONCE)
        try:
            list(pool.map(self._registers.resolve, proposals, proposals.values()))
        except ServiceError as error:
            event(LOG, 20, "TOMBSTONES_WAIT", mode="cp", count=len(proposals), why=str(error))
        finally:
            pool.shutdown(cancel_futures=True)

    def _batch(self, rows: tuple[tuple[str, str], ...], members: dict[str, Guard], locked: str) -> Collected:
        over = self._stale(locked)
        if not rows:
            if over and locked:  # release the abandoned lock
                self._round([(n, Drop(g, over, ())) for n, g in members.items()])
            return Collected(busy=locked)
        result = drive(collect(rows, members, self._nodes.names, secrets.token_hex(8), over), self._round)
        if result.busy:
            self._stale(result.busy)
        if result.count:
            self.collected.labels("cp").inc(result.count)
            event(LOG, 20, "TOMBSTONES_COLLECTED", mode="cp", count=result.count)
        if result.why and result.why != self._last_reason:
            event(LOG, 20, "TOMBSTONES_WAIT", mode="cp", count=len(rows), why=result.why)
        self._last_reason = result.why
        return result

    def _stale(self, batch: str) -> str:
        """Track ``batch`` as the lock holder. Returns the last known holder once its lock is stale, else ''."""
        now = time.monotonic()
        self._seen = now if batch else self._seen
        if batch and batch != self._lock_holder:
            self._lock_holder, self._since = batch, now
        return self._lock_holder if self._lock_holder and now - self._since >= STALE_SEC else ""

    def _round(self, steps: list[tuple[str, CollectStep]]) -> list[CollectReply]:
        results = self._nodes.run([(node, *_command(step)) for node, step in steps], self._timeout)
        return [_parse_reply(step, result) for (_, step), result in zip(steps, results, strict=True)]


def _pairs(flat: list[bytes]) -> tuple[tuple[str, str], ...]:
    text = [field.decode() for field in flat]
    return tuple(zip(text[::2], text[1::2], strict=True))


def _command(step: CollectStep) -> tuple[scripts.Script, list[Any], list[Any]]:
    expected = step.guard.expectation()
    keys = [scripts.GUARD, scripts.CP_STATE]
    if isinstance(step, Lock):
        return scripts.CP_COLLECT_LOCK, keys, [*expected, step.batch, step.floor, step.over]
    if isinstance(step, Hold):
        return scripts.CP_COLLECT_HELD, [*keys, *map(scripts.cp_key, step.keys)], [*expected, step.batch]
    if isinstance(step, Drop):
        named = [scripts.cp_key(key) for key, _ in step.rows]
        return scripts.CP_COLLECT_DROP, [*keys, *named], [*expected, step.batch, *(tag for _, tag in step.rows)]
    register = step.request.register  # type: ignore[union-attr]
    return scripts.CP_STORE_RESERVE, scripts.cp_keys(step.key), [*expected, register.tag, register.kind, "", ""]


def _parse_reply(step: CollectStep, result: Result) -> CollectReply:
    if isinstance(result, Refused):
        return GuardMismatch(result.guard)
    if not isinstance(result, Answer):
        return NotDone(result.reason, result.certain)
    value = result.value
    if value and value[0] == b"BUSY":
        return Busy(value[1].decode())
    if isinstance(step, Lock):
        return Locked()
    if isinstance(step, Hold):
        return Held(_pairs(value[0]))
    if isinstance(step, Drop):
        return Dropped(value[0])
    return stored(step.request.register, *value)  # type: ignore[union-attr]
