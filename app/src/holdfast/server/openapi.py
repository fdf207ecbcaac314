"""Builds the document for GET /openapi.json. A test checks that it matches the routes and the error table."""

from __future__ import annotations

import re
from typing import Any

from .. import __version__
from ..errors import ALL_ERRORS, REASONS, STORE_FULL
from ..listing import PAGE_KEYS
from ..tfstate.record import LOCK_FIELDS
from . import routes
from .kv_syntax import ETAGS, MAX_TTL_SEC, VERSION_ETAG
from .waiters import MAX_WAIT_SEC

_KEY = {
    "name": "key",
    "in": "path",
    "required": True,
    "schema": {"type": "string", "minLength": 1, "maxLength": 512, "pattern": "^[^\\u0000-\\u001f\\u007f-\\u009f]+$"},
    "description": "1 to 512 bytes of UTF-8 without control characters; encode a slash as %2F",
}
_SESSION = {
    "name": "X-Session-Token",
    "in": "header",
    "required": False,
    "schema": {"type": "string"},
    "description": "AP mode: the session token returned by an earlier write, for read-your-writes",
}
_COOKIE = {
    "name": "HOLDFAST_SESSION",
    "in": "cookie",
    "required": False,
    "schema": {"type": "string"},
    "description": "AP mode: the session cookie set by an earlier write; ignored if X-Session-Token is sent",
}
#: Both modes in either document, because applications use one generated client for both ports.
_MODE = {"type": "string", "enum": ["cp", "ap"]}
_UNCONDITIONAL = (
    "Unconditional, and removes any expiry; see /v1/kv. A request with a condition (If-Match, "
    "If-None-Match, ?cas=), a TTL (?ttl=) or a value in the query string is rejected with 400 bad_request and "
    "changes nothing, as is a delete with a body. Other query parameters, such as cache busters, are ignored."
)


def _object(properties: dict[str, Any], required: list[str] | None = None) -> dict[str, Any]:
    return {"type": "object", "properties": properties, "required": required or list(properties)}


def _content(schema: str) -> dict[str, Any]:
    return {"application/json": {"schema": {"$ref": f"#/components/schemas/{schema}"}}}


def _errors(*codes: str) -> dict[str, Any]:
    by_status: dict[int, list[str]] = {}
    for error in ALL_ERRORS:
        if error.code in codes:
            by_status.setdefault(error.status, []).append(error.code)
    by_code = {}
    for status, names in by_status.items():
        response: dict[str, Any] = {"description": ", ".join(names), "content": _content("Failure")}
        if status in (429, 503):
            header = {"schema": {"type": "integer"}, "description": "seconds", "required": True}
            response["headers"] = {"Retry-After": header}
        by_code[str(status)] = response
    return by_code


def _optional(place: str, name: str, schema: dict[str, Any], description: str) -> dict[str, Any]:
    return {"name": name, "in": place, "required": False, "schema": schema, "description": description}


def _matching(pattern: str) -> dict[str, Any]:
    return {"type": "string", "pattern": f"^(?:{pattern})$", "examples": ["*"]}


