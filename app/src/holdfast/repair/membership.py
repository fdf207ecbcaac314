"""The algorithm of `holdfast members`: changes a region's membership online. Pure; driven like repair/heal.py.

One node joins or leaves at a time, so every majority of the old set intersects every majority of the new one. All joins
come before any removal. One change, starting from the set C:

1. Claim: this run moves every node of C to a higher membership epoch.
2. Sync, if C has an even number of nodes: sync every key to all of them (repair/sync.py).
3. Fill, if a node joins: it gets the floor and the keys as in a repair, while it is *recovering* and not in C.
4. Switch: the nodes of the new set record it under the next epoch, the joining node first. Each change is conditional
   on the claimed guard.

Invariant: before a switch, a majority of C holds a tag >= t for every completed operation with tag t, so every majority
of the new set finds it. A switch to an odd size preserves this: 3 of 4 are 3 of 5, and at least 2 of 3. A switch to an
even size does not: 2 of 3 are not a majority of 4, and 3 of 5 could then miss them. Step 2 restores it. A claimed node
acknowledged each operation of an earlier set before the claim, so step 2 sees them all.

The claim prevents two different switches from the same set, whose majorities might not intersect. Delayed requests of a
killed run expect guards that no longer exist, and only one of two concurrent runs can change a guard. The claim also
aborts any tombstone collection. A later collection would skip the node being filled, which could resurrect a deleted
key. So a node accepts the switch only if no collection has locked it since the claim. Processes that know about the
change do not collect.

Wherever a switch is interrupted, a majority of one of the two sets has recorded that set, and serves. A node with the
other record does not vote until `holdfast repair` fixes it. The next run can continue or roll back from there.

A removed node is first marked *left*, which stops its AP writes. Only then are they copied to the remaining nodes.
"""

from __future__ import annotations

from abc import ABC, abstractmethod
from dataclasses import dataclass, replace

from ..cp.contract import NotDone
from ..nodes import joins
from ..nodes.guard import LEFT, MEMBER, Guard, membership_matches, recorded, recorded_by
from .heal import ATTEMPTS, fill, finish_raise, move
from .plan import (
    Code,
    Done,
    NodeState,
    Progress,
    Round,
    Steps,
    Stopped,
    SwapGuard,
    check_settled,
    check_target,
    inspect_nodes,
    majority,
    ours,
    valid,
)
from .sync import sync_voters


@dataclass(frozen=True, slots=True)
class Goal:
    """The target membership. ``names``: all known nodes, including ``changing``. ``without``: lost nodes to remove."""

    region: str
    names: tuple[str, ...]
    changing: frozenset[str]
    wanted: frozenset[str]
    without: frozenset[str] = frozenset()

    @property
    def required(self) -> tuple[str, ...]:
        return tuple(n for n in self.names if n not in self.without)

    def transitions(self, members: tuple[str, ...]) -> list[tuple[str, ...]]:
        """The membership after each step, starting from ``members``. Lost nodes are removed before reachable ones."""
        current, sets = set(members), []
        leaving = sorted(current - self.wanted, key=lambda n: (n in self.without, n), reverse=True)
        for node in (*sorted(self.wanted - current), *leaving):
            current ^= {node}
            sets.append(tuple(sorted(current)))
        return sets


@dataclass(frozen=True, slots=True)
class Claim:
    """The result of ``Change.claim``: the members, their guards at the raised epoch, and the nodes' earlier states."""

    members: tuple[str, ...]
    guards: dict[str, Guard]
    seen: dict[str, NodeState]


def members_of(states: dict[str, NodeState], goal: Goal) -> tuple[str, ...]:
    """Return the current membership. Raises Stopped unless every node that the change needs is reachable."""
    if down := [n for n in goal.required if n not in states]:
        fix = "start it and run this again"
        if down[0] not in goal.wanted:
            fix = f"it may hold unreplicated AP writes: {fix}, or discard them with --without {down[0]}"
        raise Stopped(Code.UNREACHABLE, f"{down[0]}: unreachable; {fix}")
    check_settled(states, goal.region)
    current = recorded_by(s.guard for n, s in states.items() if s.guard and ours(s.guard, goal.region, n))
    if not current:
        raise Stopped(Code.WRONG_NODE, "no node has a recorded membership; run holdfast bootstrap first")
    if not membership_matches(current, goal.names, goal.changing):
        raise Stopped(Code.WRONG_NODE, f"the recorded membership is {current}; correct NODES and CHANGING_NODES")
    members = tuple(current.split(","))
    for each in (members, *goal.transitions(members)):
        if len(set(each) - goal.without) < majority(each):
            gone = ", ".join(sorted(goal.without))
            raise Stopped(Code.NO_MAJORITY, f"{', '.join(each)} would have no quorum without {gone}; start those nodes")
    for node in sorted(goal.wanted - set(members)):
        check_target(node, states, goal.region)
    return members


