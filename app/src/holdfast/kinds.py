"""The stored field ``k`` of both modes: a letter for value or tombstone, and in data format 2 optional attributes.

    v
    v e=1767225600000
    d l=<version>,<version>

``e`` is the expiry deadline in milliseconds since the Unix epoch. ``l`` is the lineage of a CP register: its latest
versions, newest first (cp/ballot.py). Without attributes the field is the same as in format 1.

Only this module and nodes/lua/_kind.lua look inside the field. Everything else copies it unchanged.
"""

from __future__ import annotations

import re
from functools import lru_cache
from typing import NamedTuple

from .versions import TOMBSTONE, VALUE

#: The suffix of a lineage entry that is a lower bound, not a version: any earlier versions were garbage-collected or
#: never existed.
BOUND = "+"
_KIND = re.compile(rf"([{VALUE}{TOMBSTONE}])(?: e=([0-9]+))?(?: l=([0-9a-f.,{BOUND}]+))?")
_VALUE, _TOMBSTONE = (VALUE, VALUE.encode()), (TOMBSTONE, TOMBSTONE.encode())


class Kind(NamedTuple):
    """A parsed ``k`` field. ``str`` gives the stored form. ``expires_ms`` is None for no expiry."""

    letter: str
    expires_ms: int | None = None
    lineage: tuple[str, ...] = ()

    def __str__(self) -> str:
        expiry = f" e={self.expires_ms}" if self.expires_ms else ""
        return self.letter + expiry + (f" l={','.join(self.lineage)}" if self.lineage else "")

    def expired(self, now_ms: int) -> bool:
        return self.expires_ms is not None and self.expires_ms <= now_ms

    def version(self, tag: str) -> str:
        """Return the client-visible version of a CP register that is stored under ``tag``.

        A ballot (cp/ballot.py) can store the same value under a new tag; its version stays the same.
        """
        return self.lineage[0] if self.lineage and not self.lineage[0].endswith(BOUND) else tag


@lru_cache(maxsize=256)  # a conditional write parses the same field several times
def parse(stored: str | bytes) -> Kind:
    """Parse a ``k`` field. Raises ValueError if it is malformed."""
    match = _KIND.fullmatch(stored if isinstance(stored, str) else stored.decode())
    if match is None:
        raise ValueError(f"not a kind: {stored!r}")
    return Kind(match[1], int(match[2]) if match[2] else None, tuple(match[3].split(",")) if match[3] else ())


def is_value(stored: str | bytes) -> bool:
    """Whether the field marks a value, even an expired one. False for an empty field."""
    return stored[:1] in _VALUE


def is_tombstone(stored: str | bytes) -> bool:
    return stored[:1] in _TOMBSTONE


def parse_leniently(stored: str | bytes) -> Kind:
    """Like ``parse``, but return ``Kind("")`` for an empty or damaged field. For tools that inspect data."""
    try:
        return parse(stored)
    except ValueError:
        return Kind("")


def is_gone(stored: str | bytes, now_ms: int) -> bool:
    """Whether the field marks a tombstone, or a value that has expired by ``now_ms``."""
    return is_tombstone(stored) or parse_leniently(stored).expired(now_ms)
