"""A client socket that tracks progress, so that the worker can disconnect stalled clients."""

from __future__ import annotations

import contextlib
import logging
import os
import socket
import time
from posix import close  # gevent replaces os.close with a slower one
from typing import Any

from gevent import get_hub
from gevent import socket as green

from ..telemetry import logs
from .acceptor import READABLE

#: A client makes progress each time it has sent or received this many bytes.
PROGRESS_BYTES = 65536
#: Seconds without progress after which a client loses its share of the byte budget, if another request needs it.
STALL_SEC = 2.0


class Connection:
    """A socket wrapper, used by both the fast path and gunicorn. Times are monotonic seconds.

    ``until``: when the worker will disconnect it. ``idle``: it is between two requests. ``waiting``: the server is
    waiting for this client, which last made progress at ``progressed``.

    It owns a non-blocking ``descriptor``. Most requests have arrived when they are accepted, and their response fits
    the kernel's buffer, so the costly gevent socket is created only when one is needed.
    """

    __slots__ = ("_descriptor", "_received", "_seconds", "_socket", "idle", "progressed", "until", "waiting")

    def __init__(self, descriptor: int, seconds: float) -> None:
        self._descriptor, self.idle, self.waiting, self._received = descriptor, True, False, 0
        self._socket: Any = None
        self.allow(seconds)

    @property
    def socket(self) -> Any:
        if self._socket is None:
            if self._descriptor < 0:
                raise ConnectionAbortedError("the connection is closed")
            self._socket = green.socket(fileno=self._descriptor)
        return self._socket

    def close(self) -> None:
        # Forget the descriptor, because the kernel will reuse its number.
        descriptor, self._descriptor = self._descriptor, -1
        if self._socket is not None:
            self._socket.close()
        elif descriptor >= 0:
            close(descriptor)

    def __getattr__(self, name: str) -> Any:
        return getattr(self.socket, name)

    def allow(self, seconds: float) -> None:
        """Set the timeout for the client's next step. Progress renews it, so a large body can cross a slow link."""
        self._seconds = seconds
        self.progressed = now = time.monotonic()
        self.until = now + seconds

    def note_progress(self) -> None:
        self.progressed = now = time.monotonic()
        self.until = max(self.until, now + self._seconds)

    def wait_readable(self) -> None:
        """Wait for the next request. It has rarely arrived yet, so trying ``recv`` first would waste a system call."""
        hub, self.waiting = get_hub(), True
        with hub.loop.io(self._descriptor, READABLE) as watcher:
            hub.wait(watcher)
        self.waiting = False

    def recv(self, size: int) -> bytes:
        self.waiting = True
        try:
            data: bytes = os.read(self._descriptor, size) if self._socket is None else self._socket.recv(size)
        except BlockingIOError:
            data = self.socket.recv(size)
        finally:
            self.waiting = False
        self._received += len(data)
        if self._received >= PROGRESS_BYTES:
            self._received = 0
            self.note_progress()
        return data

    def sendall(self, data: bytes) -> None:
        self.waiting, self.progressed = True, time.monotonic()
        try:
            if len(data) <= PROGRESS_BYTES:
                with contextlib.suppress(BlockingIOError):
                    data = data[os.write(self._descriptor, data) :]
                if data:
                    self.socket.sendall(data)
                return
            for start in range(0, len(data), PROGRESS_BYTES):
                self.socket.sendall(memoryview(data)[start : start + PROGRESS_BYTES])
                self.note_progress()
        finally:
            self.waiting = False

    def cut_if_stalled(self, seconds: float = STALL_SEC) -> bool:
        stalled = self.waiting and time.monotonic() - self.progressed > seconds
        if stalled:
            self.cut()
        return stalled

    def cut(self) -> None:
        """Shut the socket down, which wakes the greenlet that is blocked on it."""
        try:
            self.socket.shutdown(socket.SHUT_RDWR)
        except OSError:
            logs.event(logs.LOG, logging.DEBUG, "CLIENT_GONE")
