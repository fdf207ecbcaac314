"""Rejects writes with unsupported options: a condition, an expiry, or a value in a place that is not read. Pure.

Ignoring one would acknowledge something that the client did not mean, such as a lock taken twice. Other headers and
query parameters are ignored, because clients and proxies add cache busters and tracing ids of their own.
"""

from __future__ import annotations

import re
from collections.abc import Callable
from urllib.parse import unquote_plus

from ..errors import BadRequest

_CONDITION = "for a conditional write, send If-Match or If-None-Match to /v1/kv/<key>"
_EXPIRY = "for a key that expires, use PUT /v1/kv/<key>?ttl=<seconds>"
_VALUE = "send the whole value as the body, uncompressed"
_METHOD = "use the real HTTP method, on one key"

_HEADERS = {
    **dict.fromkeys(("if-unmodified-since", "if"), _CONDITION),
    **dict.fromkeys(("ttl", "x-ttl", "x-expires", "x-expires-in", "x-delete-after", "x-delete-at"), _EXPIRY),
    **dict.fromkeys(("content-range", "content-encoding"), _VALUE),
    **dict.fromkeys(("x-http-method-override", "x-http-method", "x-method-override"), _METHOD),
}
#: Parameter names used by Redis, etcd, Consul and similar stores, in lower case and without punctuation.
_PARAMETERS = {
    _CONDITION: re.compile(
        r"(if|onlyif|unless|prev|expected|cond|compare).*|cas|(set)?nx|xx|acquire|release|lock|etag|match|version"
        r"|rev(ision)?|index|(no)?overwrite|(not)?exists|create(only)?"
    ),
    _EXPIRY: re.compile(r"(ttl|expir|lease).*|.*ttl|[ep]x(at)?|exp|maxage"),
    _VALUE: re.compile(r"val(ue)?|data|body|append|incr(by)?|decr(by)?"),
    _METHOD: re.compile(r"method|recurse|recursive|prefix|dryrun"),
}
_CACHE_BUSTER = re.compile(r"|t|ts|time|timestamp|cb|r|rnd|rand|random|nonce|(no|prevent)?cache(bust|buster)?|bust")


def refuse_headers(header: Callable[[str], str | None]) -> None:
    """Raises BadRequest for a header that no route supports."""
    for name, reason in _HEADERS.items():
        if (value := header(name)) is not None and (name, value.lower()) != ("content-encoding", "identity"):
            raise BadRequest(f"nothing was written: the header {name} is not supported; {reason}")


def refuse_unsupported(target: str, header: Callable[[str], str | None], in_path: bool, empty: bool) -> None:
    """Raise BadRequest if a /write request has an unsupported option.

    ``in_path``: the value is in the path. ``empty``: the value is empty.
    """
    if header("if-match") is not None or header("if-none-match") is not None:
        raise BadRequest(f"nothing was written: /write is unconditional; {_CONDITION}")
    refuse_headers(header)
    if "#" in target or (in_path and target.endswith("?")):
        raise _cut_short()
    for parameter in filter(None, re.split("[&;]", target.partition("?")[2])) if "?" in target else ():
        _check_parameter(parameter, empty)


def _check_parameter(parameter: str, empty: bool) -> None:
    raw, equals, _value = parameter.partition("=")
    name = re.sub(r"[\W_]", "", unquote_plus(raw).lower())
    if _CACHE_BUSTER.fullmatch(name):
        return
    for reason, names in _PARAMETERS.items():
        if names.fullmatch(name):
            raise BadRequest(f"nothing was written: the query parameter {raw[:40]!r} is not supported; {reason}")
    # A bare word is probably the rest of a key or value after an unescaped "?"; a number or id is a cache buster.
    if not equals and not re.search("[0-9]", name):
        raise _cut_short()
    if equals and empty:
        raise BadRequest(f"nothing was written: empty value, but query parameter {raw[:40]!r} is set; {_VALUE}")


def _cut_short() -> BadRequest:
    return BadRequest("nothing was written: ? or # would truncate the key or value; encode them as %3F and %23")
