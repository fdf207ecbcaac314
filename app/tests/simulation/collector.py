"""One zone's simulated CP tombstone collector. Like `holdfast replicate`, it drives the pure cp/collect.py."""

from __future__ import annotations

from holdfast.cp.collect import Collected, Collecting, Dropped, collect
from holdfast.cp.contract import NotDone
from holdfast.kinds import is_tombstone
from holdfast.versions import Tag

from app.tests.simulation.cp_instance import Instance
from app.tests.simulation.events import Events, Network
from app.tests.simulation.nodes import SimNode

ROUND_TIMEOUT = 15.0


class Collector(Instance):
    """Collects the tombstones on its zone's node. The collector is killed at random, leaving its locks held."""

    def __init__(
        self,
        name: str,
        region: str,
        zone: str,
        nodes: dict[str, SimNode],
        events: Events,
        network: Network,
        controls: frozenset[str],
    ) -> None:
        super().__init__(name, region, nodes, events, network, controls)
        self.zone, self.grace, self.over, self._run, self._batches = zone, events.random.choice((0, 3, 15)), False, 0, 0
        self._busy = ""
        events.at(events.random.uniform(5, 30), self._next, 0)

    def _next(self, run: int) -> None:
        if run != self._run or self.over:
            return
        rnd = self.events.random
        if rnd.random() < 0.02:
            self.events.fault("collector restarts", self.name)
            self._run += 1
            self.restart()
            self.events.at(rnd.uniform(2, 10), self._next, self._run)
            return
        rows = self._candidates()
        self._batches += 1
        enough = len(self.names) // 2 + 1 if "collected before all nodes hold it" in self.controls else 0
        steps = collect(rows, self.book.voters(), self.names, f"{self.name}/{self._batches}", self._busy, enough)
        self._drive(steps, self._run)

    def _candidates(self) -> tuple[tuple[str, str], ...]:
        """Return the tombstones on this zone's node that are past the grace period. No messages are simulated."""
        node = self.nodes[self.zone]
        limit = self.events.now - self.grace
        rows = [
            (key, r.tag)
            for key, r in node.registers.items()
            if is_tombstone(r.kind) and Tag.parse(r.tag).counter <= limit
        ]
        return tuple(rows) if node.up and not self.book.unsettled_epoch() else ()

    def _drive(self, steps: Collecting, run: int, replies: list[object] | None = None) -> None:
        if run != self._run or self.over:
            return
        if self.events.random.random() < 0.02:  # die between rounds, leaving the locks held
            self.events.fault("collector killed", self.name)
            self._end(Collected())
            return
        try:
            requests = next(steps) if replies is None else steps.send(replies)
        except StopIteration as end:
            self._end(end.value)
            return
        answers: list[object] = [None] * len(requests)
        finished = False

        def finish() -> None:
            nonlocal finished
            if not finished:
                finished = True
                given = [NotDone("timeout", False) if a is None else a for a in answers]
                if any(isinstance(a, Dropped) and a.count for a in given):
                    self.events.count("collection")
                self._drive(steps, run, given)

        def on_reply(index: int, answer: object) -> None:
            if answers[index] is None:
                answers[index] = answer
                if all(a is not None for a in answers):
                    finish()

        for index, (node, request) in enumerate(requests):
            self.ask(node, request, lambda answer, i=index: on_reply(i, answer))
        self.events.at(ROUND_TIMEOUT, finish)

    def _end(self, result: Collected) -> None:
        if result.count:
            self.events.note(self.name, "collected", result.count)
        self._busy = result.busy
        self.events.at(self.events.random.uniform(2, 8), self._next, self._run)
