"""CP: multi-writer majority registers after Attiya, Bar-Noy and Dolev (1995), Lynch and Shvartsman (1997).

Pure state machines: replies in, requests and a decision out. No I/O, no clock, no randomness; the same code is
driven by real sockets in production and by a simulator in tests.

Write: ask every node for its tag; from a majority take the largest; store (largest + 1, value) on a majority.
Read: ask every node for (tag, value); if a majority holds the largest tag answer it, otherwise store the largest on
a majority first, then answer.

Invariant: when an operation succeeds with tag t, a majority of all nodes holds a tag >= t. Any later majority
intersects it, so later operations see at least t: linearizable per key. It rests on three things the storage must
give (``Storage`` in cp/contract.py): a store keeps the larger tag; an acknowledged store is on disk; a node that lost
its data refuses instead of answering (the guard).

Floors: once tombstones are collected (cp/collect.py), a node without a key cannot tell "never written" from "deleted
and collected". For such a key it refuses tags at or below its *floor*, the largest tag in any collection batch. A write
queries the floors with the tags, and picks a tag above them. If a node refuses a read's write-back, the read may retry
once a member *vouches* for the value: asked again after the refusal, that member still holds exactly this tag. A member
never holds a tag below a collected one (cp/collect.py shows why), so the key had not been collected by then. The
refusing node accepts the retry only if no collection has locked it since its refusal. A refused tombstone must not
count as an acknowledgement either: that node may have missed the key altogether, while a third still holds the value.

After a promotion the nodes are former replicas, each with its own lag, so a write that the old region acknowledged may
exist on only one of them. Until they are settled (region/settle.py), a read therefore needs replies from all nodes, and
takes the largest tag. A majority suffices if its largest tag has the current region epoch: that tag exceeds every
earlier epoch's, and any newer write reached a majority of these same nodes. A write needs only a majority, because its
tag has the current epoch. A read that needs all nodes and cannot reach them fails rather than risk a stale value.

Promises (cp/ballot.py): a reply counts for a tag only if the node's promise is not above that tag. On seeing a higher
promise or an expired value, the operation ends as ``BLOCKED`` and a ballot takes over. A node that holds a larger tag
and a larger floor may have collected such a promise, so its reply does not count either. That case does not start a
ballot: it also occurs in data format 1, and a ballot would write format 2.

Damage (cp/damage.py): replies with the largest tag must have the same content. If they differ, the query waits for more
nodes and drops the replies that are outvoted. In a tie it fails rather than guess.

Decisions: ``NO_QUORUM`` is given only when no node can hold what this operation wanted to write: either no store
was ever requested, or every node said for certain that it did not execute it. ``UNKNOWN``: a store was requested and
a majority did not confirm.
"""

from __future__ import annotations

from abc import ABC, abstractmethod
from dataclasses import dataclass
from enum import Enum
from operator import attrgetter

from ..kinds import Kind, parse
from ..versions import NO_TAG, VALUE, epoch_of, next_tag
from .contract import Floored, NotDone, Query, Register, Reply, Request, Store
from .damage import DAMAGED, outvoted

EMPTY = Register(NO_TAG, VALUE, None)
TAGS, CLOCKS, VALUES = Query(want_value=False), Query(want_value=False, clock=True), Query(want_value=True)
_OVERTAKEN = NotDone("floor: the key was written again, and may have been collected in between", False)
_TAG_OF = attrgetter("tag")
#: Limits per read: retries of a write-back that a node refused as below its floor, and restarts of the whole read.
VOUCHES, RESTARTS = 10, 5


class Verdict(Enum):
    SUCCESS = "success"
    NO_QUORUM = "no_quorum"
    UNKNOWN = "outcome_unknown"
    REJECTED = "precondition_failed"
    #: Not a final result: the request is retried as a ``Proposal`` (cp/ballot.py).
    BLOCKED = "blocked"


@dataclass(slots=True)
class Decision:
    """The result of an operation. ``register`` is what was written or read, or EMPTY if the key was never written."""

    verdict: Verdict
    register: Register
    acks: tuple[str, ...]
    reasons: tuple[str, ...] = ()
    #: The promise that caused BLOCKED; empty if the cause was an expired value.
    promise: str = NO_TAG


@dataclass(slots=True)
class Send:
    """Requests to send now; ``phase`` comes back with each reply, so that late ones are told apart."""

    phase: int
    to: tuple[str, ...]
    request: Request
    #: Per-node overrides of ``request``.
    apart: tuple[tuple[str, Request], ...] = ()

    def request_to(self, node: str) -> Request:
        return dict(self.apart).get(node, self.request) if self.apart else self.request


