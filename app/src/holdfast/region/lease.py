"""The protocol of automatic failover: a witness, leases and a claim. Pure: no I/O, no clock.

Invariant: once a promotion has waited out the leases, no worker of the old region holds a lease or ever gets one. A
worker checks its lease after executing a request, so it acknowledges nothing that ran after the new region opened.

A lease is a read (Gray and Cheriton, "Leases", SOSP 1989). It lasts LEASE_SEC from the moment at which the worker
*sent* a read that found any of these:

1. the witness names the worker's region;
2. a majority of the other region's nodes are replicas;
3. one voting node of its own region has its switch (nodes/switch.py) off.

A takeover ends all three. It claims the witness (1) and detaches the replicas (2). A claim needs an armed witness, and
the witness is armed only while no switch is off (3): ``arm`` writes every node before the witness, and ``disarm``
writes the witness before any node. The takeover then waits WAIT_SEC from having seen both the claim and the detached
nodes. Every read that granted a lease was sent before that, so the lease is over.

Assumptions: a worker's clock measures LEASE_SEC within WAIT_SEC of the waiting host's clock, and the witness is never
rolled back to an earlier state. A blank witness is safe, as it names no region.

Procedures are generators that yield steps and are sent each result: region/witness.py runs them on real nodes, and the
simulator with arbitrary delays, crashes and clocks.
"""

from __future__ import annotations

from collections.abc import Collection, Generator
from dataclasses import dataclass, replace
from enum import Enum, auto
from typing import Any

from ..nodes.guard import FENCED, MEMBER, VOTING, Guard
from ..nodes.status import Status, Statuses, majority, served_by
from ..nodes.switch import Switch, latest, parse
from .serving import RegionRefused

LEASE_SEC = 6.0
WAIT_SEC = 7.0
OFF, ARMED, CLAIMED = "off", "armed", "claimed"
#: Who claimed the witness. Only an AGENT claim pages the on-call engineer, and agents ignore OPERATOR claims.
AGENT, DRILL, OPERATOR = "agent", "drill", "operator"
NO_WITNESS = "the witness is unreachable"
RESET = "the witness is blank, or older than the nodes' record of it. Reset it with `holdfast region auto off`"
RACE = "another process changed the witness or a node at the same time; run this again"


class Lease:
    """One worker's lease. Times are seconds on a clock that keeps running while the machine is suspended."""

    def __init__(self) -> None:
        self.until = float("-inf")

    def renew(self, sent: float) -> None:
        """Extend the lease to LEASE_SEC after the granting read was ``sent``. Racing calls are safe without a lock."""
        self.until = max(self.until, sent + LEASE_SEC)


def replicas_grant(peers: Statuses) -> bool:
    """Whether the other region grants a lease: a majority of its nodes are replicas, so it has not been promoted."""
    return sum(s.reachable and s.role == "replica" for s in peers.values()) >= majority(len(peers))


@dataclass(frozen=True, slots=True)
class Record:
    """The record on the witness. The defaults describe a blank witness.

    ``region``: the region to which the witness grants leases.
    ``term``: a counter that rises whenever the nodes' failover switches are set.
    ``epoch``: the highest region epoch that ``region`` has reported or, after a claim, the claimed epoch.
    """

    state: str = ""
    region: str = ""
    term: int = 0
    epoch: int = 0
    by: str = ""
    note: str = ""


class Step(Enum):
    #: Poll this region's nodes, or the other region's. The result is their Statuses.
    POLL_OWN = auto()
    POLL_PEERS = auto()
    #: The result is a Record, or None if the witness did not answer.
    READ_WITNESS = auto()
    #: SAVE_ROLE records on disk that this host's nodes start as primaries. DETACH stops their replication.
    SAVE_ROLE = auto()
    DETACH = auto()


@dataclass(frozen=True, slots=True)
class Swap:
    """Compare-and-swap the witness's record on its state, region and term. The result is True on success."""

    old: Record
    new: Record


@dataclass(frozen=True, slots=True)
class SetSwitch:
    """Set a node's failover switch, unless its guard changed or it has a later term. The result is True on success."""

    guard: Guard
    off: bool
    term: int


@dataclass(frozen=True, slots=True)
class Sleep:
    seconds: float


