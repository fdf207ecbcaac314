"""`holdfast members` on real nodes: a region grows from three to five and shrinks again while clients use it."""

from __future__ import annotations

import json
import subprocess
import threading
from collections.abc import Iterator
from concurrent.futures import ThreadPoolExecutor
from contextlib import contextmanager
from pathlib import Path

import pytest

from tests.support.service.backups import moment as shown
from tests.support.service.cluster import COMMAND_TIMEOUT_SEC, PASSWORD, USUAL, App, Cluster, Node, loaded
from tests.support.service.restored import Restorable
from tests.support.service.two_regions import FAST, Regions
from tests.support.waiting import wait_for

THREE, FIVE = ("db_g1", "db_g2", "db_g3"), ("db_g1", "db_g2", "db_g3", "db_g4", "db_g5")
CHANGING = {"CHANGING_NODES": "db_g4,db_g5", "NETWORK_TIMEOUT_SEC": COMMAND_TIMEOUT_SEC}


def add_nodes(cluster: Cluster) -> Cluster:
    for name in FIVE[3:]:
        cluster.nodes[name] = Node(name, cluster.root / name)
        cluster.nodes[name].extra = list(FAST)
        cluster.nodes[name].start()
    return cluster


def remove_nodes(cluster: Cluster) -> None:
    for name in FIVE[3:]:
        cluster.nodes.pop(name).kill()


@pytest.fixture
def growing(cluster: Cluster) -> Cluster:
    """Three members and two empty nodes."""
    return add_nodes(cluster)


@pytest.fixture
def five(tmp_path: Path) -> Iterator[Restorable]:
    made = Restorable(tmp_path / "five")
    made.nodes |= {n: Node(n, tmp_path / n) for n in FIVE[3:]}
    with made:
        yield made


def holdfast(cluster: Cluster, *words: str, code: int = 0) -> str:
    env = cluster.env("cp", **CHANGING)
    done = subprocess.run([loaded(), *USUAL, *words], env=env, capture_output=True, text=True, timeout=120)
    assert done.returncode == code, done.stdout + done.stderr
    return done.stdout + done.stderr


def serve(cluster: Cluster, mode: str = "cp", local: str = "db_g1", **settings: str) -> App:
    app = cluster.run("serve", mode, local, **(CHANGING | settings))
    wait_for("it serves", app.ready)
    return app


def records(cluster: Cluster, names: tuple[str, ...]) -> set[tuple[str, str]]:
    held = (cluster.nodes[n].client().hmget("holdfast:guard", "state", "nodes") for n in names)
    return {tuple((field or b"").decode() for field in one) for one in held}


def only_on(cluster: Cluster, app: App, key: str, holders: tuple[str, ...], members: tuple[str, ...]) -> None:
    """Write a key, then remove it from all but ``holders``, as if the others had missed the write."""
    assert app.write(key, key).status == 200
    for name in members:
        client = cluster.nodes[name].client()
        wait_for(f"{name} has it", lambda client=client: client.exists(f"cp:{key}"))
        if name not in holders:
            client.delete(f"cp:{key}")


@contextmanager
def clients(*apps: App, swapping: tuple[App, ...] = ()) -> Iterator[None]:
    """Run one client per app during the block, each on its own key. No request may fail or read a stale value.

    Through the apps in ``swapping``, every write is conditional on the one before.
    """
    over = threading.Event()

    def client(app: App) -> int:
        count, condition = 0, {"If-None-Match": "*"}
        while not over.wait(0.005):
            count += 1
            if app in swapping:
                written = app.kv("PUT", f"of-{app.port}", b"%d" % count, headers=condition)
                condition = {"If-Match": written.headers.get("ETag")}
            else:
                written = app.write(f"of-{app.port}", str(count))
            assert written.status == 200, written.body
            read = app.read(f"of-{app.port}", headers=session(written))
            assert read.json.get("value") == str(count), read.body
        return count

    with ThreadPoolExecutor() as pool:
        running = [pool.submit(client, app) for app in apps]
        try:
            yield
        finally:
            over.set()
        assert all(one.result() > 10 for one in running)


def session(written) -> dict[str, str]:
    return {name: value for name, value in written.headers.items() if name == "X-Session-Token"}