class Operation(ABC):
    """Base class of operations. Runs one phase at a time, each needing a majority of *all* nodes.

    ``unsettled_epoch``: the region epoch while promoted replicas have not settled, otherwise 0.
    """

    #: The largest promise, and the node clocks, from the query phase.
    _promise = NO_TAG
    _clocks: tuple[int, ...] = ()
    #: The nodes whose content was outvoted.
    damaged: tuple[str, ...] = ()

    def __init__(self, nodes: tuple[str, ...], unsettled_epoch: int = 0) -> None:
        if len(set(nodes)) != len(nodes) or not nodes:
            raise ValueError("nodes must be distinct and not none")
        self._nodes, self._unsettled_epoch = nodes, unsettled_epoch
        self.majority = len(nodes) // 2 + 1
        self.decision: Decision | None = None
        self.phase = 1
        self._querying = True
        self._replies: dict[str, Register] = {}
        self._acks: list[str] = []
        self._failed: dict[str, NotDone] = {}
        self._target = EMPTY

    @abstractmethod
    def start(self) -> Send:
        """Return the requests of the first phase."""

    def on_reply(self, node: str, phase: int, reply: Reply | NotDone) -> Send | None:
        """Feed one reply. Duplicates, replies of an earlier phase and replies after the end change nothing."""
        if self.decision is not None or phase != self.phase or node not in self._nodes:
            return None
        if node in self._failed or (node in self._replies if self._querying else node in self._acks):
            return None
        if isinstance(reply, NotDone):
            self._failed[node] = reply
            if self._hopeless():
                self._fail()
            return None
        if self._querying:
            self._replies[node] = reply.register
            if reply.clock_ms:
                self._clocks += (reply.clock_ms,)
            if reply.promise > self._promise:
                self._promise = reply.promise
            if self._heard_enough() and self._contents_agree():
                return self._after_query()
            if (self._failed or len(self._replies) == len(self._nodes)) and self._hopeless():
                self._fail()
            return None
        if reply.promise > self._target.tag or reply.floor > self._target.tag:
            return self._on_objection(node, reply)
        return self._count(node)

    def _on_objection(self, node: str, reply: Reply) -> Send | None:
        if reply.promise > self._target.tag:
            return self._block(reply.promise)
        return self.on_reply(node, self.phase, _OVERTAKEN)

    def _block(self, promise: str) -> Send | None:
        self.decision = Decision(Verdict.BLOCKED, self._target, (), ("the key is contended",), promise)
        return None

    def _count(self, node: str) -> Send | None:
        self._acks.append(node)
        if len(self._acks) >= self.majority:
            self._succeed()
        elif self._failed and self._hopeless():
            self._fail()
        return None

    def on_deadline(self) -> None:
        """Fail the operation if it is undecided. Nodes that have not replied may still have executed the request."""
        if self.decision is None:
            self._fail()

    def _hopeless(self) -> bool:
        """Whether the phase cannot succeed: too many nodes failed, or all have replied and the query needs more."""
        left = len(self._nodes) - len(self._failed)
        return left < self.majority or (self._querying and left == len(self._replies))

    def _heard_enough(self) -> bool:
        if len(self._replies) < self.majority:
            return False
        everybody = len(self._replies) == len(self._nodes)
        return everybody or not self._unsettled_epoch or epoch_of(self._largest().tag) >= self._unsettled_epoch

    def _contents_agree(self) -> bool:
        """Whether a majority remains after dropping the replies whose content under the largest tag is outvoted."""
        first, *others = self._replies.values()
        if others.count(first) == len(others):
            return True
        wrong, holders = self._contradicted()
        if len(wrong) == holders:
            return False
        for node in wrong:
            del self._replies[node]
            self._failed[node] = DAMAGED
        self.damaged += tuple(wrong)
        return len(self._replies) >= self.majority

    def _contradicted(self) -> tuple[list[str], int]:
        """Return the outvoted holders of the largest tag, and the number of all its holders."""
        tag = self._largest().tag
        contents = {n: (r.kind, r.value) for n, r in self._replies.items() if r.tag == tag}
        return outvoted(contents), len(contents)

    def _refused_by_all(self) -> bool:
        return len(self._failed) == len(self._nodes) and all(f.certain for f in self._failed.values())

    def _storing_is_decided(self) -> bool:
        """Whether a failing store can end now.

        While every reply is a definite refusal, wait for the rest: if *all* nodes refuse, nothing was stored.
        """
        return bool(self._acks) or not all(f.certain for f in self._failed.values()) or self._refused_by_all()

    def _expiry(self, ttl_ms: int | None) -> int | None:
        """Return the expiry time in ms, or None without a TTL.

        Use the latest clock in the majority, so that a minority of slow clocks cannot shorten the TTL.
        """
        return max(self._clocks) + ttl_ms if ttl_ms else None

    def _largest(self) -> Register:
        return max(self._replies.values(), key=_TAG_OF)

    @abstractmethod
    def _after_query(self) -> Send | None:
        """Called once a majority has answered the query. Return the next requests, or None if the operation is over."""

    def _begin_store(self, target: Register, to: tuple[str, ...], already: tuple[str, ...]) -> Send:
        self.phase += 1
        self._querying = False
        self._target = target
        self._acks = list(already)
        self._failed = {}
        return Send(self.phase, to, Store(target))

    def _succeed(self) -> None:
        self.decision = Decision(Verdict.SUCCESS, self._target, tuple(self._acks))

    def _fail(self) -> None:
        self.decision = Decision(self._failure(), self._target, tuple(self._acks), self._reasons())

    def _failure(self) -> Verdict:
        return Verdict.NO_QUORUM

    def _reasons(self) -> tuple[str, ...]:
        answered = self._replies if self._querying else self._acks
        silent = [f"{n}: timed out" for n in self._nodes if n not in self._failed and n not in answered]
        if self._querying and self._replies and (tied := self._contradicted()[0]):
            silent.append(f"{', '.join(sorted(tied))} hold different contents under one version")
        if self._querying and self._unsettled_epoch:
            silent.append("all nodes are required until the promoted replicas have settled")
        return tuple(f"{n}: {f.reason}" for n, f in sorted(self._failed.items())) + tuple(silent)


