"""The failover planner: which region serves, how far behind the standby is, and under which epoch to continue.

Shared by the runbooks (roles/region) and the failover agent. Its input is the output of `holdfast region status`,
possibly from an older release.
"""

from __future__ import annotations

from dataclasses import replace
from datetime import UTC, datetime
from typing import TypedDict

from ..nodes.guard import VOTING, membership_mismatch
from ..nodes.status import majority
from ..settings import TOMBSTONE_GRACE_SEC
from . import status_json, switchover
from .promotion import UnfitNodes, promote_plan
from .serving import RegionRefused
from .status_json import NodeStatus, RegionStatus

# Added to the replicas' epoch if the other region is unreachable, because it may have been fenced and reopened since.
UNREACHABLE_EPOCH_MARGIN = 10
# The fraction of the tombstone grace period by which preflight lets a replica trail the newest one. It leaves a margin
# because the replica of a dead primary falls further behind while the operator reads the plan.
GRACE_SHARE = 0.95
# Added to a suggested accept_data_loss, since the lag keeps growing until the runbook is run again.
RETRY_SECONDS = 300
Nodes = dict[str, NodeStatus]


class PromotionPlan(TypedDict):
    epoch: int  # the region epoch after the promotion
    lag_seconds: float | None  # the bound on lost CP writes; None if unknown
    loss: list[str]  # the worst-case data loss, as lines for the operator
    behind: list[str]  # a line on each node's replication lag
    refusals: list[str]  # cause and fix, a line each


def _primaries(nodes: Nodes, region: str | None) -> list[NodeStatus]:
    """The primaries whose guard belongs to ``region``, which excludes detached replicas."""
    return [node for node in nodes.values() if node.get("role") == "primary" and node.get("region") == region]


def _replicas(nodes: Nodes, other: str) -> list[NodeStatus]:
    """The nodes that hold the other region's data: replicas, attached or detached."""
    return [node for node in nodes.values() if node.get("region") == other]


def _lag(node: NodeStatus, source: NodeStatus) -> float | None:
    """The age in seconds of the newest replicated write. ``source`` is the node's primary in the other region.

    It is 0 if the replica has the fence and its primary is still fenced, because nothing is written after a fence.
    """
    if node.get("state") == "fenced" and _fenced_at(source, node.get("region"), node.get("region_epoch")):
        return 0.0
    if node.get("lag_seconds") is not None or not (heartbeat := node.get("heartbeat")):
        return node.get("lag_seconds")
    return max(0.0, (datetime.now(UTC) - datetime.fromisoformat(heartbeat)).total_seconds())


def _fenced_at(node: NodeStatus, region: str | None, epoch: int | None) -> bool:
    """Whether this is a primary fenced at ``epoch``. A replica does not count: its fence may have been lifted."""
    return bool(_primaries({"": node}, region)) and node.get("state") == "fenced" and node.get("region_epoch") == epoch


def has_quorum(nodes: Nodes, region: str) -> bool:
    return sum(node.get("state") in VOTING for node in _primaries(nodes, region)) >= majority(len(nodes))


def _epoch(nodes: Nodes, region: str) -> int:
    return max((int(node.get("region_epoch") or 0) for node in _primaries(nodes, region)), default=0)


def _unfinished_epoch(
    epoch: int, fenced: bool, old: list[NodeStatus], new: list[NodeStatus], replicas: list[NodeStatus]
) -> int:
    """Return the epoch of an unfinished failover or switchover, or 0.

    ``fenced``: the old region is fenced at ``epoch``. ``old``: its primaries. ``replicas``: their replicas. ``new``:
    the new region's primaries. In ``old`` and ``replicas``, *recovering* means a repair and not a promotion.
    """
    marked = any(
        node.get("region_epoch") == epoch and node.get("state") == "recovering" for node in new
    ) or _is_unsettled(new, epoch)
    # Voters at this epoch mean that the failover finished or was rolled back. *Promoted* nodes in the new region do not
    # count, because their promotion may have been interrupted.
    ended = [node for node in old + replicas if node.get("state") in VOTING] + [
        node for node in new if node.get("state") == "member"
    ]
    return epoch if (fenced or marked) and not any(node.get("region_epoch") == epoch for node in ended) else 0


