"""Tells a worker's long polls when to read their key again. Takes no locks, so use it only from greenlets.

While there are waiters, one script fetches a *hint* for each of their keys: a node's tag, and whether the value is
live. A hint never decides a response. It only triggers a quorum read, so a wrong or missing hint costs only time.

Hints are compared with the request's condition, not just with earlier hints. A write between a request's first read and
its registration is therefore noticed too. Redis's pub/sub would miss expiry, and the writes of older releases.
"""

from __future__ import annotations

import random
import threading
import time
from collections import Counter, defaultdict
from collections.abc import Callable
from dataclasses import dataclass, field
from functools import partial

from ..nodes import scripts
from ..nodes.command import Answer
from ..nodes.pool import Result
from .runtime import Runtime

#: The longest wait. With a final read, it must stay below the edge's edge_server_timeout_seconds.
MAX_WAIT_SEC = 10
#: Overload sheds no waiters, so they must leave most of ``worker.CONNECTIONS`` to other requests and health checks.
MAX_WAITERS = 400
#: The share of REQUESTS_AT_ONCE that one token's woken waiters may use, so that a popular key delays nobody else.
REREAD_SHARE = 1 / 4
#: The nearest node is polled this often, unless that would exceed KEYS_PER_SEC.
POLL_SEC, KEYS_PER_SEC = 0.05, 4000
#: All nodes are polled this often, because a write needs only a majority and may have missed the nearest.
POLL_ALL_SEC = 1.0
#: The pause between long polls that is advised to a token with a low rate limit. With it, a lock's holder and two
#: waiters stay below 1,000 requests an hour.
PAUSE_SEC = 5


@dataclass(slots=True, eq=False)
class Waiter:
    """One long poll. ``etags`` is its If-None-Match; without one, it waits for the key to exist."""

    token_name: str
    key: str
    etags: list[str] | None
    seconds: int
    #: The seconds spent waiting rather than reading, or None if the request was not held.
    idle_sec: float | None = None
    woken: threading.Event = field(default_factory=threading.Event)
    #: Each node's latest hint, so that a node that lags behind causes one read, and not one for each poll.
    hints: dict[str, bytes] = field(default_factory=dict)

    def may_end_at(self, hint: bytes) -> bool:
        """Whether a read that agrees with ``hint`` could end the wait. A tag is nearly always the key's version."""
        live, tag = hint.startswith(b"+"), hint[1:].decode(errors="replace")
        if self.etags is None:
            return live
        return not live or {"*", f'"{tag}"'}.isdisjoint(self.etags)


class Waiters:
    def __init__(self, runtime: Runtime) -> None:
        self._runtime, self._nodes = runtime, runtime.nodes
        self._nearest_first = sorted(runtime.nodes.names, key=lambda name: name != runtime.settings.local_node)
        at_once = max(1, int(runtime.settings.requests_at_once * REREAD_SHARE))
        #: By token name.
        self._rereads: dict[str, threading.Semaphore] = defaultdict(lambda: threading.Semaphore(at_once))
        self._waiters: set[Waiter] = set()
        #: The nodes that have yet to answer a poll.
        self._pending: set[str] = set()
        self._polling = False
        runtime.metrics.computed(
            "app_requests_waiting", "Long polls that this worker is holding.", lambda: float(len(self._waiters))
        )

    def hold(self, waiter: Waiter, reread: Callable[[], bool]) -> None:
        """Call ``reread`` whenever the key may have changed, until it returns True or the waiter's time is up.

        Returns at once if the worker is not ready or has no room, and after a last read if it stops being ready.
        Also returns early if another token's waiter takes this one's place.
        """
        if self._runtime.not_ready() or not self._make_room(waiter.token_name):
            return
        # Jitter spreads out clients that one write has woken together.
        deadline = time.monotonic() + min(waiter.seconds, MAX_WAIT_SEC * random.uniform(0.8, 1))  # noqa: S311
        self._waiters.add(waiter)
        try:
            if not self._polling:
                self._polling = True
                threading.Thread(target=self._poll, name="waiters", daemon=True).start()
            while self._await_turn(waiter, deadline):
                try:
                    waiter.woken.clear()
                    if reread() or self._runtime.not_ready() or waiter not in self._waiters:
                        return
                finally:
                    self._rereads[waiter.token_name].release()
        finally:
            self._waiters.discard(waiter)

    def _make_room(self, token_name: str) -> bool:
        """Whether this token may add a waiter. In a full worker, it displaces one of the token that has the most."""
        if len(self._waiters) < MAX_WAITERS:
            return True
        counts = Counter(waiter.token_name for waiter in self._waiters)
        [(largest, most)] = counts.most_common(1)
        if most <= counts[token_name] + 1:
            return False
        displaced = next(waiter for waiter in self._waiters if waiter.token_name == largest)
        self._waiters.remove(displaced)
        displaced.woken.set()
        return True

    def _await_turn(self, waiter: Waiter, deadline: float) -> bool:
        """Wait to be woken, and then acquire its token's ``_rereads``. Returns False at the deadline."""
        started = time.monotonic()
        woken = waiter.woken.wait(max(0.0, deadline - started))
        left = deadline - time.monotonic()
        acquired = woken and left > 0 and self._rereads[waiter.token_name].acquire(timeout=left)
        waiter.idle_sec = (waiter.idle_sec or 0.0) + time.monotonic() - started
        return acquired

    def _poll(self) -> None:
        all_due = time.monotonic() + POLL_ALL_SEC
        try:
            while waiters := list(self._waiters):
                keys = list({waiter.key for waiter in waiters})
                if self._runtime.not_ready():
                    for waiter in waiters:
                        waiter.woken.set()
                elif time.monotonic() < all_due:
                    self._ask(self._available()[:1], keys, waiters)
                else:
                    all_due = time.monotonic() + POLL_ALL_SEC
                    self._ask(self._available(), keys, waiters)
                time.sleep(max(POLL_SEC, len(keys) / KEYS_PER_SEC))
        finally:
            self._polling = False

    def _available(self) -> list[str]:
        """The voters that can be polled now, nearest first."""
        return [
            name
            for name in self._nearest_first
            if name not in self._pending and self._nodes.answering(name) and self._nodes.guards.usable(name)
        ]

    def _ask(self, nodes: list[str], keys: list[str], waiters: list[Waiter]) -> None:
        names = "\n".join(map(scripts.cp_key, keys))  # a key has no control characters
        deadline = time.monotonic() + self._runtime.settings.network_timeout_sec
        for node in nodes:
            self._pending.add(node)
            self._nodes.send(node, scripts.CP_HINT, [], [names], deadline, partial(self._receive, node, keys, waiters))

    def _receive(self, node: str, keys: list[str], waiters: list[Waiter], result: Result) -> None:
        self._pending.discard(node)
        if not isinstance(result, Answer):
            return
        hints = dict(zip(keys, result.value[0].split(b"\n"), strict=False))
        for waiter in waiters:
            if (hint := hints[waiter.key]) != waiter.hints.get(node):
                waiter.hints[node] = hint
                if waiter.may_end_at(hint):
                    waiter.woken.set()
