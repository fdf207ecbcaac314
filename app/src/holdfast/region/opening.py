"""Plans how to reopen a region when nodes are reachable but neither region is active. Pure: no I/O, no clock.

There are three causes:

- *unconfirmed*: everything was down at once, so no node can confirm the restarted ones.
- *fenced*: one region was fenced, and the other was never promoted.
- *two_regions*: both regions served at the same epoch, and fenced themselves.

The fix is always the same: fence the chosen region at an epoch above all known ones, and unfence it there. Whatever the
other region has done, it fences itself when it sees that epoch, and `region compare` lists its unreplicated writes
before they are overwritten. Confirming the nodes at their old epoch would be unsafe, because an unobserved promotion
may have used a higher one.

A region that holds replicas, or whose promotion has started, is promoted instead (region/promotion.py).
"""

from __future__ import annotations

from collections import Counter
from collections.abc import Collection, Iterator, Mapping
from dataclasses import dataclass, field, replace

from .. import moments
from ..nodes.guard import FENCED, MEMBER, RECOVERING, VOTING, Guard
from ..nodes.status import Status, Statuses, majority
from .promotion import exclude_option

UNCONFIRMED, TWO_REGIONS = "unconfirmed", "two_regions"
#: Added to the highest known epoch if a region is unreachable, because it may have been fenced and reopened since.
UNREACHABLE_EPOCH_MARGIN = 10
#: After a split brain, regions that stopped within this time of each other are equally recent. Allows for clock skew.
SAME_SEC = 60.0
#: The heartbeat interval (region/watch.py). Writes may be acknowledged for this long after the last heartbeat.
BEAT_SEC = 1.0


@dataclass(frozen=True, slots=True)
class History:
    """When a region was last active, according to its own primaries.

    ``epoch`` and ``nodes``: the epoch and the voters at that time; 0 and empty if no reachable node voted.
    ``until_ms``: the last heartbeat on any of them. ``promoted``: the epoch of its promotion, or 0 if unknown.
    ``copied_ms``: how far it had replicated the other region before that promotion.
    """

    region: str
    epoch: int = 0
    nodes: Mapping[str, Guard] = field(default_factory=dict)
    until_ms: int | None = None
    promoted: int = 0
    copied_ms: int | None = None

    @property
    def order(self) -> tuple[int, int]:
        """A sort key that is higher for the region that was active more recently."""
        return self.epoch, self.until_ms or 0


def history(region: str, nodes: Statuses) -> History:
    begun = opening_begun(region, nodes)
    voted = {n: g for n, s in nodes.items() if (g := s.own_guard(region, n)) is not None and _had_vote(s, g)}
    # The epoch at which each node last served. For nodes that an interrupted opening has unfenced, use the pre-fence
    # epoch, because their data is no newer than the other nodes'.
    served = {
        n: nodes[n].fenced_epoch or begun if g.region_epoch == begun else nodes[n].served_at for n, g in voted.items()
    }
    pairs = Counter((served[n], g.membership_epoch) for n, g in voted.items())
    # Among nodes at the highest region epoch, pick the most common membership epoch. The nodes can disagree while the
    # membership epoch is being raised.
    last = max(pairs, key=lambda pair: (pair[0], pairs[pair], pair[1]), default=(0, 0))
    guards = {n: g for n, g in voted.items() if (served[n], g.membership_epoch) == last}
    beats = [beat for n in guards if (beat := nodes[n].heartbeat_ms)]
    copied = [until for n in guards if (until := nodes[n].copied_ms)]
    promoted = max((nodes[n].promoted_epoch or 0 for n in guards), default=0)
    return History(region, last[0], guards, max(beats, default=None), promoted, min(copied, default=None))


def _had_vote(status: Status, guard: Guard) -> bool:
    return guard.state in VOTING or (guard.state == FENCED and status.fenced_from in VOTING)


def votes_at(region: str, nodes: Statuses, single_region: bool = False) -> dict[str, int]:
    """Return node -> region epoch for the current voters. With ``single_region``, nodes need no confirmation."""
    guards = {n: s.own_guard(region, n) for n, s in nodes.items() if single_region or s.is_confirmed}
    return {n: g.region_epoch for n, g in guards.items() if g is not None and g.state in VOTING}


