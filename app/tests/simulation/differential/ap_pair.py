"""ApNode against the AP scripts."""

from __future__ import annotations

from collections import Counter
from dataclasses import replace

from holdfast.ap.collect import Marks
from holdfast.ap.positions import Position
from holdfast.nodes import scripts
from holdfast.nodes.guard import MEMBER, RECOVERING, Guard
from holdfast.versions import ZERO, Version

from app.tests.simulation.ap_node import DRIFT_MS, MAX_COUNTER, MAX_REPLACED, ApNode, Entry, Refused
from app.tests.simulation.differential.pair import KEYS, Pair
from app.tests.simulation.differential.redis_ap_node import RedisApNode, entry
from app.tests.simulation.events import Events

ORIGINS = ("b", "c")


class ApPair(Pair):
    def start(self):
        self.model = ApNode("a", Events(0))
        self.model.clock = lambda: self.server.now_ms
        self.memory = self.model.memory
        self.real = RedisApNode(self.server, Guard(MEMBER, "east", "a", 1, 1, self.memory.incarnation))
        self.server.set_guard(self.real.guard)

    def commands(self):
        writes = {self.write: 8, self.apply: 8, self.restamp: 2, self.unpark: 2, self.trim: 2, self.digest: 1}
        collection = {self.raise_mark: 2, self.drop: 3, self.take_tombstones: 1, self.purge: 1.5, self.settle: 1}
        faults = {self.step_clock: 4, self.change_guard: 2 if self.memory.state == MEMBER else 8}
        return writes | collection | faults | {self.read_keys: 2, self.scan: 2}

    def states(self, dump):
        model, state = self.memory, dump[scripts.AP_STATE]
        held = {key[3:]: fields for key, fields in dump.items() if key.startswith("ap:")}
        values = [entry(key, f["ver"], f["k"], f["v"]) for key, f in held.items() if "ver" in f]
        outbox = [
            entry(f["key"], f["ver"], f["k"], f["v"], f.get("rep", ""), int(stream_id.removesuffix("-0")))
            for stream_id, f in dump[scripts.OUTBOX]
        ]
        parked = [
            entry(*reversed(name.split("|")), kind, value, replaces)
            for name, (kind, value, _prev, replaces) in dump[scripts.PARKED].items()
        ]
        return {
            "values": (model.values, {e.key: (e.version, e.value) for e in values}),
            "replaced versions": (model.replaced, {k: set(f["rep"].split()) for k, f in held.items() if "rep" in f}),
            "outbox": (model.outbox, outbox),
            "parked entries": (model.parked, {(e.version, e.key): (e.value, e.replaces) for e in parked}),
            "HLC": (Version(0, *model.hlc, "").hlc, state.get("hlc", ZERO)),
            "sequence": (model.sequence, int(state.get("seq", 0))),
            "marks": (model.marks, Marks(int(state.get("mark", 0)), int(state.get("done", 0)), state.get("floor", ""))),
            "positions": (model.peers, dump[scripts.PEERS]),
            "digest cycles": (set(model.digests), set(map(int, dump[scripts.DIGESTS]))),
        }

    def both(self, method, *args):
        """Call a method on the model and on Redis. Return each one's result, or its reason for refusing."""
        self.log(method, *args)
        results = []
        for node in (self.model, self.real):
            try:
                results.append(getattr(node, method)(*args))
            except Refused as refused:
                results.append(str(refused))
        return results

    def check(self, method, *args):
        self.compare(*self.both(method, *args))

    # Arguments

    def incarnation(self):
        return self.mostly(self.memory.incarnation, "other")

    def time(self):
        return self.server.now_ms + self.pick(-DRIFT_MS, -1, 0, 1, DRIFT_MS, DRIFT_MS + 1, 2 * DRIFT_MS)

    def version(self, key=""):
        """A new version, or one that the key has stored, parked or replaced, or the next that this node would mint."""
        memory, epoch = self.memory, self.model.epoch
        counter = self.mostly(self.pick(0, 1, 2), MAX_COUNTER)
        new = Version(self.mostly(epoch, 1, 1, 2), self.time(), counter, self.pick("a", *ORIGINS))
        upcoming = Version(epoch, memory.hlc[0], min(memory.hlc[1] + 1, MAX_COUNTER), "a")
        parked = self.pick(new, *(version for version, of in memory.parked if of == key))
        replaced = self.pick(new, *sorted(memory.replaced.get(key, ())))
        return str(self.pick(new, new, upcoming, parked, replaced, self.held(key) or new))

    def held(self, key):
        return self.memory.values.get(key, ("",))[0]

    def value(self):
        return self.pick(None, self.pick("", "one", "two"), f"{self.server.now_ms + self.pick(1, DRIFT_MS)}@expiring")

    def entries(self, least):
        keys = self.random.choices(KEYS, k=self.random.randint(least, 3))
        return [Entry(0, key, self.version(key), self.value(), self.replaces(key)) for key in keys]

    def replaces(self, key):
        if self.random.random() < 0.005:
            return frozenset(str(Version(1, self.server.now_ms, counter, "c")) for counter in range(MAX_REPLACED))
        return frozenset(self.version(key) for _ in range(self.pick(0, 0, 0, 1, 2)))

    def rows(self):
        return tuple((key, self.pick(self.held(key), "") or self.version(key)) for key in self.some())

    def mark(self):
        return max(1, self.memory.marks.mark + self.pick(-1, 0, 0, 1, 5))

    def position(self):
        return str(Position("theirs", self.random.randrange(9), self.pick(None, self.server.now_ms)))

    # Commands

    def step_clock(self):
        self.server.now_ms += self.pick(-DRIFT_MS, -1, 1, 1, DRIFT_MS, DRIFT_MS, 2 * DRIFT_MS)

    def change_guard(self):
        self.memory.state, self.model.epoch = self.pick(MEMBER, MEMBER, RECOVERING), self.mostly(self.model.epoch, 2)
        self.real.guard = replace(self.real.guard, state=self.memory.state, region_epoch=self.model.epoch)
        self.log(self.real.guard)
        self.server.set_guard(self.real.guard)

    def write(self):
        floor = self.pick((0, 0), (self.time(), self.pick(0, 3)))
        latest = self.mostly(None, self.server.now_ms - 1, self.server.now_ms)
        self.check("write", self.pick(*KEYS), self.value(), floor, latest)

    def apply(self):
        origin, mark = self.pick(*ORIGINS), self.mostly(self.memory.marks.mark, self.mark())
        expected = self.pick("*", self.mostly(self.memory.peers.get(origin, ""), "", self.position()))
        self.check("apply", self.incarnation(), origin, expected, self.position(), self.entries(0), mark)

    def restamp(self):
        model, real = self.both("restamp", self.incarnation(), self.entries(1), False)
        if isinstance(model, list):
            model = list({sequence: new for _key, _old, new, sequence in model}.values())
        self.compare(model, real)

    def unpark(self):
        self.check("unpark")

    def trim(self):
        self.check("trim", max(0, self.memory.sequence - self.random.randrange(8)))

    def digest(self):
        self.check("digest", self.incarnation(), self.pick(1, 2, 9, 10), self.time(), self.time())

    def raise_mark(self):
        self.check("raise_mark", self.incarnation(), self.mark(), self.mostly(self.version(), ""))

    def drop(self):
        self.check("drop", self.incarnation(), self.mark(), self.rows())

    def take_tombstones(self):
        self.check("take_tombstones", self.incarnation(), self.mark(), self.rows())

    def purge(self):
        self.check("purge", self.incarnation(), self.version(self.pick(*KEYS)), self.position(), self.some(ORIGINS, 0))

    def settle(self):
        self.check("settle", self.incarnation(), Marks(self.mark(), self.mark(), self.mostly(self.version(), "")))

    def read_keys(self):
        self.check("read", self.pick(*KEYS))
        self.check("lookup", self.some())
        self.check("ranks", self.some())
        self.check("inspect", self.incarnation(), self.some(least=0))
        self.check("status")
        # The model's pull includes the replicator's own check that the origin is a member. A repair skips that check.
        reader = self.pick(*ORIGINS) if self.memory.state == MEMBER else "repair"
        self.check("pull", max(0, self.memory.sequence - self.random.randrange(8)), reader)
        self.compare(self.memory.marks, self.real.marks(), "marks")

    def scan(self):
        model, real = self.both("scan")
        self.compare(Counter(model[3]), Counter(real))
        self.compare(*map(Counter, self.both("future")))
        self.compare(*map(sorted, self.both("digest_rows", self.time(), self.time())))
        self.compare(*map(sorted, self.both("old_tombstones", self.pick(0, 1, DRIFT_MS))))
