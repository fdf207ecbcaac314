"""What a promotion of this region's copies has to do, and what forbids it; region/serving.py says why. Pure: no I/O."""

from __future__ import annotations

from collections.abc import Iterable, Mapping
from dataclasses import dataclass

from ..nodes.guard import FENCED, MEMBER, PROMOTED, RECOVERING, Guard, recorded
from ..nodes.status import Statuses, majority, served_by, superseded_by
from .serving import RegionRefused


def giving_up(node: str) -> str:
    """How a node that is gone for good is given up: by this command, and by the runbook that runs it."""
    return f"--without {node} (runbook: -e without={node})"


class UnfitNodes(RegionRefused):
    """A refusal that giving up ``nodes`` resolves. ``cause`` says why, without the ``advice``."""

    def __init__(self, nodes: Iterable[str], cause: str, advice: str) -> None:
        super().__init__(cause + advice)
        self.nodes, self.cause = frozenset(nodes), cause


@dataclass(frozen=True, slots=True)
class Promotion:
    """``mark``: copies to be made *recovering*; ``marked``: those that are; ``done``: nothing is left to do."""

    mark: dict[str, Guard]
    marked: dict[str, Guard]
    promoted: dict[str, Guard]
    done: bool


def promote_plan(
    own: Statuses, peers: Statuses, without: frozenset[str], region: str, epoch: int, grace_sec: float
) -> Promotion:
    """What a promotion to ``epoch`` has to do, begun before or not. Raises RegionRefused.

    ``grace_sec``: TOMBSTONE_GRACE_SEC, the age from which deletes may have been collected.
    """
    taken = [n for n in own if n not in without]
    if len(taken) < majority(len(own)):
        raise RegionRefused(
            f"without {', '.join(sorted(without))}, only {len(taken)} nodes remain; a quorum needs {majority(len(own))}"
        )
    ours = {n: g for n in taken if (g := own[n].original(region, n)) is not None and g.region_epoch == epoch}
    settled = [n for n, g in ours.items() if g.state == MEMBER]
    promoted = {n: g for n, g in ours.items() if g.state == PROMOTED}
    if settled:
        return Promotion({}, {}, promoted, True)
    check_nodes(own, taken)
    copies = {n: g for n in taken if n not in ours and (g := own[n].guard) is not None}
    _check_copies(own, copies, taken, ours, region, epoch)
    check_histories(own, taken, copies)
    _check_moments({n: own[n].restored_to for n in taken if n not in promoted})
    # A guard that is a copy holds copied_ms of another promotion.
    beats = {n: own[n].copied_ms if n in ours else own[n].heartbeat_ms for n in taken}
    check_ages(beats, grace_sec)
    check_horizon(own, beats)
    _check_peers(peers, region, epoch)
    marked = {n: g for n, g in ours.items() if g.state == RECOVERING}
    wrong = [n for n in ours if n not in marked and n not in promoted]
    if wrong:
        raise RegionRefused(
            f"{', '.join(wrong)}: {ours[wrong[0]].state} at epoch {epoch}, which is already used; choose a higher one"
        )
    return Promotion(copies, marked, promoted, not copies and not marked)


def check_nodes(own: Statuses, taken: list[str]) -> None:
    away = [n for n in taken if not own[n].reachable]
    if away:
        raise UnfitNodes(
            away,
            f"{', '.join(away)}: unreachable ({own[away[0]].reason}). Some acknowledged writes may exist only there",
            f": start it, or exclude it with {giving_up(away[0])}",
        )
    replicas = [n for n in taken if own[n].role == "replica"]
    if replicas:
        raise RegionRefused(f"{', '.join(replicas)}: still a replica; run REPLICAOF NO ONE on it first")
    unread = [n for n in taken if own[n].reason or own[n].trouble]
    if unread:
        cause = f"{', '.join(unread)}: {own[unread[0]].trouble or own[unread[0]].reason}"
        raise UnfitNodes(unread, cause, "; fix that first")


def _check_copies(
    own: Statuses, copies: dict[str, Guard], taken: list[str], ours: dict[str, Guard], region: str, epoch: int
) -> None:
    bare = [n for n in taken if n not in copies and n not in ours]
    if bare:
        cause = f"{', '.join(bare)}: has no guard, so it holds no replicated data"
        raise UnfitNodes(bare, cause, f"; exclude it with {giving_up(bare[0])}")
    not_copies = [n for n, g in copies.items() if g.region == region]
    if not_copies:
        held = copies[not_copies[0]]
        raise RegionRefused(
            f"{', '.join(not_copies)}: its guard belongs to this region ({held.state} at epoch {held.region_epoch}), "
            "so it was not replicating the other region; to reactivate a fenced region, use region unfence"
        )
    misnamed = [n for n, g in copies.items() if g.node != n]
    if misnamed:
        raise RegionRefused(f"{misnamed[0]}: is a replica of {copies[misnamed[0]].node}; correct NODES or its primary")
    donors = {g.region for g in copies.values()}
    if len(donors) > 1:
        raise RegionRefused(f"the nodes are replicas of different regions ({', '.join(sorted(donors))})")
    for node, guard in copies.items():
        # At the very epoch at which the other region was fenced nobody has written; unless it closed by itself there.
        written = guard.state != FENCED or (own[node].fenced_epoch or 0) >= epoch
        if guard.region_epoch > epoch or (guard.region_epoch == epoch and written):
            raise RegionRefused(
                f"--epoch {epoch}: {node} has epoch {guard.region_epoch} data; use {guard.region_epoch + 1} or higher"
            )


