"""Garbage collection of AP tombstones. Pure: no I/O, no clock; driven like cp/collect.py.

A tombstone with version t may be removed only when no node can ever again accept an older version of its key. A batch
runs on *all* N configured nodes. Each step completes before the next starts, and requires the guards seen in step 1
(member, one epoch, the same incarnation):

1. Look: each node atomically reports that it holds exactly t, that no entry of the key is parked, that t is older than
   the grace period by its own clock, and the last sequence number of its outbox (its head).
2. Wait until every node has applied every other node's outbox up to the head from step 1.
3. Mark: the batch gets a number, its *mark*, above every mark seen. Every node records that mark, and raises its hybrid
   logical clock (HLC) to at least t. From then on it rejects any page of a bulk copy (full merge, repair or
   anti-entropy) requested under an older mark.
4. Drop: every node removes the key if it still holds exactly t, so a newer write survives.

Nodes are never timed out: while one is unreachable, nothing is collected, however old the tombstone is.

Invariant: once step 4 has started, no node accepts (applies or parks) a version s < t of the key. Suppose that X is the
first to do so after its step 1. It held t then, and t wins until its step 4. Every source of s is ruled out:

- A client's write on X: its version is above X's HLC, which is at least t.
- The outbox of a node O: O held t at step 1, so its later writes are above t, and s is at or before its head. So X's
  position had passed s at step 2. A replication batch in flight checks the position it expects. Positions go back only
  when a node becomes *recovering* with a new incarnation, which either aborts this collection or follows it (see
  below).
- A page of a bulk copy from O. If it was read after O's step 1, then O held s after that step, and X is not the first.
  Otherwise X's mark was read before the page, and thus before X's step 3 (which follows every step 1), so X now rejects
  the page. A full merge is therefore bounded by the mark at its start, not by time.
- X's parked entries: there were none at step 1, and parking s counts as accepting it.
- X's disk, after a restore. This is why step 4 records ``done``: all nodes were marked by then, so data whose mark is
  below another node's ``done`` predates the collection. Repair removes its entries at or below the floor before they
  can be read (repair/merge_ap.py). At step 2 every node had applied what X held, so only superseded entries are lost.
  Full merges, comparisons and this module all reject such a node.
- A restamp, the only operation that lowers an HLC. It lowers it to the clock plus the drift, on a node whose clock the
  others confirm, while t is a grace period behind every node's clock.

So a collector may crash at any point, and two may run at once. A node rejects a mark that is not above its own, so at
most one of two batches with the same mark passes step 3. A delayed drop removes exactly t, which is still correct.
Nodes drop at different times. If a drop is lost, the nodes without t are sent it again, and all collect it later.
Digests omit tombstones that may have been collected (ap/divergence.py). Clocks and the grace period affect only timing.

A value that has expired by every node's clock is collected in the same way, since the proof uses only its version. It
is never turned into a tombstone: under version t, one version would have two contents, and under a new version the
tombstone could overwrite a renewal. It need not wait for the grace period if its version is below the horizon
(nodes/horizon.py).

Replicas or backups from just before a batch have a mark below its ``done``, so after a promotion they would be refused
until repaired. That is unnecessary for a batch below the horizon: any copy marked after the horizon's checkpoint has
received all of the batch's versions. Step 4 records that time as ``safe``, and a promotion lowers ``done`` to it
(nodes/lua/region_move.lua).
"""

from __future__ import annotations

from collections.abc import Generator, Iterable
from dataclasses import dataclass
from enum import Enum

from ..kinds import is_gone, is_value
from ..nodes.guard import Guard
from ..nodes.horizon import CLOSED, Checkpoint
from ..versions import Version, hlc_of
from .positions import Position

#: How many times to poll for replication to catch up before postponing a batch, and the pause before each poll.
MAX_POLLS, POLL_PAUSE_SEC = 12, 0.15


@dataclass(frozen=True, slots=True)
class Marks:
    """A node's garbage collection state, which shows whether its data predates a collection.

    ``mark``: the number of the last batch announced on this node. ``done``: that of the last batch that removed keys
    here. A batch is announced on all nodes before it removes keys, so a ``mark`` below another node's ``done`` reveals
    older data. ``floor``: the highest version in any batch, or ''.
    """

    mark: int = 0
    done: int = 0
    floor: str = ""

    @staticmethod
    def parse(fields: list[bytes]) -> Marks:
        mark, done, floor = (f.decode() for f in fields)
        return Marks(int(mark), int(done), floor)

    def before(self, other: Marks) -> bool:
        """Whether this node's data predates a collection that the other node took part in."""
        return self.mark < other.done