def opening_begun(region: str, nodes: Statuses) -> int:
    """Return the epoch of a fence that was lifted on only some nodes of ``region``, or 0.

    The opening must resume at that epoch. At a higher one, only the already unfenced nodes would count as up to date.
    """
    guards = [(s, g) for n, s in nodes.items() if (g := s.own_guard(region, n)) is not None]
    top = max((g.region_epoch for _, g in guards), default=0)
    at_top = [(s, g) for s, g in guards if g.region_epoch == top]
    # Count only fences that raised the epoch. A region that fences itself after a split brain keeps its epoch.
    still_fenced = any(g.state == FENCED and (s.fenced_epoch or top) < top for s, g in at_top)
    return top if still_fenced and any(g.state in VOTING for _, g in at_top) else 0


def promotion_begun(region: str, nodes: Statuses) -> int:
    """Return the epoch of an unfinished promotion that has marked nodes of ``region``, or 0."""
    guards = [(s, g) for n, s in nodes.items() if (g := s.own_guard(region, n)) is not None]
    marked = {g.region_epoch for s, g in guards if g.state == RECOVERING and s.promoted_epoch == g.region_epoch}
    return max(marked - {g.region_epoch for _, g in guards if g.state == MEMBER}, default=0)


def why_closed(mine: History, theirs: History) -> tuple[str, str]:
    """Return why no region is active (UNCONFIRMED, TWO_REGIONS or FENCED), and a description.

    ``mine`` is the most recently active region.
    """
    if mine.epoch and mine.epoch == theirs.epoch:
        text = f"split brain: {mine.region} and {theirs.region} both served at region epoch {mine.epoch}; both stopped"
        return TWO_REGIONS, text
    waiting = [n for n, g in mine.nodes.items() if g.state in VOTING]
    if waiting:
        known = f"no node can confirm that {mine.region} is still the active region"
        return UNCONFIRMED, f"{', '.join(waiting)} in {mine.region} restarted, and {known}"
    at = max((g.region_epoch for g in mine.nodes.values()), default=0)
    return FENCED, f"{mine.region} was fenced at region epoch {at}, and no region is active"


@dataclass(frozen=True, slots=True)
class Opening:
    """The plan for opening a region. The field names appear in the command's JSON output.

    ``refusal``: why it cannot be opened and the fix, or ''. ``serves``: it is already active.
    ``begun``: some of its nodes are already open at ``epoch``.
    ``unseen``: the other region's unreachable nodes, if the reachable ones are not a majority.
    ``lost_seconds``: for how long the other region acknowledged unreplicated writes, or None if unknown.
    """

    why: str
    epoch: int
    serves: bool
    begun: bool
    refusal: str
    unseen: tuple[str, ...]
    lost_seconds: float | None
    lines: tuple[str, ...]


def opening(
    region: str,
    own: Statuses,
    other: str,
    peers: Statuses,
    seen_epoch: int,
    without: Collection[str] = (),
    accept_seconds: float = 0,
    foreign_epoch: int = 0,
) -> Opening:
    """Plan the opening of ``region``.

    ``seen_epoch``: the highest known epoch. ``without``: permanently lost nodes of ``region``.
    ``accept_seconds``: the accepted data loss if the other region was active more recently.
    ``foreign_epoch``: the epoch at which a local app instance has seen the other region active.
    """
    mine, theirs = history(region, own), history(other, peers)
    down = tuple(n for n, s in peers.items() if not _is_seen(s))
    unseen = down if len(down) > len(peers) - majority(len(peers)) else ()
    if unseen:
        theirs = replace(theirs, epoch=max(theirs.epoch, foreign_epoch))
    begun = opening_begun(region, own)
    lost = None if unseen else _unreplicated_seconds(mine, theirs, peers)
    cause, text = why_closed(mine, theirs)
    serving = 0 if begun else _active_epoch(own, mine, theirs, single_region=not peers)
    refusal = f"{region} is already active at region epoch {serving}: there is nothing to open" if serving else ""
    behind = _describe_loss(mine, theirs, unseen, lost) if peers else ["there is no other region"]
    refusal = refusal or _conflict_refusal(own, peers, mine, theirs) or _node_refusal(own, mine, theirs, without)
    return Opening(
        cause,
        begun or seen_epoch + (UNREACHABLE_EPOCH_MARGIN if unseen else 1),
        serving > 0,
        begun > 0,
        refusal or _data_loss_refusal(mine, theirs, lost, accept_seconds),
        unseen,
        lost,
        (text, *_describe_region(mine, own, theirs), *_describe_region(theirs, peers, mine), *behind),
    )


