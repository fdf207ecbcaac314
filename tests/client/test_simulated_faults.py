"""The contracts of `lock`, `update` and `watch` while requests and responses are lost, delayed and reordered."""

import contextlib

import pytest
from greenlet import getcurrent
from holdfast_client import HoldfastError, LockBusy, LockLost, LockTimeout, OutcomeUnknown, RateLimited, Unavailable

from tests.client.virtual_network import Key, World

SEEDS = pytest.mark.parametrize("seeds", [150, pytest.param(3_000, marks=pytest.mark.long)])


def check_errors(world):
    for call in world.calls:
        if isinstance(call.result, HoldfastError) and not isinstance(call.result, OutcomeUnknown | LockLost):
            assert not call.writes, "false error"


def contend_for_a_lock(world):
    grants = []

    def actor():
        for _ in range(3):
            ttl, wait = world.random.choice([2, 4, 30]), world.random.choice([0, 3, 20, None])
            lock = world.client(timeout=world.random.choice([1, 8, 60])).lock("k", ttl, wait)
            call = grant = world.call(lock.acquire)
            assert wait is None or grant.ended - grant.started <= wait + 10, "overrun"
            if isinstance(grant.result, HoldfastError):
                continue
            grants.append(lock.token)
            for step in (lock.renew, lock.renew, lock.release):
                if not isinstance(call.result, HoldfastError):
                    created, creator = world.key.creations[-1]
                    assert creator is grant.actor and created <= grant.ended, "broken lease"
                assert not lock.remaining or world.now + lock.remaining <= world.key.expires, "lease too long"
                world.sleep(world.random.uniform(0, 1.5 * ttl))
                call = world.call(step)
            if call.result is None:
                assert not any(grant.ended < created < call.started for created, _ in world.key.creations), (
                    "broken lease"
                )

    world.run(actor, actor, actor)
    assert grants == sorted(set(grants))
    check_errors(world)


def increment_a_counter(world):
    def actor():
        for _ in range(4):
            world.call(
                world.client(timeout=world.random.choice([1, 8, 60])).update, "k", lambda old: str(int(old or 0) + 1)
            )

    world.run(actor, actor, actor)
    check_errors(world)
    assert all(call.writes in ((1,) if isinstance(call.result, bytes) else (0, 1)) for call in world.calls), (
        "not applied once"
    )
    assert int(world.key.value or 0) == sum(call.writes for call in world.calls)


def simulate(workload, seeds):
    """Run the workload once per seed, and return the types of all results."""
    results = set()
    for seed in range(seeds):
        with pytest.MonkeyPatch.context() as monkeypatch:
            try:
                workload(world := World(monkeypatch, seed, fault_rate=0.4))
            except AssertionError as error:
                error.add_note(f"seed {seed}")
                raise
        results |= {type(call.result) for call in world.calls}
    return results


@SEEDS
def test_a_lock_keeps_its_contract(seeds):
    assert simulate(contend_for_a_lock, seeds) >= {str, type(None), LockLost, LockBusy, OutcomeUnknown, RateLimited}


@SEEDS
def test_an_update_is_applied_at_most_once(seeds):
    assert simulate(increment_a_counter, seeds) >= {bytes, OutcomeUnknown, Unavailable}


@pytest.mark.parametrize(
    ("workload", "target", "mutant", "violation"),
    [
        (contend_for_a_lock, "lock._unique_value", lambda: str(id(getcurrent())).encode(), "broken lease"),
        (contend_for_a_lock, "lock.Lock._tracking_writes", lambda *_: contextlib.nullcontext(), "false error"),
        (contend_for_a_lock, "lock.Lock._until", lambda lock, _: lock._client, "overrun"),
        (increment_a_counter, "client.ConditionFailed", HoldfastError, "not applied once|false error"),
    ],
)
def test_the_simulation_detects_a_deliberately_broken_client(monkeypatch, workload, target, mutant, violation):
    monkeypatch.setattr(f"holdfast_client.{target}", mutant)
    with pytest.raises(AssertionError, match=violation):
        simulate(workload, 150)