def _kv_paths(mode: str, common: tuple[str, ...], data_format: int) -> dict[str, Any]:
    """The paths of /v1/kv, omitting features that this mode or data format does not support."""
    text, number, flag = {"type": "string"}, {"type": "integer"}, {"type": "boolean"}
    key = _KEY | {
        "description": "1 to 512 bytes of UTF-8 without control characters; may contain slashes. Repeat it, "
        "percent-encoded, in the header Holdfast-Key to get bad_key if a proxy changes the path"
    }
    keyed = [key, _SESSION, _COOKIE] if mode == "ap" else [key]
    etag = {"ETag": {"schema": text, "required": True, "description": "the version, in double quotes"}}
    headers: dict[str, Any] = etag | {
        "Holdfast-Expires": {"schema": number, "description": "the deadline in Unix milliseconds"}
    }
    if mode == "ap":
        about = {"Source": text, "Stale": flag, "Staleness-Ms": number, "Read-Your-Writes": flag}
        headers |= {f"Holdfast-{name}": {"schema": schema} for name, schema in about.items()}
    raw = {"application/octet-stream": {"schema": {"type": "string", "format": "binary"}}}
    reading = [
        *keyed,
        _optional("header", "If-None-Match", _matching(ETAGS), "answer 304 if the key has one of these ETags"),
        _optional("header", "If-Match", _matching(ETAGS), "answer 412 unless the key has one of these ETags"),
    ]
    if mode == "cp":
        wait = f"wait=SECONDS holds back a 304, or a 404 without If-None-Match, for at most {MAX_WAIT_SEC} seconds"
        reading.append(_optional("header", "Prefer", text, wait))
        headers |= {"Preference-Applied": {"schema": text, "description": "present if the request was held"}}
        headers |= {"Retry-After": {"schema": text, "description": "the advised seconds until the next long poll"}}
    read = {
        "200": {"description": "the value", "headers": headers, "content": raw},
        "304": {"description": "not modified", "headers": headers},
        **_errors(*common, "precondition_failed"),
    }
    without_bodies = {
        status: {k: v for k, v in response.items() if k != "content"} for status, response in read.items()
    }
    conditions = [
        _optional("header", "If-Match", _matching(rf"\*|{VERSION_ETAG}"), "only if the key exists, at this version"),
        _optional("header", "If-None-Match", {"enum": ["*"]}, "only if the key is absent; not with If-Match"),
    ]
    writing = [*keyed, *conditions] if mode == "cp" and data_format > 1 else keyed
    seconds = {"type": "number", "minimum": 0.001, "maximum": MAX_TTL_SEC}
    ttl = _optional("query", "ttl", seconds, "seconds until the key expires; without it, any expiry is removed")
    refused = _errors(*common, "outcome_unknown", "too_large", "not_supported", "precondition_failed")
    cursor = {"type": "string", "maxLength": 512, "pattern": "^[^\\u0000-\\u001f\\u007f-\\u009f]*$"}
    listing = [
        _optional("query", "prefix", cursor, "only keys that start with this"),
        _optional("query", "after", cursor, "`next` of the previous page; must start with the prefix"),
        _optional("query", "limit", number | {"minimum": 1, "maximum": PAGE_KEYS}, "the most keys in the page"),
        _optional("query", "values", flag, "include the values"),
    ]

    def operation(summary: str, parameters: list[Any], responses: dict[str, Any]) -> dict[str, Any]:
        return {"summary": summary, "security": [{"bearer": []}], "parameters": parameters, "responses": responses}

    stored = {"200": {"description": "done", "headers": etag, "content": _content("Stored")}, **refused}
    put = operation("Store the request body", [*writing, ttl] if data_format > 1 else writing, stored)
    body = raw if data_format > 1 else {"text/plain": {"schema": text}}
    deleted = {"200": {"description": "done", "content": _content("Written")}, **refused}
    paths = {
        routes.KV.path: {
            "get": operation("Read a value as bytes", reading, read),
            "head": operation("Read a key's version and deadline", reading, without_bodies),
            "put": put | {"requestBody": {"required": False, "content": body}},
            "delete": operation("Delete a key", writing, deleted),
        }
    }
    if data_format > 1:
        page = {"200": {"description": "one page; the last has next: null", "content": _content("Page")}}
        paths[routes.LIST.path] = {"get": operation("List keys in byte order", listing, page | _errors(*common))}
    return paths


def _tfstate_paths(common: tuple[str, ...]) -> dict[str, Any]:
    """Describe /v1/tfstate. OpenAPI 3.1 has no LOCK or UNLOCK, so those methods are extensions."""
    text = {"type": "string"}
    # Declare no property: a generated client would keep only those, and save the state without the rest.
    state = {"application/json": {"schema": {"type": "object", "additionalProperties": True}}}
    lock = {"application/json": {"schema": _object(dict.fromkeys(LOCK_FIELDS, text), ["ID"])}}
    done = {"application/json": {"schema": _object({"status": {"const": "SUCCESS"}, "mode": text, "key": text})}}
    checksum = _optional("header", "Content-MD5", text, "the body's MD5 digest in base64")
    holder = _optional("query", "ID", text, "the lock's ID; omit it only if the state is not locked")

    def operation(summary: str, parameters: list[Any], content: dict[str, Any], *codes: str) -> dict[str, Any]:
        errors = _errors(*common, "bad_value", "too_large", *codes)
        return {
            "summary": summary,
            "security": [{"bearer": []}, {"basic": []}],
            "parameters": [_KEY, *parameters],
            "responses": {"200": {"description": "done", "content": content}, **errors},
        }

    def write(summary: str, parameters: list[Any], refusal: str, **body: Any) -> dict[str, Any]:
        return operation(summary, parameters, done, refusal, "outcome_unknown") | (
            {"requestBody": body} if body else {}
        )

    save = write("Save a whole state", [holder, checksum], "conflict", content=state, required=True)
    operations = {
        "get": operation("Read an OpenTofu or Terraform state", [], state),
        **dict.fromkeys(("post", "put", "patch"), save),
        "delete": write("Delete a state that is not locked", [], "conflict"),
        "x-lock": write("LOCK: a 423 has the holder's fields", [checksum], "locked", content=lock, required=True),
        "x-unlock": write("UNLOCK: without a body, remove any lock", [checksum], "conflict", content=lock),
    }
    return {routes.TFSTATE.path: operations}


