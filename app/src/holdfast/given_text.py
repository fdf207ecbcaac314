"""Text files that people write by hand: secrets, tokens, lists."""

from __future__ import annotations

import codecs
from pathlib import Path


def decode(raw: bytes) -> str:
    """As its byte-order mark says, which editors on Windows put first, else as UTF-8; without white space around it.

    Raises UnicodeDecodeError, a ValueError.
    """
    marked = raw.startswith((codecs.BOM_UTF16_LE, codecs.BOM_UTF16_BE))
    return raw.decode("utf-16" if marked else "utf-8-sig").strip()


def read(path: Path) -> str:
    """Raises OSError and UnicodeDecodeError."""
    return decode(path.read_bytes())
