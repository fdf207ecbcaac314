"""A simulated request in data format 2. Mirrors cp/queues.py, driving the same pure Proposer."""

from __future__ import annotations

from collections.abc import Callable
from dataclasses import replace
from unittest import mock

from holdfast.cp.ballot import Ballot, Change, Proposal
from holdfast.cp.contract import Range, Reply
from holdfast.cp.fast_ballot import FastBallot
from holdfast.cp.listing import ListPage
from holdfast.cp.proposer import Proposer
from holdfast.cp.registers import EMPTY, Decision, Read, Verdict, Write
from holdfast.nodes.guard import unsettled
from holdfast.versions import TOMBSTONE, VALUE, epoch_of

from app.tests.simulation.cp_instance import DEADLINE, Instance, Operation


class Request(Operation):
    """One read or write of a key. ``change`` is None for a read. Only the collector passes ``promise``.

    The result is stored in ``decision`` before ``done`` is called.
    """

    def __init__(
        self,
        instance: Instance,
        key: str,
        change: Change | None,
        done: Callable[[Request], None],
        promise: str = "",
        seal: bool = False,
    ) -> None:
        self.change, self.controls = change, instance.controls
        self.proposal = Proposal(change, promise, seal) if promise or (change and change.condition) else None
        self.decision = self.inner = self.proposer = None
        super().__init__(instance, key, "write" if change else "read", change and change.value, done, False)

    def _begin(self):
        if self.proposal and not self.proposer:
            self._enqueue()
        else:
            super()._begin()

    def _enqueue(self, blocked=None):
        empty = Proposer(fast=self.instance.fast_ballots), []
        self.proposer, self.requests = self.instance.queues.setdefault(self.key, empty)
        self.proposer.queue.append(self.proposal)
        self.requests.append(self)
        if "412 by a read below the store" in self.controls:
            self.proposal._sent_above = lambda _register: False
        if "ballots below a member's store" in self.controls:
            self.proposer._above = lambda _epoch: self.proposer._top
        first = self.requests[0]
        if first is self:
            if blocked:
                self.proposer.conclude(blocked)
            self._lead()
        elif first.inner and f"joins a running {type(first.inner).__name__.lower()}" in self.controls:
            self._join_late(first.inner)

    def _join_late(self, running):
        if isinstance(running, Read):
            self.proposer.members.append(self.proposal)
        elif running.outcomes and not self.proposal.sent and (seen := self.proposal.on_read(running._target, 0)):
            running.outcomes[self.proposal] = seen
            self.proposer.members.append(self.proposal)

    def _lead(self):
        if not self.over:
            self.attempt = 0
            self.proposer.open_round()
            self._begin()

    def _make(self, names, epoch):
        instance, change, proposal = self.instance, self.change, self.proposal
        self._began = instance.events.now
        if proposal is None and change is None:
            return super()._make(names, epoch)
        if proposal is None:
            kind = TOMBSTONE if change.value is None else VALUE
            return Write(names, epoch, instance.writer(), kind, change.value, instance.clock(), change.ttl_ms)
        for member in self.proposer.members:
            if member.sent and epoch > epoch_of(min(member.sent)):
                instance.events.count("retry in a new region epoch")
                if "sent again in a new region epoch" in self.controls:
                    member.sent.clear()
            if "retries ignore the lineage" in self.controls:
                member.sent.clear()
        made = self.proposer.begin(names, epoch, unsettled(self.voters), instance.writer, instance.clock())
        if isinstance(made, Ballot):
            instance.events.count("ballot while unsettled" if unsettled(self.voters) else "ballot")
            if "majority ballots after a promotion" in self.controls:
                made._unsettled_epoch = 0
            if "expiry by the fastest clock" in self.controls:
                made._kept = lambda: _kept_by_the_fastest_clock(made)
            if "ballots ignore a collection" in self.controls:
                made._may_be_collected = lambda: False
            if "one version for a whole ballot" in self.controls:
                made._tags = [made._tag] * len(made._tags)
            if "conditions ignore the ballot's writes" in self.controls:
                made._after_query = lambda: _checked_against_the_old_value(made)
        if isinstance(made, FastBallot):
            _break_fast_ballot(made, self.controls)
        return made

    def _deliver(self, inner, node, phase, reply):
        ignoring = {Write: "writes ignore promises", Read: "reads ignore promises"}.get(type(inner))
        if ignoring in self.controls and isinstance(reply, Reply):
            reply = replace(reply, promise="")
        super()._deliver(inner, node, phase, reply)

    def _send(self, send):
        verdicts = {outcome.verdict for outcome in getattr(self.inner, "outcomes", {}).values()}
        if "412 without a store" in self.controls and verdicts == {Verdict.REJECTED}:
            self.inner._succeed()
            self._end()
        else:
            super()._send(send)

    def _end(self):
        events, ended, last = self.instance.events, self.inner, self.inner.decision
        self.inner = None
        expired = last.verdict is Verdict.BLOCKED and not last.promise
        if expired:
            events.count("expired value met")
        if expired and not self.change and "expiry without a tombstone" in self.controls:
            self._finish(replace(last, verdict=Verdict.SUCCESS, register=EMPTY))
        elif self.proposer:
            self._conclude(ended)
        elif last.verdict is Verdict.BLOCKED:
            events.count("plain write blocked" if self.change else "read blocked")
            self.proposal = Proposal(self.change).after_write(last) if self.change else Proposal(None)
            self._enqueue(last)
        else:
            self._finish(last)

    def _conclude(self, ended):
        events, members = self.instance.events, self.proposer.members
        self.proposer.conclude(ended.decision)
        decided = [member for member in members if member.result]
        if isinstance(ended, FastBallot):
            events.count(f"fast {'read' if ended.only_read else 'ballot'} {ended.decision.verdict.value}")
        if len(decided) > 1:
            events.count(f"shared {type(ended).__name__.lower()}")
        if isinstance(ended, Ballot) and sum(ended._tag in member.sent for member in members) > 1:
            events.count("several writes in a ballot")
        if isinstance(ended, Read) and any(member.sent for member in decided):
            events.count("sent write decided by a read")
        for request in [request for request in self.requests if request.proposal.result]:
            request._finish(request.proposal.result)
        took = min(events.now - self._began, DEADLINE / 25)
        events.at(self.proposer.pause(events.random.random()) * took, self._lead)

    def expire(self):
        """Time out this request. If it is part of a running round, end that round for all requests in it."""
        if not self.over and not self.proposer:
            super().expire()
        if not self.over and self.proposal in self.proposer.members and "leaves a running round" not in self.controls:
            Operation.expire(self.requests[0])
        if not self.over:
            self.proposer.give_up(self.proposal)
            self._finish(self.proposal.result)

    def abandon(self):
        self._finish(Decision(Verdict.UNKNOWN, EMPTY, ()))

    def _finish(self, decision):
        if "retries ignore the lineage" in self.controls and decision.verdict is Verdict.NO_QUORUM:
            # Report UNKNOWN instead, so that the only violation this negative control causes is a write applied twice.
            decision = replace(decision, verdict=Verdict.UNKNOWN)
        self.decision = decision
        if self.proposer:
            self._leave()
        super()._end()

    def _leave(self):
        led = self.requests[0] is self
        self.requests.remove(self)
        self.proposer.queue.remove(self.proposal)
        if not self.requests:
            self.instance.queues.pop(self.key, None)
        elif led:
            self.proposer.members = []
            self.instance.events.at(0, self.requests[0]._lead)


