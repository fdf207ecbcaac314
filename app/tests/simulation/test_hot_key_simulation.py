"""The real service on a contended key, in simulated time: progress, deadlines, and isolation within a queue."""

from contextlib import suppress
from functools import partial

import pytest

from holdfast.cp import proposer, queues
from holdfast.cp.contract import Condition, NotDone, Register, Store
from holdfast.errors import NoQuorum, NoRoom, OutcomeUnknown, PreconditionFailed
from holdfast.versions import Tag

from app.tests.simulation.hot_key_world import KEY, HotKeyWorld, counter, lock, overwrite

OLD = str(Tag(1, 1, "0" * 28))
PRESENT, UNCHANGED = Condition(True), Condition(True, OLD)
REQUESTS = {
    "read": lambda cp: cp.read(KEY).value == b"old",
    "write": lambda cp: bool(cp.write(KEY, b"new")),
    "conditional write": lambda cp: bool(cp.write(KEY, b"new", condition=PRESENT)),
    "compare-and-set": lambda cp: bool(cp.write(KEY, b"new", condition=UNCHANGED)),
    "conditional delete": lambda cp: bool(cp.delete(KEY, PRESENT)),
    "listing": lambda cp: [item.key for item in cp.list("", "", 1, False).items] == [KEY],
}


def contention(work, round_trip):
    """Run 32 clients on one key, and return (share of 5xx responses, relative throughput, relative read p99).

    Throughput is relative to a single client, and the read p99 is relative to a key without writers.
    """
    idle, one, many = (HotKeyWorld(round_trip).contend(work, count, 200 * round_trip) for count in (0, 1, 32))
    assert not any(worker._queues._keys for worker in many.workers)
    counts = many.counts
    if work is counter:
        assert 0 <= int(many.run(partial(many.workers[0].read, KEY))[0].value) - counts["done"] <= counts["5xx"]
    figures = counts["5xx"] / counts["requests"], counts["done"] / one.counts["done"], many.read_p99 / idle.read_p99
    print(work.__name__, round_trip, *(f"{figure:.3f}" for figure in figures))
    return figures


@pytest.mark.parametrize(("work", "round_trip"), [(counter, 0.002), (counter, 0.03), (lock, 0.03)])
def test_contention_causes_almost_no_errors_and_costs_little_throughput(work, round_trip):
    failed, rate, read_p99 = contention(work, round_trip)
    assert failed < 0.005
    assert rate > 0.8
    assert read_p99 < 8


def test_negative_control_throughput_drops_if_workers_do_not_wait_for_other_ballots(monkeypatch):
    monkeypatch.setattr(proposer, "REREADS", 0)
    monkeypatch.setattr(queues, "PATIENCE_SEC", 0)
    assert contention(counter, 0.03)[1] < 0.8


def test_a_ballot_that_waits_for_slow_disks_is_not_pre_empted(monkeypatch):
    monkeypatch.setattr("app.tests.simulation.hot_key_world.FSYNC_SEC", 0.05)
    counts = HotKeyWorld(0.002).contend(counter, 32, 2.0).counts
    assert counts["5xx"] == 0
    assert counts["done"] > 15


def test_concurrent_writes_whose_conditions_hold_share_ballots():
    failed, rate, _read_p99 = contention(overwrite, 0.03)
    assert failed < 0.05
    assert rate > 5


def world_with_a_key(round_trip=0.03, dead_proposer=False):
    world = HotKeyWorld(round_trip)
    for node in world.nodes.values():
        node.registers[KEY] = Register(OLD, "v", b"old")
        if dead_proposer:
            node.promises[KEY] = str(Tag(1, 2**50, "0" * 28))  # future-dated, so the promise never looks stale
    return world, world.workers[0]


@pytest.mark.parametrize("request_name", REQUESTS)
@pytest.mark.parametrize("round_trip", [0.001, 0.03, 0.1, 0.15, 0.2, 0.24])
def test_the_next_request_closes_a_dead_proposers_promise_within_the_default_timeout(request_name, round_trip):
    world, cp = world_with_a_key(round_trip, dead_proposer=True)
    world.random.random = lambda: 0.999  # always choose the longest backoff
    assert world.run(partial(REQUESTS[request_name], cp)) == [True]


def round_trips(world, request):
    """Run ``request``, and return whether its condition held and how many round trips it took."""

    def timed():
        started, held = world.events.now, False
        with suppress(PreconditionFailed):
            held = bool(request())
        return held, round((world.events.now - started) / world.round_trip)

    return world.run(timed)[0]


def test_a_compare_and_set_takes_two_round_trips_and_one_if_it_fails():
    world, cp = world_with_a_key()
    assert [round_trips(world, partial(REQUESTS["compare-and-set"], cp)) for _ in range(2)] == [(True, 2), (False, 1)]


