"""Interprets the service's responses for the probe's log. Pure."""

from __future__ import annotations

import json
from typing import Any

from .records import NOT_FOUND, OK, Layout


def parse(body: bytes) -> dict[str, Any]:
    """The body as a JSON object, or {} if it is not one."""
    try:
        parsed = json.loads(body.decode())
    except ValueError:
        return {}
    return parsed if isinstance(parsed, dict) else {}


def outcome(status: int, body: dict[str, Any]) -> str:
    """``ok``, the service's error code, or ``http_<status>`` if the response has no code."""
    if status == 200 and body.get("status") == "SUCCESS":
        return OK
    error = body.get("error")
    code = error.get("code") if isinstance(error, dict) else None
    return code if isinstance(code, str) and status >= 400 else f"http_{status}"


def seen_fields(layout: Layout, key: str, writer: str, result: str, body: dict[str, Any]) -> dict[str, Any]:
    """Log fields for a read: the write it saw, its staleness and its session status.

    Empty unless the read returned a value or not_found.
    """
    if result not in (OK, NOT_FOUND):
        return {}
    staleness = body.get("staleness_ms")
    freshness = {
        "stale": bool(body.get("stale")),
        "staleness_ms": staleness if isinstance(staleness, (int, float)) else None,
        "read_your_writes": body.get("read_your_writes"),
    }
    if result == NOT_FOUND:
        return {"seen": layout.seen(key, writer, None), **freshness}
    return {
        "seen": layout.seen(key, writer, text(body.get("value")) or ""),
        "version": text(body.get("version")),
        **freshness,
    }


def text(value: Any) -> str | None:
    return value if isinstance(value, str) else None
