"""Adding or removing zones by editing NODES is refused, because majorities of different sets need not intersect."""

from __future__ import annotations

import subprocess
from collections.abc import Iterator
from pathlib import Path

import pytest

from tests.support.service.cluster import App, Cluster, Node, loaded
from tests.support.service.two_regions import Regions
from tests.support.waiting import wait_for

THREE, FIVE = ("db_g1", "db_g2", "db_g3"), ("db_g1", "db_g2", "db_g3", "db_g4", "db_g5")
KEYS = [f"k{i}" for i in range(30)]


@pytest.fixture
def five(tmp_path: Path) -> Iterator[Cluster]:
    """A region of five zones."""
    made = Cluster(tmp_path)
    made.nodes |= {n: Node(n, tmp_path / n) for n in FIVE[3:]}
    with made:
        yield made


def listed(cluster: Cluster, names: tuple[str, ...]) -> str:
    return ",".join(f"{n}=127.0.0.1:{cluster.nodes[n].port}" for n in names)


def refused(cluster: Cluster, names: tuple[str, ...], *command: str) -> tuple[int, str]:
    """Run a command with these NODES, and return its exit code and output. `serve` returns only if it is refused."""
    done = subprocess.run(
        [loaded(), "-m", "holdfast", *command],
        env=cluster.env("cp", NODES=listed(cluster, names)),
        capture_output=True,
        text=True,
        timeout=60,
    )
    return done.returncode, done.stdout + done.stderr


def started(cluster: Cluster, names: tuple[str, ...]) -> tuple[App | None, str]:
    """Start the service with these NODES. Return (app, ""), or (None, the error) if it does not start."""
    try:
        return cluster.run("serve", NODES=listed(cluster, names)), ""
    except AssertionError as error:
        return None, str(error)


def write_all(app: App, value: str) -> None:
    for key in KEYS:
        reply = app.write(key, value)
        assert reply.status == 200, reply.body


def guards(cluster: Cluster) -> list[dict[bytes, bytes]]:
    return [node.client().hgetall("holdfast:guard") for node in cluster.nodes.values()]


def test_removing_two_nodes_from_the_list_is_refused_and_loses_no_write(five: Cluster) -> None:
    app = five.run("serve")
    write_all(app, "old")
    for name in ("db_g1", "db_g2"):
        five.nodes[name].kill()
    wait_for("a write", lambda: app.write("first", "new").status == 200)
    write_all(app, "new")
    for name in ("db_g1", "db_g2"):
        five.nodes[name].start()
    edited, output = started(five, THREE)
    if edited is not None:
        five.nodes["db_g3"].kill()
        wait_for("an answer", lambda: edited.read("k0").status == 200)
        assert [edited.read(key).json["value"] for key in KEYS] == ["new"] * len(KEYS)
    assert "omits db_g4, db_g5" in output
    assert "runbooks/change_zones.yml" in output
    assert [app.read(key).json["value"] for key in KEYS] == ["new"] * len(KEYS)


def test_adding_two_nodes_to_the_list_is_refused_and_changes_no_guard(cluster: Cluster) -> None:
    app = cluster.run("serve")
    write_all(app, "old")
    before = guards(cluster)
    for name in FIVE[3:]:
        cluster.nodes[name] = Node(name, cluster.root / name)
        cluster.nodes[name].start()
    for command in (["bootstrap"], ["serve"], ["repair", "--all"]):
        code, output = refused(cluster, FIVE, *command)
        assert (code, "adds db_g4, db_g5" in output) == (2 if command == ["serve"] else 5, True), output
    assert guards(cluster) == [*before, {}, {}]
    assert app.read("k0").json["value"] == "old"
    code, output = refused(cluster, (*THREE[:2], "db_g4"), "bootstrap")
    assert (code, "adds db_g4 and omits db_g3" in output) == (5, True), output


@pytest.mark.parametrize("action", ["confirm --epoch=1", "unfence --epoch=1", "open"])
def test_a_region_cannot_be_activated_with_a_shortened_list(shared: Cluster, action: str) -> None:
    before = guards(shared)
    code, output = refused(shared, THREE[:1], "region", *action.split(), "--confirm=lab")
    assert (code, "omits db_g2, db_g3" in output) == (6, True), output
    assert guards(shared) == before


def test_a_wrong_list_that_escapes_the_startup_check_still_cannot_serve(five: Cluster) -> None:
    write_all(five.run("serve"), "old")
    five.nodes["db_g1"].client().flushall()  # reachable, but without a guard to compare
    for name in ("db_g2", "db_g3"):
        five.nodes[name].kill()
    edited = {mode: five.run("serve", mode, "db_g2", NODES=listed(five, THREE)) for mode in ("cp", "ap")}
    for name in ("db_g2", "db_g3"):
        five.nodes[name].start()
    for app in edited.values():
        wait_for(
            "the reason is reported", lambda a=app: a.request("GET", "/health").json.get("reason") == "other_nodes"
        )
        assert (app.read("k0").status, app.write("k0", "lost").code) == (503, "fenced")
    assert any("omits db_g4, db_g5" in entry.get("why", "") for entry in edited["cp"].entries())


def test_nodes_from_an_older_release_record_the_membership_while_serving(cluster: Cluster) -> None:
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


def test_the_membership_is_not_recorded_while_a_node_is_empty(cluster: Cluster) -> None:
    """An empty node may have been added to NODES by mistake, so the list cannot be trusted yet."""
    for node in cluster.nodes.values():
        node.client().hdel("holdfast:guard", "nodes")
    cluster.nodes["db_g3"].client().flushall()
    assert cluster.bootstrap()[0] == 0
    assert [guard.get(b"nodes") for guard in guards(cluster)] == [None] * 3
    assert refused(cluster, THREE, "repair", "--all")[0] == 0
    assert cluster.bootstrap()[1]["changed"] is True
    assert [guard.get(b"nodes") for guard in guards(cluster)] == [b"db_g1,db_g2,db_g3"] * 3


def test_a_reordered_node_list_with_other_addresses_is_accepted(cluster: Cluster) -> None:
    app = cluster.run("serve", NODES=listed(cluster, THREE[::-1]).replace("127.0.0.1", "localhost"))
    write_all(app, "old")


def test_swapped_node_addresses_are_refused(cluster: Cluster) -> None:
    one, two, three = (cluster.nodes[n].port for n in THREE)
    nodes = f"db_g1=127.0.0.1:{two},db_g2=127.0.0.1:{one},db_g3=127.0.0.1:{three}"
    with pytest.raises(AssertionError, match=r"identifies it as db_g[12]"):
        cluster.run("serve", NODES=nodes)


def test_a_promotion_records_the_membership_on_replicas_from_an_older_release(regions: Regions) -> None:
    for node in regions.west.nodes.values():
        node.client().hdel("holdfast:guard", "nodes")
    regions.in_step()
    regions.fail_over()
    assert {regions.east.guard(name)["nodes"] for name in THREE} == {"db_g1,db_g2,db_g3"}