class Write(Operation):
    """One write (a delete is a write of a tombstone). ``writer`` must never be used for another write."""

    def __init__(
        self,
        nodes: tuple[str, ...],
        epoch: int,
        writer: str,
        kind: str,
        value: bytes | None,
        clock_ms: int = 0,
        ttl_ms: int | None = None,
    ) -> None:
        super().__init__(nodes)
        self._epoch, self._writer, self._kind, self._value = epoch, writer, kind, value
        self._clock_ms, self._ttl_ms = clock_ms, ttl_ms
        self._attempts = 0

    def start(self) -> Send:
        return Send(1, self._nodes, CLOCKS if self._ttl_ms else TAGS)

    def _contents_agree(self) -> bool:
        return True  # a write queries only tags

    def _after_query(self) -> Send | None:
        tag = next_tag(self._largest().tag, self._epoch, self._writer, self._clock_ms)
        # Give an expiring value a lineage (cp/ballot.py) of just its own tag. This only reserves space, so that the
        # tombstone that later replaces the value needs no extra memory.
        kind = str(Kind(self._kind, self._expiry(self._ttl_ms), (tag,))) if self._ttl_ms else self._kind
        return self._begin_store(Register(tag, kind, self._value), self._nodes, ())

    def again(self, nodes: tuple[str, ...] = ()) -> Send | None:
        """After UNKNOWN, store the same tag and value again. Used when the membership epoch has been raised.

        This is safe at any time, because the tag came from a majority during this operation, which is still running.
        ``nodes``: the new membership, if it changed.
        """
        if self.decision is None or self.decision.verdict is not Verdict.UNKNOWN:
            return None
        if nodes:
            self._nodes, self.majority = nodes, len(nodes) // 2 + 1
        send = self._begin_store(self._target, self._nodes, ())
        self.decision, self._attempts = None, self._attempts + 1
        return send

    def _hopeless(self) -> bool:
        return super()._hopeless() and (self._querying or self._attempts > 0 or self._storing_is_decided())

    def _failure(self) -> Verdict:
        if self._querying:
            return Verdict.NO_QUORUM
        return Verdict.NO_QUORUM if self._attempts == 0 and self._refused_by_all() else Verdict.UNKNOWN


