"""Blocks on another zone's outbox until it has a new entry, so that an idle zone need not be polled.

This only signals when to pull. The puller validates what it reads, and any failure here just ends the wait.
"""

from __future__ import annotations

import queue
import time

from ..nodes import scripts
from ..nodes.command import Failed, Outcome, plain_command
from ..nodes.link import NodeLink
from ..nodes.links import TIMED_OUT
from ..settings import Settings

#: How long one XREAD blocks. Much longer than one call of ``wait``, so that many calls share one command.
BLOCK_SEC = 5
#: Redis times out a blocked command at its next timer tick, up to a second late.
LATE_SEC = 1.0
#: The backoff after a failed XREAD. It always fails on a node whose `service` user lacks +xread.
BACKOFF_SEC = 5.0


class OutboxWatch:
    """Waits for new entries in one node's outbox.

    Uses a dedicated connection, because XREAD blocks it. Only ``stop`` may be called from another thread.
    """

    def __init__(self, origin: str, settings: Settings) -> None:
        self._timeout = settings.network_timeout_sec
        self._link = NodeLink(f"outbox-{origin}", settings.nodes[origin], settings.redis, self._timeout)
        self._replies: queue.SimpleQueue[Outcome] = queue.SimpleQueue()
        self._refused_until = 0.0
        #: True while an XREAD is outstanding, which means that no new entry has been seen since it was sent.
        self.blocked = False

    def start(self) -> None:
        self._link.start()

    def stop(self) -> None:
        """End the current wait, and make later waits return immediately."""
        self._link.stop()
        self._replies.put(TIMED_OUT)

    def wait(self, after: int, until: float) -> None:
        """Wait for an entry with a sequence number above ``after``, or until the monotonic time ``until``."""
        while self._refused_until <= (now := time.monotonic()) < until:
            if not self.blocked:
                self.blocked = True
                read = ("XREAD", "COUNT", 1, "BLOCK", BLOCK_SEC * 1000, "STREAMS", scripts.OUTBOX, f"{after}-0")
                self._link.submit(plain_command(read, now + BLOCK_SEC + LATE_SEC + self._timeout, self._replies.put))
            try:
                outcome = self._replies.get(timeout=until - now)
            except queue.Empty:
                return
            self.blocked = False
            if isinstance(outcome, Failed):
                self._refused_until = time.monotonic() + BACKOFF_SEC
            elif outcome.value is not None:
                return
