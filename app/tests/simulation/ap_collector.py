"""A simulated AP tombstone collector. Like ap/collector.py, it drives the pure ap/collect.py."""

from __future__ import annotations

from typing import Any

from holdfast.ap.collect import Collected, Collecting, Copy, Done, Drop, Failed, Inspect, Mark, Send, Step, collect
from holdfast.nodes.guard import MEMBER, Guard

from app.tests.simulation.ap_node import EPOCH, ApNode, Refused
from app.tests.simulation.ap_replicator import Procedure, Process, need
from app.tests.simulation.events import Events, Network


class ApCollector(Process):
    """Collects AP tombstones in batches. If it is killed, its batch stays unfinished.

    Two collectors may run at once: the real one takes a lease only to avoid duplicate work, not for safety.
    """

    def __init__(
        self, name: str, nodes: dict[str, ApNode], events: Events, network: Network, controls: frozenset[str]
    ) -> None:
        super().__init__(name, nodes, events, network)
        self.controls, self.grace = controls, events.random.choice((50, 200, 400))
        events.at(events.random.uniform(20, 50), self._next)

    def _next(self) -> None:
        """Start the next batch with the old tombstones of a random node. The scan bypasses the simulated network."""
        node = self.nodes[self.events.random.choice(tuple(self.nodes))]
        rows = node.old_tombstones(self.grace) if node.up else ()
        if not rows:
            self._end(Collected())
            return
        members = {
            n: Guard(MEMBER, "lab", n, EPOCH, 1, node.memory.incarnation)
            for n, node in self.nodes.items()
            if node.up and node.memory.state == "member"
        }
        enough = len(self.nodes) - 1 if "collected while a node is away" in self.controls else 0
        wait = "positions not waited for" not in self.controls
        expired = frozenset(key for key, _ in rows if node.memory.values[key][1] is not None)
        if "tombstones sent for expired values" in self.controls:
            expired = frozenset()
        self._drive(collect(rows, members, tuple(self.nodes), self.grace, enough, wait, expired))

    def _drive(self, steps: Collecting, replies: list[Any] | None = None) -> None:
        if self.events.random.random() < 0.005:
            self.events.fault("collector killed", self.name)
            self._end(Collected())
            return
        try:
            requests = next(steps) if replies is None else steps.send(replies)
        except StopIteration as end:
            self._end(end.value)
            return
        answers: list[Any] = [None] * len(requests)

        def on_reply(index: int, answer: Any) -> None:
            answers[index] = Failed("no") if answer is None or isinstance(answer, Refused) else answer
            if all(a is not None for a in answers):
                self._drive(steps, answers)

        rest = max((s.rest_sec * 100 for _, s in requests if isinstance(s, Inspect)), default=0.0)
        for index, (node, step) in enumerate(requests):
            if isinstance(step, Copy):
                self.run_procedure(self._copy(node, step), lambda i=index: on_reply(i, Done()))
            else:
                self.events.at(rest, self.ask, node, self._call(step), lambda answer, i=index: on_reply(i, answer))

    def _copy(self, node: str, step: Copy) -> Procedure:
        """Copy the step's keys from its source node to ``node``, as ap/merging.py does."""
        ours = need((yield node, lambda n: n.memory.marks))
        if need((yield step.source, lambda n: n.memory.marks)).before(ours):
            return
        entries = need((yield step.source, lambda n: n.lookup(step.keys)))
        need((yield node, lambda n: n.apply(step.guard.incarnation, step.source, "*", "", entries, ours.mark)))
        self.events.count("expired value copied")

    def _call(self, step: Step) -> Any:
        incarnation = step.guard.incarnation
        if isinstance(step, Inspect):
            return lambda n: n.inspect(incarnation, step.keys, "expired by one clock" in self.controls)
        if isinstance(step, Mark):
            return lambda n: n.raise_mark(incarnation, step.mark, step.floor)
        if isinstance(step, Drop):
            return lambda n: n.drop(incarnation, step.mark, step.rows)
        assert isinstance(step, Send)
        return lambda n: n.take_tombstones(incarnation, step.mark, step.rows)

    def _end(self, result: Collected) -> None:
        if result.count:
            self.events.count("collection afterwards" if self.network.quiet else "collection")
            self.events.note(self.name, "collected", result.count)
        elif result.reason:
            self.events.count(f"collection waits: {result.reason.value}")
        self.events.at(self.events.random.uniform(2, 8), self._next)
