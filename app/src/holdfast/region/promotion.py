"""Plans and validates the promotion of this region's replicas. See region/serving.py for the protocol. Pure: no I/O."""

from __future__ import annotations

from collections.abc import Iterable, Mapping
from dataclasses import dataclass

from ..nodes.guard import FENCED, MEMBER, PROMOTED, RECOVERING, Guard, recorded
from ..nodes.status import Statuses, majority, served_by, superseded_by
from .serving import RegionRefused


def exclude_option(node: str) -> str:
    """The command option and the runbook argument that exclude a permanently lost node."""
    return f"--without {node} (runbook: -e without={node})"


class UnfitNodes(RegionRefused):
    """A refusal that excluding ``nodes`` would resolve. ``cause`` is the message without the ``advice``."""

    def __init__(self, nodes: Iterable[str], cause: str, advice: str) -> None:
        super().__init__(cause + advice)
        self.nodes, self.cause = frozenset(nodes), cause


@dataclass(frozen=True, slots=True)
class Promotion:
    """The remaining work of a promotion.

    ``mark``: replicas that must still be set to *recovering*. ``marked``: nodes that are *recovering* and must still be
    promoted.
    """

    mark: dict[str, Guard]
    marked: dict[str, Guard]
    promoted: dict[str, Guard]
    done: bool


def promote_plan(
    own: Statuses, peers: Statuses, without: frozenset[str], region: str, epoch: int, grace_sec: float
) -> Promotion:
    """Plan the remaining steps of a new or interrupted promotion to ``epoch``. Raises RegionRefused.

    ``grace_sec``: TOMBSTONE_GRACE_SEC, the age at which tombstones may have been collected.
    """
    included = [n for n in own if n not in without]
    if len(included) < majority(len(own)):
        raise RegionRefused(
            f"without {', '.join(sorted(without))}, only {len(included)} nodes remain; "
            f"a quorum needs {majority(len(own))}"
        )
    ours = {n: g for n in included if (g := own[n].own_guard(region, n)) is not None and g.region_epoch == epoch}
    settled = [n for n, g in ours.items() if g.state == MEMBER]
    promoted = {n: g for n, g in ours.items() if g.state == PROMOTED}
    if settled:
        return Promotion({}, {}, promoted, True)
    check_nodes(own, included)
    replicated = {n: g for n in included if n not in ours and (g := own[n].guard) is not None}
    _check_replicas(own, replicated, included, ours, region, epoch)
    check_histories(own, included, replicated)
    _check_restore_times({n: own[n].restored_to for n in included if n not in promoted})
    # Trust copied_ms only on nodes that this promotion has marked. Elsewhere it dates from an earlier promotion.
    beats = {n: own[n].copied_ms if n in ours else own[n].heartbeat_ms for n in included}
    check_ages(beats, grace_sec)
    check_horizon(own, beats)
    _check_peers(peers, region, epoch)
    marked = {n: g for n, g in ours.items() if g.state == RECOVERING}
    wrong = [n for n in ours if n not in marked and n not in promoted]
    if wrong:
        raise RegionRefused(
            f"{', '.join(wrong)}: {ours[wrong[0]].state} at epoch {epoch}, which is already used; choose a higher one"
        )
    return Promotion(replicated, marked, promoted, not replicated and not marked)


def check_nodes(own: Statuses, included: list[str]) -> None:
    down = [n for n in included if not own[n].reachable]
    if down:
        raise UnfitNodes(
            down,
            f"{', '.join(down)}: unreachable ({own[down[0]].reason}). Some acknowledged writes may exist only there",
            f": start it, or exclude it with {exclude_option(down[0])}",
        )
    replicas = [n for n in included if own[n].role == "replica"]
    if replicas:
        raise RegionRefused(f"{', '.join(replicas)}: still a replica; run REPLICAOF NO ONE on it first")
    unread = [n for n in included if own[n].reason or own[n].fault]
    if unread:
        cause = f"{', '.join(unread)}: {own[unread[0]].fault or own[unread[0]].reason}"
        raise UnfitNodes(unread, cause, "; fix that first")


def _check_replicas(
    own: Statuses, replicated: dict[str, Guard], included: list[str], ours: dict[str, Guard], region: str, epoch: int
) -> None:
    unguarded = [n for n in included if n not in replicated and n not in ours]
    if unguarded:
        cause = f"{', '.join(unguarded)}: has no guard, so it holds no replicated data"
        raise UnfitNodes(unguarded, cause, f"; exclude it with {exclude_option(unguarded[0])}")
    not_replicas = [n for n, g in replicated.items() if g.region == region]
    if not_replicas:
        first = replicated[not_replicas[0]]
        raise RegionRefused(
            f"{', '.join(not_replicas)}: its guard belongs to this region ({first.state} at epoch "
            f"{first.region_epoch}), "
            "so it was not replicating the other region; to reactivate a fenced region, use region unfence"
        )
    misnamed = [n for n, g in replicated.items() if g.node != n]
    if misnamed:
        raise RegionRefused(
            f"{misnamed[0]}: is a replica of {replicated[misnamed[0]].node}; correct NODES or its primary"
        )
    sources = {g.region for g in replicated.values()}
    if len(sources) > 1:
        raise RegionRefused(f"the nodes are replicas of different regions ({', '.join(sorted(sources))})")
    for node, guard in replicated.items():
        # The promotion may reuse a fence's epoch if nothing was written at that epoch. A region that fenced itself
        # without raising its epoch may have written at it.
        written = guard.state != FENCED or (own[node].fenced_epoch or 0) >= epoch
        if guard.region_epoch > epoch or (guard.region_epoch == epoch and written):
            raise RegionRefused(
                f"--epoch {epoch}: {node} has epoch {guard.region_epoch} data; use {guard.region_epoch + 1} or higher"
            )


