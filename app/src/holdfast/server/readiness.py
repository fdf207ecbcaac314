"""GET /health and /health/live, for the fast path and for Flask. Edges and name servers poll every second."""

from __future__ import annotations

from typing import Any

from ..errors import STORE_FULL
from .responses import Response, default_headers, json_response
from .runtime import Runtime

#: The Host header of an edge's check for the other mode. Edges up to 0.4.0 accept a ready instance of either mode.
_MISDIRECTED_HOST = {"cp": "ap.edge", "ap": "cp.edge"}


def ready(runtime: Runtime, host: str | None) -> Response:
    settings = runtime.settings
    reason = "wrong_mode" if host == _MISDIRECTED_HOST[settings.mode] else runtime.not_ready()
    about: dict[str, Any] = {"mode": settings.mode, "zone": settings.zone, "version": settings.version}
    about |= settings.formats
    # A full store stays ready: edges must go on sending it reads, and the deletes that make room.
    if full := runtime.nodes.short_of_memory():
        about["full_nodes"] = full
        if runtime.lacks_room(full):
            about["warning"] = STORE_FULL
    # A slow instance stays ready too. Only an edge can tell whether another zone is faster.
    headers = [*default_headers(), ("Server-Timing", f"nodes;dur={1000 * runtime.node_latency_sec():.0f}")]
    if reason is None:
        return json_response(200, {"status": "READY", **about}, headers)
    return json_response(503, {"status": "NOT_READY", **about, "reason": reason}, [*headers, ("Retry-After", "1")])


def live(runtime: Runtime) -> Response:
    return json_response(200, {"status": "LIVE", **runtime.settings.formats}, default_headers())
