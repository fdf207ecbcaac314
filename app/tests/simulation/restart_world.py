"""Seeded restarts in ordinary trouble, where verification must cost neither availability nor data.

ImpairedWorld: another zone turns slow, full or unreachable while a node is verified. Writes resume within ten seconds.
TurnoverWorld: the keys turn over while a node is down. It votes again, and never exceeds its memory limit.
PowerCutWorld: all nodes stop, one loses its last writes, and they boot in any order. No acknowledged write is erased.
"""

from __future__ import annotations

from contextlib import nullcontext
from dataclasses import replace
from itertools import pairwise
from unittest import mock

from holdfast.cp.contract import Register
from holdfast.cp.registers import Verdict
from holdfast.nodes.guard import MEMBER, RECOVERING, Guard, recorded
from holdfast.nodes.trust import FALLBACK_SEC, SLOW_SHARE, preferred
from holdfast.repair import verify
from holdfast.repair.plan import majority
from holdfast.versions import TOMBSTONE, VALUE, Tag

from app.tests.simulation.cp_instance import DEADLINE
from app.tests.simulation.cp_world import REGION, Result
from app.tests.simulation.disk_node import DiskNode
from app.tests.simulation.disk_world import Repairer, Verifier, WaryInstance, is_member
from app.tests.simulation.events import Events, Network
from app.tests.simulation.operator_of_nodes import Operator

SECOND = 100.0
NAMES = ("n0", "n1", "n2")
#: For each negative control: (world, a seed known to expose it, the maximum number of seeds to search).
CONTROLS = {
    "slow nodes are relied on": ("restart-impaired", 3, 100),
    "full nodes are relied on": ("restart-impaired", 7, 100),
    "only replicators accept": ("restart-impaired", 0, 100),
    "no room is kept": ("restart-turnover", 0, 100),
    "accepted nodes are believed": ("restart-power-cut", 0, 100),
    "lost writes are not synced": ("restart-power-cut", 3, 100),
}


class SlowLinks(Network):
    """Loses nothing, and adds a fixed round trip to each node's links."""

    def __init__(self, events: Events) -> None:
        super().__init__(events)
        self.quiet, self.round_trip = True, dict.fromkeys(NAMES, 0.0)

    def carry(self, process, node, action, *args) -> None:
        self._events.at(self.round_trip[node] / 2, super().carry, process, node, action, *args)


class ChoosyInstance(WaryInstance):
    """Prefers nodes as ``Nodes.available`` does."""

    fallback_after = FALLBACK_SEC * SECOND

    def available(self) -> list[str]:
        impaired = {
            "slow": [n for n in NAMES if self.network.round_trip[n] > SLOW_SHARE * DEADLINE],
            "full": [n for n in NAMES if self.nodes[n].used >= self.nodes[n].capacity],
        }
        noticed = [
            n for how, nodes in impaired.items() if f"{how} nodes are relied on" not in self.controls for n in nodes
        ]
        return preferred(NAMES, super().available(), noticed)


class Keeper(Operator):
    """An instance's QuorumKeeper."""

    instance: ChoosyInstance

    def _has_work(self) -> bool:
        return len(self.instance.book.voters().keys() & self.instance.available()) < majority(NAMES)

    def _procedure(self):
        members = yield from verify.inspect_members(NAMES, REGION, tuple(self.instance.available()))
        if (yield from verify.restore_quorum(members, bool(self.instance.book.fallback))):
            self.events.count("accepted")


class Comparer(Operator):
    """The replicators' scheduled comparison of accepted nodes."""

    def not_voting(self) -> list[str]:
        return [name for name, node in self.nodes.items() if node.accepted_floor is not None]

    def _procedure(self):
        for target in self.not_voting():
            yield from verify.compare(target, (yield from verify.inspect_members(NAMES, REGION)), self._progress)


class RestartWorld:
    def __init__(self, seed: int, controls: frozenset[str] = frozenset(), trace: bool = False) -> None:
        self.events, self.controls = Events(seed, trace), controls
        self.random, self.network = self.events.random, SlowLinks(self.events)
        guards = {n: Guard(MEMBER, REGION, n, 1, 1, f"first-{n}", recorded(NAMES)) for n in NAMES}
        self.nodes = {n: DiskNode(n, guards[n], self.events, controls) for n in NAMES}
        self.verifier = self.start(Verifier)

    def run(self) -> Result:
        return Result(self.play(*self.random.sample([*self.nodes.values()], 3)), seen=self.events.seen)

    def start(self, process):
        return process(REGION, self.nodes, self.events, self.network, self.controls)

    def store(self, nodes, key: str, counter: int, value: str | None = "v") -> None:
        for node in nodes:
            node.registers[key] = Register(str(Tag(1, counter, "0" * 28)), VALUE if value else TOMBSTONE, value)

    def wait(self, seconds: float) -> None:
        self.events.run(self.events.now + seconds * SECOND)

    def restart(self, node: DiskNode) -> None:
        node.crash()
        node.start()


