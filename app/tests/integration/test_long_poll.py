"""GET /v1/kv/<key> with ``Prefer: wait``.

A wait that runs out returns its earlier read. So a response with the new state proves that the waiter was woken.
"""

from __future__ import annotations

import signal
from collections.abc import Iterator
from concurrent.futures import Future, ThreadPoolExecutor

import pytest

from holdfast.server.kv_syntax import wait_seconds
from holdfast.server.waiters import MAX_WAIT_SEC, MAX_WAITERS, PAUSE_SEC

from tests.support.edge_config import haproxy_config
from tests.support.service.cluster import App, Cluster, Reply
from tests.support.service.witnessed import Witnessed
from tests.support.waiting import wait_for

APPLIED = "Preference-Applied"


def serve(cluster: Cluster, mode: str = "cp", **settings) -> App:
    app = cluster.run("serve", mode, **{"DATA_FORMAT": "2", "NETWORK_TIMEOUT_SEC": "5"} | settings)
    wait_for("the instance is ready", app.ready)
    return app


@pytest.fixture(scope="module")
def app(shared: Cluster) -> App:
    return serve(shared)


@pytest.fixture
def hold() -> Iterator:
    """Starts long polls, and returns their futures once the instance holds them all."""

    def start(app: App, key: str, etag: str | None, count: int = 1, **options) -> list[Future[Reply]]:
        futures = [pool.submit(poll, app, key, etag, **options) for _ in range(count)]
        wait_for("they are held", lambda: app.metric("app_requests_waiting") == count)
        return futures

    with ThreadPoolExecutor(MAX_WAITERS) as pool:
        yield start


def poll(app: App, key: str, etag: str | None, seconds: int = 60, method: str = "GET", **options) -> Reply:
    headers = {"Prefer": f"wait={seconds}"} | ({"If-None-Match": etag} if etag else {})
    return app.kv(method, key, headers=headers, **options)


def put(app: App, key: str, value: bytes = b"v", query: str = "") -> str:
    return app.kv("PUT", key, value, query).headers["ETag"]


@pytest.mark.parametrize("method", ["GET", "HEAD"])  # HEAD goes through Flask
def test_creation_change_and_deletion_end_a_wait(app, hold, method):
    key, etag = f"a b/é {method}", None
    for change, status in [("PUT", 200), ("PUT", 200), ("DELETE", 404)]:
        [waiter] = hold(app, key, etag, method=method)
        etag = app.kv(change, key).headers["ETag"]
        reply = waiter.result()
        assert (reply.status, reply.headers["ETag"], reply.headers[APPLIED]) == (status, etag, f"wait={MAX_WAIT_SEC}")


def test_a_star_waits_through_writes_until_expiry_and_holds_no_slot_or_memory(app, hold):
    put(app, "lock", b"v" * 100_000)
    [waiter] = hold(app, "lock", "*")
    idle = ("app_requests_running", 'app_body_budget_used_ratio{budget="work"}')
    assert not wait_for("it is idle", lambda: not any(map(app.metric, idle)) and waiter).done()
    put(app, "lock", query="?ttl=0.3")
    assert waiter.result().status == 404


def test_an_unchanged_key_counts_as_one_request_without_its_waiting_time(app):
    series = [f'app_request_latency_seconds_{part}{{mode="cp",operation="read"}}' for part in ("count", "sum")]
    etag, (count, latency) = put(app, "same"), map(app.metric, series)
    reply = poll(app, "same", etag, seconds=1)
    assert (reply.status, reply.headers[APPLIED]) == (304, "wait=1")
    assert "Retry-After" not in reply.headers
    assert app.metric(series[0]) == count + 1
    assert app.metric(series[1]) - latency < reply.seconds - 0.5


def test_a_token_with_a_low_rate_limit_is_advised_to_pause(app, hold):
    [waiter] = hold(app, "paced", put(app, "paced"), token="slow")
    app.kv("DELETE", "paced")
    assert waiter.result().headers["Retry-After"] == str(PAUSE_SEC)


def test_other_reads_are_answered_at_once(app, shared):
    outdated, etag = put(app, "now"), put(app, "now")
    for status, reply in [
        (200, poll(app, "now", None)),
        (200, poll(app, "now", outdated)),
        (304, poll(app, "now", etag, seconds=0)),
        (400, poll(app, "now", "unquoted")),
        (401, poll(app, "absent", None, token=None)),
        (404, poll(app, "absent", etag)),
        (404, app.kv("GET", "absent", headers={"Prefer": "wait=9", "If-Match": "*"})),
        (404, app.read("absent", headers={"Prefer": "wait=9"})),
        (404, poll(serve(shared, "ap"), "absent", None)),
    ]:
        assert (reply.status, reply.headers[APPLIED]) == (status, None)


