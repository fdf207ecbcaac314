"""DiskNode, and so SimNode, against the CP, repair and verification scripts.

Requests are encoded, and replies parsed, by the service's own code.
"""

from __future__ import annotations

import hashlib
from dataclasses import replace
from types import SimpleNamespace

from holdfast.cp import collect, collector
from holdfast.cp.contract import Floored, GuardedRequest, GuardMismatch, NotDone, Prepare, Query, Range, Register, Store
from holdfast.cp.damage import screened, tag_limit
from holdfast.cp.registers import EMPTY
from holdfast.cp.storage import RedisRegisters
from holdfast.kinds import Kind, is_value, parse
from holdfast.nodes import joins, scripts
from holdfast.nodes.group import Grouper
from holdfast.nodes.guard import MEMBER, PROMOTED, RECOVERING, VOTING, Guard
from holdfast.nodes.pool import interpret
from holdfast.repair import driver, plan
from holdfast.repair import verify_steps as verify
from holdfast.versions import TOMBSTONE, VALUE, Tag

from app.tests.simulation.differential.pair import KEYS, Pair
from app.tests.simulation.differential.server import guard_in
from app.tests.simulation.disk_node import DiskNode
from app.tests.simulation.events import Events
from app.tests.simulation.nodes import PAGE_KEYS, Group

FIRST = Guard(MEMBER, "east", "a", 1, 1, "first")


class Model(DiskNode):
    @property
    def run_id(self) -> str:
        return str(self._boot)  # the scripts expect hexadecimal digits


