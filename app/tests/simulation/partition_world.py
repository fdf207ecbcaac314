"""Extends lease_world.py with failure detection (region/detection.py), short delays and one-way partitions.

Links are directional: cutting one blocks only the connections that its source opens. The set of cut links changes once
and then stays fixed. In addition to safety, each run checks:

- liveness: one region serves DEADLINE_SEC after that change, unless east is fenced or runs an older release;
- accuracy: west never takes over if it can see that east is fenced, and never acts on a "no lease" report while a
  worker in east still holds its lease.
"""

from __future__ import annotations

from contextlib import suppress
from dataclasses import replace
from types import SimpleNamespace

from holdfast.nodes.guard import FENCED
from holdfast.nodes.status import Status
from holdfast.region import auto, detection, lease, status_json
from holdfast.region.serving import RegionRefused
from holdfast.settings import LEASED, TOMBSTONE_GRACE_SEC

from app.tests.simulation.lease_world import NAMES, PROMOTE, World

DETECTION_SEC, DEADLINE_SEC, RPO_SEC = 6, 27, 300
WEST = SimpleNamespace(region="west", tombstone_grace_sec=TOMBSTONE_GRACE_SEC, changing=())
#: For each negative control: (the check that must fail, a seed to try first).
CONTROLS = {
    "no report": ("liveness", 2),
    "report read from replicas only": ("liveness", 32),
    "report read from primaries only": ("liveness", 2),
    "unconfirmed nodes are a quorum": ("liveness", 66),
    "lease holders leave the report": ("accuracy", 5),
    "stale report counts": ("accuracy", 581),
    "older workers ignored": ("accuracy", 12),
    "fence read from replicas only": ("accuracy", 23),
}
DOWN = Status(False, "timeout")


