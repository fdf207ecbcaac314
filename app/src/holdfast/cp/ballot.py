"""Conditional writes and expiry: CASPaxos (Rystsov, 2018) with tags as ballots, beside cp/registers.py.

Pure state machines. A ballot b asks a majority for its promise, takes the register h with the largest tag among them,
and stores under b either a new value or h itself. Nodes store as they always do and only report their promise. The
counting rule, for ballots and plain operations alike:

    A node's answer counts for tag s only if its promise is at most s.

Invariant: no completed operation lies unseen between a ballot and the register that it builds on. If s counted on a
majority and b > s was promised by a majority, a node in both answered for s before it promised b, so b saw s or
something later. Repair, membership changes and settling therefore copy promises (repair/heal.py).

A ballot that changes nothing still stores h, with the same version. Otherwise h might be on a minority only, and a
later operation could contradict the answer (CASSANDRA-12126).

A store that did not count may still be read, so a request must not simply write again. Each register that a ballot
stores lists its latest versions, the *lineage*. A retry finds its own version there (applied), finds that the lineage
reaches back past it (not applied, and once this ballot is stored it never will be), or cannot tell (unknown).

Expiry is a conditional delete: a ballot takes h for a tombstone once every clock in its majority has reached the
deadline. Only what is stored decides later answers, so linearizability trusts no clock.
"""

from __future__ import annotations

import math
from dataclasses import dataclass, replace

from ..kinds import BOUND, Kind, is_value, parse
from ..versions import NO_TAG, TOMBSTONE, VALUE, epoch_of, next_tag, sealed
from .contract import Condition, Floored, NotDone, Prepare, Register, Reply
from .registers import Decision, Operation, Read, Send, Verdict

#: A lineage keeps at most so many versions, and only one that is older than any running request. A shorter one can
#: only turn a definite answer into an unknown one.
LINEAGE, LINEAGE_MS = 16, 5000
#: So often a read gives way to another request's ballot before it runs one of its own.
REREADS = 3
#: What one more read and then a ballot take, in durations of a read.
REREAD_AND_BALLOT = 3
#: The longest pause, in durations of the last attempt. A request that has sent its value must return before the
#: lineage has moved past it.
BACKOFF, BACKOFF_SENT = 16, 4
#: How far the time of a seal may be behind the nodes' clocks.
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
    """One request over all its attempts: a conditional write, or a plain read or write that was BLOCKED.

    The caller runs the operation from ``begin``, passes its decision to ``conclude``, and repeats that after a
    ``pause`` until there is a result; at its deadline it calls ``give_up``. ``change`` None is a read. ``promise``: one
    that a ballot is to close, without reading first. With ``seal`` it is instead a tag that every node holds, and the
    first ballot seals that register (cp/collect.py).
    """

    def __init__(self, change: Change | None, promise: str = NO_TAG, seal: bool = False) -> None:
        self.change = change
        #: The kinds that this request has sent, by version, oldest first.
        self.sent: dict[str, str] = {}
        #: The largest tag or promise seen.
        self.top = promise
        self._reading, self._rereads, self._conflicts = not promise, 0, 0
        self._waits, self._seal, self._proposed = False, seal, False

    def after_write(self, blocked: Decision) -> Proposal:
        """Continue a plain write, whose value may have been read already."""
        self.sent[blocked.register.tag] = blocked.register.kind
        self._reading = False
        return self

    def begin(self, nodes: tuple[str, ...], epoch: int, unsettled_epoch: int, writer: str, clock_ms: int) -> Operation:
        if self._reading:
            return Read(nodes, unsettled_epoch=unsettled_epoch)
        # Without voters the epoch is 0, and nothing is sent.
        above = self.top if epoch_of(self.top) <= epoch else NO_TAG
        self._proposed = True
        if self._seal:
            expected, self._seal = self.top, False
            tag = next_tag(above, epoch, sealed(writer), clock_ms)
            self.top = max(self.top, tag)
            return Ballot(nodes, tag, self, unsettled_epoch, expected)
        return Ballot(nodes, next_tag(above, epoch, writer, clock_ms), self, unsettled_epoch)

    def conclude(self, decision: Decision) -> Decision | None:
        """The result of the request, or None if it needs another attempt."""
        self.top = max(self.top, decision.register.tag, decision.promise)
        self._waits = bool(decision.promise)
        if decision.verdict is Verdict.BLOCKED:
            self._conflicts += self._waits
            self._rereads = self._rereads + 1 if self._reading else 0
            # A read disturbs nobody, and the ballot that was in the way has often made the condition false.
            self._reading = self._waits and not self.sent and self._rereads <= REREADS
            return None
        if decision.verdict is Verdict.NO_QUORUM:
            return self.give_up(decision)
        if not self._reading or self.change is None:
            return decision
        if not self.change.allowed(decision.register):
            return replace(decision, verdict=Verdict.REJECTED)
        self._reading = False
        return None

    def pause(self, draw: float, left: float = math.inf) -> float:
        """How long to wait. That and the time ``left`` are in durations of the last attempt; ``draw`` is from 0 to 1.

        The promise in the way may be a dead proposer's, so rereads end while there is still time for a ballot.
        """
        if not self._proposed:
            left -= REREAD_AND_BALLOT
            self._reading = self._reading and left > 0
        longest: int = min(2**self._conflicts, BACKOFF_SENT if self.sent else BACKOFF)
        return max(0.0, min(draw * longest, left / 2)) if self._waits else 0.0

    def give_up(self, last: Decision) -> Decision:
        return replace(last, verdict=Verdict.UNKNOWN if self.sent else Verdict.NO_QUORUM)


