"""A small asyncio HTTP/1.1 client with keep-alive, a deadline on every request, and no retries.

A general-purpose client would hide what the probe measures: it retries on closed connections, follows redirects, and
does not report whether a failed request was sent.
"""

from __future__ import annotations

import asyncio
import contextlib
import re
import socket
import ssl
import struct
import time
from collections import deque
from collections.abc import Callable
from dataclasses import dataclass
from urllib.parse import quote, urlsplit

from .http1 import BadResponse, Parser, Response
from .names import Lookup, Names, system_lookup

#: A connection idle for longer is not reused, because the server may be about to close it.
IDLE_SEC = 5.0
_PLAIN = re.compile(r"[A-Za-z0-9_.~:-]+")


class Refused(Exception):
    """No connection: the request was certainly not sent. The text is a short, stable reason."""


class NoResponse(Exception):
    """The request was at least partly sent, but no complete response arrived in time. The text is a short reason."""


#: How a request ended.
Result = Response | Refused | NoResponse
Done = Callable[[Result], None]


@dataclass(frozen=True, slots=True)
class Url:
    tls: bool
    host: str
    port: int

    @staticmethod
    def parse(text: str) -> Url:
        """Parse ``scheme://host:port``. Raises ValueError that says what is wrong."""
        parts = urlsplit(text)
        if parts.scheme not in ("http", "https"):
            raise ValueError("it must start with https:// or http://")
        if parts.username is not None or parts.password is not None:
            raise ValueError("it must not contain credentials; use --token-file")
        if not parts.hostname or parts.path not in ("", "/") or parts.query or parts.fragment:
            raise ValueError("it must be scheme://host:port and nothing else")
        return Url(parts.scheme == "https", parts.hostname, parts.port or (443 if parts.scheme == "https" else 80))

    @property
    def authority(self) -> str:
        return f"[{self.host}]:{self.port}" if ":" in self.host else f"{self.host}:{self.port}"


class Connection(asyncio.Protocol):
    """Carries one request at a time. Uses callbacks, since a task and a future per request would dominate the cost."""

    def __init__(self) -> None:
        self.address = ""
        self.idle_since = 0.0
        self.usable = True
        self._transport: asyncio.Transport | None = None
        self._socket: socket.socket | None = None
        self._done: Done | None = None
        self._parser = Parser()
        self._deadline = 0.0
        self._timer: asyncio.TimerHandle | None = None

    def connection_made(self, transport: asyncio.BaseTransport) -> None:
        assert isinstance(transport, asyncio.Transport)  # noqa: S101  (for the type checker)
        self._transport, self._socket = transport, transport.get_extra_info("socket")

    def data_received(self, data: bytes) -> None:
        if self._done is None:
            self.close()  # unsolicited data: the connection is unsafe to reuse
            return
        try:
            response = self._parser.feed(data)
        except BadResponse:
            self._fail("bad_answer")
            return
        if response is not None:
            self.usable = self.usable and response.reusable
            self._finish(response)

    def eof_received(self) -> None:
        self.usable = False

    def connection_lost(self, exc: Exception | None) -> None:
        self.usable = False
        if self._done is not None:
            response = self._parser.end() if exc is None else None
            if response is not None:
                self._finish(response)
            else:
                self._fail("reset" if isinstance(exc, ConnectionResetError) else "closed")
        if self._timer is not None:
            self._timer.cancel()

    def send(self, request: bytes, deadline: float, done: Done) -> None:
        """Send the request, and call ``done`` exactly once with the result.

        A response that arrives after ``deadline`` is still accepted if the timer has not fired yet.
        """
        self._parser, self._done, self._deadline = Parser(), done, deadline
        if self._transport is None or not self.usable:
            self._fail("closed")
            return
        if self._timer is None or self._timer.when() > deadline:
            self._arm_timer()
        self._transport.write(request)

    def close(self) -> None:
        self.usable = False
        if self._done is not None and self._socket is not None:
            # Reset the connection. Otherwise the kernel keeps retransmitting the abandoned request, and a write can
            # arrive after a partition has ended and its key has been removed.
            with contextlib.suppress(OSError):
                self._socket.setsockopt(socket.SOL_SOCKET, socket.SO_LINGER, struct.pack("ii", 1, 0))
        if self._transport is not None:
            self._transport.abort()

    def _arm_timer(self) -> None:
        if self._timer is not None:
            self._timer.cancel()
        self._timer = asyncio.get_running_loop().call_at(self._deadline, self._check_deadline)

    def _check_deadline(self) -> None:
        """Fail the current request if it is overdue.

        The timer is rearmed only when it fires, which is cheaper than one timer per request.
        """
        self._timer = None
        if self._done is None:
            return
        if time.monotonic() >= self._deadline:
            self._fail("timeout")
        else:
            self._arm_timer()

    def _finish(self, result: Result) -> None:
        done, self._done = self._done, None
        if done is not None:
            done(result)

    def _fail(self, reason: str) -> None:
        self.close()
        self._finish(NoResponse(reason))