@pytest.mark.long
def test_growing_to_five_nodes_and_shrinking_to_three_fails_no_request(growing: Cluster) -> None:
    for name in FIVE:
        growing.run("replicate", "ap", name, **CHANGING)
    cp, ap, new = serve(growing), serve(growing, "ap"), serve(growing, "ap", "db_g5")
    only_on(growing, cp, "old", THREE[:2], THREE)
    assert new.write("old", "old").json["acks"] == ["db_g1"], "the write must fall back until db_g5 has joined"
    wait_for("nodes that have not joined make nothing stale", lambda: ap.read("old").json["stale"] is False)
    with clients(cp, ap, new):
        output = [json.loads(line) for line in holdfast(growing, "members", *FIVE).splitlines()]
        assert [len(line["nodes"]) for line in output if line["event"] == "MEMBERS_EPOCH"] == [3, 4, 4, 5, 5]
        assert records(growing, FIVE) == {("member", ",".join(FIVE))}
        assert all(
            node.client().hget(key, "v") == b"old" for node in growing.nodes.values() for key in ("cp:old", "ap:old")
        )
        assert len(cp.write("k", "v").json["acks"]) == 3
        wait_for("the new zone writes to its node", lambda: new.write("k", "v").json["acks"] == ["db_g5"])
        only_on(growing, cp, "late", FIVE[2:], FIVE)
        holdfast(growing, "members", *THREE)
    assert records(growing, FIVE[3:]) <= {("left", ",".join(FIVE[:count])) for count in (3, 4)}
    remove_nodes(growing)
    growing.nodes["db_g3"].kill()
    assert serve(growing, CHANGING_NODES="").read("late").json["value"] == "late"


@pytest.mark.long
def test_format_2_data_goes_from_three_nodes_to_five_and_back(growing: Cluster) -> None:
    for name in FIVE:
        growing.run("replicate", "ap", name, DATA_FORMAT="2", **CHANGING)
    apps = {mode: serve(growing, mode, DATA_FORMAT="2") for mode in ("cp", "ap")}
    cp, binary, nodes = apps["cp"], bytes(range(256)), {name: node.client() for name, node in growing.nodes.items()}
    written = {
        mode: app.kv("PUT", "kept", binary, "?ttl=3600", headers={"If-None-Match": "*"} if app is cp else {}).json
        for mode, app in apps.items()
    }
    promise = "00000001." + "f" * 16 + "." + "0" * 28
    for name in THREE[1:]:
        nodes[name].hset("cp:early", "p", promise)
    with clients(cp, swapping=(cp,)):
        holdfast(growing, "members", *FIVE)
        for name in FIVE[3:]:
            assert nodes[name].hgetall("cp:early") == {b"p": promise.encode()}
            wait_for(f"{name} is indexed", lambda n=name: nodes[n].hget("holdfast:cp", "index") == b"complete")
            for mode in apps:
                assert nodes[name].hmget(f"{mode}:kept", "k", "v") == nodes["db_g1"].hmget(f"{mode}:kept", "k", "v")
                assert nodes[name].zscore(f"holdfast:index:{mode}", "kept") == 0
        for name in FIVE[2:]:
            nodes[name].hset("cp:late", "p", promise)
        holdfast(growing, "members", *THREE)
    assert sum(nodes[name].hexists("cp:late", "p") for name in THREE) >= 2
    for mode, app in apps.items():
        [item] = app.request("GET", "/v1/kv?prefix=kept").json["items"]
        assert item == {field: written[mode][field] for field in ("key", "version", "expires")}
        assert app.kv("GET", "kept").body == binary


def test_unreplicated_ap_writes_of_a_removed_node_survive_with_read_your_writes(five: Cluster) -> None:
    written = serve(five, "ap", "db_g5").write("k", "the last copy")
    assert written.json["acks"] == ["db_g5"]
    five.nodes["db_g5"].kill()
    assert "unreplicated AP writes" in holdfast(five, "members", *THREE, code=3)
    assert records(five, FIVE[:4]) == {("member", ",".join(FIVE))}
    five.nodes["db_g5"].start()
    holdfast(five, "members", *THREE)
    remove_nodes(five)
    read = serve(five, "ap", "db_g2", CHANGING_NODES="").read("k", headers=session(written)).json
    assert (read["value"], read["read_your_writes"]) == ("the last copy", True)


def test_removing_lost_nodes_loses_no_cp_write(five: Cluster) -> None:
    cp = serve(five)
    only_on(five, cp, "late", FIVE[2:], FIVE)
    for name in FIVE[3:]:
        five.nodes[name].kill()
    holdfast(five, "members", *THREE, "--without=db_g4", "--without=db_g5")
    five.nodes["db_g3"].kill()
    assert wait_for("a read", lambda: cp.read("late").json.get("value")) == "late"


def cut_off_switch(cluster: Cluster, moved: tuple[str, ...]) -> None:
    """Create the state that `holdfast members` leaves if killed while adding db_g4.

    Only db_g4 and the nodes in ``moved`` have the new membership.
    """
    first = cluster.nodes["db_g1"].client().hgetall("holdfast:guard")
    del first[b"confirmed"]
    first[b"verified"] = cluster.nodes["db_g4"].client().info("server")["run_id"]
    cluster.nodes["db_g4"].client().hset("holdfast:guard", mapping=first | {b"node": "db_g4"})
    for name in ("db_g4", *moved):
        cluster.nodes[name].client().hset(
            "holdfast:guard", mapping={"membership_epoch": 2, "nodes": ",".join(FIVE[:4])}
        )


