"""Limits a worker's concurrent operations. Takes no locks, so use it only from greenlets."""

from __future__ import annotations

import queue
from collections import deque

from .mailbox import Mailbox

#: A request behind more than LONG_QUEUE of its own token's waits LONG_QUEUE_SEC longer. A refusal costs over half as
#: much CPU as a write, so refusing a long queue every second would leave little for the admitted requests.
LONG_QUEUE, LONG_QUEUE_SEC = 100, 3.0


class Slots:
    """A semaphore that serves waiting tokens round-robin, and each token's requests in order.

    A token may use every slot. Another token then waits for one release, however long the first one's queue is.
    """

    def __init__(self, count: int) -> None:
        self._count, self.held = count, 0
        #: The token whose turn is next comes first. No queue is empty.
        self._queues: dict[str, deque[Mailbox]] = {}

    def acquire(self, token: str, seconds: float) -> bool:
        """Take a slot for the token of this name. Returns False if its turn does not come in time.

        That is within ``seconds``, plus LONG_QUEUE_SEC in a long queue.
        """
        if self.held < self._count:
            self.held += 1
            return True
        granted = Mailbox()
        waiting = self._queues.setdefault(token, deque())
        if len(waiting) > LONG_QUEUE:
            seconds += LONG_QUEUE_SEC
        waiting.append(granted)
        try:
            granted.get(seconds)
        except queue.Empty:
            waiting.remove(granted)
            if not waiting:
                del self._queues[token]
            return False
        return True

    def release(self) -> None:
        """Free a slot. It passes directly to a waiting request, so that a new one cannot take it first."""
        if not self._queues:
            self.held -= 1
            return
        token = next(iter(self._queues))
        waiting = self._queues.pop(token)
        waiting.popleft().put(None)
        if waiting:
            self._queues[token] = waiting
