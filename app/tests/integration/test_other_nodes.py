"""NODES is edited: two zones more, and away again. Majorities of different sets of nodes need not meet."""

from __future__ import annotations

import subprocess
from collections.abc import Iterator
from pathlib import Path

import pytest
from cluster import App, Cluster, Node, loaded, wait_for
from two_regions import Regions

THREE, FIVE = ("db_g1", "db_g2", "db_g3"), ("db_g1", "db_g2", "db_g3", "db_g4", "db_g5")
KEYS = [f"k{i}" for i in range(30)]


@pytest.fixture
def five(tmp_path: Path) -> Iterator[Cluster]:
    """A region of five zones."""
    made = Cluster(tmp_path)
    made.nodes |= {n: Node(n, tmp_path / n) for n in FIVE[3:]}
    try:
        made.start()
        yield made
    finally:
        made.stop()


def listed(cluster: Cluster, names: tuple[str, ...]) -> str:
    return ",".join(f"{n}=127.0.0.1:{cluster.nodes[n].port}" for n in names)


def refused(cluster: Cluster, names: tuple[str, ...], *command: str) -> tuple[int, str]:
    """The exit code and the words of a command that is given these nodes; of `serve` only if it does not start."""
    done = subprocess.run(
        [loaded(), "-m", "holdfast", *command],
        env=cluster.env("cp", NODES=listed(cluster, names)),
        capture_output=True,
        text=True,
        timeout=60,
    )
    return done.returncode, done.stdout + done.stderr


def started(cluster: Cluster, names: tuple[str, ...]) -> tuple[App | None, str]:
    """The service with these nodes, or why it does not start."""
    try:
        return cluster.run("serve", NODES=listed(cluster, names)), ""
    except AssertionError as why:
        return None, str(why)


def write_all(app: App, value: str) -> None:
    for key in KEYS:
        reply = app.write(key, value)
        assert reply.status == 200, reply.body


def guards(cluster: Cluster) -> list[dict[bytes, bytes]]:
    return [node.client().hgetall("holdfast:guard") for node in cluster.nodes.values()]


def test_two_zones_leave_the_list_and_no_write_is_forgotten(five: Cluster) -> None:
    app = five.run("serve")
    write_all(app, "old")
    for name in ("db_g1", "db_g2"):
        five.nodes[name].kill()
    wait_for("a write", lambda: app.write("first", "new").status == 200)
    write_all(app, "new")
    for name in ("db_g1", "db_g2"):
        five.nodes[name].start()
    edited, said = started(five, THREE)
    if edited is not None:
        five.nodes["db_g3"].kill()
        wait_for("an answer", lambda: edited.read("k0").status == 200)
        assert [edited.read(key).json["value"] for key in KEYS] == ["new"] * len(KEYS)
    assert "omits db_g4, db_g5" in said
    assert "runbooks/change_zones.yml" in said
    assert [app.read(key).json["value"] for key in KEYS] == ["new"] * len(KEYS)


def test_two_zones_are_added_and_nothing_is_changed(cluster: Cluster) -> None:
    app = cluster.run("serve")
    write_all(app, "old")
    before = guards(cluster)
    for name in FIVE[3:]:
        cluster.nodes[name] = Node(name, cluster.root / name)
        cluster.nodes[name].start()
    for command in (["bootstrap"], ["serve"], ["repair", "--all"]):
        code, said = refused(cluster, FIVE, *command)
        assert (code, "adds db_g4, db_g5" in said) == (2 if command == ["serve"] else 5, True), said
    assert guards(cluster) == [*before, {}, {}]
    assert app.read("k0").json["value"] == "old"
    code, said = refused(cluster, (*THREE[:2], "db_g4"), "bootstrap")
    assert (code, "adds db_g4 and omits db_g3" in said) == (5, True), said


