"""Reads and discards request bodies with fewer copies than gunicorn, so that refusing an upload is cheap.

gunicorn reads up to 1 MiB ahead, and copies that buffer for each part that it returns. It discards 1 KiB at a time,
which costs several times as much as storing the value.
"""

from __future__ import annotations

from typing import Any

import gevent
from gunicorn.http.body import LengthReader

#: Python allocates this much for every read. From 128 KiB on, malloc would map and unmap memory each time.
PART_BYTES = 120 * 1024
#: How long the rest of a rejected upload may take if its connection is to be kept.
DISCARD_SEC = 1.0


class SizedBody:
    """A body with a Content-Length. ``source`` is gunicorn's Unreader, which keeps any bytes that follow the body."""

    #: Set by gunicorn on a body with malformed chunks.
    failed = False

    def __init__(self, source: Any, length: int) -> None:
        self._source, self._left = source, length

    def read(self, size: int = -1) -> bytes:
        """Return ``size`` bytes, or fewer if the body or the connection ends first."""
        parts, missing = [], self._left if size < 0 else min(size, self._left)
        while missing and (part := self._source.read(read_ahead=min(missing, PART_BYTES))):
            if len(part) > missing:
                self._source.unread(part[missing:])
                part = part[:missing]
            parts.append(part)
            missing -= len(part)
            self._left -= len(part)
        return b"".join(parts)


def unbuffered(body: Any) -> Any:
    """Return the replacement for one of gunicorn's bodies that has not been read from. A chunked one stays."""
    reader = body.reader
    return SizedBody(reader.unreader, reader.length) if isinstance(reader, LengthReader) else body


def discard(body: Any, most: int) -> bool:
    """Skip the rest of a body. Returns False if it is malformed, or takes ``most`` bytes or DISCARD_SEC."""
    with gevent.Timeout(DISCARD_SEC, False):
        while most > 0 and not body.failed:
            if not (size := len(body.read(min(most, PART_BYTES)))):
                return True
            most -= size
    return False