Action = Step | Swap | SetSwitch | Sleep
type Steps[R] = Generator[Action, Any, R]


def switch(nodes: Statuses) -> Switch:
    return latest(s.failover for s in nodes.values())


def voters(own: Statuses, region: str) -> list[Guard]:
    return [g for n, s in own.items() if (g := s.own_guard(region, n)) is not None and g.state in VOTING]


def is_reset(record: Record, own: Statuses) -> bool:
    """Whether the witness is blank, or its term is behind the nodes'.

    Each new term is written to the witness first, so a node is ahead only if the witness was wiped or bypassed.
    """
    return not record.state or record.term < switch(own).term


def arm(region: str) -> Steps[None]:
    """Arm automatic failover. Must run in the active region. Raises RegionRefused."""
    own = yield Step.POLL_OWN
    members = [g for g in voters(own, region) if g.state == MEMBER]
    if missing := sorted(set(own) - {g.node for g in members}):
        raise RegionRefused(f"{', '.join(missing)}: down, not voting, or still syncing after a promotion")
    record = yield Step.READ_WITNESS
    if record is None:
        raise RegionRefused(NO_WITNESS)
    if is_reset(record, own) or record.region != region:
        raise RegionRefused(RESET)
    opened = Record(OFF, region, record.term + 1, members[0].region_epoch)
    yield from _must(Swap(record, opened))
    for guard in members:
        yield from _must(SetSwitch(guard, False, opened.term))
    yield from _must(Swap(opened, replace(opened, state=ARMED)))


def disarm(region: str, confirmed: bool) -> Steps[list[str]]:
    """Disarm automatic failover, and return the nodes whose switch is now off. Raises RegionRefused.

    Must run in the active region. ``confirmed``: an operator vouches that the unreachable nodes of the other region are
    not being promoted.
    """
    own = yield Step.POLL_OWN
    guards = voters(own, region)
    if not guards:
        raise RegionRefused(f"no node of {region} votes. Run this in the active region")
    epoch = max(g.region_epoch for g in guards)
    record = yield Step.READ_WITNESS
    term = max(switch(own).term, record.term if record else 0) + 1
    if record is None:
        if not confirmed:
            raise RegionRefused(f"{NO_WITNESS} and may be armed. {_override(region)}")
        yield from _check_standby(region, epoch, confirmed)
    else:
        if is_reset(record, own) or record.region != region:
            # A takeover may be under way. It detaches the replicas and then rereads its claim, so do the reverse: erase
            # the claim, then check that the replicas are still attached. The first check only avoids erasing a
            # legitimate claim.
            yield from _check_standby(region, epoch, confirmed)
            erased = Record(OFF, "", term, record.epoch)
            yield from _must(Swap(record, erased))
            yield from _check_standby(region, epoch, confirmed)
            record = erased
        yield from _must(Swap(record, Record(OFF, region, term, epoch)))
    done = []
    for guard in guards:
        if (yield SetSwitch(guard, True, term)):
            done.append(guard.node)
    if not done:
        raise RegionRefused(RACE)
    return done


def spread(region: str, own: Statuses, record: Record) -> Steps[None]:
    """Copy the region's failover switch to repaired or new nodes.

    When armed, a node's replica needs the setting to take over. When off, the node's zone needs it to serve alone. Read
    ``record`` after ``own``: equal terms then prove that no later ``arm`` had started when ``own`` was read.
    """
    off = record.state == OFF
    if record.region == region and record.state != CLAIMED and switch(own) == Switch(record.term, off):
        for guard in voters(own, region):
            if parse(own[guard.node].failover) != Switch(record.term, off, guard.incarnation):
                yield SetSwitch(guard, off, record.term)


def _check_standby(region: str, epoch: int, confirmed: bool) -> Steps[None]:
    def unpromotable(name: str, peer: Status) -> bool:
        if not peer.reachable:
            return confirmed
        if peer.role == "replica" or peer.guard is None:
            return peer.role == "replica" or not peer.reason
        return peer.guard.region != region and peer.guard.node == name and peer.guard.state == FENCED

    peers = yield Step.POLL_PEERS
    if served_by(peers, region)[0] >= epoch:
        raise RegionRefused("the other region is or was active more recently. Run `holdfast health`")
    if sum(unpromotable(n, s) for n, s in peers.items()) < majority(len(peers)):
        seen = confirmed or all(s.reachable for s in peers.values())
        fix = "Complete that with dr_failover, or undo it with dr_follow" if seen else _override(region)
        raise RegionRefused(f"too few of the other region's nodes are replicas, so it may be taking over. {fix}")


