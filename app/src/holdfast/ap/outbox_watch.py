"""Waits at another zone's node until its outbox has something new, so that a quiet zone need not be asked all the time.

It only says when to pull. What is pulled is judged by the puller, and whatever goes wrong here ends the wait.
"""

from __future__ import annotations

import contextlib
import queue
import time

from ..nodes import scripts
from ..nodes.command import Failed, Outcome, plain_command
from ..nodes.link import NodeLink
from ..nodes.links import TIMED_OUT
from ..settings import Settings

#: A node ends a wait at its next tick, of which it has ten a second.
LATE_SEC = 0.15
#: A node that does not let us wait is not asked for so long. One whose user `service` lacks +xread never does.
REFUSED_SEC = 5.0


class OutboxWatch:
    """On a connection of its own: the node answers nothing else there meanwhile. For one thread, but for ``stop``."""

    def __init__(self, origin: str, settings: Settings) -> None:
        self._timeout = settings.network_timeout_sec
        self._link = NodeLink(f"outbox-{origin}", settings.nodes[origin], settings.redis, self._timeout)
        self._box: queue.SimpleQueue[Outcome] = queue.SimpleQueue()
        self._refused_until = 0.0

    def start(self) -> None:
        self._link.start()

    def stop(self) -> None:
        """Ends the wait that is under way, and every later one at once."""
        self._link.stop()
        self._box.put(TIMED_OUT)

    def wait(self, after: int, until: float) -> None:
        """Until there is an entry behind the sequence number ``after``, or the monotonic clock says ``until``."""
        now = time.monotonic()
        if now >= until or now < self._refused_until:
            return
        self._box = queue.SimpleQueue()
        milliseconds = int((until - now) * 1000) + 1  # 0 would be for ever
        read = ("XREAD", "COUNT", 1, "BLOCK", milliseconds, "STREAMS", scripts.OUTBOX, f"{after}-0")
        self._link.submit(plain_command(read, until + LATE_SEC + self._timeout, self._box.put))
        with contextlib.suppress(queue.Empty):
            if isinstance(self._box.get(timeout=until - now + LATE_SEC), Failed):
                self._refused_until = time.monotonic() + REFUSED_SEC
