"""The library against the real service."""

import contextlib
import subprocess
import sys
from concurrent.futures import ThreadPoolExecutor

import pytest
from holdfast_client import ConditionFailed, LockLost, LockTimeout, OutcomeUnknown, RateLimited, Refused, Unavailable

from tests.support import ROOT
from tests.support.local_servers import free_port, http_server
from tests.support.programs import succeeded
from tests.support.waiting import wait_for


def increment(value):
    return str(int(value or 0) + 1)


@pytest.mark.parametrize("mode", ["cp", "ap"])
def test_keys_values_and_expiry(service, mode):
    client, keys = service.client(mode), ["odd/ ?#%2F+&", "odd/../x", "odd/é"]
    for key in keys:
        version = client.put(key, b"\xff\0" + key.encode())
        assert (client.get(key).value, client.get(key).version) == (b"\xff\0" + key.encode(), version)
    assert [entry.key for entry in client.list("odd/")] == keys
    assert [entry.value for entry in client.list("odd/ ?#%2F+", values=True)] == [b"\xff\0" + keys[0].encode()]
    client.delete(keys[0])
    assert client.get(keys[0]) is None
    client.put("brief", "", ttl=0.2)
    wait_for("the key expires", lambda: client.get("brief") is None)


def test_a_session_reads_its_own_writes_and_can_be_resumed_from_its_token(service):
    client = service.client("ap")
    session = client.session()
    session.put("cart", "full")
    assert client.session(session.session_token).get("cart").read_your_writes is True
    assert client.get("cart").read_your_writes is None


def test_concurrent_updates_are_each_applied_once(service):
    client = service.client()

    def update(_):
        try:
            return client.update("counter", increment)
        except OutcomeUnknown:
            return None

    with ThreadPoolExecutor(4) as pool:
        results = list(pool.map(update, range(24)))
    known = [result for result in results if result]
    assert len(set(known)) == len(known) > 12 and len(known) <= int(client.get("counter").value) <= 24
    assert client.update("counter", lambda _: None) is None and client.get("counter") is None


def test_a_dead_edge_and_one_without_quorum_are_skipped(service):
    cut_off = service.run("serve", DATA_FORMAT="2")
    for name in service.nodes:
        cut_off.request("POST", f"/circuit-breaker/{name}", b'{"state": "OPEN", "seconds": 600}')
    wait_for("the instance loses its quorum", lambda: cut_off.read("k").status == 503)
    failing = f"http://127.0.0.1:{free_port()},http://127.0.0.1:{cut_off.port}"
    service.client(f"{failing},{service.urls['cp']}").put("passed-over", "v", if_absent=True)
    with pytest.raises(Unavailable):
        service.client(failing, timeout=0.1).put("passed-over", "w")


def test_a_write_whose_response_is_lost_is_repeated_only_if_that_is_safe(service, lossy):
    client = service.client(lossy.url)
    lossy.lose = 1
    with pytest.raises(OutcomeUnknown):
        client.put("lost", "1")
    assert lossy.writes == 1

    lossy.lose = 1
    with pytest.raises(OutcomeUnknown):  # not ConditionFailed, which would make update() increment again
        client.update("lost", increment)
    assert client.get("lost").value == b"2"

    lossy.lose = 1
    client.put("lost", "3", idempotent=True)
    assert client.get("lost").value == b"3"


def test_rejected_requests_raise_specific_errors(service):
    for request, code in [
        (lambda: service.client(token="team").get("b/1"), "forbidden"),
        (lambda: service.client(token="wrong").get("k"), "unauthorized"),
        (lambda: service.client().put("k", "v", ttl=0), "bad_request"),
        (lambda: service.client().put("k", b"v" * (8 << 20)), "too_large"),
        (lambda: service.client("ap").lock("k", 5).acquire(), "not_supported"),
    ]:
        with pytest.raises(Refused) as refused:
            request()
        assert refused.value.code == code
    with pytest.raises(ConditionFailed):
        service.client().put("absent", "v", if_version=service.client().put("present", "v"))
    with pytest.raises(RateLimited):
        for _ in range(50):
            service.client(token="slow", timeout=0.5).get("k")


