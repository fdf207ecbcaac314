"""Scripted races that random seeds are unlikely to hit. Each breaks linearizability if one protocol rule is removed."""

from __future__ import annotations

from dataclasses import replace

from holdfast.cp.collect import collect
from holdfast.cp.contract import GuardedRequest, Prepare, Query, Range, Store
from holdfast.nodes.guard import PROMOTED, recorded
from holdfast.nodes.links import drive
from holdfast.repair.heal import heal, readmit
from holdfast.repair.membership import Goal
from holdfast.versions import Tag

from app.tests.simulation.changing_world import SimChange
from app.tests.simulation.conditional_request import Listing
from app.tests.simulation.conditional_world import ConditionalWorld
from app.tests.simulation.cp_world import REGION

KEY = "x"


class Scene(ConditionalWorld):
    """A world with one key, one app instance and only scripted faults. Node sets are strings: "01" means n0 and n1."""

    #: If False, each request acts as a separate worker and never queues behind an earlier one.
    one_worker = False
    #: Requests of this type are delayed if they do not reach a node. All others are lost.
    delayed: type = Store

    def __init__(self, controls: frozenset[str], size: int) -> None:
        self.size = size
        super().__init__(0, controls)
        self.over, self.keys, self.wrong_clock = True, (KEY,), 0
        self.operator.retire()
        for collector in self.collectors:
            collector.over = True
        self.instance = self.instances[0]
        self.network.carry, self.instance.groups = self._carry, False
        self.reach, self.held = {}, []
        self.instance.restart()
        self.events.run(1.0)

    def _size(self) -> int:
        return self.size

    def _unfinished(self) -> None:
        return None

    def _carry(self, _process, node, action, *args) -> None:
        request = args[0].request if isinstance(args[0], GuardedRequest) else None
        if request is None or isinstance(request, Range) or node[1] in self.reach[type(request)]:
            self.events.at(0.01, action, *args)
        elif isinstance(request, self.delayed):
            self.held.append((node, action, args))

    def _reaching(self, reach: str) -> None:
        self.reach, self.held = dict(zip((Query, Prepare, Store), (reach.split() * 3)[:3], strict=True)), []
        if not self.one_worker:
            self.instance.queues.clear()

    def op(self, what: str, reach: str) -> list:
        """Run the operation ``what`` (a letter, see conditional_world.MIXES), and return its delayed requests.

        ``reach`` lists the nodes that receive its queries, prepares and stores, as in "012 - 0". "-" means no node, and
        a single set applies to all three phases.
        """
        self._reaching(reach)
        self.request(self.instance, KEY, what)
        self.events.run(self.events.now + 8)
        return self.held

    def deliver(self, held: list, to: str, then: str = "") -> None:
        """Deliver the delayed requests ``held`` to the nodes ``to``. Retries reach ``then``, by default ``to``."""
        self._reaching(then or to)
        for node, action, args in held:
            if node[1] in to:
                action(*args)
        self.events.run(self.events.now + 12)

    def do(self, steps):
        """Run a repair, membership change or collection to completion, without network delays."""
        return drive(steps, lambda wanted: [self.nodes[node].execute(step, "scene") for node, step in wanted])

    def collect(self) -> None:
        rows, guards = ((KEY, self.nodes["n0"].registers[KEY].tag),), {n: self.nodes[n].guard for n in self.names}
        assert self.do(collect(rows, guards, self.names, "batch")).count == 1

    def learn_guards(self) -> None:
        for name, node in self.nodes.items():
            self.instance.book.learn(name, node.guard)


def rejected_on_a_minority_write(scene: Scene) -> None:
    """CASSANDRA-12126: a condition fails because of a write on only one node, and then succeeds on the other two."""
    scene.instance.fast_ballots = False
    scene.op("w", "012")
    scene.op("w", "012 - 0")
    scene.op("c", "12 01 01")
    scene.op("c", "12")