class Ballot(Operation):
    """One attempt under one set of guards. NO_QUORUM and BLOCKED end the attempt only: see ``Proposal.sent``.

    ``expected``: for a seal, the tag that must still be the largest.
    """

    def __init__(
        self, nodes: tuple[str, ...], tag: str, proposal: Proposal, unsettled_epoch: int = 0, expected: str = NO_TAG
    ) -> None:
        super().__init__(nodes, unsettled_epoch)
        self._tag, self._proposal, self._expected = tag, proposal, expected
        self._floor = NO_TAG
        self._verdict, self._result = Verdict.SUCCESS, self._target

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
        return super().on_reply(node, phase, reply)

    def _after_query(self) -> Send | None:
        if self._expected and not self._may_seal():
            return self._block(NO_TAG)
        sent, change = self._proposal.sent, self._proposal.change
        self._result = stored = self._kept()
        past = parse(stored.kind).lineage
        if applied := next((version for version in sent if version in past), None):
            self._result = Register(applied, sent[applied], None)
        elif sent and (past[-1] > min(sent) or epoch_of(min(sent)) != epoch_of(self._tag)):
            why = "later writes or a failover hide whether it was applied"
            self.decision = Decision(Verdict.UNKNOWN, stored, (), (why,))
            return None
        elif change is not None and change.allowed(stored):
            self._result = stored = self._changed(change, past)
            sent[self._tag] = stored.kind
        elif change is not None:
            self._verdict = Verdict.REJECTED
        return self._begin_store(stored, self._nodes, ())

    def _may_seal(self) -> bool:
        """A seal from a slow clock would shorten the grace."""
        return self._largest().tag == self._expected and _counter(self._tag) >= max(self._clocks) - SEAL_SKEW_MS

    def _kept(self) -> Register:
        """The latest register with its version, under this ballot's tag. Absent or expired, it becomes a tombstone."""
        held = self._largest()
        if held.tag == NO_TAG:
            return Register(self._tag, str(Kind(TOMBSTONE, None, (self._floor + BOUND,))), None)
        kind = parse(held.kind)
        lineage = kind.lineage or (held.tag,)
        if kind.expired(min(self._clocks)):
            return Register(self._tag, str(Kind(TOMBSTONE, None, lineage)), None)
        return Register(self._tag, str(kind._replace(lineage=lineage)), held.value)

    def _changed(self, change: Change, past: tuple[str, ...]) -> Register:
        recent = sum(_counter(self._tag) - _counter(version) < LINEAGE_MS for version in past)
        lineage = (self._tag, *past[: recent + 1])[:LINEAGE]
        letter = TOMBSTONE if change.value is None else VALUE
        return Register(self._tag, str(Kind(letter, self._expiry(change.ttl_ms), lineage)), change.value)

    def _hopeless(self) -> bool:
        return super()._hopeless() and (self._querying or self._storing_is_decided())

    def _succeed(self) -> None:
        self.decision = Decision(self._verdict, self._result, tuple(self._acks))

    def _fail(self) -> None:
        if not self._querying and self._refused_by_all():
            self._proposal.sent.pop(self._tag, None)
        self._proposal.top = max(self._proposal.top, self._tag)
        super()._fail()


def _counter(version: str) -> int:
    return int(version[9:25] or "0", 16)
