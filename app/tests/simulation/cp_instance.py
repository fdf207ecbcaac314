"""A simulated CP app instance: its view of the guards and its running operations.

Like cp/service.py, it fixes the set of voters for each attempt and also sends stores to nodes under repair. It retries
a request once if a guard changed. A write interrupted by a new membership epoch is resent with the same tag.
"""

from __future__ import annotations

from collections.abc import Callable
from functools import partial

from holdfast.cp.contract import GuardedRequest, GuardMismatch, NotDone, Query, Reply, Store
from holdfast.cp.registers import Read, Send, Verdict, Write
from holdfast.nodes.guard import RECOVERING, Guard, unsettled
from holdfast.nodes.guard_book import GuardBook
from holdfast.repair.plan import Inspect, NodeState, Step, StepReply
from holdfast.versions import TOMBSTONE, VALUE, WriterIds, epoch_of

from app.tests.simulation.events import Events, Network
from app.tests.simulation.nodes import Group, SimNode

DEADLINE = 100.0
POLL_INTERVAL = 10.0
#: How long a request may wait to be batched with others for the same node, as in nodes/group.py.
GROUP_DELAY = 3.0


class OneNodeRead(Read):
    """Negative control: a read that accepts one node's reply instead of waiting for a majority."""

    def __init__(self, nodes: tuple[str, ...]) -> None:
        super().__init__(nodes)
        self.majority = 1


class Instance:
    #: False for an earlier release, which reads before every ballot.
    fast_ballots = True

    def __init__(
        self,
        name: str,
        region: str,
        nodes: dict[str, SimNode],
        events: Events,
        network: Network,
        controls: frozenset[str],
    ) -> None:
        self.name, self.region, self.nodes = name, region, nodes
        self.names = tuple(nodes)
        self.events, self.network, self.controls = events, network, controls
        self.changing: frozenset[str] = frozenset()
        self.boot = 0
        self.paused_until = 0.0
        #: A dict serves as an ordered set. The order of a real set would differ between runs of the same seed.
        self.running: dict[Operation, None] = {}
        self.clock_error = 0
        #: Whether to batch requests. Off for negative controls, whose recorded seeds only reproduce without batching.
        self.groups = not controls
        self._start()

    def _start(self) -> None:
        self.boot += 1
        self.book = GuardBook(self.region, self.names, self.changing)
        self.writers = WriterIds(f"{self.events.random.getrandbits(64):016x}")
        self._pending: dict[str, list[tuple[GuardedRequest, Callable[[StepReply], None]]]] = {}
        #: Key -> (its proposer, the queued requests).
        self.queues: dict[str, tuple] = {}
        self._poll(self.boot)

    def restart(self, names: tuple[str, ...] = ()) -> None:
        """Abandon all running operations and restart. ``names``, if given, replaces the configured nodes."""
        for operation in list(self.running):
            operation.abandon()
        self.running.clear()
        self.names = names or self.names
        self._start()

    def clock(self) -> int:
        """Return the simulated time as an integer, skewed by this instance's clock error."""
        return max(1, int(self.events.now) + self.clock_error)

    def jump_clock(self) -> int:
        """Skew the clock, time out all running operations, and return how many there were."""
        self.clock_error = self.events.random.choice((-400, -60, 0, 60, 400))
        hit = list(self.running)
        for operation in hit:
            operation.expire()
        return len(hit)

    def writer(self) -> str:
        return "0" * 28 if "repeated tags" in self.controls else self.writers.next()

    def ask(self, node: str, request: Step, answer: Callable[[StepReply], None]) -> None:
        if not self.groups or not isinstance(request, GuardedRequest):
            self._send(node, request, answer)
            return
        waiting = self._pending.setdefault(node, [])
        waiting.append((request, answer))
        if len(waiting) == 1:
            self.events.at(self.events.random.choice((0.0, 0.0, GROUP_DELAY)), self._flush, node, self.boot)

    def _flush(self, node: str, boot: int) -> None:
        """Send the waiting requests, in one call per request type and guard."""
        if boot != self.boot:
            return
        calls: dict[tuple[Guard, bool], list[tuple[GuardedRequest, Callable[[StepReply], None]]]] = {}
        for ask, answer in self._pending.pop(node):
            calls.setdefault((ask.guard, isinstance(ask.request, Query)), []).append((ask, answer))
        for (guard, _queries), members in calls.items():
            if len(members) == 1:
                self._send(node, *members[0])
                continue
            self.events.count("group")
            asks, answers = zip(*members, strict=True)
            self._send(node, Group(guard, asks), partial(_distribute, answers))

    def _send(self, node: str, request: Step | Group, answer: Callable[[StepReply], None]) -> None:
        boot = self.boot

        def on_reply(reply: StepReply) -> None:
            if boot != self.boot:
                return
            if self.events.now < self.paused_until:
                self.events.hit("instance pauses", self.name)
                self.events.at(self.paused_until - self.events.now, on_reply, reply)
                return
            if isinstance(reply, GuardMismatch):
                self.book.learn(node, reply.guard)
            answer(reply)

        def back(reply: StepReply) -> None:
            self.network.carry(self.name, node, on_reply, reply)

        target = self.nodes[node]
        self.network.carry(self.name, node, target.receive, request, self.name, back)

    def _poll(self, boot: int) -> None:
        if boot != self.boot:
            return

        def seen(node: str) -> Callable[[StepReply], None]:
            return lambda reply: self.book.learn(node, reply.guard) and None if isinstance(reply, NodeState) else None

        for node in self.names:
            self.ask(node, Inspect(), seen(node))
        self.events.at(POLL_INTERVAL, self._poll, boot)

    def operate(
        self, key: str, kind: str, value: str | None, done: Callable[[Operation], None], everywhere: bool = False
    ) -> Operation:
        return Operation(self, key, kind, value, done, everywhere)


