"""Two regions and a witness that run the procedures of region/lease.py under delays, partitions, crashes and drift.

East is active, and never learns of a promotion. West tries to take over at random times, because safety must not depend
on failure detection. Invariant: east acknowledges no request that it executed after west started serving.
"""

from __future__ import annotations

import heapq
import itertools
import random
from collections import Counter
from contextlib import suppress
from dataclasses import dataclass, replace

from holdfast.nodes import switch
from holdfast.nodes.guard import MEMBER, Guard
from holdfast.nodes.status import Status
from holdfast.region import lease
from holdfast.region.lease import Record, SetSwitch, Sleep, Step, Swap
from holdfast.region.serving import RegionRefused

NAMES = ("db_g1", "db_g2", "db_g3")
SECONDS = 70
CONTROLS = (
    "no wait",
    "wait begins at the claim",
    "no claim at the witness",
    "lease counts from the answer",
    "no check before the answer",
    "one replica grants",
    "off in the guards first",
    "detach before the role is saved",
    "witness restored from a snapshot",
    "clock beyond its bound",
    "switch outlives a restore",
    "nodes not checked after the wait",
)
PROMOTE = "promote"


@dataclass
class Node:
    guard: Guard
    failover: str
    role: str = "primary"
    saved_role: str = "primary"
    replication_id: int = 0

    def status(self) -> Status:
        return Status(True, "", self.role, guard=self.guard, failover=self.failover, replication_id=self.replication_id)


