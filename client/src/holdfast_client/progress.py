"""Progress of a long run, on standard error."""

import contextlib
import sys
import time

#: Seconds between updates on a terminal, and in a log.
LIVE_SECONDS, LOG_SECONDS = 1.0, 10.0


class Progress:
    def __init__(self, verb: str) -> None:
        self._verb, self.count, self._live = verb, 0, sys.stderr.isatty()
        self.start(None)
        #: The token's limits as in RateLimited, once one has been hit.
        self.limits: tuple[tuple[int, int], ...] | None = None

    def start(self, total: int | None) -> None:
        self._total = total
        self._started = self._shown = time.monotonic()

    def step(self) -> None:
        self.count += 1
        now = time.monotonic()
        if now - self._shown >= (LIVE_SECONDS if self._live else LOG_SECONDS):
            self._shown, rate = now, self.count / (now - self._started)
            of = f" of {self._total:,}" if self._total else ""
            say(
                f"{self._verb} {self.count:,}{of} keys, {rate:,.0f} a second{self.estimate()}",
                end="\r" if self._live else "\n",
            )

    def estimate(self, wait: float = 0.0) -> str:
        """Return text such as ", about 5 min left", or "" if the total or the rate limit is unknown.

        When rate-limited, the estimate is at least `wait` seconds.
        """
        if not self._total or self.limits == ():
            return ""
        left = self._total - self.count
        if self.limits:
            seconds = max(
                [wait, *(left * window / requests for requests, window in self.limits if left > requests > 0)]
            )
        else:
            seconds = left * (time.monotonic() - self._started) / max(self.count, 1)
        return f", about {duration(seconds)} left" if seconds else ""


def duration(seconds: float) -> str:
    if seconds >= 3600:
        return f"{seconds / 3600:,.1f} h"
    return f"{seconds / 60:.0f} min" if seconds >= 120 else f"{seconds:.0f} s"


def say(message: str, end: str = "\n") -> None:
    """Print a message to standard error. On a terminal, it overwrites the progress line."""
    with contextlib.suppress(OSError):  # the terminal may have hung up
        sys.stderr.write(("\x1b[K" if sys.stderr.isatty() else "") + message + end)
        sys.stderr.flush()
