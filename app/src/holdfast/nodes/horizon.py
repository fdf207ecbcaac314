"""Which expired keys may be collected before the tombstone grace has passed. Pure: no I/O, no clock.

Collection is safe among a region's live nodes at any time (cp/collect.py, ap/collect.py). A grace protects copies from
different times that are merged later: replicas in a promotion, backups in a recovery. If one copy has collected a key
and another predates the expiring write, the value that this write replaced returns. The write's age does not rule that
out, because a node or replica may have received it long after it was made.

So replicators record *checkpoints* of what every node and replica had received, and the *horizon* is what they had
received a whole expiry grace ago.

Invariant: when a key below the horizon is collected, no replica holds an older value of it, and neither does any copy
of a member that was taken during the last expiry grace. Every node records the horizon before it is used, so that
older copies are refused (``check_horizon`` in region/promotion.py).
"""

from __future__ import annotations

from collections.abc import Callable, Mapping, Sequence
from dataclasses import dataclass
from enum import Enum
from typing import NamedTuple

from .guard import MEMBER, Guard
from .status import Statuses

#: A replicator appends this to its name in the lease to show that it supports early collection of expired keys. Older
#: replicators would report the collected keys as divergence.
LEASE_SUFFIX = "+expiry"
#: A replica that lags more than this is not up to date.
MAX_LAG_MS = 60_000
CHECKPOINTS_PER_GRACE = 30


class Blocker(Enum):
    """Why expired keys must wait for the tombstone grace. AP_LAG holds up AP keys only."""

    NODE = "node"
    REPLICATOR = "replicator"
    STANDBY = "standby"
    AP_LAG = "ap_lag"


class Blocked(Exception):
    def __init__(self, blocker: Blocker, reason: str) -> None:
        super().__init__(reason)
        self.blocker = blocker


@dataclass(frozen=True, slots=True)
class Progress:
    """One node's replication progress, the input to a checkpoint.

    ``ap_lag_ms`` is how far it is behind the other nodes' AP writes, or None if that is unknown or it has parked
    (future-dated) entries.
    """

    guard: Guard
    clock_ms: int
    replicator: str
    hlc: str
    ap_lag_ms: int | None


class Checkpoint(NamedTuple):
    """A record of how far replication had progressed at the time ``at_ms``, by the fastest node clock.

    Every replica had its primary's data as of ``cp_ms``, and every node and replica had all AP writes up to ``ap_hlc``.
    """

    region_epoch: int = 0
    at_ms: int = 0
    cp_ms: int = 0
    ap_hlc: str = ""


#: A horizon that allows no early collection.
CLOSED = Checkpoint()
#: Returns the horizon for a region epoch.
Horizon = Callable[[int], Checkpoint]


def checkpoint(names: Sequence[str], nodes: Mapping[str, Progress], replicas: Statuses) -> Checkpoint:
    """Build a checkpoint from ``nodes`` and ``replicas``, the other region's nodes if there is one. Raises Blocked.

    After a failover, this is blocked until the old region's nodes have been compared and made replicas. So early
    collection never hides from `region compare` that a key was written since the failover.
    """
    for name in names:
        if name not in nodes or nodes[name].guard.state != MEMBER:
            raise Blocked(Blocker.NODE, f"{name} is unreachable, not voting or not settled: see holdfast health")
        if not nodes[name].replicator.endswith(LEASE_SUFFIX):
            raise Blocked(Blocker.REPLICATOR, f"the replicator of {name} is down or runs an older release")
    lags = [0]
    for name, replica in replicas.items():
        if replica.role != "replica" or replica.guard != nodes[name].guard or replica.heartbeat_ms is None:
            raise Blocked(Blocker.STANDBY, f"{name} in the other region is not replicating: see holdfast region status")
        lags.append(nodes[name].clock_ms - replica.heartbeat_ms)
        if abs(lags[-1]) > MAX_LAG_MS:
            raise Blocked(Blocker.STANDBY, f"{name} in the other region lags: see holdfast region status")
    clocks = [node.clock_ms for node in nodes.values()]
    cp_ms, ap_hlc = min(clocks) - max(lags), ""
    ap_lags = [node.ap_lag_ms for node in nodes.values() if node.ap_lag_ms is not None]
    if len(ap_lags) == len(nodes):
        # Cap at every node's hybrid logical clock (HLC): later writes are above it even if the clock steps back.
        ap_hlc = min(f"{max(0, cp_ms - max(ap_lags)):012x}0000", *(node.hlc for node in nodes.values()))
    return Checkpoint(nodes[names[0]].guard.region_epoch, max(clocks), cp_ms, ap_hlc)


def advance(recorded: Sequence[Checkpoint], now: Checkpoint, grace_ms: int) -> tuple[Checkpoint, list[Checkpoint]]:
    """Add the checkpoint ``now``, and return the new horizon and the checkpoints to keep.

    A promotion or restore merges copies, so the checkpoints of earlier region epochs say nothing about its nodes.
    """
    valid = [c for c in recorded if c.region_epoch == now.region_epoch and c.at_ms <= now.at_ms]
    aged = [c for c in valid if c.at_ms + grace_ms <= now.cp_ms]
    # Cap the list, which would otherwise grow without bound while one clock is far ahead.
    young = [*(c for c in valid if c not in aged), now][: 2 * CHECKPOINTS_PER_GRACE]
    horizon = max(aged, default=now._replace(at_ms=0, cp_ms=0, ap_hlc=""))
    return horizon, [horizon, *young]
