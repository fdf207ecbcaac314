"""Lets one thread end another's requests and pauses. It has no mutex, so a signal handler can cancel too."""

import contextlib
import socket
from collections.abc import Iterator
from contextvars import ContextVar

#: How often a pause checks whether it was cancelled.
STEP_SECONDS = 0.25


class Cancelled(Exception):
    """Never leaves this package."""


class Cancellation:
    def __init__(self) -> None:
        self._cancelled = False
        self.connection: socket.socket | None = None

    def cancel(self) -> None:
        self._cancelled = True
        if connection := self.connection:
            with contextlib.suppress(OSError):
                # SSLSocket's own method would also discard the TLS state that the other thread is using
                socket.socket.shutdown(connection, socket.SHUT_RDWR)

    def check(self) -> None:
        if self._cancelled:
            raise Cancelled

    @contextlib.contextmanager
    def applied(self) -> Iterator[None]:
        """Make the block's requests and pauses raise Cancelled after `cancel`."""
        self.check()
        previous = _current.set(self)
        try:
            yield
        finally:
            _current.reset(previous)


_current: ContextVar[Cancellation | None] = ContextVar("cancellation", default=None)


@contextlib.contextmanager
def interruptible(connection: socket.socket) -> Iterator[None]:
    """Let a cancellation shut down this socket during the block, which then raises Cancelled."""
    current = _current.get() or Cancellation()
    current.connection = connection
    try:
        current.check()
        yield
    finally:
        current.connection = None
        current.check()


def steps(seconds: float) -> Iterator[float]:
    """Split a pause into parts, between which it can be cancelled."""
    if current := _current.get():
        current.check()
        while seconds > STEP_SECONDS:
            yield STEP_SECONDS
            seconds -= STEP_SECONDS
            current.check()
    yield seconds
