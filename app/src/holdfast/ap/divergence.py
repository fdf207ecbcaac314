"""AP anti-entropy: builds and compares digests, and decides which entries to copy. Pure: no I/O, no clock.

A digest covers every entry (key, version, kind, value) whose version is at most ``cutoff_ms(cycle)``. All zones derive
the cutoff from the cycle number, so one cycle's digests cover the same entries regardless of when they were made. Each
entry has a 64-bit hash, which also selects one of ``BUCKETS``. A bucket is the XOR of its hashes, so order is
irrelevant.

An entry overwritten between two nodes' scans makes a bucket differ without any divergence, so buckets are only a hint.
Those that differ in two consecutive cycles are compared key by key. An entry counts as missing only if this node *now*
has an older version or none, although replication should have delivered it (``due``).

One version must never have two values. If bit rot, a restored file or a bug causes that, the higher ``rank`` wins on
every node, both here and when entries are applied (lua/_ap.lua).
"""

from __future__ import annotations

import hashlib
import struct
from collections.abc import Iterable, Mapping, Sequence
from dataclasses import dataclass

from ..kinds import is_tombstone
from ..versions import Version
from .positions import Position

BUCKETS = 1024
HASH_HEX = 16
#: Entries younger than this at the start of a cycle are omitted, because they may still be in flight.
LAG_MS = 10_000
#: If replication from an origin stalls for this long, its entries are copied from any node that has them.
STALLED_MS = 60_000
#: An upper bound on the duration of a cycle plus the clock skew between nodes.
COLLECTION_SLACK_MS = 600_000
#: How many bytes of values one script call should hash. This much blocks the node for a millisecond or two.
PAGE_BYTES = 256 * 1024
PAGE_KEYS = 200
#: The version of the hash format. Digests in another format are ignored, because all their buckets would differ.
_FORMAT = b"2 "
_PACKED = struct.Struct(f">Q{BUCKETS}Q")


@dataclass(frozen=True, slots=True)
class Digest:
    """A summary of one node's entries in one cycle, and the node's ``incarnation`` at that time."""

    incarnation: str
    entries: int
    buckets: tuple[int, ...]

    def pack(self) -> bytes:
        return self.incarnation.encode() + b" " + _FORMAT + _PACKED.pack(self.entries, *self.buckets)

    @staticmethod
    def unpack(raw: bytes) -> Digest | None:
        """Return None unless ``raw`` is a digest in the current format."""
        incarnation, _, rest = raw.partition(b" ")
        if len(rest) != len(_FORMAT) + _PACKED.size or not rest.startswith(_FORMAT):
            return None
        entries, *buckets = _PACKED.unpack(rest[len(_FORMAT) :])
        return Digest(incarnation.decode("utf-8", "replace"), entries, tuple(buckets))


@dataclass(frozen=True, slots=True)
class Missing:
    """An entry to copy from another node. ``twin``: this node has the same version with a lower-ranked value."""

    key: bytes
    version: Version
    bucket: int
    twin: bool = False


def entry_hash(key: bytes, version: bytes, kind: bytes, value: bytes) -> int:
    """Hash an entry. Must match nodes/lua/ap_digest.lua."""
    sha1 = hashlib.sha1(b"\n".join((key, version, kind, value)), usedforsecurity=False).hexdigest()
    return int(sha1[:HASH_HEX], 16)


def rank(kind: bytes, value: bytes) -> bytes:
    """The tie-breaker for equal versions, as in lua/_ap.lua: a tombstone wins, then the higher SHA-1."""
    sha1 = hashlib.sha1(kind + b"\n" + value, usedforsecurity=False).hexdigest()
    return (b"1" if is_tombstone(kind) else b"0") + sha1.encode()


