"""One seeded history of a five-node region whose app instances sometimes restart with only three nodes configured."""

from __future__ import annotations

from dataclasses import replace

from app.tests.simulation.cp_instance import Instance
from app.tests.simulation.cp_world import CpWorld, Result

#: For each negative control: (a seed known to expose it, the maximum number of seeds to search).
CONTROLS = {"nodes have no record of each other": (75, 300)}


class EditedWorld(CpWorld):
    length = 640.0  # keeps the mean number of operations well above the 40 that the test requires

    def __init__(self, seed: int, controls: frozenset[str] = frozenset(), trace: bool = False) -> None:
        super().__init__(seed, controls, trace)
        if controls:
            for node in self.nodes.values():
                node.guard = replace(node.guard, nodes="")
        self.events.at(self.random.uniform(30, 90), self._edit)

    def _size(self) -> int:
        return 5

    def _edit(self) -> None:
        """Deploy a wrongly edited node list to one instance, and revert it later."""
        if self.over:
            return
        instance = self.random.choice(self.instances)
        names = tuple(sorted(self.random.sample(self.names, 3)))
        self.events.fault("edited list", instance.name, names)
        instance.restart(names)
        self.events.at(self.random.uniform(30, 80), self._revert, instance)

    def _revert(self, instance: Instance) -> None:
        instance.restart(self.names)
        self.events.at(self.random.uniform(10, 60), self._edit)


def run(seed: int, controls: frozenset[str]) -> Result:
    return EditedWorld(seed, controls).run()
