"""`holdfast parked` lists future-dated AP entries, and gives them current versions on the node that wrote them."""

from __future__ import annotations

import shutil
import time
from pathlib import Path

from app.tests.integration.ap_zones import HOUR_MS, ZONES, contents, converged, far_ahead, parked, start
from app.tests.integration.repairs import repair
from tests.support.service.cluster import Cluster
from tests.support.waiting import wait_for


def test_future_dated_entries_are_listed_and_restamped(cluster: Cluster) -> None:
    apps, _replicators = start(cluster)
    apps[1].write("both", "before")
    wait_for("convergence", lambda: converged(cluster) and contents(cluster, "db_g1"))
    origin, reader = cluster.nodes["db_g1"].client(), cluster.nodes["db_g2"].client()
    origin.hset("holdfast:ap", "hlc", far_ahead(cluster))
    for key, value in (("once", "1"), ("twice", "old"), ("twice", "new"), ("both", "future"), ("gone", "x")):
        assert apps[0].write(key, value).status == 200
    assert apps[0].delete("gone").status == 200
    wait_for("parked", lambda: all(cluster.nodes[z].client().hlen("holdfast:parked") == 6 for z in ZONES[1:]))
    assert apps[1].write("both", "meanwhile").status == 200
    code, lines = parked(cluster, "list")
    assert code == 0
    assert {(x["node"], x["state"]) for x in lines} == {
        ("db_g1", "held"),
        ("db_g2", "parked"),
        ("db_g3", "parked"),
    }
    assert all(x["origin"] == "db_g1" and HOUR_MS - 60_000 < x["ahead_ms"] < HOUR_MS + 60_000 for x in lines)
    code, lines = parked(cluster, "restamp", "db_g1")
    assert (code, lines[-1]["code"]) == (5, "not_confirmed")
    assert reader.hlen("holdfast:parked") == 6, "an unconfirmed restamp must change nothing"
    code, lines = parked(cluster, "restamp", "db_g1", "--confirm", "db_g1")
    assert code == 0, lines
    assert sum(x["event"] == "ENTRY_RESTAMPED" for x in lines) >= 6
    wait_for("convergence", lambda: converged(cluster))
    held = {k.decode(): v[b"v"].decode() for k, v in contents(cluster, "db_g3").items() if v[b"k"] == b"v"}
    assert held == {"ap:once": "1", "ap:twice": "new", "ap:both": "future"}
    assert all(cluster.nodes[z].client().hlen("holdfast:parked") == 0 for z in ZONES)
    wait_for("the metric", lambda: all(a.metric("ap_parked_entries") == 0 for a in apps))
    wait_for("the origin's clock is of now", lambda: apps[0].write("k", "1").status == 200)
    assert int(origin.hget("holdfast:ap", "hlc")[:12], 16) < time.time() * 1000 + 5000
    assert apps[2].delete("once").status == 200
    wait_for("deletes work", lambda: [a.read("once").status for a in apps] == [404, 404, 404])
    assert parked(cluster, "list") == (0, [{"error": ""}])
    code, lines = parked(cluster, "restamp", "db_g1", "--confirm", "db_g1")
    assert (code, lines[-1]["written_anew"]) == (0, 0), "a second restamp must change nothing"


def test_an_entry_that_its_origin_lost_is_restamped_from_a_parked_copy(cluster: Cluster) -> None:
    apps, _replicators = start(cluster)
    wait_for("merged", lambda: converged(cluster))
    origin, reader = cluster.nodes["db_g1"].client(), cluster.nodes["db_g2"].client()
    origin.hset("holdfast:ap", "hlc", far_ahead(cluster))
    apps[0].write("lost", "only elsewhere")
    wait_for("parked", lambda: all(cluster.nodes[z].client().hlen("holdfast:parked") == 1 for z in ZONES[1:]))
    origin.delete("ap:lost")
    code, lines = parked(cluster, "restamp", "db_g1", "--confirm", "db_g1")
    assert code == 0, lines
    wait_for("back", lambda: [a.read("lost").json.get("value") for a in apps] == ["only elsewhere"] * 3)
    assert reader.hlen("holdfast:parked") == 0


def test_a_node_restored_from_a_snapshot_does_not_reuse_a_parked_version(cluster: Cluster, tmp_path: Path) -> None:
    origin, snapshot = cluster.nodes["db_g1"], tmp_path / "snapshot"
    origin.client().hset("holdfast:ap", "hlc", far_ahead(cluster))
    shutil.copytree(origin.directory / "data", snapshot)
    apps, _replicators = start(cluster)
    before = apps[0].write("k", "before").json
    wait_for("parked", lambda: all(cluster.nodes[z].client().hlen("holdfast:parked") == 1 for z in ZONES[1:]))
    origin.kill()
    origin.wipe()
    shutil.copytree(snapshot, origin.directory / "data")
    origin.start()
    assert repair(cluster, "db_g1", "--suspect")[0] == 0
    after = cluster.run("serve", "ap", "db_g1", NETWORK_TIMEOUT_SEC="5").write("k", "after").json
    assert before["acks"] == after["acks"] == ["db_g1"]
    assert after["version"] > before["version"]


def test_restamp_is_refused_if_the_node_is_down_or_its_clock_cannot_be_checked(cluster: Cluster) -> None:
    cluster.nodes["db_g3"].kill()
    code, lines = parked(cluster, "restamp", "db_g1", "--confirm", "db_g1")
    assert (code, lines[-1]["code"]) == (4, "clock"), lines
    code, lines = parked(cluster, "restamp", "db_g3", "--confirm", "db_g3")
    assert (code, lines[-1]["code"]) == (3, "no_answer"), lines
    code, lines = parked(cluster, "restamp", "nobody")
    assert code == 2
    assert "NODES" in lines[0]["error"]
