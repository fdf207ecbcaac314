"""Sends one request to one URL, over a pool of connections.

Built on http.client because that separates connecting from sending: only a request that was never sent is certain to
have had no effect.
"""

import contextlib
import errno
import http.client
import json
import os
import select
import socket
import ssl
import time
from collections import deque
from collections.abc import Mapping
from dataclasses import dataclass
from typing import Any
from urllib.parse import urlsplit

from .addresses import Address, Addresses
from .cancellation import Cancelled, interruptible
from .errors import OutcomeUnknown, Refused, Unavailable

CP_PORT = 5001
#: The connect timeout. It is short, so that an unresponsive edge leaves time to try the others.
CONNECT_SECONDS = 2.0
#: How long the check for a wrong scheme waits. A server without TLS may never answer a handshake.
PROBE_SECONDS = 0.5
#: How long an idle connection may be reused. This is well below the edge's keep-alive timeout of 60 s, so that no write
#: is sent just as the edge closes the connection.
IDLE_SECONDS = 20.0
NO_ROUTE = (errno.ENETUNREACH, errno.EADDRNOTAVAIL, errno.EAFNOSUPPORT)
#: OpenSSL's reasons, depending on its version, for a handshake that was answered in plain text.
NOT_TLS = ("WRONG_VERSION_NUMBER", "RECORD_LAYER_FAILURE")


@dataclass(frozen=True)
class Response:
    status: int
    headers: http.client.HTTPMessage
    body: bytes

    def json(self) -> dict[str, Any]:
        """Return the body as a JSON object, or {} if it is something else, such as a load balancer's error page."""
        with contextlib.suppress(ValueError):
            if isinstance(found := json.loads(self.body), dict):
                return found
        return {}

    @property
    def edge_failed(self) -> bool:
        """Whether the response shows that the server could not serve the request, or is not a Holdfast edge."""
        foreign = self.headers.get_content_type() not in ("application/json", "application/octet-stream")
        return self.status >= 500 or self.status == 408 or (foreign and self.status != 304)  # a 304 has no type

    @property
    def held(self) -> bool:
        """Whether the service held this long poll. An older, draining or crowded instance answers at once."""
        return "Preference-Applied" in self.headers

    @property
    def advised_pause(self) -> int:
        """The seconds to pause after a long poll. The service advises that if the token has a low rate limit."""
        seconds = self.headers.get("Retry-After", "")
        return int(seconds) if seconds.isdecimal() else 0


@dataclass
class _Connection:
    http: http.client.HTTPConnection
    address: Address
    generation: object
    idle_since: float = 0.0


