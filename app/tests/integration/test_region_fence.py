"""Fencing during concurrent guard changes, and regions that reconnect after a partition."""

from __future__ import annotations

import subprocess
import threading
import time
from pathlib import Path

from tests.support.service.cluster import App, loaded
from tests.support.service.two_regions import NAMES, WITHIN_SECONDS, Region, Regions
from tests.support.waiting import wait_for

RACING = (str(Path(__file__).resolve().parent / "racing_fence.py"),)


def test_fence_retries_after_a_concurrent_guard_change(regions: Regions) -> None:
    code, result, stderr = regions.west.region("fence", "--epoch", "2", "--reason", "race", launch=RACING, RACES="2")
    assert (code, result["fenced"]) == (0, list(NAMES)), stderr
    assert regions.west.states() == ["fenced"] * 3
    assert {regions.west.guard(n)["membership_epoch"] for n in NAMES} == {"3"}, "both racing changes must have run"
    assert stderr.count("REGION_FENCED") == 3


def test_fence_succeeds_if_another_process_fenced_first(regions: Regions) -> None:
    code, result, stderr = regions.west.region(
        "fence", "--epoch", "2", "--reason", "race", launch=RACING, RACES="1", FENCES="3"
    )
    assert (code, result["fenced"]) == (0, list(NAMES)), stderr
    assert {regions.west.guard(n)["region_epoch"] for n in NAMES} == {"3"}


def test_control_a_fence_that_tries_once_leaves_the_region_serving(regions: Regions) -> None:
    code, result, stderr = regions.west.region(
        "fence", "--epoch", "2", "--reason", "race", launch=RACING, RACES="1", ATTEMPTS="1"
    )
    assert (code, result["fenced"]) == (3, []), stderr
    assert "changed its guard" in result["nodes"]["db_g1"]
    assert regions.west.states() == ["member"] * 3


def test_fence_waits_for_the_replicas_and_reports_those_that_lag(regions: Regions) -> None:
    """A switchover relies on this: the fence is the last write, so a replica that has it has everything."""
    fence = ("fence", "--epoch", "2", "--reason", "planned", "--copies")
    regions.in_step()
    regions.cables["db_g2"].cut = True
    code, result, stderr = regions.west.region(*fence, "5")
    assert (code, result["fenced"], result["copies_behind"]) == (3, list(NAMES), ["db_g2"]), stderr
    assert "db_g2 within 5 s" in stderr
    regions.cables["db_g2"].cut = False
    code, result, stderr = regions.west.region(*fence, "30")
    assert (code, result["copies_behind"]) == (0, []), stderr
    assert [regions.east.guard(n)["state"] for n in NAMES] == ["fenced"] * 3


def test_waiting_for_replicas_without_another_region_is_a_usage_error(regions: Regions) -> None:
    regions.west.peers = {}
    code, _result, stderr = regions.west.region("fence", "--epoch", "2", "--reason", "planned", "--copies", "1")
    assert (code, regions.west.states()) == (2, ["member"] * 3), stderr
    assert "PEER_NODES is empty" in stderr


def test_a_node_that_the_fence_did_not_reach_is_named_by_unfence(regions: Regions) -> None:
    west = regions.west
    west.nodes["db_g3"].kill()
    assert west.region("fence", "--epoch", "2", "--reason", "drill")[0] == 0
    west.nodes["db_g3"].start()
    code, result, stderr = west.region("unfence", "--epoch", "2")
    assert (code, result["nodes"]) == (3, {"db_g1": "member at 2", "db_g2": "member at 2", "db_g3": "member at 1"}), (
        stderr
    )
    assert "db_g3: missed the fence" in stderr
    assert "holdfast bootstrap and holdfast repair db_g3" in stderr
    west.nodes["db_g3"].client().flushall()
    assert west.bootstrap()[0] == 0
    done = subprocess.run(
        [loaded(), "-m", "holdfast", "repair", "db_g3"], env=west.env("cp"), capture_output=True, timeout=60
    )
    assert done.returncode == 0, done.stderr
    code, result, stderr = west.region("unfence", "--epoch", "2")
    assert (code, set(result["nodes"].values())) == (0, {"member at 2"}), "the suggested fix works"