def _next_epoch(status: RegionStatus, other: str) -> int:
    """Return the epoch for a new failover or switchover.

    Add a margin to the highest known epoch, unless a majority of the other region's primaries report their epoch.
    """
    seen = len(_primaries(status["peers"], other)) >= majority(len(status["peers"]))
    return int(status["epoch"]) + (1 if seen else UNREACHABLE_EPOCH_MARGIN)


def _is_unsettled(ours: list[NodeStatus], epoch: int) -> bool:
    """Whether a promotion to ``epoch`` can still be rerun: some nodes are *promoted*, but none is a *member* yet.

    A rerun can include a node that the promotion missed, or settle without it. Region restores do not count, because
    runbooks/restore_region.yml resumes those.
    """
    latest = [node for node in ours if node.get("region_epoch") == epoch and node.get("history") != epoch]
    states = {node.get("state") for node in latest}
    return "promoted" in states and "member" not in states


def _already_active(region: str, nodes: Nodes, other: str, peers: Nodes) -> list[str]:
    ours, theirs = _epoch(nodes, region), _epoch(peers, other)
    if not has_quorum(nodes, region):
        return []
    if has_quorum(peers, other) and theirs >= ours:
        return [
            f"Split brain: both regions claim to be active, {region} at epoch {ours} and {other} at {theirs}. "
            "Find out which one clients use, fence the other with `holdfast region fence`, then run again"
        ]
    if _is_unsettled(_primaries(nodes, region), ours):
        return []
    return [f"{region} is already active at epoch {ours}, so there is nothing to fail over"]


def _follow_command(region: str) -> str:
    return f"""`holdfast-deploy run dr_follow -i INVENTORY -e to={region} -e 'reason="resync the standby"'`"""


def _not_following(region: str, nodes: Nodes, begun: int) -> list[str]:
    own = [
        name for name, node in nodes.items() if _primaries({name: node}, region) and node.get("region_epoch") != begun
    ]
    if not own:
        return []
    return [
        f"{', '.join(own)} in {region} still holds data from when {region} was active and is not a replica of the "
        f"active region. Resync it first: {_follow_command(region)}"
    ]


def _check_promotion(status: RegionStatus, epoch: int, without: frozenset[str]) -> None:
    """Dry-run `holdfast region promote` as if the replicas were already detached. Raises RegionRefused."""
    own, peers = (
        {name: status_json.load(name, node) for name, node in side.items()}
        for side in (status["nodes"], status["peers"])
    )
    if reason := membership_mismatch((node.guard for node in own.values()), own):
        raise RegionRefused(reason)
    detached = {name: replace(node, role="primary") for name, node in own.items()}
    grace = status.get("tombstone_grace_seconds", TOMBSTONE_GRACE_SEC) * GRACE_SHARE
    promote_plan(detached, peers, without, status["region"], epoch, grace)
    replicas = {
        name: node for name, node in status["nodes"].items() if node.get("role") == "replica" and name not in without
    }
    if empty := [name for name, node in replicas.items() if _lag(node, status["peers"].get(name, {})) is None]:
        raise UnfitNodes(
            empty,
            f"{', '.join(empty)}: has never received a heartbeat from its primary, so it has no replicated data",
            "",
        )


def _dry_run(status: RegionStatus, epoch: int, without: frozenset[str]) -> tuple[list[str], frozenset[str] | None]:
    """Return (reasons why the promotion would be refused, nodes to exclude for it to succeed).

    The second item is None if excluding nodes does not help.
    """
    try:
        _check_promotion(status, epoch, without)
    except UnfitNodes as unfit:
        causes, given_up = _dry_run(status, epoch, without | unfit.nodes)
        return [unfit.cause, *causes], given_up
    except RegionRefused as error:
        return [str(error)], None
    return [], without


