"""A page of a listing by prefix, on either face."""

from __future__ import annotations

from dataclasses import dataclass

#: A page holds at most so many keys, and ends with the value that brings it to so many bytes.
PAGE_KEYS, PAGE_BYTES = 200, 1024 * 1024


@dataclass(frozen=True, slots=True)
class Item:
    """``expires_ms`` is None for no expiry; ``value`` is None unless values were requested."""

    key: str
    version: str
    expires_ms: int | None
    value: bytes | None


@dataclass(frozen=True, slots=True)
class Listing:
    """``next``: the last key examined, or None at the end. A page without items is not the end."""

    items: list[Item]
    next: str | None


def bounds(prefix: str, after: str) -> tuple[bytes, bytes]:
    """The range of ZRANGE BYLEX for the keys with ``prefix`` that follow ``after``. UTF-8 never contains 0xff."""
    start = f"({after}" if after >= prefix else f"[{prefix}"
    return start.encode(), b"(" + prefix.encode() + b"\xff"