def highest(marks: Iterable[Marks]) -> Marks:
    """The field-by-field maximum."""
    found = list(marks)
    floors = [m.floor for m in found if m.floor]
    return Marks(
        max((m.mark for m in found), default=0),
        max((m.done for m in found), default=0),
        max(floors, key=lambda f: Version.parse(f).order(), default=""),
    )


class Reason(Enum):
    """Why all or part of a batch could not be collected."""

    MEMBER_AWAY = "member_away"
    OLD_DATA = "old_data"
    NOT_EVERYWHERE = "not_everywhere"
    PARKED = "parked"
    CLOCK = "clock"
    LAG = "lag"
    OVERTAKEN = "overtaken"


@dataclass(frozen=True, slots=True)
class Inspect:
    """Read a node's entries for ``keys``, its marks and its replication positions, after a pause of ``rest_sec``."""

    guard: Guard
    keys: tuple[str, ...]
    rest_sec: float = 0.0


@dataclass(frozen=True, slots=True)
class Send:
    """Send tombstones to a node that lacks them. The node rejects them if its mark has risen above ``mark``."""

    guard: Guard
    mark: int
    rows: tuple[tuple[str, str], ...]


@dataclass(frozen=True, slots=True)
class Copy:
    """Copy expired values to a node that lacks them, by merging the current entries of ``source`` as a bulk copy."""

    guard: Guard
    source: str
    keys: tuple[str, ...]


@dataclass(frozen=True, slots=True)
class Mark:
    guard: Guard
    mark: int
    floor: str


@dataclass(frozen=True, slots=True)
class Drop:
    """Step 4: remove the keys that still have exactly the versions in ``rows``.

    A replica or backup whose mark is at least ``safe`` holds no older version of these keys.
    """

    guard: Guard
    mark: int
    rows: tuple[tuple[str, str], ...]
    safe: int


@dataclass(frozen=True, slots=True)
class NodeState:
    """The reply to ``Inspect``.

    ``held``: (version, kind) of each requested key, or empty strings. ``more_parked``: ``parked`` is truncated.
    """

    now_ms: int
    sequence: int
    mark: int
    done: int
    positions: dict[str, Position]
    held: tuple[tuple[str, str], ...] = ()
    parked: frozenset[str] = frozenset()
    more_parked: bool = False


@dataclass(frozen=True, slots=True)
class Done:
    """A Send, Copy, Mark or Drop succeeded. ``count`` is the number of tombstones removed."""

    count: int = 0


@dataclass(frozen=True, slots=True)
class Failed:
    """The node did not reply, its guard has changed, or it rejected the mark."""

    why: str


Step = Inspect | Send | Copy | Mark | Drop
StepReply = NodeState | Done | Failed
Round = list[tuple[str, Step]]
Collecting = Generator[Round, list[StepReply], "Collected"]


@dataclass(frozen=True, slots=True)
class Collected:
    """The number of tombstones removed from all nodes, and what blocked the rest, if anything."""

    count: int = 0
    reason: Reason | None = None
    why: str = ""


def collect(
    rows: tuple[tuple[str, str], ...],
    members: dict[str, Guard],
    names: tuple[str, ...],
    grace_ms: int,
    enough: int = 0,
    wait_for_positions: bool = True,
    expired: frozenset[str] = frozenset(),
    horizon: Checkpoint = CLOSED,
) -> Collecting:
    """Collect one batch of (key, version) tombstones found on one node. ``members``: the voters and their guards.

    ``expired``: the keys in the batch that are expired values instead. The tests lower ``enough`` and turn off
    ``wait_for_positions`` as negative controls.
    """
    enough = enough or len(names)
    absent = ", ".join(n for n in names if n not in members)
    if len(members) < enough or len({(g.region_epoch, g.membership_epoch) for g in members.values()}) != 1:
        return Collected(0, Reason.MEMBER_AWAY, f"all nodes are required; not voting: {absent or 'some'}")
    replies = yield [(n, Inspect(g, tuple(k for k, _ in rows))) for n, g in members.items()]
    states = {n: t for n, t in zip(members, replies, strict=True) if isinstance(t, NodeState)}
    if len(states) < enough:
        return _unavailable(members, replies)
    members = {n: members[n] for n in states}
    done = max(state.done for state in states.values())
    stale = ", ".join(n for n, state in states.items() if state.mark < done)
    if stale:
        return Collected(0, Reason.OLD_DATA, f"data predates a collection: holdfast repair {stale} --suspect")
    ready, blocked = _ready(rows, states, members, grace_ms, horizon.ap_hlc)
    if missing := _missing(rows, expired, states, members):
        yield missing
    if not ready:
        return blocked
    heads = {n: Position(members[n].incarnation, state.sequence, None) for n, state in states.items()}
    for attempt in range(MAX_POLLS + 1):
        late = lagging(heads, {n: state.positions for n, state in states.items()}) if wait_for_positions else ""
        if not late:
            break
        if attempt == MAX_POLLS:
            return Collected(0, Reason.LAG, late)
        replies = yield [(n, Inspect(g, (), POLL_PAUSE_SEC)) for n, g in members.items()]
        # A missing reply is harmless: the node is polled again, and the Mark step checks its guard anyway.
        states |= {n: t for n, t in zip(members, replies, strict=True) if isinstance(t, NodeState)}
    mark = max(*(state.mark + 1 for state in states.values()), min(state.now_ms for state in states.values()))
    floor = max((v for _, v in ready), key=lambda v: Version.parse(v).order())
    replies = yield [(n, Mark(g, mark, floor)) for n, g in members.items()]
    if not all(isinstance(t, Done) for t in replies):
        return Collected(0, Reason.OVERTAKEN, "a node changed during the pass, or another collector ran first")
    safe = min(mark, horizon.at_ms + 1) if all(hlc_of(v) <= horizon.ap_hlc for _, v in ready) else mark
    replies = yield [(n, Drop(g, mark, ready, safe)) for n, g in members.items()]
    counts = [t.count for t in replies if isinstance(t, Done)]
    if len(counts) < len(members):
        return _unavailable(members, replies)
    return Collected(min(counts), blocked.reason, blocked.why)


