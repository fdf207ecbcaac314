"""Classifies the old region's unreplicated writes when it returns after a failover. Pure: no I/O.

A version starts with the region epoch, so every write since the promotion has the promotion's epoch or a higher one.
The active region's epoch may have risen since (through an unfence, a restore or a manual repair), so its nodes record
the promotion's epoch (``ActiveRegion.diverged_epoch``). For each key, the highest versions in the two regions are
compared:

- *same*: the active region has the old region's version.
- *superseded*: it has a higher version from before the promotion, or it had this one and overwrote it. Nothing is lost.
- *moot*: the write is a delete and the active region has no value either, or the same value was written again.
- *safe*: it has a lower version, and the key was not written since the promotion. An ordinary write restores it.
- *undone*: it would be safe or a conflict, but the active region has since had a point-in-time restore
  (``ActiveRegion.restored``, region/adoption.py), whose purpose may have been to undo this write.
- *conflict*: the key was written since the promotion, possibly without seeing the old value. Neither order is
  inherently right, so an operator decides. An absent key is also a conflict if tombstones from after the promotion have
  been collected, because it may have been written and then deleted.

An expired value counts as a delete, because an older value must not take its place. A CP ballot can store the same
write again under a new tag, so tags only pick each region's newest copy; the regions are compared by the versions that
clients see.

Registers do not show whether an overwritten value had been replicated, but its age can prove it. A promoted node
records the last heartbeat from its primary (``copied_ms``), and has everything that the primary executed before then.
An AP write was executed by its origin at the time in its version. An acknowledged CP write was executed then by a
majority, which intersects any ``len(names) - majority + 1`` nodes. ``SLACK_MS`` allows for clock skew and the duration
of the operation. So a write from the last minute before replication stopped may be a false conflict.

The *old* region may also be the one promoted last, if the other never stopped and the operator kept it after a split
brain (``ActiveRegion.seen_ms``). The active region's writes then have no distinguishing epoch. They count as written
since the promotion, unless the same heartbeats prove that the promoted replicas had them.

A node that was wiped and repaired does not know the promotion's epoch. If no node does, the lowest possible epoch is
assumed (``_divergence_epoch``), which may also cause false conflicts.
"""

from __future__ import annotations

from collections.abc import Mapping
from dataclasses import dataclass, field, replace
from typing import Any

from .. import kinds
from ..nodes.guard import FENCED, VOTING, Guard
from ..nodes.status import Status, Statuses, majority, superseded_by
from ..versions import Version
from .serving import RegionRefused

CP, AP = "cp", "ap"
SAFE, CONFLICT, UNDONE = "safe", "conflict", "undone"
SAME, SUPERSEDED, MOOT = "same", "superseded", "moot"
SLACK_MS = 60_000
DRILL_PREFIX = "__drill:"


@dataclass(frozen=True, slots=True)
class Entry:
    """A key's metadata on one node. ``replaced``: the AP versions that it supersedes even if they are higher."""

    version: str
    kind: str
    replaced: str = ""

    @property
    def written(self) -> str:
        """The version that clients see. In CP mode it can differ from ``version``, which is the stored tag."""
        return kinds.parse_leniently(self.kind).version(self.version)

    def includes(self, version: str) -> bool:
        """Whether this entry is the write ``version``, or is known to have replaced it."""
        return version == self.written or version in kinds.parse_leniently(self.kind).lineage


@dataclass(frozen=True, slots=True)
class ActiveRegion:
    """The facts about the active region that are needed to classify a key.

    ``floors``: for each mode, the highest version whose tombstone was collected, or ''.
    ``restored``: it had a point-in-time restore at an epoch above the old region's.
    ``diverged_epoch``: the epoch of the promotion at which the two regions' histories diverged.
    ``seen_ms``: if that promotion was the old region's, the last heartbeats its nodes had received; otherwise None.
    ``now_ms``: the slowest of its nodes' clocks.
    """

    region: str
    epoch: int
    names: tuple[str, ...]
    copied_ms: Mapping[str, int]
    diverged_epoch: int
    floors: Mapping[str, str] = field(default_factory=dict)
    restored: bool = False
    seen_ms: Mapping[str, int] | None = None
    now_ms: int = 0


@dataclass(frozen=True, slots=True)
class Classification:
    """The verdict for one key.

    ``old`` and ``nodes``: the old region's newest entry, and the nodes that have it.
    ``there`` and ``there_node``: the active region's newest entry, and one node that has it.
    ``acknowledged``: whether an unreplicated write may have reached a quorum of old nodes. Always True in AP mode.
    """

    verdict: str
    old: Entry
    nodes: tuple[str, ...]
    there: Entry | None
    there_node: str
    acknowledged: bool

    @property
    def lost(self) -> bool:
        return self.verdict in (SAFE, CONFLICT, UNDONE)


