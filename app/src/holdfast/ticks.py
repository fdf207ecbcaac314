"""The common schedule of a process's periodic work.

At rest, waking up and sending a packet cost far more than the work itself. Loops that sleep until the same tick share
one wakeup, and their commands share one packet per node.
"""

from __future__ import annotations

import random
import time

PERIOD_SEC = 1.0
#: Work that starts within this many seconds before a tick counts as that tick's work.
SLACK_SEC = 0.01
#: A random phase, so that instances do not all poll a node at once.
_PHASE_SEC = random.random()  # noqa: S311


def after(at: float, period: float = PERIOD_SEC) -> float:
    """The first tick after ``at``. Both are monotonic seconds."""
    at += SLACK_SEC
    return at + period - (at - _PHASE_SEC) % period


def boottime() -> float:
    """Return the time on the clock used for leases.

    Unlike ``time.monotonic`` on Linux, this clock also runs while the machine is suspended.
    """
    return time.clock_gettime(time.CLOCK_BOOTTIME)


def until_next(period: float = PERIOD_SEC) -> float:
    """Seconds to sleep until the next tick."""
    now = time.monotonic()
    return after(now, period) - now
