"""CP mode on real nodes that are killed, paused, emptied and fenced."""

from __future__ import annotations

import signal
import time
from concurrent.futures import ThreadPoolExecutor
from threading import Event

from app.tests.integration.node_faults import FAST_SEC, TIMEOUT_SEC, breaker
from tests.support.service.cluster import Cluster
from tests.support.waiting import wait_for


def test_cp_survives_one_killed_node_and_refuses_with_two(cluster: Cluster) -> None:
    app = cluster.run("serve", "cp", NETWORK_TIMEOUT_SEC=str(TIMEOUT_SEC))
    assert app.write("k", "before").status == 200
    cluster.nodes["db_g1"].kill()
    for i in range(40):
        reply = app.write("k", f"v{i}")
        assert reply.status == 200, reply.body
        assert reply.seconds < FAST_SEC
        assert app.read("k").json["value"] == f"v{i}"
    assert app.ready()
    cluster.nodes["db_g2"].kill()
    refused = app.write("k", "must not appear")
    # The first write may be sent before the app notices that the node is dead, which leaves its outcome unknown.
    assert (refused.status, refused.code) in {(503, "no_quorum"), (504, "outcome_unknown")}
    wait_for("not ready", lambda: not app.ready())
    reply = app.write("k", "must not appear either")
    assert (reply.status, reply.code) == (503, "no_quorum")
    assert reply.headers["Retry-After"]
    assert (app.read("k").status, app.read("k").code) == (503, "no_quorum")
    cluster.nodes["db_g1"].start()
    cluster.nodes["db_g2"].start()
    wait_for("ready again", app.ready)
    wait_for("a read", lambda: app.read("k").status == 200)
    assert app.read("k").json["value"] == "v39" or refused.code == "outcome_unknown"
    wait_for("all breakers closed", lambda: app.metric('circuit_breaker_state{node="db_g1"}') == 0)


def test_a_paused_node_adds_no_latency_and_its_breaker_opens_and_recovers(cluster: Cluster) -> None:
    app = cluster.run("serve", "cp", NETWORK_TIMEOUT_SEC=str(TIMEOUT_SEC))
    for i in range(20):
        app.write("k", str(i))
    cluster.nodes["db_g3"].signal(signal.SIGSTOP)
    slowest = 0.0
    for i in range(150):
        reply = app.write("k", f"v{i}")
        assert reply.status == 200, reply.body
        slowest = max(slowest, reply.seconds)
    assert slowest < FAST_SEC
    wait_for("breaker open", lambda: app.metric('circuit_breaker_state{node="db_g3"}') >= 1)
    cluster.nodes["db_g3"].signal(signal.SIGCONT)
    wait_for("breaker closed", lambda: app.metric('circuit_breaker_state{node="db_g3"}') == 0)
    assert [e for e in app.entries() if e["event"] == "BREAKER_CHANGE" and e["stream"] == "audit"]


def test_requests_fail_within_the_timeout_when_two_nodes_are_paused(cluster: Cluster) -> None:
    app = cluster.run("serve", "cp", NETWORK_TIMEOUT_SEC=str(TIMEOUT_SEC), CIRCUIT_BREAKER_THRESHOLD="2")
    app.write("k", "1")
    for name in ("db_g1", "db_g2"):
        cluster.nodes[name].signal(signal.SIGSTOP)
    reply = app.write("k", "2")
    assert (reply.status, reply.code) == (503, "no_quorum")
    assert reply.seconds < 1.5 * TIMEOUT_SEC
    wait_for("fails fast", lambda: app.write("k", "3").seconds < 0.1)
    for name in ("db_g1", "db_g2"):
        cluster.nodes[name].signal(signal.SIGCONT)
    wait_for("readable", lambda: app.read("k").code != "no_quorum")
    assert app.read("k").json["value"] == "1", "a write rejected with no_quorum must never become visible"


def test_a_node_that_came_back_empty_does_not_vote(cluster: Cluster) -> None:
    app = cluster.run("serve", "cp")
    app.write("k", "kept")
    cluster.nodes["db_g1"].kill()
    cluster.nodes["db_g1"].wipe()
    cluster.nodes["db_g1"].start()
    assert app.write("k", "kept 2").status == 200
    cluster.nodes["db_g2"].kill()
    wait_for("no quorum", lambda: app.read("k").code == "no_quorum")
    wait_for("it is seen to be empty", lambda: breaker(app, "db_g1")["guard"] == "none")
    code, report = cluster.bootstrap()
    assert code == 0
    assert report["nodes"]["db_g1"] == {"state": "recovering", "stamped": True}
    time.sleep(1.2)
    assert app.read("k").code == "no_quorum", "a recovering node does not vote"
    cluster.nodes["db_g2"].start()
    wait_for("two members", lambda: app.read("k").status == 200)
    assert app.read("k").json["value"] == "kept 2"


def test_a_flushed_node_stops_voting_immediately_even_on_an_open_connection(cluster: Cluster) -> None:
    """With two nodes up, an emptied one must make the read fail, not answer 'not found'."""
    app = cluster.run("serve", "cp")
    app.write("k", "kept")
    cluster.nodes["db_g3"].kill()
    wait_for("db_g3 gone", lambda: app.read("k").status == 200)
    cluster.nodes["db_g1"].client().flushall()
    reply = app.read("k")
    assert (reply.status, reply.code) == (503, "no_quorum")


