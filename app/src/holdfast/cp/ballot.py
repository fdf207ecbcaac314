"""Conditional writes and expiry: CASPaxos (Rystsov, 2018) with tags as ballots, on top of cp/registers.py.

Pure state machines. A ballot b asks a majority of nodes to promise b, takes the register h with the largest tag among
their replies, and stores under b either a new value or h itself. A node does not enforce its promise on stores: it only
reports the promise. The caller enforces it with this rule, for ballots and plain operations alike:

    A node's answer counts for tag s only if its promise is at most s.

Invariant: no completed operation lies unseen between a ballot and the register that it builds on. If s counted on a
majority and b > s was promised by a majority, a node in both answered for s before it promised b, so b saw s or
something later. Repair, membership changes and settling therefore copy promises (repair/heal.py).

A node whose floor is above h, and which lacks the key, may have missed h, or may have collected a later tombstone since
the holder of h replied. The ballot then asks the other nodes again, and builds only on what they hold afterwards: once
a tombstone has been collected anywhere, no node holds anything older (cp/collect.py).

A ballot that changes nothing still stores h, with the same version. Otherwise h might be on a minority only, and a
later operation could contradict the answer (CASSANDRA-12126).

A store that did not count may still be read, so a request must not simply write again. Each register that a ballot
stores lists its latest versions, the *lineage*. A retry finds its own version there (applied), finds that the lineage
reaches back past it (not applied, and once this ballot is stored it never will be), or cannot tell (unknown). A
completed read of a larger tag proves as much as a stored ballot: by the invariant, no later ballot builds on less.

One ballot decides several requests (cp/proposer.py). It applies their changes in order and stores the last result, so
they take effect together or not at all, and share one entry in the lineage: the ballot's tag, which is also the last
write's version. The earlier writes get versions between h and the ballot, which nobody ever reads.

Expiry is a conditional delete: a ballot treats h as a tombstone once every clock in its majority has reached the
deadline. Later answers depend only on what is stored, so linearizability does not depend on clocks.
"""

from __future__ import annotations

from dataclasses import dataclass

from ..kinds import BOUND, Kind, is_value, parse
from ..versions import NO_TAG, TOMBSTONE, VALUE, epoch_of
from .contract import Condition, Floored, NotDone, Prepare, Register, Reply
from .registers import EMPTY, Decision, Operation, Send, Verdict

#: A register's lineage (its recent versions) has at most LINEAGE entries, and at most one older than LINEAGE_MS, which
#: no request outlasts. Truncating a lineage is safe: it can only turn a definite outcome into an unknown one.
LINEAGE, LINEAGE_MS = 16, 5000
#: How far a ballot's timestamp may trail the nodes' clocks when it seals an expired key for collection (cp/collect.py).
SEAL_SKEW_MS = 60_000


@dataclass(frozen=True, slots=True)
class Change:
    """What a write asks for. ``value`` None is a delete."""

    value: bytes | None
    ttl_ms: int | None = None
    condition: Condition | None = None

    def allowed(self, register: Register) -> bool:
        exists = register.tag != NO_TAG and is_value(register.kind)
        version = parse(register.kind).version(register.tag) if exists else None
        return self.condition is None or self.condition.holds(version)


class Proposal:
    """One request across all its rounds: a conditional write, or a plain read or write of a contended key.

    ``change``: None for a read.
    ``promise``: an unfinished ballot's tag, if known. The request then skips its first read and starts a higher ballot.
    ``seal``: the first ballot seals the register (cp/collect.py). ``promise`` is then the tag that every node holds.
    """

    def __init__(self, change: Change | None, promise: str = NO_TAG, seal: bool = False) -> None:
        self.change, self.promise, self.seal = change, promise, seal
        #: The stores sent for this request: tag -> the register to return if that store turns out to have been applied.
        self.sent: dict[str, Register] = {}
        #: If set, the request gets its own rounds instead of being batched.
        self.alone = bool(promise)
        self.result: Decision | None = None

    def after_write(self, blocked: Decision) -> Proposal:
        """Take over from a blocked plain write. Record its store, because a reader may already have seen the value."""
        self.sent[blocked.register.tag] = blocked.register
        return self

    def earlier_outcome(self, lineage: tuple[str, ...], epoch: int) -> Decision | None:
        """The outcome of this request's earlier stores, or None if the lineage proves that none was applied."""
        for tag, written in self.sent.items():
            if tag in lineage:
                return Decision(Verdict.SUCCESS, written, ())
        if self.sent and (lineage[-1] > min(self.sent) or epoch_of(min(self.sent)) != epoch):
            return Decision(Verdict.UNKNOWN, EMPTY, (), ("later writes or a failover hide whether it was applied",))
        return None

    def on_read(self, register: Register, epoch: int) -> Decision | None:
        """Decide the request from the ``register`` that a read returned. Return None if it needs a ballot."""
        if self.change is None:
            return Decision(Verdict.SUCCESS, register, ())
        if self.sent and (earlier := self.earlier_outcome(parse(register.kind).lineage or (register.tag,), epoch)):
            return earlier
        if self._sent_above(register) or self.change.allowed(register):
            return None
        return Decision(Verdict.REJECTED, EMPTY, ())

    def _sent_above(self, register: Register) -> bool:
        """Whether this request has sent a store with a larger tag than ``register``.

        If so, the write may have been applied, then deleted and garbage-collected. A read cannot rule that out: only a
        ballot sees the nodes' garbage collection floors.
        """
        return max(self.sent, default=NO_TAG) > register.tag