def classify(
    mode: str, old: Mapping[str, Entry], active: Mapping[str, Entry], serving: ActiveRegion, silent: int = 0
) -> Classification:
    """Classify one key by comparing its entries in the two regions.

    ``old`` and ``active`` map each node that has the key to its entry. ``silent``: how many old nodes were not read.
    """
    replaced = {v for held in (*old.values(), *active.values()) if held.replaced for v in held.replaced.split()}
    mine = _largest(mode, old, replaced)
    theirs = _largest(mode, active, replaced) if active else None
    nodes = tuple(n for n, h in old.items() if h.version == mine.version)
    missing = [h for h in old.values() if theirs is None or _order(mode, theirs.written) < _order(mode, h.written)]
    if any(h.includes(mine.written) for h in active.values()):
        verdict = SAME if theirs is not None and theirs.written == mine.written else SUPERSEDED
    else:
        verdict = _verdict(mode, mine, theirs, replaced, serving)
    # Count all old versions as unreplicated: even a higher version in the active region may have been written without
    # seeing them.
    if verdict == CONFLICT:
        missing = list(old.values())
    if serving.restored and verdict in (SAFE, CONFLICT):
        verdict = UNDONE
    acknowledged = mode == AP or len(missing) + silent >= majority(len(serving.names))
    there_node = next((n for n, h in active.items() if theirs is not None and h.version == theirs.version), "")
    return Classification(verdict, mine, nodes, theirs, there_node, acknowledged)


def _verdict(mode: str, mine: Entry, theirs: Entry | None, replaced: set[str], serving: ActiveRegion) -> str:
    if mine.version in replaced:
        return SUPERSEDED
    if all(held is None or kinds.is_gone(held.kind, serving.now_ms) for held in (mine, theirs)):
        return MOOT
    larger = theirs is not None and _order(mode, mine.written) < _order(mode, theirs.written)
    if _written_since(mode, theirs.written if theirs else serving.floors.get(mode, ""), serving):
        if serving.seen_ms is None:
            known = was_replicated(mode, mine.written, serving.copied_ms, len(serving.names))
        else:  # the old region was promoted last, so its versions from before then came from the active region
            known = larger and epoch_of(mine.written) < serving.diverged_epoch
        return SUPERSEDED if known else CONFLICT
    return SUPERSEDED if larger else SAFE


def _written_since(mode: str, version: str, serving: ActiveRegion) -> bool:
    """Whether the active region's ``version`` ('' for none) may have been written after the regions diverged."""
    if epoch_of(version) >= serving.diverged_epoch:
        return True
    if not version or serving.seen_ms is None:
        return False
    return not was_replicated(mode, version, serving.seen_ms, len(serving.names))


def was_replicated(mode: str, version: str, copied_ms: Mapping[str, int], count: int) -> bool:
    """Whether an acknowledged write is old enough to have certainly been replicated. ``count``: nodes per region."""
    if mode == AP:
        parsed = Version.parse(version)
        return copied_ms.get(parsed.origin, -1) >= parsed.milliseconds + SLACK_MS
    written_ms = int(version[9:25], 16)
    enough = count - majority(count) + 1
    return sum(copied >= written_ms + SLACK_MS for copied in copied_ms.values()) >= enough


def epoch_of(version: str) -> int:
    """The region epoch of a CP or AP version, or 0 for ''."""
    return int(version[:8], 16) if version else 0


def _order(mode: str, version: str) -> Any:
    return version if mode == CP else Version.parse(version).order()


def _largest(mode: str, held: Mapping[str, Entry], replaced: set[str]) -> Entry:
    values = list(held.values())
    kept = [h for h in values if h.version not in replaced] if replaced else values
    return max(kept or values, key=lambda h: _order(mode, h.version))


@dataclass(frozen=True, slots=True)
class Plan:
    """Which nodes the comparison reads.

    ``read``: the readable old nodes, with their guards. ``unread``: why the other old nodes cannot be read. ``voters``:
    the nodes to read in the active region.
    """

    read: Mapping[str, Guard]
    unread: Mapping[str, str]
    voters: Mapping[str, Guard]
    serving: ActiveRegion


