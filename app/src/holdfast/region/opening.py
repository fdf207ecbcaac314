"""No region serves, though nodes answer: which region may, at which epoch, and what only the other one holds. Pure: no
I/O, no clock.

Three ways lead there, and one way out. Everything was off at once, so that nobody is left who may confirm the nodes
that started (*unconfirmed*); a region was fenced and the other one never promoted (*fenced*); or both served at one
region epoch and closed (*two_regions*). In each of them the region whose history stays is fenced at an epoch above all
that were seen, and unfenced there: whatever the other one did out of sight, it closes when it sees that epoch, and
`region compare` lists what only it has before it is overwritten. To confirm the nodes at their old epoch would not do:
a promotion that nobody here saw may have used a higher one.

A region that holds copies of the other one's data is promoted instead (region/promotion.py), as is one whose promotion
was begun.
"""

from __future__ import annotations

from collections import Counter
from collections.abc import Collection, Iterator, Mapping
from dataclasses import dataclass, field, replace

from .. import moments
from ..nodes.guard import FENCED, MEMBER, RECOVERING, VOTING, Guard
from ..nodes.status import Status, Statuses, majority
from .promotion import giving_up

UNCONFIRMED, TWO_REGIONS = "unconfirmed", "two_regions"
#: Above what was seen, where a region cannot be asked: it may have been fenced and served again since.
UNSEEN_AHEAD = 10
#: Two regions that served at one epoch close within seconds of each other; and their clocks differ.
SAME_SEC = 60.0
#: Between two heartbeats (region/watch.py): what was acknowledged after the last one is not told by it.
BEAT_SEC = 1.0


@dataclass(frozen=True, slots=True)
class History:
    """What a region's own nodes hold, and no copy. ``nodes``: those that had a vote when it served last, at ``epoch``;
    0 and none if no node that answers had one. ``until_ms``: the last heartbeat that reached any of them.

    ``promoted``: the epoch of its promotion, 0: none is known; ``copied_ms``: until when it has what the other region
    wrote before that.
    """

    region: str
    epoch: int = 0
    nodes: Mapping[str, Guard] = field(default_factory=dict)
    until_ms: int | None = None
    promoted: int = 0
    copied_ms: int | None = None

    @property
    def order(self) -> tuple[int, int]:
        """The larger one served last."""
        return self.epoch, self.until_ms or 0


def history(region: str, nodes: Statuses) -> History:
    begun = opening_begun(region, nodes)
    had = {n: g for n, s in nodes.items() if (g := s.original(region, n)) is not None and _had_vote(s, g)}
    # Those that were unfenced already hold no more than the others.
    served = {
        n: nodes[n].fenced_epoch or begun if g.region_epoch == begun else nodes[n].served_at for n, g in had.items()
    }
    pairs = Counter((served[n], g.membership_epoch) for n, g in had.items())
    # While the membership epoch is raised, the nodes are at two.
    last = max(pairs, key=lambda pair: (pair[0], pairs[pair], pair[1]), default=(0, 0))
    held = {n: g for n, g in had.items() if (served[n], g.membership_epoch) == last}
    beats = [beat for n in held if (beat := nodes[n].heartbeat_ms)]
    copied = [until for n in held if (until := nodes[n].copied_ms)]
    promoted = max((nodes[n].promoted_epoch or 0 for n in held), default=0)
    return History(region, last[0], held, max(beats, default=None), promoted, min(copied, default=None))


def _had_vote(status: Status, guard: Guard) -> bool:
    return guard.state in VOTING or (guard.state == FENCED and status.fenced_from in VOTING)


def votes_at(region: str, nodes: Statuses, alone: bool = False) -> dict[str, int]:
    """Each node that votes now, and its region epoch. ``alone``: there is no other region, and nobody need confirm."""
    held = {n: s.original(region, n) for n, s in nodes.items() if alone or s.is_confirmed}
    return {n: g.region_epoch for n, g in held.items() if g is not None and g.state in VOTING}


def opening_begun(region: str, nodes: Statuses) -> int:
    """The epoch of a fence that was taken back on some nodes of ``region`` only; 0: there is none. It is gone on with
    at that epoch: above it, the nodes that have it behind them would count as the only ones that served last."""
    held = [(s, g) for n, s in nodes.items() if (g := s.original(region, n)) is not None]
    top = max((g.region_epoch for _, g in held), default=0)
    at_top = [(s, g) for s, g in held if g.region_epoch == top]
    # A region that closed by itself beside another one is fenced at the very epoch at which it served.
    left = any(g.state == FENCED and (s.fenced_epoch or top) < top for s, g in at_top)
    return top if left and any(g.state in VOTING for _, g in at_top) else 0


