"""Replication positions, and the decisions that AP replication and reads base on them. Pure: no I/O, no clock.

Staleness is replication lag, not the age of a value: for each other node, the time since this zone was last known to
have all of that node's writes. ``caught_up_ms`` is that time on the *reading* node's own clock, stored by the script
that applied the data. So no two clocks are compared, and a dead replicator shows up as growing lag.
"""

from __future__ import annotations

from collections.abc import Iterable, Mapping, Sequence
from dataclasses import dataclass
from enum import Enum
from functools import lru_cache

from .sessions import Session


@dataclass(frozen=True, slots=True)
class Position:
    """How far a node has applied one origin's outbox. ``caught_up_ms`` is None if it never was caught up."""

    incarnation: str
    sequence: int
    caught_up_ms: int | None

    def __str__(self) -> str:
        return f"{self.incarnation} {self.sequence} {'-' if self.caught_up_ms is None else self.caught_up_ms}"

    @staticmethod
    @lru_cache(maxsize=64)  # every read parses the positions, which change less often
    def parse(text: str) -> Position | None:
        parts = text.split(" ")
        if len(parts) != 3 or not parts[1].isdigit():
            return None
        return Position(parts[0], int(parts[1]), int(parts[2]) if parts[2].isdigit() else None)


def parse_peers(flat: list[bytes]) -> dict[str, Position]:
    """Parse a flat list of origins and positions, skipping malformed positions."""
    peers: dict[str, Position] = {}
    for origin, text in zip(flat[::2], flat[1::2], strict=True):
        position = Position.parse(text.decode())
        if position is not None:
            peers[origin.decode()] = position
    return peers


def raw_position(flat: list[bytes], origin: str) -> str:
    """One origin's position exactly as stored, for a compare-and-swap, or '' if there is none."""
    return dict(zip(flat[::2], flat[1::2], strict=True)).get(origin.encode(), b"").decode()


def staleness(node: str, nodes: Iterable[str], peers: Mapping[str, Position], now_ms: int) -> dict[str, int | None]:
    """The lag of ``node`` behind each other node in ms. None means unknown, as after a backward clock step."""
    lags: dict[str, int | None] = {}
    for other in nodes:
        if other == node:
            continue
        position = peers.get(other)
        caught_up = position.caught_up_ms if position is not None else None
        lags[other] = now_ms - caught_up if caught_up is not None and caught_up <= now_ms else None
    return lags


def worst(lags: Mapping[str, int | None]) -> int | None:
    """Return the largest lag, None if any lag is unknown, or 0 if there is no other node."""
    known = [lag for lag in lags.values() if lag is not None]
    return max(known, default=0) if len(known) == len(lags) else None


def unmet(
    session: Session, node: str, incarnation: str, own_sequence: int, peers: Mapping[str, Position], parked: int = 0
) -> set[str]:
    """Return the origins of the session's writes that ``node`` may be missing.

    ``parked``: how many entries the node has received but not applied. Its positions include those entries, so while
    any are parked, writes from all other origins count as missing. So do writes under a dead incarnation.
    """
    missing = set(session.dead)
    for origin, (wanted_incarnation, wanted) in session.writes.items():
        position = Position(incarnation, own_sequence, None) if origin == node else peers.get(origin)
        hidden = parked > 0 and origin != node
        if hidden or position is None or position.incarnation != wanted_incarnation or position.sequence < wanted:
            missing.add(origin)
    return missing


class Next(Enum):
    """The replicator's next action after reading an origin's outbox."""

    APPLY = "apply"
    IDLE = "idle"
    FULL_MERGE = "full_merge"


def next_action(cursor: Position | None, incarnation: str, head: int, sequences: Sequence[int]) -> Next:
    """Choose the next action from the cursor and the result of a pull.

    ``head``: the origin's last sequence number. ``sequences``: those of the returned entries, which must follow the
    cursor without a gap. A full merge is needed if there is no cursor, the incarnation has changed, the head is behind
    the cursor (history was truncated), or there is a gap (the outbox was trimmed past the cursor).
    """
    if cursor is None or cursor.incarnation != incarnation or head < cursor.sequence:
        return Next.FULL_MERGE
    if not sequences:
        return Next.IDLE if head == cursor.sequence else Next.FULL_MERGE
    first = cursor.sequence + 1
    # A batch without gaps arrives as a range (see ``dense``), and comparing ranges is cheap.
    if range(first, first + len(sequences)) != (sequences if isinstance(sequences, range) else dense(sequences)):
        return Next.FULL_MERGE
    return Next.APPLY


def dense(sequences: Sequence[int]) -> Sequence[int]:
    """Represent ascending ``sequences`` as a range, or as (first, last) if they have gaps."""
    return between(sequences[0], sequences[-1], len(sequences)) if sequences else range(0)


def between(first: int, last: int, count: int) -> Sequence[int]:
    """Represent ``count`` ascending numbers as a range, or as just (first, last) if they have gaps."""
    return range(first, last + 1) if last - first + 1 == count else (first, last)


def trim_point(incarnation: str, acknowledged: Iterable[Position | None]) -> int:
    """The sequence up to which every peer has applied this outbox; 0 (trim nothing) if any peer is unknown."""
    slowest: int | None = None
    for position in acknowledged:
        if position is None or position.incarnation != incarnation:
            return 0
        slowest = position.sequence if slowest is None else min(slowest, position.sequence)
    return slowest or 0