def _view_paths() -> dict[str, Any]:
    """Describe the routes that have a view. One that is not listed here takes no body and returns a JSON object."""
    text = {"type": "string"}
    plain = {"200": {"description": "ok", "content": {"application/json": {"schema": {"type": "object"}}}}}
    bodies = {routes.FORCE_BREAKER: "Force"}
    responses: dict[routes.ViewRoute, dict[str, Any]] = {
        routes.HEALTH: {
            "200": {"description": "ready (even if the store is full)", "content": _content("Ready")},
            "503": {"description": "not ready; see `reason`", "content": _content("NotReady")},
        },
        routes.METRICS: {"200": {"description": "metrics", "content": {"text/plain": {"schema": text}}}},
        routes.BREAKERS: {"200": {"description": "ok", "content": _content("Breakers")}},
        routes.FORCE_BREAKER: {
            "200": {"description": "the breaker's new state", "content": _content("Breaker")},
            **_errors("bad_request", "not_found", "too_large", "internal"),
        },
    }
    paths: dict[str, Any] = {}
    for route in routes.VIEWS:
        operation: dict[str, Any] = {"summary": route.summary, "responses": dict(responses.get(route, plain))}
        if not route.edge:
            operation["description"] = "Served only on the zone's Docker network. The edge answers 404."
        if route.role is not None:
            operation["security"] = [{"bearer": []}]
            operation["responses"] |= _errors("unauthorized", "forbidden", "rate_limited")
        if names := re.findall(r"\{(\w+)\}", route.path):
            operation["parameters"] = [{"name": name, "in": "path", "required": True, "schema": text} for name in names]
        if route in bodies:
            operation["requestBody"] = {"required": True, "content": _content(bodies[route])}
        paths.setdefault(route.path, {})[route.method.lower()] = operation
    return paths


def document(mode: str, data_format: int, tfstate: bool = False) -> dict[str, Any]:
    down = ("unavailable", "fenced", *(("no_quorum",) if mode == "cp" else ()))
    common = ("bad_key", "bad_request", "unauthorized", "forbidden", "rate_limited", "not_found", "internal", *down)
    writing = (*common, "outcome_unknown", "bad_value", "too_large")
    secured: list[dict[str, list[str]]] = [{"bearer": []}]
    session = [_SESSION, _COOKIE] if mode == "ap" else []

    def write(summary: str, parameters: list[Any]) -> dict[str, Any]:
        return {
            "summary": summary,
            "description": _UNCONDITIONAL,
            "security": secured,
            "parameters": [*parameters, *session],
            "responses": {"200": {"description": "done", "content": _content("Written")}, **_errors(*writing)},
        }

    value = {"name": "value", "in": "path", "required": True, "schema": {"type": "string", "minLength": 1}}
    body = {
        "required": False,
        "description": "The value; an empty body stores an empty value",
        "content": {"text/plain": {"schema": {"type": "string"}}},
    }
    read = {
        "summary": "Read a key",
        "security": secured,
        "parameters": [_KEY, *session],
        "responses": {
            "200": {"description": "the value", "content": _content("Value")},
            **_errors(*common, "not_text"),
        },
    }
    return {
        "openapi": "3.1.0",
        "info": {"title": f"Holdfast ({mode.upper()})", "version": __version__},
        "paths": {
            routes.WRITE.path + "/{value}": {"post": write("Write a short value given in the path", [_KEY, value])},
            routes.WRITE.path: {
                "post": {**write("Write the request body (UTF-8 text) as the value", [_KEY]), "requestBody": body},
                "delete": write("Delete a key", [_KEY]),
            },
            routes.READ.path: {"get": read},
            **_kv_paths(mode, common, data_format),
            **(_tfstate_paths(common) if tfstate and mode == "cp" and data_format > 1 else {}),
            **_view_paths(),
        },
        "components": {
            "securitySchemes": {
                "bearer": {"type": "http", "scheme": "bearer"},
                "basic": {"type": "http", "scheme": "basic", "description": "/v1/tfstate only: the token as password"},
            },
            "schemas": _schemas(mode),
        },
    }


