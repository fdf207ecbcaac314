"""The fast path: recognizes the strict subset of HTTP/1.1 that nearly all traffic uses, and serves it without WSGI.

Guarantee: the full parser accepts everything that ``simple`` accepts, with the same method, target, header values, body
length and message end. Anything ambiguous or rare is left to the full parser: transfer codings, repeated or unusual
headers, other methods, routes and versions, bytes outside printable ASCII, and incomplete heads.
"""

from __future__ import annotations

import re
from collections.abc import Callable
from dataclasses import dataclass
from typing import TYPE_CHECKING

from ..keys import raw_segments
from .routes import DATA, HEALTH, LIVE, DataRoute

if TYPE_CHECKING:
    from .connection import Connection
    from .operations import Operations
    from .responses import Response
    from .runtime import Runtime

MAX_LINE, MAX_HEAD, MAX_HEADERS = 4096, 8192, 40
#: How simple request lines start -> (method, data route). HEAD is left to the full server, which omits the body.
_STARTS: dict[bytes, tuple[str, DataRoute | None]] = {
    f"{method} {route.prefix}{'?' if route.exact else ''}".encode(): (method, route)
    for route in DATA
    for method in route.operations
    if route.fast and method != "HEAD"
}
_STARTS |= {f"GET {check.path} ".encode(): ("GET", None) for check in (HEALTH, LIVE)}
_HEAD = re.compile(
    rb"(?=(%b))[A-Z]+ ([!-~]+) HTTP/1\.1\r\n((?:[A-Za-z][A-Za-z0-9-]*:[\t -~]*\r\n)+)\r\n"
    % b"|".join(map(re.escape, _STARTS))
)
_HEADER = re.compile(r"([A-Za-z0-9-]+):[\t ]*([^\r]*)\r\n")
_LENGTH = re.compile(r"0|[1-9][0-9]{0,9}")
#: Headers that change how a message is framed or answered. The full parser knows what to do with them.
_NOT_SIMPLE = frozenset(
    ("transfer-encoding", "expect", "upgrade", "http2-settings", "te", "trailer", "content-encoding", "script-name")
)


@dataclass(slots=True)
class Head:
    """A parsed request line and headers.

    ``headers`` is keyed by lower-case name. ``size`` is the size of the head and ``length`` that of the body, in bytes.
    """

    method: str
    target: str
    headers: dict[str, str]
    size: int
    length: int
    keep: bool
    route: DataRoute | None = None  # None for a health check


def simple(data: bytes) -> Head | None:
    """Parse the request head at the start of ``data``. Returns None if it needs the full parser."""
    match = _HEAD.match(data, 0, MAX_HEAD)
    if match is None:
        return None
    method, route = _STARTS[match[1]]
    target, block = match[2].decode(), match[3].decode()
    found = _HEADER.findall(block)
    headers = {name.lower(): value.rstrip("\t ") for name, value in found}
    if len(headers) != len(found) or len(found) > MAX_HEADERS or len(target) > MAX_LINE:
        return None
    if "host" not in headers or not _NOT_SIMPLE.isdisjoint(headers):
        return None
    length = headers.get("content-length", "0")
    if not _LENGTH.fullmatch(length) or (length != "0" and method not in ("POST", "PUT")):
        return None
    connection = headers.get("connection", "keep-alive").lower()
    if connection not in ("keep-alive", "close"):
        return None
    return Head(method, target, headers, match.end(), int(length), connection == "keep-alive", route)


def make_handler(runtime: Runtime, operations: Operations) -> Callable[[Head, bytes, str, Connection], Response]:
    """Build the handler for simple requests, which takes the head, the body, the peer address and the connection."""
    # Imported late, because the worker loads this module before it monkey-patches the standard library.
    from werkzeug.http import parse_list_header

    from .readiness import live, ready
    from .request import Request

    trusted_proxies = runtime.settings.trusted_proxy_count

    def client(header: str, peer: str) -> str:
        """Like ProxyFix, take the X-Forwarded-For entry that the outermost trusted proxy appended."""
        values = [header] if header.replace(".", "").isalnum() else parse_list_header(header)
        return (values[-trusted_proxies] or peer) if len(values) >= trusted_proxies else peer

    def handle(head: Head, body: bytes, peer: str, connection: Connection) -> Response:
        route = head.route
        if route is None:
            return ready(runtime, head.headers["host"]) if head.target == HEALTH.path else live(runtime)
        forwarded = head.headers.get("x-forwarded-for")
        if forwarded is not None and trusted_proxies:
            peer = client(forwarded, peer)
        return operations.answer(
            Request(
                route,
                head.method,
                route.operations[head.method],
                raw_segments(head.target)[len(route.segments) :],
                peer,
                head.headers.get,
                head.length,
                lambda _size: body,
                head.target,
                connection,
            )
        )

    return handle
