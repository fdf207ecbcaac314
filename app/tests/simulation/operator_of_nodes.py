"""A simulated operator who runs `holdfast repair` on non-voting nodes. The repair is sometimes killed midway."""

from __future__ import annotations

from collections.abc import Callable

from holdfast.cp.contract import NotDone
from holdfast.repair.heal import heal, raise_epoch_of_majority, readmit
from holdfast.repair.plan import (
    NodeState,
    Round,
    StepReply,
    Steps,
    Stopped,
    inspect_nodes,
    majority,
    raise_interrupted,
    valid,
)

from app.tests.simulation.events import Events, Network
from app.tests.simulation.nodes import SimNode


class Operator:
    """Watches for non-voting nodes and repairs them. ``kill`` aborts a repair, but requests in flight still arrive."""

    round_timeout = 12.0
    #: Whether a target with data is overwritten, as by the real command. That needs a DiskNode.
    overwrites = False

    def __init__(
        self, region: str, nodes: dict[str, SimNode], events: Events, network: Network, controls: frozenset[str]
    ) -> None:
        self.name = "repair"
        self.region, self.nodes, self.events, self.network = region, nodes, events, network
        self.names = tuple(nodes)
        self.controls = controls
        self.finished = 0
        self._run = 0
        self._busy = False
        self._fresh = 0
        events.at(4.0, self._watch)

    def kill(self) -> None:
        if self._busy:
            self.events.fault("repair killed")
            self._run += 1
            self._busy = False

    def retire(self) -> None:
        """Disable this operator, so that another can replace it."""
        self._run, self._busy = self._run + 1, True

    def not_voting(self) -> list[str]:
        seen = {n: NodeState(node.guard, not node.registers, node.run_id) for n, node in self.nodes.items()}
        voting = valid(seen, self.names, self.region, frozenset())
        return [n for n in self.names if n not in voting] or (
            ["split"] if raise_interrupted(voting, self.names) else []
        )

    def _has_work(self) -> bool:
        return bool(self.not_voting())

    def _watch(self) -> None:
        if not self._busy and self._has_work():
            self._busy = True
            self._drive(self._procedure(), self._run)
        self.events.at(self.events.random.uniform(2, 10), self._watch)

    def _procedure(self) -> Steps[None]:
        seen = yield from inspect_nodes(self.names)
        voting = valid(seen, self.names, self.region, frozenset())
        if raise_interrupted(voting, self.names):
            yield from raise_epoch_of_majority(self.names, self.region, frozenset())
            return
        for target in [n for n in self.names if n in seen and n not in voting]:
            if len([n for n in voting if n != target]) < majority(self.names):
                continue
            self._fresh += 1
            healed = yield from heal(
                target,
                self.names,
                self.region,
                f"{self.name}-{self._fresh}-{target}",
                self._progress,
                raise_epoch="epoch not raised" not in self.controls,
                take_floor="floor not taken by repair" not in self.controls,
                overwrite=self.overwrites and not seen[target].empty,
            )
            yield from readmit(target, healed, self.names, self.region)
            self.finished += 1
            self.events.note("repair", target, "is a member")

    def _progress(self, phase: str, source: str, scanned: int, copied: int) -> None:
        self.events.note("repair", phase, source, scanned, copied)

    def _drive(self, steps: Steps[None], run: int, replies: list[StepReply] | None = None) -> None:
        if run != self._run:
            return
        try:
            requests = next(steps) if replies is None else steps.send(replies)
        except (StopIteration, Stopped) as end:
            self.events.note("repair ends", end)
            self._busy = False
            return
        self._ask_all(requests, lambda answers: self._drive(steps, run, answers))

    def _ask_all(self, requests: Round, then: Callable[[list[StepReply]], None]) -> None:
        answers: list[StepReply | None] = [None] * len(requests)
        left = len(requests)
        over = False

        def finish() -> None:
            nonlocal over
            if not over:
                over = True
                then([NotDone("timeout", False) if a is None else a for a in answers])

        def on_reply(index: int, reply: StepReply) -> None:
            nonlocal left
            if answers[index] is None:
                answers[index] = reply
                left -= 1
                if left == 0:
                    finish()

        def send(index: int) -> None:
            node, request = requests[index]

            def back(reply: StepReply) -> None:
                self.network.carry(self.name, node, on_reply, index, reply)

            self.network.carry(self.name, node, self.nodes[node].receive, request, self.name, back)

        for index in range(len(requests)):
            send(index)
        self.events.at(self.round_timeout, finish)