def _cp_lag(nodes: Nodes, lags: dict[str, float]) -> float | None:
    """Return how many seconds of acknowledged CP writes may be lost, or None if there is no bound.

    Each such write is on a majority of the primaries. So a set of replicas that intersects every majority has all
    writes older than the largest lag in that set. With an odd number of nodes, the best such bound is the median lag.

    ``nodes`` must list all nodes of the region. A replica counts as infinitely stale if it is missing from ``lags``, or
    if its primary is under repair and so may have lost acknowledged writes.
    """
    voters = sorted(
        lag
        for name, lag in lags.items()
        if "recovering" not in (nodes[name].get("state"), nodes[name].get("fenced_from"))
    )
    needed = len(nodes) - majority(len(nodes)) + 1
    return voters[needed - 1] if len(voters) >= needed else None


def _over_rpo(region: str, other: str, nodes: Nodes, lag: float | None, stalest: float, rpo_seconds: float) -> str:
    seconds = int(stalest if lag is None else lag) + RETRY_SECONDS
    accept = f"To fail over anyway, add -e accept_data_loss={seconds} and explain it in the reason"
    if lag is None:
        return (
            f"{region} may lack acknowledged CP writes of any age: too few of its nodes replicate a primary that "
            f"could vote. {accept}"
        )
    down_sec = min(lag, max((node.get("link_down_seconds") or 0 for node in nodes.values()), default=0))
    fenced = any(node.get("state") == "fenced" for node in _replicas(nodes, other))
    return (
        f"{region} may lack up to {lag:.0f} s of acknowledged CP writes, and the RPO is {rpo_seconds:.0f} s. "
        f"Replication has been down for {down_sec:.0f} s of these, which count only if {other} went on serving. "
        + (f"The replicas show a fence: unless {other} was unfenced since, no write is missing. " if fenced else "")
        + accept
    )


def _loss(lag: float | None, lags: dict[str, float], without: frozenset[str]) -> list[str]:
    """Describe the worst-case data loss for the operator.

    A single node acknowledges an AP write, so the stalest replica determines the AP loss.
    """
    stalest = max(lags, key=lags.__getitem__, default="")
    cp = "unknown" if lag is None else f"{lag:.1f} s (median replica)"
    ap = f"{lags[stalest]:.1f} s (stalest replica, {stalest})" if lags else "unknown"
    given_up = f", plus any that reached only {', '.join(sorted(without))}" if without else ""
    return [f"CP writes lost at most: {cp}", f"AP writes lost at most: {ap}{given_up}"]


def _behind(name: str, node: NodeStatus, peer: NodeStatus) -> str:
    if not node.get("reachable"):
        return f"{name}: unreachable"
    lag, theirs, ours = _lag(node, peer), peer.get("offset"), node.get("primary_offset")
    seconds = "" if lag is None else f", {lag:.1f} s behind"
    size = "bytes behind unknown" if theirs is None or ours is None else f"{max(0, theirs - ours)} bytes behind"
    return f"{name}: {node.get('role')}, link {node.get('link')}, {node.get('keys')} keys{seconds}, {size}"


