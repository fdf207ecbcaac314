"""Expired keys are collected after EXPIRY_GRACE_SEC, without waiting for the one-day grace period of tombstones."""

from __future__ import annotations

import time
from pathlib import Path

import pytest

from holdfast.ap.collect import Marks
from holdfast.ap.divergence import Digest
from holdfast.errors import NotFound
from holdfast.nodes import scripts
from holdfast.versions import Tag, sealed

from app.tests.integration.ap_zones import plant
from app.tests.integration.cp_registers import ABSENT, PRESENT, everywhere, future_tag, service, tag
from app.tests.integration.early_collection import MODES, SETTINGS, replicators, stored
from tests.support.service.cluster import PASSWORD, App, Cluster, release_options
from tests.support.service.two_regions import NAMES, Regions
from tests.support.waiting import wait_for


def blocked(running: list[App], reason: str) -> bool:
    return all(r.metric(f'expiry_collection_blocked{{reason="{reason}"}}') for r in running)


def is_sealed(held: bytes | None) -> bool:
    return bool(held) and (writer := Tag.parse(held.decode()).writer) == sealed(writer)


def expire(apps: list[App], key: str) -> None:
    """Write the key without a TTL, then overwrite it with a value that expires after 1 ms."""
    for app in apps:
        for query in ("", "?ttl=0.001"):
            wait_for("written", lambda a=app, q=query: a.kv("PUT", key, b"x", q).status == 200)


def full_passes(cluster: Cluster) -> None:
    """Wait for two full passes of the CP and AP collectors.

    Each pass is detected by planting an old tombstone and waiting for it to disappear.
    """
    for _pass in range(2):
        plant(cluster, NAMES[:1], "ancient", 1000, "d", b"")
        cluster.nodes[NAMES[0]].client().hset("cp:ancient", mapping={"t": tag(1), "k": "d", "v": ""})
        wait_for("a pass", lambda: not stored(cluster) & {"cp:ancient", "ap:ancient"}, pause=0.1)


def test_expiring_a_key_needs_no_extra_memory_and_full_nodes_stay_readable(cluster: Cluster) -> None:
    clients = [node.client() for node in cluster.nodes.values()]

    def size(key: str) -> int:
        wait_for("all nodes have it", lambda: len(set(everywhere(cluster, f"cp:{key}", "t"))) == 1)
        return max(client.memory_usage(f"cp:{key}") for client in clients)

    with service(cluster) as cp:
        cp.write("live", b"x")
        cp.write("plain", b"", ttl_ms=1)
        deadline = cp.write("conditional", b"", ttl_ms=1, condition=ABSENT).expires_ms
        before = {key: size(key) for key in ("plain", "conditional")}
        wait_for("the deadline", lambda: time.time() * 1000 > deadline)
        for client in clients:
            client.config_set("maxmemory", 1)
        for key, alive in before.items():
            with pytest.raises(NotFound):
                cp.read(key)
            assert size(key) <= alive
        for client in clients:  # leave open Paxos promises, as a crashed writer would
            client.config_set("maxmemory", 0)
            client.hset("cp:live", "p", future_tag())
            client.hset("cp:plain", "p", future_tag())
            client.config_set("maxmemory", 1)
        assert cp.read("live").value == b"x"
        with pytest.raises(NotFound):
            cp.read("plain")


def test_full_nodes_collect_expired_keys_early_and_keep_deleted_ones(cluster: Cluster) -> None:
    ap = cluster.run("serve", "ap", **SETTINGS)
    replicators(cluster)
    with service(cluster) as cp:
        cp.delete("deleted")
        cp.write("released", b"x", ttl_ms=3_600_000)
        cp.delete("released", PRESENT)
        cp.write("live", b"x", ttl_ms=3_600_000)
        cp.write("unread", b"x", ttl_ms=1)
    assert ap.kv("DELETE", "deleted").status == ap.kv("PUT", "live", b"x", "?ttl=3600").status == 200
    expire([ap], "unread")
    wait_for(
        "replicated",
        lambda: all(everywhere(cluster, "ap:live", "k")) and len({*everywhere(cluster, "ap:unread", "k")}) == 1,
    )
    ballot = future_tag()
    for name, node in cluster.nodes.items():
        client = node.client()
        client.hset("cp:read", mapping={"t": ballot, "p": ballot, "k": f"d l={tag(1)}", "v": ""})
        missed = {"t": tag(1), "k": "v"} if name == "db_g3" else {"t": tag(2), "k": "v e=5"}
        client.hset("cp:missed", mapping={**missed, "v": "x"})
        client.config_set("maxmemory", 1)
    kept = {"cp:deleted", "cp:released", "cp:live", "ap:deleted", "ap:live"}
    wait_for("collected", lambda: stored(cluster) <= kept, pause=0.1)
    assert stored(cluster) == kept


def test_digests_omit_expired_values_only_while_they_can_be_collected_early(cluster: Cluster) -> None:
    def entries() -> int | None:
        digests = cluster.nodes[NAMES[0]].client().hgetall(scripts.DIGESTS)
        return Digest.unpack(digests[max(digests)]).entries if digests else None

    for key, kind in {"expired": "v e=5", "deleted": "d"}.items():
        plant(cluster, NAMES, key, int(time.time() - 3600) * 1000, kind, b"")
    settings = {**SETTINGS, "EXPIRY_GRACE_SEC": "60", "DIVERGENCE_CHECK_SEC": "0.5"}
    for names, expected in ((NAMES[:1], 2), (NAMES[1:], 1)):
        for name in names:
            cluster.run("replicate", "ap", name, **settings)
        wait_for(f"a digest of {expected}", lambda count=expected: entries() == count, pause=0.1)
    assert stored(cluster) == {"ap:expired", "ap:deleted"}


