"""A request for stored data, as the fast path and Flask both hand it over."""

from __future__ import annotations

from collections.abc import Callable
from dataclasses import dataclass

from ..errors import BadRequest
from .connection import Connection


@dataclass(slots=True)
class Request:
    """``v1``: for /v1/kv or /v1/tfstate. ``segments``: the still-encoded path after that, /read or /write.

    ``address``: what the trusted proxies saw. ``length`` is the declared size of the body, None if it is chunked;
    ``body(n)`` reads at most n bytes of it. ``target``: as it was sent, with its query string. ``header`` takes a
    lower-case name. ``state_method``: the HTTP method for /v1/tfstate, otherwise empty.
    """

    operation: str
    v1: bool
    segments: list[str]
    address: str
    header: Callable[[str], str | None]
    length: int | None
    body: Callable[[int], bytes]
    target: str
    connection: Connection
    state_method: str = ""

    def receive(self, most: int) -> bytes:
        try:
            return self.body(most)
        except Exception as problem:  # whatever kind of error this server's reader has for broken chunks
            raise BadRequest("the body could not be read") from problem