def plan(own: Statuses, peers: Statuses, region: str, without: frozenset[str], without_peers: frozenset[str]) -> Plan:
    """Decide which nodes of each region to read. Raises RegionRefused."""
    epoch, _who = superseded_by(peers, region)
    if not epoch:
        raise RegionRefused("no node in PEER_NODES is voting: run this in the old region while the other is active")
    wrong = [n for n, s in own.items() if (g := s.own_guard(region, n)) is not None and _serves(g, epoch)]
    if wrong:
        raise RegionRefused(
            f"{', '.join(wrong)}: at region epoch {own[wrong[0]].guard.region_epoch}, "  # type: ignore[union-attr]
            f"and the other region is at {epoch}, so this is not the old region"
        )
    voters = _voters(peers, region, epoch)
    absent = [n for n in peers if n not in voters and n not in without_peers]
    if absent or len(voters) < majority(len(peers)):
        name = absent[0] if absent else min(without_peers)
        reason = peers[name].reason or "not voting"
        raise RegionRefused(
            f"{', '.join(absent) or name} in the other region: {reason}. "
            "It may be the only node with some writes: start "
            f"and repair it or, if it is permanently lost, add --without-peer {name} (a quorum must remain)"
        )
    read = {n: g for n, s in own.items() if n not in without and (g := s.own_guard(region, n)) is not None}
    read = {n: g for n, g in read.items() if not own[n].reason}
    unread = {n: _unreadable_reason(s, region) for n, s in own.items() if n not in read and n not in without}
    if not read and all(s.reachable for s in own.values()):
        raise RegionRefused("; ".join(f"{n}: {reason}" for n, reason in unread.items()) or "no readable node is left")
    old_nodes, active_nodes = {n: own[n] for n in read}, {n: peers[n] for n in voters}
    active_region = next(iter(voters.values())).region
    restore_epoch = max(s.history for s in active_nodes.values())
    restored = any(s.served_at < restore_epoch for s in old_nodes.values())
    parted, promoted_here = _divergence_epoch(old_nodes, active_nodes, epoch)
    serving = ActiveRegion(
        active_region, epoch, tuple(peers), _last_heartbeats(active_nodes), parted, restored=restored
    )
    return Plan(
        read, unread, voters, replace(serving, seen_ms=_last_heartbeats(old_nodes)) if promoted_here else serving
    )


def _divergence_epoch(old_nodes: Statuses, active_nodes: Statuses, epoch: int) -> tuple[int, bool]:
    """Return the epoch of the promotion at which the regions diverged, and whether it promoted the old region."""
    theirs = [s.promoted_epoch for s in active_nodes.values() if s.promoted_epoch]
    ours = max((s.promoted_epoch or 0 for s in old_nodes.values()), default=0)
    if ours > min(theirs, default=0):
        return ours, True
    if theirs:
        return min(theirs), False
    # No node recorded the promotion's epoch, so assume the lowest possible one. The candidates are the current epoch,
    # the old region's last epoch plus one, and the active nodes' pre-fence epochs.
    served = max((s.served_at for s in old_nodes.values()), default=epoch)
    return min(epoch, served + 1, *(s.fenced_epoch for s in active_nodes.values() if s.fenced_epoch)), False


def _last_heartbeats(statuses: Statuses) -> dict[str, int]:
    """Return each node's last replicated heartbeat, except where a region restore may have overwritten it."""
    reliable = {n: s for n, s in statuses.items() if s.promoted_epoch or not s.history}
    return {n: s.copied_ms for n, s in reliable.items() if s.copied_ms is not None}


def _voters(peers: Statuses, region: str, epoch: int) -> dict[str, Guard]:
    """The active region's up-to-date voters. A node excluded from settling has a lower membership epoch."""
    held = {n: s.guard for n, s in peers.items() if s.primary and s.guard is not None and not s.reason}
    held = {n: g for n, g in held.items() if g.region != region and g.state in VOTING and g.region_epoch == epoch}
    top = max((g.membership_epoch for g in held.values()), default=0)
    return {n: g for n, g in held.items() if g.membership_epoch == top}


def _serves(guard: Guard, epoch: int) -> bool:
    return guard.region_epoch > epoch or (guard.region_epoch == epoch and guard.state != FENCED)


def _unreadable_reason(status: Status, region: str) -> str:
    if not status.reachable:
        return f"unreachable: {status.reason}"
    if status.role == "replica":
        return "already a replica: its unreplicated writes have been overwritten"
    if status.reason:
        return status.reason
    if status.guard is None:
        return "no guard: its data was lost or does not belong to this region"
    return f"its guard belongs to {status.guard.node} in region {status.guard.region}, not to region {region}"
