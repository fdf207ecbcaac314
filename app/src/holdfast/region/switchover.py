"""The protocol of a planned switchover, which the new region's hosts carry out by themselves. Pure: no I/O, no clock.

Invariant: of promoting the new region and lifting the old region's fence, at most one happens.

The old primaries decide which. In the same step as its fence, each records the switchover as OFFERED. That record then
changes once, durably, to COMMITTED or CANCELLED:

- A worker votes COMMITTED only after every replica has shown the fence, and so holds every acknowledged write. It
  promotes only after a majority has recorded that vote.
- Whoever lifts the fence first calls ``cancel``, and continues only if that majority has become impossible.

Workers keep no state, so any of them can continue where another died. Until the commit they may lift the fence, so
nobody else may rely on it (``revocable``): a failover fences again at a higher epoch.

Procedures are generators that yield steps and are sent each result. agent/switchover.py runs them on real nodes, and
the simulator with arbitrary delays, crashes and competing operators.
"""

from __future__ import annotations

from collections.abc import Generator
from dataclasses import dataclass, replace
from enum import Enum, auto
from typing import Any

from ..nodes.guard import FENCED, VOTING, Guard, membership_mismatch
from ..nodes.status import Status, Statuses, majority, served_by
from .promotion import promote_plan
from .serving import RegionRefused, to_unfence

OFFERED, COMMITTED, CANCELLED = "offered", "committed", "cancelled"
#: How long to wait for the fence to reach the replicas. Clients are not served during this time.
CATCH_UP_SEC = 10.0


class Step(Enum):
    #: Pause briefly. The result is the seconds since all workers were ready.
    WAIT = auto()
    #: Poll the old or the new region's nodes. The result is their Statuses.
    POLL_OLD = auto()
    POLL_NEW = auto()


@dataclass(frozen=True, slots=True)
class Move:
    """Set the old primaries' guards to ``guards``, skipping any that changed since the poll ``seen``.

    ``offer``: a switchover record to store in the same step, or ''.
    """

    seen: Statuses
    guards: dict[str, Guard]
    offer: str = ""


@dataclass(frozen=True, slots=True)
class Vote:
    """Record a vote on every old primary that still holds the offer. COMMITTED also requires a fence at ``epoch``."""

    epoch: int
    value: str


type Steps[R] = Generator[Step | Move | Vote, Any, R]


def record(epoch: int, value: str) -> str:
    """Format a switchover record as the guard stores it."""
    return f"{epoch}:{value}"


def _epoch(node: Status) -> int:
    return int(node.switchover.partition(":")[0] or 0)


def committed(nodes: Statuses, epoch: int) -> bool:
    """Whether a majority has recorded COMMITTED. ``nodes`` may be the old primaries or their replicas."""
    return sum(node.switchover == record(epoch, COMMITTED) for node in nodes.values()) >= majority(len(nodes))


def _cannot_commit(old: Statuses, epoch: int, votes: tuple[str, ...]) -> bool:
    """Whether a majority for COMMITTED is ruled out, counting nodes that recorded one of ``votes`` as against it.

    A voter that reached ``epoch`` without an OFFERED record also counts, because it can never get one. A wiped node
    does not count, because it may have forgotten its vote.
    """

    def against(node: Status) -> bool:
        if not node.primary or node.guard is None:
            return False
        if _epoch(node) == epoch:
            return node.switchover in [record(epoch, vote) for vote in votes]
        voter = node.guard.state in VOTING or node.fenced_from in VOTING
        return voter and (OFFERED in votes or node.guard.region_epoch >= epoch)

    return sum(map(against, old.values())) > len(old) - majority(len(old))


def pending(old: Statuses, new: Statuses, region: str) -> int:
    """Return the epoch of the switchover that fenced ``region``.

    Return 0 if there is none, or if either region is known to have served since.
    """
    own = [node for name, node in old.items() if node.own_guard(region, name)]
    epoch = max(map(_epoch, own), default=0)
    return epoch if all(node.served_at < epoch for node in own) and served_by(new, region)[0] < epoch else 0


def revocable(old: Statuses, epoch: int) -> bool:
    """Whether the fence at ``epoch`` belongs to an uncommitted switchover, whose workers may still lift it."""
    return any(_epoch(node) == epoch for node in old.values()) and not committed(old, epoch)


def too_late(old: Statuses, new: Statuses, region: str) -> str:
    """Return why a pending switchover can no longer be cancelled, or '' if it can or there is none."""
    epoch = pending(old, new, region)
    return _refusal(epoch) if epoch and not _cannot_commit(old, epoch, (OFFERED, CANCELLED)) else ""


