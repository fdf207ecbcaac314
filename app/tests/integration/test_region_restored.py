"""Point-in-time restore of a whole region: earlier writes survive, and undone writes never come back."""

from __future__ import annotations

import pytest

from app.tests.integration.restore_points import everywhere, first_and_second, start
from tests.support.service.backups import Backups
from tests.support.service.backups import moment as shown
from tests.support.service.cluster import PASSWORD, App
from tests.support.service.restored import Restorable
from tests.support.service.two_regions import FAST, NAMES, Regions
from tests.support.waiting import wait_for


def serve_again(*apps: App) -> None:
    """Wait for a successful read, because an instance's readiness may still reflect the old guards."""
    for app in apps:
        wait_for("serves", lambda app=app: app.ready() and app.read("k").status == 200)


def written(app: App, value: str) -> str:
    """Write "k" and return its version. Retries, because on a busy machine there may be no quorum yet."""
    version: str = wait_for("it takes a write", lambda: app.write("k", value).json.get("version"))
    return version


def is_first(app: App) -> None:
    assert app.read("k").json["value"] == "first"
    assert app.read("deleted").json["value"] == "first", "the restore must also undo the delete"
    assert app.read("new").code == "not_found"


def settled(east: Restorable, names: tuple[str, ...] = NAMES) -> None:
    wait_for("settled", lambda: all(east.guard(n)["state"] == "member" for n in names))


def test_a_region_restored_between_two_writes_has_only_the_first(east: Restorable) -> None:
    cp, ap = start(east)
    between, versions = first_and_second(east, cp, ap)
    token = ap.write("mine", "second").headers["X-Session-Token"]
    east.collect()
    east.fence(2)
    for name in NAMES:
        east.restore_to(name, between)
    assert east.states() == ["recovering"] * 3
    wait_for("restored nodes do not vote", lambda: not cp.ready() and not ap.ready())
    assert {app.write("k", "lost").status for app in (cp, ap)} == {503}
    east.adopt(3, "--to", shown(between))
    serve_again(cp, ap)
    is_first(cp)
    is_first(ap)
    answer = ap.read("mine", headers={"X-Session-Token": token})
    assert (answer.code, answer.json["read_your_writes"]) == ("not_found", False)
    for app, mode in ((cp, "cp"), (ap, "ap")):
        assert written(app, "third") > versions[mode], "versions must keep increasing after a restore"
        assert app.read("k").json["value"] == "third"
    settled(east)
    everywhere(east, "ap:k", "third")
    assert east.holding("second") == []
    assert {east.guard(n)["history"] for n in NAMES} == {"3"}
    assert "restored_to" not in east.guard("db_g1")
    assert east.adopt(3, "--to", shown(between))["nodes"] == dict.fromkeys(NAMES, "member"), "a rerun must succeed"


def test_a_node_that_missed_the_restore_must_be_wiped_to_rejoin(east: Restorable) -> None:
    cp, ap = start(east)
    between, _versions = first_and_second(east, cp, ap)
    east.collect(("db_g1", "db_g2"))
    east.nodes["db_g3"].kill()
    east.fence(2)
    for name in ("db_g1", "db_g2"):
        east.restore_to(name, between)
    code, _result, stderr = east.region("adopt", "--epoch", "3", "--to", shown(between))
    assert (code, "--without db_g3" in stderr) == (6, True), stderr
    east.adopt(3, "--to", shown(between), "--without", "db_g3")
    east.nodes["db_g3"].start()
    serve_again(cp, ap)
    third = east.run("serve", "ap", "db_g3")
    wait_for("its own zone serves, with the others' nodes", third.ready)
    for _ in range(3):  # give every replicator a few rounds
        assert third.write("tick", "x").status == 200
        wait_for("replicated", lambda: ap.read("tick").status == 200)
        assert ap.delete("tick").status == 200
        is_first(cp)
        is_first(ap)
        is_first(third)
    from_others = [e for e in east.holding("second") if not e.startswith("db_g3")]
    assert from_others == []
    healed = east.command("repair", "db_g3")
    assert "must_empty" in healed, healed
    east.nodes["db_g3"].kill()
    east.nodes["db_g3"].wipe()
    east.nodes["db_g3"].start()
    east.bootstrap()
    assert "REPAIR_FINISHED" in east.command("repair", "db_g3")
    assert east.guard("db_g3")["state"] == "member"
    assert east.guard("db_g3")["history"] == "3", "the repaired node inherits the history of its sources"
    assert east.holding("second") == []
    is_first(cp)