class ImpairedWorld(RestartWorld):
    def play(self, restarted, impaired, _healthy) -> str | None:
        for number in range(24):
            self.store(self.nodes.values(), f"k{number}", 1)
        # The verifier is slow, which stands for a large data set.
        self.verifier.network, self.verifier.round_timeout = SlowLinks(self.events), 3 * SECOND
        self.verifier.network.round_trip[impaired.name] = 0.6 * SECOND
        instance = ChoosyInstance("i0", REGION, self.nodes, self.events, self.network, self.controls)
        if "only replicators accept" not in self.controls:
            self.start(Keeper).instance = instance
        self.events.at(SECOND, self.restart, restarted)
        self.events.at(self.random.uniform(0, 5) * SECOND, self.impair, impaired)
        acknowledged = [0.0]

        def done(write) -> None:
            if write.inner.decision.verdict is Verdict.SUCCESS:
                acknowledged.append(self.events.now)

        for _write in range(40):
            instance.operate("steady", "write", "v", done)
            self.wait(0.5)
        pause = max(b - a for a, b in pairwise([*acknowledged, self.events.now])) / SECOND
        return f"no write for {pause:.1f} s" if pause >= 10 else None

    def impair(self, node: DiskNode) -> None:
        how = self.random.choice(("slow", "full", "lost"))
        self.events.count(how)
        if how == "slow":
            self.network.round_trip[node.name] = self.random.uniform(0.5, 0.95) * DEADLINE
        elif how == "full":
            node.capacity = node.used
        else:  # along with the only replicator
            node.crash()
            self.verifier.retire()


class TurnoverWorld(RestartWorld):
    def play(self, returning, *others) -> str | None:
        returning.capacity = 20
        for number in range(self.random.randint(10, 20)):
            self.store(self.nodes.values(), f"old{number}", 1)
            self.store(others, f"old{number}", 2, None)
            if self.random.random() < 0.3:  # the new value replaces a tombstone
                self.store([returning], f"new{number}", 1, None)
            self.store(others, f"new{number}", 2)
        if self.random.random() < 0.5:
            self.events.count("restored from a backup")
            returning.guard = replace(returning.guard, state=RECOVERING)
        self.restart(returning)
        for process in (self.verifier, self.start(Repairer)):
            self.events.at(self.random.uniform(0, 3) * SECOND, process.kill)
        self.wait(15)
        if returning.peak > returning.capacity:
            return f"it held {returning.peak} values, with room for {returning.capacity}"
        whole = is_member(returning) and not returning.unverified and returning.registers == others[0].registers
        return None if whole else "it does not vote with the others' data"


class PowerCutWorld(RestartWorld):
    def play(self, bad, *_intact) -> str | None:
        keys = [f"k{number}" for number in range(6)]
        for key in keys[:3]:
            self.store(self.nodes.values(), key, 1, "old")
        before = bad.kept()
        for key in keys:
            self.store(self.random.sample([*self.nodes.values()], 2), key, 2, "new")
        for node in self.nodes.values():
            node.crash()
            self.events.at(self.random.choice((0, 0, 2, 4)) * SECOND, node.start)
        bad.restore(before, bad.guard)
        self.verifier.accepts = True
        self.start(Comparer)
        broken = "lost writes are not synced" in self.controls
        with mock.patch.object(verify, "sync_lost_writes", return_value=()) if broken else nullcontext():
            self.wait(10)
        if any(node.accepted_floor is not None for node in self.nodes.values()):
            return "a node is still in doubt"
        for node in self.nodes.values():
            self.restart(node)
            self.wait(3)
        lost = [k for k in keys if any(getattr(n.registers.get(k), "value", "") != "new" for n in self.nodes.values())]
        return f"acknowledged writes were erased: {lost}" if lost else None


WORLDS = {"restart-impaired": ImpairedWorld, "restart-turnover": TurnoverWorld, "restart-power-cut": PowerCutWorld}


def run(world: str, seed: int, controls: frozenset[str]) -> Result:
    return WORLDS[world](seed, controls).run()
