"""What one look at a node shows of it, and what such looks say of who serves. Pure: no I/O, no clock."""

from __future__ import annotations

from collections.abc import Mapping
from dataclasses import dataclass, replace

from .guard import FENCED, RECOVERING, VOTING, Guard


@dataclass(frozen=True, slots=True)
class Status:
    """One node as looked at. ``reason``: why it is not reachable, or why its guard could not be read.

    ``guard`` is None if there is none or ``reason`` is not empty. Times are the node's own clock in ms; offsets are
    bytes of the replication stream; ``primary_offset`` is what a replica has read of its primary.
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
    #: Why it should not be promoted although it answers: it is loading, its disk or memory is full.
    trouble: str = ""
    note: str = ""
    #: Of a node that was promoted: the last heartbeat that had come through, by its old primary's clock in ms.
    copied_ms: int | None = None
    #: Of a fenced node, also after `region unfence`: the region epoch at which it was what ``fenced_from`` says.
    fenced_epoch: int | None = None
    #: Of a replica: for how long a running instance has seen no newer heartbeat than this, by its own clock.
    unchanged_sec: float | None = None
    #: The moment to which its data was restored from a backup, as nobody has made a voter of it since; '' for none.
    restored_to: str = ""
    #: The region epoch from which on the region's whole history was cut back (region/adoption.py); 0: it never was.
    history: int = 0
    #: Of a node that is marked for such a change and not promoted yet: what ``history`` was before; None: no such node.
    history_before: int | None = None
    #: The region epoch of the promotion that made it a node of its region. None: there was none, or it was repaired
    #: from nothing since.
    promoted_epoch: int | None = None
    #: Of a node that was adopted with its region's own data (region/adoption.py): the last heartbeat in these.
    adopted_ms: int | None = None
    #: Expired keys that all nodes had by this time may have been collected here (nodes/horizon.py).
    horizon_ms: int = 0
    #: The automatic failover switch, as stored (nodes/switch.py).
    failover: str = ""
    #: The record of the latest planned switchover, as stored (region/switchover.py).
    switchover: str = ""
    #: Changes each time that the node stops being a replica.
    replication_id: str = ""
    #: From when until when no worker had a lease, by the primary's clock (region/detection.py).
    no_lease: tuple[int, int] | None = None

    @property
    def primary(self) -> bool:
        return self.reachable and self.role == "primary"

    @property
    def is_confirmed(self) -> bool:
        return bool(self.run_id) and self.run_id == self.confirmed

    @property
    def lag_seconds(self) -> float | None:
        """A replica's: how old the newest heartbeat is that came through.

        That compares the clocks of two machines. If this side's is behind, it says too little; so it is never less than
        the time for which an instance of this side has waited for the next heartbeat.
        """
        if self.role != "replica" or self.heartbeat_ms is None or self.clock_ms is None:
            return None
        return max(0.0, (self.clock_ms - self.heartbeat_ms) / 1000, self.unchanged_sec or 0.0)

    @property
    def served_at(self) -> int:
        """The region epoch at which its data was last written by the service; 0 without a guard."""
        if self.guard is None:
            return 0
        # `holdfast backup` makes *recovering* of it, and leaves that it was fenced.
        fenced = self.guard.state == FENCED or (self.guard.state == RECOVERING and self.fenced_from)
        return (self.fenced_epoch if fenced else 0) or self.guard.region_epoch

    @property
    def data_history(self) -> int:
        """``history`` of the data itself: a mark that nothing was promoted under says nothing of it."""
        return self.history if self.history_before is None else self.history_before

    def original(self, region: str, node: str) -> Guard | None:
        """Its guard, if it is a primary and no copy: of the node of that name in ``region``."""
        guard = self.guard if self.primary else None
        return guard if guard is not None and guard.region == region and guard.node == node else None


#: How long a replica may take to notice that its primary is gone: Redis's default for repl-timeout.
REPL_TIMEOUT_SEC = 60


def with_last_heartbeat(status: Status, seen_ms: int | None, unchanged_sec: float | None = None) -> Status:
    """A replica whose link is down shows no data, but its lag goes on. ``seen_ms``: the last heartbeat somebody saw
    there; ``unchanged_sec``: how long ago that one was new to them.

    If nobody did, the time since its link went down, and what it took to notice that, is the most that can have been
    lost.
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
    """The highest region epoch at which a node of ``region`` votes; 0 if none does. Its fence may be higher."""
    held = [s.original(region, n) for n, s in own.items()]
    return max((g.region_epoch for g in held if g is not None and g.state in VOTING), default=0)


def superseded_by(peers: Statuses, region: str) -> tuple[int, str]:
    """(the highest epoch at which a node of the other region votes, which); (0, "") if none does.

    Copies do not count: a replica's guard is its primary's, and a copy that was cut loose names this region still.
    """
    voting = [
        (s.guard.region_epoch, name)
        for name, s in peers.items()
        if s.primary and s.guard is not None and s.guard.region != region and s.guard.state in VOTING
    ]
    return max(voting, default=(0, ""))


def served_by(peers: Statuses, region: str) -> tuple[int, str]:
    """(the highest epoch at which a node of the other region votes, or voted until it was fenced, which); or (0, "").

    A node that was fenced at an epoch has not served at it; so fencing an old region higher than the one that serves
    does no harm to the latter.
    """
    fenced = [
        (s.fenced_epoch or 0, name)
        for name, s in peers.items()
        if s.guard is not None
        and s.guard.region != region
        and s.original(s.guard.region, name) is not None
        and s.guard.state == FENCED
        and s.fenced_from in VOTING
    ]
    return max(superseded_by(peers, region), *fenced, (0, ""))


def other_name(region: str, peers: Statuses) -> str:
    """The other region's name where settings do not say it: from its nodes' guards, once they were its own."""
    names = [s.guard.region for s in peers.values() if s.primary and s.guard is not None and s.guard.region != region]
    return names[0] if names else ""


def hidden(peers: Statuses) -> dict[str, str]:
    """The primaries that answer and do not show whether they have a guard, as they are loading; and why. A replica
    whose primary is away does not show its copy either, but is one for that."""
    return {n: s.reason for n, s in peers.items() if s.primary and s.reason}
