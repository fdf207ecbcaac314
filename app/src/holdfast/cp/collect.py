"""Garbage collection of CP tombstones. Pure: no I/O, no clock; a generator of steps, like repair/heal.py.

A key's tombstone with tag t may be removed only when no node can ever again hold an older tag of that key. A missing
key then means the same as the tombstone. To ensure this, each node has a *floor*: if it lacks a key, it refuses stores
of that key with tags at or below the floor. The exception is a *vouched* store, for which the sender has checked that
another node still holds the tag (cp/registers.py).

A batch of tombstones goes through these steps on *all* N configured nodes, under the guards of one membership epoch.
Each step completes before the next starts:

1. Lock: every node raises its floor to the batch's largest tag, and takes no vouched store until the lock ends.
2. Hold: every node, still locked by this batch, holds exactly t, or nothing. Other keys leave the batch.
3. Hold again: this proves that all locks were held throughout step 2.
4. Drop: every node removes the registers that still hold exactly t, and promises up to t, and ends its lock.

Invariant: after step 3 no member ever holds a tag s < t of the key. At step 2 none does. Afterwards a node that has the
key holds t or more and keeps the larger tag; a node that has nothing refuses s, because its floor is >= t, except a
vouched store. Take the first vouched store of s that a node X takes after X's step 2. X named its batch at a time f, a
member Y held s at e > f, and X was not locked at f or since (a lock changes the batch). X was locked from step 1 to 3,
so f, and e, are after X's step 3 and so after Y's step 2. Y did not hold s then, so it took s in a vouched store after
its step 2: that one was earlier. Contradiction. One pass (without step 3) is not enough: X's lock could be broken by
another collector after X was checked and before Y was, while Y still held s.

A collector may therefore crash at any point. A tombstone that was dropped on only some nodes is restored by a read's
write-back and collected later. An abandoned lock is taken over by the next batch. A delayed drop removes exactly t,
which is still correct. A node that lost its data is not a member, so no batch passes step 3 until it is repaired, and
the repair copies the floor (repair/heal.py). Timestamps in tags and the grace period decide only *when* a tombstone is
examined: with a grace period of zero, delayed stores and stores to lagging nodes would merely be refused more often.

An expired key may go sooner, once every node has been without older values of it for the expiry grace
(nodes/horizon.py). A tag's age does not show that, as a node that missed a write keeps the older value indefinitely. So
the collector checks that all nodes hold the expired value or its tombstone, and then *seals* it: a ballot stores the
tombstone under a tag with a marked writer id, whose counter is the time of that check. A later ballot breaks the seal.
"""

from __future__ import annotations

from collections.abc import Generator
from dataclasses import dataclass

from ..kinds import is_tombstone, is_value
from ..nodes.guard import Guard
from ..versions import NO_TAG
from .ballot import Proposal
from .contract import GuardedRequest, GuardMismatch, NotDone, Register, Reply, Store


@dataclass(frozen=True, slots=True)
class Lock:
    """Step 1: lock the node for ``batch`` and raise its floor.

    ``over`` names a stale batch whose lock may be taken over.
    """

    guard: Guard
    batch: str
    floor: str
    over: str = ""


@dataclass(frozen=True, slots=True)
class Hold:
    """Read the tag and kind of ``keys``. Requires the lock of ``batch``, unless that is ''."""

    guard: Guard
    batch: str
    keys: tuple[str, ...]


@dataclass(frozen=True, slots=True)
class Drop:
    """Remove registers that hold exactly the given tag; end the lock of ``batch``."""

    guard: Guard
    batch: str
    rows: tuple[tuple[str, str], ...]


@dataclass(frozen=True, slots=True)
class Locked:
    pass


@dataclass(frozen=True, slots=True)
class Busy:
    """Another batch holds the lock."""

    batch: str


@dataclass(frozen=True, slots=True)
class Held:
    """(tag, kind) for each key in request order; ("", "") for a missing key."""

    registers: tuple[tuple[str, str], ...]


@dataclass(frozen=True, slots=True)
class Dropped:
    count: int


CollectStep = Lock | Hold | Drop | GuardedRequest
CollectReply = Locked | Busy | Held | Dropped | Reply | GuardMismatch | NotDone
Collecting = Generator[list[tuple[str, CollectStep]], list[CollectReply], "Collected"]


@dataclass(frozen=True, slots=True)
class Collected:
    """The result of a batch.

    ``count`` is the number of tombstones removed from all nodes. After a failure, ``why`` gives the reason, and
    ``busy`` names the other batch that held the lock, if any.
    """

    count: int = 0
    busy: str = ""
    why: str = ""


