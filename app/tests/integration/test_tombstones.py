"""CP tombstones are collected only while all nodes are up, and deleted keys never reappear."""

from __future__ import annotations

import json
import subprocess
import time

from holdfast.nodes import scripts

from app.tests.integration.guards import guard
from app.tests.integration.node_faults import up
from tests.support.service.cluster import App, Cluster, loaded
from tests.support.waiting import wait_for


def start(cluster: Cluster, grace: str = "1") -> tuple[App, list[App]]:
    app = cluster.run("serve", "cp")
    return app, [cluster.run("replicate", "ap", local, TOMBSTONE_GRACE_SEC=grace) for local in cluster.nodes]


def registers(cluster: Cluster) -> dict[str, int]:
    return {n: sum(1 for _ in node.client().scan_iter("cp:*")) for n, node in cluster.nodes.items() if up(node)}


def store(cluster: Cluster, name: str, key: str, tag: str, vouched: str = "") -> list[bytes]:
    """Send the node a CP write with an old tag, as if it had been delayed. Return the node's reply for that key."""
    source = scripts.CP_STORE.source.decode()
    keys = ["holdfast:guard", "holdfast:cp", f"cp:{key}"]
    args = [*guard(cluster, name).expectation(), tag, "v", "from the past", vouched]
    _ok, *reply = cluster.nodes[name].client().eval(source, len(keys), *keys, *args)
    return reply


def collected(replicators: list[App]) -> float:
    return sum(r.metric('tombstones_collected_total{mode="cp"}') for r in replicators)


def test_deleted_keys_are_collected_on_all_nodes_and_a_delayed_write_does_not_resurrect_them(cluster: Cluster) -> None:
    app, replicators = start(cluster)
    app.write("keep", "this")
    before = [app.write(f"gone{i}", "value").json["version"] for i in range(40)]
    for i in range(40):
        assert app.delete(f"gone{i}").status == 200
    wait_for("only one register is left on each node", lambda: set(registers(cluster).values()) == {1})
    wait_for("counted", lambda: collected(replicators) >= 40)
    for name in cluster.nodes:
        assert store(cluster, name, "gone0", before[0])[0] == b"FLOOR"
        assert store(cluster, name, "gone0", before[0], "no such batch")[0] == b"FLOOR"
    assert app.read("gone0").code == "not_found"
    assert app.read("keep").json["value"] == "this"
    written = app.write("gone0", "again")
    assert written.status == 200
    assert written.json["version"] > before[0]
    assert app.read("gone0").json["value"] == "again"
    wait_for(
        "no lock is left", lambda: not any(n.client().hget("holdfast:cp", "locked") for n in cluster.nodes.values())
    )


def test_collection_pauses_while_a_node_is_down_and_then_resumes(cluster: Cluster) -> None:
    app, replicators = start(cluster)
    app.write("first", "x")
    app.delete("first")
    wait_for("the first delete is collected", lambda: set(registers(cluster).values()) == {0})
    wait_for("counted", lambda: collected(replicators) >= 1)
    app.write("second", "x")
    cluster.nodes["db_g3"].kill()
    assert app.delete("second").status == 200
    was = collected(replicators)
    time.sleep(4)
    assert registers(cluster) == {"db_g1": 1, "db_g2": 1}
    assert collected(replicators) == was
    cluster.nodes["db_g3"].start()  # it still has the value: it missed the delete
    wait_for("collected from all nodes", lambda: registers(cluster) == dict.fromkeys(cluster.nodes, 0))
    assert app.read("second").code == "not_found"


def test_a_value_older_than_the_collection_floor_is_readable_while_one_of_its_two_nodes_is_down(
    cluster: Cluster,
) -> None:
    app, _ = start(cluster)
    assert app.write("old", "value").status == 200
    wait_for("on all nodes", lambda: registers(cluster) == dict.fromkeys(cluster.nodes, 1))
    cluster.nodes["db_g3"].client().delete("cp:old")  # as if it had missed the write; a restart would catch it up
    app.delete("later")
    wait_for("the floor has passed the value", lambda: cluster.nodes["db_g3"].client().hget("holdfast:cp", "floor"))
    wait_for("no lock", lambda: not cluster.nodes["db_g3"].client().hget("holdfast:cp", "locked"))
    tag = cluster.nodes["db_g2"].client().hget("cp:old", "t").decode()
    assert store(cluster, "db_g3", "old", tag)[0] == b"FLOOR"
    cluster.nodes["db_g1"].kill()
    wait_for("read from db_g2, which vouches, and db_g3", lambda: app.read("old").status == 200)
    assert app.read("old").json["value"] == "value"
    assert cluster.nodes["db_g3"].client().hget("cp:old", "v") == b"value"


def test_the_collector_takes_over_a_dead_collectors_lock(cluster: Cluster) -> None:
    app, _ = start(cluster)
    app.write("key", "x")
    for node in cluster.nodes.values():
        node.client().hset("holdfast:cp", mapping={"batch": "dead", "locked": "1", "floor": ""})
    app.delete("key")
    wait_for("collected despite the lock", lambda: set(registers(cluster).values()) == {0})


def test_repair_restores_the_collection_floor_and_drops_deleted_keys_from_an_old_disk(cluster: Cluster) -> None:
    app, replicators = start(cluster)
    version = app.write("key", "x").json["version"]
    app.delete("key")
    wait_for("collected", lambda: set(registers(cluster).values()) == {0})
    for replicator in replicators:
        replicator.stop()
    client = cluster.nodes["db_g3"].client()
    # Bring back the deleted key, as restoring an old disk would.
    client.hset("cp:key", mapping={"t": version, "k": "v", "v": "x"})
    client.hdel("holdfast:cp", "floor")
    arguments = [loaded(), "-m", "holdfast", "repair", "db_g3", "--suspect"]
    done = subprocess.run(arguments, env=cluster.env("cp"), capture_output=True, text=True, timeout=60)
    assert done.returncode == 0, done.stdout + done.stderr
    assert json.loads(done.stdout.splitlines()[-1])["event"] == "REPAIR_FINISHED"
    assert client.exists("cp:key") == 0
    floors = {n: node.client().hget("holdfast:cp", "floor") for n, node in cluster.nodes.items()}
    assert len(set(floors.values())) == 1, floors
    assert store(cluster, "db_g3", "key", version)[0] == b"FLOOR"
    assert app.read("key").code == "not_found"
