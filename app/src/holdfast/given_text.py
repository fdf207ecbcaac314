"""Text that comes from people: files written by hand (secrets, tokens, lists), and clients' keys."""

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


def printable(text: str) -> str:
    """For a terminal: invisible characters become Python escapes, and a backslash is doubled.

    Two different texts never look the same because of an escape, and Ansible decodes the result in ``-e 'key="..."'``.
    """
    return "".join(
        char if char.isprintable() and char != "\\" else char.encode("unicode_escape").decode() for char in text
    )
