"""One real node has old or altered data (docs/storage-faults.md). Also, verification must not cost availability."""

from __future__ import annotations

import signal
from concurrent.futures import ThreadPoolExecutor
from pathlib import Path

import pytest

from app.tests.integration.disks import (
    COMPARING,
    GUARD,
    PATIENT,
    aof,
    contents,
    counts,
    damaged,
    identical,
    is_trusted,
    put_everywhere,
    stopped,
)
from app.tests.integration.health_command import findings
from app.tests.integration.repairs import fill, load, repair
from tests.support.service.cluster import Cluster, release_options
from tests.support.service.two_regions import Regions
from tests.support.waiting import wait_for

FUTURE = f"00010001.{1:016x}.{0:028x}"


def test_old_and_altered_data_is_not_served_and_is_corrected_and_reported(cluster: Cluster) -> None:
    app = cluster.run("serve", "cp", **PATIENT)
    bad, *good = cluster.nodes.values()
    put_everywhere(cluster, app, {"altered": b"balance=1000", "replaced": b"old", "collected": b"old", "name": b"1"})
    bad.client().hset("ap:unreplicated", mapping={"ver": f"00000001.{1:016x}.db_g1", "k": "v", "v": "kept"})
    snapshot, stale = aof(bad).read_bytes(), app.kv("GET", "replaced").headers["ETag"]
    put_everywhere(cluster, app, {"replaced": b"new", "lock": b"held"})
    with stopped(bad):
        floor = app.kv("DELETE", "collected").json["version"]
        for node in good:
            node.client().pipeline().delete("cp:collected").hset("holdfast:cp", "floor", floor).execute()
        aof(bad).write_bytes(snapshot.replace(b"=1000", b"=9000").replace(b"cp:name", b"cp:n\xe1me"))
    expected = contents(good[0])
    wait_for("the instance is connected", lambda: app.metric('node_verified_timestamp_seconds{node="db_g1"}') == 0)
    for _ in range(10):
        assert [app.kv("GET", key).body for key in ("altered", "replaced")] == [b"balance=1000", b"new"]
        assert app.kv("GET", "collected").status == 404
        assert app.kv("PUT", "lock", b"mine", headers={"If-None-Match": "*"}).status == 412
        assert app.kv("PUT", "replaced", b"mine", headers={"If-Match": stale}).status == 412
    cluster.run("replicate", "ap", "db_g2")
    wait_for("it is verified", lambda: is_trusted(bad))
    assert [contents(node) for node in cluster.nodes.values()] == [expected] * 3
    assert damaged(cluster) == ["db_g1"]
    assert bad.client().hget("ap:unreplicated", "v") == b"kept"


@pytest.mark.long
@pytest.mark.parametrize("field", ["v", "t", "p"])
def test_damage_that_nobody_reads_is_found_and_the_suggested_command_repairs_the_replica_too(
    regions: Regions, field: str
) -> None:
    west = regions.west
    app = west.run("serve", "cp", **PATIENT)
    put_everywhere(west, app, {"k": b"right"})
    right = west.nodes["db_g2"].client().hgetall("cp:k")
    west.nodes["db_g2"].client().hset("cp:k", field, FUTURE)
    west.run("replicate", "ap", "db_g1", COMPARING)
    wait_for("the alert's metric", lambda: app.metric('node_damaged{node="db_g2"}'))
    assert damaged(west) == ["db_g2"]
    assert {app.kv("GET", "k").body for _ in range(30)} == {b"right"}
    assert repair(west, *findings(west)["NodeDamaged db_g2"].partition("holdfast repair")[2].split())[0] == 0
    wait_for("the alert ends", lambda: not app.metric('node_damaged{node="db_g2"}'))
    wait_for("the replica", lambda: regions.east.nodes["db_g2"].client().hgetall("cp:k") == right)


@pytest.mark.long
@pytest.mark.parametrize("field", ["v", "t"])
def test_a_read_reports_damage_and_fails_only_for_that_key_without_a_third_node(cluster: Cluster, field: str) -> None:
    app = cluster.run("serve", "cp", **PATIENT)
    put_everywhere(cluster, app, {"k": b"right", "other": b"right"})
    cluster.nodes["db_g1"].client().hset("cp:k", field, FUTURE)
    seen = set()
    wait_for("a read notices", lambda: seen.add(app.kv("GET", "k").body) or damaged(cluster) == ["db_g1"])
    assert seen == {b"right"}
    cluster.nodes["db_g3"].kill()
    assert [app.kv("GET", key).status for key in ("k", "other")] == [503, 200]