class Ballot(Operation):
    """One CASPaxos round (prepare, then store) for the requests in ``members``, under one set of guards.

    NO_QUORUM and BLOCKED end only this attempt. Its store may still take effect, so ``Proposal.sent`` records it.

    ``tags`` has an unused tag for each member, in ascending order; the last is the ballot's own. ``expected`` is set
    when sealing (cp/collect.py), and must still be the key's largest tag.
    """

    def __init__(
        self,
        nodes: tuple[str, ...],
        tags: list[str],
        members: list[Proposal],
        unsettled_epoch: int = 0,
        expected: str = NO_TAG,
    ) -> None:
        super().__init__(nodes, unsettled_epoch)
        self._tags, self._tag, self._members, self._expected = tags, tags[-1], members, expected
        self._floor = NO_TAG
        #: The floor of each node that replied without the key, since the latest prepare was sent.
        self._lacking: dict[str, str] = {}
        #: Each member's result. Valid only once the ballot has succeeded.
        self.outcomes: dict[Proposal, Decision] = {}

    def start(self) -> Send:
        return Send(1, self._nodes, Prepare(self._tag))

    def on_reply(self, node: str, phase: int, reply: Reply | NotDone) -> Send | None:
        if self.decision is None and phase == self.phase:
            if isinstance(reply, Floored):
                return self._block(reply.floor)
            if isinstance(reply, Reply):
                if max(reply.promise, reply.floor) > self._tag:
                    return self._block(max(reply.promise, reply.floor))
                self._floor = max(self._floor, reply.floor)
                if reply.register.tag == NO_TAG:
                    self._lacking.setdefault(node, reply.floor)
        return super().on_reply(node, phase, reply)

    def _after_query(self) -> Send | None:
        if self._may_be_collected():
            return self._prepare_again()
        if self._expected and not self._may_seal():
            return self._block(NO_TAG)
        # Every request's version must exceed the stored tag and the floor. Retry if the lowest one does not.
        if max(self._largest().tag, self._floor) > self._tags[0]:
            return self._block(NO_TAG)
        stored = self._kept()
        past = parse(stored.kind).lineage
        writes: list[tuple[Proposal, Change]] = []
        for member in self._members:
            if member.change is None:
                continue
            if earlier := member.earlier_outcome(past, epoch_of(self._tag)):
                self.outcomes[member] = earlier
            elif member.change.allowed(stored):
                stored = self._changed(member.change, self._tag, past)
                writes.append((member, member.change))
            else:
                self.outcomes[member] = Decision(Verdict.REJECTED, EMPTY, ())
        for (member, change), version in zip(reversed(writes), reversed(self._tags), strict=False):
            member.sent[self._tag] = stored if version == self._tag else self._changed(change, version, ())
            self.outcomes[member] = Decision(Verdict.SUCCESS, member.sent[self._tag], ())
        for member in self._members:
            if member.change is None:
                self.outcomes[member] = Decision(Verdict.SUCCESS, stored, ())
        return self._begin_store(stored, self._nodes, ())

    def _may_be_collected(self) -> bool:
        return NO_TAG < self._largest().tag < max(self._lacking.values(), default=NO_TAG)

    def _prepare_again(self) -> Send:
        """Keep only the replies that lack the key, and repeat the prepare on the other nodes."""
        self.phase += 1
        self._lacking = {}
        self._replies = {node: held for node, held in self._replies.items() if held.tag == NO_TAG}
        others = tuple(node for node in self._nodes if node not in self._replies and node not in self._failed)
        return Send(self.phase, others, Prepare(self._tag))

    def _may_seal(self) -> bool:
        """Whether the key is unchanged and this ballot's tag is recent.

        A backdated seal would shorten the expiry grace period.
        """
        return self._largest().tag == self._expected and _counter(self._tag) >= max(self._clocks) - SEAL_SKEW_MS

    def _kept(self) -> Register:
        """Return the latest register under this ballot's tag, keeping its version.

        An absent or expired key becomes a tombstone.
        """
        held = self._largest()
        if held.tag == NO_TAG:
            return Register(self._tag, str(Kind(TOMBSTONE, None, (self._floor + BOUND,))), None)
        kind = parse(held.kind)
        lineage = kind.lineage or (held.tag,)
        if kind.expired(min(self._clocks)):
            return Register(self._tag, str(Kind(TOMBSTONE, None, lineage)), None)
        return Register(self._tag, str(kind._replace(lineage=lineage)), held.value)

    def _changed(self, change: Change, tag: str, past: tuple[str, ...]) -> Register:
        recent = sum(_counter(tag) - _counter(version) < LINEAGE_MS for version in past)
        lineage = (tag, *past[: recent + 1])[:LINEAGE]
        letter = TOMBSTONE if change.value is None else VALUE
        return Register(tag, str(Kind(letter, self._expiry(change.ttl_ms), lineage)), change.value)

    def _hopeless(self) -> bool:
        return super()._hopeless() and (self._querying or self._storing_is_decided())

    def _fail(self) -> None:
        if not self._querying and self._refused_by_all():
            for member in self._members:
                member.sent.pop(self._tag, None)
        super()._fail()


def _counter(version: str) -> int:
    return int(version[9:25] or "0", 16)
