"""A delayed AP write never overrides an acknowledged one, and full nodes recover by themselves."""

from __future__ import annotations

import math
import signal
import time
from concurrent.futures import ThreadPoolExecutor
from pathlib import Path

from app.tests.integration.ap_zones import ZONES, contents, converged, start
from tests.support.delay_proxy import Proxies
from tests.support.service.cluster import App, Cluster
from tests.support.waiting import wait_for

BROKEN = (str(Path(__file__).with_name("broken_ap_late.py")),)


def running(cluster: Cluster, launch: tuple[str, ...] | None = None) -> App:
    app = cluster.run("serve", "ap", launch=launch)
    for zone in ZONES:
        cluster.run("replicate", "ap", zone)
    offset = 'node_clock_offset_ms{node="db_g1"}'
    wait_for("the clocks have been read", lambda: not math.isnan(app.metric(offset)))
    return app


def overtaken(cluster: Cluster, app: App) -> str:
    """Write A and then B while the local node is paused, resume it, and return the value that all zones converge on."""
    wait_for("the node takes writes", lambda: app.write("k", "before").json.get("acks") == ["db_g1"])
    node = cluster.nodes["db_g1"]
    node.signal(signal.SIGSTOP)
    try:
        first = app.write("k", "A")
        second = app.write("k", "B")
    finally:
        node.signal(signal.SIGCONT)
    assert (first.status, second.status) == (200, 200), "both writes must fall back to another zone's node"
    assert first.json["acks"] != ["db_g1"]
    node.client().ping()  # a reply on a new connection means that earlier requests were processed
    wait_for("convergence", lambda: converged(cluster))
    return contents(cluster, "db_g2")[b"ap:k"][b"v"].decode()


def test_a_write_that_reaches_its_node_after_the_deadline_is_rejected(cluster: Cluster) -> None:
    assert overtaken(cluster, running(cluster)) == "B"


def test_an_abandoned_write_is_rejected_even_if_the_link_delay_is_asymmetric(cluster: Cluster) -> None:
    """A slow request makes the node's clock look further ahead than it is, by up to the whole round trip."""
    proxies = Proxies()
    try:
        paths = {name: proxies.path(node.port) for name, node in cluster.nodes.items()}
        app = cluster.run("serve", "ap", NODES=",".join(f"{n}=127.0.0.1:{p.port}" for n, p in paths.items()))
        offset, own = 'node_clock_offset_ms{node="db_g1"}', paths["db_g1"]

        def taken_at_home(key: str) -> bool:
            return app.write(key, "in time").json.get("acks") == ["db_g1"]

        def sent_and_abandoned() -> bool:
            """Delay a write until the app gives up on the local node, and return whether the write was sent to it.

            It is never sent if it queues behind a clock reading for too long.
            """
            wait_for("a quick reading of the clock", lambda: not math.isnan(app.metric(offset)))
            wait_for("the node takes writes", lambda: taken_at_home("k"))
            own.request_delay = 0.3
            wait_for("a slow reading of the clock", lambda: math.isnan(app.metric(offset)))
            own.request_delay = 0.55
            with ThreadPoolExecutor(1) as pool:
                reply = pool.submit(app.write, "k", "abandoned")
                wait_for("the write", lambda: b"abandoned" in own.last_request or reply.done(), pause=0.002)
                sent, own.request_delay = not reply.done(), 0.1  # later requests cannot overtake the write
            assert reply.result().json.get("acks") != ["db_g1"]
            return sent

        wait_for("a write that was sent", sent_and_abandoned)
        wait_for("the abandoned request is through", lambda: taken_at_home("other"))
        assert cluster.nodes["db_g1"].client().hget("ap:k", "v") == b"in time"
    finally:
        proxies.stop()


def test_control_without_a_deadline_the_delayed_write_wins(cluster: Cluster) -> None:
    """The test retries, because write A is never sent if it queues behind a clock reading when the node pauses."""
    app = running(cluster, BROKEN)
    wait_for("a write that was sent", lambda: overtaken(cluster, app) == "A", 60)


def test_a_write_to_a_hung_node_with_an_unknown_clock_is_not_retried_elsewhere(cluster: Cluster) -> None:
    """A retried write could be acknowledged elsewhere, be overwritten, and reappear when the hung node resumes."""
    app = cluster.run("serve", "ap", launch=BROKEN, LATEST="none")
    assert wait_for("the node knows the script", lambda: app.write("k", "before").status == 200)
    node = cluster.nodes["db_g1"]
    node.signal(signal.SIGSTOP)
    try:
        assert app.write("k", "A").code == "outcome_unknown"
        taken = wait_for("its breaker is open", lambda: app.write("k", "B").json.get("acks"), 15)
    finally:
        node.signal(signal.SIGCONT)
    assert taken != ["db_g1"], "an unsent write falls back to another node"


def test_full_nodes_take_writes_again_once_the_missing_zone_is_back(cluster: Cluster) -> None:
    """While a zone is down, the other nodes' outboxes fill their memory. Trimming must work on those full nodes."""
    apps, _replicators = start(cluster, OUTBOX_MAX_BYTES="1073741824")
    wait_for("caught up", lambda: apps[0].read("k").status == 404)
    away = cluster.nodes["db_g3"]
    away.signal(signal.SIGSTOP)
    try:
        for name in ("db_g1", "db_g2"):
            client = cluster.nodes[name].client()
            client.config_set("maxmemory", int(client.info("memory")["used_memory"]) + 3_000_000)
        deadline = time.monotonic() + 180
        number = 0
        while apps[0].write(f"full-{number % 20}", "x" * 20_000).status == 200:
            number += 1
            assert time.monotonic() < deadline, "the nodes never became full"
        assert number > 20
        assert apps[0].read("full-0").status == 200, "reads still work"
    finally:
        away.signal(signal.SIGCONT)
    wait_for("room again", lambda: apps[0].write("after", "y").status == 200, pause=0.2)
    for zone in ZONES[:2]:
        wait_for("trimmed", lambda zone=zone: cluster.nodes[zone].client().xlen("holdfast:outbox") < number)
