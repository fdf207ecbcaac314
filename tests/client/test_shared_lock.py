"""One Lock object in several threads and processes, and why a wait ended, against the real service."""

import contextlib
import logging
import subprocess
import sys
import threading
from concurrent.futures import ThreadPoolExecutor
from pathlib import Path

import holdfast_client
import pytest
from holdfast_client import LockLost, LockTimeout, Unavailable

from tests.support.local_servers import free_port
from tests.support.programs import succeeded
from tests.support.waiting import wait_for


@pytest.fixture
def key(request):
    return f"shared/{request.node.name}"


@pytest.fixture
def other():
    """Calls a function in another thread, always the same one."""
    with ThreadPoolExecutor(1) as pool:
        yield lambda *call: pool.submit(*call).result()


def test_waiting_threads_take_turns(service, lossy, key):
    lock, requests, inside, tokens = service.client(lossy.url).lock(key, ttl=60, wait=30, poll=0.05), [], [], []
    lossy.hook = lambda request: requests.append(request.command)

    def work(number):
        with lock:
            inside.append(number)
            tokens.append(lock.token)
            lock.renew()
            polls = requests.count("GET")
            wait_for("a thread is waiting", lambda: len(tokens) == 4 or requests.count("GET") > polls + 3)
            assert inside == [number]
            inside.clear()

    with ThreadPoolExecutor(4) as pool:
        with service.client().lock(key, ttl=60):
            results = pool.map(work, range(4))
            wait_for("the threads start", lambda: requests.count("PUT") >= 4)
        list(results)
    assert tokens == sorted(set(tokens))


def test_a_second_acquire_waits_in_another_thread_and_is_an_error_in_the_holders(service, key, other):
    with service.client().lock(key, ttl=60, wait=0) as lock:
        with pytest.raises(LockTimeout):
            other(lock.acquire)
        with pytest.raises(RuntimeError):
            lock.acquire()
        assert lock.remaining


@pytest.mark.parametrize("block", [True, False], ids=["with", "acquire"])
def test_a_thread_that_lost_its_lease_cannot_use_its_successors(service, key, other, block):
    client = service.client()
    lock = client.lock(key, ttl=60, wait=0)
    token = lock.__enter__().token if block else lock.acquire()
    client.delete(key)
    successor = other(lock.acquire)
    with pytest.raises(LockLost):
        lock.renew()
    assert (lock.token, lock.remaining) == (token, 0)
    with pytest.raises(LockLost):
        lock.__exit__(None) if block else lock.release()
    assert client.get(key).version == successor


@pytest.mark.parametrize("block", [True, False], ids=["with", "acquire"])
def test_a_competitor_that_knows_of_its_loss_cannot_release_a_later_lease(service, key, other, block):
    def lose():
        client.delete(key)
        with pytest.raises(LockLost):
            lock.renew()
        other(lock.acquire)

    client = service.client()
    lock = client.lock(key, ttl=60, wait=0)
    with pytest.raises(LockLost):
        if block:
            with lock:
                lose()
        else:
            lock.acquire()
            lose()
            lock.release()
    other(lock.release)


@pytest.mark.parametrize(
    ("check", "way"),
    [
        pytest.param(check, way, marks=[] if (check, way) == ("recovers", "asyncio") else pytest.mark.long)
        for check, ways in [
            ("recovers", ["one thread", "pool", "own pool", "asyncio", "gevent", "gevent pool"]),
            ("take_turns", ["threads", "pool", "asyncio", "gevent", "fork"]),
        ]
        for way in ways
    ],
)
def test_the_contract_holds_however_a_lock_is_shared(service, key, check, way):
    command = [sys.executable, Path(__file__).parent / "scripts/shared_lock.py", key, check, way]
    succeeded(subprocess.run(command, env=service.environment(), capture_output=True, text=True))


def test_other_threads_can_renew_release_and_leave_the_block(service, key, other):
    client = service.client()
    lock = client.lock(key, ttl=60, wait=0)
    for start, end in [(lock.acquire, lock.release), (lock.__enter__, lambda: lock.__exit__(None))]:
        start()
        other(lock.renew)
        assert other(lambda: lock.remaining and lock.token) == lock.token < client.get(key).version
        other(end)
        other(start)
        end()
        assert client.get(key) is None


@pytest.mark.parametrize("helper", [True, False], ids=["by a renewing thread", "by the holder"])
def test_a_lost_lock_can_be_acquired_again_inside_its_block(service, key, other, helper):
    def recover():
        with pytest.raises(LockLost):
            lock.renew()
        return lock.acquire()

    client = service.client()
    with client.lock(key, ttl=60, wait=0) as lock:
        client.delete(key)
        assert (other(recover) if helper else recover()) == lock.token
    assert client.get(key) is None


def test_a_slow_renewal_does_not_revive_a_released_lock(service, lossy, key):
    applied, released = threading.Event(), threading.Event()

    def delay_the_response(request):
        if request.command == "PUT":
            send = request.end_headers
            request.end_headers = lambda: (applied.set(), released.wait(60), send())

    with ThreadPoolExecutor(1) as pool:
        with service.client(lossy.url).lock(key, ttl=60, wait=0) as lock:
            lossy.hook = delay_the_response
            pool.submit(lock.renew)
            assert applied.wait(60)
        released.set()
    assert lock.remaining == 0 and lock.acquire()


@pytest.mark.parametrize("case", ["leaves_the_block", "takes_its_own_turn", "takes_over_explicitly"])
def test_a_forked_child(service, key, case):
    command = [sys.executable, Path(__file__).parent / "scripts/forked_child.py", key, case]
    succeeded(subprocess.run(command, env=service.environment(), capture_output=True, text=True))
    assert service.client().get(key) is None


def test_a_lock_with_a_holder_is_busy_and_logs_nothing(service, key, caplog):
    client = service.client()
    with client.lock(key, ttl=60), pytest.raises(holdfast_client.LockBusy) as busy:
        client.lock(key, ttl=60, wait=0.1).acquire()
    assert isinstance(busy.value, LockTimeout) and not isinstance(busy.value, Unavailable) and not caplog.records


@pytest.mark.parametrize("cause", ["outage", "rate limit"])
def test_a_lock_that_could_not_be_checked_is_not_busy_and_logs_a_warning(service, key, caplog, cause):
    client = service.client(f"http://127.0.0.1:{free_port()}" if cause == "outage" else "cp", "waiter", timeout=0.1)
    with contextlib.suppress(Unavailable):
        for _ in range(200):
            client.get(key)
    with pytest.raises(LockTimeout) as failed:
        client.lock(key, ttl=60, wait=0).acquire()
    [record] = caplog.records
    assert record.levelno == logging.WARNING and key in record.getMessage()
    assert isinstance(failed.value, Unavailable) and not isinstance(failed.value, holdfast_client.LockBusy)
