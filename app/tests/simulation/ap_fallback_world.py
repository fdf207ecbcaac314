"""One seeded history of AP writes that fall back to another node, over links that are slow in one direction only.

``ap_world`` sends each write once, to one node, so it cannot model abandoned requests. Here the real ApService and
ClockWatch run in simulated time, and every minted version is recorded, even if its reply is lost. Writes are sequential
and go to one key. Invariant: an acknowledged write never has a higher version than a later write. This must hold within
a session, and also across clients if the nodes' clocks agree.
"""

from __future__ import annotations

from collections.abc import Callable
from contextlib import ExitStack
from dataclasses import dataclass, field
from queue import Empty
from types import SimpleNamespace
from typing import Any
from unittest import mock

from holdfast.ap import clocks, route, service
from holdfast.ap.clock_watch import ClockWatch
from holdfast.ap.sessions import Session
from holdfast.errors import ServiceError
from holdfast.nodes import scripts
from holdfast.nodes.command import Answer, Failed
from holdfast.nodes.guard import MEMBER, Guard
from holdfast.ticks import PERIOD_SEC

from app.tests.simulation.ap_node import ApNode, Refused
from app.tests.simulation.ap_world import Result
from app.tests.simulation.events import Events

TIMEOUT_SEC, DRIFT_MS = 1.0, 500
#: Simulated time units per second.
SECOND = 100
WRITES = 60
FAULTS = ("slow requests", "slow replies", "connection reset")


def upper_bound(last: clocks.Reading, _before: clocks.Reading, at_ms: float) -> int:
    return int(at_ms + last.ahead_ms + last.round_trip_ms / 2)


def midpoint(last: clocks.Reading, _before: clocks.Reading, at_ms: float) -> int:
    return int(at_ms + last.ahead_ms)


def no_wait(_failure: Failed, _until: float, _latest_ms: int) -> str:
    return service.ZERO


def no_floor(*arguments: Any, outlast: Callable[..., str] = service._outlast) -> str:
    outlast(*arguments)
    return service.ZERO


#: Negative controls, as patches: (module, attribute, replacement).
REPLACED = {
    "upper bound of the clock as deadline": (clocks, "deadline", upper_bound),
    "midpoint of the reading as deadline": (clocks, "deadline", midpoint),
    "next node at once after a reset": (service, "_outlast", no_wait),
    "next node not told of the abandoned deadline": (service, "_outlast", no_floor),
}
#: For each negative control, a seed that is known to produce a violation.
CONTROLS = dict(zip(REPLACED, (3, 3, 2, 30), strict=True))


@dataclass
class Write:
    client: int
    acknowledged: str = ""
    minted: list[str] = field(default_factory=list)


class Replies(list[Any]):
    """A queue whose ``get`` advances simulated time."""

    put = list.append

    def __init__(self, events: Events) -> None:
        self.events = events

    def get(self, timeout: float) -> Any:
        if not self:
            self.events.run(self.events.now + timeout * SECOND, stop=self)
        if not self:
            raise Empty
        return self.pop(0)


class Instance:
    """A simulated `holdfast serve` process. It also acts as ApService's ``Nodes``."""

    def __init__(self, world: ApFallbackWorld, local: str) -> None:
        self.world, self.events, self.names = world, world.events, tuple(world.nodes)
        self.local = local
        #: The extra network delay for each (node, direction).
        self.delays = {(node, direction): 0.0 for node in self.names for direction in ("requests", "replies")}
        self.guards = SimpleNamespace(usable=lambda n: Guard(MEMBER, "r", n, 1, 1, "life"), withheld=lambda: None)
        self.watch = ClockWatch(self, TIMEOUT_SEC, DRIFT_MS, print)
        self.service = service.ApService(self, local, TIMEOUT_SEC, 5000, DRIFT_MS, latest=self.watch.latest)
        for node in self.names:
            self.events.at(self.events.random.uniform(0, SECOND), self._read_clock, node)

    def guard_state(self, _node: str) -> str:
        return MEMBER

    def _carry(self, node: str, direction: str, action: Callable[..., None], *args: Any) -> None:
        delay = self.delays[node, direction]
        if delay:
            self.events.hit(f"slow {direction}", (self.local, node))
        jitter = self.events.random.uniform
        self.events.at(jitter(0.1, 0.4) + delay * jitter(0.5, 1.5), action, *args)

    def _read_clock(self, node: str) -> None:
        sent = self.events.now

        def answered(node_ms: int) -> None:
            if self.events.now - sent <= TIMEOUT_SEC * SECOND:
                self.watch.record(node, clocks.reading(sent * 10, self.events.now * 10, node_ms))

        self._carry(node, "requests", lambda: self._carry(node, "replies", answered, self.world.nodes[node].clock()))
        self.events.at(PERIOD_SEC * SECOND, self._read_clock, node)

    def send(self, node: str, script: Any, _keys: Any, args: list[Any], _until: float, done: Any) -> Any:
        if script is scripts.CLOCK_READ:
            self._carry(node, "requests", self._carry, node, "replies", done, Answer([]))
            return None
        _kind, value, key, floor, _drift, latest = args[6:]
        write = self.world.writes[-1]

        def execute() -> None:
            """Execute the write on the node, as ap_write.lua does."""
            hlc = int(floor[:12], 16), int(floor[12:], 16)
            try:
                version, sequence, incarnation = self.world.nodes[node].write(
                    key, value, hlc, None if latest == "" else latest
                )
            except Refused:
                self.events.count("late request refused")
                self._carry(node, "replies", done, Failed("late", True))
                return
            self.events.note(node, "minted", version, "for", value)
            write.minted.append(version)
            reply = Answer([version.encode(), b"%d" % sequence, incarnation.encode(), b"0"])
            self._carry(node, "replies", done, reply)

        self._carry(node, "requests", execute)
        # A connection reset does not stop the request from arriving.
        if self.events.random.random() < (0.3 if self.delays[node, "requests"] else 0.02):
            self.events.fault("connection reset", self.local, node)
            self.events.at(0.1, done, Failed("reset", False))
        return SimpleNamespace()