def test_acquire_reads_the_lock_back_after_a_lost_response_even_if_its_wait_has_expired(monkeypatch):
    world, faults = World(monkeypatch), iter(["lost response"])
    world.fault = lambda: next(faults, "")
    world.run(lambda: world.call(world.client().lock("k", ttl=600, wait=3).acquire))
    assert world.calls[0].result == world.key.version


@pytest.mark.parametrize(("fault", "cause"), [("503", Unavailable), ("429", RateLimited)])
def test_acquire_times_out_after_its_wait_during_an_outage(monkeypatch, fault, cause):
    world = World(monkeypatch)
    world.fault = lambda: fault
    world.run(lambda: world.call(world.client().lock("k", ttl=30, wait=10).acquire))
    assert (
        isinstance(world.calls[0].result, LockTimeout)
        and isinstance(world.calls[0].result, cause)
        and 9 <= world.now < 11
    )


def test_acquire_keeps_waiting_until_a_rate_limit_ends(monkeypatch):
    world = World(monkeypatch)
    world.fault = lambda: "429" if world.now < 3000 else ""
    world.run(lambda: world.call(world.client().lock("k", ttl=30).acquire))
    assert world.calls[0].result == world.key.version


@pytest.mark.parametrize("fault", ["", "lost request"])
def test_a_waiter_gets_the_lock_at_once_after_a_long_wait(monkeypatch, fault):
    world, faults = World(monkeypatch), iter([fault])
    world.holds, world.fault = True, lambda: next(faults, "")
    world.key = Key(b"another holder", "0", expires=97)
    world.run(lambda: world.call(world.client().lock("k", ttl=30).acquire))
    assert world.calls[0].result == world.key.version and world.now < 97.5 and world.requests < 15


@pytest.mark.parametrize(("holds", "delay", "requests"), [(True, 0.5, 400), (False, 5.5, 1000)])
def test_a_watch_is_prompt_and_stays_within_the_lowest_default_rate_limit(monkeypatch, holds, delay, requests):
    world = World(monkeypatch)
    world.holds, world.key = holds, Key(b"v", "0", expires=1234)
    world.run(lambda: world.call(lambda: [(entry, world.now) for entry in world.client().watch("k", 3600)]))
    (first, _), (second, noticed) = world.calls[0].result
    assert (first.value, second) == (b"v", None) and noticed < 1234 + delay
    assert 3600 <= world.now < 3601 and world.requests < requests


@SEEDS
def test_a_watch_never_goes_backwards_and_ends_on_the_latest_value(seeds):
    def workload(world):
        def write():
            while world.now < 30:
                world.call(world.client(timeout=1).put, "k", "v")
                world.sleep(world.random.uniform(0, 8))

        def follow():
            entries = world.call(list, world.client(timeout=3600).watch("k", 60)).result
            versions = [entry.version if entry else "" for entry in entries]
            assert versions == sorted(set(versions)) and versions[-1] == world.key.version

        world.run(write, follow)

    assert simulate(workload, seeds) >= {list, str, OutcomeUnknown}


@pytest.mark.parametrize(("holds", "poll"), [(False, None), (True, 15), (True, None)])
def test_three_contenders_stay_within_the_lowest_default_rate_limit(monkeypatch, holds, poll):
    world = World(monkeypatch)
    world.holds, world.low_limit = holds, True

    def replica():
        lock = world.client().lock("k", ttl=30, wait=3600, poll=poll)
        world.call(lock.acquire)
        while world.now < 3600:
            assert world.requests <= (100 if world.now < 61 else 1000)
            world.sleep(10)
            assert world.call(lock.renew).result is None

    world.run(replica, replica, replica)


@pytest.mark.parametrize(("size", "seconds", "attempts"), [(500_000, 15, 1), (1, 8, 3)])
def test_a_slow_request_gets_more_time(monkeypatch, size, seconds, attempts):
    world = World(monkeypatch)
    world.random.uniform = lambda *_: seconds / 2
    world.run(lambda: world.call(lambda: world.client().put("k", b"v" * size, idempotent=True)))
    assert isinstance(world.calls[0].result, str) and world.requests == attempts
