"""Searches the backed-up AOF for keys that were garbage-collected between a census and a restore point.

A key that was live at the census can be rewritten and collected within the hour (nodes/horizon.py). The restored data
keeps no trace of it, but the AOF has the scripts' effects: the HSET of a tombstone or expiring value, then an HDEL.
"""

from __future__ import annotations

from collections.abc import Iterator, Sequence
from pathlib import Path

from .. import kinds
from . import aof_files
from . import sets as backup_sets
from .census import PREFIXES, Census, Row
from .plan import Plan, leading_to
from .sets import Set

_VERSION_FIELDS = {prefix: field.encode() for prefix, field in PREFIXES}


class History:
    """The backed-up writes between a census and a restore point.

    Only writes after the last gap in the backups count, because a key may have been created again during the gap.
    """

    def __init__(self, store: Path, sets: Sequence[Set], plan: Plan, census: Census) -> None:
        self._files, self._parts = store / "files", leading_to(sets, plan)
        self._before_census = {piece.path for backup in sets if backup.moment < census.began for piece in backup.pieces}
        at_census = next(backup.listing[2] for backup in sets if Census.of(backup) == census)
        self.has_gap = not any(part.incr in at_census for part in self._parts)

    def collected(self, rows: Sequence[Row], now_ms: int) -> set[bytes]:
        """Return the keys in ``rows`` that were garbage-collected after the census.

        A key counts if its last version is newer than in the census, is a tombstone or has expired by ``now_ms``, and
        was then removed. Reads the history once, with memory in proportion to ``rows``. Raises Damaged.
        """
        versions = {row.key: row.version.encode("latin-1") for row in rows}
        collectable: dict[bytes, bool] = {}
        removed: set[bytes] = set()
        for command in self._commands():
            if len(command) < 3 or command[1] not in versions:
                continue
            verb, key, *arguments = command
            version_field = _VERSION_FIELDS[key[:3]]
            if verb == b"HSET" and version_field in arguments[::2]:
                fields = dict(zip(arguments[::2], arguments[1::2], strict=True))
                newer = fields[version_field] > versions[key]
                collectable[key] = newer and kinds.is_gone(fields.get(b"k", b""), now_ms)
                removed.discard(key)
            elif verb == b"HDEL" and version_field in arguments and collectable.get(key):
                removed.add(key)
        return removed

    def _commands(self) -> Iterator[list[bytes]]:
        for part in self._parts:
            for piece in part.pieces:
                if piece.path in self._before_census:
                    continue
                path = self._files / piece.path
                for _block in backup_sets.check(path, piece.bytes, piece.sha256):
                    pass
                with path.open("rb") as file:
                    yield from aof_files.commands(file, min(part.take, piece.end) - piece.start)
