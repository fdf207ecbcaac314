"""Seeded histories in data format 2: conditional writes, expiry and listings mixed with plain operations.

Every world here injects CpWorld's faults. Subclasses add contention, membership changes, or a promotion or restore. One
node's clock may be wrong. In every fourth seed, one instance is of a release without fast ballots.
"""

from __future__ import annotations

from unittest import mock

from holdfast import kinds
from holdfast.cp import ballot
from holdfast.cp.ballot import Change
from holdfast.cp.contract import Condition, Range
from holdfast.cp.registers import EMPTY, Verdict
from holdfast.nodes.guard import PROMOTED, Guard
from holdfast.versions import epoch_of

from app.tests.simulation.changing_world import ChangingWorld
from app.tests.simulation.conditional_request import Listing, Request
from app.tests.simulation.cp_world import KEYS, REGION, CpWorld, Result
from app.tests.simulation.nodes import CLOCK_AT_START
from app.tests.simulation.promoted_world import EPOCH, PromotedWorld, Settler
from tests.support.service.linearizability import ANY_VALUE, ANYTHING, INFINITY, Op, expiry, linearizable

#: Operation mixes, one letter per operation: r read, l list, w write, d delete, n create if absent, c compare-and-set,
#: x delete if unchanged, p write if present.
MIXES = ("rrlwdccnxp", "rcccn", "wrrc", "nxdrwl", "nxr", "wrrxn")


