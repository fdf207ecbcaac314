"""Progress of a long run, on standard error."""

import sys
import time

#: Seconds between updates on a terminal, and in a log.
LIVE_SECONDS, LOG_SECONDS = 1.0, 10.0


class Progress:
    def __init__(self, verb: str, total: int | None = None) -> None:
        self._verb, self._total, self.count = verb, total, 0
        self._live = sys.stderr.isatty()
        self._started = self._shown = time.monotonic()

    def step(self) -> None:
        self.count += 1
        now = time.monotonic()
        if now - self._shown >= (LIVE_SECONDS if self._live else LOG_SECONDS):
            self._shown, rate = now, self.count / (now - self._started)
            of = f" of {self._total:,}" if self._total else ""
            left = f", {(self._total - self.count) / rate:,.0f} s left" if self._total else ""
            say(f"{self._verb} {self.count:,}{of} keys, {rate:,.0f} a second{left}", end="\r" if self._live else "\n")


def say(message: str, end: str = "\n") -> None:
    """Replaces the line of progress, if there is one."""
    sys.stderr.write(("\x1b[K" if sys.stderr.isatty() else "") + message + end)
    sys.stderr.flush()
