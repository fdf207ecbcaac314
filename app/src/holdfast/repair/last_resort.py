"""Repair without a majority of valid nodes: the highest tag on any reachable node wins. Pure: no I/O, no clock.

This loses acknowledged writes whose remaining copies are all on absent nodes or were truncated, so the operator must
confirm it with the region's name.

1. All reachable nodes become *recovering* with fresh incarnations, so that no earlier request can store or vote.
2. One node is repaired from all the others, and then the others from it.
3. All move to the next region epoch, still *recovering*, and only then become members.

If it is killed before all nodes reach the next region epoch, nothing has been served and it can be rerun. If it is
killed later, the remaining nodes need an ordinary repair, possibly after a wipe.
"""

from __future__ import annotations

from collections.abc import Callable
from dataclasses import replace

from ..nodes.guard import FENCED, MEMBER, RECOVERING, Guard, recorded_by
from .doubt import doubtful
from .heal import copy_all, move
from .plan import (
    Code,
    Done,
    Floor,
    NodeState,
    Progress,
    Steps,
    Stopped,
    inspect_nodes,
    majority,
    ours,
    top_region_epoch,
)


def usable(states: dict[str, NodeState], names: tuple[str, ...], region: str) -> list[str]:
    """The nodes whose data is merged. Data from an older region epoch is excluded once a majority has a newer one."""
    for name, s in states.items():
        if s.guard is None and not s.empty:
            raise Stopped(Code.DATA_WITHOUT_GUARD, f"{name}: has data but no guard; find out where the data came from")
        if s.guard is not None and not ours(s.guard, region, name):
            raise Stopped(Code.WRONG_NODE, f"{name}: its guard belongs to {s.guard.node} in region {s.guard.region}")
    check_unfenced(states)
    top = top_region_epoch(states, region)
    at_top = [n for n, s in states.items() if s.guard is not None and s.guard.region_epoch == top]
    chosen = [n for n in states if len(at_top) < majority(names) or n in at_top or states[n].empty]
    if len(chosen) < majority(names):
        raise Stopped(
            Code.NO_MAJORITY,
            f"too few nodes are usable ({', '.join(chosen) or 'no node'}); a quorum needs {majority(names)}; start "
            "the other nodes",
        )
    return chosen


def check_unfenced(states: dict[str, NodeState]) -> None:
    """Raise Stopped if a node is fenced: the other region is active at a higher epoch, or is about to be."""
    fenced = {n: s.guard.region_epoch for n, s in states.items() if s.guard is not None and s.guard.state == FENCED}
    if fenced:
        top = max(fenced.values())
        raise Stopped(
            Code.FENCED,
            f"{', '.join(fenced)}: fenced, so this region must not serve; nothing was changed. To reactivate it, "
            f"first run holdfast region unfence --epoch {top}, which checks that this is safe",
        )


def heal_all(
    names: tuple[str, ...],
    region: str,
    fresh: Callable[[], str],
    progress: Progress,
    intact: frozenset[str] = frozenset(),
    in_doubt: Callable[[list[str]], None] = lambda _keys: None,
) -> Steps[dict[str, Guard]]:
    """Merge all usable nodes' data into each other (steps 1 and 2), and return their guards, still *recovering*.

    ``intact``: members that lost no data. ``in_doubt`` receives the keys that may have been deleted (repair/doubt.py).
    """
    states = yield from inspect_nodes(names)
    present = usable(states, names, region)
    known = [s.guard for n, s in states.items() if s.guard is not None and n in present]
    region_epoch = max((g.region_epoch for g in known), default=1)
    epoch = max((g.membership_epoch for g in known), default=1) + 1
    membership = recorded_by(known)
    guards = {n: Guard(RECOVERING, region, n, region_epoch, epoch, fresh(), membership) for n in present}
    for name, guard in guards.items():
        yield from move(name, states[name].guard, guard, max(states[n].history for n in present))
    # Give every node the highest garbage collection floor. Keep registers below it, because one may be a value's last
    # copy. Keeping them can resurrect a deleted key, so such keys are reported.
    states |= yield from inspect_nodes(names)  # a node that misses this poll still counts, with its earlier floor
    floor = max(s.floor for s in states.values())
    replies = yield [(n, Floor(g, floor)) for n, g in guards.items()]
    if not all(isinstance(t, Done) for t in replies):
        raise Stopped(Code.UNREACHABLE, "a node is unreachable; run this again")
    in_doubt((yield from doubtful(guards, floor, intact)))
    first, *rest = present
    for source, target in [(n, first) for n in rest] + [(first, n) for n in rest]:
        done = yield from copy_all(target, guards[target], source, guards[source], progress)
        if not done:
            raise Stopped(Code.UNREACHABLE, f"{source} could not be read completely; run this again")
    return guards


def readmit_all(guards: dict[str, Guard], peer_epoch: int = 0) -> Steps[dict[str, Guard]]:
    """Step 3: move the nodes to a new region epoch, then make them members.

    The new epoch also exceeds ``peer_epoch``, the highest seen in the other region.
    """
    raised = {n: replace(g, region_epoch=max(g.region_epoch, peer_epoch) + 1) for n, g in guards.items()}
    members = {n: replace(g, state=MEMBER) for n, g in raised.items()}
    for before, after in ((guards, raised), (raised, members)):
        for name in guards:
            yield from move(name, before[name], after[name])
    return members
