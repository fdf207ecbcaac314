"""Two regions: which may serve, who may be promoted, fenced or confirmed, from what nodes show. Pure: no I/O, no clock.

Each standby node is a native replica of the active region's node of the same name, so its guard is a copy that names
the other region. A failover fences the active region where it can be reached, makes the replicas primaries and promotes
them:

1. region/promotion.py: every node (but those set aside) is a primary that holds a copy of one region's node of that
   name. Each becomes *recovering* with this region's name, the new epoch and a fresh incarnation. Nothing of before is
   accepted then.
2. When all are marked they become *promoted* and serve; not before, as a node that still takes writes of another
   history would be a copy that is not there for the reads that must hear all.
3. region/settle.py copies until every node holds everything, and makes them members.

Which region serves is decided by the region epoch. A region that sees that the other one votes, or voted until it was
fenced, at a higher epoch is over (``served_by``). If both did so at one epoch, which only commands behind a partition
can bring about, both are: a person must say whose history stays. It cannot see that while it is off: so a node that
was started counts only once it was *confirmed* for that run of its process (``may_confirm``): by a majority of its own
region that was up all along, or by a majority of the other region's nodes that show that they were not promoted. A
promotion needs all but the nodes set aside, of which there are less than a majority; so a majority of nodes that are
replicas, or at an epoch not above ours and not voting beside us, meets every promotion. While one of them votes, at
whatever epoch, two regions claim to serve, and a person must say which history stays. What this cannot give: a region
that was up all along and can reach nobody does not know of a promotion until it can; fencing it is the operator's part.
"""

from __future__ import annotations

from collections.abc import Iterable
from dataclasses import replace

from ..nodes.guard import FENCED, RECOVERING, VOTING, Guard
from ..nodes.status import Status, Statuses, majority, served_by, superseded_by


class RegionRefused(Exception):
    """Nothing was changed; ``str`` names the cause and the cure."""


def may_confirm(name: str, own: Statuses, peers: Statuses, region: str) -> str:
    """Why ``name`` may be confirmed for the run of its present process; '' if nobody is there to say so."""
    guard = own[name].original(region, name)
    if guard is None or guard.state not in VOTING:
        return ""
    if served_by(peers, region)[0] >= guard.region_epoch:
        return ""
    fellows = [
        n
        for n, s in own.items()
        if n != name
        and s.is_confirmed
        and (held := s.original(region, n)) is not None
        and held.state in VOTING
        and held.region_epoch == guard.region_epoch
    ]
    if len(fellows) >= majority(len(own)):
        return f"{', '.join(fellows)} stayed up throughout"
    if superseded_by(peers, region)[0]:
        return ""  # at a lower epoch, but it may be the later one for all that
    quiet = [n for n, s in peers.items() if _is_not_ahead(s, guard.region_epoch)]
    if peers and len(quiet) >= majority(len(peers)):
        return f"{', '.join(quiet)} in the other region were not promoted"
    return ""


def _is_not_ahead(status: Status, epoch: int) -> bool:
    if not status.reachable:
        return False
    if status.role == "replica":
        return True
    if status.reason or status.trouble == "loading":
        return False
    guard = status.guard
    # Fenced above our epoch: it has served since we did, so our history is the older one.
    return guard is None or guard.region_epoch < epoch or (guard.state == FENCED and guard.region_epoch == epoch)


def to_fence(own: Statuses, region: str, epoch: int) -> dict[str, Guard]:
    """The guards to be moved to *fenced* at ``epoch``. Raises RegionRefused if a node is at a higher epoch already."""
    guards = {n: g for n, s in own.items() if (g := s.original(region, n)) is not None}
    above = [n for n, g in guards.items() if g.region_epoch > epoch or (g.region_epoch == epoch and g.state != FENCED)]
    if above:
        top = max(guards[n].region_epoch for n in above)
        raise RegionRefused(f"--epoch {epoch}: {', '.join(above)} is at region epoch {top}; use {top + 1} or higher")
    return {n: g for n, g in guards.items() if (g.state, g.region_epoch) != (FENCED, epoch)}


def to_close(own: Statuses, region: str, epoch: int, overdue: int) -> dict[str, tuple[Guard, Guard]]:
    """{node: (its guard, fenced)} of the original nodes that must close by themselves.

    ``epoch``: at which the other region serves or served: nodes below it are behind. ``overdue``: an epoch that both
    regions served at, long enough that processes of both know why; 0: none. A node above both was decided for: it stays
    open whatever a caller believed when it last asked.
    """
    found = {}
    for node, status in own.items():
        guard = status.original(region, node)
        if guard is None or guard.state == FENCED:
            continue
        if guard.region_epoch < epoch or guard.region_epoch <= overdue:
            found[node] = guard, replace(guard, state=FENCED, region_epoch=max(epoch, guard.region_epoch))
    return found


