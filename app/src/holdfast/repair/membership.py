"""`holdfast members`, the pure part: how a region gets other nodes while it serves. Driven like repair/heal.py.

One node joins or leaves at a time, so each majority of the set before meets each majority of the set after. Nodes join
before any leaves. One step, from the set C:

1. Claim: every node of C is moved to a higher membership epoch, by this very run.
2. Level, if C has an even number of nodes: each key is brought to all of them (repair/level.py).
3. Fill, if a node joins: it gets the floor and the keys as in a repair, while it is *recovering* and none of C.
4. Switch: the nodes of the new set record it under the next epoch, the new one first, each from its claimed guard.

Invariant: before a switch a majority of C holds a tag >= t for every completed operation with tag t; so every majority
of the new set finds it. After a switch to an odd number that holds by itself: 3 of 4 are 3 of 5, and at least 2 of 3.
After one to an even number it does not: 2 of 3 are no majority of 4, and 3 of 5 would miss them. Hence step 2. Each
operation of an earlier set was acknowledged by a claimed node before its claim, so step 2 sees it.

The claim keeps two switches from one set apart, whose majorities need not meet. What a killed run has sent expects
guards that are gone, and of two living runs only one moves a guard. It also ends each collection of tombstones. A later
one would not ask the node that is being filled, which could bring a deleted key back. So a node takes the switch only
if no collection has locked it since the claim. Processes that know of the change collect nothing.

Wherever a switch is cut off, a majority of one of the two sets has that set recorded, and serves. A node that is left
with the other record does not vote, and `holdfast repair` heals it. The next run goes on from there, or back.

A node that has left is marked so, which ends its AP writes. Only then are they handed over.
"""

from __future__ import annotations

from abc import ABC, abstractmethod
from dataclasses import dataclass, replace

from ..cp.contract import NotDone
from ..nodes.guard import LEFT, MEMBER, Guard, fits, recorded, recorded_by
from .heal import ATTEMPTS, fill, move
from .level import level
from .plan import (
    Code,
    Move,
    Moved,
    Progress,
    Round,
    Seen,
    Steps,
    Stopped,
    check_settled,
    check_target,
    look,
    majority,
    ours,
    valid,
)


@dataclass(frozen=True, slots=True)
class Goal:
    """``names``: all that are known, ``changing`` among them. ``without``: those that leave and are gone for good."""

    region: str
    names: tuple[str, ...]
    changing: frozenset[str]
    wanted: frozenset[str]
    without: frozenset[str] = frozenset()

    @property
    def asked(self) -> tuple[str, ...]:
        return tuple(n for n in self.names if n not in self.without)

    def way(self, members: tuple[str, ...]) -> list[tuple[str, ...]]:
        """The sets after each step from ``members``. Of those that leave, the ones that are gone come first."""
        held, sets = set(members), []
        leaving = sorted(held - self.wanted, key=lambda n: (n in self.without, n), reverse=True)
        for node in (*sorted(self.wanted - held), *leaving):
            held ^= {node}
            sets.append(tuple(sorted(held)))
        return sets


@dataclass(frozen=True, slots=True)
class Claim:
    """The region's nodes, the guards of those that were claimed, and what all nodes showed before that."""

    members: tuple[str, ...]
    guards: dict[str, Guard]
    seen: dict[str, Seen]


def members_of(seen: dict[str, Seen], goal: Goal) -> tuple[str, ...]:
    """The region's nodes now. Stops unless all answer that are needed on the way from there."""
    if away := [n for n in goal.asked if n not in seen]:
        cure = "start it and run this again"
        if away[0] not in goal.wanted:
            cure = f"it may hold unreplicated AP writes: {cure}, or discard them with --without {away[0]}"
        raise Stopped(Code.UNREACHABLE, f"{away[0]}: unreachable; {cure}")
    check_settled(seen, goal.region)
    held = recorded_by(s.guard for n, s in seen.items() if s.guard and ours(s.guard, goal.region, n))
    if not held:
        raise Stopped(Code.WRONG_NODE, "no node has a recorded membership; run holdfast bootstrap first")
    if not fits(held, goal.names, goal.changing):
        raise Stopped(Code.WRONG_NODE, f"the recorded membership is {held}; correct NODES and CHANGING_NODES")
    members = tuple(held.split(","))
    for each in (members, *goal.way(members)):
        if len(set(each) - goal.without) < majority(each):
            gone = ", ".join(sorted(goal.without))
            raise Stopped(Code.NO_MAJORITY, f"{', '.join(each)} would have no quorum without {gone}; start those nodes")
    for node in sorted(goal.wanted - set(members)):
        check_target(node, seen, goal.region)
    return members