def promotion_begun(region: str, nodes: Statuses) -> int:
    """The epoch of a promotion that has marked nodes of ``region`` and did not end; 0: there is none."""
    held = [(s, g) for n, s in nodes.items() if (g := s.original(region, n)) is not None]
    marked = {g.region_epoch for s, g in held if g.state == RECOVERING and s.promoted_epoch == g.region_epoch}
    return max(marked - {g.region_epoch for _, g in held if g.state == MEMBER}, default=0)


def why_closed(mine: History, theirs: History) -> tuple[str, str]:
    """(UNCONFIRMED, TWO_REGIONS or FENCED; the same in words). ``mine``: of the region that served last."""
    if mine.epoch and mine.epoch == theirs.epoch:
        words = f"split brain: {mine.region} and {theirs.region} both served at region epoch {mine.epoch}; both stopped"
        return TWO_REGIONS, words
    waiting = [n for n, g in mine.nodes.items() if g.state in VOTING]
    if waiting:
        known = f"no node can confirm that {mine.region} is still the active region"
        return UNCONFIRMED, f"{', '.join(waiting)} in {mine.region} restarted, and {known}"
    at = max((g.region_epoch for g in mine.nodes.values()), default=0)
    return FENCED, f"{mine.region} was fenced at region epoch {at}, and no region is active"


@dataclass(frozen=True, slots=True)
class Opening:
    """How a region may serve. ``refusal``: '' or why it may not, and the cure. ``serves``: it does already. ``begun``:
    some of its nodes do, at ``epoch``. ``unseen``: nodes of the other region that do not answer, where the rest is no
    majority.

    ``lost_seconds``: how long the other one acknowledged what only it has; None: that is not known.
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
    """``seen_epoch``: the highest that anybody shows. ``without``: nodes of ``region`` that are gone for good.
    ``accept_seconds``: of acknowledged writes may be left behind, if the other region served later. ``foreign_epoch``:
    at which an instance of this side has seen the other region serve."""
    mine, theirs = history(region, own), history(other, peers)
    away = tuple(n for n, s in peers.items() if not _is_seen(s))
    unseen = away if len(away) > len(peers) - majority(len(peers)) else ()
    if unseen:
        theirs = replace(theirs, epoch=max(theirs.epoch, foreign_epoch))
    begun = opening_begun(region, own)
    lost = None if unseen else _only_there(mine, theirs, peers)
    why, words = why_closed(mine, theirs)
    serving = 0 if begun else _serving(own, mine, theirs, alone=not peers)
    refusal = f"{region} is already active at region epoch {serving}: there is nothing to open" if serving else ""
    behind = _left_behind(mine, theirs, unseen, lost) if peers else ["there is no other region"]
    refusal = refusal or _served_there(own, peers, mine, theirs) or _unfit(own, mine, theirs, without)
    return Opening(
        why,
        begun or seen_epoch + (UNSEEN_AHEAD if unseen else 1),
        serving > 0,
        begun > 0,
        refusal or _older(mine, theirs, lost, accept_seconds),
        unseen,
        lost,
        (words, *_shown(mine, own, theirs), *_shown(theirs, peers, mine), *behind),
    )


def _is_seen(status: Status) -> bool:
    return status.reachable and (status.role == "replica" or not status.reason)


def _serving(own: Statuses, mine: History, theirs: History, alone: bool) -> int:
    """The epoch at which the region serves, as no other did so at that one or later; 0: it does not."""
    top = max((g.region_epoch for n, s in own.items() if (g := s.original(mine.region, n)) is not None), default=0)
    votes = [n for n, epoch in votes_at(mine.region, own, alone).items() if epoch == top]
    return top if len(votes) >= majority(len(own)) and theirs.epoch < top else 0


def _served_there(own: Statuses, peers: Statuses, mine: History, theirs: History) -> str:
    """The other region serves, or either is about to."""
    region, other = mine.region, theirs.region
    there = [n for n, epoch in votes_at(other, peers).items() if epoch != mine.epoch]
    if there:
        return (
            f"{other} has voting nodes ({', '.join(there)}): it is active, or `holdfast health` shows why not. To "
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


def _unfit(own: Statuses, mine: History, theirs: History, without: Collection[str]) -> str:
    """Too few of the region's nodes hold what it had when it served."""
    region, other = mine.region, theirs.region
    taken = {n: s for n, s in own.items() if n not in without}
    copies = [n for n, s in taken.items() if s.role == "replica" or (s.guard is not None and s.guard.region != region)]
    if copies and not mine.nodes:
        return (
            f"{region} holds replicas of {other}'s data ({', '.join(copies)}). If {other} is lost, fail over with "
            f"runbooks/dr_failover.yml -e to={region}; otherwise reopen it with runbooks/open_region.yml -e to={other}"
        )
    away = [n for n, s in taken.items() if not s.reachable]
    if away:
        return (
            f"{', '.join(away)} in {region}: unreachable, and would have to be wiped if the other nodes continued "
            f"without it. Start it or, if it is permanently lost, exclude it with {giving_up(away[0])}"
        )
    sick = [n for n, s in taken.items() if s.reason or s.trouble]
    if sick:
        return f"{', '.join(sick)} in {region}: {own[sick[0]].reason or own[sick[0]].trouble}. Fix that first"
    held = [n for n in mine.nodes if n in taken]
    if len(held) < majority(len(own)):
        back = [n for n, s in taken.items() if s.restored_to]
        cure = (
            f"the restore of {', '.join(back)} is unfinished: rerun runbooks/restore_region.yml to resume it"
            if back
            else "check the other nodes with `holdfast region status`, or restore from backup with "
            "runbooks/restore_region.yml"
        )
        return (
            f"too few nodes in {region} still hold its latest data ({', '.join(held) or 'no node'}; a quorum needs "
            f"{majority(len(own))}): {cure}"
        )
    return ""