def promiser_is_repaired(scene: Scene) -> None:
    """A node promises a ballot, then is wiped and repaired.

    The repair must restore the promise, or the node would help to commit a delayed write that the ballot never saw.
    """
    scene.op("w", "012")
    slow = scene.op("w", "012 - 2")
    scene.op("c", "01")
    scene.nodes["n1"].erase(None)
    healed = scene.do(heal("n1", scene.names, REGION, "fresh", scene.events.note))
    scene.do(readmit("n1", healed, scene.names, REGION))
    scene.learn_guards()
    scene.deliver(slow, "01", then="12")  # the nodes refuse the old guards, so the write is sent again
    scene.op("r", "01")


def promiser_leaves(scene: Scene) -> None:
    """Node n3 joins. After the data has been copied to n3, nodes n0 and n1 promise a ballot, and then n0 leaves.

    A delayed write then reaches n2 and n3. They form a majority, but neither took part in the ballot.
    """
    three = scene.names[:3]
    for name, node in scene.nodes.items():
        node.guard = replace(node.guard, nodes=recorded(three)) if name in three else None
    scene.instance.changing = frozenset(("n0", "n3"))
    scene.instance.restart()
    scene.learn_guards()
    scene.op("w", "012")
    slow = scene.op("w", "012 - 2")
    change = SimChange(Goal(REGION, scene.names, scene.instance.changing, frozenset(scene.names[1:])), scene.operator)
    change.fill_ap = lambda *_filled: (scene.learn_guards(), scene.op("c", "01"))
    scene.do(change.steps())
    scene.learn_guards()
    scene.deliver(slow, "01", then="23")
    scene.op("r", "12")


def promise_is_collected(scene: Scene) -> None:
    """Collecting a tombstone also drops the key's promise. The key is written again, then an older write arrives."""
    scene.op("w", "012")
    slow = scene.op("w", "012 - 2")
    scene.op("x", "01 01 012")
    scene.collect()
    scene.op("w", "012 - 0")
    scene.deliver(slow, "0")
    scene.op("r", "12")


def tombstone_is_collected_under_a_ballot(scene: Scene) -> None:
    """A tombstone is collected between a create's prepare and store phases, and then a slow plain write arrives."""
    scene.op("w", "012")
    scene.op("d", "012")
    slow = scene.op("w", "012 - -")
    create = scene.op("n", "012 012 -")
    scene.collect()
    scene.deliver(slow, "012")
    scene.op("r", "012")
    scene.deliver(create, "012")
    scene.op("r", "012")


def tombstone_is_collected_between_two_promises(scene: Scene) -> None:
    """A ballot gets the value from n0, which missed its deletion. Then the tombstone is collected, and n1 replies."""
    scene.op("w", "012")
    delete = scene.op("d", "012 - 12")
    scene.delayed = Prepare
    create = scene.op("n", "12 0 -")
    scene.deliver(delete, "0", then="-")
    scene.collect()
    scene.deliver(create, "1", then="012")
    scene.op("r", "012")


def listed_under_a_ballot(scene: Scene) -> None:
    """While a compare-and-set's stores are delayed, its key is deleted, garbage-collected and then listed."""
    scene.op("w", "012")
    delete = scene.op("d", "012 - -")
    swap = scene.op("c", "012 012 -")
    scene.deliver(delete, "012", then="-")
    scene.collect()
    Listing(scene.instance, Range("", 1, True), lambda listing: scene._listed(listing, lambda: None))
    scene.events.run(scene.events.now + 1)
    scene.deliver(swap, "012")
    scene.op("r", "012")


def blocked_write_joins_a_queue(scene: Scene) -> None:
    """An unconditional write with a high tag reaches only n2, where a promise blocks it. It is retried in a ballot.

    That ballot reaches only n0 and n1, which never saw the high tag, but must still choose a higher one.
    """
    scene.one_worker = True
    scene.op("w", "012")
    swap = scene.op("c", "01 01 -")
    scene.instance.clock_error = 400
    write = scene.op("w", "01 - -")
    scene.instance.clock_error = 0
    scene.nodes["n2"].promises[KEY] = str(Tag(1, 1000, "0" * 28))
    scene.deliver(write, "2")
    scene.deliver(swap, "01")
    scene.op("r", "12")