def _unavailable(members: dict[str, Guard], replies: list[StepReply]) -> Collected:
    reason = ", ".join(f"{n}: {t.why}" for n, t in zip(members, replies, strict=True) if isinstance(t, Failed))
    return Collected(0, Reason.MEMBER_AWAY, f"all nodes are required; {reason}")


def _ready(
    rows: tuple[tuple[str, str], ...],
    states: dict[str, NodeState],
    members: dict[str, Guard],
    grace_ms: int,
    horizon: str,
) -> tuple[tuple[tuple[str, str], ...], Collected]:
    """Return the rows that every node is ready to collect (step 1), and the last reason for rejecting a row."""
    ready: list[tuple[str, str]] = []
    blocked = Collected()
    limit = min(state.now_ms for state in states.values()) - grace_ms
    epoch = min(g.region_epoch for g in members.values())
    for i, (key, raw) in enumerate(rows):
        version = Version.parse(raw)
        early = version.hlc <= horizon and any(is_value(state.held[i][1]) for state in states.values())
        if any(state.more_parked or key in state.parked for state in states.values()):
            blocked = Collected(0, Reason.PARKED, "future-dated entries are parked: see holdfast parked list")
        elif (version.milliseconds > limit and not early) or version.region_epoch > epoch:
            blocked = Collected(0, Reason.CLOCK, "by one node's clock, the tombstone is still within its grace period")
        elif any(state.held[i][0] != raw or not is_gone(state.held[i][1], state.now_ms) for state in states.values()):
            blocked = Collected(
                0, Reason.NOT_EVERYWHERE, "some nodes do not have these tombstones, or have newer writes"
            )
        else:
            ready.append((key, raw))
    return tuple(ready), blocked


def _missing(
    rows: tuple[tuple[str, str], ...], expired: frozenset[str], states: dict[str, NodeState], members: dict[str, Guard]
) -> Round:
    """The steps that send each node the rows that it lacks or has in an older version."""
    steps: Round = []
    for node, state in states.items():
        tombstones: list[tuple[str, str]] = []
        values: dict[str, list[str]] = {}
        for i, (key, version) in enumerate(rows):
            held = state.held[i][0]
            if held and Version.parse(held).order() >= Version.parse(version).order():
                continue
            if key not in expired:
                tombstones.append((key, version))
            elif source := next((n for n, other in states.items() if other.held[i][0] == version), None):
                values.setdefault(source, []).append(key)
        if tombstones:
            steps.append((node, Send(members[node], state.mark, tuple(tombstones))))
        steps += [(node, Copy(members[node], source, tuple(keys))) for source, keys in values.items()]
    return steps


def lagging(heads: dict[str, Position], positions: dict[str, dict[str, Position]]) -> str:
    """Describe a node that has not applied an origin's outbox (same incarnation) up to its head, or return ''."""
    for node, known in positions.items():
        for origin, head in heads.items():
            position = known.get(origin)
            if origin != node and (
                position is None or position.incarnation != head.incarnation or position.sequence < head.sequence
            ):
                return f"{node} has not applied all writes from {origin}"
    return ""
