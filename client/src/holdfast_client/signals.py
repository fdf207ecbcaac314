"""Turns the first SIGINT, SIGTERM or SIGHUP into KeyboardInterrupt, and ignores later ones so that the cleanup can
finish.

Signals often come in pairs: timeout(1) signals both the process and its group.
"""

import contextlib
import signal
from collections.abc import Iterator

_received = _deferring = False


def install() -> None:
    global _received
    _received = False
    for name in ("SIGINT", "SIGTERM", "SIGHUP"):
        number = getattr(signal, name, None)  # Windows has no SIGHUP
        # an ignored signal, such as SIGHUP under nohup, stays ignored
        if number and signal.getsignal(number) != signal.SIG_IGN:
            signal.signal(number, _interrupt)


@contextlib.contextmanager
def deferred() -> Iterator[None]:
    """Delays the interrupt until the block has ended. For the main thread; does not nest."""
    global _deferring
    before, _deferring = _received, True
    try:
        yield
    finally:
        _deferring = False
    if _received and not before:
        raise KeyboardInterrupt


def _interrupt(*_: object) -> None:
    global _received
    first, _received = not _received, True
    if first and not _deferring:
        raise KeyboardInterrupt
