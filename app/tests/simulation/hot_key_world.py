"""Clients contend for one key in a default deployment: three zones, each with a node and two workers.

The real ``CpService`` runs on greenlets, with simulated nodes and a simulated clock in seconds. CPU time is ignored.
"""

from __future__ import annotations

import queue
from collections import Counter, deque
from contextlib import ExitStack, suppress
from functools import partial
from types import SimpleNamespace
from unittest import mock

from greenlet import getcurrent, greenlet

from holdfast.cp import queues, service
from holdfast.cp.contract import Condition, GuardedRequest, Prepare, Query
from holdfast.errors import NoQuorum, NotFound, OutcomeUnknown, PreconditionFailed
from holdfast.nodes.guard import MEMBER, Guard
from holdfast.nodes.guard_book import GuardBook

from app.tests.simulation.events import Events
from app.tests.simulation.nodes import SimNode

NAMES, KEY = ("a", "b", "c"), "hot"
LOCAL_SEC, FSYNC_SEC = 0.0004, 0.001


class Mailbox:
    """``queue.SimpleQueue`` in simulated time, for one consumer."""

    def __init__(self, events: Events) -> None:
        self.events, self.items, self.waiter = events, deque(), None

    def put(self, item) -> None:
        self.items.append(item)
        self.events.at(0, self._wake, self.waiter)

    def get(self, timeout=None):
        if not self.items:
            self.waiter = [getcurrent()]
            if timeout is not None:
                self.events.at(timeout, self._wake, self.waiter)
            getcurrent().parent.switch()
        if not self.items:
            raise queue.Empty
        return self.items.popleft()

    def _wake(self, waiter) -> None:
        if waiter:
            waiter.pop().switch()


class HotKeyWorld:
    def __init__(self, round_trip: float, seed: int = 0, workers: int = 6) -> None:
        self.events, self.round_trip, book = Events(seed), round_trip, GuardBook("east", NAMES)
        self.random = self.events.random
        self.nodes = {n: SimNode(n, Guard(MEMBER, "east", n, 1, 1, ""), self.events, frozenset()) for n in NAMES}
        for name, node in self.nodes.items():
            book.learn(name, node.guard)
        pool = partial(SimpleNamespace, guards=book, nearly_full=(), answering=lambda _name: True, short_of_memory=list)
        with mock.patch.object(service.secrets, "token_hex", lambda size: self.random.randbytes(size).hex()):
            self.workers = [service.CpService(pool(zone=NAMES[n % 3]), timeout_sec=1.0) for n in range(workers)]
        self.counts, self.read_seconds = Counter(), []

    def run(self, *clients) -> list:
        """Run the functions ``clients`` concurrently, and return each one's result or exception."""
        events, results = self.events, {}
        clock = SimpleNamespace(monotonic=lambda: events.now, time_ns=lambda: int(events.now * 1e9), sleep=self.sleep)
        replacements = {
            "time": clock,
            "random": self.random,
            "queue": SimpleNamespace(SimpleQueue=partial(Mailbox, events), Empty=queue.Empty),
            "RedisRegisters": lambda pool, *_: SimpleNamespace(send=partial(self._send, pool.zone)),
        }

        def client(number: int) -> None:
            try:
                results[number] = clients[number]()
            except Exception as error:
                results[number] = error

        with ExitStack() as patches:
            for module in (service, queues):
                patches.enter_context(mock.patch.dict(vars(module), replacements))
            for number in range(len(clients)):
                events.at(0, greenlet(client).switch, number)
            events.run(events.now + 1000)
        return [results[number] for number in range(len(clients))]

    def sleep(self, seconds: float) -> None:
        with suppress(queue.Empty):
            Mailbox(self.events).get(seconds)

    def execute(self, name, key, request):
        return self.nodes[name].execute(GuardedRequest(self.nodes[name].guard, key, request), "")

    def _send(self, zone, to, request, receiver, phase) -> None:
        def done(name, reply) -> None:
            if receiver.wants(phase):
                receiver.receive(name, phase, reply)

        for name in to:
            self._carry(zone, name, receiver.key, request, partial(done, name))

    def _carry(self, zone, name, key, request, done) -> None:
        def one_way() -> float:
            return (name != zone) * self.round_trip / 2 + self.random.expovariate(2 / LOCAL_SEC)

        def arrive() -> None:
            disk = 0 if isinstance(request, Query) else FSYNC_SEC
            self.events.at(disk + one_way(), done, self.execute(name, key, request))

        self.counts["ballots"] += name == zone and isinstance(request, Prepare)
        self.events.at(one_way(), arrive)

    def contend(self, work, clients: int, seconds: float) -> HotKeyWorld:
        """Run ``clients`` clients that repeat ``work`` for ``seconds``, plus one that measures read latency."""
        self.run(lambda: self.workers[0].write(KEY, b"0") if work is not lock else None)
        self.until = self.events.now + seconds

        def client(zone: int) -> None:
            conflicts = 0
            self.sleep(self.random.uniform(0, 4 * self.round_trip))
            while self.events.now < self.until:
                try:
                    work(partial(self._request, zone))
                    self.counts["done"] += 1
                    conflicts = 0
                except (PreconditionFailed, NoQuorum, OutcomeUnknown):
                    conflicts += 1
                    self.sleep(self.random.uniform(0.005, 0.01) * 2 ** min(conflicts, 5))  # back off like the client

        def reader() -> None:
            while (started := self.events.now) < self.until:
                with suppress(NoQuorum, NotFound):
                    self._request(1, "read")
                self.read_seconds.append(self.events.now - started)
                self.sleep(self.random.uniform(0, self.round_trip))

        errors = self.run(reader, *(partial(client, number % 3) for number in range(clients)))
        assert not any(errors), errors
        return self

    def _request(self, zone: int, method: str, *arguments, **options):
        self.counts["requests"] += 1
        self.sleep(LOCAL_SEC)
        try:
            return getattr(self.random.choice(self.workers[zone::3]), method)(KEY, *arguments, **options)
        except (NoQuorum, OutcomeUnknown):
            self.counts["5xx"] += 1
            raise

    @property
    def read_p99(self) -> float:
        return sorted(self.read_seconds)[len(self.read_seconds) * 99 // 100]


def counter(request) -> None:
    old = request("read")
    request("write", b"%d" % (int(old.value) + 1), condition=Condition(True, old.version))


def lock(request) -> None:
    acquired = request("write", b"mine", condition=Condition(False))
    renewed = request("write", b"mine", condition=Condition(True, acquired.version))
    request("delete", Condition(True, renewed.version))


def overwrite(request) -> None:
    """Write with ``If-Match: *``. The condition always holds, so every request needs a ballot, not just a read."""
    request("write", b"0", condition=Condition(True))
