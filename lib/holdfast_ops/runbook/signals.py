"""Makes Ctrl-C, SIGTERM and a closed terminal end a run in the same way: Ansible stops its workers, then the exit
handlers run.
"""

import contextlib
import os
import signal
from collections.abc import Callable, Iterator
from types import FrameType
from typing import Any

from ansible_patches import interrupted_plays


class Signals:
    """Create it after Ansible has installed its own handlers."""

    def __init__(self) -> None:
        #: The first signal that interrupted the run, or 0.
        self.received = 0
        self._pid = os.getpid()
        self._instead: Callable[[], None] | None = None
        self._previous: dict[int, Any] = {
            number: signal.getsignal(number) for number in (signal.SIGINT, signal.SIGTERM, signal.SIGHUP)
        }
        interrupted_plays.limit_cleanup()
        for number, handler in self._previous.items():
            if handler != signal.SIG_IGN:  # under nohup, the run outlives its terminal
                signal.signal(number, self._handle)

    def _handle(self, number: int, frame: FrameType | None) -> None:
        if os.getpid() != self._pid:  # a forked process has inherited this handler
            signal.signal(number, self._previous[number])
            signal.raise_signal(number)
        elif self._instead:
            self._instead()
        elif not self.received or number == signal.SIGINT:  # a closing terminal can send SIGHUP twice
            self.received = self.received or number
            try:
                self._previous[signal.SIGINT](signal.SIGINT, frame)  # stops the workers and raises KeyboardInterrupt
            finally:
                # Ansible resets it, so a second Ctrl-C would kill the process
                signal.signal(signal.SIGINT, self._handle)

    @contextlib.contextmanager
    def ignored(self, notify: Callable[[], None]) -> Iterator[None]:
        """Let the block finish. A signal only calls `notify`."""
        self._instead = notify
        try:
            yield
        finally:
            self._instead = None

    def reraise(self) -> None:
        """Die of the SIGTERM or SIGHUP that was received, as its sender expects.

        After Ctrl-C, Ansible exits with 99.
        """
        if self.received in (signal.SIGTERM, signal.SIGHUP):
            signal.signal(self.received, signal.SIG_DFL)
            signal.raise_signal(self.received)
