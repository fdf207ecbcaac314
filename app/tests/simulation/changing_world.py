"""One seeded history of a region that grows from three nodes to five and shrinks again, under all CpWorld faults.

Operators change the target membership, get killed and run concurrently. One tombstone collector keeps the original list
of three nodes. Some keys are written only once, because a later write would mask a lost one.
"""

from __future__ import annotations

from dataclasses import replace
from itertools import combinations

from holdfast.nodes.guard import MEMBER, counted, recorded
from holdfast.nodes.joins import is_replaced
from holdfast.repair.membership import Change, Claim, Goal, members_of
from holdfast.repair.plan import NodeState, Stopped, inspect_nodes, majority, raise_interrupted, valid

from app.tests.simulation.cp_world import REGION, CpWorld, Result
from app.tests.simulation.operator_of_nodes import Operator

THREE, FIVE = ("n0", "n1", "n2"), ("n0", "n1", "n2", "n3", "n4")
CHANGING = frozenset(FIVE[3:])
#: The event counted when a run ends in a state that needs manual repair: a node stopped voting during a membership
#: change, so neither the old nor the new members have a majority (docs/edge-cases.md).
LAST_RESORT = "left to repair --all --confirm"
#: For each negative control: (a seed known to expose it, the maximum number of seeds to search).
CONTROLS = {
    "two nodes at once": (33, 500),
    "next node before the keys are level": (59, 500),
    "collected beside a new node": (77, 500),
}


class Leap(Goal):
    def transitions(self, members):
        return super().transitions(members)[-1:]


class SimChange(Change):
    def __init__(self, goal: Goal, operator: Operator) -> None:
        super().__init__(goal)
        self.operator, self.events, self.members = operator, operator.events, ()

    def fresh(self):
        return f"{self.operator.name}-{self.events.now}"

    def progress(self, node):
        return self.events.note

    def fill_ap(self, node, guard, claim):
        self.events.note(node, "is filled")

    def hand_over_ap(self, node, guard, claim):
        self.events.note(node, "has left")

    def moved(self, members, epoch):
        self.events.note(self.operator.name, members, epoch)
        if self.members not in ((), members):
            self.events.count(f"{len(self.members)} to {len(members)}")
        self.members = members

    def sync(self, claim):
        if "next node before the keys are level" not in self.operator.controls:
            yield from super().sync(claim)

    def claim(self):
        if "switch without a claim" not in self.operator.controls:
            return (yield from super().claim())
        seen = yield from inspect_nodes(FIVE)
        members = members_of(seen, self.goal)
        able = valid(seen, members, REGION, frozenset())
        if len(able) < len(members) or len({g.membership_epoch for g in able.values()}) > 1:
            raise Stopped(0, "not all vote")
        return Claim(members, able, seen)


class Changer(Operator):
    """Repeatedly runs `holdfast members`: repairs non-voting nodes, and moves the membership towards ``wanted``."""

    wanted = FIVE

    def members(self) -> tuple[str, ...]:
        return counted((node.guard for node in self.nodes.values()), FIVE, CHANGING)

    def not_voting(self) -> list[str]:
        members = self.members()
        seen = {n: NodeState(self.nodes[n].guard, False, n) for n in members}
        voting = valid(seen, members, REGION, frozenset())
        return [n for n in members if n not in voting] or (["split"] if raise_interrupted(voting, members) else [])

    def _has_work(self) -> bool:
        return bool(self.not_voting()) or self.members() != self.wanted

    def _procedure(self):
        seen = yield from inspect_nodes(FIVE)
        self.names = counted((one.guard for one in seen.values()), FIVE, CHANGING)
        yield from super()._procedure()
        goal = Leap if "two nodes at once" in self.controls else Goal
        yield from SimChange(goal(REGION, FIVE, CHANGING, frozenset(self.wanted)), self).steps()


class ChangingWorld(CpWorld):
    length, fault_rest = 900.0, (30, 140)

    def __init__(self, seed: int, controls: frozenset[str] = frozenset(), trace: bool = False) -> None:
        super().__init__(seed, controls, trace)
        first = FIVE[: self.random.choice((3, 4, 5))]
        for name, node in self.nodes.items():
            node.guard = replace(node.guard, nodes=recorded(first)) if name in first else None
        for instance in self.instances:
            instance.changing = CHANGING
            instance.restart()
        self.collectors[0].restart(THREE)
        self.operator.retire()
        self.changers = []
        for number in range(1 + (self.random.random() < 0.3)):
            changer = Changer(REGION, self.nodes, self.events, self.network, controls)
            changer.name, changer.wanted = f"repair-{number}", first
            self.changers.append(changer)
        self.operator = self.changers[0]
        self.events.at(self.random.uniform(30, 60), self._change_goal)
        self.events.at(10.0, self._write_once)

    def _size(self) -> int:
        return 5

    def _change_goal(self) -> None:
        if self.over:
            return
        for changer in self.changers:
            if changer.members() == changer.wanted or self.random.random() < 0.1:
                changer.wanted = self.random.choice([one for one in (THREE, FIVE) if one != changer.wanted])
        self.events.at(self.random.uniform(30, 90), self._change_goal)

    def _write_once(self) -> None:
        """Write a unique key to a bare majority, and sometimes delete it shortly afterwards."""
        if self.over:
            return
        key, instance, members = f"once{len(self.history)}", self.random.choice(self.instances), self.operator.members()
        self.history[key] = []
        missed = {(instance.name, n) for n in self.random.sample(members, len(members) - majority(members))}
        self.network.cut |= missed
        self.events.at(8.0, self.network.cut.difference_update, missed)
        instance.operate(key, "write", key, self._record)
        if self.random.random() < 0.5:
            self.events.at(self.random.uniform(20, 80), instance.operate, key, "delete", None, self._record)
        self.events.at(self.random.uniform(80, 220), self._write_once)

    def _may_lose_disk(self) -> list:
        """Return the nodes that may lose their disk. Allow one loss at a time, since five nodes may shrink to three."""
        records = {self.nodes[n].guard.nodes for n in self.operator.members() if self.nodes[n].guard}
        return [] if self.operator.not_voting() or len(records) > 1 else list(self.nodes.values())

    def _settle(self) -> None:
        for changer in self.changers[1:]:
            changer.retire()
        for _round in range(8):
            super()._settle()
            self.events.run(self.events.now + 60.0)
            if not self.operator._has_work() and not self.operator._busy:
                break

    def _final_reads(self) -> None:
        """Read each key from every majority. Start with the one with the fewest keys, or read repair hides a loss."""
        reader, members = self.instances[0], self.operator.members()
        majorities = sorted(
            combinations(members, majority(members)), key=lambda some: sum(len(self.nodes[n].registers) for n in some)
        )
        for some in majorities:
            self.network.cut = {(reader.name, n) for n in FIVE if n not in some}
            for key in self.history:
                self._read_at_the_end(reader, key)
            self.events.run(self.events.now + 20.0)

    def _unfinished(self) -> str | None:
        members = self.operator.members()
        held = [self.nodes[n].guard for n in members]
        records = [guard.nodes for guard in held if guard and guard.state == MEMBER and not is_replaced(guard, held)]
        if len(records) < len(held) and records.count(recorded(members)) < majority(members):
            self.events.count(LAST_RESORT)
            return None
        if members != self.operator.wanted:
            return f"the region has {members} in the end"
        return super()._unfinished()


def run(seed: int, controls: frozenset[str]) -> Result:
    return ChangingWorld(seed, controls).run()