def fenced_at(own: Statuses, region: str, epoch: int) -> list[str]:
    held = {n: s.original(region, n) for n, s in own.items()}
    return [n for n, g in held.items() if g is not None and g.state == FENCED and g.region_epoch >= epoch]


def to_unfence(
    own: Statuses, peers: Statuses, region: str, epoch: int, confirmed: bool
) -> dict[str, tuple[Guard, Guard]]:
    """What to move: (as it is, as it shall be). ``confirmed``: the operator typed the region's name."""
    ahead, who = superseded_by(peers, region)
    if ahead >= epoch:
        raise RegionRefused(f"{who} in the other region is active at region epoch {ahead}: this region stays fenced")
    fenced = {n: s.guard for n, s in own.items() if s.guard is not None and n in fenced_at(own, region, epoch)}
    above = [n for n, g in fenced.items() if g.region_epoch > epoch]
    if above:
        raise RegionRefused(
            f"--epoch {epoch}: {', '.join(above)} was fenced at {fenced[above[0]].region_epoch}; use that epoch"
        )
    check_above(peers, region, epoch)
    quiet = [n for n, s in peers.items() if _is_not_ahead(s, epoch)]
    if peers and len(quiet) < majority(len(peers)) and not confirmed:
        raise RegionRefused(
            f"cannot confirm that the other region was not promoted (confirmed by: {', '.join(quiet) or 'no node'}). "
            f"Start its other nodes or, if you know that no promotion was started, add --confirm {region}"
        )
    _check_successor(own, peers, region, epoch, confirmed)
    back = [
        n
        for n, s in own.items()
        if (g := s.original(region, n)) is not None and g.state != FENCED and g.region_epoch == epoch
    ]
    if len({*fenced, *back}) < majority(len(own)):
        raise RegionRefused(
            f"too few nodes are fenced at epoch {epoch} ({', '.join(fenced) or 'no node'}; a quorum needs "
            f"{majority(len(own))}): " + _fence_cure(own, region, epoch)
        )
    top = _served_last(own, {*fenced, *back})
    return {n: (g, _as_before(own[n], g, top)) for n, g in fenced.items()}


def check_above(peers: Statuses, region: str, epoch: int) -> None:
    """Whatever is typed: at or below an epoch that the other region served at this one would close again at once."""
    after, who = served_by(peers, region)
    if after >= epoch:
        raise RegionRefused(
            f"{who} in the other region was active at region epoch {after}, so this region needs a higher epoch: "
            f"holdfast region fence --epoch {after + 1}, then unfence --epoch {after + 1}"
        )


def _served_last(own: Statuses, nodes: Iterable[str]) -> int:
    """The region epoch of before the fence; 0 if it is not known."""
    return max((own[n].fenced_epoch or 0 for n in nodes if own[n].history_before is None), default=0)


def _check_successor(own: Statuses, peers: Statuses, region: str, epoch: int, confirmed: bool) -> None:
    """To be fenced higher does not make this region the later one: the other has served since if it did so above the
    epoch at which this one served last."""
    ours = [n for n, s in own.items() if (g := s.original(region, n)) is not None and g.region_epoch == epoch]
    last, (after, who) = _served_last(own, ours), served_by(peers, region)
    if after > last and not confirmed:
        raise RegionRefused(
            f"{who} in the other region was active at region epoch {after}, after this region (epoch {last or '?'}), "
            "so this region is missing the writes acknowledged since. To keep this region's data anyway, add "
            f"--confirm {region}"
        )


def _as_before(status: Status, fenced: Guard, top: int) -> Guard:
    """What it was before counts again; a node that was being healed is no member for having been fenced.

    Nor is one that was away while the others went on, to ``top``: it gets its old epoch back as well, without a vote,
    so that it is not healed by merging but emptied first.
    """
    if status.fenced_epoch and status.fenced_epoch < top:
        return replace(fenced, state=RECOVERING, region_epoch=status.fenced_epoch)
    return replace(fenced, state=status.fenced_from if status.fenced_from in VOTING else RECOVERING)


def _fence_cure(own: Statuses, region: str, epoch: int) -> str:
    """What is wrong with the nodes that are not fenced at ``epoch``, and what helps."""
    low, away = left_below(own, region, epoch), [n for n, s in own.items() if not s.reachable]
    cures = []
    if low:
        at = ", ".join(f"{n} (at {e})" for n, e in low.items())
        cures.append(f"the fence did not reach {at}: run region fence --epoch {epoch} again, then unfence")
    if away:
        cures.append(f"{', '.join(away)} is unreachable: start it")
    return "; ".join(cures) or "no node in this region is reachable as a primary; see region status"


def left_below(own: Statuses, region: str, epoch: int) -> dict[str, int]:
    """This region's nodes that answer and are at a lower region epoch than ``epoch``: name -> theirs."""
    held = {n: s.original(region, n) for n, s in own.items()}
    return {n: g.region_epoch for n, g in held.items() if g is not None and g.region_epoch < epoch}