class Endpoint:
    """A connection pool for one edge, or for a DNS name with several.

    Thread-safe without a lock, because a fork could leave a lock held.
    """

    def __init__(self, url: str, tls: ssl.SSLContext) -> None:
        try:
            parts = urlsplit(url if "://" in url else f"https://{url}")
            if (
                parts.scheme not in ("http", "https")
                or not parts.hostname
                or parts.path.strip("/")
                or parts.query
                or parts.port == 0
            ):
                raise ValueError
            parts.hostname.encode("idna")
        except ValueError:
            shown = url.partition("=")[0]  # a parameter may hold a token
            raise ValueError(f"{shown!r} is not an edge's address, such as https://kv.example.net:{CP_PORT}") from None
        default_port = {"http": 80, "https": 443}[parts.scheme] if "://" in url else CP_PORT
        self.url, self._host, self._port = url, parts.hostname, parts.port or default_port
        self._tls = tls if parts.scheme == "https" else None
        #: Once the URL has answered, its scheme is right, and a later failure is an outage.
        self._answered = False
        self._addresses = Addresses(self._host, self._port)
        self._idle: deque[_Connection] = deque()
        #: Identifies the current generation of connections. Each failure starts a new one, and older connections are
        #: not reused.
        self._generation = object()
        self._pid = os.getpid()

    def send(
        self, method: str, target: str, body: bytes | None, headers: Mapping[str, str], seconds: float, silence: float
    ) -> Response:
        """Send one request. Raises Unavailable if it was not sent, and OutcomeUnknown if it got no complete response.

        `seconds` is the time left for the request, and `silence` the longest wait for the edge once it is connected. If
        the URL has the wrong scheme, the error's code is "scheme", and a proxy's refusal raises Refused.
        """
        connection = self._reuse() or self._connect(seconds)
        try:
            connection.http.sock.settimeout(min(seconds, silence))
            with interruptible(connection.http.sock):
                # a refusal may arrive before a large body has been sent
                with contextlib.suppress(ConnectionError, ssl.SSLEOFError):
                    connection.http.request(method, target, body, headers)
                received = connection.http.getresponse()
                response = Response(received.status, received.headers, received.read())
        except Cancelled:
            connection.http.close()
            raise
        except (OSError, http.client.HTTPException) as error:
            connection.http.close()
            self._abandon(connection.address)
            if not isinstance(error, TimeoutError) and self._needs_tls(connection.address, seconds):
                raise OutcomeUnknown(self._wrong_scheme(), "scheme") from error
            raise OutcomeUnknown(f"{self.url} did not answer at {connection.address.sockaddr[0]}: {error!r}") from error
        if response.edge_failed:
            self._abandon(connection.address)
            if response.status == 400 and self._needs_tls(connection.address, seconds):  # nginx refuses in plain text
                connection.http.close()
                raise Refused(self._wrong_scheme(), "scheme")
        self._answered = True
        if received.will_close or connection.generation is not self._generation:
            connection.http.close()
        else:
            connection.idle_since = time.monotonic()
            self._idle.append(connection)
        return response

    def close(self) -> None:
        with contextlib.suppress(IndexError):
            while True:
                self._idle.pop().http.close()

    def _abandon(self, address: Address) -> None:
        """Mark `address` as failed, and drop all pooled connections, even those to other addresses.

        If the whole region is lost, each of those connections would make another write fail.
        """
        self._addresses.mark_failed(address)
        self._generation = object()
        self.close()

    def _reuse(self) -> _Connection | None:
        if self._pid != os.getpid():  # after a fork, parent and child would read each other's responses
            self._idle, self._pid = deque(), os.getpid()
        with contextlib.suppress(IndexError):
            while True:
                connection = self._idle.pop()
                expired = time.monotonic() - connection.idle_since >= IDLE_SECONDS
                if connection.generation is self._generation and not expired and not _was_closed(connection.http):
                    return connection
                connection.http.close()
        return None

    def _connect(self, seconds: float) -> _Connection:
        """A connection to the first address that completes the handshake."""
        deadline = time.monotonic() + seconds
        errors: dict[str, OSError] = {}
        try:
            for address in self._addresses.candidates():
                generation = self._generation
                try:
                    return _Connection(self._open(address, min(seconds, CONNECT_SECONDS)), address, generation)
                except OSError as error:
                    self._abandon(address)
                    errors[address.sockaddr[0]] = error
                if time.monotonic() >= deadline:
                    break
        except OSError as error:
            raise Unavailable(f"cannot resolve {self.url}: {error}") from None
        # Ignore unroutable addresses, such as IPv6 on an IPv4 network, so that a wrong CA is still reported as a
        # certificate error.
        routable = [error for error in errors.values() if error.errno not in NO_ROUTE]
        # A name such as localhost may also have an address at which nothing listens.
        listening = [error for error in routable if not isinstance(error, ConnectionRefusedError)]
        if listening and not self._answered and all(getattr(error, "reason", "") in NOT_TLS for error in listening):
            raise Unavailable(self._wrong_scheme(), "scheme")
        code = (
            "certificate"
            if routable and all(isinstance(error, ssl.SSLCertVerificationError) for error in routable)
            else ""
        )
        raise Unavailable(
            f"cannot connect to {self.url}: " + ", ".join(f"{error} at {ip}" for ip, error in errors.items()), code
        )

    def _needs_tls(self, address: Address, seconds: float) -> bool:
        """Whether this http:// URL leads to a TLS server.

        An edge just closes a plain connection, so only a handshake can tell.
        """
        if self._tls or self._answered:
            return False
        try:
            with socket.socket(address.family) as plain:
                plain.settimeout(min(seconds, PROBE_SECONDS))
                plain.connect(address.sockaddr)
                ssl.SSLContext(ssl.PROTOCOL_TLS_CLIENT).wrap_socket(plain, server_hostname=self._host).close()
        except OSError as error:
            # the context trusts no CA, so any certificate raises this
            return isinstance(error, ssl.SSLCertVerificationError)
        return True

    def _wrong_scheme(self) -> str:
        address = f"[{self._host}]:{self._port}" if ":" in self._host else f"{self._host}:{self._port}"
        if self._tls:
            return (
                f"{self.url} does not use TLS. Check the port or, if the service runs without TLS, use http://{address}"
            )
        return f"{self.url} requires TLS. Use https://{address}"

    def _open(self, address: Address, seconds: float) -> http.client.HTTPConnection:
        """Connect to `address`. The certificate is verified against the URL's host name, not against this address."""
        with contextlib.ExitStack() as on_error:
            plain = on_error.enter_context(socket.socket(address.family))
            plain.settimeout(seconds)
            plain.setsockopt(socket.IPPROTO_TCP, socket.TCP_NODELAY, 1)
            plain.connect(address.sockaddr)
            connection: http.client.HTTPConnection
            if self._tls:
                connection = http.client.HTTPSConnection(self._host, self._port, context=self._tls)
                connection.sock = self._tls.wrap_socket(plain, server_hostname=self._host)
            else:
                connection = http.client.HTTPConnection(self._host, self._port)
                connection.sock = plain
            on_error.pop_all()
        return connection


def _was_closed(connection: http.client.HTTPConnection) -> bool:
    """Whether the peer has closed this idle connection. Nothing else makes an idle connection readable."""
    # Windows has no poll. Elsewhere, avoid select, which fails on descriptors above 1023
    if not hasattr(select, "poll"):
        return bool(select.select([connection.sock], [], [], 0)[0])
    poll = select.poll()
    poll.register(connection.sock, select.POLLIN)
    return bool(poll.poll(0))
