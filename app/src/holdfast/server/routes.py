"""Every route of `holdfast serve`. Flask, the fast path, /openapi.json and the edge's allowlist follow this table.

CONTRIBUTING.md has the steps for adding one.
"""

from __future__ import annotations

from collections.abc import Mapping
from dataclasses import dataclass, field
from functools import cached_property
from typing import Final, Literal

#: The role for a route that names none, including one that was added to Flask without this table.
DEFAULT_ROLE: Final = "admin"


@dataclass(frozen=True, eq=False)
class Route:
    """``path`` has OpenAPI's syntax. Without ``edge``, the route is reachable only on the zone's Docker network."""

    path: str
    edge: bool = field(default=False, kw_only=True)

    @cached_property
    def prefix(self) -> str:
        """The path up to its first parameter."""
        return self.path.partition("{")[0]

    @cached_property
    def exact(self) -> bool:
        return self.prefix == self.path


@dataclass(frozen=True, eq=False)
class ViewRoute(Route):
    """A route with a Flask view in api.py. It needs no token, and has no rate limit, only if ``role`` is None.

    The role ``admin`` also requires a token that is not limited to key prefixes.
    """

    summary: str
    method: str = "GET"
    role: Literal["read", "write", "admin"] | None = DEFAULT_ROLE


@dataclass(frozen=True, eq=False)
class DataRoute(Route):
    """A route to stored data, which ``Operations`` authenticates, serves and audits.

    ``operations`` gives the operation that each method counts as, for roles and metrics. ``fast``: use the fast path.
    """

    operations: Mapping[str, str]
    fast: bool = True

    @cached_property
    def segments(self) -> list[str]:
        """The segments before the key."""
        return self.prefix.strip("/").split("/")


_READING = {"GET": "read", "HEAD": "read"}
_WRITING = {"POST": "write", "DELETE": "delete"}

WRITE = DataRoute("/write/{key}", _WRITING, edge=True)
READ = DataRoute("/read/{key}", _READING, edge=True)
LIST = DataRoute("/v1/kv", {"GET": "list", "HEAD": "list"}, edge=True)
KV = DataRoute("/v1/kv/{key}", _READING | {"PUT": "write", "DELETE": "delete"}, edge=True)
TFSTATE = DataRoute(
    "/v1/tfstate/{key}",
    _READING | _WRITING | dict.fromkeys(("PUT", "PATCH", "LOCK", "UNLOCK"), "write"),
    fast=False,
    edge=True,
)
HEALTH = ViewRoute(
    "/health", "Readiness check: whether this instance can serve requests in its mode", role=None, edge=True
)
LIVE = ViewRoute("/health/live", "Liveness check", role=None, edge=True)
METRICS = ViewRoute("/metrics", "Prometheus metrics", role=None)
BREAKERS = ViewRoute(
    "/circuit-breaker", "Circuit breaker state per node: the worst across workers, and each worker's", role=None
)
FORCE_BREAKER = ViewRoute(
    "/circuit-breaker/{node}",
    "Temporarily override a circuit breaker in all workers of this instance (admin role)",
    method="POST",
)
OPENAPI = ViewRoute("/openapi.json", "This document", role="read", edge=True)

ALL = [route for route in list(globals().values()) if isinstance(route, Route)]
VIEWS = [route for route in ALL if isinstance(route, ViewRoute)]
#: In the order of matching: exact paths first.
DATA = sorted((route for route in ALL if isinstance(route, DataRoute)), key=lambda route: not route.exact)


def data_route(segments: list[str]) -> DataRoute | None:
    """The first data route that matches these raw path segments. A path that lacks only the key matches too."""
    for route in DATA:
        if route.segments == (segments if route.exact else segments[: len(route.segments)]):
            return route
    return None
