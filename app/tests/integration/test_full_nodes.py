"""Nodes at maxmemory: clients get a clear error, and can still read and delete to free space."""

from __future__ import annotations

from collections.abc import Iterable

import pytest

from holdfast.errors import NoQuorum

from app.tests.integration.ap_zones import ZONES, converged
from app.tests.integration.cp_registers import service, tag
from tests.support.service.cluster import App, Cluster, Reply
from tests.support.waiting import wait_for

VALUE = "x" * 50_000
PATIENT = {"NETWORK_TIMEOUT_SEC": "5"}


def used(cluster: Cluster, name: str) -> int:
    return int(cluster.nodes[name].client().info("memory")["used_memory"])


def limit(cluster: Cluster, names: Iterable[str], room: int) -> None:
    for name in names:
        cluster.nodes[name].client().config_set("maxmemory", used(cluster, name) + room)


def health(app: App) -> Reply:
    return app.request("GET", "/health", token=None)


def held(cluster: Cluster, mode: str) -> int:
    return sum(len(node.client().keys(f"{mode}:*")) for node in cluster.nodes.values())


@pytest.mark.parametrize(("mode", "code"), [("cp", "no_quorum"), ("ap", "unavailable")])
def test_a_full_store_refuses_writes_until_clients_delete_keys(cluster: Cluster, mode: str, code: str) -> None:
    app = cluster.run("serve", mode, **PATIENT)
    for zone in ZONES:
        cluster.run("replicate", "ap", zone, TOMBSTONE_GRACE_SEC="0.5")
    assert set(health(app).json) == {"status", "mode", "zone", "version", "data_format", "max_data_format"}
    limit(cluster, ZONES, 2_000_000)
    count = next(n for n in range(500) if app.write(f"k{n}", VALUE).status != 200)
    assert count > 5
    limit(cluster, ZONES, -100_000)  # lower the limit, so that fluctuating buffers cannot make room
    refused = wait_for("a certain refusal", lambda: (r := app.write("more", VALUE)).status == 503 and r)
    assert (refused.code, refused.json["reason"]) == (code, "store_full")
    ready = wait_for("all are known to be full", lambda: len((h := health(app)).json.get("full_nodes", ())) == 3 and h)
    assert (ready.status, ready.json["warning"]) == (200, "store_full")
    assert app.read("k0").json["value"] == VALUE
    keys = [*(f"k{n}" for n in range(count + 1)), "more"]
    for key in keys:
        assert app.delete(key).status == 200
    wait_for("every node has dropped values and tombstones", lambda: held(cluster, mode) == 0, pause=0.1)
    wait_for("writes are taken again", lambda: app.write("after", VALUE).status == 200)


def test_an_unevenly_full_store_refuses_only_the_values_that_do_not_fit_and_stores_them_nowhere(
    cluster: Cluster,
) -> None:
    limit(cluster, ZONES[:2], 950_000)
    app = cluster.run("serve", "cp", **PATIENT)
    refused = app.write("large", "x" * 1_000_000)
    assert (refused.status, refused.json["reason"], refused.headers["Retry-After"]) == (503, "store_full", "1")
    assert held(cluster, "cp") == 0
    assert app.write("small", "v").status == 200
    limit(cluster, ZONES[:1], 20_000_000)
    wait_for("a quorum has room", lambda: app.write("large", "x" * 1_000_000).status == 200, pause=0.2)


def test_a_key_that_two_full_nodes_missed_can_be_read_and_deleted(cluster: Cluster) -> None:
    app = cluster.run("serve", "cp", **PATIENT)
    for key in ("read", "deleted"):
        assert app.write(key, "v").status == 200
    wait_for("all nodes have both", lambda: held(cluster, "cp") == 6)
    for name in ZONES[1:]:
        client = cluster.nodes[name].client()
        client.delete("cp:read", "cp:deleted")
        client.setrange("ballast", 20_000_000, "x")
    limit(cluster, ZONES[1:], -400_000)
    assert app.delete("deleted").status == 200
    assert app.read("deleted").status == 404
    cluster.nodes["db_g3"].kill()  # force db_g1, the only node with the value, into the read quorum
    assert app.read("read").json["value"] == "v"


def test_read_repair_on_an_overfull_node_fails_only_if_it_needs_more_memory(cluster: Cluster) -> None:
    first, second, third = clients = [node.client() for node in cluster.nodes.values()]
    new = {"t": tag(2), "k": "v", "v": "new"}
    for key in ("acknowledged", "same size", "larger", "missed"):
        first.hset(f"cp:{key}", mapping=new)
    third.hset("cp:acknowledged", mapping=new)
    second.hset("cp:same size", mapping={**new, "t": tag(1), "v": "old"})
    second.hset("cp:larger", mapping={**new, "t": tag(1), "v": ""})
    for client in clients:
        client.config_set("maxmemory", 1)
    with service(cluster) as cp:
        third.client_pause(300)  # this node replies last, so read repair sends it a value that it already has
        assert cp.read("acknowledged").value == b"new"
        cluster.nodes[ZONES[2]].kill()
        assert cp.read("same size").value == second.hget("cp:same size", "v") == b"new"
        for key in ("larger", "missed"):
            with pytest.raises(NoQuorum):
                cp.read(key)
            assert not second.hget(f"cp:{key}", "v")


@pytest.mark.parametrize("mode", ["cp", "ap"])
def test_deletes_of_missing_keys_cannot_grow_a_node_beyond_its_reserve(cluster: Cluster, mode: str) -> None:
    app = cluster.run("serve", mode, **PATIENT)
    assert app.write("there", "v").status == 200
    wait_for("stored", lambda: held(cluster, mode) == (3 if mode == "cp" else 1))
    for node in cluster.nodes.values():
        node.client().config_set("maxmemory", 1)
    refused = app.delete("missing")
    assert (refused.status, refused.json["reason"]) == (503, "store_full")
    assert not any(node.client().exists(f"{mode}:missing") for node in cluster.nodes.values())
    assert app.delete("there").status == 200


@pytest.mark.parametrize("way", ["outbox", pytest.param("full merge", marks=pytest.mark.long)])
def test_ap_deletes_reach_a_full_node_even_when_queued_behind_values_that_do_not_fit(
    cluster: Cluster, way: str
) -> None:
    app = cluster.run("serve", "ap", **PATIENT)
    origin, full = (cluster.nodes[name].client() for name in ZONES[:2])
    replicator = cluster.run("replicate", "ap", "db_g2")
    old = [f"old{n}" for n in range(100)]
    for key in old:
        assert app.write(key, VALUE * 2).status == 200
    wait_for("replicated", lambda: len(full.keys("ap:*")) == len(old))
    replicator.stop()
    limit(cluster, ["db_g2"], -3_000_000)  # put the node so far over maxmemory that its reserve is used up too
    for number in range(20):  # more data than fits into one replication batch
        assert app.write("new", f"{number:5}" * 50_000).status == 200
    for key in old:
        assert app.delete(key).status == 200
    if way == "full merge":
        origin.xtrim("holdfast:outbox", maxlen=1, approximate=False)
    for zone in ZONES[1:]:
        cluster.run("replicate", "ap", zone)
    wait_for("the full node has caught up", lambda: converged(cluster), pause=0.2)