def _is_seen(status: Status) -> bool:
    return status.reachable and (status.role == "replica" or not status.reason)


def _active_epoch(own: Statuses, mine: History, theirs: History, single_region: bool) -> int:
    """Return the region's epoch if it has a quorum and the other region's epoch is lower, otherwise 0."""
    top = max((g.region_epoch for n, s in own.items() if (g := s.own_guard(mine.region, n)) is not None), default=0)
    votes = [n for n, epoch in votes_at(mine.region, own, single_region).items() if epoch == top]
    return top if len(votes) >= majority(len(own)) and theirs.epoch < top else 0


def _conflict_refusal(own: Statuses, peers: Statuses, mine: History, theirs: History) -> str:
    """Return a refusal if the other region is active or a promotion is unfinished, otherwise ''."""
    region, other = mine.region, theirs.region
    voters = [n for n, epoch in votes_at(other, peers).items() if epoch != mine.epoch]
    if voters:
        return (
            f"{other} has voting nodes ({', '.join(voters)}): it is active, or `holdfast health` shows why not. To "
            f"make {region} the standby: runbooks/dr_follow.yml -e to={region}"
        )
    for name, nodes in ((region, own), (other, peers)):
        epoch = promotion_begun(name, nodes)
        if epoch:
            return (
                f"a promotion of {name} to region epoch {epoch} was started but not finished: complete it with "
                f"runbooks/dr_failover.yml -e to={name}"
            )
    return ""


def _node_refusal(own: Statuses, mine: History, theirs: History, without: Collection[str]) -> str:
    """Return a refusal if nodes are unhealthy or too few hold the region's latest data, otherwise ''."""
    region, other = mine.region, theirs.region
    included = {n: s for n, s in own.items() if n not in without}
    replicas = [
        n for n, s in included.items() if s.role == "replica" or (s.guard is not None and s.guard.region != region)
    ]
    if replicas and not mine.nodes:
        return (
            f"{region} holds replicas of {other}'s data ({', '.join(replicas)}). If {other} is lost, fail over with "
            f"runbooks/dr_failover.yml -e to={region}; otherwise reopen it with runbooks/open_region.yml -e to={other}"
        )
    down = [n for n, s in included.items() if not s.reachable]
    if down:
        return (
            f"{', '.join(down)} in {region}: unreachable, and would have to be wiped if the other nodes continued "
            f"without it. Start it or, if it is permanently lost, exclude it with {exclude_option(down[0])}"
        )
    unhealthy = [n for n, s in included.items() if s.reason or s.fault]
    if unhealthy:
        return (
            f"{', '.join(unhealthy)} in {region}: {own[unhealthy[0]].reason or own[unhealthy[0]].fault}. Fix that first"
        )
    current = [n for n in mine.nodes if n in included]
    if len(current) < majority(len(own)):
        restored = [n for n, s in included.items() if s.restored_to]
        fix = (
            f"the restore of {', '.join(restored)} is unfinished: rerun runbooks/restore_region.yml to resume it"
            if restored
            else "check the other nodes with `holdfast region status`, or restore from backup with "
            "runbooks/restore_region.yml"
        )
        return (
            f"too few nodes in {region} still hold its latest data ({', '.join(current) or 'no node'}; a quorum needs "
            f"{majority(len(own))}): {fix}"
        )
    return ""