def test_a_region_restore_can_be_undone(east: Restorable) -> None:
    cp, ap = start(east)
    between, _versions = first_and_second(east, cp, ap)
    east.collect()
    east.fence(2)
    for name in NAMES:
        east.restore_to(name, between)
    east.adopt(3, "--to", shown(between))
    wait_for("serves", cp.ready)
    undone = written(cp, "third")
    settled(east)
    east.fence(4)
    for name in NAMES:
        east.undo_restore(name)
    assert east.states() == ["fenced", "recovering", "fenced"]
    code, _result, stderr = east.region("adopt", "--epoch", "5", "--fenced-at", "4")
    assert (code, "epoch 2, not fenced at 4" in stderr) == (6, True), stderr
    east.adopt(5, "--fenced-at", "2")
    serve_again(cp, ap)
    for app in (cp, ap):
        assert app.read("k").json["value"] == "second"
        assert app.read("new").json["value"] == "second"
        assert app.read("deleted").code == "not_found"
    assert written(cp, "fourth") > undone


def test_a_node_that_missed_one_restore_is_refused_by_the_next(east: Restorable) -> None:
    """The node restarts without being wiped, and is then fenced like the others, which must not hide its old data."""
    cp, ap = start(east)
    between, _versions = first_and_second(east, cp, ap)
    east.collect()
    east.nodes["db_g3"].kill()
    east.fence(2)
    for name in ("db_g1", "db_g2"):
        east.restore_to(name, between)
    east.adopt(3, "--to", shown(between), "--without", "db_g3")
    east.nodes["db_g3"].start()
    serve_again(cp, ap)
    settled(east, ("db_g1", "db_g2"))
    assert {east.guard(n).get("history_before") for n in NAMES} == {None}
    east.fence(4)
    assert {n: east.guard(n)["fenced_epoch"] for n in NAMES} == {"db_g1": "3", "db_g2": "3", "db_g3": "1"}
    code, _result, stderr = east.region("adopt", "--epoch", "5", "--fenced-at", "4")
    assert (code, "db_g3: its data predates" in stderr) == (6, True), stderr
    for node in east.nodes.values():  # as if all had been restored to a recent time
        node.client().hset("holdfast:guard", mapping={"state": "recovering", "restored_to": shown(between + 9)})
    code, _result, stderr = east.region("adopt", "--epoch", "5", "--to", shown(between + 9))
    assert (code, "db_g3: its data predates" in stderr) == (6, True), stderr
    east.adopt(5, "--to", shown(between + 9), "--without", "db_g3")
    serve_again(cp, ap)
    is_first(cp)
    is_first(ap)
    code, _result, stderr = east.region("adopt", "--epoch", "5", "--to", shown(between + 9))
    assert (code, "db_g3 (recovering at 4) is not among" in stderr) == (6, True), stderr