class ApFallbackWorld:
    def __init__(self, seed: int, controls: frozenset[str] = frozenset(), trace: bool = False) -> None:
        self.events = Events(seed, trace)
        self.random, self.controls = self.events.random, controls
        self.nodes = {f"n{i}": ApNode(f"n{i}", self.events) for i in range(3)}
        self.clocks_agree = self.random.random() < 0.5
        if not self.clocks_agree:
            for node in self.nodes.values():
                node.offset = self.random.choice((-100, 100))
        self.instances = [Instance(self, name) for name in ("n0", "n1")]
        self.sessions = [Session(), Session()]
        self.writes: list[Write] = []

    def run(self) -> Result:
        events = self.events
        clock = SimpleNamespace(
            monotonic=lambda: events.now / SECOND, sleep=lambda seconds: events.run(events.now + seconds * SECOND)
        )
        queue = SimpleNamespace(SimpleQueue=lambda: Replies(events), Empty=Empty)
        with ExitStack() as patches:
            fakes = [(service, "time", clock), (route, "time", clock), (route, "queue", queue)]
            for patch in [*fakes, *(REPLACED[control] for control in self.controls)]:
                patches.enter_context(mock.patch.object(*patch))
            self._next_fault()
            for _ in range(WRITES):
                events.run(events.now + self.random.choice((0.1, 0.1, 30)))
                self._write(self.random.choice((0, 0, 0, 1)))
        events.run(events.now + 2 * SECOND)
        acknowledged = [write for write in self.writes if write.acknowledged]
        events.seen["written twice"] = sum(len(write.minted) > 1 for write in acknowledged)
        return FallbackResult(self._check(acknowledged), len(acknowledged), events.faults, seen=events.seen)

    def _write(self, client: int) -> None:
        instance, write = self.random.choice(self.instances), Write(client)
        self.writes.append(write)
        try:
            written = instance.service.write("k", f"v{len(self.writes)}", self.sessions[client])
        except ServiceError as error:
            self.events.note("client", client, error.code)
        else:
            write.acknowledged, self.sessions[client] = written.version, written.session
            self.events.note("client", client, "acknowledged", written.version)

    def _next_fault(self) -> None:
        instance = self.random.choice(self.instances)
        node = self.random.choice((instance.local, *self.nodes))
        direction, delay = self.random.choice(("requests", "replies")), self.random.uniform(10, 60)
        self.events.arm(f"slow {direction}", [(instance.local, node)], instance.local, node, delay)
        instance.delays[node, direction] = delay
        self.events.at(self.random.uniform(1, 4) * SECOND, instance.delays.update, {(node, direction): 0.0})
        self.events.at(self.random.uniform(0.5, 2) * SECOND, self._next_fault)

    def _check(self, acknowledged: list[Write]) -> str | None:
        for number, earlier in enumerate(acknowledged):
            for later in acknowledged[number + 1 :]:
                if (self.clocks_agree or earlier.client == later.client) and max(earlier.minted) > later.acknowledged:
                    return f"an acknowledged write is overwritten by an earlier one: {later} by {earlier}"
        return None


class FallbackResult(Result):
    @property
    def large_faults(self) -> int:
        return sum(self.faults[kind] for kind in FAULTS)


def run(seed: int, controls: frozenset[str]) -> Result:
    return ApFallbackWorld(seed, controls).run()
