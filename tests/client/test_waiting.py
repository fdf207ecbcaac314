"""`watch`, `get --wait` and the lock's long polls, against the real service."""

import threading
import time
from concurrent.futures import ThreadPoolExecutor

import pytest
from holdfast_client import Refused

from tests.support.waiting import wait_for


@pytest.fixture
def once_held(service):
    """Calls a function in another thread, once the service holds a long poll."""

    def waiting():
        return service.cp.metric("app_requests_waiting")

    wait_for("earlier tests' long polls end", lambda: not waiting())
    with ThreadPoolExecutor(1) as pool:
        calls = []
        yield lambda change: calls.append(pool.submit(lambda: (wait_for("a request is held", waiting), change())))
        for call in calls:
            call.result()


def test_a_watch_yields_the_current_state_and_each_change(service, once_held):
    client = service.client()
    changes = client.watch("watched", wait=60)
    assert next(changes) is None
    once_held(lambda: client.put("watched", "1"))
    assert next(changes) == client.get("watched")
    once_held(lambda: client.delete("watched"))
    assert next(changes) is None
    assert list(client.watch("watched", wait=0)) == [None]


@pytest.mark.parametrize("obstacle", ["an older service", "a proxy's timeout"])
def test_a_watch_falls_back_to_polling(service, lossy, obstacle):
    def hook(request):
        if "Prefer" in request.headers:
            del request.headers["Prefer"]
            if obstacle == "a proxy's timeout":
                request.send_response_only = lambda _, send=request.send_response_only: send(504)
            if next(polls) == 2:
                service.client().put(obstacle, "new")

    polls, lossy.hook = iter(range(100)), hook
    service.client().put(obstacle, "old")
    changes = service.client(lossy.url).watch(obstacle, wait=60)
    assert [next(changes).value, next(changes).value] == [b"old", b"new"]


@pytest.mark.parametrize("answered", [False, True], ids=["during a request", "between retries"])
def test_another_thread_can_close_a_watch(service, lossy, answered):
    def hook(request):
        arrived.set()
        if answered:
            request.send_response_only = lambda _, send=request.send_response_only: send(429)
            request.end_headers = lambda end=request.end_headers: (request.send_header("Retry-After", "50"), end())
        else:
            ended.wait(60)
        del request.headers["Prefer"]

    arrived, ended = threading.Event(), threading.Event()
    changes = service.client(lossy.url).watch("closed", wait=30)
    next(changes)
    lossy.hook = hook
    with ThreadPoolExecutor(1) as pool:
        rest = pool.submit(list, changes)
        assert arrived.wait(60)
        wait_for("the response is read", lambda: not (answered and changes._cancellation.connection))
        changes.close()
        assert rest.result(timeout=10) == []  # a silent long poll would time out after 15 s
    ended.set()


def test_an_unchanged_key_is_not_a_failed_edge(service, lossy):
    requests = []
    lossy.hook = requests.append
    service.client().put("unchanged", "v")
    assert len(list(service.client(f"{service.urls['cp']},{lossy.url}").watch("unchanged", wait=0.2))) == 1
    assert not requests


def test_a_watch_refuses_ap_and_wrong_types(service):
    with pytest.raises(Refused) as refused:
        next(service.client("ap").watch("k"))
    assert refused.value.code == "not_supported"
    for arguments in [(None,), ("k", "5")]:
        with pytest.raises(TypeError):
            service.client().watch(*arguments)


def test_get_waits_for_a_key_to_exist_or_to_change(service, command, once_held):
    client = service.client()
    assert [command(f"get awaited --wait {wait}").code for wait in ("0.1", "-1", "nan", "5s")] == [1, 2, 2, 2]
    once_held(lambda: client.put("awaited", "1"))
    assert command("get awaited --wait 60").out == command("get awaited --wait inf").out == "1"
    changed = f"get awaited --if-not-version {client.get('awaited').version}"
    assert command(changed).code == command(f"{changed} --wait 0.1").code == 1
    once_held(lambda: client.put("awaited", "2"))
    assert command(f"{changed} --wait 60").out == "2"


def test_a_lock_waits_with_a_long_poll(service, once_held):
    holder = service.client().lock("handed-over", ttl=600)
    holder.acquire()
    once_held(holder.release)
    with service.client().lock("handed-over", ttl=60, wait=60) as successor:
        assert successor.token > holder.token


def test_a_lease_runs_while_the_machine_is_suspended(service, monkeypatch):
    with service.client().lock("suspended", ttl=60) as lock:
        real = time.clock_gettime
        monkeypatch.setattr(time, "clock_gettime", lambda clock: real(clock) + 60 * (clock == time.CLOCK_BOOTTIME))
        assert lock.remaining == 0
