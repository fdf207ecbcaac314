"""The request object that both the fast path and Flask pass to ``Operations``."""

from __future__ import annotations

from collections.abc import Callable
from dataclasses import dataclass

from ..errors import BadRequest
from .connection import Connection
from .routes import DataRoute


@dataclass(slots=True)
class Request:
    """A request for stored data.

    - ``segments``: the path segments after the route, still percent-encoded.
    - ``address``: the client address that the trusted proxies saw.
    - ``header(name)`` looks up a header by its lower-case name.
    - ``length``: the declared size of the body, or None if it is chunked.
    - ``body(n)`` reads at most n bytes of the body.
    - ``target``: the path and query string as they were sent.
    """

    route: DataRoute
    method: str
    operation: str
    segments: list[str]
    address: str
    header: Callable[[str], str | None]
    length: int | None
    body: Callable[[int], bytes]
    target: str
    connection: Connection

    def receive(self, most: int) -> bytes:
        try:
            return self.body(most)
        except Exception as problem:  # the exception type for a malformed chunk depends on the HTTP server
            raise BadRequest("the body could not be read") from problem