def test_a_process_that_could_not_ask_does_not_serve_either(five: Cluster) -> None:
    write_all(five.run("serve"), "old")
    five.nodes["db_g1"].client().flushall()  # it answers, and has nothing to say
    for name in ("db_g2", "db_g3"):
        five.nodes[name].kill()
    edited = {mode: five.run("serve", mode, "db_g2", NODES=listed(five, THREE)) for mode in ("cp", "ap")}
    for name in ("db_g2", "db_g3"):
        five.nodes[name].start()
    for app in edited.values():
        wait_for("it says why", lambda a=app: a.request("GET", "/health").json.get("reason") == "other_nodes")
        assert (app.read("k0").status, app.write("k0", "lost").code) == (503, "fenced")
    assert any("omits db_g4, db_g5" in entry.get("why", "") for entry in edited["cp"].entries())


def test_nodes_of_an_older_release_are_given_the_record_while_they_serve(cluster: Cluster) -> None:
    for node in cluster.nodes.values():
        node.client().hdel("holdfast:guard", "nodes")
    app = cluster.run("serve")
    write_all(app, "old")
    cluster.nodes["db_g3"].kill()
    code, report = cluster.bootstrap("--check")
    assert (code, report["changed"], report["nodes"]["db_g1"]["would_record"]) == (0, True, True)
    assert not any(b"nodes" in guard for guard in guards_of(cluster, "db_g1", "db_g2"))
    code, report = cluster.bootstrap()
    assert (code, report["changed"], report["nodes"]["db_g1"]["recorded"]) == (0, True, True)
    write_all(app, "new")
    assert {guard[b"nodes"] for guard in guards_of(cluster, "db_g1", "db_g2")} == {b"db_g1,db_g2,db_g3"}
    assert cluster.bootstrap()[1]["changed"] is False
    cluster.nodes["db_g3"].start()
    wait_for("the late one has it too", lambda: guards_of(cluster, "db_g3")[0].get(b"nodes") == b"db_g1,db_g2,db_g3")
    assert app.read("k0").json["value"] == "new"


def guards_of(cluster: Cluster, *names: str) -> list[dict[bytes, bytes]]:
    return [cluster.nodes[name].client().hgetall("holdfast:guard") for name in names]


def test_nobody_records_a_list_while_a_node_is_blank(cluster: Cluster) -> None:
    """It may be one that the edited list has added."""
    for node in cluster.nodes.values():
        node.client().hdel("holdfast:guard", "nodes")
    cluster.nodes["db_g3"].client().flushall()
    assert cluster.bootstrap()[0] == 0
    assert [guard.get(b"nodes") for guard in guards(cluster)] == [None] * 3
    assert refused(cluster, THREE, "repair", "--all")[0] == 0
    assert cluster.bootstrap()[1]["changed"] is True
    assert [guard.get(b"nodes") for guard in guards(cluster)] == [b"db_g1,db_g2,db_g3"] * 3


def test_the_order_of_the_list_and_the_addresses_do_not_matter(cluster: Cluster) -> None:
    app = cluster.run("serve", NODES=listed(cluster, THREE[::-1]).replace("127.0.0.1", "localhost"))
    write_all(app, "old")


def test_two_nodes_that_have_changed_places_are_refused(cluster: Cluster) -> None:
    one, two, three = (cluster.nodes[n].port for n in THREE)
    nodes = f"db_g1=127.0.0.1:{two},db_g2=127.0.0.1:{one},db_g3=127.0.0.1:{three}"
    with pytest.raises(AssertionError, match=r"identifies it as db_g[12]"):
        cluster.run("serve", NODES=nodes)


def test_a_promotion_gives_copies_of_an_older_release_the_record(regions: Regions) -> None:
    for node in regions.west.nodes.values():
        node.client().hdel("holdfast:guard", "nodes")
    regions.in_step()
    regions.fail_over()
    assert {regions.east.guard(name)["nodes"] for name in THREE} == {"db_g1,db_g2,db_g3"}