class Change(ABC):
    """``steps`` is the procedure. What is not pure is left to who drives it; each of these may raise Stopped."""

    def __init__(self, goal: Goal) -> None:
        self.goal = goal

    @abstractmethod
    def fresh(self) -> str:
        """A new incarnation."""

    @abstractmethod
    def progress(self, node: str) -> Progress:
        """Whom to tell how far the work for ``node`` is."""

    @abstractmethod
    def fill_ap(self, node: str, guard: Guard, claim: Claim) -> None:
        """Give a node that is about to join the AP data of the others."""

    @abstractmethod
    def hand_over_ap(self, node: str, guard: Guard, claim: Claim) -> None:
        """Give the AP data of a node that has left to each of the others."""

    @abstractmethod
    def moved(self, members: tuple[str, ...], epoch: int) -> None:
        """The epoch was raised: give requests that were refused for it the time to be repeated."""

    def steps(self) -> Steps[None]:
        """Until the region has the wanted nodes, and no other holds anything that these lack. Raises Stopped."""
        handed_over: set[str] = set()
        while True:
            claim = yield from self.claim()
            for node in sorted(set(self.goal.asked) - self.goal.wanted - set(claim.members) - handed_over):
                yield from self.retire(node, claim)
                handed_over.add(node)
            way = self.goal.way(claim.members)
            if not way:
                return
            yield from self.level(claim)
            yield from self.switch(claim, way[0])

    def claim(self) -> Steps[Claim]:
        """Step 1. A lost answer is no claim: another run may have made the same move."""
        for _attempt in range(ATTEMPTS):
            seen = yield from look(self.goal.asked)
            members = members_of(seen, self.goal)
            able = valid(seen, members, self.goal.region, frozenset())
            if idle := [n for n in members if n not in able and n not in self.goal.without]:
                raise Stopped(Code.NO_MAJORITY, f"{', '.join(idle)}: not voting; run this again to repair it")
            epoch = max(g.membership_epoch for g in able.values()) + 1
            guards = {
                n: replace(able[n], membership_epoch=epoch, nodes=recorded(members)) for n in members if n in able
            }
            told = yield [(n, Move(able[n], g, batch=seen[n].batch)) for n, g in guards.items()]
            if all(isinstance(t, Moved) for t in told):
                self.moved(members, epoch)
                return Claim(members, guards, seen)
        raise Stopped(Code.OVERTAKEN, "another process is changing the guards; run this again when it is done")

    def level(self, claim: Claim) -> Steps[None]:
        """Step 2."""
        if len(claim.members) % 2 == 0:
            yield from level(claim.guards, self.progress("all"))

    def switch(self, claim: Claim, members: tuple[str, ...]) -> Steps[None]:
        """Steps 3 and 4."""
        epoch = next(iter(claim.guards.values())).membership_epoch + 1
        joining = [n for n in members if n not in claim.members]

        def after(guard: Guard) -> Guard:
            return replace(guard, state=MEMBER, membership_epoch=epoch, nodes=recorded(members))

        for node in joining:
            before, history = claim.seen[node].guard, max(claim.seen[n].history for n in claim.guards)
            guard = yield from fill(
                node, before, claim.members, claim.guards, self.fresh(), history, self.progress(node)
            )
            self.fill_ap(node, guard, claim)
            yield from move(node, guard, after(guard))
        moves: Round = [
            (n, Move(g, after(g), batch=claim.seen[n].batch)) for n, g in claim.guards.items() if n in members
        ]
        for _attempt in range(ATTEMPTS):
            told = yield moves
            moves = [one for one, t in zip(moves, told, strict=True) if isinstance(t, NotDone)]
            if not moves:
                break
        seen = yield from look(self.goal.asked)
        if members_of(seen, self.goal) != members:
            why = "a repair, another membership change or an instance without CHANGING_NODES interfered"
            raise Stopped(Code.OVERTAKEN, f"{why}; run this again when it has finished")
        self.moved(members, epoch)

    def retire(self, node: str, claim: Claim) -> Steps[None]:
        """A node that is none of the region's takes no more AP writes, and the others get all that it took."""
        guard, some = claim.seen[node].guard, next(iter(claim.guards.values()))
        if guard is None or not ours(guard, self.goal.region, node) or guard.region_epoch != some.region_epoch:
            return
        if guard.state == MEMBER:
            left = replace(guard, state=LEFT, membership_epoch=some.membership_epoch, nodes=some.nodes)
            yield from move(node, guard, left)
            guard = left
        self.hand_over_ap(node, guard, claim)
