"""The requests and replies that compare and overwrite a node's CP data. Each is one of the verify_*.lua scripts.

A node executes a request only if it has exactly ``guard``, and is still the Redis process ``run_id`` if one is given.
"""

from __future__ import annotations

from dataclasses import dataclass
from typing import Any, NamedTuple

from ..cp.contract import NotDone
from ..nodes.guard import Guard
from ..nodes.joins import Joins

#: The keys in one page of a scan, and in one read. Both keep a call from blocking a node for over a few milliseconds.
PAGE_KEYS, READ_KEYS = 5000, 1000
#: A key as the node names it. It is never decoded, because damage can make it invalid UTF-8.
Key = Any
#: The values of ``Mark.trust``: the node's data was compared with a quorum, or it votes without that.
VERIFIED, ACCEPTED = "verified", "accepted"
#: The reply to a ``Claim`` while another process holds the lease.
BUSY = NotDone("busy", True)


class Entry(NamedTuple):
    """Everything that a node stores for one CP key. The default is an absent key."""

    tag: str = ""
    kind: str = ""
    value: bytes = b""
    promise: str = ""


@dataclass(frozen=True, slots=True)
class Claim:
    """Take or renew the lease on an unverified node's verification."""

    guard: Guard
    run_id: str
    holder: str


@dataclass(frozen=True, slots=True)
class Mark:
    """Set the node's epochs and join records, and with ``trust`` let its process vote."""

    guard: Guard
    run_id: str
    region_epoch: int
    membership_epoch: int
    trust: str = ""
    joined: Joins = ()


@dataclass(frozen=True, slots=True)
class ReportDamage:
    """Raise the node's alert, until it is repaired."""

    guard: Guard


@dataclass(frozen=True, slots=True)
class ListKeys:
    """Return one SCAN page of keys, including those that have only a promise."""

    guard: Guard
    run_id: str
    cursor: str
    count: int = PAGE_KEYS


@dataclass(frozen=True, slots=True)
class FindMissing:
    """Return those of ``keys`` that the node lacks."""

    guard: Guard
    keys: list[Key]


@dataclass(frozen=True, slots=True)
class ReadEntries:
    """Return the entries or digests of the first few ``keys``: at least one, and as many as fit a size limit.

    The digest of an entry from beyond the region epoch is empty.
    """

    guard: Guard
    keys: list[Key]
    digests: bool


@dataclass(frozen=True, slots=True)
class Overwrite:
    """Replace entries. ``rows``: (key, the tag last seen, new entry). A newer register stored since then is kept.

    With ``keep_room``, a nearly full node skips the keys that would grow, and returns them.
    """

    guard: Guard
    run_id: str
    rows: list[tuple[Key, str, Entry]]
    keep_room: bool = False


@dataclass(frozen=True, slots=True)
class ResetFloor:
    """Replace the node's floor, even with a lower one, and end any collection batch."""

    guard: Guard
    run_id: str
    floor: str
    batch: str


@dataclass(frozen=True, slots=True)
class RepairIndex:
    """Add one page of keys to the key index. With ``prune``, remove one page's names that have no key instead."""

    guard: Guard
    run_id: str
    cursor: str
    prune: bool


@dataclass(frozen=True, slots=True)
class Found:
    """The successful reply to any of these requests. ``cursor`` is "0" after the last page."""

    items: list[Any]
    cursor: str = "0"


VerifyStep = Claim | Mark | ReportDamage | ListKeys | FindMissing | ReadEntries | Overwrite | ResetFloor | RepairIndex