def collect(
    rows: tuple[tuple[str, str], ...],
    members: dict[str, Guard],
    names: tuple[str, ...],
    batch: str,
    over: str = "",
    enough: int = 0,
) -> Collecting:
    """Collect ``rows``, the (key, tag) pairs of old tombstones found on one node. ``batch`` must be a new ID.

    ``enough`` is how many nodes must take part, by default all. Only tests lower it, as a negative control.
    """
    enough = enough or len(names)
    if not rows:
        return Collected()
    if len(members) < enough or len({(g.region_epoch, g.membership_epoch) for g in members.values()}) != 1:
        return Collected(why=f"waiting for all nodes; not voting: {', '.join(n for n in names if n not in members)}")
    rows = yield from _ready(rows, members, enough)
    if not rows:
        return Collected(why="some nodes do not have these tombstones yet")
    top = max(tag for _, tag in rows)
    replies = yield [(n, Lock(g, batch, top, over)) for n, g in members.items()]
    if sum(isinstance(t, Locked) for t in replies) < enough:
        yield from _unlock(members, batch)
        busy = next((t.batch for t in replies if isinstance(t, Busy)), "")
        return Collected(busy=busy, why="not all nodes could be locked")
    for _pass in range(2):
        replies = yield [(n, Hold(g, batch, tuple(k for k, _ in rows))) for n, g in members.items()]
        holds = [t.registers for t in replies if isinstance(t, Held)]
        if len(holds) < enough:
            yield from _unlock(members, batch)
            return Collected(why="a node became unavailable or lost its lock")
        rows = tuple((key, tag) for i, (key, tag) in enumerate(rows) if all(_agrees(h[i], tag) for h in holds))
    yield [(n, Drop(g, batch, rows)) for n, g in members.items()]
    return Collected(len(rows))


def expire(
    rows: tuple[tuple[str, str], ...], members: dict[str, Guard], names: tuple[str, ...]
) -> Generator[list[tuple[str, CollectStep]], list[CollectReply], dict[str, Proposal]]:
    """Return the proposals that expire or seal the keys in ``rows``.

    ``rows``: (key, tag) of each expired key on one node, whether it is still a value or already an unsealed tombstone.
    """
    replies = yield [(n, Hold(g, "", tuple(k for k, _ in rows))) for n, g in members.items()]
    held = [reply.registers for reply in replies if isinstance(reply, Held)]
    proposals = {}
    for i, (key, tag) in enumerate(rows):
        tags = {h[i][0] for h in held}
        if len(held) == len(names) and max(tags) == tag:
            # Seal only if all nodes hold this tag. Otherwise the ballot updates the nodes that are behind, and the next
            # scan seals the key.
            proposals[key] = Proposal(None, tag, seal=tags == {tag})
        elif any(is_value(h[i][1]) for h in held):
            proposals[key] = Proposal(None)
    return proposals


def _ready(
    rows: tuple[tuple[str, str], ...], members: dict[str, Guard], enough: int
) -> Generator[list[tuple[str, CollectStep]], list[CollectReply], tuple[tuple[str, str], ...]]:
    """Return the rows that look collectable, without locking. Also send tombstones to nodes that missed them."""
    keys = tuple(k for k, _ in rows)
    replies = yield [(n, Hold(g, "", keys)) for n, g in members.items()]
    held = {n: t.registers for n, t in zip(members, replies, strict=True) if isinstance(t, Held)}
    if len(held) < enough:
        return ()
    ready: list[tuple[str, str]] = []
    stores: list[tuple[str, CollectStep]] = []
    for i, (key, tag) in enumerate(rows):
        behind = [n for n, h in held.items() if NO_TAG < h[i][0] < tag]
        kind = next((h[i][1] for h in held.values() if h[i][0] == tag), "")  # the kind includes the lineage
        if is_tombstone(kind):
            stores += [(n, GuardedRequest(members[n], key, Store(Register(tag, kind, None)))) for n in behind]
        if all(_agrees(h[i], tag) for h in held.values()):
            ready.append((key, tag))
    if stores:
        yield stores
    return tuple(ready)


def _agrees(held: tuple[str, str], tag: str) -> bool:
    """Whether the node holds either nothing or exactly this tombstone."""
    return held[0] == NO_TAG or (held[0] == tag and is_tombstone(held[1]))


def _unlock(members: dict[str, Guard], batch: str) -> Generator[list[tuple[str, CollectStep]], list[CollectReply]]:
    yield [(n, Drop(g, batch, ())) for n, g in members.items()]
