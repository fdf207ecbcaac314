"""Adoption: makes a region's nodes voters again after a point-in-time restore of all of them. Pure: no I/O, no clock.

The region is first fenced at an epoch of its own, and its nodes are stopped. `holdfast backup restore` then leaves each
node *recovering*, with the target time in the guard's ``restored_to``. Repairing the nodes one by one would be wrong,
and is impossible without a quorum. Instead, ``region adopt`` works like a promotion (region/promotion.py): all nodes
become *recovering* at a new region epoch with fresh incarnations, then *promoted*, and region/settle.py makes them
members. Undoing a restore adopts the previous data, which is recognized by the epoch of its fence.

No write after the target time T comes back, and none before it is lost:

- Every node that is not excluded must have been restored to T (or, for an undo, be fenced at the given epoch). A node
  that was down has data from an older region epoch: it never votes, requests, replicators and digests all ignore it,
  and repair requires it to be wiped first. It is rejected even if it has since returned, been fenced or been backed up,
  because its data predates an earlier restore (``history``) or it was fenced from a lower epoch than the others. No
  node can join once the region is serving.
- The nodes' clocks differ, so a write acknowledged before T may be on only some restored nodes. As after a promotion,
  reads query all nodes until they have settled. AP data is merged in full, because all incarnations are fresh and all
  replication positions are reset. Earlier sessions therefore always get "read_your_writes": false.
- The new epoch is above that of every guard, including the other region's replicas. So the first new write is above
  every earlier version, including the undone ones.
- The guard's ``history`` is the epoch at which the restored data begins. A promotion does not mix replicas from before
  and after that epoch. `region compare` classifies an old region's unreplicated writes as *undone*, and they are not
  replayed by default, because the restore was meant to undo them.

Only the active region can be restored; the standby then replicates it. Either a majority of the standby's nodes or the
operator must confirm that the standby was not promoted while this region was fenced.
"""

from __future__ import annotations

from collections.abc import Mapping
from dataclasses import dataclass

from .. import moments
from ..nodes.guard import FENCED, MEMBER, PROMOTED, RECOVERING, VOTING, Guard
from ..nodes.status import Status, Statuses, majority, superseded_by
from .promotion import Promotion, check_ages, check_histories, check_horizon, check_nodes, exclude_option
from .serving import RegionRefused

#: The --to value when each node was restored to its own newest backup, so that their restore times may differ.
NEWEST = "newest"


@dataclass(frozen=True, slots=True)
class RestoreTarget:
    """The state that every node must be in. Exactly one field is set.

    ``moment``: the time it was restored to. ``fenced_at``: for an undo, the epoch of the fence before the restore.
    """

    moment: str = ""
    fenced_at: int = 0

    def mismatch(self, status: Status, node: str) -> str:
        """Return why the node is not in this state, or '' if it is."""
        guard = status.guard
        if guard is None:
            return "has no guard"
        if guard.node != node:
            return f"holds the data of {guard.node}"
        if self.fenced_at:
            # `holdfast backup mark` changes the state to *recovering*, but keeps the record of the fence.
            kept = guard.state == FENCED or (
                guard.state == RECOVERING and status.fenced_from and not status.restored_to
            )
            ok = kept and guard.region_epoch == self.fenced_at
            return "" if ok else f"is {guard.state} at epoch {guard.region_epoch}, not fenced at {self.fenced_at}"
        if guard.state in VOTING or not status.restored_to:
            return f"was not restored ({guard.state} at epoch {guard.region_epoch})"
        return "" if self.moment in (status.restored_to, NEWEST) else f"was restored to {status.restored_to}"


def adopt_plan(
    own: Statuses,
    peers: Statuses,
    without: frozenset[str],
    region: str,
    epoch: int,
    target: RestoreTarget,
    grace_sec: float,
    confirmed: bool = False,
) -> Promotion:
    """Plan the remaining steps of a new or interrupted adoption. Raises RegionRefused.

    ``confirmed``: the operator vouches with --confirm that the other region was not promoted.
    """
    included = [n for n in own if n not in without]
    if len(included) < majority(len(own)):
        raise RegionRefused(
            f"without {', '.join(sorted(without))}, only {len(included)} nodes remain; "
            f"a quorum needs {majority(len(own))}"
        )
    _check_epoch(own, peers, region, epoch)
    ours = {n: g for n in included if (g := own[n].own_guard(region, n)) is not None and _adopted(own[n], g, epoch)}
    promoted = {n: g for n, g in ours.items() if g.state == PROMOTED}
    done = any(g.state == MEMBER for g in ours.values())
    if done or promoted:
        _check_none_is_late(own, included, ours, epoch)
    if done:
        return Promotion({}, {}, promoted, True)
    check_nodes(own, included)
    mark: dict[str, Guard] = {}
    for node in included:
        if node in ours:
            continue
        reason, guard = target.mismatch(own[node], node), own[node].guard
        if reason or guard is None:
            wanted = f"fenced at {target.fenced_at}" if target.fenced_at else f"restored to {target.moment}"
            raise RegionRefused(
                f"{node} {reason}; all nodes must be {wanted}, or it would reintroduce writes that the restore undoes. "
                f"Restore it too, or exclude it with {exclude_option(node)} and wipe it before it rejoins"
            )
        mark[node] = guard
    check_histories(own, included, mark, fix="")
    if target.fenced_at:
        _check_served_last(own, mark)
    beats = {n: own[n].adopted_ms if n in ours else own[n].heartbeat_ms for n in included}
    check_ages(beats, grace_sec)
    check_horizon(own, beats)  # a node that was awaiting repair has data older than its backup
    check_horizon(own, {n: moments.parse(own[n].restored_to) * 1000 for n in included if own[n].restored_to})
    marked = {n: g for n, g in ours.items() if g.state == RECOVERING}
    if not confirmed and (mark or marked):
        # Marking a node *recovering* erases the epoch at which it last served. If all nodes are marked, an earlier run
        # has already passed this check with that epoch, so use the new one.
        served = max((own[n].served_at for n in mark if own[n].history_before is None), default=0) if mark else epoch
        _check_peers_stood_by(peers, region, served)
    return Promotion(mark, marked, promoted, not mark and not marked)