class CpPair(Pair):
    def start(self):
        events = Events(0)
        events.random.randint = max  # the model shortens pages at random, to imitate large values
        self.model = Model("a", None, events, frozenset({self.control}))
        self.model.clock = lambda: self.server.now_ms
        self.counter = 1

    def commands(self):
        if self.model.guard is None:
            return {self.inspect: 1, self.swap_guard: 2, self.single: 1, self.erase: 1}
        requests = {self.query: 4, self.store: 6, self.prepare: 3, self.prepare_if: 4, self.listing: 2, self.single: 2}
        collection = {self.lock: 2, self.hold: 2, self.drop: 5, self.resend_tombstone: 2}
        repair = {self.inspect: 1, self.swap_guard: 3, self.merge: 2, self.promise: 1, self.floor: 1, self.drop_keys: 1}
        reads = (self.page, self.older, self.fetch, self.list_keys, self.find_missing, self.read_entries)
        verification = {self.mark: 2, self.overwrite: 3, self.reset_floor: 2, self.report: 1, self.repair_index: 1}
        faults = {self.tick: 2, self.restart: 1, self.lose_guard: 0.5}
        return requests | collection | repair | dict.fromkeys(reads, 1.5) | verification | faults

    def states(self, dump):
        model, state, guard = self.model, dump[scripts.CP_STATE], dump[scripts.GUARD]
        held = {key[3:]: fields for key, fields in dump.items() if key.startswith("cp:")}
        return {
            "guard": (model.guard, guard_in(dump)),
            "registers": (model.registers, {k: _register(f["t"], f["k"], f["v"]) for k, f in held.items() if "t" in f}),
            "promises": (model.promises, {k: f["p"] for k, f in held.items() if "p" in f}),
            "index": (sorted({*model.registers, *model.promises}), list(dump["holdfast:index:cp"])),
            "collection": (model.collection, (state.get("floor", ""), state.get("batch", ""), "locked" in state)),
            "verified run id": (model.guard and model.verified, guard.get("verified")),
            "join epochs": (
                model.guard.joined if model.guard else (),
                joins.decode(guard.get("joined", ""), guard.get("incarnation", "")),
            ),
            "floor when accepted": (model.accepted_floor, guard.get("accepted")),
            "damage report": (model.reported, "damaged" in guard),
        }

    # Arguments

    def guard(self):
        held = self.model.guard or FIRST
        wrong = {"region": "west", "node": "b", "region_epoch": 9, "membership_epoch": 9, "incarnation": "other"}
        field, value = self.pick(*wrong.items(), ("state", PROMOTED))
        return self.mostly(held, replace(held, **{field: value}))

    def voter(self):
        guard = self.guard()
        state = guard.state if guard.state in VOTING else MEMBER
        return replace(guard, state=state, must_be_verified=self.pick(False, False, True))

    def run_id(self):
        return self.mostly(self.model.run_id, "ff")

    def held(self, key):
        return self.model.registers.get(key, EMPTY)

    def tag(self, key=""):
        """A new tag, or the key's tag or promise, or the floor. A few are damaged: they have a future epoch."""
        epoch = 7 if self.random.random() < 0.02 else 1
        new = str(Tag(epoch, self.counter + self.random.randrange(6), self.pick("0", "a") * 28))
        return self.pick(new, new, self.held(key).tag, self.model.promises.get(key), self.model.collection[0]) or new

    def register(self, key):
        lineage = self.pick((), (self.tag(key), self.tag()))
        kind = self.pick(Kind(VALUE), Kind(VALUE, self.server.now_ms + 1), Kind(TOMBSTONE))._replace(lineage=lineage)
        return _register(self.tag(key), str(kind), self.pick("", "one", "two"))

    def batch(self):
        return self.pick(self.model.collection[1] or "b1", self.pick("b1", "b2"))

    def rows(self):
        return tuple((key, self.pick(self.held(key).tag, "") or self.tag(key)) for key in self.some())

    # Faults

    def tick(self):
        self.server.now_ms += 1
        self.counter += 2

    def restart(self):
        self.log("restart")
        self.model.start()
        self.server.run_id = self.model.run_id

    def lose_guard(self):
        self.log("lose the guard")
        self.model.guard, self.model.reported, self.model.accepted_floor = None, False, None
        self.server.client.delete(scripts.GUARD)

    def erase(self):
        self.log("erase")
        self.model.erase(None)
        self.server.client.flushall()

    # Clients' requests, through cp/storage.py

    def query(self):
        queries = (Query(True), Query(True), Query(False), Query(False, bare=True), Query(False, clock=True))
        self.send_group([(key, self.pick(*queries)) for key in self.some()])

    def store(self):
        keys = self.random.choices(KEYS, k=self.pick(1, 2, 3))
        self.send_group([(key, Store(self.register(key), self.pick("", self.batch()))) for key in keys])

    def prepare(self):
        self.send_group([(key, Prepare(self.tag(key))) for key in self.random.choices(KEYS, k=self.pick(1, 2))])

    def prepare_if(self):
        versions = {key: self.mostly(parse(self.held(key).kind).version(self.held(key).tag), "") for key in self.some()}
        self.send_group([(key, Prepare(self.tag(key), version or self.tag(key))) for key, version in versions.items()])

    def listing(self):
        self.send_group([("", Range(self.pick("", "", *KEYS), self.pick(1, 2, 3), True))])

    def send_group(self, requests):
        guard = self.voter()
        self.log("group", guard.expectation(), requests)
        model = self.model.execute(Group(guard, tuple(GuardedRequest(guard, *request) for request in requests)), "")
        if isinstance(model, GuardMismatch):
            model = NotDone("not voting (guard)", True)
        replies = model if isinstance(model, tuple) else [model] * len(requests)
        for ours, theirs in zip(replies, self.real_group(guard, requests), strict=True):
            self.compare(_plain(screened(ours, tag_limit(guard.region_epoch))), _plain(theirs))

    def real_group(self, guard, requests):
        def submit(_node, command):
            _evalsha, _sha, count, *words = command.args
            command.end(self.server.call(command.script, words[:count], words[count:]))

        def receive(_node, _phase, reply):
            replies.append(reply)

        members, replies = [], []
        pool = SimpleNamespace(
            grouper=SimpleNamespace(send=members.append), submit=submit, report_damage=lambda _: None
        )
        storage = RedisRegisters(pool, {"a": guard})
        for key, request in requests:
            storage.send(
                ("a",), request, SimpleNamespace(key=key, deadline=0, wants=lambda _: True, receive=receive), 1
            )
        Grouper(submit)._flush(members)
        return replies

    # Collection, through cp/collector.py

    def lock(self):
        self.collection_step(collect.Lock(self.voter(), self.pick("b1", "b2"), self.tag(), self.pick("", self.batch())))

    def hold(self):
        self.collection_step(collect.Hold(self.voter(), self.pick("", self.batch()), self.some()))

    def drop(self):
        self.collection_step(collect.Drop(self.voter(), self.batch(), self.rows()))

    def resend_tombstone(self):
        key = self.pick(*KEYS)
        self.collection_step(GuardedRequest(self.voter(), key, Store(Register(self.tag(key), TOMBSTONE, None))))

    def collection_step(self, step):
        self.log(step, step.guard.expectation())
        real = collector._parse_reply(step, interpret(self.server.call(*collector._command(step))))
        self.compare(_plain(self.model.execute(step, "")), _plain(real))

    # Repair and verification, through repair/driver.py

    def real_step(self, step):
        return driver._parse_reply(step, self.server.call(*driver._command(step)))

    def both(self, step, **encoded):
        """Return the model's reply and Redis's. ``encoded`` has the fields that Redis takes in another form."""
        self.log(step)
        return _plain(self.model.execute(step, "")), _plain(self.real_step(replace(step, **encoded)))

    def inspect(self):
        self.compare(*self.both(plan.Inspect()))

    def swap_guard(self):
        held = self.model.guard
        state = self.pick(*[MEMBER] * 4, PROMOTED, RECOVERING) if held else RECOVERING
        new = replace(FIRST, state=state, membership_epoch=self.pick(1, 2), incarnation=self.pick("first", "second"))
        new = replace(new, joined=(("b", self.counter),))
        expected = self.mostly(held, None, self.guard())
        self.compare(*self.both(plan.SwapGuard(expected, new, batch=self.pick(None, None, self.batch()))))
        if self.model.guard:  # the model always has an index
            self.server.client.hset(scripts.CP_STATE, "index", "complete")

    def single(self):
        key = self.pick(*KEYS)
        request = self.pick(Query(True), Store(self.register(key), self.batch()))
        self.compare(*self.both(GuardedRequest(self.guard(), key, request)))

    def floor(self):
        self.compare(*self.both(plan.Floor(self.guard(), self.mostly(self.tag(), ""))))

    def drop_keys(self):
        self.compare(*self.both(plan.DropKeys(self.guard(), self.rows())))

    def older(self):
        rows = self.rows()
        self.compare(*self.both(plan.Compare(self.guard(), rows), page=self.server.pack(_prefixed(rows))))

    def promise(self):
        rows = self.rows()
        self.compare(*self.both(plan.Promise(self.guard(), rows), promises=self.server.pack(_prefixed(rows))))

    def merge(self):
        rows = [(key, self.register(key)) for key in self.some()]
        packed = self.server.pack(_prefixed((key, new.tag, new.kind, new.value) for key, new in rows))
        self.compare(*self.both(plan.Merge(self.guard(), rows), registers=packed))

    def fetch(self):
        model, real = self.both(plan.Fetch(self.guard(), self.some()[:PAGE_KEYS]))
        if isinstance(real, plan.Fetched):
            rows = self.server.unpack(real.registers, 4)
            real = replace(real, registers=[(key[3:], _register(*fields)) for key, *fields in rows])
        self.compare(model, real)

    def scan(self, step):
        """Return all the model's pages and all of Redis's, or no pages if both refuse."""
        first = self.both(step)
        if not all(isinstance(reply, plan.Rows | verify.Found) for reply in first):
            self.compare(*first)
            return [], []
        model, real = [first[0]], [first[1]]
        while model[-1].cursor != "0":
            model.append(self.model.execute(replace(step, cursor=model[-1].cursor), ""))
        while real[-1].cursor != "0":
            real.append(self.real_step(replace(step, cursor=real[-1].cursor)))
        return model, real

    def page(self):
        model, real = self.scan(plan.Page(self.guard(), "0"))
        self.compare({page.run_id for page in model}, {page.run_id for page in real})
        self.compare(sum(page.count for page in model), sum(page.count for page in real))
        for part in ("page", "promises"):
            self.compare(
                sorted(row for page in model for row in _prefixed(getattr(page, part))),
                sorted(row for page in real for row in self.server.unpack(getattr(page, part), 2)),
            )

    def list_keys(self):
        model, real = self.scan(verify.ListKeys(self.guard(), self.run_id(), "0"))
        self.compare(sorted(k for p in model for k in p.items), sorted(k[3:].decode() for p in real for k in p.items))

    def repair_index(self):
        guard, run_id = self.guard(), self.run_id()
        for prune in (False, True):
            self.scan(verify.RepairIndex(guard, run_id, "0", prune))

    def find_missing(self):
        keys = self.some()
        model, real = self.both(verify.FindMissing(self.guard(), keys), keys=[*map(scripts.cp_key, keys)])
        if isinstance(real, verify.Found):
            real = verify.Found([key[3:].decode() for key in real.items])
        self.compare(model, real)

    def read_entries(self):
        keys, digests = self.some(), self.pick(False, True)
        model, real = self.both(verify.ReadEntries(self.guard(), keys, digests), keys=[*map(scripts.cp_key, keys)])
        if isinstance(model, verify.Found):
            model = verify.Found([_digest(e) if digests else e._replace(value=e.value or b"") for e in model.items])
        self.compare(model, real)

    def overwrite(self):
        rows = []
        for key, seen in self.rows():
            new = self.register(key)
            entry = self.pick(verify.Entry(), verify.Entry(new.tag, new.kind, new.value))
            rows.append((key, seen, entry._replace(promise=self.pick("", "", self.tag(key)))))
        self.compare(*self.both(verify.Overwrite(self.guard(), self.run_id(), rows), rows=_prefixed(rows)))

    def mark(self):
        epochs, trust = (self.pick(1, 2), self.pick(1, 2)), self.pick("", verify.VERIFIED, verify.ACCEPTED)
        joined = (("a", 1), ("c", self.counter)) if trust else ()
        self.compare(*self.both(verify.Mark(self.guard(), self.run_id(), *epochs, trust, joined)))

    def reset_floor(self):
        self.compare(
            *self.both(verify.ResetFloor(self.guard(), self.run_id(), self.pick("", self.tag()), self.batch()))
        )

    def report(self):
        self.compare(*self.both(verify.ReportDamage(self.guard())))


def _register(tag, kind, value):
    return Register(tag, kind, value.encode() if is_value(kind) else None)


def _prefixed(rows):
    return [(scripts.cp_key(key), *rest) for key, *rest in rows]


def _plain(reply):
    """Remove the sentence that explains a refusal."""
    return replace(reply, reason="") if isinstance(reply, Floored) else reply


def _digest(entry):
    """The model uses an entry as its own digest. Hash it as verify_read.lua does, unless it is empty."""
    if not entry:
        return b""
    text = f"{entry.tag}|{entry.kind}|{entry.promise}|".encode() + (entry.value or b"")
    return hashlib.sha1(text).hexdigest().encode()