class Change(ABC):
    """A membership change, run by ``steps``. Subclasses supply the impure methods, which may raise Stopped."""

    def __init__(self, goal: Goal) -> None:
        self.goal = goal

    @abstractmethod
    def fresh(self) -> str:
        """A new incarnation."""

    @abstractmethod
    def progress(self, node: str) -> Progress:
        """Return the progress callback for ``node``."""

    @abstractmethod
    def fill_ap(self, node: str, guard: Guard, claim: Claim) -> None:
        """Copy the members' AP data to a node that is about to join."""

    @abstractmethod
    def hand_over_ap(self, node: str, guard: Guard, claim: Claim) -> None:
        """Copy a removed node's AP data to each remaining member."""

    @abstractmethod
    def moved(self, members: tuple[str, ...], epoch: int) -> None:
        """Called after the epoch is raised. Pauses so that requests rejected because of the change can be retried."""

    def steps(self) -> Steps[None]:
        """Run until the region has the wanted members and they hold all data of removed nodes. Raises Stopped."""
        handed_over: set[str] = set()
        while True:
            claim = yield from self.claim()
            for node in sorted(set(self.goal.required) - self.goal.wanted - set(claim.members) - handed_over):
                yield from self.retire(node, claim)
                handed_over.add(node)
            transitions = self.goal.transitions(claim.members)
            if not transitions:
                return
            yield from self.sync(claim)
            yield from self.switch(claim, transitions[0])

    def claim(self) -> Steps[Claim]:
        """Step 1: raise every member's membership epoch.

        A lost reply counts as a failure, because another run may have made the same change.
        """
        for _attempt in range(ATTEMPTS):
            states = yield from inspect_nodes(self.goal.required)
            members = members_of(states, self.goal)
            voters = valid(states, members, self.goal.region, frozenset())
            if non_voting := [n for n in members if n not in voters and n not in self.goal.without]:
                raise Stopped(Code.NO_MAJORITY, f"{', '.join(non_voting)}: not voting; run this again to repair it")
            if swaps := finish_raise(voters):
                yield swaps
                continue
            epoch = max(g.membership_epoch for g in voters.values()) + 1
            joined = joins.merged(voters.values())
            guards = {
                n: replace(voters[n], membership_epoch=epoch, nodes=recorded(members), joined=joined)
                for n in members
                if n in voters
            }
            replies = yield [(n, SwapGuard(voters[n], g, batch=states[n].batch)) for n, g in guards.items()]
            if all(isinstance(t, Done) for t in replies):
                self.moved(members, epoch)
                return Claim(members, guards, states)
        raise Stopped(Code.OVERTAKEN, "another process is changing the guards; run this again when it is done")

    def sync(self, claim: Claim) -> Steps[None]:
        """Step 2: sync all keys if the number of members is even."""
        if len(claim.members) % 2 == 0:
            yield from sync_voters(claim.guards, self.progress("all"))

    def switch(self, claim: Claim, members: tuple[str, ...]) -> Steps[None]:
        """Steps 3 and 4: fill the joining node, if any, and record the new membership."""
        epoch = next(iter(claim.guards.values())).membership_epoch + 1
        joining = [n for n in members if n not in claim.members]
        joined = joins.merged(claim.guards.values(), *((node, epoch) for node in joining))

        def after(guard: Guard) -> Guard:
            return replace(guard, state=MEMBER, membership_epoch=epoch, nodes=recorded(members), joined=joined)

        for node in joining:
            before, history = claim.seen[node].guard, max(claim.seen[n].history for n in claim.guards)
            guard = yield from fill(
                node, before, claim.members, claim.guards, self.fresh(), history, self.progress(node)
            )
            self.fill_ap(node, guard, claim)
            yield from move(node, guard, after(guard))
        moves: Round = [
            (n, SwapGuard(g, after(g), batch=claim.seen[n].batch)) for n, g in claim.guards.items() if n in members
        ]
        for _attempt in range(ATTEMPTS):
            replies = yield moves
            moves = [request for request, t in zip(moves, replies, strict=True) if isinstance(t, NotDone)]
            if not moves:
                break
        states = yield from inspect_nodes(self.goal.required)
        if members_of(states, self.goal) != members:
            reason = "a repair, another membership change or an instance without CHANGING_NODES interfered"
            raise Stopped(Code.OVERTAKEN, f"{reason}; run this again when it has finished")
        self.moved(members, epoch)

    def retire(self, node: str, claim: Claim) -> Steps[None]:
        """Stop a removed node's AP writes, and copy them to the members."""
        guard, sample = claim.seen[node].guard, next(iter(claim.guards.values()))
        if guard is None or not ours(guard, self.goal.region, node) or guard.region_epoch != sample.region_epoch:
            return
        if guard.state == MEMBER:
            left = replace(guard, state=LEFT, membership_epoch=sample.membership_epoch, nodes=sample.nodes)
            yield from move(node, guard, left)
            guard = left
        self.hand_over_ap(node, guard, claim)