@pytest.mark.long
def test_early_collection_waits_for_a_disconnected_replica_and_for_the_old_region(regions: Regions) -> None:
    west, east = regions.west, regions.east
    running, apps = replicators(west), [west.run("serve", mode, **SETTINGS) for mode in MODES]
    regions.cables["db_g3"].cut = True
    expire(apps, "first")
    wait_for("the lost replica is reported", lambda: blocked(running, "standby"), pause=0.2)
    full_passes(west)
    assert stored(west) == {"cp:first", "ap:first"}
    regions.cables["db_g3"].cut = False
    wait_for("collected", lambda: not stored(west), pause=0.1)
    regions.in_step()
    assert all(node["horizon_ms"] for node in east.region("status", **SETTINGS)[1]["nodes"].values())

    west.stop()
    regions.fail_over()
    running = replicators(east)
    expire([east.run("serve", mode, **SETTINGS) for mode in MODES], "second")
    for node in west.nodes.values():
        node.start()
    wait_for("the old region is reported", lambda: blocked(running, "standby"), pause=0.2)
    full_passes(east)
    assert stored(east) == {"cp:second", "ap:second"}
    for name, node in west.nodes.items():
        node.client().config_set("masteruser", "tester", "masterauth", PASSWORD)
        node.client().replicaof("127.0.0.1", east.nodes[name].port)
    wait_for("collected", lambda: not stored(east), pause=0.1)


@pytest.mark.parametrize(
    ("safe", "merged"), [((5, 10), True), pytest.param((5, 20), False, marks=pytest.mark.long), ((5, None), False)]
)
def test_a_replica_that_missed_only_early_ap_collections_needs_no_repair(
    regions: Regions, safe: tuple[int, int | None], merged: bool
) -> None:
    """The last replica misses the second of two collection batches.

    ``safe`` holds each batch's safe mark (see ap/collect.py), or None if the batch's replicator recorded none.
    """
    for mark, safe_mark, names in zip((10, 20), safe, (NAMES, NAMES[:2]), strict=True):
        for name in names:
            client = regions.west.nodes[name].client()
            client.hset(scripts.AP_STATE, mapping={"mark": mark} if safe_mark else {"mark": mark, "done": mark})
            guard = client.hmget(
                scripts.GUARD, "region", "node", "region_epoch", "membership_epoch", "incarnation", "state"
            )
            if safe_mark:
                client.eval(scripts.AP_COLLECT_DROP.source, 2, scripts.GUARD, scripts.AP_STATE, *guard, mark, safe_mark)
    regions.in_step()
    regions.west.kill_nodes()
    regions.fail_over()
    first, _, last = (
        Marks(*map(int, n.client().hmget(scripts.AP_STATE, "mark", "done"))) for n in regions.east.nodes.values()
    )
    assert last.before(first) is not merged


@pytest.mark.long
def test_early_collection_survives_an_upgrade_from_76714929_and_a_rollback(cluster: Cluster, tmp_path: Path) -> None:
    released = SETTINGS | release_options(tmp_path, "76714929")
    old = [cluster.run("serve", mode, **released) for mode in MODES]
    new = [cluster.run("serve", mode, **SETTINGS) for mode in MODES]
    old_replicator, running = cluster.run("replicate", "ap", NAMES[0], **released), replicators(cluster, NAMES[1:])
    expire(old, "old")
    expire(new, "new")
    versions = [app.kv("PUT", "live", b"x", "?ttl=3600").headers["ETag"] for app in new]
    wait_for("the old replicator is reported", lambda: blocked(running, "replicator"), pause=0.2)
    assert {app.kv("GET", key).status for app in (*old, *new) for key in ("old", "new")} == {404}
    wait_for("sealed", lambda: all(is_sealed(t) for t in everywhere(cluster, "cp:old", "t")), pause=0.1)
    assert len(stored(cluster)) == 6
    assert not any(everywhere(cluster, scripts.GUARD, "horizon_ms"))

    old_replicator.stop()
    running += replicators(cluster, NAMES[:1])
    wait_for("collected", lambda: stored(cluster) == {"cp:live", "ap:live"}, pause=0.1)

    running.pop().stop()
    wait_for("the stopped replicator is reported", lambda: blocked(running, "replicator"), pause=0.2)
    expire(new, "left")
    wait_for("sealed", lambda: all(is_sealed(t) for t in everywhere(cluster, "cp:left", "t")), pause=0.1)
    for process in (*running, *new):
        process.stop()
    for app, version in zip(old, versions, strict=True):
        assert app.kv("GET", "live").headers["ETag"] == version
        assert [item["key"] for item in app.request("GET", "/v1/kv").json["items"]] == ["live"]
    assert old[0].kv("PUT", "live", b"y", "?ttl=0.001", headers={"If-Match": versions[0]}).status == 200
    for name in NAMES:
        cluster.run("replicate", "ap", name, **released, TOMBSTONE_GRACE_SEC="1")
    wait_for("the old release collects the rest", lambda: stored(cluster) == {"ap:live"}, pause=0.1)
    assert not [entry for app in cluster.apps for entry in app.entries() if entry.get("level") == "ERROR"]
