"""Reads hand-edited text files, such as secrets, tokens and lists."""

from __future__ import annotations

import codecs
from pathlib import Path


def decode(raw: bytes) -> str:
    """Decode by the byte-order mark that Windows editors add, else as UTF-8, and strip surrounding whitespace.

    Raises UnicodeDecodeError, a ValueError.
    """
    marked = raw.startswith((codecs.BOM_UTF16_LE, codecs.BOM_UTF16_BE))
    return raw.decode("utf-16" if marked else "utf-8-sig").strip()


def read(path: Path) -> str:
    """Read a file and ``decode`` it. Raises OSError and UnicodeDecodeError."""
    return decode(path.read_bytes())