def region_plan(
    status: RegionStatus,
    other: str,
    rpo_seconds: float,
    accept_data_loss: float = 0,
    without: list[str] | None = None,
    planned: bool = False,
) -> PromotionPlan:
    """Plan a failover. ``status`` comes from the region to be promoted, and ``other`` is the active region.

    ``without``: permanently lost nodes. ``planned``: both regions are healthy, and no write may be lost.

    A run with all the arguments that the refusals suggest will be accepted.
    """
    region, peers, left_out = status["region"], status["peers"], frozenset(without or [])
    nodes = {name: node for name, node in status["nodes"].items() if name not in left_out}
    seen = int(status["epoch"])
    # Every peer must show the fence, because an unreachable one may have been unfenced.
    fenced = bool(peers) and all(_fenced_at(peer, other, seen) for peer in peers.values())
    fenced = fenced and not switchover.revocable({n: status_json.load(n, peer) for n, peer in peers.items()}, seen)
    begun = _unfinished_epoch(
        seen, fenced, _primaries(peers, other), _primaries(status["nodes"], region), _replicas(status["nodes"], other)
    )
    epoch = begun or _next_epoch(status, other)
    refusals = _already_active(region, nodes, other, peers) or _not_following(region, nodes, begun)
    if seen == 0 and not refusals:
        refusals.append(
            "The region epoch is unknown, because no node's guard could be read. Check `holdfast region status`"
        )
    causes, given_up = (refusals, None) if refusals else _dry_run(status, epoch, left_out)
    if causes and not refusals:
        advice = (
            ""
            if planned or given_up is None
            else f", or add -e without={','.join(sorted(given_up))} to promote the other nodes only"
        )
        refusals.append(f"{region} cannot be promoted: {'; '.join(causes)}. Fix that and run this again{advice}")

    left_out = given_up or left_out
    replicas = {name: node for name, node in nodes.items() if node.get("region") == other and name not in left_out}
    lags = {name: lag for name, node in replicas.items() if (lag := _lag(node, peers.get(name, {}))) is not None}
    lag = _cp_lag(status["nodes"], lags)
    accepted = accept_data_loss > 0 if lag is None else lag <= max(rpo_seconds, accept_data_loss)
    # Skip the RPO check once the promotion has marked a node: the loss was already accepted, and there is no rollback.
    if given_up is not None and not accepted and not _primaries(nodes, region):
        refusals.append(_over_rpo(region, other, replicas, lag, max(lags.values(), default=0), rpo_seconds))
    cut_off = [
        name for name, node in nodes.items() if planned and node.get("role") == "replica" and node.get("link") != "up"
    ]
    refusals += [
        f"{name} in {region} is not replicating from {other}. Wait until it has caught up, or writes would be lost"
        for name in cut_off
    ]
    return {
        "epoch": epoch,
        "lag_seconds": lag,
        "loss": _loss(lag, lags, left_out),
        "behind": [_behind(name, node, peers.get(name, {})) for name, node in nodes.items()],
        "refusals": refusals,
    }


def region_serves(status: RegionStatus, other: str) -> list[str]:
    """Check that the region that reported ``status`` is the only active one, and return the refusals.

    A region that was fenced by an unfinished switchover passes too, so that the switchover can resume.
    """
    region, nodes, peers = status["region"], status["nodes"], status["peers"]
    if has_quorum(peers, other) and _epoch(peers, other) > _epoch(nodes, region):
        return [f"{other} is already active. To make {region} its standby, run: {_follow_command(region)}"]
    epoch = int(status["epoch"])
    fenced = any(_fenced_at(node, region, epoch) for node in nodes.values())
    if (
        _unfinished_epoch(epoch, fenced, _primaries(nodes, region), _primaries(peers, other), _replicas(peers, region))
        and _epoch(nodes, region) == epoch
    ):
        return []  # resuming this same switchover
    if not has_quorum(nodes, region):
        return [
            f"{region} is not active: it has no quorum of voting primaries. If {other} is active, use -e to={region}"
        ]
    if has_quorum(peers, other) and _epoch(peers, other) >= _epoch(nodes, region):
        return _already_active(region, nodes, other, peers)
    return [
        f"{name} in {region} is not a running primary, so {other} cannot replicate it. Start it. If a failover "
        "left it out, refill it first: `holdfast-deploy run restore_node -i INVENTORY -e host=HOST "
        f"""-e node={name} -e to=nothing -e 'reason="refill {name}"'`"""
        for name, node in nodes.items()
        if node.get("role") != "primary"
    ]
