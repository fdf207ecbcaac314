"""AP mode answers when every node is slow, as on a machine that is short of CPU."""

from __future__ import annotations

import signal
from collections.abc import Iterator
from concurrent.futures import ThreadPoolExecutor

import pytest

from tests.support.service.cluster import App, Cluster
from tests.support.waiting import wait_for

TIMEOUT_SEC = 4


@pytest.fixture(scope="module")
def app(shared: Cluster) -> App:
    return shared.run("serve", "ap", NETWORK_TIMEOUT_SEC=str(TIMEOUT_SEC))


@pytest.fixture
def paused(shared: Cluster, app: App) -> Iterator[None]:
    wait_for("the clocks have been read", lambda: abs(app.metric('node_clock_offset_ms{node="db_g1"}')) >= 0)
    assert (app.write("k", "v").status, app.read("k").status) == (200, 200)
    for node in shared.nodes.values():
        node.signal(signal.SIGSTOP)
    yield
    for node in shared.nodes.values():
        node.signal(signal.SIGCONT)


@pytest.mark.usefixtures("paused")
@pytest.mark.parametrize("first", ["db_g1", "db_g3"])
def test_the_first_node_to_resume_serves_without_a_reconnect(shared: Cluster, app: App, first: str) -> None:
    connections = 'db_connection_attempts_total{node="db_g1"}'
    before = app.metric(connections)
    with ThreadPoolExecutor() as pool:
        write, read = pool.submit(app.write, "k", "v"), pool.submit(app.read, "k")
        with pytest.raises(TimeoutError):
            write.result(0.6 * TIMEOUT_SEC)
        shared.nodes[first].signal(signal.SIGCONT)
    assert write.result().json.get("acks") == [first]
    assert read.result().json.get("source") == first
    shared.nodes["db_g1"].signal(signal.SIGCONT)
    wait_for("the local node serves", lambda: app.read("k").json.get("source") == "db_g1")
    assert app.metric(connections) == before