def test_adopting_unrestored_nodes_is_refused_and_changes_nothing(east: Restorable) -> None:
    cp, ap = start(east)
    between, _versions = first_and_second(east, cp, ap)
    east.collect()
    before = [east.guard(n) for n in NAMES]
    to = ("--to", shown(between))
    code, _result, stderr = east.region("adopt", "--epoch", "3", *to)
    assert (code, "db_g1 was not restored (member at epoch 1)" in stderr) == (6, True), stderr
    code, _result, stderr = east.region("adopt", "--epoch", "1", *to)
    assert (code, "use 2 or higher" in stderr) == (6, True), stderr
    assert [east.guard(n) for n in NAMES] == before
    east.fence(2)
    for name in ("db_g1", "db_g2"):
        east.restore_to(name, between)
    code, _result, stderr = east.region("adopt", "--epoch", "3", *to)
    assert (code, "db_g3 was not restored (fenced at epoch 2)" in stderr) == (6, True), stderr
    code, _result, stderr = east.region("adopt", "--epoch", "3", "--to", shown(between - 1), "--without", "db_g3")
    assert (code, f"was restored to {shown(between)}" in stderr) == (6, True), stderr
    code, _result, stderr = east.region("adopt", "--epoch", "2", *to, "--without", "db_g3")
    assert (code, "db_g3 is at region epoch 2; use 3 or higher" in stderr) == (6, True), stderr
    east.peers = {n: port for port, n in enumerate(NAMES, 1)}  # unreachable peers
    for more, reason in (((), "-e accept_unseen=east"), (("--confirm", "west"), "this region is east")):
        code, _result, stderr = east.region("adopt", "--epoch", "3", *to, "--without", "db_g3", *more)
        assert (code, reason in stderr) == (6, True), stderr
    assert east.states() == ["recovering", "recovering", "fenced"]
    east.adopt(3, *to, "--without", "db_g3", "--confirm", "east")


@pytest.mark.long
def test_control_adopting_an_unrestored_node_brings_back_undone_writes(east: Restorable) -> None:
    """Forges the restore marker on the third node, to show what the refusals above prevent."""
    cp, ap = start(east)
    between, _versions = first_and_second(east, cp, ap)
    east.collect()
    east.fence(2)
    for name in ("db_g1", "db_g2"):
        east.restore_to(name, between)
    forged = {"state": "recovering", "restored_to": shown(between)}
    east.nodes["db_g3"].client().hset("holdfast:guard", mapping=forged)
    east.adopt(3, "--to", shown(between))
    serve_again(cp, ap)
    wait_for("CP reads it", lambda: cp.read("k").json.get("value") == "second")
    wait_for("AP merges it", lambda: ap.read("k").json.get("value") == "second")


def test_a_region_is_recovered_from_its_replicas_newest_backups_and_an_empty_standby_follows_it(
    regions: Regions,
) -> None:
    """Follows the steps of runbooks/recover.yml. Only the last node's backup has the last key."""
    west, east = regions.west, regions.east
    cp, stores = west.run("serve", "cp"), {name: Backups(east, east.root / f"{name}.store", name) for name in NAMES}
    for name, store in stores.items():
        wait_for("it takes a write", lambda name=name: cp.write(name, "kept").status == 200)
        everywhere(west, f"cp:{name}", "kept")
        regions.in_step()
        store.store.mkdir()
        wait_for("the first sync is on disk", lambda store=store: store.collect().code == 0)
    west.stop()
    for name, node in east.nodes.items():
        node.kill()
        node.wipe()
        assert stores[name].restore("newest", stores[name].data).code == 0
        node.extra = list(FAST)
        node.start()
        standby = west.nodes[name]
        standby.wipe()
        standby.extra = [*FAST, f"replicaof 127.0.0.1 {node.port}", "masteruser tester", f"masterauth {PASSWORD}"]
        standby.start(wait=False)
    adopt = ("adopt", "--epoch", "11", "--confirm", "east", "--to")
    assert east.region(*adopt, "2026-05-01T10:14:59Z")[0] == 6, "control: --to must match each node's restore time"
    code, result, stderr = east.region(*adopt, "newest")
    assert code == 0, (result, stderr)
    east.run("replicate", "ap")
    cp = east.run("serve", "cp")
    for name in NAMES:
        wait_for("it is read", lambda name=name: cp.read(name).json.get("value") == "kept")
    wait_for("the standby follows", lambda: [west.guard(name).get("region_epoch") for name in NAMES] == ["11"] * 3)
