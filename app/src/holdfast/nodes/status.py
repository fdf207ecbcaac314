"""A node's polled status, and functions that derive the active region from statuses. Pure: no I/O, no clock."""

from __future__ import annotations

import re
from collections.abc import Mapping
from dataclasses import dataclass, replace

from .guard import FENCED, MEMBER, RECOVERING, VOTING, Guard


@dataclass(frozen=True, slots=True)
class Status:
    """The result of polling one node. ``reason``: why it is unreachable, or why its guard could not be read.

    ``guard`` is None if missing or if ``reason`` is set. Times are in ms on the node's clock. Offsets are bytes of the
    replication stream; ``primary_offset`` is how far a replica has read.
    """

    reachable: bool
    reason: str = ""
    role: str = "primary"
    link: str = "-"
    guard: Guard | None = None
    run_id: str = ""
    confirmed: str = ""
    fenced_from: str = ""
    keys: int | None = None
    offset: int | None = None
    primary_offset: int | None = None
    link_down_seconds: int | None = None
    heartbeat_ms: int | None = None
    clock_ms: int | None = None
    #: Why a reachable node should not be promoted: it is loading, or its disk or memory is full.
    fault: str = ""
    note: str = ""
    #: For a promoted node: the last replicated heartbeat, in ms on its old primary's clock.
    copied_ms: int | None = None
    #: The node's region epoch before it was fenced. Kept after `region unfence`.
    fenced_epoch: int | None = None
    #: For a replica: how long a running app instance has seen the same heartbeat, on the instance's clock.
    unchanged_sec: float | None = None
    #: The point in time to which the data was restored, or ''. Cleared when the node becomes a voter.
    restored_to: str = ""
    #: The region epoch at which the whole region's data was last rolled back (region/adoption.py), or 0.
    history: int = 0
    #: The previous ``history``, kept while the node is marked for a region restore but not yet promoted.
    history_before: int | None = None
    #: The region epoch at which the node was promoted. None if it never was, or has been rebuilt from empty since.
    promoted_epoch: int | None = None
    #: For a node adopted with its own region's data (region/adoption.py): the last heartbeat in that data.
    adopted_ms: int | None = None
    #: Expired keys that all nodes had by this time may have been collected here (nodes/horizon.py).
    horizon_ms: int = 0
    #: The automatic failover switch, as stored (nodes/switch.py).
    failover: str = ""
    #: The record of the latest planned switchover, as stored (region/switchover.py).
    switchover: str = ""
    #: Changes each time that the node stops being a replica.
    replication_id: str = ""
    #: The start and end of the period in which no worker had a witness lease, in ms on the primary's clock
    #: (region/detection.py).
    no_lease: tuple[int, int] | None = None
    #: The run ID of the last process whose data was verified (repair/verify.py); '' on earlier releases.
    verified: str = ""
    #: Whether damage has been found on the node since its last repair.
    damaged: bool = False
    #: The lease of the latest verification, as stored (lua/verify_claim.lua).
    verifier: str = ""

    @property
    def primary(self) -> bool:
        return self.reachable and self.role == "primary"

    @property
    def is_confirmed(self) -> bool:
        return bool(self.run_id) and self.run_id == self.confirmed

    @property
    def awaits_verification(self) -> bool:
        return self.guard is not None and self.guard.state == MEMBER and self.verified not in ("", self.run_id)

    @property
    def verifying(self) -> bool:
        """Whether some process is verifying the node now."""
        lease = re.fullmatch(rf"{self.run_id} \S+ (\d+)", self.verifier)
        return lease is not None and self.clock_ms is not None and int(lease[1]) > self.clock_ms

    @property
    def lag_seconds(self) -> float | None:
        """A replica's lag: the age of its latest replicated heartbeat.

        This compares two machines' clocks, and would be too low if the replica's is behind. ``unchanged_sec`` is
        therefore used as a lower bound.
        """
        if self.role != "replica" or self.heartbeat_ms is None or self.clock_ms is None:
            return None
        return max(0.0, (self.clock_ms - self.heartbeat_ms) / 1000, self.unchanged_sec or 0.0)

    @property
    def served_at(self) -> int:
        """The region epoch at which the service last wrote to this node, or 0 if it has no guard."""
        if self.guard is None:
            return 0
        # A restore sets the state to *recovering* but keeps ``fenced_from``.
        fenced = self.guard.state == FENCED or (self.guard.state == RECOVERING and self.fenced_from)
        return (self.fenced_epoch if fenced else 0) or self.guard.region_epoch

    @property
    def data_history(self) -> int:
        """The ``history`` that the data belongs to, ignoring a rollback mark until the node is promoted."""
        return self.history if self.history_before is None else self.history_before

    def own_guard(self, region: str, node: str) -> Guard | None:
        """The guard, if this is a primary and the guard names this ``region`` and ``node``."""
        guard = self.guard if self.primary else None
        return guard if guard is not None and guard.region == region and guard.node == node else None


