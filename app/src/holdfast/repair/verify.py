"""Verifies a restarted node before it votes again. Pure: no I/O, no clock; driven like repair/heal.py.

A Redis process may have loaded old, truncated or altered data. Until its guard names it as verified, it refuses the CP
requests of quorums (nodes/trust.py). With M = N // 2 + 1, the node X is verified in three steps:

1. At least M verified members are raised to a membership epoch above their own and X's. As in a repair, no operation
   can then complete with an acknowledgement that X gave before its restart, unless one of them already holds it.
2. X is made to match them (repair/reconcile.py). It is behind their epoch, so no process counts it meanwhile, not even
   one of an earlier release or one in the fallback. That makes it safe to discard what only X holds.
3. X joins their epoch as verified, provided that it still has the same guard and process.

X stays a member with the same incarnation, so AP mode is not affected, and X keeps its unreplicated AP writes.

Without M verified members, ``accept`` lets the unverified ones vote as they are, even during step 2: it changes X's
guard, so the rest of that step is refused. This is safe if X's disk is intact. In case it is not, nothing is
discarded on X's word until ``compare`` has given it back the writes that it may have lost.

A verified member that missed a raise has forgotten nothing, so ``level`` simply gives it the others' epoch. That also
completes an interrupted step 1.

A replaced server (nodes/joins.py) is no member here: it is never verified, accepted, raised or used as a source.
"""

from __future__ import annotations

from collections import Counter
from dataclasses import dataclass, replace

from ..nodes import joins
from ..nodes.guard import Guard
from .plan import Code, NodeState, Progress, Steps, Stopped, current_members, inspect_nodes, majority
from .reconcile import ATTEMPTS, Comparison
from .sync import sync_lost_writes
from .verify_steps import ACCEPTED, BUSY, VERIFIED, Claim, Found, Mark


@dataclass(frozen=True, slots=True)
class Members:
    """The reachable members of a region. Both groups are empty unless a quorum agrees on the region epoch."""

    names: tuple[str, ...]
    region: str
    states: dict[str, NodeState]
    region_epoch: int
    verified: dict[str, Guard]
    #: Includes nodes whose guard is beyond the quorum's region epoch, which is damage.
    unverified: dict[str, Guard]

    @property
    def can_verify(self) -> bool:
        return len(self.verified) >= majority(self.names)


def inspect_members(names: tuple[str, ...], region: str, only: tuple[str, ...] = ()) -> Steps[Members]:
    """``only``, if given, are the nodes to ask. The others count as unreachable, without waiting for them."""
    states = yield from inspect_nodes(only or names)
    guards = current_members(states, names, region)
    epochs = Counter(g.region_epoch for g in guards.values())
    epoch = next((epoch for epoch, count in epochs.items() if count >= majority(names)), 0)
    verified = {n: g.if_verified() for n, g in guards.items() if not states[n].unverified and g.region_epoch == epoch}
    unverified = {n: g for n, g in guards.items() if states[n].unverified and g.region_epoch >= epoch > 0}
    return Members(names, region, states, epoch, verified, unverified)


def verify(target: str, members: Members, fresh: str, progress: Progress) -> Steps[Comparison | None]:
    """Verify one of ``members.unverified``. Return None if another process has its lease. ``fresh``: a new ID.

    Raises Stopped, and may then leave the target out of the quorum until it is verified or accepted.
    """
    guard, state = members.unverified[target], members.states[target]
    lease = Claim(guard, state.run_id, fresh)
    (reply,) = yield [(target, lease)]
    if reply == BUSY:
        return None
    if not isinstance(reply, Found):
        raise Stopped(Code.OVERTAKEN, f"{target}: it failed or changed before its verification; run this again")
    sources, states = yield from _raise_others(guard, members)
    comparison = Comparison(target, {target: guard, **sources}, {**states, target: state}, progress, lease)
    yield from comparison.reconcile(fresh)
    latest = [comparison.guards[source] for source in sources]
    if joins.is_replaced(replace(guard, region_epoch=members.region_epoch), latest):
        raise Stopped(Code.OVERTAKEN, f"{target}: it was replaced during its verification")
    epoch = max(g.membership_epoch for g in latest)
    (reply,) = yield [(target, Mark(guard, state.run_id, members.region_epoch, epoch, VERIFIED, joins.merged(latest)))]
    if not isinstance(reply, Found):
        raise Stopped(Code.OVERTAKEN, f"{target}: it failed or changed during its verification; run this again")
    return comparison


