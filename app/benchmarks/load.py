"""The load generator: HTTP/1.1 over kept-alive TLS connections, at a fixed rate or as fast as the server answers.

wrk has no fixed rate. hey and h2load send one body to all requests, but etcd takes the key in the body.
"""

from __future__ import annotations

import contextlib
import math
import re
import select
import socket
import ssl
import time
from collections import deque
from collections.abc import Callable, Mapping, Sequence
from dataclasses import dataclass
from pathlib import Path

CONNECTIONS = 64
TIMEOUT_SEC = 20.0
_LENGTH = re.compile(rb"\r\ncontent-length: *(\d+)", re.I)


class BenchmarkError(Exception):
    """The run is invalid: a request failed, a server did not start, or the audit log is incomplete."""


@dataclass(frozen=True)
class Operation:
    """One kind of request to benchmark, such as a CP write.

    ``requests`` are sent in turn to ``port`` on 127.0.0.1. Each must get a 200 that contains ``expected``.
    ``successor(index, response)`` builds the next request for that index: a conditional write needs the version from
    the previous response.
    """

    port: int
    requests: list[bytes]
    expected: bytes = b""
    successor: Callable[[int, bytes], bytes] | None = None


@dataclass(frozen=True)
class Result:
    """The timings of one load run.

    ``latencies`` has one entry per request, in seconds. ``seconds`` is the time from the start to the last response.
    """

    latencies: Sequence[float]
    seconds: float

    @property
    def rate(self) -> float:
        return len(self.latencies) / self.seconds

    def percentile_ms(self, percent: int) -> float:
        return sorted(self.latencies)[math.ceil(len(self.latencies) * percent / 100) - 1] * 1000


def request(method: str, path: str, headers: Mapping[str, str], body: str = "") -> bytes:
    lines = [f"{method} {path} HTTP/1.1", "Host: localhost", *(f"{name}: {value}" for name, value in headers.items())]
    if body:
        lines.append(f"Content-Length: {len(body)}")
    return "\r\n".join([*lines, "", body]).encode("ascii")


class Client:
    """Sends one operation's requests over CONNECTIONS connections.

    They are opened in advance, so that no measurement includes a TLS handshake.
    """

    def __init__(self, operation: Operation, ca_file: Path) -> None:
        self._operation = operation
        self._due = deque(range(len(operation.requests)))
        self._connections: dict[int, ssl.SSLSocket] = {}
        self._poll = select.epoll()
        context = ssl.create_default_context(cafile=ca_file)
        for _ in range(CONNECTIONS):
            plain = socket.create_connection(("127.0.0.1", operation.port), TIMEOUT_SEC)
            plain.setsockopt(socket.IPPROTO_TCP, socket.TCP_NODELAY, 1)
            connection = context.wrap_socket(plain, server_hostname="localhost")
            connection.setblocking(False)
            self._connections[connection.fileno()] = connection
            self._poll.register(connection, select.EPOLLIN)

    def close(self) -> None:
        self._poll.close()
        for connection in self._connections.values():
            connection.close()

    def run(self, *, seconds: float = math.inf, count: float = math.inf, rate: float | None = None) -> Result:
        """Send requests for ``seconds``, or ``count`` of them, and wait for every response.

        With a ``rate``, requests are due at even intervals and latency counts from the due time. A stall therefore
        counts against every request that it delays (no coordinated omission).
        """
        idle = deque(self._connections)
        since: dict[int, float] = {}
        numbers: dict[int, int] = {}
        received = dict.fromkeys(idle, b"")
        latencies: list[float] = []
        sent, start = 0, time.perf_counter()
        while True:
            now = time.perf_counter()
            due = start + sent / rate if rate else now
            more = sent < count and due < start + seconds
            if more and idle and due <= now:
                fd = idle.popleft()
                numbers[fd] = self._due.popleft()
                self._connections[fd].sendall(self._operation.requests[numbers[fd]])
                since[fd] = due
                sent += 1
                continue
            if not more and not since:
                return Result(latencies, now - start)
            if since and now - next(iter(since.values())) > TIMEOUT_SEC:
                raise BenchmarkError(f"a request got no response within {TIMEOUT_SEC:.0f} s")
            if more and idle:  # epoll rounds a timeout up to whole milliseconds; select does not
                select.select([self._poll], [], [], due - now)
            for fd, _events in self._poll.poll(0 if more and idle else 1):
                received[fd] += self._receive(fd)
                if self._complete(received[fd]):
                    latencies.append(time.perf_counter() - since.pop(fd))
                    if self._operation.successor:
                        self._operation.requests[numbers[fd]] = self._operation.successor(numbers[fd], received[fd])
                    # Requeue only after the response, so that no key has two requests in flight.
                    self._due.append(numbers[fd])
                    received[fd] = b""
                    idle.append(fd)

    def _receive(self, fd: int) -> bytes:
        with contextlib.suppress(ssl.SSLWantReadError):  # part of a TLS record, or a session ticket
            if data := self._connections[fd].recv(65536):
                return data
            raise BenchmarkError("the server closed a connection")
        return b""

    def _complete(self, response: bytes) -> bool:
        """Whether the whole response has arrived. Raises BenchmarkError if it is not the expected one."""
        head, separator, body = response.partition(b"\r\n\r\n")
        if not separator:
            return False
        if length := _LENGTH.search(head):
            if len(body) < int(length[1]):
                return False
        elif b"\r\n0\r\n" not in b"\r\n" + body or not body.endswith(b"\r\n\r\n"):  # chunked, perhaps with trailers
            return False
        if not head.startswith(b"HTTP/1.1 200 ") or self._operation.expected not in body:
            raise BenchmarkError(f"a request failed: {head.splitlines()[0].decode()} {body.decode(errors='replace')}")
        return True