class ConditionalWorld(CpWorld):
    def __init__(self, seed: int, controls: frozenset[str] = frozenset(), trace: bool = False) -> None:
        super().__init__(seed, controls, trace)
        rnd = self.random
        self.mix, self.keys, self.ttls = rnd.choice(MIXES), KEYS[: rnd.randint(1, 3)], rnd.choice((0, 0.3, 0.8))
        self.wrong_clock = rnd.choice(list(self.nodes.values())).clock_error = rnd.choice((0, 0, -40, 40, 400))
        #: For each key, the (version, value) that a client saw most recently.
        self.known: dict[str, tuple[str, str]] = {}
        self.versions: dict[str, str] = {}
        self.written: dict[str, kinds.Kind] = {}
        self.instances[-1].fast_ballots = seed % 4 != 3
        self.events.at(30.0, self._sweep)

    def run(self) -> Result:
        with mock.patch.object(ballot, "LINEAGE", self.random.choice((2, 4, ballot.LINEAGE))):
            return super().run()

    def _client(self, number: int) -> None:
        if self.over:
            return
        rnd, instance = self.random, self.instances[number % len(self.instances)]
        what, key = rnd.choice(self.mix), rnd.choice(self.keys)

        def rest() -> None:
            self.events.at(rnd.expovariate(1 / rnd.choice((1, 5, 15))), self._client, number)

        if what == "l":
            Listing(
                instance, Range(rnd.choice(("", *KEYS)), rnd.randint(1, 3), True), lambda op: self._listed(op, rest)
            )
        else:
            self.request(instance, key, what, rnd.choice((3, 15, 60)) if rnd.random() < self.ttls else None, rest)

    def request(self, instance, key, what, ttl=None, then=lambda: None) -> None:
        self.values += 1
        value = None if what in "rdx" else f"v{self.values}"
        condition, expects = None, ANYTHING
        if what in "cx" and key in self.known:
            condition, expects = Condition(True, self.known[key][0]), self.known[key][1]
        elif what in "cxnp":
            condition, expects = Condition(what == "p"), ANY_VALUE if what == "p" else None
        if value and ttl:  # node clocks round down, so a value may expire up to one time unit early
            self.history[key].append(expiry(value, self.events.now + ttl - 1))

        def done(request: Request) -> None:
            self._answered(request, expects)
            then()

        self.events.note(instance.name, "begins", what, key, value, expects, ttl)
        Request(instance, key, None if what == "r" else Change(value, value and ttl, condition), done)

    def _answered(self, request: Request, expects: str | None) -> None:
        verdict, register, start = request.decision.verdict, request.decision.register, request.started
        self.events.note(request.instance.name, request.kind, request.key, request.value, "->", verdict.value, register)
        self.events.count(f"{'conditional' if expects != ANYTHING else 'plain'} {request.kind} {verdict.value}")
        history, now = self.history[request.key], self.events.now
        if verdict is Verdict.SUCCESS and request.change is None:
            self._saw(request.key, start, register)
        elif verdict is Verdict.SUCCESS:
            version = kinds.parse(register.kind).version(register.tag)
            history.append(Op(start, now, "write", request.value, expects, version))
            self._know(request.key, version, request.value)
            self.written[version] = kinds.parse(register.kind)
            if (condition := request.change.condition) and condition.version in self.written:
                self._check_alive(request.key, expects, self.written[condition.version], start)
        elif verdict is Verdict.REJECTED:
            history.append(Op(start, now, "rejected", request.value, expects))
        elif verdict is Verdict.UNKNOWN and request.change is not None:
            history.append(Op(start, INFINITY, "write", request.value, expects))
        self.result.operations += verdict in (Verdict.SUCCESS, Verdict.REJECTED)

    def _saw(self, key, start, register) -> None:
        kind = kinds.parse(register.kind)
        version = kind.version(register.tag) if register.value else None
        self.history[key].append(Op(start, self.events.now, "read", register.value, version=version))
        self._know(key, version, register.value)
        self._check_alive(key, register.value, kind, start)

    def _check_alive(self, key, value, kind, start) -> None:
        if kind.expired(CLOCK_AT_START + int(start) + min(0, self.wrong_clock)):
            self.result.problem = f"{key}: {value} was read or matched after it had expired by every clock"

    def _know(self, key, version, value) -> None:
        if value:
            self.known[key] = (version, value)
            if self.versions.setdefault(value, version) != version:
                self.result.problem = f"{key}: {value} was applied twice"

    def _listed(self, listing: Listing, then) -> None:
        page = listing.inner
        if page.decision.verdict is Verdict.SUCCESS:
            self.events.count("listing")
            entries = dict(page.entries())
            for key in self.keys:
                covered = listing.wanted.after < key and (not page.more or key <= page.keys[-1])
                if covered and (register := entries.get(key, EMPTY)):
                    self._saw(key, listing.started, register)
        then()

    def _sweep(self) -> None:
        """Simulate the collector's scan: resolve open promises and expired values, without a grace period."""
        if not self.over:
            node = self.random.choice(list(self.nodes.values()))
            for key in self.keys:
                held, promise = node.registers.get(key, EMPTY), node.promises.get(key, "")
                if promise > held.tag or kinds.parse(held.kind).expired(node.clock()):
                    seal = (
                        all(other.registers.get(key) == held for other in self.nodes.values()) and promise <= held.tag
                    )
                    above = held.tag if seal else promise if promise > held.tag else ""
                    Request(self.instances[0], key, None, lambda _done: None, above, seal)
            self.events.at(self.random.uniform(30, 90), self._sweep)

    def _read_at_the_end(self, reader, key) -> None:
        self.request(reader, key, "r")

    def _write_once(self) -> None:
        """Disable ChangingWorld's write-once keys, which are not needed here."""

    def _histories(self, key: str) -> list[list[Op]]:
        return [self.history[key]]

    def _check(self) -> str | None:
        for request in [request for instance in self.instances for request in instance.running]:
            request.abandon()
        for key in self.keys:
            if not all(map(linearizable, self._histories(key))):
                return f"{key}: no order with growing versions explains the answers"
        return self.result.problem or (None if self.controls else self._unfinished())


class ConditionalHotWorld(ConditionalWorld):
    """A world with extra clients, all on one key, so that most protocol rounds serve several requests.

    The network drops and delays fewer messages, so that more requests finish.
    """

    def run(self) -> Result:
        self.keys, self.mix = KEYS[:1], self.random.choice(("rcccn", "nxr", "ppcrn", "wrcpxl"))
        self.network.loss, self.network.slow = self.network.loss / 4, self.network.slow / 4
        for number in range(4):
            self.events.at(self.random.uniform(6, 20), self._client, number)
        return super().run()


class ConditionalChangingWorld(ConditionalWorld, ChangingWorld):
    length = 600.0