def check_histories(
    own: Statuses, included: list[str], replicated: Mapping[str, Guard], fix: str = "resync it from its primary, or "
) -> None:
    """Refuse data from before a region restore (region/adoption.py), which would bring back undone writes."""
    restore_epoch = max((own[n].data_history for n in included), default=0)
    before = [n for n in replicated if own[n].served_at < restore_epoch]
    if before:
        raise UnfitNodes(
            before,
            f"{', '.join(before)}: its data predates the region's restore (region epoch {restore_epoch}) and "
            "would reintroduce "
            "writes that the restore undid",
            f": {fix}exclude it with {exclude_option(before[0])} and wipe it before it rejoins",
        )


def _check_restore_times(restored_to: Mapping[str, str]) -> None:
    """Refuse replicas of a half-restored region, which are from different points in time.

    Each group is consistent by itself, but merging them would bring back some of the writes that the restore undoes.
    """
    by_time: dict[str, list[str]] = {}
    for node, moment in restored_to.items():
        by_time.setdefault(moment, []).append(node)
    if len(by_time) > 1:
        details = "; ".join(
            f"{', '.join(nodes)}: " + (f"restored to {moment}" if moment else "not restored")
            for moment, nodes in by_time.items()
        )
        fewest = min(by_time.values(), key=len)
        raise UnfitNodes(
            fewest,
            f"the other region was in the middle of a restore ({details}), "
            "and mixing these nodes would partly undo that "
            "restore",
            f": exclude {', '.join(fewest)} with {exclude_option(fewest[0])}",
        )


def check_ages(beats: Mapping[str, int | None], grace_sec: float) -> None:
    """Refuse a replica that trails the newest by more than the tombstone grace: it could resurrect deleted keys.

    ``beats``: each node's last replicated heartbeat in ms. A node without one passes.
    """
    newest = max((b for b in beats.values() if b), default=0)
    late = {n: (newest - b) / 1000 for n, b in beats.items() if b and newest - b > grace_sec * 1000}
    if late:
        node, seconds = next(iter(late.items()))
        raise UnfitNodes(
            late,
            f"{', '.join(late)}: {seconds:.0f} s behind the newest replica, so it would resurrect deleted keys",
            f" (tombstones expire after {grace_sec:g} s, TOMBSTONE_GRACE_SEC). Exclude it with {exclude_option(node)}",
        )


def check_horizon(own: Statuses, times_ms: Mapping[str, int | None]) -> None:
    """Refuse a node whose data predates another node's collection of expired keys (nodes/horizon.py).

    ``times_ms``: the time at which each node's data ends. This catches old disks and backups. A replica that merely
    lags passes, because the collection horizon waits for it.
    """
    known = {n: ms for n, ms in times_ms.items() if ms}
    # Ignore a node's horizon if it is later than the node's entry in ``times_ms``. That means that heartbeats had
    # stopped, as they do in a region without a standby.
    horizon = max((own[n].horizon_ms for n, ms in known.items() if own[n].horizon_ms <= ms), default=0)
    if old := [n for n, ms in known.items() if ms < horizon]:
        raise UnfitNodes(
            old,
            f"{', '.join(old)}: its data predates a collection of expired keys, so it could resurrect replaced values",
            f". Exclude it with {exclude_option(old[0])}",
        )


def _check_peers(peers: Statuses, region: str, epoch: int) -> None:
    ahead, peer = superseded_by(peers, region)
    if ahead >= epoch:
        raise RegionRefused(
            f"--epoch {epoch}: {peer} in the other region is active at epoch {ahead}; fence it and use {ahead + 1}"
        )
    served, peer = served_by(peers, region)
    if served >= epoch:
        raise RegionRefused(
            f"--epoch {epoch}: {peer} in the other region was active at epoch {served}; use {served + 1} or higher"
        )
    above = [n for n, s in peers.items() if s.primary and s.guard is not None and s.guard.region_epoch > epoch]
    if above:
        top = max(s.guard.region_epoch for n, s in peers.items() if n in above and s.guard is not None)
        raise RegionRefused(f"--epoch {epoch}: {', '.join(above)} in the other region is at {top}; use {top} or higher")


def marked_guard(region: str, node: str, epoch: int, fresh: str, names: Iterable[str] = ()) -> Guard:
    """Return the *recovering* guard with which a promotion marks a node (step 1 in region/serving.py).

    ``fresh``: a new incarnation. ``names``: the membership to record, which older guards lack.
    """
    return Guard(RECOVERING, region, node, epoch, 1, fresh, recorded(names))
