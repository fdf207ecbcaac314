"""One seeded CP history that starts just after lagging replicas were promoted, before they are synced ("settled").

A key's initial value is the one with the highest tag on any node. The history must be linearizable from that value on;
reading anything older means a lost write or a stale read.
"""

from __future__ import annotations

from holdfast.cp.contract import Register
from holdfast.nodes.guard import MEMBER, PROMOTED, Guard
from holdfast.region.settle import settle
from holdfast.repair.plan import Steps
from holdfast.versions import TOMBSTONE, VALUE, Tag

from app.tests.simulation.cp_world import KEYS, REGION, CpWorld, Result
from app.tests.simulation.operator_of_nodes import Operator
from tests.support.service.linearizability import Op

EPOCH = 2
#: For each negative control: (a seed known to expose it, the maximum number of seeds to search).
CONTROLS = {
    "majority reads after a promotion": (0, 60),
    "settled without copying": (14, 300),
    "settled without one that is away": (84, 300),
}


class Settler(Operator):
    """An operator who only settles the region (syncs the promoted nodes and makes them members). May be killed."""

    #: Delay settling, so that some reads run against unsettled nodes.
    not_before = 120.0

    def not_voting(self) -> list[str]:
        return [n for n, node in self.nodes.items() if node.guard.state != MEMBER]

    def _procedure(self) -> Steps[None]:
        without = frozenset[str]()
        if "settled without one that is away" in self.controls:
            without = frozenset(n for n, node in self.nodes.items() if not node.up)
        if self.events.now < self.not_before:
            return
        made = yield from settle(
            self.names, self.region, self._progress, without, copy="settled without copying" not in self.controls
        )
        if made:
            self.finished += 1


class PromotedWorld(CpWorld):
    def __init__(self, seed: int, controls: frozenset[str] = frozenset(), trace: bool = False) -> None:
        super().__init__(seed, controls, trace)
        rnd = self.random
        for name, node in self.nodes.items():
            node.guard = Guard(PROMOTED, REGION, name, EPOCH, 1, f"copy-{name}")
        self.operator.retire()
        self.operator = Settler(REGION, self.nodes, self.events, self.network, controls)
        for collector in self.collectors:
            collector.over = True  # disable tombstone collection
        for number, key in enumerate(KEYS):
            self._fill(key, number, rnd.randint(1, 4))

    def _fill(self, key: str, number: int, versions: int) -> None:
        """Write each version of the key to a random subset of the nodes. Only one node gets the latest version."""
        rnd = self.random
        newest = None
        for version in range(1, versions + 1):
            kind = TOMBSTONE if rnd.random() < 0.2 else VALUE
            tag = str(Tag(1, version, f"{number:028x}"))
            newest = Register(tag, kind, f"before-{key}-{version}" if kind == VALUE else None)
            count = 1 if version == versions else rnd.randint(1, len(self.names))
            for name in rnd.sample(self.names, count):
                self.nodes[name].registers[key] = newest
        if newest is not None:
            identity = newest.value if newest.kind == VALUE else f"deleted {newest.tag}"
            self.history[key].append(Op(-0.8, -0.5, "write", identity))

    def _lose_disk(self) -> None:
        """Crash a node instead of wiping it. This world assumes that no disk is lost before the region has settled."""
        node = self.nodes[self.random.choice(self.names)]
        if node.up:
            self.events.fault("dies before settling" if node.guard.state == PROMOTED else "dies", node.name)
            node.crash()
            self.events.at(self.random.uniform(20, 120), node.start)


def run(seed: int, controls: frozenset[str]) -> Result:
    return PromotedWorld(seed, controls).run()