def test_unfence_gives_no_vote_to_a_node_that_was_stale_before_the_fence(regions: Regions) -> None:
    west, (late, *others) = regions.west, reversed(NAMES)
    for node in others:  # the third node missed two epoch changes
        west.nodes[node].client().hset("holdfast:guard", "region_epoch", 3)
    west.nodes[late].client().set("cp:undone", "x")
    assert west.region("fence", "--epoch", "4", "--reason", "drill")[0] == 0
    assert west.states() == ["fenced"] * 3
    west.nodes[late].kill()
    code, result, stderr = west.region("unfence", "--epoch", "4")
    assert (code, [result["nodes"][n] for n in others]) == (0, ["member at 4"] * 2), stderr
    west.nodes[late].start()
    for _again in range(2):
        code, result, stderr = west.region("unfence", "--epoch", "4")
        assert (code, result["nodes"][late]) == (3, "recovering at 1"), stderr
        assert f"{late}: missed the fence, or already had older data" in stderr
    repair = [loaded(), "-m", "holdfast", "repair", late]
    done = subprocess.run(repair, env=west.env("cp"), capture_output=True, text=True, timeout=60)
    assert "must_empty" in done.stdout, "repair must require the stale node to be wiped"
    assert west.region("fence", "--epoch", "5", "--reason", "drill")[0] == 0
    code, result, _stderr = west.region("unfence", "--epoch", "5")
    assert (code, result["nodes"][late]) == (3, "recovering at 1"), "the stale node must still have no vote"


def test_promotion_refuses_a_replica_that_would_resurrect_deleted_keys(regions: Regions) -> None:
    beats = regions.west.run("replicate", "ap")
    east = regions.east
    wait_for("beats", lambda: all(east.nodes[n].client().get("holdfast:heartbeat") for n in NAMES))
    regions.cables["db_g1"].cut = True

    def beat(name: str) -> int:
        return int(east.nodes[name].client().get("holdfast:heartbeat"))

    last = beat("db_g1")  # read it now, because the replica refuses reads once its link is down
    wait_for("db_g1 is behind", lambda: min(beat("db_g2"), beat("db_g3")) > last + 1500)
    beats.stop()
    regions.west.kill_nodes()
    regions.detach()
    code, _result, stderr = east.region("promote", "--epoch", "2", TOMBSTONE_GRACE_SEC="1")
    assert code == 6, stderr
    assert "--without db_g1" in stderr
    assert east.guard("db_g1")["region"] == "west", "a refused promotion must change nothing"
    code, _result, stderr = east.region("promote", "--epoch", "2")
    assert code == 0, "the replica's lag is within the default grace period of one day"


def partition(regions: Regions) -> None:
    """Let the replicas catch up, then partition the regions."""
    regions.in_step()
    regions.cut_regions()
    for cable in regions.cables.values():
        cable.cut = True


def health_reason(app: App) -> str:
    return str(app.request("GET", "/health", token=None).json.get("reason", "ready"))


def test_a_superseded_region_fences_itself_even_if_its_successor_is_fenced(regions: Regions) -> None:
    cp, ap = regions.west.run("serve", "cp"), regions.west.run("serve", "ap")
    regions.west.run("replicate", "ap")
    assert cp.write("k", "v").status == 200
    partition(regions)
    regions.fail_over(2)
    assert regions.east.region("fence", "--epoch", "4", "--reason", "planned")[0] == 0
    assert cp.write("k", "in the dark").status == 200
    regions.cut_regions(False)
    wait_for("CP knows", lambda: cp.read("k").code == "fenced", WITHIN_SECONDS)
    wait_for("AP knows", lambda: ap.read("x").code == "fenced", WITHIN_SECONDS)
    wait_for("so do its nodes", lambda: regions.west.states() == ["fenced"] * 3)
    assert {regions.west.guard(n)["region_epoch"] for n in NAMES} == {"2"}, "west must be fenced at east's epoch"


def test_control_an_old_region_fenced_at_a_higher_epoch_does_not_stop_the_active_one(regions: Regions) -> None:
    assert regions.west.region("fence", "--epoch", "2", "--reason", "drill")[0] == 0
    app = regions.east.run("serve", "cp")
    regions.east.run("replicate", "ap")
    regions.fail_over(2)
    wait_for("serves", app.ready)
    regions.east.await_settled()
    assert regions.west.region("fence", "--epoch", "5", "--reason", "too careful")[0] == 0
    assert regions.west.guard("db_g1")["fenced_epoch"] == "1"
    for number in range(30):
        assert app.write("k", str(number)).status == 200
        time.sleep(0.1)
    assert regions.east.states() == ["member"] * 3