def _refusal(epoch: int) -> str:
    return (
        f"the switchover at region epoch {epoch} can no longer be cancelled, so the other region may be serving. "
        "Complete it with runbooks/dr_failover.yml. If that region is lost, power it off and run "
        "runbooks/open_region.yml with -e accept_data_loss=1"
    )


def cancel(old: Statuses, new: Statuses, region: str) -> Steps[None]:
    """Cancel a pending switchover, so that no worker promotes the new region.

    Call this before lifting the old region's fence. Raises RegionRefused if the switchover may be committed.
    """
    if epoch := pending(old, new, region):
        yield Vote(epoch, CANCELLED)
        if not _cannot_commit((yield Step.POLL_OLD), epoch, (CANCELLED,)):
            raise RegionRefused(_refusal(epoch))


@dataclass(frozen=True, slots=True)
class Switchover:
    """A switchover from the region ``old`` to the region ``new``. ``grace_sec`` is TOMBSTONE_GRACE_SEC."""

    old: str
    new: str
    epoch: int
    grace_sec: float

    def decide(self, delay_sec: float) -> Steps[None]:
        """Return once the switchover is committed. Raises RegionRefused if it fails or another command takes over.

        For ``delay_sec`` this worker only watches, so that normally just one acts. The caller bounds the total time.
        """
        while True:
            elapsed = yield Step.WAIT
            new = yield Step.POLL_NEW
            if committed(new, self.epoch):
                return
            if elapsed < delay_sec:
                continue
            old = yield Step.POLL_OLD
            if committed(old, self.epoch):
                return
            guards = self._guards(old)
            if not self.begun(old) and not self.begun(new):
                reason = self._unready(old, new)
                if elapsed >= CATCH_UP_SEC:
                    raise RegionRefused(reason or "the fence was not written in time")
                # Do not fence close to the timeout: another worker may give up, and would not promote its nodes.
                if reason or elapsed >= CATCH_UP_SEC / 2:
                    continue
            if missed := {name: guard for name, guard in guards.items() if guard.region_epoch < self.epoch}:
                fences = {name: replace(guard, state=FENCED, region_epoch=self.epoch) for name, guard in missed.items()}
                yield Move(old, fences, record(self.epoch, OFFERED))
            reason = self._behind(new) or self._unfit(new)
            if not reason and not _cannot_commit(old, self.epoch, (CANCELLED,)):
                yield Vote(self.epoch, COMMITTED)
            elif elapsed >= CATCH_UP_SEC and (yield from self._reopen()):
                raise RegionRefused(f"{reason or 'the switchover was cancelled'}; {self.old} is serving again")

    def begun(self, nodes: Statuses) -> bool:
        return any(_epoch(node) == self.epoch for node in nodes.values())

    def _guards(self, old: Statuses) -> dict[str, Guard]:
        """The old primaries' guards. Raises RegionRefused if another command has fenced one of them."""
        guards = {name: guard for name, node in old.items() if (guard := node.own_guard(self.old, name))}
        for name, guard in guards.items():
            ours = guard.region_epoch == _epoch(old[name]) == self.epoch
            if not ours and (guard.state == FENCED or guard.region_epoch >= self.epoch):
                raise RegionRefused(f"another command fenced {name} in {self.old} at region epoch {guard.region_epoch}")
        return guards

    def _unready(self, old: Statuses, new: Statuses) -> str:
        if down := [name for name, node in old.items() if not node.own_guard(self.old, name)]:
            return f"{self.new} does not see {', '.join(down)} in {self.old} as a running primary"
        if down := [name for name, node in new.items() if node.link != "up"]:
            return f"{', '.join(down)} in {self.new} is not replicating"
        return self._unfit(new)

    def _behind(self, new: Statuses) -> str:
        names = ", ".join(name for name, node in new.items() if _epoch(node) != self.epoch)
        return names and f"{names} in {self.new} did not catch up within {CATCH_UP_SEC:g} s"

    def _unfit(self, new: Statuses) -> str:
        """Return why promoting the new region would be refused, or '' if it would not."""
        detached = {name: replace(node, role="primary") for name, node in new.items()}
        try:
            promote_plan(detached, {}, frozenset(), self.new, self.epoch, self.grace_sec)
        except RegionRefused as error:
            return str(error)
        return membership_mismatch((node.guard for node in new.values()), new)

    def _reopen(self) -> Steps[bool]:
        """Try once to cancel the switchover and unfence the old region. Return True if no node was left to unfence."""
        old, new = (yield Step.POLL_OLD), (yield Step.POLL_NEW)
        self._guards(old)
        try:
            moves = to_unfence(old, new, self.old, self.epoch, confirmed=False)
            yield from cancel(old, new, self.old)
        except RegionRefused:
            return False
        yield Move(old, {name: after for name, (_, after) in moves.items()})
        return not moves
