"""`holdfast region fence`: fences one region's nodes, and waits for the fence to reach their replicas."""

from __future__ import annotations

import time
from collections.abc import Callable
from dataclasses import dataclass, replace

from ..nodes.guard import FENCED
from ..nodes.poll import CHANGED, RESTARTED, RegionNodes
from ..nodes.status import Status, Statuses, majority
from .serving import RegionRefused, fenced_at, to_fence
from .switchover import revocable

#: How many times to try fencing a node whose guard is changed concurrently by settling, a repair or a restart.
FENCE_ATTEMPTS = 5
#: The interval for polling the replicas.
PAUSE_SEC = 0.05


@dataclass(frozen=True, slots=True)
class FenceResult:
    """The result of fencing.

    ``nodes``: each node's final state. ``fenced``: the fenced nodes. ``left``: the nodes that are not fenced. It is
    empty on success, which means that a majority is fenced and no attempt failed.
    """

    nodes: dict[str, str]
    fenced: list[str]
    left: list[str]


def fence_region(
    own: RegionNodes,
    region: str,
    epoch: int,
    reason: str,
    on_fenced: Callable[[str], None],
    describe_state: Callable[[Status], str],
) -> FenceResult:
    """Set the guards to *fenced* at ``epoch``, calling ``on_fenced`` for each. Idempotent. Raises RegionRefused."""
    failed: dict[str, str] = {}
    for attempt in range(FENCE_ATTEMPTS):
        statuses = own.poll().wait()
        try:
            moves = to_fence(statuses, region, epoch)
        except RegionRefused:
            if attempt == 0:
                raise
            break  # another process fenced it at a higher epoch; the final poll reports the result
        for node, guard in moves.items():
            if failed.get(node, CHANGED) in (CHANGED, RESTARTED):
                closed = replace(guard, state=FENCED, region_epoch=epoch)
                failed[node] = own.move(node, statuses[node].run_id, guard, closed, False, reason)
                if not failed[node]:
                    on_fenced(node)
        if not any(problem in (CHANGED, RESTARTED) for problem in failed.values()):
            break
    statuses = own.poll().wait()
    fenced = fenced_at(statuses, region, epoch)
    if fenced and revocable(statuses, epoch):
        raise RegionRefused(f"--epoch {epoch}: a switchover may still lift this fence; use {epoch + 1} or higher")
    # A failure does not matter if another process has fenced the node at this epoch or a higher one.
    failed = {n: problem for n, problem in failed.items() if problem and n not in fenced}
    nodes = {n: "fenced" if n in fenced else failed.get(n) or describe_state(s) for n, s in statuses.items()}
    left = [n for n in statuses if n not in fenced]
    return FenceResult(nodes, fenced, left if failed or len(fenced) < majority(len(statuses)) else [])


def replicas_behind(peers: Statuses, region: str, epoch: int) -> list[str]:
    """The other region's nodes that have not replicated the fence of ``region`` at ``epoch``."""
    replicas = {n: s.guard for n, s in peers.items() if s.reachable and s.role == "replica"}
    caught_up = {n for n, g in replicas.items() if g and (g.state, g.region, g.region_epoch) == (FENCED, region, epoch)}
    return [n for n in peers if n not in caught_up]


def await_replicas(peers: RegionNodes, region: str, epoch: int, seconds: float) -> list[str]:
    """Wait up to ``seconds`` for the fence to reach all replicas, and return those that it has not reached.

    The fence is a node's last write, so a replica that has it also has every acknowledged write.
    """
    deadline = time.monotonic() + seconds
    while True:
        behind = replicas_behind(peers.poll().wait(), region, epoch)
        if not behind or time.monotonic() >= deadline:
            return behind
        time.sleep(PAUSE_SEC)