class Read(Operation):
    """One read.

    With ``everywhere``, the read succeeds only when each of ``nodes`` has replied and holds the result. ``nodes`` may
    then be any majority of the region's nodes. Such a read only copies data and answers no client, so it ignores
    promises and expiry.

    ``write_back=False`` and ``ask_members=False`` exist for the negative controls of the tests only.
    """

    def __init__(
        self,
        nodes: tuple[str, ...],
        write_back: bool = True,
        ask_members: bool = True,
        unsettled_epoch: int = 0,
        everywhere: bool = False,
    ) -> None:
        super().__init__(nodes, unsettled_epoch)
        if everywhere:
            self.majority = len(nodes)
        self._copying = everywhere
        self._write_back, self._ask_members = write_back, ask_members
        self._restarts = self._rounds = self._stored_from = 0
        self._floored: dict[str, Floored] = {}
        self._vouching: dict[str, Floored] = {}
        self._members: frozenset[str] = frozenset()
        self._asked: set[str] = set()

    def start(self) -> Send:
        return Send(1, self._nodes, VALUES)

    def on_reply(self, node: str, phase: int, reply: Reply | NotDone) -> Send | None:
        if self._querying or self.decision is not None or not self._stored_from <= phase <= self.phase:
            return super().on_reply(node, phase, reply)
        if node in self._members:
            return self._on_member(node, phase, reply)
        if isinstance(reply, Floored):
            if node not in self._acks and node not in self._failed:
                self._floored[node] = reply
            return None if self._asked else self._vouch([])
        return super().on_reply(node, self.phase, reply)

    def _on_objection(self, node: str, reply: Reply) -> Send | None:
        if self._copying:
            return self._count(node)
        return self._block(reply.promise) if reply.promise > self._target.tag else self._start_over()

    def _after_query(self) -> Send | None:
        self._target = target = self._largest()
        if not self._copying:
            if self._promise > target.tag:
                return self._block(self._promise)
            # The value looks expired, but nodes that lack it may not have sent their clocks. Let a ballot decide,
            # because it reads the clocks of a majority.
            if self._clocks and parse(target.kind).expired(min(self._clocks)):
                return self._block(NO_TAG)
        holders = tuple(n for n, r in self._replies.items() if r.tag == target.tag)
        if len(holders) >= self.majority or not self._write_back:
            self._acks = list(holders)
            self._succeed()
            return None
        behind = tuple(n for n in self._nodes if n not in holders)
        send = self._begin_store(target, behind, holders)
        self._stored_from = send.phase
        return send

    def _vouch(self, stores: list[tuple[str, Request]]) -> Send | None:
        """Send ``stores``. If a node's floor refused the write-back, also ask the holders to confirm the tag."""
        asks: list[tuple[str, Request]] = []
        if self._floored and self._rounds == VOUCHES:
            self._give_up(self._floored)
        elif self._floored:
            self._rounds += 1
            self._members = frozenset(self._acks) if self._ask_members else frozenset()
            self._vouching, self._floored, self._asked = self._floored, {}, set(self._members)
            asks = [(n, Query(want_value=False, bare=True)) for n in self._nodes if n in self._members]
            stores = stores if self._ask_members else self._vouched_stores()
        if self.decision is not None or not (stores or asks):
            return None
        self.phase += 1
        apart = (*stores, *asks)
        return Send(self.phase, tuple(n for n, _ in apart), apart[0][1], apart)

    def _vouched_stores(self) -> list[tuple[str, Request]]:
        stores: list[tuple[str, Request]] = [(n, Store(self._target, f.batch)) for n, f in self._vouching.items()]
        self._vouching = {}
        return stores

    def _on_member(self, node: str, phase: int, reply: Reply | NotDone) -> Send | None:
        if phase != self.phase or node not in self._asked:
            return None
        if isinstance(reply, NotDone):
            self._asked.discard(node)
            if not self._asked:
                self._give_up({**self._vouching, **self._floored})
            return None
        self._asked = set()
        if reply.register.tag != self._target.tag:
            return self._start_over()
        return self._vouch(self._vouched_stores())

    def _give_up(self, refused: dict[str, Floored]) -> None:
        self._failed.update(refused)
        self._vouching, self._floored = {}, {}
        if self._hopeless():
            self._fail()

    def _start_over(self) -> Send | None:
        """Restart the read, because the key has since been rewritten, or deleted and collected."""
        self._restarts += 1
        if self._restarts > RESTARTS:
            self._fail()
            return None
        self.phase += 1
        self._querying = True
        self._replies, self._acks, self._failed, self._target = {}, [], {}, EMPTY
        self._floored, self._vouching, self._members, self._asked = {}, {}, frozenset(), set()
        self._promise, self._clocks = NO_TAG, ()
        return Send(self.phase, self._nodes, VALUES)