class Listing(Operation):
    """A request for one page of a key listing. Unlike the real service, it does not re-read undecided keys."""

    def __init__(self, instance: Instance, wanted: Range, done: Callable[[Listing], None]) -> None:
        self.wanted = wanted
        super().__init__(instance, "", "list", None, done, False)

    def _make(self, names, _epoch):
        return ListPage(names, self.wanted, unsettled(self.voters))


def _break_fast_ballot(ballot, controls):
    end_as_read = ballot._end_as_read

    def broken():
        if "fast store on one promise" in controls and ballot._promise == ballot._tag:
            return Ballot._after_query(ballot)
        if "fast 412 from one node" in controls:
            ballot.majority = 1
        if "fast 412 under a promise" in controls:
            ballot._promise = ""
        return end_as_read()

    ballot._end_as_read = broken
    if "fast store on the first reply" in controls:
        ballot._heard_enough = lambda: True
    if "fast majority after a promotion" in controls:
        ballot._unsettled_epoch = 0
    if "fast ballots ignore expiry" in controls:
        ballot._kept = lambda: _kept_without_expiry(ballot)


def _kept_without_expiry(ballot):
    with mock.patch.object(ballot, "_clocks", (0,)):
        return Ballot._kept(ballot)


def _kept_by_the_fastest_clock(ballot):
    ballot._clocks = (max(ballot._clocks),)
    return Ballot._kept(ballot)


def _checked_against_the_old_value(ballot):
    allowed, old = Change.allowed, ballot._kept()
    with mock.patch.object(Change, "allowed", lambda change, _register: allowed(change, old)):
        return Ballot._after_query(ballot)