class ConditionalPromotedWorld(ConditionalWorld):
    """Replaces every node mid-run with a copy of its data in the next region epoch, while requests are in flight.

    After a planned switchover the copies are current, so the whole history must be linearizable. After an unplanned
    failover each copy has a different lag; after a restore all have about the same. In those two cases the histories
    before and after are checked separately, and the second starts from the surviving value.
    """

    _lose_disk = PromotedWorld._lose_disk

    def __init__(self, seed: int, controls: frozenset[str] = frozenset(), trace: bool = False) -> None:
        super().__init__(seed, controls, trace)
        rnd = self.random
        self.operator.retire()
        self.operator = Settler(REGION, self.nodes, self.events, self.network, controls)
        self.how, self.promoted_at = rnd.choice(("planned move", "failover", "restore")), rnd.uniform(100, 200)
        self.operator.not_before = self.promoted_at + rnd.uniform(0, 120)
        self.copies, self.left = {}, {}
        back = rnd.uniform(20, 80)
        for name in self.names:
            lag = {"planned move": 0, "failover": rnd.uniform(0, 50), "restore": back + rnd.random()}[self.how]
            self.events.at(
                self.promoted_at - lag, lambda name=name: self.copies.update({name: self.nodes[name].kept()})
            )
        self.events.at(self.promoted_at, self._promote)

    def _promote(self) -> None:
        self.events.count(self.how)
        for name, node in self.nodes.items():
            node.restore(self.copies[name], Guard(PROMOTED, REGION, name, EPOCH, 1, f"copy-{name}"))
            node.collection = (node.collection[0], node.guard.incarnation, False)
        for key in self.keys:
            held = (node.registers.get(key, EMPTY) for node in self.nodes.values())
            left = self.left[key] = max(held, key=lambda register: register.tag)
            version = kinds.parse(left.kind).version(left.tag)
            if self.how != "planned move" and self.versions.get(left.value, version) != version:
                # Only an earlier attempt of an acknowledged write survived. The checker identifies a version by its
                # value, so clients must forget the version that was lost.
                del self.versions[left.value], self.known[key]

    def _histories(self, key: str) -> list[list[Op]]:
        history, promoted_at, left = self.history[key], self.promoted_at, self.left[key]
        if self.how == "planned move":
            return [history]
        # Split the history at the promotion. A write in flight at that time is assigned by the epoch of its version, or
        # to both parts if its version is unknown. Other operations in flight prove nothing and are dropped.
        survivor = kinds.parse(left.kind).version(left.tag)
        before, after = [], [Op(-2, -1, "write", left.value, version=survivor)]
        for op in history:
            write_in_flight = op.kind == "write" and op.start < promoted_at < op.end
            if write_in_flight and not op.version:
                before.append(op)
                after += [op] if op.value is None or op.value != left.value else []
            elif write_in_flight and op.version == survivor:
                # The new region may have acknowledged it, while the old one had stored it below a promise.
                before.append(Op(op.start, INFINITY, "write", op.value, op.expects))
            elif op.end <= promoted_at or (write_in_flight and epoch_of(op.version) < EPOCH):
                before.append(op)
            elif op.start >= promoted_at or op.kind == "write":
                after.append(op)
        return [before, after]


WORLDS = {
    "conditional": ConditionalWorld,
    "conditional-hot": ConditionalHotWorld,
    "conditional-changing": ConditionalChangingWorld,
    "conditional-promoted": ConditionalPromotedWorld,
}
#: For each negative control: (world, a seed known to expose it, the maximum number of seeds to search).
CONTROLS = {
    "writes ignore promises": ("conditional", 2, 500),
    "reads ignore promises": ("conditional", 8, 1000),
    "retries ignore the lineage": ("conditional", 18, 200),
    "expiry without a tombstone": ("conditional", 2, 1000),
    "expiry by the fastest clock": ("conditional", 143, 1000),
    "fast store on one promise": ("conditional", 159, 2500),
    "fast ballots ignore expiry": ("conditional", 3, 1000),
    "joins a running read": ("conditional-hot", 30, 1000),
    "joins a running ballot": ("conditional-hot", 53, 1000),
    "one version for a whole ballot": ("conditional-hot", 0, 200),
    "conditions ignore the ballot's writes": ("conditional-hot", 0, 200),
    "majority ballots after a promotion": ("conditional-promoted", 226, 2500),
    "sent again in a new region epoch": ("conditional-promoted", 22, 1000),
}


def run(world: str, seed: int, controls: frozenset[str]) -> Result:
    return WORLDS[world](seed, controls).run()
