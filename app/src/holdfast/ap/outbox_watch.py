"""Waits at another zone's node until its outbox has something new, so that a quiet zone need not be asked all the time.

It only says when to pull. What is pulled is judged by the puller, and whatever goes wrong here ends the wait.
"""

from __future__ import annotations

import queue
import time

from ..nodes import scripts
from ..nodes.command import Failed, Outcome, plain_command
from ..nodes.link import NodeLink
from ..nodes.links import TIMED_OUT
from ..settings import Settings

#: How long one XREAD blocks. It outlasts the waits of many beats, which then cost no command.
BLOCK_SEC = 5
#: A node ends a wait at its next tick, of which it has at least one a second.
LATE_SEC = 1.0
#: A node that does not let us wait is not asked for so long. One whose user `service` lacks +xread never does.
REFUSED_SEC = 5.0


class OutboxWatch:
    """On a connection of its own: the node answers nothing else there meanwhile. For one thread, but for ``stop``."""

    def __init__(self, origin: str, settings: Settings) -> None:
        self._timeout = settings.network_timeout_sec
        self._link = NodeLink(f"outbox-{origin}", settings.nodes[origin], settings.redis, self._timeout)
        self._box: queue.SimpleQueue[Outcome] = queue.SimpleQueue()
        self._refused_until = 0.0
        #: An XREAD is outstanding: nothing has been written since the last wait began.
        self.blocked = False

    def start(self) -> None:
        self._link.start()

    def stop(self) -> None:
        """Ends the wait that is under way, and every later one at once."""
        self._link.stop()
        self._box.put(TIMED_OUT)

    def wait(self, after: int, until: float) -> None:
        """Until there is an entry behind the sequence number ``after``, or the monotonic clock says ``until``."""
        while self._refused_until <= (now := time.monotonic()) < until:
            if not self.blocked:
                self.blocked = True
                read = ("XREAD", "COUNT", 1, "BLOCK", BLOCK_SEC * 1000, "STREAMS", scripts.OUTBOX, f"{after}-0")
                self._link.submit(plain_command(read, now + BLOCK_SEC + LATE_SEC + self._timeout, self._box.put))
            try:
                outcome = self._box.get(timeout=until - now)
            except queue.Empty:
                return
            self.blocked = False
            if isinstance(outcome, Failed):
                self._refused_until = time.monotonic() + REFUSED_SEC
            elif outcome.value is not None:
                return
