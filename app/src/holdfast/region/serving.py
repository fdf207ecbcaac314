"""The rules for which of two regions may serve, and for fencing and confirming nodes. Pure: no I/O, no clock.

Each standby node is a Redis replica of the active region's node of the same name, so its guard names the other region.
A failover fences the active region if it is reachable, detaches the replicas and promotes them:

1. region/promotion.py checks that every node that is not excluded is a detached replica of the right node, all from one
   region. Each is marked *recovering* with this region's name, the new epoch and a fresh incarnation, and from then on
   rejects earlier requests.
2. Once all are marked, they become *promoted* and serve. Reads must query every node at this stage, so none may still
   be taking writes from another history.
3. region/settle.py copies data until every node has everything, and makes them members.

The region epoch decides which region is active. A region stops when it sees that the other one votes, or voted until it
was fenced, at a higher epoch (``served_by``). If both served at the same epoch, which takes operator commands during a
partition, both stop and an operator must choose which history to keep.

A node can miss a promotion while it is down. So after each restart it votes only once it is *confirmed*
(``may_confirm``), either by a majority of its own region that stayed up, or by a majority of the other region's nodes
that were not promoted. A promotion may exclude only a minority, so it would intersect any majority of nodes that are
replicas, or are non-voting at an epoch no higher than ours. If any of them votes, at any epoch, both regions claim to
be active and an operator must choose.

Limitation: an isolated region that stays up learns of a promotion only when it reconnects. The operator must fence it.
"""

from __future__ import annotations

from collections.abc import Iterable
from dataclasses import replace

from ..nodes.guard import FENCED, RECOVERING, VOTING, Guard
from ..nodes.status import Status, Statuses, majority, served_by, superseded_by


class RegionRefused(Exception):
    """The operation was refused and changed nothing. The message gives the cause and the fix."""


def may_confirm(name: str, own: Statuses, peers: Statuses, region: str) -> str:
    """Return the evidence for confirming the current process of node ``name``, or '' if there is not enough."""
    guard = own[name].own_guard(region, name)
    if guard is None or guard.state not in VOTING:
        return ""
    if served_by(peers, region)[0] >= guard.region_epoch:
        return ""
    stayed_up = [
        n
        for n, s in own.items()
        if n != name
        and s.is_confirmed
        and (other := s.own_guard(region, n)) is not None
        and other.state in VOTING
        and other.region_epoch == guard.region_epoch
    ]
    if len(stayed_up) >= majority(len(own)):
        return f"{', '.join(stayed_up)} stayed up throughout"
    if superseded_by(peers, region)[0]:
        return ""  # the other region votes at a lower epoch, but may still have the newer data
    unpromoted = [n for n, s in peers.items() if _is_not_ahead(s, guard.region_epoch)]
    if peers and len(unpromoted) >= majority(len(peers)):
        return f"{', '.join(unpromoted)} in the other region were not promoted"
    return ""


def _is_not_ahead(status: Status, epoch: int) -> bool:
    if not status.reachable:
        return False
    if status.role == "replica":
        return True
    if status.reason or status.fault == "loading":
        return False
    guard = status.guard
    # A peer fenced above our epoch has served since we did, so our history is the older one.
    return guard is None or guard.region_epoch < epoch or (guard.state == FENCED and guard.region_epoch == epoch)


def to_fence(own: Statuses, region: str, epoch: int) -> dict[str, Guard]:
    """The guards to be moved to *fenced* at ``epoch``. Raises RegionRefused if a node is at a higher epoch already."""
    guards = {n: g for n, s in own.items() if (g := s.own_guard(region, n)) is not None}
    above = [n for n, g in guards.items() if g.region_epoch > epoch or (g.region_epoch == epoch and g.state != FENCED)]
    if above:
        top = max(guards[n].region_epoch for n in above)
        raise RegionRefused(f"--epoch {epoch}: {', '.join(above)} is at region epoch {top}; use {top + 1} or higher")
    return {n: g for n, g in guards.items() if (g.state, g.region_epoch) != (FENCED, epoch)}


def to_self_fence(own: Statuses, region: str, epoch: int, overdue: int) -> dict[str, tuple[Guard, Guard]]:
    """Return node -> (current guard, fenced guard) for the primaries that must fence themselves.

    ``epoch``: the epoch at which the other region is or was active; nodes below it are outdated. ``overdue``: the epoch
    of a split brain that has lasted long enough for both regions to notice, or 0. A node above both was reopened
    deliberately, and stays open even if the caller's information is stale.
    """
    moves = {}
    for node, status in own.items():
        guard = status.own_guard(region, node)
        if guard is None or guard.state == FENCED:
            continue
        if guard.region_epoch < epoch or guard.region_epoch <= overdue:
            moves[node] = guard, replace(guard, state=FENCED, region_epoch=max(epoch, guard.region_epoch))
    return moves


def fenced_at(own: Statuses, region: str, epoch: int) -> list[str]:
    guards = {n: s.own_guard(region, n) for n, s in own.items()}
    return [n for n, g in guards.items() if g is not None and g.state == FENCED and g.region_epoch >= epoch]