def test_a_split_brain_at_one_epoch_fences_both_regions_until_an_operator_chooses(regions: Regions) -> None:
    west = [regions.west.run("serve", mode) for mode in ("cp", "ap")]
    east = [regions.east.run("serve", mode) for mode in ("cp", "ap")]
    watches = [regions.west.run("replicate", "ap"), regions.east.run("replicate", "ap")]
    partition(regions)
    assert regions.west.region("fence", "--epoch", "2", "--reason", "planned")[0] == 0
    assert regions.west.region("unfence", "--epoch", "2", "--confirm", "west")[0] == 0
    regions.fail_over(2)
    for app in (*west, *east):
        wait_for("serves in the dark", lambda a=app: a.write("k", "v").status == 200)
    regions.cut_regions(False)
    for app in (*west, *east):
        assert wait_for("closed", lambda a=app: health_reason(a) == "two_regions", WITHIN_SECONDS)
        assert app.write("k", "late").code == "fenced"
    for app in watches:
        output = wait_for(
            "the split brain is logged",
            lambda a=app: [e for e in a.entries() if e["event"] == "TWO_REGIONS_AT_ONE_EPOCH"],
        )
        assert output[0]["level"] == "ERROR"
        assert "open_region.yml" in str(output[0]["cure"])
    wait_for("their nodes too", lambda: regions.west.states() + regions.east.states() == ["fenced"] * 6)
    code, _result, stderr = regions.east.region("unfence", "--epoch", "2", "--confirm", "east")
    assert (code, "fence --epoch 3, then unfence --epoch 3" in stderr) == (6, True), "epoch 2 would be fenced again"
    assert regions.east.region("fence", "--epoch", "3", "--reason", "its history stays")[0] == 0
    code, _result, stderr = regions.east.region("unfence", "--epoch", "3")
    assert code == 0, stderr
    for app in east:
        wait_for("serves again", lambda a=app: a.write("k", "on").status == 200)
    for app in west:
        wait_for("not this one", lambda a=app: health_reason(a) == "fenced")


def fail_over_to_east(regions: Regions) -> App:
    """Fail over to east at epoch 2, with no process running in west. Return east's CP instance."""
    east = regions.east.run("serve", "cp")
    regions.east.run("replicate", "ap")
    assert regions.west.region("fence", "--epoch", "2", "--reason", "drill")[0] == 0
    regions.in_step()
    regions.fail_over(2)
    wait_for("east serves", lambda: east.write("k", "acknowledged by east").status == 200)
    regions.east.await_settled()
    return east


def repair(region: Region, *arguments: str) -> tuple[int, str]:
    command = [loaded(), "-m", "holdfast", "repair", *arguments]
    done = subprocess.run(command, env=region.env("cp"), capture_output=True, text=True, timeout=60)
    return done.returncode, done.stdout


def test_repair_neither_lifts_a_fence_nor_takes_over_from_the_active_region(regions: Regions) -> None:
    east = fail_over_to_east(regions)
    west = regions.west
    before = {n: west.guard(n) for n in NAMES}
    for words in (("--all",), ("--all", "--confirm", "west")):
        code, result = repair(west, *words)
        assert (code, "region unfence --epoch 2" in result) == (8, True), result
        assert "--confirm west" not in result, "the override is not suggested"
    assert {n: west.guard(n) for n in NAMES} == before
    for name in NAMES:  # remove the fence, as restoring an older backup would
        west.nodes[name].client().hset("holdfast:guard", mapping={"state": "recovering", "region_epoch": 1})
    code, result = repair(west, "--all", "--confirm", "west")
    assert (code, "is active at region epoch 2" in result) == (8, True), result
    assert west.states() == ["recovering"] * 3
    assert east.read("k").status == 200
    assert regions.east.region("fence", "--epoch", "4", "--reason", "the other one shall serve")[0] == 0
    code, result = repair(west, "--all", "--confirm", "west")
    assert code == 0, result
    assert {west.guard(n)["region_epoch"] for n in NAMES} == {"5"}, "the new epoch must exceed every known epoch"


def test_repair_without_a_quorum_is_refused_while_the_peer_guards_are_unreadable(regions: Regions) -> None:
    """Guards are unreadable while the other region loads its data.

    Its epoch is then unknown, so a repair could leave both regions serving at the same epoch.
    """
    west, east = regions.west, regions.east
    regions.fail_over(2)
    for name in NAMES:
        west.nodes[name].client().hset("holdfast:guard", "state", "recovering")
        east.nodes[name].client().execute_command("ACL", "SETUSER", "service", "-hmget")
    code, result = repair(west, "--all", "--confirm", "west")
    assert (code, "db_g1: noperm" in result) == (3, True), result
    assert west.states() == ["recovering"] * 3


def test_unfencing_above_the_active_region_requires_confirmation(regions: Regions) -> None:
    east = fail_over_to_east(regions)
    west = regions.west
    assert west.region("unfence", "--epoch", "2", "--confirm", "west")[0] == 6
    assert west.region("fence", "--epoch", "3", "--reason", "x")[0] == 0
    code, _result, stderr = west.region("unfence", "--epoch", "3")
    assert (code, west.states()) == (6, ["fenced"] * 3), stderr
    assert "epoch 2, after this region (epoch 1)" in stderr
    assert east.write("k", "on").status == 200
    assert west.region("unfence", "--epoch", "3", "--confirm", "west")[0] == 0, "--confirm must override the refusal"