def _raise_others(target: Guard, before: Members) -> Steps[tuple[dict[str, Guard], dict[str, NodeState]]]:
    """Step 1. Return the guards of a quorum at the new epoch, and the nodes' states from after the raise.

    Nodes that were only accepted are chosen last, and the others in the order of their names in ``before``.
    """
    goal = 0
    for _attempt in range(ATTEMPTS + 2):
        # Inspect again even the first time: the goal must exceed epochs that were read after the target's restart.
        members = yield from inspect_members(before.names, before.region)
        if not members.can_verify or members.region_epoch != before.region_epoch or target.node in members.verified:
            break
        goal = goal or max(g.membership_epoch for g in (target, *members.verified.values())) + 1
        raised = [(n, g) for n, g in members.verified.items() if g.membership_epoch >= goal]
        if len(raised) >= majority(members.names):
            raised.sort(key=lambda source: members.states[source[0]].accepted_floor is not None)
            return dict(raised[: majority(members.names)]), members.states
        # Issue an epoch only once a quorum has the one before (nodes/joins.py).
        ready = sum(g.membership_epoch >= goal - 1 for g in members.verified.values()) >= majority(members.names)
        yield from _move_to(goal if ready else goal - 1, members, members.verified)
    raise Stopped(Code.NO_MAJORITY, f"{target.node}: its verification needs {majority(before.names)} verified nodes")


def restore_quorum(members: Members, fall_back: bool) -> Steps[list[str]]:
    """Bring the members to one epoch, and with ``fall_back`` accept nodes if that is needed. Return those nodes."""
    if fall_back and not members.can_verify:
        return (yield from accept(members))
    yield from level(members)
    return []


def accept(members: Members) -> Steps[list[str]]:
    """The fallback: let the unverified members vote without verification. Return those that this call changed."""
    guards = members.verified | {n: g for n, g in members.unverified.items() if g.region_epoch == members.region_epoch}
    moved = yield from _move_to(max((g.membership_epoch for g in guards.values()), default=0), members, guards)
    return [node for node in moved if node in members.unverified]


def level(members: Members) -> Steps[None]:
    """Give all verified members the highest membership epoch among them."""
    guards = members.verified
    yield from _move_to(max((g.membership_epoch for g in guards.values()), default=0), members, guards)


def _move_to(epoch: int, members: Members, guards: dict[str, Guard]) -> Steps[list[str]]:
    """Raise ``guards`` to a membership epoch and accept the unverified ones, in one round. Return the nodes changed."""
    known = (members.verified | members.unverified).values()
    joined = joins.merged(g for g in known if g.region_epoch == members.region_epoch)
    marks = {
        n: Mark(g, members.states[n].run_id, g.region_epoch, epoch, ACCEPTED if n in members.unverified else "", joined)
        for n, g in guards.items()
        if g.membership_epoch < epoch or n in members.unverified
    }
    replies = (yield [*marks.items()]) if marks else []
    return [node for node, reply in zip(marks, replies, strict=True) if isinstance(reply, Found)]


def compare(target: str, members: Members, progress: Progress) -> Steps[Comparison]:
    """The scheduled comparison of a voting node with a quorum of others. Raises Stopped.

    It changes no data, except that a node that was only accepted gets back the writes that it may have lost.
    """
    if target not in members.verified or len(members.verified) <= majority(members.names):
        raise Stopped(Code.NO_MAJORITY, f"{target}: its comparison needs {majority(members.names)} other voting nodes")
    guard, run_id = members.verified[target], members.states[target].run_id
    comparison = Comparison(target, members.verified, members.states, progress)
    yield from comparison.check()
    if (floor := members.states[target].accepted_floor) is not None:
        yield from sync_lost_writes(target, floor, comparison.guards, majority(members.names), progress)
    yield from comparison.ask({target: Mark(guard, run_id, guard.region_epoch, guard.membership_epoch, VERIFIED)})
    return comparison
