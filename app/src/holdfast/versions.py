"""The version formats of CP and AP, and the kinds of stored entries.

**CP: a tag**, (epoch, counter, writer) as fixed-width lower-case hexadecimal text.

The counter is hybrid: the larger of (largest seen + 1) and the writer's clock in milliseconds. A tag therefore
approximates its creation time, and new tags exceed those of tombstones collected after the grace period
(cp/collect.py). Nothing else depends on clocks: a wrong one can inflate a tag or get a write refused, but never breaks
the order.

Fixed width makes the text order equal to the order of the triple, in Python and in Lua, whatever the
locale (Lua compares strings with strcoll; digits and a-f keep their order everywhere).

The writer is unique per *write*: the random id of the process plus its own count. Two requests of one
process can therefore never mint the same tag with different values (multi-writer
registers of Lynch and Shvartsman need unique writers).

**AP: a version**, ``<region epoch, 8 hex>.<milliseconds, 12 hex><counter, 4 hex>.<origin node>``.

It is minted on the node that executes the write (``nodes/lua/ap_write.lua``); this module reads and compares versions.
Order: region epoch, then HLC, then origin by bytes. The HLC, a hybrid logical clock, follows Kulkarni et al., "Logical
Physical Clocks".
"""

from __future__ import annotations

import itertools
import re
from dataclasses import dataclass

from .locks import BriefLock

TAG = re.compile(r"[0-9a-f]{8}\.[0-9a-f]{16}\.[0-9a-f]{28}")
_VERSION = re.compile(r"([0-9a-f]{8})\.([0-9a-f]{12})([0-9a-f]{4})\.([A-Za-z0-9_-]{1,64})")

#: The kinds of stored entries, one letter each on disk.
VALUE = "v"
TOMBSTONE = "d"

#: Smaller than every tag that was ever minted; the tag of a register that was never written.
NO_TAG = ""
#: The smallest HLC.
ZERO = "0" * 16


@dataclass(frozen=True, order=True, slots=True)
class Tag:
    """The version of a CP value. Tags are compared field by field, in this order."""

    epoch: int
    counter: int
    writer: str

    def __str__(self) -> str:
        return _text(self.epoch, self.counter, self.writer)

    @staticmethod
    def parse(text: str) -> Tag:
        """Inverse of ``str``. Raises ValueError on anything else."""
        if not TAG.fullmatch(text):
            raise ValueError(f"not a tag: {text!r}")
        return Tag(int(text[:8], 16), int(text[9:25], 16), text[26:])


def _text(epoch: int, counter: int, writer: str) -> str:
    return f"{epoch:08x}.{counter:016x}.{writer}"


def epoch_of(tag: str) -> int:
    """The region epoch of a tag; 0 for NO_TAG."""
    return int(tag[:8], 16) if tag else 0


def next_tag(largest: str, epoch: int, writer: str, clock_ms: int = 0) -> str:
    """The tag of a new write: above ``largest`` (NO_TAG if none was found), in ``epoch``, not below ``clock_ms``.

    Raises ValueError if ``largest`` belongs to a higher epoch: such a writer is from the past and must not write.
    """
    if largest == NO_TAG:
        return _text(epoch, max(1, clock_ms), writer)
    seen = Tag.parse(largest)
    if seen.epoch > epoch:
        raise ValueError(f"tag of epoch {seen.epoch} seen by a writer of epoch {epoch}")
    return _text(epoch, max(seen.counter + 1, clock_ms), writer)


class WriterIds:
    """Generates unique writer ids: the random ``process_id`` (16 hex digits) and a counter (12). Thread-safe."""

    def __init__(self, process_id: str) -> None:
        if not re.fullmatch(r"[0-9a-f]{16}", process_id):
            raise ValueError("process_id must be 16 lower-case hex digits")
        self._process = process_id
        self._count = itertools.count(1)
        self._lock = BriefLock()

    def next(self) -> str:
        with self._lock:
            return f"{self._process}{next(self._count):012x}"


def sealed(writer: str) -> str:
    """Return the writer id for a ballot that seals a tombstone (cp/collect.py).

    Its counter starts with the hex digit "e". No process counts that high, so it cannot collide with an ordinary id.
    """
    return f"{writer[:16]}e{writer[17:]}"


def hlc_of(version: str) -> str:
    """The HLC of an AP version. Raises ValueError unless ``version`` is one."""
    if not _VERSION.fullmatch(version):
        raise ValueError(f"not a version: {version!r}")
    return version[9:25]


@dataclass(frozen=True, slots=True)
class Version:
    """One version of an AP value; ``milliseconds`` since the Unix epoch on the origin's hybrid clock."""

    region_epoch: int
    milliseconds: int
    counter: int
    origin: str

    @staticmethod
    def parse(text: str) -> Version:
        """Raises ValueError unless ``text`` is a version."""
        match = _VERSION.fullmatch(text)
        if match is None:
            raise ValueError(f"not a version: {text!r}")
        return Version(int(match[1], 16), int(match[2], 16), int(match[3], 16), match[4])

    @property
    def hlc(self) -> str:
        return f"{self.milliseconds:012x}{self.counter:04x}"

    def __str__(self) -> str:
        return f"{self.region_epoch:08x}.{self.hlc}.{self.origin}"

    def order(self) -> tuple[int, int, int, bytes]:
        """The sort key of last-writer-wins."""
        return (self.region_epoch, self.milliseconds, self.counter, self.origin.encode())
