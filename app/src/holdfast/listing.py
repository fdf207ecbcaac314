"""One page of a prefix listing, in either mode."""

from __future__ import annotations

from dataclasses import dataclass

#: A page ends at PAGE_KEYS keys, or with the value that takes it to PAGE_BYTES.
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
