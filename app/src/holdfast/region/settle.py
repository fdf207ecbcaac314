"""Settling: syncs all CP keys between the promoted nodes, then makes them members. Pure: no I/O, no clock.

The procedure is a generator like those in repair/heal.py:

1. One node receives every newer key from the others (``copy_all``), and then they receive every newer key from it.
2. Each node is raised to the next membership epoch.
3. Each node becomes a *member*.

Invariant for cp/registers.py: no node is a member until every node has, for each key, the highest tag that any of them
had at the promotion. So an instance that sees one member among its voters may use majority reads again:

- Writes acknowledged before the promotion are on all nodes after step 1.
- A later write was acknowledged by a majority of *promoted* nodes before their guards changed, because a store checks
  the guard atomically. Any later majority intersects those nodes.
- A read that knows only *promoted* guards must query all nodes, and a node whose guard has changed rejects it.

All steps are idempotent, so after a crash in step 1 or 2 the next run starts over. After a crash in step 3 it finds a
member, which proves that the copy finished, and converts the other nodes at that membership epoch. Of two concurrent
runs, the slower one fails its guard checks.

A permanently lost node blocks settling, and reads of keys not written since the promotion. ``without`` excludes it,
which loses the writes that only it had. It misses step 2, which distinguishes it from a node that missed only step 3.
If it returns, it must be wiped and repaired.
"""

from __future__ import annotations

from dataclasses import replace

from ..nodes.guard import MEMBER, PROMOTED, Guard
from ..repair.heal import copy_all, move
from ..repair.plan import (
    Code,
    Done,
    Floor,
    NodeState,
    Progress,
    Steps,
    Stopped,
    SwapGuard,
    inspect_nodes,
    majority,
    ours,
)


def promoted_at(states: dict[str, NodeState], region: str) -> tuple[dict[str, Guard], dict[str, Guard]]:
    """Return the guards of the (unsettled, settled) nodes at the highest region epoch."""
    guards = {n: s.guard for n, s in states.items() if s.guard is not None and ours(s.guard, region, n)}
    top = max((g.region_epoch for g in guards.values()), default=0)
    at_top = {n: g for n, g in guards.items() if g.region_epoch == top}
    waiting = {n: g for n, g in at_top.items() if g.state == PROMOTED}
    return waiting, {n: g for n, g in at_top.items() if g.state == MEMBER}


def settle(
    names: tuple[str, ...],
    region: str,
    progress: Progress,
    without: frozenset[str] = frozenset(),
    copy: bool = True,
) -> Steps[dict[str, Guard]]:
    """Settle the promoted nodes. Return the new members' guards, or {} if there was nothing to do.

    The tests pass ``copy=False`` as a negative control.
    """
    states = yield from inspect_nodes(names)
    waiting, members = promoted_at(states, region)
    waiting = {n: g for n, g in waiting.items() if n not in without}
    if not waiting:
        return {}
    if members:
        goal = max(g.membership_epoch for g in members.values())
        late = [n for n, g in waiting.items() if g.membership_epoch < goal]
        if late:
            raise Stopped(
                Code.MUST_EMPTY,
                f"{', '.join(late)}: the other nodes settled without it, so it must not be merged; wipe and repair it",
            )
    else:
        _check_all_promoted(names, waiting, without)
        if copy:
            yield from _copy(waiting, states, progress)
        goal = max(g.membership_epoch for g in waiting.values()) + 1
        yield from _move_all({n: (g, replace(g, membership_epoch=goal)) for n, g in waiting.items()})
    settled = {n: replace(g, state=MEMBER, membership_epoch=goal) for n, g in waiting.items()}
    yield from _move_all({n: (replace(g, state=PROMOTED), g) for n, g in settled.items()})
    return settled


def _move_all(moves: dict[str, tuple[Guard, Guard]]) -> Steps[None]:
    """Change all guards in one round, because requests that see a mix of old and new guards must be retried."""
    replies = yield [(n, SwapGuard(before, after)) for n, (before, after) in moves.items()]
    for (name, (before, after)), reply in zip(moves.items(), replies, strict=True):
        if not isinstance(reply, Done):
            yield from move(name, before, after)


def _check_all_promoted(names: tuple[str, ...], waiting: dict[str, Guard], without: frozenset[str]) -> None:
    missing = [n for n in names if n not in waiting and n not in without]
    if missing:
        raise Stopped(
            Code.UNREACHABLE,
            f"{', '.join(missing)}: unreachable or not promoted, and settling requires all promoted nodes. Start it "
            "or, if it is permanently lost, discard the writes that only it holds: holdfast region settle --without "
            f"{missing[0]}",
        )
    if len(waiting) < majority(names):
        raise Stopped(Code.NO_MAJORITY, f"only {len(waiting)} nodes remain; a quorum needs {majority(names)}")


def _copy(guards: dict[str, Guard], states: dict[str, NodeState], progress: Progress) -> Steps[None]:
    floor = max(states[n].floor for n in guards)
    replies = yield [(n, Floor(g, floor)) for n, g in guards.items()]
    if not all(isinstance(t, Done) for t in replies):
        raise Stopped(Code.UNREACHABLE, "a node is unreachable or its guard changed; run this again")
    first, *rest = guards
    for source, target in [(n, first) for n in rest] + [(first, n) for n in rest]:
        done = yield from copy_all(target, guards[target], source, guards[source], progress)
        if not done:
            raise Stopped(Code.UNREACHABLE, f"{source} could not be read completely; run this again")