def _check_none_is_late(own: Statuses, included: list[str], ours: Mapping[str, Guard], epoch: int) -> None:
    """Refuse a node that missed the adoption. Reads may already have ignored its data, so it can no longer join."""
    late = {n: g for n in included if n not in ours and (g := own[n].guard) is not None}
    if late:
        found = ", ".join(f"{n} ({g.state} at {g.region_epoch})" for n, g in late.items())
        raise RegionRefused(
            f"{found} is not among the nodes serving at region epoch {epoch} and cannot join them: exclude it with "
            f"{exclude_option(next(iter(late)))}, then wipe and repair it"
        )
    unguarded = [n for n in included if n not in ours]
    check_nodes(own, unguarded)
    if unguarded:
        raise RegionRefused(f"{', '.join(unguarded)}: no guard; run holdfast bootstrap, then holdfast repair")


def _check_served_last(own: Statuses, mark: Mapping[str, Guard]) -> None:
    """Refuse nodes that last served at an older region epoch than the others, comparing their pre-fence epochs."""
    top = max((own[n].served_at for n in mark), default=0)
    old = [n for n in mark if own[n].served_at < top]
    if old:
        raise RegionRefused(
            f"{', '.join(old)}: its data is from region epoch {own[old[0]].served_at}, but the other nodes' is from "
            f"{top}; it was down before the fence. "
            f"Exclude it with {exclude_option(old[0])} and wipe it before it rejoins"
        )


def _check_peers_stood_by(peers: Statuses, region: str, served: int) -> None:
    """Refuse unless the other region provably stayed the standby while this one was fenced.

    If the other region was promoted, this adoption would discard its acknowledged writes. ``served``: the epoch at
    which this region last served.
    """
    unpromoted = [n for n, s in peers.items() if _stood_by(s, region, n, served)]
    if peers and len(unpromoted) < majority(len(peers)):
        raise RegionRefused(
            "cannot confirm that the other region was not promoted while this one was fenced (confirmed by: "
            f"{', '.join(unpromoted) or 'no node'}). Start its other nodes or, "
            "if you know that no promotion was started, "
            f"add --confirm {region} (runbook: -e accept_unseen={region})"
        )


def _stood_by(status: Status, region: str, node: str, served: int) -> bool:
    """Whether this node of the other region is known not to have been promoted.

    This is stricter than `region unfence`: a detached replica does not count, because it may be about to be promoted.
    """
    if status.role == "replica":
        return status.reachable
    if not status.reachable or status.reason or status.fault == "loading":
        return False
    guard = status.guard
    if guard is None:
        return True
    if guard.region == region or guard.node != node or guard.state != FENCED:
        return False
    return status.fenced_from not in VOTING or (status.fenced_epoch or 0) <= served


def _adopted(status: Status, guard: Guard, epoch: int) -> bool:
    """Whether the adoption at ``epoch`` has marked the node. Marking sets region_epoch and history atomically."""
    return guard.region_epoch == epoch and status.history == epoch


def _check_epoch(own: Statuses, peers: Statuses, region: str, epoch: int) -> None:
    serving, peer = superseded_by(peers, region)
    if serving:
        raise RegionRefused(
            f"{peer} in the other region is active at region epoch {serving}: restore the active region and make this "
            "one its standby"
        )
    top, name = 0, ""
    for node, status in (*own.items(), *peers.items()):
        guard = status.guard
        if guard is None:
            continue
        # Nodes that an earlier run of this adoption marked, and their replicas, may already be at ``epoch``.
        begun = guard.region == region and status.history == epoch and guard.state in (*VOTING, RECOVERING)
        if guard.region_epoch > epoch or (guard.region_epoch == epoch and not begun):
            top, name = max((top, name), (guard.region_epoch, node))
    if top:
        raise RegionRefused(f"--epoch {epoch}: {name} is at region epoch {top}; use {top + 1} or higher")


def nodes_to_check_membership(own: Statuses, without: frozenset[str]) -> Statuses:
    """Return the nodes whose recorded membership must match NODES.

    A node restored from a backup of another membership is exempt if the restored nodes intersect every majority of that
    membership. No write is missed then, because reads query all nodes until they have settled.
    """
    restored = {n: s.guard for n, s in own.items() if s.restored_to and s.guard is not None and n not in without}

    def intersects_old_quorums(node: str) -> bool:
        old_members = set(restored[node].nodes.split(","))
        return len(old_members - set(restored)) < majority(len(old_members))

    return {n: s for n, s in own.items() if n not in restored or not intersects_old_quorums(n)}