def test_the_prefer_header_follows_rfc_7240():
    assert set(map(wait_seconds, ["wait=5", 'Wait = "5"', "respond-async, wait=5; x", "wait=5,wait=7"])) == {5}
    assert set(map(wait_seconds, ["wait", "wait=-1", "wait=1.5", "await=5", "wait=" + "9" * 5000])) == {0}


def test_an_edge_with_a_short_timeout_turns_long_polls_off():
    assert "del-header Prefer" in haproxy_config(edge_server_timeout_seconds=MAX_WAIT_SEC + 1)
    assert "del-header Prefer" not in haproxy_config()


@pytest.mark.long
def test_a_full_worker_answers_at_once_and_serves_other_requests(app, hold):
    etag = put(app, "popular", b"1" * 100_000)
    waiters = hold(app, "popular", etag, MAX_WAITERS)
    extra = poll(app, "popular", etag)
    assert (extra.status, extra.headers[APPLIED], app.ready()) == (304, None, True)
    put(app, "popular", b"2" * 100_000)
    while not all(waiter.done() for waiter in waiters):
        assert app.metric("app_requests_running") <= 16
    assert {waiter.result().body for waiter in waiters} == {b"2" * 100_000}


@pytest.mark.long
def test_one_token_cannot_take_all_places(app, hold):
    waiters = hold(app, "crowded", None, MAX_WAITERS)
    assert APPLIED in poll(app, "crowded", None, seconds=1, token="reader").headers
    assert sum(waiter.done() for waiter in waiters) == 1
    put(app, "crowded")


@pytest.mark.long
def test_one_tokens_woken_waiters_do_not_queue_ahead_of_anothers(app, hold):
    with ThreadPoolExecutor(1) as pool:
        fleet = hold(app, "config", put(app, "config"), 300)
        other = pool.submit(poll, app, "job", None, token="reader")
        wait_for("it is held", lambda: app.metric("app_requests_waiting") == 301)
        put(app, "config", b"v" * 500_000)
        wait_for("the fleet is woken", lambda: any(waiter.done() for waiter in fleet))
        put(app, "job")
        assert other.result().status == 200
        assert sum(waiter.done() for waiter in fleet) < 200


@pytest.mark.long
def test_draining_answers_all_waiters(shared, hold):
    app = serve(shared, DRAIN_SEC="5")
    waiters = hold(app, "absent", None, 200)
    app.process.terminate()
    assert {waiter.result().status for waiter in waiters} == {404}
    assert APPLIED not in poll(app, "absent", None).headers, "it still serves, so the waits ended early"


@pytest.mark.long
@pytest.mark.parametrize("fault", [signal.SIGSTOP, signal.SIGKILL, None], ids=["hung", "killed", "left out"])
def test_an_older_releases_write_is_noticed_without_the_nearest_node(cluster, hold, older, fault):
    app, writer = serve(cluster), serve(cluster, local="db_g2", **older)
    [waiter] = hold(app, "k", put(app, "k"))
    if fault:
        cluster.nodes["db_g1"].signal(fault)
    else:
        assert writer.request("POST", "/circuit-breaker/db_g1", b'{"state": "OPEN", "seconds": 60}').status == 200
    put(writer, "k", b"new")
    assert waiter.result(timeout=2).body == b"new"


@pytest.mark.long
def test_a_fence_ends_a_wait(regions, hold):
    app = serve(regions.west)
    [waiter] = hold(app, "absent", None)
    assert regions.west.region("fence", "--epoch", "2", "--reason", "a test")[0] == 0
    assert waiter.result().code == "fenced"


@pytest.mark.long
def test_losing_the_lease_ends_a_wait(tmp_path, hold):
    with Witnessed(tmp_path) as world:
        app = serve(world.west, NETWORK_TIMEOUT_SEC="1")
        world.arm()
        wait_for("the instance is ready", app.ready)
        world.partition()
        [waiter] = hold(app, "absent", None)
        wait_for("the lease has expired", lambda: not app.ready())
        assert waiter.result(timeout=1).code == "fenced"
