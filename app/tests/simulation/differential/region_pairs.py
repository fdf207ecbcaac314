"""The small script models in the switchover, lease, partition and expiry worlds, against their scripts."""

from __future__ import annotations

from dataclasses import asdict, replace
from types import SimpleNamespace

from holdfast.cp.contract import Register
from holdfast.kinds import Kind
from holdfast.nodes import scripts
from holdfast.nodes.guard import FENCED, MEMBER
from holdfast.nodes.links import drive
from holdfast.nodes.poll import RegionNodes
from holdfast.region import lease
from holdfast.region.detection import REPORT_GAP_MS
from holdfast.region.switchover import CANCELLED, COMMITTED, OFFERED, Move, Vote, record
from holdfast.region.witness import Witness
from holdfast.versions import TOMBSTONE, VALUE, Tag, Version, sealed

from app.tests.simulation import switchover_world
from app.tests.simulation.ap_node import kind
from app.tests.simulation.differential.pair import KEYS, Pair
from app.tests.simulation.differential.redis_ap_node import UNLIMITED, RedisApNode
from app.tests.simulation.differential.server import Server, guard_in, text_rows
from app.tests.simulation.events import Events
from app.tests.simulation.expiry_region import Region
from app.tests.simulation.partition_world import PartitionWorld

NODE = "db_g1"


class Links(dict[str, Server]):
    """Stands in for nodes/links.py, so that the service's own code encodes the calls."""

    def run(self, calls, _seconds):
        return [self[node].call(*call) for node, *call in calls]


def region_nodes(server: Server) -> RegionNodes:
    nodes = RegionNodes({}, SimpleNamespace(username=""), 0)
    nodes.names, nodes._links = (NODE,), Links({NODE: server})
    return nodes


class SwitchoverPair(Pair):
    length = 30

    def start(self):
        self.world, self.real = switchover_world.World(0, self.control), region_nodes(self.server)
        self.server.set_guard(self.world.old[NODE].guard)

    def commands(self):
        return {self.move: 1, self.vote: 1}

    def states(self, dump):
        node, fields = self.world.old[NODE], dump[scripts.GUARD]
        names = ("switchover", "fenced_from", "fenced_epoch")
        states = {name: (str(getattr(node, name) or ""), fields.get(name, "")) for name in names}
        return states | {"guard": (node.guard, guard_in(dump))}

    def guard(self):
        return replace(self.world.old[NODE].guard, state=self.pick(MEMBER, FENCED), region_epoch=self.pick(2, 3))

    def move(self):
        node = self.world.old[NODE]
        seen, new = self.mostly(node.guard, self.guard()), self.guard()
        offer = self.pick("", record(new.region_epoch, OFFERED))
        self.log("move", seen, new, offer)
        self.world.execute(Move({NODE: replace(node, guard=seen)}, {NODE: new}, offer), NODE)
        self.real.move(NODE, self.server.run_id, seen, new, False, "", offer=offer)

    def vote(self):
        step = Vote(self.pick(2, 3), self.pick(COMMITTED, COMMITTED, CANCELLED))
        self.log(step)
        self.world.execute(step, NODE)
        self.real.vote(step.epoch, step.value)