class Client:
    """Sends requests to one URL. Opens connections on demand, and reuses the most recently used one first."""

    def __init__(
        self,
        url: Url,
        token: str | None,
        tls: ssl.SSLContext | None,
        lookup: Lookup = system_lookup,
        handover: bool = True,
    ) -> None:
        self._url, self._tls = url, tls
        self._idle: deque[Connection] = deque()
        self._connecting: set[asyncio.Task[None]] = set()
        self._names = Names(url.host, url.port, self._addresses_moved, lookup)
        common = f"Host: {url.authority}\r\nUser-Agent: holdfast-probe\r\nAccept: application/json\r\n"
        if not handover:
            common += "X-Holdfast-Handover: no\r\n"
        self._common = common + (f"Authorization: Bearer {token}\r\n" if token else "")

    def start(self) -> None:
        """Start resolving the host name. Must be called in the running event loop."""
        self._names.start()

    def close(self) -> None:
        self._names.stop()
        while self._idle:
            self._idle.pop().close()

    async def write(self, key: str, value: str, session: str | None, timeout: float) -> Response:
        """Write a key and return the response. Raises Refused, NoResponse."""
        return await self._await_response(lambda done: self.start_write(key, value, session, timeout, done))

    async def request(self, method: str, target: str, headers: dict[str, str], body: bytes, timeout: float) -> Response:
        """Send a request with any method except HEAD, and return the response. Raises Refused, NoResponse."""
        more = "".join(f"{name}: {value}\r\n" for name, value in headers.items())
        head = f"{method} {target} HTTP/1.1\r\n{self._common}{more}Content-Length: {len(body)}\r\n\r\n"
        return await self._await_response(lambda done: self._request(head.encode() + body, timeout, done))

    async def read(self, key: str, session: str | None, timeout: float) -> Response:
        """Read a key and return the response. Raises Refused, NoResponse."""
        return await self._await_response(lambda done: self.start_read(key, session, timeout, done))

    def start_write(self, key: str, value: str, session: str | None, timeout: float, done: Done) -> None:
        """Start a write. Call ``done`` exactly once with the Result, possibly before returning."""
        body = value.encode()
        head = f"POST /write/{_quoted(key)} HTTP/1.1\r\n{self._common}{_session(session)}"
        self._request(f"{head}Content-Length: {len(body)}\r\n\r\n".encode() + body, timeout, done)

    def start_read(self, key: str, session: str | None, timeout: float, done: Done) -> None:
        """Start a read. ``done`` is called as in ``start_write``."""
        head = f"GET /read/{_quoted(key)} HTTP/1.1\r\n{self._common}{_session(session)}\r\n"
        self._request(head.encode(), timeout, done)

    async def _await_response(self, start: Callable[[Done], None]) -> Response:
        ended: asyncio.Future[Result] = asyncio.get_running_loop().create_future()
        start(ended.set_result)
        result = await ended
        if isinstance(result, Response):
            return result
        raise result

    def _request(self, request: bytes, timeout: float, done: Done) -> None:
        deadline = time.monotonic() + timeout
        connection = self._reusable()
        if connection is not None:
            self._send(connection, request, deadline, done)
            return
        task = asyncio.get_running_loop().create_task(self._connect_and_send(request, deadline, done))
        self._connecting.add(task)
        task.add_done_callback(self._connecting.discard)

    async def _connect_and_send(self, request: bytes, deadline: float, done: Done) -> None:
        try:
            connection = await self._connect(deadline)
        except Refused as refused:
            done(refused)
        else:
            self._send(connection, request, deadline, done)

    def _send(self, connection: Connection, request: bytes, deadline: float, done: Done) -> None:
        def ended(result: Result) -> None:
            if isinstance(result, Response) and connection.usable and self._is_current(connection):
                connection.idle_since = time.monotonic()
                self._idle.append(connection)
            else:
                connection.close()
            done(result)

        connection.send(request, deadline, ended)

    def _is_current(self, connection: Connection) -> bool:
        return not self._names.current or connection.address in self._names.current

    def _reusable(self) -> Connection | None:
        oldest = time.monotonic() - IDLE_SEC
        while self._idle and self._idle[0].idle_since < oldest:
            self._idle.popleft().close()
        while self._idle:
            connection = self._idle.pop()
            if connection.usable:
                return connection
        return None

    async def _connect(self, deadline: float) -> Connection:
        """Try each address in turn, dividing the time until the deadline among them."""
        loop = asyncio.get_running_loop()
        reason = "name"
        try:
            async with asyncio.timeout_at(deadline):
                addresses = await self._names.addresses()
        except TimeoutError:
            raise Refused(reason) from None
        for number, address in enumerate(addresses):
            until = loop.time() + (deadline - loop.time()) / (len(addresses) - number)
            try:
                async with asyncio.timeout_at(until):
                    _transport, connection = await loop.create_connection(
                        Connection,
                        address,
                        self._url.port,
                        ssl=self._tls if self._url.tls else None,
                        server_hostname=self._url.host if self._url.tls else None,
                    )
            except TimeoutError:
                reason = "connect_timeout"
            except ssl.SSLError:
                reason = "tls"
            except OSError as error:
                reason = type(error).__name__
            else:
                connection.address = address
                return connection
        raise Refused(reason)

    def _addresses_moved(self) -> None:
        """Close idle connections to addresses that have left DNS. Requests in flight continue."""
        for connection in list(self._idle):
            if connection.address not in self._names.current:
                self._idle.remove(connection)
                connection.close()


def _quoted(key: str) -> str:
    return key if _PLAIN.fullmatch(key) else quote(key, safe=":")


def _session(token: str | None) -> str:
    return f"X-Session-Token: {token}\r\n" if token else ""