#: How long a replica may take to notice that its primary is gone: Redis's default for repl-timeout.
REPL_TIMEOUT_SEC = 60


def with_last_heartbeat(status: Status, seen_ms: int | None, unchanged_sec: float | None = None) -> Status:
    """Estimate the heartbeat of a replica whose link is down, and which therefore serves no data.

    ``seen_ms`` is the last heartbeat observed there, first seen ``unchanged_sec`` ago. Without one, assume the worst
    case: the link's downtime plus the time needed to detect it.
    """
    if status.role != "replica" or status.clock_ms is None:
        return status
    if status.heartbeat_ms is not None:
        return replace(status, unchanged_sec=unchanged_sec) if status.heartbeat_ms == seen_ms else status
    if seen_ms is not None:
        return replace(status, heartbeat_ms=seen_ms, unchanged_sec=unchanged_sec)
    down = status.link_down_seconds
    if down is not None and down >= 0:
        seen_ms = status.clock_ms - (down + REPL_TIMEOUT_SEC) * 1000
    return replace(status, heartbeat_ms=seen_ms)


Statuses = Mapping[str, Status]


def majority(count: int) -> int:
    return count // 2 + 1


def serving_epoch(own: Statuses, region: str) -> int:
    """The highest region epoch at which a node of ``region`` votes, or 0. Fenced nodes may have a higher epoch."""
    held = [s.own_guard(region, n) for n, s in own.items()]
    return max((g.region_epoch for g in held if g is not None and g.state in VOTING), default=0)


def superseded_by(peers: Statuses, region: str) -> tuple[int, str]:
    """The highest (epoch, node name) among the other region's voters, or (0, "").

    Replicas do not count, because they hold their primary's guard. Even a detached replica's guard still names this
    region.
    """
    voting = [
        (s.guard.region_epoch, name)
        for name, s in peers.items()
        if s.primary and s.guard is not None and s.guard.region != region and s.guard.state in VOTING
    ]
    return max(voting, default=(0, ""))


def served_by(peers: Statuses, region: str) -> tuple[int, str]:
    """Like ``superseded_by``, but includes fenced nodes at the epoch at which they last voted.

    The fence's own epoch does not count, so fencing an old region above the active one's epoch is harmless.
    """
    fenced = [
        (s.fenced_epoch or 0, name)
        for name, s in peers.items()
        if s.guard is not None
        and s.guard.region != region
        and s.own_guard(s.guard.region, name) is not None
        and s.guard.state == FENCED
        and s.fenced_from in VOTING
    ]
    return max(superseded_by(peers, region), *fenced, (0, ""))


def other_name(region: str, peers: Statuses) -> str:
    """The other region's name from its own nodes' guards, or ''. A fallback for when the settings omit it."""
    names = [s.guard.region for s in peers.values() if s.primary and s.guard is not None and s.guard.region != region]
    return names[0] if names else ""


def hidden(peers: Statuses) -> dict[str, str]:
    """Reachable primaries whose guard is unreadable, for example while loading, with the reasons.

    Disconnected replicas also hide their guard, but are omitted because their role shows that they do not vote.
    """
    return {n: s.reason for n, s in peers.items() if s.primary and s.reason}