class LeasePair(Pair):
    length = 30

    def start(self):
        self.world, self.real = PartitionWorld(0, self.control), region_nodes(self.server)
        self.world.random.random = lambda: 1  # lose no replies
        self.world.clock_ms = lambda: self.server.now_ms
        self.node = self.world.east[NODE]
        self.witness = Witness(SimpleNamespace(witness=None, redis=None), 0)
        self.witness.links = Links(witness=self.server)
        self.witness.swap(lease.Record(), self.world.witness)
        self.server.set_guard(self.node.guard)
        self.server.client.hset(scripts.GUARD, "failover", self.node.failover)

    def commands(self):
        return {self.swap: 1, self.set_switch: 1, self.report: 1}

    def states(self, dump):
        fields, period = dump[scripts.GUARD], self.world.primaries[NODE].no_lease or ()
        return {
            "witness": (
                {name: str(value) for name, value in asdict(self.world.witness).items()},
                dump[scripts.WITNESS],
            ),
            "switch": (self.node.failover, fields["failover"]),
            "report": (" ".join(map(str, period)), fields.get("no_lease", "")),
        }

    def on_model(self, step):
        self.log(step)
        return drive(self.world.step("east", step, ""), lambda _delay: None)

    def record(self):
        state, region = self.pick(lease.ARMED, lease.CLAIMED), self.pick("east", "west")
        return lease.Record(state, region, self.pick(2, 3), self.pick(1, 2), "author", "note")

    def swap(self):
        old, new = self.pick(self.world.witness, self.record()), self.record()
        self.compare(self.on_model(lease.Swap(old, new)), self.witness.swap(old, new))

    def set_switch(self):
        guard = self.mostly(self.node.guard, replace(self.node.guard, incarnation="other"))
        args = guard, self.pick(False, True), self.pick(1, 2, 9, 10)
        self.compare(self.on_model(lease.SetSwitch(*args)), self.real.set_switch(*args))

    def report(self):
        self.server.now_ms += self.pick(-1, 0, 1, REPORT_GAP_MS, REPORT_GAP_MS + 1)
        held = self.mostly(False, True)
        self.log("report", held)
        self.world.report(NODE, held)
        args = [*self.node.guard.expectation(), int(held), REPORT_GAP_MS]
        self.server.call(scripts.REGION_LEASE_REPORT, [scripts.GUARD], args)


class ExpiryPair(Pair):
    """Compares the keys chosen for early collection. As in the expiry world, none is deleted or outlives its grace."""

    length = 20

    def start(self):
        self.region = Region("east", 1, Events(0), frozenset({self.control}))
        self.region.events.now = self.grace_ms = self.server.now_ms
        self.guard = self.region.cp["a"].guard
        self.server.set_guard(self.guard)

    def commands(self):
        return {self.store_cp: 1, self.store_ap: 1, self.scan: 1}

    def states(self, dump):
        return {}

    def time(self):
        return self.server.now_ms + self.pick(-1, 0, 1)

    def store_cp(self):
        key, writer = self.pick(*KEYS), "0" * 28
        tag = str(Tag(1, self.time(), self.pick(writer, sealed(writer))))
        tombstone = Kind(TOMBSTONE, None, (str(Tag(1, 1, writer)),))
        stored = str(self.mostly(self.pick(Kind(VALUE, self.time()), tombstone), VALUE))
        self.log("store", key, tag, stored)
        self.region.cp["a"].registers[key] = Register(tag, stored, None)
        self.server.client.hset(scripts.cp_key(key), mapping={"t": tag, "k": stored})

    def store_ap(self):
        key, version = self.pick(*KEYS), str(Version(1, self.time(), 0, "a"))
        value = self.mostly(f"{self.time()}@expiring", "lasting")
        self.log("store", key, version, value)
        self.region.ap["a"].memory.values[key] = (version, value)
        self.server.client.hset(scripts.ap_key(key), mapping={"ver": version, "k": kind(value)})

    def scan(self):
        horizon_ms, horizon_hlc = self.time(), Version(1, self.time(), 0, "a").hlc
        self.log("scan", horizon_ms, horizon_hlc)
        args = [*self.guard.expectation(), 0, UNLIMITED, self.grace_ms, horizon_ms]
        reply = self.server.call(scripts.CP_COLLECT_SCAN, [scripts.GUARD, scripts.CP_STATE], args).value
        for model, real in zip(self.region.scan_cp("a", horizon_ms), reply[4:6], strict=True):
            self.compare(sorted(model), sorted(text_rows(real, 2)))
        real = RedisApNode(self.server, self.guard).old_tombstones(self.grace_ms, horizon_hlc)
        self.compare(sorted(self.region.scan_ap("a", horizon_hlc)), sorted(real))