def to_unfence(
    own: Statuses, peers: Statuses, region: str, epoch: int, confirmed: bool
) -> dict[str, tuple[Guard, Guard]]:
    """Return node -> (current guard, unfenced guard). ``confirmed``: the operator passed --confirm."""
    ahead, peer = superseded_by(peers, region)
    if ahead >= epoch:
        raise RegionRefused(f"{peer} in the other region is active at region epoch {ahead}: this region stays fenced")
    fenced = {n: s.guard for n, s in own.items() if s.guard is not None and n in fenced_at(own, region, epoch)}
    above = [n for n, g in fenced.items() if g.region_epoch > epoch]
    if above:
        raise RegionRefused(
            f"--epoch {epoch}: {', '.join(above)} was fenced at {fenced[above[0]].region_epoch}; use that epoch"
        )
    check_above(peers, region, epoch)
    unpromoted = [n for n, s in peers.items() if _is_not_ahead(s, epoch)]
    if peers and len(unpromoted) < majority(len(peers)) and not confirmed:
        raise RegionRefused(
            "cannot confirm that the other region was not promoted (confirmed by: "
            f"{', '.join(unpromoted) or 'no node'}). "
            f"Start its other nodes or, if you know that no promotion was started, add --confirm {region}"
        )
    _check_successor(own, peers, region, epoch, confirmed)
    unfenced = [
        n
        for n, s in own.items()
        if (g := s.own_guard(region, n)) is not None and g.state != FENCED and g.region_epoch == epoch
    ]
    if len({*fenced, *unfenced}) < majority(len(own)):
        raise RegionRefused(
            f"too few nodes are fenced at epoch {epoch} ({', '.join(fenced) or 'no node'}; a quorum needs "
            f"{majority(len(own))}): " + _fence_advice(own, region, epoch)
        )
    top = _served_last(own, {*fenced, *unfenced})
    return {n: (g, _unfenced_guard(own[n], g, top)) for n, g in fenced.items()}


def check_above(peers: Statuses, region: str, epoch: int) -> None:
    """Refuse unless ``epoch`` is above the epoch at which the other region served.

    --confirm does not override this, because this region would only fence itself again.
    """
    peer_epoch, peer = served_by(peers, region)
    if peer_epoch >= epoch:
        raise RegionRefused(
            f"{peer} in the other region was active at region epoch {peer_epoch}, so this region needs a higher epoch: "
            f"holdfast region fence --epoch {peer_epoch + 1}, then unfence --epoch {peer_epoch + 1}"
        )


def _served_last(own: Statuses, nodes: Iterable[str]) -> int:
    """Return the highest region epoch that ``nodes`` had before they were fenced, or 0 if unknown."""
    return max((own[n].fenced_epoch or 0 for n in nodes if own[n].history_before is None), default=0)


def _check_successor(own: Statuses, peers: Statuses, region: str, epoch: int, confirmed: bool) -> None:
    """Refuse, unless ``confirmed``, if the other region served at an epoch above this region's pre-fence epoch."""
    ours = [n for n, s in own.items() if (g := s.own_guard(region, n)) is not None and g.region_epoch == epoch]
    last, (peer_epoch, peer) = _served_last(own, ours), served_by(peers, region)
    if peer_epoch > last and not confirmed:
        raise RegionRefused(
            f"{peer} in the other region was active at region epoch {peer_epoch}, "
            f"after this region (epoch {last or '?'}), "
            "so this region is missing the writes acknowledged since. To keep this region's data anyway, add "
            f"--confirm {region}"
        )


def _unfenced_guard(status: Status, fenced: Guard, top: int) -> Guard:
    """Return the guard with its state from before the fence, so that a recovering node does not become a member.

    ``top`` is the region's highest pre-fence epoch. A node that was below it gets its old epoch back and does not vote.
    Repair then requires a wipe instead of merging the node's data.
    """
    if status.fenced_epoch and status.fenced_epoch < top:
        return replace(fenced, state=RECOVERING, region_epoch=status.fenced_epoch)
    return replace(fenced, state=status.fenced_from if status.fenced_from in VOTING else RECOVERING)


def _fence_advice(own: Statuses, region: str, epoch: int) -> str:
    """Explain why some nodes are not fenced at ``epoch``, and how to fix that."""
    low, down = left_below(own, region, epoch), [n for n, s in own.items() if not s.reachable]
    fixes = []
    if low:
        at = ", ".join(f"{n} (at {e})" for n, e in low.items())
        fixes.append(f"the fence did not reach {at}: run region fence --epoch {epoch} again, then unfence")
    if down:
        fixes.append(f"{', '.join(down)} is unreachable: start it")
    return "; ".join(fixes) or "no node in this region is reachable as a primary; see region status"


def left_below(own: Statuses, region: str, epoch: int) -> dict[str, int]:
    """Return node -> region epoch for this region's reachable nodes below ``epoch``."""
    guards = {n: s.own_guard(region, n) for n, s in own.items()}
    return {n: g.region_epoch for n, g in guards.items() if g is not None and g.region_epoch < epoch}