def _breaker_schemas() -> dict[str, Any]:
    text, none = {"type": "string"}, {"type": ["string", "null"]}
    count = {"type": "integer"}
    own = {
        "state": {"enum": ["CLOSED", "HALF_OPEN", "OPEN"]},
        "last_failure": none,
        "reasons": {"type": "object", "additionalProperties": count},
        "since": text,
        "next_probe": none,
        "window": _object({"calls": count, "failures": count}),
    }
    forced = _object({"state": {"enum": ["OPEN", "CLOSED"]}, "until": text}) | {"type": ["object", "null"]}
    workers = {"type": "array", "items": _object({"pid": count, **own})}
    node = {**own, "guard": text, "forced": forced, "workers": workers}
    about = {"mode": _MODE, "zone": text}
    seconds = {"type": "integer", "minimum": 1, "maximum": 3600, "description": "required unless state is AUTO"}
    force = _object({"state": {"enum": ["OPEN", "CLOSED", "AUTO"]}, "seconds": seconds}, ["state"])
    nodes = {"type": "object", "additionalProperties": _object(node)}
    return {
        "Breakers": _object({**about, "nodes": nodes}),
        "Breaker": _object({**about, "node": text, **node}),
        "Force": {**force, "additionalProperties": False},
    }


def _schemas(mode: str) -> dict[str, Any]:
    text, flag = {"type": "string"}, {"type": "boolean"}
    staleness = {"staleness_ms": {"type": ["integer", "null"]}, "stale": flag, "source": text}
    head = {"mode": _MODE, "key": text, "version": text}
    value = _object(
        {
            "status": {"const": "SUCCESS"},
            **head,
            "value": text,
            **staleness,
        }
    )
    if mode == "ap":
        value["properties"]["read_your_writes"] = flag
    codes = [e.code for e in ALL_ERRORS]
    failure = _object(
        {
            "status": {"const": "FAILURE"},
            "mode": _MODE,
            "error": _object({"code": {"enum": codes}, "message": text}),
        }
    )
    failure["properties"]["reason"] = {"enum": list(REASONS)}
    limit = _object({"requests": {"type": "integer"}, "seconds": {"type": "integer"}})
    failure["properties"]["limits"] = {"type": "array", "items": limit, "description": "with rate_limited"}
    about = {"mode": _MODE, "zone": text, "version": text}
    about |= {"data_format": {"type": "integer"}, "max_data_format": {"type": "integer"}}
    ready = _object({"status": {"const": "READY"}, **about})
    ready["properties"] |= {"full_nodes": {"type": "array", "items": text}, "warning": {"enum": [STORE_FULL]}}
    if mode == "ap":
        failure["properties"] |= {"read_your_writes": flag, **staleness}
    written = {"status": {"const": "SUCCESS"}, **head, "acks": {"type": "array", "items": text}}
    expires = {"expires": {"type": ["integer", "null"], "description": "the deadline in Unix milliseconds"}}
    item = _object({"key": text, "version": text, **expires})
    item["properties"]["value_base64"] = {"type": "string", "contentEncoding": "base64"}
    page = {"items": {"type": "array", "items": item}, "next": {"type": ["string", "null"]}}
    return {
        "Written": _object(written),
        "Stored": _object(written | expires),
        "Page": _object({"status": {"const": "SUCCESS"}, "mode": _MODE, **page, **staleness}),
        "Value": value,
        "Failure": failure,
        **_breaker_schemas(),
        "Ready": ready,
        "NotReady": _object(
            {
                "status": {"const": "NOT_READY"},
                **about,
                "reason": {
                    "enum": [
                        "draining",
                        "wrong_mode",
                        "log_blocked",
                        "fenced",
                        "two_regions",
                        "standby",
                        "unconfirmed",
                        "no_lease",
                        "other_nodes",
                        "no_quorum",
                        "unavailable",
                    ]
                },
            }
        ),
    }
