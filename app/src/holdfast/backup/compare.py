"""`holdfast backup compare`: previews what a restore would change.

A private Redis loads the restored directory, which is compared key by key with the running node of the same name. Two
SCAN passes read a few hundred keys at a time without their values, so memory use is bounded. Only versions are
compared, so rewriting the same value counts as a change. The counts are estimates, because clients keep writing and
another node may have what this one lacks.
"""

from __future__ import annotations

import time
from collections.abc import Iterator
from dataclasses import dataclass, field
from typing import Any

from .. import kinds, moments
from ..versions import Version
from .census import PREFIXES, SCAN_COUNT, NodeConnection

BATCH = 200
MAX_EXAMPLES = 20
CHANGED, GONE, BACK = "changed", "gone", "back"


@dataclass(frozen=True, slots=True)
class KeyState:
    """The state of one key on one node.

    ``version``: the version that clients see, or '' if the key is absent. ``live``: it is neither deleted nor expired.
    """

    version: str
    live: bool


@dataclass(slots=True)
class ModeCounts:
    """How the restore would affect the keys of one mode. ``newest_ms``: the time of the newest write it undoes."""

    same: int = 0
    changed: int = 0
    gone: int = 0
    back: int = 0
    newest_ms: int = 0

    def as_json(self) -> dict[str, Any]:
        newest = moments.format_time(self.newest_ms / 1000) if self.newest_ms else None
        counts = {"same": self.same, CHANGED: self.changed, GONE: self.gone, BACK: self.back}
        return counts | {"newest_write_undone": newest}


@dataclass(slots=True)
class Comparison:
    modes: dict[str, ModeCounts] = field(default_factory=lambda: {"cp": ModeCounts(), "ap": ModeCounts()})
    examples: list[dict[str, str]] = field(default_factory=list)

    def add(self, key: bytes, restored: KeyState, current: KeyState) -> None:
        counts = self.modes[key[:2].decode()]
        if restored.version == current.version:
            counts.same += restored.live
            return
        if current.version > restored.version:  # versions have a fixed width, so they sort as strings
            counts.newest_ms = max(counts.newest_ms, milliseconds(key, current.version))
        if not restored.live and not current.live:
            return
        effect = CHANGED if restored.live and current.live else BACK if restored.live else GONE
        setattr(counts, effect, getattr(counts, effect) + 1)
        if len(self.examples) < MAX_EXAMPLES:
            example = {"face": key[:2].decode(), "key": key[3:].decode("utf-8", "replace"), "what": effect}
            self.examples.append(example)

    def as_json(self) -> dict[str, Any]:
        return {name: counts.as_json() for name, counts in self.modes.items()} | {"examples": self.examples}


def milliseconds(key: bytes, version: str) -> int:
    """The approximate write time: by the origin's clock for an AP version, and by the writer's for a CP version."""
    try:
        return Version.parse(version).milliseconds if key.startswith(b"ap:") else int(version[9:25], 16)
    except ValueError:
        return 0


def compare(restored: NodeConnection, current: NodeConnection) -> Comparison:
    result = Comparison()
    for keys in pages(restored):
        for key, old, new in zip(keys, read_keys(restored, keys), read_keys(current, keys), strict=True):
            result.add(key, old, new)
    for keys in pages(current):
        for key, old, new in zip(keys, read_keys(restored, keys), read_keys(current, keys), strict=True):
            if not old.version:  # keys that the restored node has were counted in the first pass
                result.add(key, old, new)
    return result


def pages(node: NodeConnection, match: str = "*") -> Iterator[list[bytes]]:
    """Yield the service's keys in batches of up to ``BATCH``. A key may appear twice."""
    cursor: bytes = b"0"
    while True:
        cursor, names = node.ask((("SCAN", cursor, "MATCH", match, "COUNT", SCAN_COUNT),))[0]
        keys = [n for n in names if n.startswith(tuple(p for p, _ in PREFIXES))]
        for start in range(0, len(keys), BATCH):
            yield keys[start : start + BATCH]
        if cursor in (b"0", "0", 0):
            return


def read_keys(node: NodeConnection, keys: list[bytes]) -> list[KeyState]:
    fields = [next(f for p, f in PREFIXES if key.startswith(p)) for key in keys]
    replies = node.ask(tuple(("HMGET", k, f, "k") for k, f in zip(keys, fields, strict=True)))
    now_ms = int(time.time() * 1000)
    return [_key_state((tag or b"").decode("latin-1"), kind or b"", now_ms) for tag, kind in replies]


def _key_state(tag: str, kind: bytes, now_ms: int) -> KeyState:
    return KeyState(kinds.parse_leniently(kind).version(tag), bool(tag) and not kinds.is_gone(kind, now_ms))