def page_keys(keys: int, hashed: int) -> int:
    """The size of the next page, given that the last one had ``keys`` keys and ``hashed`` bytes of values."""
    if hashed > PAGE_BYTES:
        return max(1, keys * PAGE_BYTES // hashed)
    return min(PAGE_KEYS, keys * 2) if hashed * 2 <= PAGE_BYTES else keys


def bucket_of(entry: int) -> int:
    return (entry & 0xFFF) % BUCKETS


class DigestBuilder:
    """Builds a digest from the pages of one scan."""

    def __init__(self) -> None:
        self.entries = 0
        self._buckets = [0] * BUCKETS

    def add(self, page: bytes) -> None:
        """Add a page of concatenated hashes, each of 16 hex digits."""
        buckets = self._buckets
        for at in range(0, len(page), HASH_HEX):
            entry = int(page[at : at + HASH_HEX], 16)
            buckets[(entry & 0xFFF) % BUCKETS] ^= entry
        self.entries += len(page) // HASH_HEX

    def digest(self, incarnation: str) -> Digest:
        return Digest(incarnation, self.entries, tuple(self._buckets))


def cutoff_ms(cycle: int, period_ms: int, lag_ms: int = LAG_MS) -> int:
    """The time of the newest version that the cycle's digests cover, in Unix milliseconds."""
    return cycle * period_ms - lag_ms


def collected_ms(cycle: int, period_ms: int, grace_ms: int) -> int:
    """The time of the newest tombstone that the cycle's digests omit, in Unix milliseconds.

    Once a tombstone is past its grace period, nodes remove it at different times (ap/collect.py), possibly during the
    cycle. The collector itself sends such tombstones to nodes that lack them.
    """
    return ended_ms(cycle, period_ms, grace_ms) - grace_ms


def ended_ms(cycle: int, period_ms: int, grace_ms: int) -> int:
    """A time by which the cycle is over on every node's clock. Values that expire by then count as tombstones."""
    return cycle * period_ms + min(grace_ms // 2, COLLECTION_SLACK_MS)


def next_cycle(now_ms: int, period_ms: int, last: int, took_ms: int) -> int | None:
    """Return the cycle to start now, or None. ``last`` is the previous cycle, whose scan took ``took_ms``.

    If a scan outlasts the period, only every second, fourth, ... cycle runs, so that zones still have cycles in common.
    """
    stride = 1
    while stride * period_ms < took_ms:
        stride *= 2
    cycle = now_ms // period_ms // stride * stride
    # A cycle at least a full stride before the last one means that the clock was ahead and has been corrected.
    return cycle if cycle > last or last - cycle >= stride else None


def differing(ours: Digest, theirs: Digest) -> frozenset[int]:
    return frozenset(i for i, (a, b) in enumerate(zip(ours.buckets, theirs.buckets, strict=True)) if a != b)


def wanted_flags(buckets: Iterable[int]) -> str:
    chosen = set(buckets)
    return "".join("1" if i in chosen else "0" for i in range(BUCKETS))


def due(
    version: Version,
    node: str,
    cutoff: int,
    positions: Mapping[str, Position],
    answering: Mapping[str, bool],
    lag_ms: int,
) -> bool:
    """Whether anti-entropy should copy this entry to ``node`` instead of waiting for replication.

    Always True if the entry's origin is ``node`` itself or was removed. Otherwise True if ``node``:
    - caught up with the origin after ``cutoff``, so the entry should have arrived;
    - has not caught up for ``STALLED_MS``; or
    - never caught up, and the origin is unreachable.
    """
    if version.origin == node or version.origin not in answering:
        return True
    position = positions.get(version.origin)
    if position is None or position.caught_up_ms is None:
        return not answering[version.origin]
    behind = cutoff + lag_ms // 2 - position.caught_up_ms
    return behind <= 0 or behind > STALLED_MS


def missing(theirs: Sequence[tuple[bytes, bytes, bytes, bytes]], held: Sequence[tuple[bytes, bytes]]) -> list[Missing]:
    """Return the entries of ``theirs`` that are missing locally, or that win over the local entry.

    ``theirs`` has (key, version, rank, hash) per key. ``held`` has the local (version, rank), or (b"", b"") if absent.
    """
    found = []
    for (key, raw, content, entry), (ours, our_content) in zip(theirs, held, strict=True):
        version, twin = Version.parse(raw.decode()), ours == raw
        if not ours or (our_content < content if twin else Version.parse(ours.decode()).order() < version.order()):
            found.append(Missing(key, version, bucket_of(int(entry, 16)), twin))
    return found
