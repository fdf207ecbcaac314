"""Limits the memory that a worker spends on large values. Takes no locks, so use it only from greenlets.

There are two budgets. ``transfers`` covers bodies that clients are sending or receiving, at the client's pace. ``work``
covers the copies made during calls to the nodes, which end within NETWORK_TIMEOUT_SEC. See admission.py.
"""

from __future__ import annotations

import contextlib
import math
import queue
import time
from collections import Counter
from collections.abc import Callable
from pathlib import Path

from .mailbox import Mailbox

#: Bodies up to this size are not counted: the limits on connections and concurrent operations bound their total.
SMALL_BYTES = 16_384
#: The share of the memory limit that each of the two budgets gets.
SHARE = 1 / 6
DEFAULT_LIMIT_BYTES = 256 * 1024 * 1024
#: How often a waiting request looks for holders to evict.
EVICT_SEC = 1.0
#: The files that hold a container's memory limit, in cgroup v2 and v1.
_LIMIT_FILES = ("memory.max", "memory/memory.limit_in_bytes")


def container_limit(cgroup: Path = Path("/sys/fs/cgroup")) -> int:
    """The container's memory limit in bytes, or DEFAULT_LIMIT_BYTES if there is none."""
    for name in _LIMIT_FILES:
        with contextlib.suppress(OSError, ValueError):  # v2 writes "max" for no limit, v1 a huge number
            if (limit := int((cgroup / name).read_text(encoding="ascii"))) < 1 << 60:
                return limit
    return DEFAULT_LIMIT_BYTES


class Budget[Holder]:
    """A memory budget that tracks how many bytes each holder has reserved, and for which token.

    A reservation must leave as much free as it takes, so that small ones still fit when large ones do not. A sole
    holder may reserve any size. When there is no room, ``evict`` is called for each holder, and returns True if it made
    that holder give up its memory.

    A token that already holds something is also kept waiting while a token that holds less is waiting, or if the total
    would exceed ``window``.
    """

    def __init__(self, limit: int, evict: Callable[[Holder], bool] | None = None) -> None:
        self.limit, self.window, self.used, self._evict = limit, limit, 0, evict
        self._held: dict[Holder, tuple[str, int]] = {}
        self._by_token: Counter[str] = Counter()
        #: Each token's waiting holders with their sizes, in order of arrival. The token served last comes last.
        self._queues: dict[str, dict[Holder, tuple[int, Mailbox]]] = {}

    def take(self, holder: Holder, token: str, size: int) -> bool:
        """Raise the holder's total to ``size`` out of turn, if there is memory for it now."""
        held = self._size(holder)
        if size > held:
            if size > self._memory_beside(self.used - held):
                return False
            self._grant(holder, token, size)
        return True

    def wait(self, holder: Holder, token: str, size: int, seconds: float) -> bool:
        """Raise the holder's total to ``size`` when it is its turn. Returns False after ``seconds``, which may be 0.

        A holder that needs more first gives up what it has, so that no two can wait for each other.
        """
        if size <= self._size(holder):
            return True
        self.release(holder)
        if size > self._room(token):
            self._evict_stalled()
        if size <= self._room(token):
            self._grant(holder, token, size)
            return True
        deadline = time.monotonic() + seconds
        while holder not in self._held and (left := deadline - time.monotonic()) > 0:
            granted = Mailbox()
            self._queues.setdefault(token, {})[holder] = (size, granted)
            try:
                granted.get(min(left, EVICT_SEC))
            except queue.Empty:
                self._evict_stalled()
        if holder in self._queues.get(token, ()):
            self._dequeue(holder, token)
            self._serve_waiting()  # other tokens may have been held back for this one
        return holder in self._held

    def release(self, holder: Holder) -> None:
        if holder in self._held:
            self._forget(holder)
            self._serve_waiting()

    def _size(self, holder: Holder) -> int:
        return self._held[holder][1] if holder in self._held else 0

    def _memory_beside(self, others: int) -> float:
        return (self.limit - others) / 2 if others else math.inf

    def _room(self, token: str) -> float:
        """The largest reservation that the token may make now."""
        memory, held = self._memory_beside(self.used), self._by_token[token]
        if not held:
            return memory
        if any(self._by_token[other] < held for other in self._queues):
            return 0
        return min(memory, self.window - self.used)

    def _serve_waiting(self) -> None:
        while turn := self._next_turn():
            holder, token = turn
            self._queues[token] = self._queues.pop(token)
            size, granted = self._dequeue(holder, token)
            self._grant(holder, token, size)
            granted.put(None)

    def _next_turn(self) -> tuple[Holder, str] | None:
        for token, waiting in self._queues.items():
            room = self._room(token)
            for holder, (size, _granted) in waiting.items():
                if size <= room:
                    return holder, token
        return None

    def _dequeue(self, holder: Holder, token: str) -> tuple[int, Mailbox]:
        entry = self._queues[token].pop(holder)
        if not self._queues[token]:
            del self._queues[token]
        return entry

    def _evict_stalled(self) -> None:
        if self._evict is not None:
            for holder in filter(self._evict, list(self._held)):
                self.release(holder)

    def _grant(self, holder: Holder, token: str, size: int) -> None:
        if holder in self._held:
            self._forget(holder)
        self._held[holder] = (token, size)
        self._by_token[token] += size
        self.used += size

    def _forget(self, holder: Holder) -> None:
        token, size = self._held.pop(holder)
        self._by_token[token] -= size
        self.used -= size