def test_a_replica_does_not_vote(cluster: Cluster) -> None:
    app = cluster.run("serve", "cp")
    app.write("k", "kept")
    cluster.nodes["db_g3"].kill()
    wait_for("db_g3 gone", lambda: app.read("k").status == 200)
    cluster.nodes["db_g1"].client().execute_command("REPLICAOF", "127.0.0.1", "1")
    assert app.read("k").code == "no_quorum"
    cluster.nodes["db_g1"].client().execute_command("REPLICAOF", "NO", "ONE")
    wait_for("votes again", lambda: app.read("k").status == 200)


def test_requests_are_refused_while_the_nodes_are_fenced_at_a_higher_region_epoch(cluster: Cluster) -> None:
    app = cluster.run("serve", "cp")
    app.write("k", "1")
    for node in cluster.nodes.values():
        node.client().hset("holdfast:guard", mapping={"region_epoch": 2, "state": "fenced"})
    reply = app.write("k", "2")
    assert (reply.status, reply.code) == (503, "fenced")
    health = app.request("GET", "/health", token=None)
    assert (health.status, health.json["reason"]) == (503, "fenced")
    for node in cluster.nodes.values():
        node.client().hset("holdfast:guard", mapping={"state": "member"})
    wait_for("serves at the new epoch", lambda: app.write("k", "3").status == 200)
    assert app.read("k").json["version"].startswith("00000002.")


def test_raising_the_membership_epoch_fails_no_request(cluster: Cluster) -> None:
    app = cluster.run("serve", "cp")
    for epoch in (2, 3):
        for node in cluster.nodes.values():
            node.client().hset("holdfast:guard", "membership_epoch", epoch)
            assert app.write("k", str(epoch)).status == 200
            assert app.read("k").json["value"] == str(epoch)


def test_a_write_waits_for_an_epoch_change_even_if_a_dead_node_was_last_seen_at_the_old_epoch(cluster: Cluster) -> None:
    app = cluster.run("serve", "cp", NETWORK_TIMEOUT_SEC="8")
    assert app.write("k", "1").status == 200
    cluster.nodes["db_g1"].kill()
    wait_for("it is missed", lambda: app.read("k") and app.metric('circuit_breaker_state{node="db_g1"}') == 2)
    first, second = (cluster.nodes[name].client() for name in ("db_g2", "db_g3"))

    def script_calls() -> int:
        return second.info("commandstats")["cmdstat_evalsha"]["calls"]

    first.hset("holdfast:guard", "membership_epoch", 2)
    before = script_calls()
    with ThreadPoolExecutor(1) as client:
        written = client.submit(app.write, "k", "2")
        wait_for("the write waits, or has given up", lambda: written.done() or script_calls() > before + 20)
        second.hset("holdfast:guard", "membership_epoch", 2)
    assert written.result().status == 200, written.result().json


def test_a_lagging_node_does_not_resurrect_a_deleted_key(cluster: Cluster) -> None:
    app = cluster.run("serve", "cp")
    app.write("k", "1")
    cluster.nodes["db_g3"].kill()
    assert app.delete("k").status == 200
    cluster.nodes["db_g3"].start()
    cluster.nodes["db_g1"].kill()
    wait_for("readable", lambda: app.read("k").code != "no_quorum")
    assert app.read("k").status == 404


def test_concurrent_writers_end_in_one_value_and_every_acknowledged_write_is_counted(cluster: Cluster) -> None:
    apps = [cluster.run("serve", "cp", zone, NETWORK_TIMEOUT_SEC=str(TIMEOUT_SEC)) for zone in ("db_g1", "db_g2")]

    def work(writer: int) -> list[tuple[str, str]]:
        done = []
        for i in range(25):
            value = f"w{writer}-{i}"
            reply = apps[writer % 2].write("contended", value)
            assert reply.status == 200, reply.body
            done.append((reply.json["version"], value))
        return done

    with ThreadPoolExecutor(8) as pool:
        versions = [pair for part in pool.map(work, range(8)) for pair in part]
    assert len({v for v, _ in versions}) == 200, "every write has its own tag"
    final = max(versions)
    for app in apps:
        assert (app.read("contended").json["version"], app.read("contended").json["value"]) == final
        assert app.metric('app_requests_total{mode="cp",operation="write",status="success"}') == 100


def test_reads_are_monotonic_while_nodes_lag(cluster: Cluster) -> None:
    """One writer and two readers use two app instances, while each node in turn is paused and resumed."""
    apps = [cluster.run("serve", "cp"), cluster.run("serve", "cp", "db_g2")]
    apps[0].write("seq", "0")
    over = Event()

    def flap() -> None:
        while not over.is_set():
            for node in cluster.nodes.values():
                node.signal(signal.SIGSTOP)
                time.sleep(0.03)
                node.signal(signal.SIGCONT)
                time.sleep(0.01)

    def reads(app_number: int) -> int:
        last = count = 0
        while not over.is_set():
            reply = apps[app_number].read("seq")
            if reply.status == 200:
                value = int(reply.json["value"])
                assert value >= last
                last, count = value, count + 1
        return count

    with ThreadPoolExecutor(3) as pool:
        futures = [pool.submit(flap), pool.submit(reads, 0), pool.submit(reads, 1)]
        try:
            for i in range(1, 120):
                assert apps[i % 2].write("seq", str(i)).status in (200, 503, 504)
        finally:
            over.set()
        assert all(f.result() > 20 for f in futures[1:])