def test_another_web_server_is_not_taken_for_holdfast(service, monkeypatch):
    server = http_server(lambda _: "It works")
    monkeypatch.setattr(server.RequestHandlerClass, "do_DELETE", server.RequestHandlerClass.do_GET, raising=False)
    client = service.client(f"http://127.0.0.1:{server.server_port}")
    with pytest.raises(Refused):
        client.get("k")
    with pytest.raises(Refused):
        list(client.list(""))
    with pytest.raises(OutcomeUnknown):
        client.delete("k")
    server.shutdown()


def test_a_lock_excludes_others_and_its_tokens_grow(service):
    client = service.client()
    with client.lock("lock", ttl=60) as first:
        token = first.token
        first.renew()
        assert first.token == token and 0 < first.remaining <= 60
        with pytest.raises(LockTimeout):
            client.lock("lock", ttl=60, wait=0).acquire()
    paused = client.lock("lock", ttl=0.5)
    paused.acquire()
    with client.lock("lock", ttl=60) as successor:
        assert token < paused.token < successor.token and paused.remaining == 0
        with pytest.raises(LockLost):
            paused.release()
        successor.renew()


def test_acquire_renew_and_release_succeed_despite_lost_responses(service, lossy):
    lock = service.client(lossy.url).lock("lossy-lock", ttl=60, wait=30)
    for step in (lock.acquire, lock.renew, lock.release):
        lossy.lose = 1
        step()
        assert (service.client().get("lossy-lock") is None) == (step == lock.release)


def test_waiters_cannot_use_up_the_holders_rate_limit(service, lossy):
    client = service.client(lossy.url, "locker")
    with client.lock("limited-lock", ttl=600) as lock:
        with pytest.raises(RateLimited):
            for _ in range(200):
                client.get("limited-lock")
        lossy.lose = 1
        lock.renew()
    assert service.client().get("limited-lock") is None
    with pytest.raises(RateLimited):  # the extra allowance that let the holder renew is limited too
        for _ in range(200):
            with contextlib.suppress(ConditionFailed):
                client.delete("limited-lock", if_version=lock.token)


def test_a_key_that_a_proxy_changes_is_refused(service, lossy):
    def merge_slashes(request):
        request.path = request.path.replace("%2F%2F", "/")

    client, lossy.hook = service.client(lossy.url), merge_slashes
    version = client.put("proxy/k", "v")
    for request in (client.get, client.delete, lambda key: client.put(key, "w")):
        with pytest.raises(Refused):
            request("proxy//k")
    assert client.get("proxy/k").version == version

    def drop_the_header_too(request):
        merge_slashes(request)
        del request.headers["Holdfast-Key"]

    lossy.hook = drop_the_header_too
    with pytest.raises(OutcomeUnknown, match="proxy/lock"):
        client.lock("proxy//lock", ttl=60).acquire()


@pytest.mark.long
def test_the_client_installs_and_runs_without_dependencies(service, tmp_path):
    pip = [sys.executable, "-m", "pip", "-q"]
    succeeded(
        subprocess.run(
            [*pip, "wheel", "--no-build-isolation", "-w", tmp_path, ROOT / "client"], capture_output=True, text=True
        )
    )
    subprocess.run([sys.executable, "-m", "venv", "--without-pip", tmp_path / "venv"], check=True)
    subprocess.run([*pip, "--python", tmp_path / "venv", "install", "--no-index", *tmp_path.glob("*.whl")], check=True)
    env = service.environment() | {"PYTHONPATH": ""}
    succeeded(
        subprocess.run(
            [tmp_path / "venv/bin/holdfast-client", "put", "installed", "yes"], env=env, capture_output=True, text=True
        )
    )
    assert service.client().get("installed").value == b"yes"