def _only_there(mine: History, theirs: History, peers: Statuses) -> float | None:
    """For how long the other region acknowledged what is not here: since the copies of the one promoted last ended."""
    if not theirs.epoch:  # copies hold nothing of their own; a node that lost its vote may
        return None if any(s.original(theirs.region, n) for n, s in peers.items()) else 0.0
    parted = mine.copied_ms if mine.promoted > theirs.promoted else theirs.copied_ms
    if parted is None or theirs.until_ms is None:
        return None
    return max(0.0, (theirs.until_ms - parted) / 1000) + BEAT_SEC


def _older(mine: History, theirs: History, lost: float | None, accept_seconds: float) -> str:
    """The other region served later: its history is the one to go on with, unless somebody says what may be lost."""
    later = theirs.epoch > mine.epoch
    if theirs.epoch == mine.epoch and mine.until_ms and theirs.until_ms:
        later = theirs.until_ms - mine.until_ms > SAME_SEC * 1000
    if not later or (accept_seconds > 0 and accept_seconds >= (lost or 0)):
        return ""
    least = int(lost or 0) + 60
    much = "an unknown period" if lost is None else f"up to {lost:.0f} s"
    return (
        f"{theirs.region} was active more recently, at region epoch {theirs.epoch} until "
        f"{_moment(theirs.until_ms)}; {mine.region} was active at {mine.epoch} until {_moment(mine.until_ms)} and is "
        f"missing {much} of acknowledged writes. Open {theirs.region} instead. To accept the loss: --accept-data-loss "
        f"{least} (runbook: -e accept_data_loss={least}, and explain why in -e reason)"
    )


def _shown(held: History, nodes: Statuses, others: History) -> list[str]:
    """A line for the region, and one for each node."""
    if not nodes:
        return []
    name = held.region
    if held.epoch:
        lines = [f"{name} was last active at region epoch {held.epoch}, until {_moment(held.until_ms)}"]
    else:
        answers = any(status.reachable for status in nodes.values())
        lines = [f"{name} has no data of its own" if answers else f"{name}: no node is reachable"]
    if held.promoted and held.promoted > others.promoted:
        lines[0] += f"; it has {others.region}'s writes up to {_moment(held.copied_ms)}"
    return lines + [f"{node} in {name}: {_node(status)}" for node, status in nodes.items()]


def _node(status: Status) -> str:
    if not status.reachable:
        return f"unreachable ({status.reason})"
    guard = status.guard
    if guard is None:
        what = status.reason or "no guard"
    elif status.role == "replica":
        what = f"replica of {guard.node} in {guard.region} at region epoch {guard.region_epoch}"
    else:
        what = f"{guard.state} at region epoch {guard.region_epoch}"
        what += "" if status.is_confirmed or guard.state not in VOTING else ", unconfirmed since its restart"
        what += f" ({status.note})" if guard.state == FENCED and status.note else ""
    return f"{what}; {status.keys} keys; last heartbeat {_moment(status.heartbeat_ms)}"


def _left_behind(mine: History, theirs: History, unseen: tuple[str, ...], lost: float | None) -> Iterator[str]:
    other, later = theirs.region, f"runbooks/dr_follow.yml -e to={theirs.region} lists them before they are overwritten"
    if unseen:
        yield (
            f"{', '.join(unseen)} in {other}: unreachable, so it is unknown whether {other} was active more recently "
            f"or has unreplicated writes; {later}"
        )
    elif lost == 0.0:
        yield f"{other} has no writes that {mine.region} is missing"
    else:
        much = "for an unknown period" if lost is None else f"for up to {lost:.0f} s"
        yield (
            f"missing in {mine.region}: writes that {other} acknowledged {much} until {_moment(theirs.until_ms)}; "
            f"{later}"
        )


def _moment(milliseconds: int | None) -> str:
    return moments.shown(milliseconds / 1000) if milliseconds else "an unknown time"
