"""GET /health and /health/live, for the fast path and for Flask. Edges and name servers ask each second."""

from __future__ import annotations

import json
from collections.abc import Callable

from .operations import Answered
from .runtime import Runtime


def ready(runtime: Runtime) -> Answered:
    settings, reason = runtime.settings, runtime.not_ready()
    about = {"mode": settings.mode, "zone": settings.zone, "version": settings.version}
    if reason is None:
        return _answer(200, {"status": "READY", **about})
    return _answer(503, {"status": "NOT_READY", **about, "reason": reason}, ("Retry-After", "1"))


def live(_runtime: Runtime) -> Answered:
    return _answer(200, {"status": "LIVE"})


def _answer(status: int, fields: dict[str, str], *more: tuple[str, str]) -> Answered:
    headers = [("Content-Type", "application/json"), ("Cache-Control", "no-store"), *more]
    return Answered(status, headers, (json.dumps(fields, separators=(",", ":")) + "\n").encode())


ROUTES: dict[str, Callable[[Runtime], Answered]] = {"/health": ready, "/health/live": live}