def test_status_knows_an_epoch_that_only_the_running_instance_has_seen(regions: Regions) -> None:
    """The disconnected replicas still show a fence that has since been lifted at a higher epoch."""
    west, east = regions.west, regions.east
    for node in east.nodes.values():
        node.client().config_set("replica-serve-stale-data", "yes")  # as deployed
    app = east.run("serve", "cp")
    assert west.region("fence", "--epoch", "2", "--reason", "drill")[0] == 0
    regions.in_step()
    for cable in regions.cables.values():
        cable.cut = True
    assert west.region("fence", "--epoch", "3", "--reason", "drill")[0] == 0
    assert west.region("unfence", "--epoch", "3")[0] == 0
    wait_for("seen", lambda: app.metric("region_peer_epoch") == 3)
    west.kill_nodes()
    listen = f"127.0.0.1:{app.port}"
    result = east.region("status", LISTEN=listen)[1]
    assert {(n["state"], n["region_epoch"]) for n in result["nodes"].values()} == {("fenced", 2)}
    assert result["epoch"] == 3
    assert east.region("status")[1]["epoch"] == 2, "control: the nodes alone know only epoch 2"
    regions.fail_over(result["epoch"] + 1)
    assert wait_for("serves", lambda: app.write("k", "v").status == 200)


def test_replication_lag_is_reported_even_if_the_standbys_clock_is_behind(regions: Regions) -> None:
    app, pulls = regions.east.run("serve", "cp"), regions.east.run("replicate", "ap")
    wait_for("standby", lambda: health_reason(app) == "standby")
    ahead = int(time.time() * 1000) + 3_600_000
    for node in regions.west.nodes.values():
        node.client().set("holdfast:heartbeat", ahead)
    regions.in_step()

    def lag(**extra: str) -> float:
        return float(regions.east.region("status", **extra)[1]["nodes"]["db_g1"]["lag_seconds"])

    listen = f"127.0.0.1:{app.port}"
    wait_for("shown by status", lambda: lag(LISTEN=listen) > 3)
    wait_for("and by replicate", lambda: pulls.metric('region_replication_lag_seconds{node="db_g1"}') > 3)
    assert lag() == 0, "control: without an app instance, the clock skew hides the lag"
    over = threading.Event()

    def beat() -> None:
        """Keep writing heartbeats, because on a busy machine a single one could be old before the command sees it."""
        beats = 0
        while not over.wait(0.5):
            beats += 1
            for node in regions.west.nodes.values():
                node.client().set("holdfast:heartbeat", ahead + beats)

    beating = threading.Thread(target=beat)
    beating.start()
    try:
        wait_for("new ones come through", lambda: lag(LISTEN=listen) < 3)
    finally:
        over.set()
        beating.join()


def test_bootstrap_is_refused_while_the_other_region_is_active(regions: Regions) -> None:
    regions.detach()
    east = regions.east
    for node in east.nodes.values():
        node.client().flushall()
    for arguments in (("--check",), ()):
        code, report = east.bootstrap(*arguments)
        assert (code, report["changed"]) == (6, False)
        assert "db_g1: member in west at region epoch 1" in report["messages"][0]
        assert "REPLICAOF" in report["messages"][0]
    assert east.states() == [""] * 3
    for cable in list(regions.to_west.values())[1:]:
        cable.cut = True
    assert east.bootstrap()[0] == 6, "one reachable node of the active region must block the bootstrap"
    regions.to_west["db_g1"].cut = True
    code, report = east.bootstrap(NETWORK_TIMEOUT_SEC="1")
    assert (code, report["changed"]) == (0, True), "bootstrap must proceed if no peer is reachable"
    assert east.states() == ["member"] * 3


def test_bootstrap_is_refused_while_the_peer_guards_are_unreadable(regions: Regions) -> None:
    """Guards are unreadable while nodes load their data. An ACL simulates that for as long as the test needs."""
    regions.detach()
    for node in regions.east.nodes.values():
        node.client().flushall()
    for node in regions.west.nodes.values():
        node.client().execute_command("ACL", "SETUSER", "service", "-hmget")
    code, report = regions.east.bootstrap()
    assert (code, report["changed"]) == (3, False)
    assert "db_g1: noperm" in report["messages"][0]
    assert regions.east.states() == [""] * 3


def test_only_the_first_of_two_blank_regions_can_be_bootstrapped(regions: Regions) -> None:
    regions.detach()
    for region in (regions.west, regions.east):
        for node in region.nodes.values():
            node.client().flushall()
    assert regions.west.bootstrap()[0] == 0
    assert regions.west.states() == ["member"] * 3, "blank peers must not block the bootstrap"
    assert regions.east.bootstrap()[0] == 6