def _override(region: str) -> str:
    return f"Fix that or, if you know that the other region is down, run: holdfast region auto off --confirm {region}"


def _must(step: Swap | SetSwitch) -> Steps[None]:
    if not (yield step):
        raise RegionRefused(RACE)


def unclaimable(record: Record | None, own: Statuses, region: str) -> str:
    """Return why ``region`` can neither claim the witness nor resume its claim, or '' if it can.

    An armed witness is not enough: if it missed a manual failover, it names a region that now serves without a lease.
    So the replicas must also show the failover switch on, at the witness's term.
    """
    if record is None:
        return NO_WITNESS
    if (record.state, record.region == region) not in ((ARMED, False), (CLAIMED, True)):
        return "the witness is not armed for a failover to this region"
    guards = {n: s.guard for n, s in own.items() if s.guard is not None}
    replicas = {n: own[n] for n, g in guards.items() if g.region != region}
    if any(n not in replicas and (record.state, g.region_epoch) != (CLAIMED, record.epoch) for n, g in guards.items()):
        return "this region's nodes are not replicas of the active region"
    if (replicas or not guards) and switch(replicas) != Switch(record.term, False):
        return "the replicas do not show that the active region is armed"
    return ""


def claim(region: str, epoch: int, by: str, note: str = "", without: Collection[str] = ()) -> Steps[Record]:
    """Claim the witness and return the claim, or this region's existing one. Raises RegionRefused."""
    own = yield Step.POLL_OWN
    record: Record = yield Step.READ_WITNESS
    if reason := unclaimable(record, {n: s for n, s in own.items() if n not in without}, region):
        raise RegionRefused(reason)
    if record.state == CLAIMED:
        return record
    claimed = Record(CLAIMED, region, record.term, epoch, by, note)
    yield from _must(Swap(record, claimed))
    return claimed


def detach() -> Steps[None]:
    """Detach this host's replicas.

    Save their role first, because a node that restarted as a replica would grant leases again.
    """
    yield Step.SAVE_ROLE
    yield Step.DETACH


def await_expiry(claimed: Record, without: Collection[str] = ()) -> Steps[Statuses]:
    """Wait until all leases expire and return the detached nodes. Raises RegionRefused.

    Returns an empty result immediately if a node is not detached yet.
    """
    own = yield Step.POLL_OWN
    detached = {n: s for n, s in own.items() if n not in without}
    if len(detached) < majority(len(own)) or not all(s.primary for s in detached.values()):
        return {}
    # Read the witness after the nodes: a concurrent ``disarm`` then either sees them detached or stops us here.
    if not _is_claim((yield Step.READ_WITNESS), claimed):
        raise RegionRefused("the witness is unreachable or no longer holds this region's claim")
    yield Sleep(WAIT_SEC)
    record = yield Step.READ_WITNESS
    if record is not None and not _is_claim(record, claimed):
        raise RegionRefused("an operator withdrew the claim")
    return detached


def check_detached(own: Statuses, waited: Statuses) -> None:
    """Raise RegionRefused unless the nodes have stayed detached since ``await_expiry``.

    Call this before each promotion step: a node that was a replica in the meantime may have granted leases.
    """
    if changed := [n for n, s in waited.items() if not own[n].primary or own[n].replication_id != s.replication_id]:
        raise RegionRefused(f"{', '.join(changed)}: restarted or replicated during the wait; run this again")


def _is_claim(record: Record | None, claimed: Record) -> bool:
    return record is not None and (record.state, record.region, record.term) == (CLAIMED, claimed.region, claimed.term)


def hand_over(region: str, epoch: int) -> Steps[None]:
    """Point the witness at ``region`` after a manual promotion. The region can serve even if this fails."""
    own = yield Step.POLL_OWN
    record = yield Step.READ_WITNESS
    if record is not None and (record.epoch < epoch or (record.state, record.region) == (CLAIMED, region)):
        yield Swap(record, Record(OFF, region, max(record.term, switch(own).term) + 1, epoch))
