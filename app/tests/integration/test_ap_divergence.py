"""AP anti-entropy on real nodes: damage that bypasses replication is repaired and reported, with no false alarms."""

from __future__ import annotations

import time

import pytest

from holdfast.ap import divergence

from app.tests.integration.ap_zones import BOUND, PERIOD, ZONES, checks, contents, converged, repaired, start
from tests.support.service.cluster import App, Cluster
from tests.support.waiting import wait_for


def test_damage_on_one_node_is_found_repaired_and_reported(cluster: Cluster) -> None:
    apps, replicators = start(cluster, DIVERGENCE_CHECK_SEC=PERIOD)
    for i in range(40):
        assert apps[i % 3].write(f"k{i}", "first").status == 200
    apps[0].write("changed", "old")
    wait_for("old everywhere", lambda: converged(cluster))
    old = cluster.nodes["db_g2"].client().hgetall("ap:changed")
    apps[0].write("changed", "new")
    apps[1].delete("k3")
    wait_for("convergence", lambda: converged(cluster))
    wanted = contents(cluster, "db_g1")
    client = cluster.nodes["db_g2"].client()
    client.delete("ap:k1", "ap:k2", "ap:k3")  # k1 was written on db_g2, k2 on db_g3; k3 is a tombstone
    for name in ("db_g1", "db_g2"):  # k6 is also lost on its origin db_g1, so only db_g3 still has it
        assert cluster.nodes[name].client().delete("ap:k6") == 1
    client.hset("ap:changed", mapping=old)
    outdated = dict(old) | {b"v": b"outdated"}
    client.hset("ap:only-here", mapping=outdated)
    wait_for("damage is repaired", lambda: converged(cluster), BOUND, pause=0.2)
    assert contents(cluster, "db_g3") == wanted | {b"ap:only-here": outdated}
    wait_for("counted: five on db_g2, two on db_g1, one on db_g3", lambda: repaired(replicators) == 8)
    wait_for("reported", lambda: divergence_events(replicators) >= {"DIVERGENCE_FOUND", "DIVERGENCE_REPAIRED"})
    gauges = [(r, f'ap_divergent_buckets{{node="{o}"}}') for r in replicators for o in ZONES if o != zone_of(r)]
    wait_for("reported as over", lambda: sum(r.metric(g) for r, g in gauges) == 0)
    assert repaired(replicators) == 8


def divergence_events(replicators: list[App]) -> set[str]:
    return {e["event"] for r in replicators for e in r.entries() if e["event"].startswith("DIVERGENCE_")}


def zone_of(app: App) -> str:
    return next(e["local_node"] for e in app.entries() if e["event"] == "REPLICATE_STARTED")


@pytest.mark.long
def test_a_healthy_cluster_under_load_reports_no_divergence(cluster: Cluster) -> None:
    apps, replicators = start(cluster, DIVERGENCE_CHECK_SEC=PERIOD)
    end = time.monotonic() + divergence.LAG_MS / 1000 + 8
    number = 0
    while time.monotonic() < end:
        number += 1
        assert apps[number % 3].write(f"k{number % 400}", str(number)).status == 200
        if number % 10 == 0:
            assert apps[number % 3].delete(f"k{(number * 7) % 400}").status == 200
    wait_for("several checks", lambda: checks(replicators) >= 5)
    assert repaired(replicators) == 0
    assert not [e for r in replicators for e in r.entries() if e["event"] == "DIVERGENCE_FOUND"]


def test_divergence_checks_continue_after_a_node_restart(cluster: Cluster) -> None:
    apps, replicators = start(cluster, DIVERGENCE_CHECK_SEC=PERIOD)
    apps[0].write("k", "1")
    wait_for("checks", lambda: checks(replicators) >= 1)
    node = cluster.nodes["db_g3"]
    node.kill()
    node.start()
    before = checks(replicators)
    wait_for("checks continue", lambda: checks(replicators) >= before + 2)
    assert repaired(replicators) == 0
