"""Non-blocking log output to a file descriptor.

A worker blocked in ``write`` by a hung log reader would miss its heartbeat, and could be killed between a commit and
its audit line. So lines that the pipe cannot take are buffered in order, and a thread sends them later.

Operational lines beyond LOG_BYTES are dropped and counted. Audit lines apply backpressure instead: above AUDIT_ROOM,
``ready`` refuses new requests. The space up to AUDIT_BYTES is for requests in flight (1000 connections, at most 2.5 KB
each). Only other events, such as days of breaker changes, can exceed it; they are dropped and counted.

Call ``start`` after the fork. Until then, as in gunicorn's master, there is no thread and each write flushes the
buffer.
"""

from __future__ import annotations

import os
import select
import socket
import stat
import threading
import time
from collections import deque
from collections.abc import Callable
from functools import partial
from typing import Any

STREAMS = ("log", "audit")
LOG_BYTES, AUDIT_ROOM, AUDIT_BYTES = 256 * 1024, 1024 * 1024, 4 * 1024 * 1024
RETRY_SEC = 0.02
#: Shorter blockages are not reported, unless a line was dropped or a request refused.
REPORT_AFTER_SEC = 1.0


class Output:
    """A thread-safe, non-blocking log writer. ``on_drop(stream)`` is called for each dropped line."""

    def __init__(self, fd: int) -> None:
        self._send = sender(fd)
        self._lock = threading.RLock()
        self._lines: deque[tuple[str, bytes]] = deque()
        self._buffered = dict.fromkeys(STREAMS, 0)
        self._limits = {"log": LOG_BYTES, "audit": AUDIT_BYTES}
        self._dropped = dict.fromkeys(STREAMS, 0)
        self._refused, self._since = 0, 0.0
        self._more: threading.Event | None = None
        self._room: threading.Event | None = None
        self.on_drop: Callable[[str], None] = lambda _stream: None
        os.register_at_fork(after_in_child=self._forget)

    def start(self, on_resume: Callable[[dict[str, Any]], None] = lambda _report: None) -> None:
        """Start the thread that flushes the buffer.

        ``on_resume`` gets a report once the buffer has drained: seconds blocked, requests refused, lines dropped.
        """
        self._more, self._room = threading.Event(), threading.Event()
        threading.Thread(target=self._run, args=(self._more, on_resume), name="output", daemon=True).start()

    def write(self, stream: str, line: str) -> None:
        """Write or buffer ``line``. Never blocks and never raises."""
        data = line.encode("ascii", "backslashreplace")
        with self._lock:
            if self._lines and self._more is None:
                self.flush()
            sent = 0 if self._lines else self._try_write(data)
            if sent == len(data):
                return
            if not sent and self._buffered[stream] + len(data) > self._limits[stream]:
                self._dropped[stream] += 1
                self.on_drop(stream)
                return
            if not self._lines:
                self._since = time.monotonic()
            self._lines.append((stream, data[sent:]))
            self._buffered[stream] += len(data) - sent
        if self._more is not None:
            self._more.set()

    def ready(self, seconds: float) -> bool:
        """Whether there is room for a new request's audit line. Waits up to ``seconds``."""
        if self._buffered["audit"] < AUDIT_ROOM:
            return True
        if self._room is not None and seconds > 0:
            self._room.clear()
            self._room.wait(seconds)
        if self._buffered["audit"] < AUDIT_ROOM:
            return True
        self._refused += 1
        return False

    @property
    def blocked(self) -> bool:
        """Whether the audit buffer is too full to accept requests."""
        return self._buffered["audit"] >= AUDIT_ROOM

    @property
    def waiting(self) -> int:
        """The number of buffered bytes."""
        return sum(self._buffered.values())

    def flush(self) -> bool:
        """Write as much of the buffer as possible without blocking. Returns whether it is now empty."""
        with self._lock:
            while self._lines:
                stream, data = self._lines[0]
                sent = self._try_write(data)
                self._buffered[stream] -= sent
                if sent < len(data):
                    self._lines[0] = (stream, data[sent:])
                    break
                self._lines.popleft()
            if self._room is not None and self._buffered["audit"] < AUDIT_ROOM // 2:
                self._room.set()
            return not self._lines

    def finish(self, seconds: float) -> None:
        """Flush for up to ``seconds``, then report any lost lines on standard error."""
        until = time.monotonic() + seconds
        while not self.flush() and time.monotonic() < until:
            time.sleep(RETRY_SEC)
        left = {s: sum(stream == s for stream, _data in self._lines) for s in STREAMS}
        if any(left.values()):
            text = f"holdfast: standard output was blocked: {left['audit']} audit and {left['log']} log lines lost\n"
            try:
                sender(2)(text.encode())
            except OSError:
                return  # standard error is blocked too

    def _run(self, more: threading.Event, on_resume: Callable[[dict[str, Any]], None]) -> None:
        while True:
            more.wait()
            more.clear()
            while not self.flush():
                time.sleep(RETRY_SEC)
            with self._lock:
                seconds = round(time.monotonic() - self._since, 1)
                dropped, self._dropped = self._dropped, dict.fromkeys(STREAMS, 0)
                refused, self._refused = self._refused, 0
            if refused or any(dropped.values()) or seconds >= REPORT_AFTER_SEC:
                on_resume({"seconds": seconds, "refused": refused, "dropped": dropped})

    def _try_write(self, data: bytes) -> int:
        """Write without blocking, and return the number of bytes written."""
        sent = 0
        try:
            while sent < len(data):
                sent += self._send(data[sent:] if sent else data)
        except OSError:  # the pipe is full or has no reader; either may be temporary
            return sent
        return sent

    def _forget(self) -> None:
        """Clear the buffer in a forked child, because the parent will write those lines."""
        self._lines.clear()
        self._buffered = dict.fromkeys(STREAMS, 0)


def sender(fd: int) -> Callable[[bytes], int]:
    """A non-blocking write function for ``fd``, which raises OSError if nothing can be written.

    It leaves the flags of ``fd`` unchanged, because they are shared with other processes and the terminal.
    """
    mode = os.fstat(fd).st_mode
    if stat.S_ISSOCK(mode):
        own = socket.socket(fileno=os.dup(fd))
        return lambda data: own.send(data, socket.MSG_DONTWAIT)
    if stat.S_ISFIFO(mode) or stat.S_ISCHR(mode):
        try:
            return partial(os.write, os.open(f"/proc/self/fd/{fd}", os.O_WRONLY | os.O_NONBLOCK | os.O_NOCTTY))
        except OSError:  # another user's pipe, or no /proc
            return _polling_sender(fd)
    return partial(os.write, fd)


def _polling_sender(fd: int) -> Callable[[bytes], int]:
    """Poll before writing. A writable pipe accepts PIPE_BUF bytes, unless another process fills it in between."""
    poll = select.poll()
    poll.register(fd, select.POLLOUT)

    def send(data: bytes) -> int:
        if not poll.poll(0):
            raise BlockingIOError
        return os.write(fd, data[: select.PIPE_BUF])

    return send
