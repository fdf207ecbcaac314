"""Parses the query strings and conditional headers of /v1/kv. Pure; bad input raises BadRequest with the cause.

Unlike /read and /write, no parameter is ignored: a misspelled ``ttl`` would store a key that never expires.
"""

from __future__ import annotations

import math
import re
from decimal import Decimal
from typing import NamedTuple

from ..cp.contract import Condition
from ..errors import BadRequest
from ..keys import check_key, percent_decode
from ..listing import PAGE_KEYS
from ..versions import TAG

MAX_TTL_SEC = 315_360_000
#: RFC 9110, section 8.8.3.
_ETAG = r'(?:W/)?"[!#-~\x80-\xff]*"'
ETAGS = rf"\*|{_ETAG}(?:[ \t]*,[ \t]*{_ETAG})*"
VERSION_ETAG = f'"{TAG.pattern}"'
_VERSION = re.compile(VERSION_ETAG)
_ETAGS, _ONE_ETAG = re.compile(ETAGS), re.compile(_ETAG)
_TTL = re.compile(r"[0-9]{1,9}(\.[0-9]{1,30})?")
_LIMIT = re.compile(r"[0-9]{1,3}")
_WAIT = re.compile(r'(?:^|,)[ \t]*wait[ \t]*=[ \t]*("?)([0-9]{1,18})\1[ \t]*(?:[,;]|$)', re.I)


class ListQuery(NamedTuple):
    """The parameters of a list request. ``after``: the last key of the previous page, or "" for the first page."""

    prefix: str
    after: str
    limit: int
    values: bool


def parameters(target: str, known: tuple[str, ...] = ()) -> dict[str, str]:
    """The decoded query parameters of a raw request target. Each must be ``known`` and appear once."""
    if "?" not in target and "#" not in target:
        return {}
    query = target.partition("?")[2]
    if "#" in target or (not query and "prefix" not in known):
        raise BadRequest("? or # would truncate the key; encode them as %3F and %23")
    found: dict[str, str] = {}
    for pair in filter(None, query.split("&")):
        name, equals, value = pair.partition("=")
        if name not in known:
            expected = f"this request takes {', '.join(known)}" if known else "this request takes none"
            raise BadRequest(f"unknown query parameter {name[:40]!r}: {expected} (encode a ? in a key as %3F)")
        if name in found:
            raise BadRequest(f"the query parameter {name} is repeated: give it once")
        if not equals:
            raise BadRequest(f"the query parameter {name} has no value: write {name}=...")
        found[name] = percent_decode(value.replace("+", " "), BadRequest, f"query parameter {name}")
    return found


def ttl_ms(text: str | None) -> int | None:
    if text is None:
        return None
    if _TTL.fullmatch(text) and 1 <= (milliseconds := Decimal(text) * 1000) <= MAX_TTL_SEC * 1000:
        return math.ceil(milliseconds)
    raise BadRequest(f"ttl is {text[:40]!r}: give seconds from 0.001 to {MAX_TTL_SEC}, or omit it for no expiry")


def listing(target: str) -> ListQuery:
    given = parameters(target, ("prefix", "after", "limit", "values"))
    prefix, after = (given.get(name, "") for name in ("prefix", "after"))
    if prefix:
        check_key(prefix, BadRequest, "prefix")
    if after and not check_key(after, BadRequest, "after").startswith(prefix):
        raise BadRequest("after does not start with prefix: give the previous page's `next`, with the same prefix")
    limit, values = given.get("limit", str(PAGE_KEYS)), given.get("values", "false")
    if not _LIMIT.fullmatch(limit) or not 1 <= int(limit) <= PAGE_KEYS:
        raise BadRequest(f"limit is {limit[:40]!r}: give a whole number from 1 to {PAGE_KEYS}")
    if values not in ("true", "false"):
        raise BadRequest(f"values is {values[:40]!r}: give true or false")
    return ListQuery(prefix, after, int(limit), values == "true")


def etags(name: str, text: str | None) -> list[str] | None:
    """The entity tags in the header ``name`` of a read, or ["*"]. None if there is no such header."""
    if text is None:
        return None
    if not _ETAGS.fullmatch(text):
        raise BadRequest(f'{name} is malformed: give * or an ETag with its double quotes, as in {name}: "<version>"')
    return _ONE_ETAG.findall(text) or ["*"]


def wait_seconds(prefer: str) -> int:
    """The wait that a Prefer header asks for, or 0. As RFC 7240 requires, anything else in it is ignored."""
    found = _WAIT.search(prefer)
    return int(found[2]) if found else 0


def condition(if_match: str | None, if_none_match: str | None) -> Condition:
    """Parse a write's If-Match or If-None-Match header into a Condition. Exactly one must be given."""
    if if_match is None:
        if if_none_match != "*":
            raise BadRequest("on a write, If-None-Match must be *; use If-Match to require a version")
        return Condition(False)
    if if_none_match is not None:
        raise BadRequest("a write takes If-Match or If-None-Match, not both")
    if if_match == "*":
        return Condition(True)
    if not _VERSION.fullmatch(if_match):
        raise BadRequest("If-Match is malformed: give * or one ETag of this key, with its double quotes and without W/")
    return Condition(True, if_match[1:-1])