class PartitionWorld(World):
    """One seeded run. ``primaries`` and ``replicas`` hold each node's state. A zone has the same name as its node."""

    def __init__(self, seed: int, control: str = "") -> None:
        super().__init__(seed, control)
        self.slow, self.beat, self.fenced, self.paused = 0, 0, False, False
        self.primaries = {n: replace(node.status(), run_id="1", confirmed="1") for n, node in self.east.items()}
        self.replicas = dict(self.primaries)
        self.leases = {zone: lease.Lease() for zone in NAMES}
        self.leased_since = dict.fromkeys(NAMES, 0.0)
        self.older = self.random.sample(NAMES, self.random.choice((0, 0, 0, 1, 2, 3)))
        #: When each replica, and the witness, was last polled by a worker that runs an older release.
        self.polled: dict[str, float] = {}

    def run(self) -> PartitionWorld:
        self.start(self.faults(), *(process(n) for process in (self.zone, self.agent) for n in NAMES))
        self.run_until(lambda: self.seen["over"])
        return self

    def clock_ms(self) -> int:
        return 10**12 + int(self.now * 1000)

    def voters(self) -> list[str]:
        return [] if self.fenced else [n for n, node in self.primaries.items() if node.is_confirmed]

    def change(self, name: str, **fields) -> None:
        self.primaries[name] = replace(self.primaries[name], **fields)

    def zone(self, zone: str):
        """Simulate one zone of east: its app worker, replicator and agent."""
        yield self.random.random()
        while True:
            reached = [target for target in (*NAMES, "witness") if (zone, target) not in self.cut]
            standby = lease.replicas_grant({n: self.west[n].status() if n in reached else DOWN for n in NAMES})
            witness = "witness" in reached and self.witness.region == "east"
            if self.now >= self.leases[zone].until:
                self.leased_since[zone] = self.now
            if standby or witness:
                self.leases[zone].renew(self.now)
            if standby:
                for name in NAMES:
                    self.change(name, confirmed=self.primaries[name].run_id)
            self.beat += witness and bool(self.voters())
            if zone in self.older:
                self.polled |= dict.fromkeys(reached, self.now)
            held = self.now < self.leases[zone].until
            if held and self.now >= self.opened_at:
                self.problem = f"safety: {zone} has a lease at {self.now:.1f}"
            for name in self.voters():
                self.change(name, heartbeat_ms=self.clock_ms())
                if zone not in self.older:
                    self.report(name, held)
            self.replicate()
            yield 1

    def report(self, name: str, held: bool) -> None:
        """Update or clear the node's "no lease" report, as region_lease_report.lua does."""
        now = self.clock_ms()
        first, last = self.primaries[name].no_lease or (now, now)
        if held and self.control != "lease holders leave the report":
            self.change(name, no_lease=None)
        elif not held and self.control != "no report":
            self.change(name, no_lease=(first if 0 <= now - last <= detection.REPORT_GAP_MS else now, now))

    def replicate(self) -> None:
        for name, node in self.west.items():
            if node.role == "replica" and ("replication", name) not in self.cut:
                self.replicas[name] = self.primaries[name]

    def read(self, node: Status, role: str) -> Status:
        node = replace(node, role=role, clock_ms=self.clock_ms())
        match self.control, role:
            case ("report read from replicas only", "primary"):
                return replace(node, no_lease=self.replicas[node.guard.node].no_lease)
            case ("report read from primaries only", "replica") if node.no_lease:
                return replace(node, no_lease=(0, 0))
            case ("stale report counts", _) if node.no_lease:
                return replace(node, clock_ms=node.no_lease[1])
            case ("unconfirmed nodes are a quorum", _):
                return replace(node, confirmed=node.run_id)
        return node

    def clients(self, server: str, command: str) -> list[dict[str, str]]:
        if server not in self.polled or self.control == "older workers ignored":
            return []
        return [{"name": LEASED, "cmd": command, "idle": str(int(self.now - self.polled[server]))}]

    def detect(self, detector: detection.Detector) -> detection.Loss | None:
        """Run one round of a standby agent's failure detection. Return the failure if it justifies a takeover."""
        own = {n: self.read(node, "replica") for n, node in self.replicas.items()}
        detector.observe(own, self.beat, 1)
        if self.paused or not detector.suspicious:
            return None
        peers = {n: DOWN if ("west", n) in self.cut else self.read(s, "primary") for n, s in self.primaries.items()}
        if not (loss := detector.loss(own, peers)):
            return None
        clients = self.clients("witness", "hget"), [self.clients(n, "hmget") for n in NAMES]
        if loss.cause == detection.NO_LEASE and detection.unreported_lease(*clients):
            return None
        if self.control == "fence read from replicas only":
            peers = dict.fromkeys(NAMES, DOWN)
        return None if auto.plan(status_json.document(WEST, own, peers), "east", RPO_SEC)["refusals"] else loss

    def agent(self, host: str):
        def take_over():
            claim = yield from lease.claim("west", 11, lease.AGENT)
            yield from lease.detach()
            if waited := (yield from lease.await_expiry(claim)):
                yield PROMOTE, waited

        detector = detection.Detector("east", DETECTION_SEC)
        yield self.random.random()
        while self.witness.state != lease.CLAIMED:
            if loss := self.detect(detector):
                self.check_accuracy(loss)
                break
            yield 1
        while True:
            steps, result = take_over(), None
            with suppress(RegionRefused, StopIteration):
                while True:
                    result = yield from self.step("west", steps.send(result), host)
            yield 0.2

    def check_accuracy(self, loss: detection.Loss) -> None:
        self.seen[loss.cause] += 1
        since = self.now - detection.REPORT_GAP_MS / 1000
        leased = [z for z in NAMES if self.leased_since[z] < since and self.now < self.leases[z].until]
        if loss.cause == detection.NO_LEASE and leased:
            self.problem = f"accuracy: west claims at {self.now:.1f}, while {leased} have a lease"
        if self.fenced and any((link, n) not in self.cut for link in ("west", "replication") for n in NAMES):
            self.problem = f"accuracy: west replaces a fenced region at {self.now:.1f}"

    def partition(self) -> set[tuple[str, str]]:
        """Choose random links to cut: none, some or all of each kind."""
        outbound = [(z, "witness") for z in NAMES], [(z, n) for z in NAMES for n in NAMES]
        inbound = [("replication", n) for n in NAMES], [("west", n) for n in NAMES]
        shares = [(links, self.random.choice((0, 0.6, 1, 1, 1))) for links in outbound]
        shares += [(links, self.random.choice((0, 0, 0.5, 1))) for links in inbound]
        return {link for links, share in shares for link in links if self.random.random() < share}

    def faults(self):
        yield 2
        self.cut, self.paused = self.partition(), self.random.random() < 0.5  # a runbook's lock pauses detection
        yield self.random.uniform(0, 20)
        self.cut, chance = self.partition(), self.random.random()
        self.fenced = chance < 0.15
        for name, node in self.primaries.items():
            if self.fenced:
                self.change(name, guard=replace(node.guard, state=FENCED, region_epoch=2))
            elif chance < 0.3:
                self.change(name, run_id="2")
        self.seen["fenced" if self.fenced else "nodes restarted" if chance < 0.3 else "partition only"] += 1
        self.replicate()
        pause = self.random.uniform(0, 8)
        yield pause
        self.paused = False
        yield DEADLINE_SEC - pause
        east_serves = bool(self.voters()) and any(self.now < held.until for held in self.leases.values())
        self.seen["east serves"] += east_serves
        if not (east_serves or self.opened_at <= self.now or self.fenced or self.older):
            self.problem = f"liveness: no region serves with {sorted(self.cut)} cut"
        self.seen["over"] += 1