@pytest.mark.parametrize(("moved", "wanted"), [(1, FIVE), (2, THREE)])
def test_an_interrupted_membership_change_keeps_serving_and_can_be_finished_or_rolled_back(
    growing: Cluster, moved: int, wanted
) -> None:
    cp = serve(growing)
    only_on(growing, cp, "old", THREE[1:], THREE)
    cut_off_switch(growing, THREE[:moved])
    assert len(cp.write("k", "v").json["acks"]) == moved + 1
    assert "change_zones.yml" in holdfast(growing, "members", "db_g1", "db_g4", "db_g5", code=2)
    holdfast(growing, "members", *wanted)
    assert records(growing, wanted) == {("member", ",".join(wanted))}
    assert cp.read("old").json["value"] == "old"


def test_losing_a_disk_during_a_membership_change_requires_a_confirmed_repair(growing: Cluster) -> None:
    cp = serve(growing)
    only_on(growing, cp, "old", THREE[1:], THREE)
    cut_off_switch(growing, THREE[:1])
    growing.nodes["db_g2"].client().flushall()
    assert cp.read("old").code == "no_quorum"
    assert "--confirm lab" in holdfast(growing, "members", *FIVE, code=6)
    holdfast(growing, "repair", "--all", "--confirm", "lab")
    assert wait_for("a read", lambda: cp.read("old").json.get("value")) == "old"


def test_an_invalid_membership_change_is_refused_and_changes_nothing(growing: Cluster) -> None:
    before = [node.client().hgetall("holdfast:guard") for node in growing.nodes.values()]
    assert "an even number" in holdfast(growing, "members", *FIVE[:4], code=2)
    assert "db_g9: unknown node" in holdfast(growing, "members", *FIVE[:4], "db_g9", code=2)
    assert "--without applies only" in holdfast(growing, "members", *FIVE, "--without=db_g1", code=2)
    assert json.loads(holdfast(growing, "members", *FIVE, "--check"))["steps"] == [list(FIVE[:4]), list(FIVE)]
    assert json.loads(holdfast(growing, "bootstrap"))["changed"] is False, "other commands leave new nodes alone"
    holdfast(growing, "repair", "--all")
    growing.nodes["db_g5"].client().set("whose", "data")
    assert "db_g5: has data but no guard" in holdfast(growing, "members", *FIVE, code=4)
    assert [node.client().hgetall("holdfast:guard") for node in growing.nodes.values()] == before


@pytest.mark.parametrize("reached", [pytest.param(THREE, marks=pytest.mark.long), FIVE])
def test_failover_works_during_a_membership_change(regions: Regions, reached) -> None:
    west, east = add_nodes(regions.west), add_nodes(regions.east)
    for name in FIVE[3:]:
        west.peers[name], east.peers[name] = east.nodes[name].port, west.nodes[name].port
        east.nodes[name].client().config_set("masteruser", "tester", "masterauth", PASSWORD)
        east.nodes[name].client().execute_command("REPLICAOF", "127.0.0.1", west.nodes[name].port)
    holdfast(west, "members", *reached)
    only_on(west, serve(west), "k", reached[len(reached) // 2 :], reached)
    wait_for("all follow", lambda: all(map(regions.linked, FIVE)))
    west.kill_nodes()
    regions.detach()
    holdfast(east, "region", "promote", "--epoch=2", "--without=db_g4", "--without=db_g5")
    assert records(east, THREE) == {("member", ",".join(reached))}
    assert serve(east).read("k").json["value"] == "k"


def test_a_three_node_region_is_restored_to_a_time_when_it_had_five(five: Restorable) -> None:
    cp = serve(five)
    five.collect()
    only_on(five, cp, "k", FIVE[2:], FIVE)
    moment = five.moment_between()
    assert cp.write("k", "later").status == 200
    holdfast(five, "members", *THREE)
    remove_nodes(five)
    five.collect()
    five.fence(2)
    for name in THREE:
        five.restore_to(name, moment)
    code, _, output = five.region("adopt", "--epoch=3", "--to", shown(moment), "--without=db_g3")
    assert code != 0
    assert "omits db_g4, db_g5" in output, "two of five nodes are not a quorum, so they may lack a write"
    five.adopt(3, "--to", shown(moment))
    assert serve(five, CHANGING_NODES="").read("k").json["value"] == "k"
