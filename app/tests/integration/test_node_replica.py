"""A node of the active region that is mistakenly made a replica stops voting, but does not count as failing."""

from __future__ import annotations

from app.tests.integration.node_faults import FAST_SEC, TIMEOUT_SEC, Load, assert_rejoins, breaker
from tests.support.service.cluster import Cluster, Node
from tests.support.waiting import wait_for


def replica(node: Node) -> None:
    node.client().execute_command("REPLICAOF", "127.0.0.1", "1")


def no_replica(node: Node) -> None:
    node.client().execute_command("REPLICAOF", "NO", "ONE")


def test_one_accidental_replica_fails_no_request_and_two_lose_the_quorum(cluster: Cluster) -> None:
    app = cluster.run("serve", "cp", NETWORK_TIMEOUT_SEC=str(TIMEOUT_SEC))
    load = Load(app)
    wait_for("writes", lambda: load.codes["ok"] > 20)
    replica(cluster.nodes["db_g1"])
    wait_for("seen", lambda: breaker(app, "db_g1")["guard"] == "replica")
    wait_for("writes continue", lambda before=load.codes["ok"]: load.codes["ok"] > before + 20)
    assert set(load.codes) == {"ok"}, "one faulty node must not fail any request"
    assert load.slowest < FAST_SEC, "requests must not wait for the faulty node"
    replica(cluster.nodes["db_g2"])
    wait_for("refusals", lambda: load.codes["no_quorum"] > 5)
    assert not app.ready()
    count = load.codes["ok"]
    assert app.write("false", "majority").code == "no_quorum"
    assert load.codes["ok"] == count, "no write is acknowledged without a majority"
    assert breaker(app, "db_g1")["state"] == "CLOSED"
    for name in ("db_g1", "db_g2"):
        no_replica(cluster.nodes[name])
    wait_for("writes again", lambda: load.codes["ok"] > count + 20)
    assert_rejoins(cluster, app, "db_g1")
    assert_rejoins(cluster, app, "db_g2")
    load.stop()
    assert set(load.codes) <= {"ok", "no_quorum", "outcome_unknown"}
    load.check()