@pytest.mark.long
def test_a_floor_and_a_tag_that_are_damaged_on_every_node_are_repaired(cluster: Cluster) -> None:
    app = cluster.run("serve", "cp", **PATIENT)
    collected = app.kv("DELETE", "gone").json["version"]
    put_everywhere(cluster, app, {"k": b"kept"})
    for node in cluster.nodes.values():
        node.client().pipeline().hset("holdfast:cp", "floor", FUTURE).hset("cp:k", "t", FUTURE).execute()
    assert app.kv("PUT", "new", b"v").code == "no_quorum"
    for name in cluster.nodes:
        assert repair(cluster, name, "--suspect")[0] == 0
        assert app.kv("PUT", "new", b"v").status == 200
    assert all(collected < contents(node)[b"floor"].decode() < "00000002" for node in cluster.nodes.values())
    assert (app.kv("GET", "k").body, damaged(cluster)) == (b"kept", [])


@pytest.mark.long
def test_a_damaged_region_epoch_in_a_guard_does_not_close_the_region(cluster: Cluster) -> None:
    app, bad = cluster.run("serve", "cp", **PATIENT), cluster.nodes["db_g1"]
    cluster.run("replicate", "ap", "db_g2")
    with load(app) as seen:
        with stopped(bad):
            aof(bad).write_bytes(aof(bad).read_bytes().replace(b"n_epoch\r\n$1\r\n1", b"n_epoch\r\n$1\r\n9"))
        wait_for("it votes", lambda: counts(app, "db_g1"))
    assert (set(seen["codes"]), damaged(cluster)) == ({"success"}, ["db_g1"])


@pytest.mark.long
def test_a_rolling_restart_fails_no_request_of_this_release_or_the_last(regions: Regions, tmp_path: Path) -> None:
    west = regions.west
    fill(west, 3000)
    new = west.run("serve", "cp", **PATIENT)
    old = west.run("serve", "cp", **release_options(tmp_path), **PATIENT)
    replicators = [west.run("replicate", "ap", name) for name in west.nodes]
    with load(new) as seen_new, load(old) as seen_old:
        for node in [*west.nodes.values()] * 3:
            node.kill()
            node.start()
            wait_for("it votes", lambda n=node: is_trusted(n) and counts(new, n.name) and counts(old, n.name))
    assert (set(seen_new["codes"]), set(seen_old["codes"]), damaged(west)) == ({"success"}, {"success"}, [])
    assert [len(node.client().keys("cp:old*")) for node in west.nodes.values()] == [3000] * 3
    assert "NODE_ACCEPTED" not in {entry["event"] for one in (new, *replicators) for entry in one.entries()}
    for process in (new, *replicators):  # a rollback
        process.stop()
    west.nodes["db_g1"].kill()
    assert old.read("old1").json["value"] == "value 1"


@pytest.mark.long
@pytest.mark.parametrize("fault", [signal.SIGKILL, signal.SIGSTOP])
def test_a_node_votes_if_a_source_and_its_verifier_fail_during_its_verification(cluster: Cluster, fault: int) -> None:
    fill(cluster, 60_000)
    app, (node, source, _) = cluster.run("serve", "cp"), cluster.nodes.values()
    verifier = cluster.run("replicate", "ap", "db_g2")
    node.kill()
    node.start()
    wait_for("the copy has begun", lambda: node.client().dbsize() > 40_100)
    verifier.process.kill()
    source.signal(fault)
    assert not is_trusted(node)
    other = cluster.run("replicate", "ap", "db_g3")
    wait_for("CP serves", lambda: counts(app, "db_g1"))
    wait_for("it is reported", lambda: "NODE_ACCEPTED" in other.log.read_text() + app.log.read_text())
    assert app.metric('node_verified_timestamp_seconds{node="db_g1"}') == 0
    assert [app.read(f"old{n}").json["value"] for n in range(30)] == [f"value {n}" for n in range(30)]


@pytest.mark.long
def test_a_quorum_check_waits_for_a_running_verification(cluster: Cluster) -> None:
    fill(cluster, 90_000)
    node = cluster.nodes["db_g1"]
    node.kill()
    node.start()
    with ThreadPoolExecutor(1) as pool:
        pool.submit(repair, cluster, "--all")
        wait_for("the copy has begun", lambda: node.client().dbsize() > 60_100)
        assert repair(cluster, "db_g2", "--suspect", "--check")[0] == 0


@pytest.mark.long
def test_large_values_are_verified_on_a_full_node(cluster: Cluster) -> None:
    app, node = cluster.run("serve", "cp", **PATIENT), cluster.nodes["db_g1"]
    put_everywhere(cluster, app, {f"k{n}": b"right" * 80_000 for n in range(10)})
    with stopped(node):
        aof(node).write_bytes(aof(node).read_bytes().replace(b"\nright", b"\nwrong"))
    for each in cluster.nodes.values():
        each.client().config_set("maxmemory", 1)
    cluster.run("replicate", "ap", "db_g2")
    wait_for("it is verified", lambda: is_trusted(node) and node.client().hexists(GUARD, "verified_ms"))
    assert identical(*cluster.nodes.values())