class World:
    """One seeded run. Each simulated process is a generator that yields the number of seconds to sleep."""

    def __init__(self, seed: int, control: str = "") -> None:
        self.random, self.control, self.now = random.Random(seed), control, 0.0
        self.seen: Counter[str] = Counter()
        self.problem = ""
        self._queue, self._numbers = [], itertools.count(1)
        self.witness = self.snapshot = Record(lease.ARMED, "east", 2, 1)
        self.east = {n: Node(Guard(MEMBER, "east", n, 1, 1, "0"), "on 2 0") for n in NAMES}
        self.west = {n: replace(node, role="replica", saved_role="replica") for n, node in self.east.items()}
        self.cut: set[tuple[str, str]] = set()
        self.claimed_at = self.opened_at = float("inf")
        #: Hosts whose agent dies permanently after saving its node's new role, but before detaching the replica.
        self.dying = NAMES[1:] if self.random.random() < 0.2 else ()
        self.slow = self.random.choice((0.02, 0.1, 0.3))

    def run(self) -> World:
        rate = 0.5 if self.control == "clock beyond its bound" else lease.LEASE_SEC / lease.WAIT_SEC
        self.start(self.worker(rate), self.faults(), self.active_agent(), *(self.agent(name) for name in NAMES))
        self.start(*(self.operator() for _ in range(self.random.randrange(3))))
        if self.random.random() < 0.4:
            self.start(self.manual_failover())
        self.run_until(lambda: self.now >= SECONDS)
        return self

    def run_until(self, over) -> None:
        while not over() and not self.problem:
            self.now, _, process = heapq.heappop(self._queue)
            with suppress(StopIteration):
                heapq.heappush(self._queue, (self.now + next(process), next(self._numbers), process))

    def start(self, *processes) -> None:
        for process in processes:
            heapq.heappush(self._queue, (self.now, next(self._numbers), process))

    def delay(self) -> float:
        """A random message delay or process pause: usually short, sometimes longer than a lease."""
        return self.random.uniform(0, 10 if self.random.random() < self.slow else 0.05)

    def poll(self, source: str, region: str):
        """Poll the nodes one at a time, so that the result is not a consistent snapshot."""
        found = {}
        for name, node in getattr(self, region).items():
            yield self.delay() / 3
            cut = source != region and (source, name) in self.cut
            found[name] = Status(False, "timeout") if cut else node.status()
        return found

    def worker(self, rate: float):
        """An app worker in east, whose clock runs at ``rate`` times real time."""
        held = lease.Lease()

        def read(grants):
            sent = self.now
            yield self.delay()
            granted = yield from grants()
            yield self.delay()
            if granted:
                held.renew((self.now if self.control == "lease counts from the answer" else sent) * rate)

        def witness():
            yield 0
            record = self.snapshot if self.control == "no claim at the witness" else self.witness
            return ("east", "witness") not in self.cut and record.region == "east"

        def standby():
            peers = yield from self.poll("east", "west")
            if self.control == "one replica grants":
                return any(s.reachable and s.role == "replica" for s in peers.values())
            return lease.replicas_grant(peers)

        def own_switch():
            yield 0
            node = self.east[self.random.choice(NAMES)]
            found = switch.parse(node.failover)
            current = found.incarnation == node.guard.incarnation or self.control == "switch outlives a restore"
            return found.off and current

        def request():
            yield self.delay()
            executed = self.now
            yield self.delay()
            if self.now * rate < held.until or self.control == "no check before the answer":
                self.seen["acknowledged"] += 1
                if executed >= self.opened_at:
                    self.problem = f"west opened at {self.opened_at:.2f}, east acknowledged a request of {executed:.2f}"

        while True:
            self.start(read(witness), read(standby), read(own_switch))
            for _ in range(2):
                if self.now * rate < held.until:
                    self.start(request())
                yield 0.5

    def perform(self, region: str, steps, host: str = ""):
        """Run the procedure ``steps`` with random delays. It may be refused or killed at any step."""
        result = None
        with suppress(RegionRefused, StopIteration):
            while self.random.random() > 0.02:
                step = steps.send(result)
                yield self.delay()
                result = yield from self.step(region, step, host)
                yield self.delay()

    def step(self, region: str, step, host: str):
        linked = (region, "witness") not in self.cut
        match step:
            case Step.POLL_OWN | Step.POLL_PEERS:
                return (yield from self.poll(region, region if step is Step.POLL_OWN else "west"))
            case Step.READ_WITNESS:
                return self.witness if linked else None
            case Swap(old, new):
                held = self.witness
                if not linked or (old.state, old.region, old.term) != (held.state, held.region, held.term):
                    return False
                self.witness = new
                self.seen[new.state] += 1
                self.claimed_at = self.now if new.state == lease.CLAIMED else self.claimed_at
                return self.random.random() > 0.05  # the reply may be lost
            case SetSwitch(guard, off, term):
                node = self.east[guard.node]
                if node.guard != guard or switch.parse(node.failover).term > term:
                    return False
                node.failover = f"{'off' if off else 'on'} {term} {guard.incarnation}"
                return True
            case Step.SAVE_ROLE:
                self.west[host].saved_role = "primary"
            case Step.DETACH:
                self.set_role(host, "primary")
            case Sleep(seconds) if self.control == "wait begins at the claim":
                yield max(0, min(self.claimed_at, self.now) + seconds - self.now)
            case Sleep(seconds):
                yield 0 if self.control == "no wait" else seconds
            case (name, waited) if name == PROMOTE:
                if self.control != "nodes not checked after the wait":
                    lease.check_detached({n: node.status() for n, node in self.west.items()}, waited)
                self.opened_at = min(self.opened_at, self.now)
                self.seen["opened"] += 1
        return None

    def set_role(self, name: str, role: str) -> None:
        if self.west[name].role != role:
            self.west[name].role, self.west[name].replication_id = role, next(self._numbers)

    def detach(self, host: str = ""):
        first, second = list(lease.detach())[:: -1 if self.control == "detach before the role is saved" else 1]
        yield first
        if host in self.dying:
            yield Sleep(SECONDS)
        yield second

    def agent(self, host: str):
        def take_over():
            claim = yield from lease.claim("west", 11, lease.AGENT)
            yield from self.detach(host)
            if waited := (yield from lease.await_expiry(claim)):
                yield PROMOTE, waited

        yield self.random.uniform(0, 1 if self.dying else 25)  # start early if agents will die: they get one attempt
        while True:
            yield from self.perform("west", take_over(), host)
            yield 1

    def active_agent(self):
        def spread():
            own = yield Step.POLL_OWN
            if record := (yield Step.READ_WITNESS):
                for step in lease.spread("east", own, record):
                    self.seen["switch spread"] += yield step

        while True:
            yield from self.perform("east", spread())
            yield 2

    def manual_failover(self):
        """Simulate dr_failover.yml with one node excluded: detach the other replicas, then claim the witness."""

        def promote():
            claim = yield from lease.claim("west", 11, lease.OPERATOR, without=NAMES[:1])
            if waited := (yield from lease.await_expiry(claim, NAMES[:1])):
                yield PROMOTE, waited

        yield self.random.uniform(0, 15)
        for host in NAMES[1:]:
            yield from self.perform("west", self.detach(), host)
        yield from self.perform("west", promote())

    def operator(self):
        def guards_first():
            own = yield Step.POLL_OWN
            for guard in lease.voters(own, "east"):
                yield SetSwitch(guard, True, lease.switch(own).term)
            yield from lease.disarm("east", False)

        while True:
            yield self.random.uniform(0, 20)
            off = guards_first() if self.control == "off in the guards first" else lease.disarm("east", False)
            yield from self.perform("east", off)
            yield from self.perform("east", lease.arm("east"))

    def faults(self):
        links = [("east", "witness"), ("west", "witness"), *itertools.product(("east", "replication"), NAMES)]
        while True:
            yield self.random.uniform(0, 2)
            name, chance = self.random.choice(NAMES), self.random.random()
            for other, node in self.west.items():
                if node.role == "replica" and ("replication", other) not in self.cut:
                    node.guard, node.failover = self.east[other].guard, self.east[other].failover
            if chance < 0.25:
                self.cut ^= {self.random.choice(links)}
            elif chance < 0.4:
                self.cut = set()
            elif chance < 0.7:
                self.seen["node restart"] += 1
                self.set_role(name, self.west[name].saved_role)
            elif chance < 0.73:
                self.seen["node restore"] += 1  # from a backup taken while automatic failover was off
                node = self.east[name]
                node.guard, node.failover = replace(node.guard, incarnation=str(next(self._numbers))), "off 1 0"
            elif chance < 0.745:
                self.seen["witness wiped"] += 1
                self.witness = self.snapshot if self.control == "witness restored from a snapshot" else Record()
            elif chance < 0.77 and self.opened_at > self.now:
                self.seen["dr_follow"] += 1
                for other, node in self.west.items():
                    node.saved_role = "replica"
                    self.set_role(other, "replica")
