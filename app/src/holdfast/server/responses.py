"""Converts operation results and errors to HTTP responses. Pure."""

from __future__ import annotations

import json
from base64 import b64encode
from dataclasses import dataclass
from typing import Any

from ..errors import NO_KEY, NotFound, NotText, PreconditionFailed, ServiceError, Unauthorized
from ..listing import Item, Listing

Headers = list[tuple[str, str]]
_json = json.JSONEncoder(separators=(",", ":")).encode
_RAW = (("Content-Type", "application/octet-stream"), ("X-Content-Type-Options", "nosniff"))
_LINEARIZABLE = {"staleness_ms": 0, "stale": False, "source": "majority"}
_FRESHNESS = {
    "source": "Holdfast-Source",
    "stale": "Holdfast-Stale",
    "staleness_ms": "Holdfast-Staleness-Ms",
    "read_your_writes": "Holdfast-Read-Your-Writes",
}


@dataclass(slots=True)
class Response:
    """An HTTP response. ``headers`` is complete except for Content-Length."""

    status: int
    headers: Headers
    body: bytes


@dataclass(slots=True)
class Found:
    """The result of a read. ``value`` None: there is no such key. ``freshness``: AP's staleness and session fields,
    empty in CP. ``headers``: the session's cookie, if it is renewed."""

    value: bytes | None
    version: str
    expires_ms: int | None
    freshness: dict[str, Any]
    headers: Headers


def as_json(mode: str, key: str, found: Found) -> Response:
    """Build the JSON response of /read. Raises NotFound, NotText."""
    if found.value is None:
        raise _not_found(found)
    try:
        text = found.value.decode()
    except UnicodeDecodeError:
        raise NotText("the value is not UTF-8 text: read it with GET /v1/kv/<key>") from None
    body = {"status": "SUCCESS", "mode": mode, "key": key, "value": text, "version": found.version}
    return json_response(200, body | (found.freshness or _LINEARIZABLE), [*default_headers(), *found.headers])


def as_bytes(found: Found, if_match: list[str] | None, if_none_match: list[str] | None) -> Response:
    """Build the response of GET /v1/kv/<key>, evaluating the conditional headers according to RFC 9110.

    Raises NotFound, PreconditionFailed.
    """
    headers = [(_FRESHNESS[name], _text(value)) for name, value in found.freshness.items() if value is not None]
    if found.value is None:
        missing = _not_found(found).because(NO_KEY)
        missing.headers = headers
        raise missing
    etag = f'"{found.version}"'
    if if_match is not None and {etag, "*"}.isdisjoint(if_match):
        raise PreconditionFailed("the key has another version")
    headers += [("ETag", etag), ("Cache-Control", "no-store"), *found.headers]
    if found.expires_ms is not None:
        headers.append(("Holdfast-Expires", str(found.expires_ms)))
    if if_none_match is not None and not {etag, f"W/{etag}", "*"}.isdisjoint(if_none_match):
        return Response(304, headers, b"")
    return Response(200, [*_RAW, *headers], found.value)


def page(mode: str, listed: Listing, freshness: dict[str, Any]) -> Response:
    body = {"status": "SUCCESS", "mode": mode, "items": [_item(item) for item in listed.items], "next": listed.next}
    return json_response(200, body | (freshness or _LINEARIZABLE), default_headers())


def _item(item: Item) -> dict[str, Any]:
    fields = {"key": item.key, "version": item.version, "expires": item.expires_ms}
    return fields if item.value is None else fields | {"value_base64": b64encode(item.value).decode()}


def _not_found(found: Found) -> NotFound:
    missing = NotFound("key not found")
    missing.details = found.freshness
    return missing


def _text(value: str | int) -> str:
    return str(value).lower() if isinstance(value, bool) else str(value)


def json_response(status: int, fields: dict[str, Any], headers: Headers) -> Response:
    return Response(status, headers, (_json(fields) + "\n").encode())


def default_headers() -> Headers:
    return [("Content-Type", "application/json"), ("Cache-Control", "no-store")]


def failure(mode: str, error: ServiceError) -> dict[str, Any]:
    """The JSON body of an error response."""
    return {"status": "FAILURE", "mode": mode, "error": {"code": error.code, "message": error.message}, **error.details}


def failed(mode: str, error: ServiceError) -> Response:
    """The complete HTTP response for an error."""
    headers = [*default_headers(), *error.headers]
    if error.retry_after is not None:
        headers.append(("Retry-After", str(error.retry_after)))
    if isinstance(error, Unauthorized):
        headers.append(("WWW-Authenticate", 'Bearer realm="holdfast"'))
    return json_response(error.status, failure(mode, error), headers)
