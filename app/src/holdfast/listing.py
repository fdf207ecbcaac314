"""One page of a prefix listing, in either mode."""

from __future__ import annotations

from dataclasses import dataclass

#: A page ends after PAGE_KEYS keys, or as soon as its values total at least PAGE_BYTES.
PAGE_KEYS, PAGE_BYTES = 200, 1024 * 1024


@dataclass(frozen=True, slots=True)
class Item:
    """One listed key. ``expires_ms`` is None for no expiry; ``value`` is None unless values were requested."""

    key: str
    version: str
    expires_ms: int | None
    value: bytes | None


@dataclass(frozen=True, slots=True)
class Listing:
    """One page of a listing.

    ``next`` is the last key examined, or None on the last page. An empty page is not necessarily the last.
    """

    items: list[Item]
    next: str | None


def bounds(prefix: str, after: str) -> tuple[bytes, bytes]:
    """Return the ZRANGE BYLEX bounds for the keys that start with ``prefix`` and sort after ``after``.

    The upper bound ends in 0xff, a byte that UTF-8 never contains.
    """
    start = f"({after}" if after >= prefix else f"[{prefix}"
    return start.encode(), b"(" + prefix.encode() + b"\xff"