def member_times_out_under_a_ballot(scene: Scene) -> None:
    """A request times out while its ballot is collecting promises, before its value has been sent."""
    scene.op("w", "012")
    for _request in range(2):
        scene.request(scene.instance, KEY, "p")
    proposer, (_first, second) = scene.instance.queues[KEY]
    while second.proposal not in proposer.members:
        scene.events.run(scene.events.now + 0.005)
    second.expire()
    scene.events.run(scene.events.now + 8)
    scene.op("r", "012")


def applied_write_is_collected(scene: Scene) -> None:
    """A conditional write reaches one node. Before it is retried, its value is read, deleted and garbage-collected."""
    scene.op("w", "012")
    swap = scene.op("c", "012 012 0")
    scene.op("r", "01")
    scene.op("d", "012")
    scene.collect()
    scene.deliver(swap, "12")


def stale_condition_beside_a_lagging_node(scene: Scene) -> None:
    """A fast ballot gets the promise of a node that missed the latest write, and so still has the expected version."""
    scene.op("w", "012")
    stale = scene.known[KEY]
    scene.op("w", "12")
    scene.known[KEY] = stale
    scene.nodes["n1"].paused_until = scene.events.now + 1
    scene.op("c", "01")
    scene.op("r", "12")


def current_condition_is_refused_twice(scene: Scene) -> None:
    """No node promises a fast ballot whose condition holds: n1 lags, and n0 has a write that never completes."""
    scene.op("w", "012")
    scene.op("w", "02")
    scene.op("w", "012 - 0")
    scene.op("c", "01")
    scene.op("r", "12")


def fast_ballot_meets_an_overruled_write(scene: Scene) -> None:
    """Every node holds a late write, but has promised a ballot that will store the expected version again."""
    scene.op("w", "012")
    late = scene.op("w", "012 - -")
    scene.op("c", "- 0 -")  # leaves a promise, so that the read needs a ballot
    read = scene.op("r", "012 012 -")
    scene.deliver(late, "012", then="-")
    scene.op("c", "012")
    scene.deliver(read, "012")
    scene.op("r", "012")


def stale_condition_on_unsettled_replicas(scene: Scene) -> None:
    """Of the promoted replicas, only n2 has the latest write. The other two promise a fast ballot."""
    scene.op("w", "012")
    stale, lagging = scene.known[KEY], scene.nodes["n0"].kept()
    scene.op("w", "012")
    for name, node in scene.nodes.items():
        node.restore(node.kept() if name == "n2" else lagging, replace(node.guard, state=PROMOTED, region_epoch=2))
    scene.learn_guards()
    scene.known[KEY] = stale
    scene.op("c", "01")


#: For each negative control: (the scene function that exposes it, the number of nodes).
SCENES = {
    "412 without a store": (rejected_on_a_minority_write, 3),
    "repair without promises": (promiser_is_repaired, 3),
    "level without promises": (promiser_leaves, 4),
    "no floor for collected promises": (promise_is_collected, 3),
    "open promise collected": (tombstone_is_collected_under_a_ballot, 3),
    "ballots ignore a collection": (tombstone_is_collected_between_two_promises, 3),
    "ballots below a member's store": (blocked_write_joins_a_queue, 3),
    "412 by a read below the store": (applied_write_is_collected, 3),
    "leaves a running round": (member_times_out_under_a_ballot, 3),
    "promises not listed": (listed_under_a_ballot, 3),
    "fast store on the first reply": (stale_condition_beside_a_lagging_node, 3),
    "fast 412 from one node": (current_condition_is_refused_twice, 3),
    "fast 412 under a promise": (fast_ballot_meets_an_overruled_write, 3),
    "fast majority after a promotion": (stale_condition_on_unsettled_replicas, 3),
}


def play(name: str, controls: frozenset[str]) -> str | None:
    """Run the named scene, and return the violation that the checker finds, or None."""
    schedule, size = SCENES[name]
    scene = Scene(controls, size)
    schedule(scene)
    return scene._check()
