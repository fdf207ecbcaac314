"""A simulated request that can meet data format 2: what cp/service.py does with a Proposal, on the same pure code."""

from __future__ import annotations

from collections.abc import Callable
from dataclasses import replace

from cp_instance import DEADLINE, Instance, Operation

from holdfast.cp.ballot import Ballot, Change, Proposal
from holdfast.cp.contract import Range, Reply
from holdfast.cp.listing import ListPage
from holdfast.cp.registers import EMPTY, Read, Verdict, Write
from holdfast.nodes.guard import unsettled
from holdfast.versions import TOMBSTONE, VALUE, epoch_of


class Request(Operation):
    """``change`` None is a read; with ``promise``, the collector's. ``decision`` is set before ``done``."""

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
        self.decision = self._concluded = None
        super().__init__(instance, key, "write" if change else "read", change and change.value, done, False)

    def _make(self, names, epoch):
        instance, change, proposal = self.instance, self.change, self.proposal
        self._began = instance.events.now
        if proposal is None and change is None:
            return super()._make(names, epoch)
        if proposal is None:
            kind = TOMBSTONE if change.value is None else VALUE
            return Write(names, epoch, instance.writer(), kind, change.value, instance.clock(), change.ttl_ms)
        if proposal.sent and epoch > epoch_of(min(proposal.sent)):
            instance.events.count("retry in a new region epoch")
            if "sent again in a new region epoch" in self.controls:
                proposal.sent.clear()
        if "retries ignore the lineage" in self.controls:
            proposal.sent.clear()
        made = proposal.begin(names, epoch, unsettled(self.voters), instance.writer(), instance.clock())
        if isinstance(made, Ballot):
            instance.events.count("ballot while unsettled" if unsettled(self.voters) else "ballot")
            if "majority ballots after a promotion" in self.controls:
                made._unsettled_epoch = 0
            if "expiry by the fastest clock" in self.controls:
                made._kept = lambda: _kept_by_the_fastest_clock(made)
        return made

    def _deliver(self, inner, node, phase, reply):
        ignoring = {Write: "writes ignore promises", Read: "reads ignore promises"}.get(type(inner))
        if ignoring in self.controls and isinstance(reply, Reply):
            reply = replace(reply, promise="")
        super()._deliver(inner, node, phase, reply)

    def _send(self, send):
        if "412 without a store" in self.controls and getattr(self.inner, "_verdict", None) is Verdict.REJECTED:
            self.inner._succeed()
            self._end()
        else:
            super()._send(send)

    def _decided(self):
        if self.inner is not self._concluded:
            super()._decided()

    def _end(self):
        events, last = self.instance.events, self.inner.decision
        expired = last.verdict is Verdict.BLOCKED and not last.promise
        if expired:
            events.count("expired value met")
        if expired and not self.change and "expiry without a tombstone" in self.controls:
            self._finish(replace(last, verdict=Verdict.SUCCESS, register=EMPTY))
            return
        if last.verdict is Verdict.BLOCKED and self.proposal is None:
            events.count("plain write blocked" if self.change else "read blocked")
            self.proposal = Proposal(self.change).after_write(last) if self.change else Proposal(None)
        self._concluded = self.inner
        if result := (self.proposal.conclude(last) if self.proposal else last):
            self._finish(result)
        else:
            self.attempt = 0
            took = min(events.now - self._began, DEADLINE / 25)
            events.at(self.proposal.pause(events.random.random()) * took, self._retry, self.inner)

    def expire(self):
        if not self.over and self.inner is not self._concluded:
            super().expire()
        if not self.over:
            self._finish(self.proposal.give_up(self.inner.decision))

    def abandon(self):
        self.inner.on_deadline()
        self._finish(replace(self.inner.decision, verdict=Verdict.UNKNOWN))

    def _finish(self, decision):
        if "retries ignore the lineage" in self.controls and decision.verdict is Verdict.NO_QUORUM:
            decision = replace(decision, verdict=Verdict.UNKNOWN)  # the control is about applying twice
        self.decision = decision
        super()._end()


class Listing(Operation):
    """One page. Entries that need a read of their own are left out."""

    def __init__(self, instance: Instance, wanted: Range, done: Callable[[Listing], None]) -> None:
        self.wanted = wanted
        super().__init__(instance, "", "list", None, done, False)

    def _make(self, names, _epoch):
        return ListPage(names, self.wanted, unsettled(self.voters))


def _kept_by_the_fastest_clock(ballot):
    ballot._clocks = (max(ballot._clocks),)
    return Ballot._kept(ballot)
