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
from typing import NamedTuple

from .versions import TOMBSTONE, VALUE

#: Ends a lineage entry that is not a version but a bound: whatever came before was collected, or never existed.
BOUND = "+"
_KIND = re.compile(rf"([{VALUE}{TOMBSTONE}])(?: e=([0-9]+))?(?: l=([0-9a-f.,{BOUND}]+))?")
_VALUE, _TOMBSTONE = (VALUE, VALUE.encode()), (TOMBSTONE, TOMBSTONE.encode())


class Kind(NamedTuple):
    """``str`` gives the stored form. ``expires_ms`` is None for no expiry."""

    letter: str
    expires_ms: int | None = None
    lineage: tuple[str, ...] = ()

    def __str__(self) -> str:
        expiry = f" e={self.expires_ms}" if self.expires_ms else ""
        return self.letter + expiry + (f" l={','.join(self.lineage)}" if self.lineage else "")

    def expired(self, now_ms: int) -> bool:
        return self.expires_ms is not None and self.expires_ms <= now_ms

    def version(self, tag: str) -> str:
        """The version that clients see of a register stored under ``tag``. A ballot changes the tag, but not this."""
        return self.lineage[0] if self.lineage and not self.lineage[0].endswith(BOUND) else tag


_PLAIN = {form: Kind(forms[0]) for forms in (_VALUE, _TOMBSTONE) for form in forms}


def parse(stored: str | bytes) -> Kind:
    """Raises ValueError unless ``stored`` is a kind."""
    if plain := _PLAIN.get(stored):
        return plain
    match = _KIND.fullmatch(stored if isinstance(stored, str) else stored.decode())
    if match is None:
        raise ValueError(f"not a kind: {stored!r}")
    return Kind(match[1], int(match[2]) if match[2] else None, tuple(match[3].split(",")) if match[3] else ())


def is_value(stored: str | bytes) -> bool:
    """True for an expired value too. False for an empty field."""
    return stored[:1] in _VALUE


def is_tombstone(stored: str | bytes) -> bool:
    return stored[:1] in _TOMBSTONE


def parse_leniently(stored: str | bytes) -> Kind:
    """For the tools that inspect data: an empty or damaged field gives a kind without a letter."""
    try:
        return parse(stored)
    except ValueError:
        return Kind("")


def is_gone(stored: str | bytes, now_ms: int) -> bool:
    """A tombstone, or a value that has expired by then."""
    return is_tombstone(stored) or parse_leniently(stored).expired(now_ms)