@pytest.mark.parametrize(("later", "remembered", "expected"), [(0, 1, 3), (queues.CONTENDED_SEC, 1, 2), (0, 0, 2)])
def test_a_worker_reads_first_while_it_remembers_a_conflict(later, remembered, expected, monkeypatch):
    monkeypatch.setattr(queues, "CONTENDED_KEYS", remembered)
    world, cp = world_with_a_key(dead_proposer=True)

    def client():
        version = cp.write(KEY, b"new", condition=UNCHANGED).version
        world.sleep(later)
        started = world.events.now
        cp.write(KEY, b"newer", condition=Condition(True, version))
        return round((world.events.now - started) / world.round_trip)

    assert world.run(client) == [expected]


def test_a_stale_condition_closes_the_promise_of_its_zones_lagging_node():
    world, cp = world_with_a_key()
    for name in "bc":
        world.nodes[name].registers[KEY] = Register(str(Tag(1, 1, "1" * 28)), "v", b"newer")
    assert round_trips(world, partial(REQUESTS["compare-and-set"], cp)) == (False, 3)
    assert round_trips(world, partial(cp.read, KEY)) == (True, 1)


@pytest.mark.parametrize("version", [Tag(1, 2**60, "0" * 28), Tag(1, 2**64 - 1, "f" * 28), Tag(9, 1, "0" * 28), "x"])
def test_an_invented_version_is_rejected_and_inflates_no_tag(version):
    world, cp = world_with_a_key()
    invented, queued = world.run(*(partial(cp.write, KEY, b"", None, Condition(True, str(v))) for v in (version, OLD)))
    assert isinstance(invented, PreconditionFailed)
    assert Tag.parse(queued.version).counter < 1000


def test_a_compare_and_set_outvotes_and_reports_a_node_with_an_altered_expiry():
    world, cp = world_with_a_key()
    world.nodes["a"].registers[KEY], reported = Register(OLD, "v e=1", b"old"), []
    cp._nodes.report_damage = reported.append
    assert (world.run(partial(REQUESTS["compare-and-set"], cp)), reported) == ([True], ["a"])


def test_one_ballot_decides_the_queue_in_order():
    world, cp = world_with_a_key()
    written = world.run(*(partial(cp.write, KEY, b"%d" % n, 1000 * n, PRESENT) for n in range(1, 41)))
    versions = [answer.version for answer in written]
    assert (world.counts["ballots"], versions) == (1, sorted(set(versions)))
    assert written[-1].expires_ms - written[0].expires_ms == 39_000
    [read] = world.run(partial(cp.read, KEY))
    assert (read.value, read.version, read.expires_ms) == (b"40", versions[-1], written[-1].expires_ms)


def test_a_write_rejected_for_lack_of_memory_does_not_fail_a_queued_read():
    world, cp = world_with_a_key(dead_proposer=True)
    execute = world.execute

    def full(name, key, request):
        refused = isinstance(request, Store) and request.register.value == b"large"
        return NotDone("oom", True) if refused else execute(name, key, request)

    world.execute, world.round_trip = full, 0.002
    write, read = world.run(partial(cp.write, KEY, b"large", None, PRESENT), partial(cp.read, KEY))
    assert (type(write), read.value) == (NoQuorum, b"old")


@pytest.mark.parametrize("error", [NoRoom, ZeroDivisionError])
def test_the_queue_goes_on_when_its_first_request_raises(error):
    world, cp = world_with_a_key()
    decide = cp._decide

    def fails_once(*_arguments):
        cp._decide = decide
        world.sleep(0.01)
        raise error

    cp._decide = fails_once
    first, second = world.run(*[partial(REQUESTS["conditional write"], cp)] * 2)
    assert (type(first), second) == (error, True)


def test_a_value_read_in_a_shared_round_counts_against_the_readers_memory_budget():
    world, cp = world_with_a_key(dead_proposer=True)
    write = partial(cp.write, KEY, b"large", None, PRESENT)
    assert isinstance(world.run(write, partial(cp.read, KEY, lambda size: size < 5))[1], NoRoom)


@pytest.mark.parametrize("hang_at", [0.0, 0.02, 0.05, 0.08, 0.11, 0.14])
def test_every_request_ends_by_its_deadline_when_the_nodes_hang(hang_at):
    world, cp = world_with_a_key()
    world.events.at(hang_at, setattr, world, "round_trip", 10.0)

    def write(delay):
        world.sleep(delay)
        try:
            cp.write(KEY, b"%f" % delay, None, PRESENT)
        except OutcomeUnknown:
            pass
        except NoQuorum:
            refused.add(b"%f" % delay)
        return world.events.now - delay

    refused = set()
    assert max(world.run(*(partial(write, n * n / 100) for n in range(10)))) < 1.001
    assert refused
    assert not refused & {node.registers[KEY].value for node in world.nodes.values()}
