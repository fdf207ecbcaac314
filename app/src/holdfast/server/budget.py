"""Limits the memory that a worker spends on large values. Takes no locks, so use it only from greenlets.

There are two budgets. ``transfers`` covers bodies that clients are sending or receiving, at the client's pace. ``work``
covers the copies made during calls to the nodes, which end within NETWORK_TIMEOUT_SEC. No request waits for
``transfers`` while holding ``work``, so slow clients cannot hold up calls to the nodes.
"""

from __future__ import annotations

import contextlib
import queue
import time
from collections.abc import Callable
from pathlib import Path
from typing import Generic, TypeVar

#: Bodies up to this size are not counted: the limits on connections and concurrent operations bound their total.
SMALL_BYTES = 16_384
#: The share of the memory limit that each of the two budgets gets.
SHARE = 1 / 6
DEFAULT_LIMIT_BYTES = 256 * 1024 * 1024
#: The files that hold a container's memory limit, in cgroup v2 and v1.
_LIMIT_FILES = ("memory.max", "memory/memory.limit_in_bytes")

Holder = TypeVar("Holder")


def container_limit(cgroup: Path = Path("/sys/fs/cgroup")) -> int:
    """The container's memory limit in bytes, or DEFAULT_LIMIT_BYTES if there is none."""
    for name in _LIMIT_FILES:
        with contextlib.suppress(OSError, ValueError):  # v2 writes "max" for no limit, v1 a huge number
            if (limit := int((cgroup / name).read_text(encoding="ascii"))) < 1 << 60:
                return limit
    return DEFAULT_LIMIT_BYTES


class Budget(Generic[Holder]):
    """A memory budget that tracks how many bytes each holder has reserved.

    A reservation must leave as much free as it takes, so that small ones still fit when large ones do not. A sole
    holder may reserve any size. When there is no room, ``evict`` is called for each other holder, and returns True if
    it made that holder give up its memory.
    """

    def __init__(self, limit: int, evict: Callable[[Holder], bool] = lambda _holder: False) -> None:
        self.limit, self.used, self._evict = limit, 0, evict
        self._held: dict[Holder, int] = {}
        self._waiting: dict[Holder, tuple[int, queue.SimpleQueue[None]]] = {}

    def take(self, holder: Holder, size: int) -> bool:
        """Raise the holder's total to ``size``, if there is room now."""
        if self._grant(holder, size):
            return True
        for other in list(self._held):
            if other is not holder and self._evict(other):
                self.release(other)
        return self._grant(holder, size)

    def wait(self, holder: Holder, size: int, deadline: float) -> bool:
        """As ``take``, but waits for its turn until ``deadline`` (seconds, monotonic)."""
        if self.take(holder, size):
            return True
        granted: queue.SimpleQueue[None] = queue.SimpleQueue()
        self._waiting[holder] = (size, granted)
        try:
            with contextlib.suppress(queue.Empty):
                granted.get(timeout=max(0.001, deadline - time.monotonic()))
        finally:
            self._waiting.pop(holder, None)
        return self.take(holder, size)

    def release(self, holder: Holder) -> None:
        if holder in self._held:
            self.used -= self._held.pop(holder)
            for waiter, (size, granted) in list(self._waiting.items()):
                if self._grant(waiter, size):
                    del self._waiting[waiter]
                    granted.put(None)

    def _grant(self, holder: Holder, size: int) -> bool:
        held = self._held.get(holder, 0)
        if size > held:
            others = self.used - held
            if others and others + 2 * size > self.limit:
                return False
            self._held[holder], self.used = size, others + size
        return True
