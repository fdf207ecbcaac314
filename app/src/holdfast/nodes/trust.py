"""Decides which restarted nodes a process keeps out of its CP quorums. Pure: no I/O, no clock.

A node may have loaded old or altered data, so it is *distrusted* until it is verified (repair/verify.py). Verification
needs a quorum of verified nodes. Without one, unverified nodes vote anyway, which is called the *fallback*:

- at once, if so many nodes are unverified that waiting cannot help, as after a power cut;
- otherwise after ``FALLBACK_SEC``, so that a brief network fault does not expose a bad disk.

A verified node that is too slow or too full to take writes is no better than a lost one (``preferred``).

The fallback never starts unless it gives this process a quorum. So an isolated zone keeps distrusting its node.
"""

from __future__ import annotations

import math
from collections.abc import Collection

FALLBACK_SEC = 3.0
#: A node is slow if a round trip takes more than this share of a request's timeout. A conditional write needs three.
SLOW_SHARE = 1 / 3


def preferred(members: Collection[str], answering: list[str], impaired: Collection[str]) -> list[str]:
    """Return ``answering`` without the slow or full nodes, unless that leaves no quorum."""
    healthy = [node for node in answering if node not in impaired]
    return healthy if len(healthy) > len(members) // 2 else answering


class Trust:
    """One process's view. Not thread-safe. Times are monotonic seconds."""

    def __init__(self, fallback_sec: float = FALLBACK_SEC) -> None:
        self._fallback_sec = fallback_sec
        #: Each unverified node, and when the latest request that showed it was sent.
        self._unverified: dict[str, float] = {}
        self._last_restart, self._needed_since = -math.inf, math.inf
        #: The unverified nodes that vote anyway.
        self.fallback: frozenset[str] = frozenset()

    def observe(self, node: str, unverified: bool, sent: float, now: float) -> bool:
        """Record a node's reply. Return True if it is newly unverified; the caller should then poll all nodes."""
        if not unverified:
            self._unverified.pop(node, None)
            self.fallback -= {node}
            return False
        new = node not in self._unverified
        self._unverified[node] = max(sent, self._unverified.get(node, sent))
        if new:
            self._last_restart = now
        return new

    def distrusted(self, members: Collection[str], available: Collection[str], now: float) -> frozenset[str]:
        """Return the nodes that must not vote now. ``available``: the members that answer, and could otherwise vote."""
        needed = len(members) // 2 + 1
        waiting = frozenset(node for node in available if node in self._unverified)
        # Ignore replies from before the latest restart: in a rolling restart, the previous node is verified by then.
        together = frozenset(n for n in members if self._unverified.get(n, -math.inf) >= self._last_restart > -math.inf)
        if len(available) - len(waiting) >= needed:
            self.fallback, self._needed_since = frozenset(), math.inf
        elif len(available) < needed:
            self._needed_since = math.inf
        else:
            self._needed_since = min(self._needed_since, now)
            if len(members) - len(together) < needed or now - self._needed_since >= self._fallback_sec:
                self.fallback |= waiting
        return frozenset(self._unverified) - self.fallback