def _distribute(answers: tuple[Callable[[StepReply], None], ...], reply: StepReply | tuple[StepReply, ...]) -> None:
    """Pass each batched request's reply to its callback. If the whole call failed, pass the failure to every one."""
    each = reply if isinstance(reply, tuple) else (reply,) * len(answers)
    for answer, one in zip(answers, each, strict=True):
        answer(one)


class Operation:
    """One client request. ``kind`` is read, write or delete.

    ``done`` is called once when the request ends, except for a read whose instance restarted. With ``everywhere``, a
    read covers all voting nodes, as in `holdfast compare --heal`.
    """

    def __init__(
        self,
        instance: Instance,
        key: str,
        kind: str,
        value: str | None,
        done: Callable[[Operation], None],
        everywhere: bool,
    ) -> None:
        self.everywhere = everywhere
        self.instance, self.key, self.kind, self.value, self.done = instance, key, kind, value, done
        self.started = instance.events.now
        self.over = False
        self.attempt = 0
        self.inner: Read | Write
        instance.running[self] = None
        instance.events.at(DEADLINE, self.expire)
        self._begin()

    def _begin(self) -> None:
        instance = self.instance
        self.attempt += 1
        self.version = instance.book.version
        names, self.voters = instance.book.quorum()
        epoch = next(iter(self.voters.values())).region_epoch if self.voters else 0
        self.inner = self._make(names, epoch)
        self._send(self.inner.start())

    def _make(self, names: tuple[str, ...], epoch: int) -> Read | Write:
        instance = self.instance
        if self.kind != "read":
            kind = VALUE if self.kind == "write" else TOMBSTONE
            return Write(names, epoch, instance.writer(), kind, self.value, instance.clock())
        if "one-node reads" in instance.controls:
            return OneNodeRead(names)
        if self.everywhere and len(self.voters) > len(names) // 2 and not unsettled(self.voters):
            return Read(tuple(self.voters), everywhere=True)
        return Read(
            names,
            write_back="no write-back" not in instance.controls,
            ask_members="vouching without asking" not in instance.controls,
            unsettled_epoch=0 if "majority reads after a promotion" in instance.controls else unsettled(self.voters),
        )

    def _send(self, send: Send) -> None:
        inner, voters = self.inner, self.voters
        for node in send.to:
            guard = voters.get(node)
            if guard is not None:
                request = send.request_to(node)
                self.instance.ask(
                    node, GuardedRequest(guard, self.key, request), self._reply_handler(inner, node, send.phase)
                )
                continue
            healing = self.instance.book.healing(node) if isinstance(send.request, Store) else None
            if healing is not None and healing.state == RECOVERING:
                self.instance.ask(node, GuardedRequest(healing, self.key, send.request), lambda _result: None)
            self._deliver(inner, node, send.phase, NotDone("not voting", healing is None))

    def _reply_handler(self, inner: Read | Write, node: str, phase: int) -> Callable[[StepReply], None]:
        def on_reply(outcome: StepReply) -> None:
            reply = NotDone("guard", True) if isinstance(outcome, GuardMismatch) else outcome
            self._deliver(inner, node, phase, reply)

        return on_reply

    def _deliver(self, inner: Read | Write, node: str, phase: int, reply: Reply | NotDone) -> None:
        if self.over or inner is not self.inner:
            return
        following = inner.on_reply(node, phase, reply)
        if following is not None:
            self._send(following)
        elif inner.decision is not None:
            self._decided()

    def _decided(self) -> None:
        verdict = self.inner.decision.verdict
        guards_changed = (
            self.instance.book.version != self.version and self.instance.events.now < self.started + DEADLINE
        )
        if verdict is Verdict.NO_QUORUM and guards_changed and self.attempt == 1:
            self.instance.events.at(2.0, self._retry, self.inner)
        elif verdict is Verdict.UNKNOWN and guards_changed and isinstance(self.inner, Write) and self.attempt < 3:
            self.attempt = 3
            self.instance.events.at(2.0, self._confirm, self.inner)
        else:
            self._end()

    def _retry(self, inner: Read | Write) -> None:
        if not self.over and inner is self.inner:
            self._begin()

    def _confirm(self, inner: Write) -> None:
        if self.over or inner is not self.inner:
            return
        names, self.voters = self.instance.book.quorum()
        same_epoch = any(g.region_epoch == epoch_of(inner.decision.register.tag) for g in self.voters.values())
        send = inner.again(names) if same_epoch else None
        if send is None:
            self._end()
        else:
            self._send(send)

    def expire(self) -> None:
        if not self.over:
            self.inner.on_deadline()
            self._end()

    def _end(self) -> None:
        self.over = True
        self.instance.running.pop(self, None)
        self.done(self)

    def abandon(self) -> None:
        self.over = True
        if self.kind != "read":
            self.inner.on_deadline()
            self.done(self)