def check_histories(
    own: Statuses, taken: list[str], copies: Mapping[str, Guard], cure: str = "resync it from its primary, or "
) -> None:
    """Data of before a restore of the whole region (region/adoption.py) would bring back what that has undone."""
    cut = max((own[n].data_history for n in taken), default=0)
    before = [n for n in copies if own[n].served_at < cut]
    if before:
        raise UnfitNodes(
            before,
            f"{', '.join(before)}: its data predates the region's restore (region epoch {cut}) and would reintroduce "
            "writes that the restore undid",
            f": {cure}exclude it with {giving_up(before[0])} and wipe it before it rejoins",
        )


def _check_moments(restored_to: Mapping[str, str]) -> None:
    """The other region was in the middle of a restore: some copies are of a moment, the others of now (or of another).
    Together they would bring back part of what the restore was to undo. Any of the two is whole."""
    kinds: dict[str, list[str]] = {}
    for node, moment in restored_to.items():
        kinds.setdefault(moment, []).append(node)
    if len(kinds) > 1:
        said = "; ".join(
            f"{', '.join(nodes)}: " + (f"restored to {moment}" if moment else "not restored")
            for moment, nodes in kinds.items()
        )
        fewest = min(kinds.values(), key=len)
        raise UnfitNodes(
            fewest,
            f"the other region was in the middle of a restore ({said}), and mixing these nodes would partly undo that "
            "restore",
            f": exclude {', '.join(fewest)} with {giving_up(fewest[0])}",
        )


def check_ages(beats: Mapping[str, int | None], grace_sec: float) -> None:
    """A copy may lack a delete that has been collected on another one: settling would bring the value back.

    ``beats``: the last heartbeat that came through, in ms. Without any nothing is known, and nothing is refused.
    """
    newest = max((b for b in beats.values() if b), default=0)
    late = {n: (newest - b) / 1000 for n, b in beats.items() if b and newest - b > grace_sec * 1000}
    if late:
        node, seconds = next(iter(late.items()))
        raise UnfitNodes(
            late,
            f"{', '.join(late)}: {seconds:.0f} s behind the newest replica, so it would resurrect deleted keys",
            f" (tombstones expire after {grace_sec:g} s, TOMBSTONE_GRACE_SEC). Exclude it with {giving_up(node)}",
        )


def check_horizon(own: Statuses, times_ms: Mapping[str, int | None]) -> None:
    """Refuse a copy from before another one's horizon (nodes/horizon.py). ``times_ms``: when each copy's data ends.

    A replica that merely lags passes, because it holds the horizon back. This finds old disks and backups.
    """
    known = {n: ms for n, ms in times_ms.items() if ms}
    # A time below the node's own horizon is a heartbeat that had stopped, as in a region without a standby.
    horizon = max((own[n].horizon_ms for n, ms in known.items() if own[n].horizon_ms <= ms), default=0)
    if old := [n for n, ms in known.items() if ms < horizon]:
        raise UnfitNodes(
            old,
            f"{', '.join(old)}: its data predates a collection of expired keys, so it could resurrect replaced values",
            f". Exclude it with {giving_up(old[0])}",
        )


def _check_peers(peers: Statuses, region: str, epoch: int) -> None:
    ahead, who = superseded_by(peers, region)
    if ahead >= epoch:
        raise RegionRefused(
            f"--epoch {epoch}: {who} in the other region is active at epoch {ahead}; fence it and use {ahead + 1}"
        )
    served, who = served_by(peers, region)
    if served >= epoch:
        raise RegionRefused(
            f"--epoch {epoch}: {who} in the other region was active at epoch {served}; use {served + 1} or higher"
        )
    above = [n for n, s in peers.items() if s.primary and s.guard is not None and s.guard.region_epoch > epoch]
    if above:
        top = max(s.guard.region_epoch for n, s in peers.items() if n in above and s.guard is not None)
        raise RegionRefused(f"--epoch {epoch}: {', '.join(above)} in the other region is at {top}; use {top} or higher")


def marked_guard(region: str, node: str, epoch: int, fresh: str, names: Iterable[str] = ()) -> Guard:
    """Step 1's guard. ``fresh``: a new incarnation; ``names``: the region's nodes, which old copies do not know."""
    return Guard(RECOVERING, region, node, epoch, 1, fresh, recorded(names))
