"""The census: a list of every key on a running node, with its version and a checksum of its value.

A restored node is verified against it key by key. It needs a SCAN of the whole node, so only the daily backup takes
one. Clients keep writing, so each row shows the key at some point between the start and the end of the census.
"""

from __future__ import annotations

import gzip
import hashlib
import json
import os
from collections.abc import Iterator
from dataclasses import dataclass
from pathlib import Path
from typing import Any, Protocol

from . import sets as backup_sets
from .errors import Damaged

PREFIXES = ((b"cp:", "t"), (b"ap:", "ver"))
#: Keys per request, which limits a reply to 16 MiB of values.
BATCH = 16
SCAN_COUNT = 500


class NodeConnection(Protocol):
    def ask(self, commands: tuple[tuple[Any, ...], ...]) -> list[Any]: ...


@dataclass(frozen=True, slots=True)
class Row:
    """One key in a census.

    ``kind``: the stored kind field (kinds.py). ``content``: the value's checksum. If the key does not exist, the
    strings are empty.
    """

    key: bytes
    version: str
    kind: str
    content: str


@dataclass(frozen=True, slots=True)
class Census:
    """The metadata of a census file. ``began`` and ``ended`` are in seconds by the node's clock."""

    path: str
    bytes: int
    sha256: str
    began: float
    ended: float
    keys: int

    @staticmethod
    def of(backup: backup_sets.Set) -> Census | None:
        fields = backup.facts.get("census")
        return Census(**fields) if fields else None


def take(node: NodeConnection, store: Path, name: str) -> Census:
    """Take a census and write it to ``files/census/<name>.gz``, one line per key."""
    path, temp = f"census/{name}.gz", store / "files" / "census" / ".new"
    temp.parent.mkdir(parents=True, exist_ok=True, mode=0o700)
    started, count = _clock(node), 0
    with temp.open("wb") as raw, gzip.GzipFile(fileobj=raw, mode="wb", compresslevel=1, mtime=0, filename="") as out:
        for row in _scan(node):
            line = [row.key.decode("latin-1"), row.version, row.kind, row.content]
            out.write(json.dumps(line).encode() + b"\n")
            count += 1
    ended = _clock(node)
    digest = hashlib.sha256()
    with temp.open("rb") as written:
        os.fsync(written.fileno())
        while block := written.read(backup_sets.BLOCK):
            digest.update(block)
    size = temp.stat().st_size
    temp.replace(store / "files" / path)
    return Census(path, size, digest.hexdigest(), started, ended, count)


def rows(store: Path, census: Census) -> Iterator[Row]:
    """Verify the census file's checksum, then yield its rows. Raises Damaged."""
    path = store / "files" / census.path
    for _block in backup_sets.check(path, census.bytes, census.sha256):
        pass
    with gzip.open(path, "rb") as lines:
        for line in lines:
            try:
                key, version, kind, content = json.loads(line)
            except ValueError:
                raise Damaged(f"{path} is damaged", backup_sets.DAMAGE_FIX) from None
            yield Row(key.encode("latin-1"), version, kind, content)


def read_rows(node: NodeConnection, keys: list[bytes]) -> list[Row]:
    """Read the current state of up to ``BATCH`` keys."""
    fields = [next(f for p, f in PREFIXES if key.startswith(p)) for key in keys]
    replies = node.ask(tuple(("HMGET", k, f, "k", "v") for k, f in zip(keys, fields, strict=True)))
    found = []
    for key, (version, kind, value) in zip(keys, replies, strict=True):
        content = hashlib.sha256(value or b"").hexdigest()[:32] if version else ""
        found.append(Row(key, (version or b"").decode("latin-1"), (kind or b"").decode("latin-1"), content))
    return found


def _scan(node: NodeConnection) -> Iterator[Row]:
    """Yield every key that exists throughout the scan, possibly more than once."""
    cursor = b"0"
    while True:
        cursor, names = node.ask((("SCAN", cursor, "COUNT", SCAN_COUNT),))[0]
        keys = [n for n in names if n.startswith(tuple(p for p, _ in PREFIXES))]
        for start in range(0, len(keys), BATCH):
            yield from (row for row in read_rows(node, keys[start : start + BATCH]) if row.version)
        if cursor in (b"0", "0", 0):
            return


def _clock(node: NodeConnection) -> float:
    seconds, micros = node.ask((("TIME",),))[0]
    return int(seconds) + int(micros) / 1e6