def _unreplicated_seconds(mine: History, theirs: History, peers: Statuses) -> float | None:
    """For how long the other region acknowledged writes after replication stopped, or None if unknown."""
    if not theirs.epoch:  # replicas have no writes of their own, but a non-voting primary may
        return None if any(s.own_guard(theirs.region, n) for n, s in peers.items()) else 0.0
    diverged_ms = mine.copied_ms if mine.promoted > theirs.promoted else theirs.copied_ms
    if diverged_ms is None or theirs.until_ms is None:
        return None
    return max(0.0, (theirs.until_ms - diverged_ms) / 1000) + BEAT_SEC


def _data_loss_refusal(mine: History, theirs: History, lost: float | None, accept_seconds: float) -> str:
    """Return a refusal if the other region was active more recently and the data loss is not accepted, otherwise ''."""
    later = theirs.epoch > mine.epoch
    if theirs.epoch == mine.epoch and mine.until_ms and theirs.until_ms:
        later = theirs.until_ms - mine.until_ms > SAME_SEC * 1000
    if not later or (accept_seconds > 0 and accept_seconds >= (lost or 0)):
        return ""
    suggested = int(lost or 0) + 60
    period = "an unknown period" if lost is None else f"up to {lost:.0f} s"
    return (
        f"{theirs.region} was active more recently, at region epoch {theirs.epoch} until "
        f"{_format_time(theirs.until_ms)}; "
        f"{mine.region} was active at {mine.epoch} until {_format_time(mine.until_ms)} and is "
        f"missing {period} of acknowledged writes. Open {theirs.region} instead. To accept the loss: "
        "--accept-data-loss "
        f"{suggested} (runbook: -e accept_data_loss={suggested}, and explain why in -e reason)"
    )


def _describe_region(latest: History, nodes: Statuses, others: History) -> list[str]:
    """Describe the region in one line, followed by a line for each node."""
    if not nodes:
        return []
    name = latest.region
    if latest.epoch:
        lines = [f"{name} was last active at region epoch {latest.epoch}, until {_format_time(latest.until_ms)}"]
    else:
        reachable = any(status.reachable for status in nodes.values())
        lines = [f"{name} has no data of its own" if reachable else f"{name}: no node is reachable"]
    if latest.promoted and latest.promoted > others.promoted:
        lines[0] += f"; it has {others.region}'s writes up to {_format_time(latest.copied_ms)}"
    return lines + [f"{node} in {name}: {_describe_node(status)}" for node, status in nodes.items()]


def _describe_node(status: Status) -> str:
    if not status.reachable:
        return f"unreachable ({status.reason})"
    guard = status.guard
    if guard is None:
        state = status.reason or "no guard"
    elif status.role == "replica":
        state = f"replica of {guard.node} in {guard.region} at region epoch {guard.region_epoch}"
    else:
        state = f"{guard.state} at region epoch {guard.region_epoch}"
        state += "" if status.is_confirmed or guard.state not in VOTING else ", unconfirmed since its restart"
        state += f" ({status.note})" if guard.state == FENCED and status.note else ""
    return f"{state}; {status.keys} keys; last heartbeat {_format_time(status.heartbeat_ms)}"


def _describe_loss(mine: History, theirs: History, unseen: tuple[str, ...], lost: float | None) -> Iterator[str]:
    other, later = theirs.region, f"runbooks/dr_follow.yml -e to={theirs.region} lists them before they are overwritten"
    if unseen:
        yield (
            f"{', '.join(unseen)} in {other}: unreachable, so it is unknown whether {other} was active more recently "
            f"or has unreplicated writes; {later}"
        )
    elif lost == 0.0:
        yield f"{other} has no writes that {mine.region} is missing"
    else:
        period = "for an unknown period" if lost is None else f"for up to {lost:.0f} s"
        yield (
            f"missing in {mine.region}: writes that {other} acknowledged {period} until "
            f"{_format_time(theirs.until_ms)}; "
            f"{later}"
        )


def _format_time(milliseconds: int | None) -> str:
    return moments.format_time(milliseconds / 1000) if milliseconds else "an unknown time"
