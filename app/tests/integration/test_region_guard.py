"""Only the active region serves. Covers the standby, fencing, region epochs, and confirming restarted nodes."""

from __future__ import annotations

import threading
import time
from datetime import UTC, datetime
from pathlib import Path

import pytest

from tests.support.service.cluster import PASSWORD, App, Cluster
from tests.support.service.two_regions import NAMES, WITHIN_SECONDS, Regions
from tests.support.waiting import wait_for

PAUSED = (str(Path(__file__).resolve().parent / "paused_move.py"),)


def reason(app: App) -> str:
    reply = app.request("GET", "/health", token=None)
    return str(reply.json.get("reason", "ready"))


def restart(regions: Regions, *names: str) -> None:
    for name in names:
        regions.west.nodes[name].kill()
    for name in names:
        regions.west.nodes[name].start(wait=False)
    for name in names:
        regions.west.nodes[name].wait()


def events(app: App, name: str) -> list[dict[str, object]]:
    return [e for e in app.entries() if e["event"] == name]


def test_a_standby_refuses_requests_until_it_is_promoted(regions: Regions) -> None:
    cp, ap = regions.east.run("serve", "cp"), regions.east.run("serve", "ap")
    replicator = regions.east.run("replicate", "ap")
    beats = regions.west.run("replicate", "ap")
    for app in (cp, ap):
        wait_for("standby", lambda a=app: reason(a) == "standby")
        assert app.read("k").code == "fenced"
        assert app.write("k", "v").code == "fenced"
        assert {app.read("k", token="slow").code for _ in range(10)} == {"fenced"}, "retries are not rate limited"
    assert regions.east.bootstrap()[0] == 0, "bootstrap must succeed as a no-op on a standby"
    lag = 'region_replication_lag_seconds{node="db_g1"}'
    wait_for("a heartbeat came through", lambda: replicator.metric(lag) < 5)
    assert replicator.metric('region_replication_link_up{node="db_g1"}') == 1
    assert beats.metric(lag) != beats.metric(lag), "a primary must report its lag as NaN"
    code, result, _stderr = regions.east.region("status")
    assert code == 0
    assert (result["epoch"], result["serving_epoch"]) == (1, 0)
    assert regions.west.region("status")[1]["serving_epoch"] == 1
    node = result["nodes"]["db_g2"]
    assert (node["role"], node["link"], node["state"], node["region"]) == ("replica", "up", "member", "west")
    assert node["lag_seconds"] < 5
    assert node["primary_offset"] >= node["offset"] > 0
    assert result["peers"]["db_g2"]["role"] == "primary"
    assert result["peers"]["db_g2"]["confirmed"] is True
    for cable in regions.cables.values():
        cable.cut = True
    wait_for("the lag shows", lambda: replicator.metric(lag) > 2)
    for node in regions.east.nodes.values():  # break replication, so that the replicas refuse reads
        node.client().config_set("masterauth", "wrong")
        node.client().execute_command("CLIENT", "KILL", "TYPE", "master")
    wait_for("no data", lambda: replicator.metric('region_replication_link_up{node="db_g1"}') == 0)
    result = regions.east.region("status", LISTEN=f"127.0.0.1:{cp.port}")[1]["nodes"]["db_g1"]
    assert (result["link"], result["state"]) == ("down", None)
    assert 2 < result["lag_seconds"] < 60, "the lag must come from the last heartbeat that the instance saw"
    result = regions.east.region("status")[1]["nodes"]["db_g1"]
    assert result["lag_seconds"] >= 60, "without a known heartbeat, status must report the worst-case lag"
    assert replicator.metric(lag) > 2
    for node in regions.east.nodes.values():
        node.client().config_set("masterauth", PASSWORD)
    for cable in regions.cables.values():
        cable.cut = False
    regions.in_step()
    breakers = cp.request("GET", "/circuit-breaker").json["nodes"]
    assert {n["state"] for n in breakers.values()} == {"CLOSED"}, "replies from replicas must not open a breaker"
    known = 'data_staleness_known{node="db_g2"}'
    wait_for("an AP lag", lambda: beats.metric(known) == 1)
    assert regions.west.region("fence", "--epoch", "2", "--reason", "drill")[0] == 0
    wait_for("the lag is unknown", lambda: beats.metric(known) == 0)
    before = datetime.now(UTC).isoformat(timespec="milliseconds")
    regions.fail_over(2)
    wait_for("both serve", lambda: cp.ready() and ap.ready())
    assert cp.write("k", "v").status == 200
    assert wait_for("audited", lambda: events(replicator, "REGION_PROMOTED"))[0]["reason"] == "promoted by hand"
    regions.east.await_settled()
    wait_for("audited", lambda: events(replicator, "REGION_SETTLED"))
    held = wait_for("replicates", lambda: events(replicator, "REPLICATION_LEASE"))
    assert held[0]["ts"] >= before, "the replicator must not take its lease before the promotion"
    assert not events(beats, "REGION_PROMOTED")


@pytest.mark.alone
def test_instances_of_a_standby_notice_its_promotion_within_a_second_or_two(regions: Regions) -> None:
    apps = [regions.east.run("serve", mode) for mode in ("cp", "ap")]
    for app in apps:
        wait_for("standby", lambda a=app: reason(a) == "standby")
    regions.in_step()
    regions.fail_over(2)
    started = time.monotonic()
    wait_for("both serve", lambda: all(app.ready() for app in apps))
    assert time.monotonic() - started < 2.5


def test_fenced_nodes_reject_requests_until_they_are_unfenced(regions: Regions) -> None:
    app, west = regions.west.run("serve", "cp"), regions.west
    assert app.write("k", "v").status == 200
    west.nodes["db_g3"].client().hset("holdfast:guard", "state", "recovering")
    assert west.region("fence", "--epoch", "1", "--reason", "x")[0] == 6, "a fence must require a higher epoch"
    code, result, _stderr = west.region("fence", "--epoch", "3", "--reason", "planned switch")
    assert (code, result["fenced"]) == (0, list(NAMES))
    assert app.write("k", "late").code == "fenced"
    assert app.read("k").code == "fenced"
    wait_for("not ready", lambda: reason(app) == "fenced")
    assert west.region("fence", "--epoch", "3", "--reason", "again")[0] == 0
    assert west.region("fence", "--epoch", "2", "--reason", "lower")[0] == 6
    assert west.guard("db_g1")["reason"] == "planned switch"
    assert west.region("unfence", "--epoch", "4")[0] == 6
    regions.cut_regions()
    code, _result, stderr = west.region("unfence", "--epoch", "3")
    assert (code, "--confirm west" in stderr) == (6, True), "an unreachable peer region must require --confirm"
    regions.cut_regions(False)
    code, _result, stderr = west.region("unfence", "--epoch", "3")
    assert code == 0, stderr
    assert west.states() == ["member", "member", "recovering"], "unfence must not make a recovering node a member"
    wait_for("serves", app.ready)
    assert app.write("k", "on").json["version"].startswith("00000003.")


def test_the_old_region_cannot_be_unfenced_after_the_standby_is_promoted(regions: Regions) -> None:
    assert regions.west.region("fence", "--epoch", "2", "--reason", "drill")[0] == 0
    wait_for("copied", lambda: regions.east.nodes["db_g1"].client().hget("holdfast:guard", "state") == b"fenced")
    regions.fail_over(2)
    assert regions.west.region("unfence", "--epoch", "2", "--confirm", "west")[0] == 6
    assert regions.west.states() == ["fenced"] * 3
    assert regions.east.region("promote", "--epoch", "2")[0] == 0, "repeating the promotion must succeed"
    assert regions.east.region("promote", "--epoch", "3")[0] == 6


def test_promotion_refuses_unready_nodes_and_resumes_after_a_kill(regions: Regions) -> None:
    east = regions.east
    code, _result, stderr = east.region("promote", "--epoch", "2")
    assert (code, "REPLICAOF NO ONE" in stderr) == (6, True)
    regions.detach()
    code, _result, stderr = east.region("promote", "--epoch", "1")
    assert (code, "use 2" in stderr) == (6, True)
    east.nodes["db_g2"].client().config_set("maxmemory", "100kb")
    code, _result, stderr = east.region("promote", "--epoch", "2")
    assert (code, "memory" in stderr) == (6, True), stderr
    east.nodes["db_g2"].client().config_set("maxmemory", "0")
    assert east.states() == ["member"] * 3
    assert east.guard("db_g1")["region"] == "west"
    # Simulate a promotion that was killed after marking the first node as recovering.
    east.nodes["db_g1"].client().hset(
        "holdfast:guard",
        mapping={"state": "recovering", "region": "east", "region_epoch": "2", "incarnation": "cut-off"},
    )
    code, _result, stderr = east.region("promote", "--epoch", "2")
    assert code == 0, stderr
    assert east.states() == ["promoted"] * 3
    assert len({east.guard(n)["incarnation"] for n in NAMES}) == 3


def test_a_partition_ends_and_the_old_region_fences_itself(regions: Regions) -> None:
    cp, ap = regions.west.run("serve", "cp"), regions.west.run("serve", "ap")
    beats = regions.west.run("replicate", "ap")
    assert cp.write("k", "v").status == 200
    regions.in_step()
    regions.cut_regions()
    for cable in regions.cables.values():
        cable.cut = True
    regions.fail_over(2)
    assert cp.write("k", "in the dark").status == 200, "the partitioned region cannot see the failover yet"
    regions.cut_regions(False)
    started = time.monotonic()
    wait_for("CP knows", lambda: cp.read("k").code == "fenced", WITHIN_SECONDS)
    wait_for("AP knows", lambda: ap.read("x").code == "fenced", WITHIN_SECONDS)
    print(f"fenced {time.monotonic() - started:.1f} s after contact")
    wait_for("so do its nodes", lambda: regions.west.states() == ["fenced"] * 3)
    assert regions.west.guard("db_g1")["region_epoch"] == "2"
    assert "other region is or was active" in str(
        wait_for("audited", lambda: events(beats, "REGION_FENCED"))[0]["reason"]
    )


def test_a_restarted_node_is_confirmed_by_its_own_region_without_the_standby(regions: Regions) -> None:
    app = regions.west.run("serve", "cp")
    regions.west.run("replicate", "ap")
    regions.east.kill_nodes()
    restart(regions, "db_g1")
    wait_for("confirmed by its fellows", lambda: app.write("k", "v").json.get("acks", []).count("db_g1"))


def test_a_whole_region_that_was_off_serves_nothing_until_confirmed(regions: Regions) -> None:
    app = regions.west.run("serve", "cp")
    ap = regions.west.run("serve", "ap")
    replicator = regions.west.run("replicate", "ap")
    assert app.write("k", "before").status == 200
    regions.in_step()
    codes: list[str | None] = []
    over = threading.Event()

    def hammer() -> None:
        while not over.is_set():
            codes.append(app.write("k", "after").code or "success")

    regions.west.kill_nodes()
    for cable in regions.to_east.values():
        cable.cut = True
    regions.fail_over(2)
    wait_for("noticed", lambda: app.write("k", "off").code == "no_quorum")
    thread = threading.Thread(target=hammer)
    thread.start()
    try:
        restart(regions, *NAMES)
        wait_for("waits", lambda: reason(app) == "unconfirmed" and reason(ap) == "unconfirmed")
        assert ap.write("k", "v").code == "fenced"
        time.sleep(2)
    finally:
        over.set()
        thread.join()
    assert set(codes) <= {"no_quorum", "fenced"}, "no write succeeds, even at the start"
    assert regions.west.nodes["db_g1"].client().hget("cp:k", "v") == b"before"
    assert wait_for("the split brain is logged", lambda: events(replicator, "REGION_UNCONFIRMED"))
    regions.cut_regions(False)
    wait_for("fenced by the other region's epoch", lambda: regions.west.states() == ["fenced"] * 3)
    assert regions.west.region("confirm", "--epoch", "1", "--confirm", "west")[0] == 6
    assert app.write("k", "after").code == "fenced"


def test_a_region_restarted_at_a_higher_epoch_than_the_active_one_waits_for_an_operator(regions: Regions) -> None:
    regions.in_step()
    assert regions.west.region("fence", "--epoch", "3", "--reason", "planned, and taken back")[0] == 0
    assert regions.west.region("unfence", "--epoch", "3")[0] == 0
    for cable in regions.cables.values():
        cable.cut = True
    regions.west.kill_nodes()
    regions.detach()
    for node in regions.east.nodes.values():  # the replicas stopped at epoch 1, so 2 looks unused
        node.client().hset("holdfast:guard", mapping={"state": "member", "region_epoch": 1})
    assert regions.east.region("promote", "--epoch", "2")[0] == 0
    restart(regions, *NAMES)
    app, replicator = regions.west.run("serve", "cp"), regions.west.run("replicate", "ap")
    fix = "split brain: db_g3 in the other region is voting at region epoch 2"
    wait_for(
        "the split brain is logged",
        lambda: any(fix in str(e["cure"]) for e in events(replicator, "REGION_UNCONFIRMED")),
    )
    time.sleep(3)
    assert reason(app) == "unconfirmed"
    assert not events(replicator, "REGION_CONFIRMED")
    assert regions.east.region("fence", "--epoch", "3", "--reason", "west's history stays")[0] == 0
    wait_for("confirmed now", lambda: app.write("k", "v").status == 200)


def test_a_restarted_region_resumes_if_the_standby_was_not_promoted(regions: Regions) -> None:
    app = regions.west.run("serve", "cp")
    regions.west.run("replicate", "ap")
    assert app.write("k", "before").status == 200
    restart(regions, *NAMES)
    wait_for("the replicas confirm the region", lambda: app.read("k").status == 200)
    regions.cut_regions()
    restart(regions, *NAMES)
    wait_for("the region is unconfirmed", lambda: reason(app) == "unconfirmed")
    assert regions.west.region("confirm", "--epoch", "1")[0] == 6
    assert regions.west.region("confirm", "--epoch", "2", "--confirm", "west")[0] == 6
    code, _result, stderr = regions.west.region("confirm", "--epoch", "1", "--confirm", "west")
    assert code == 0, stderr
    wait_for("typed", lambda: app.read("k").status == 200)


def test_a_delayed_confirmation_is_rejected(regions: Regions) -> None:
    """The replicator is paused between its poll and the confirmation, while the other region is promoted."""
    regions.in_step()
    app = regions.west.run("serve", "cp")
    restart(regions, *NAMES)
    wait_for("waits", lambda: reason(app) == "unconfirmed")
    regions.in_step()
    replicator = regions.west.run("replicate", "ap", launch=PAUSED, PAUSE_SEC="6")
    wait_for("paused after seeing replicas", lambda: events(replicator, "PAUSED"))
    regions.cut_regions()
    for cable in regions.cables.values():
        cable.cut = True
    regions.fail_over(2)
    wait_for("the command resumes", lambda: events(replicator, "GOES_ON"))
    time.sleep(3)
    assert not events(replicator, "REGION_CONFIRMED")
    assert app.write("k", "v").code == "fenced"
    assert reason(app) == "unconfirmed"


def test_a_suspended_command_cannot_unfence_based_on_a_stale_poll(regions: Regions) -> None:
    assert regions.west.region("fence", "--epoch", "2", "--reason", "drill")[0] == 0
    code, result, stderr = regions.west.region("unfence", "--epoch", "2", launch=PAUSED, PAUSE_SEC="11", EVENTS="no")
    assert (code, "out of date" in str(result["nodes"])) == (3, True), stderr
    assert regions.west.states() == ["fenced"] * 3
    assert regions.west.region("unfence", "--epoch", "2")[0] == 0, "a retry without the pause must succeed"


def test_a_new_instance_polls_the_other_region_before_its_first_response(
    regions: Regions,
) -> None:
    regions.in_step()
    regions.cut_regions()
    for cable in regions.cables.values():
        cable.cut = True
    regions.fail_over(2)
    started = time.monotonic()
    dark = regions.west.run("serve", "cp")
    assert wait_for("it cannot know", lambda: dark.write("k", "in the dark").status == 200, 5)
    assert time.monotonic() - started < 15, "an unreachable region does not delay startup"
    regions.cut_regions(False)
    for cable in regions.to_east.values():
        cable.delay = 0.2
    assert set(regions.west.states()) == {"member"}, "west's nodes must not be fenced yet"
    for mode in ("cp", "ap"):
        app = regions.west.run("serve", mode, NETWORK_TIMEOUT_SEC="3")
        assert app.write("k", "v").code == "fenced", "even the first request must be rejected"


def test_guards_from_a_single_region_deployment_keep_voting_and_get_confirmed(regions: Regions) -> None:
    for node in regions.west.nodes.values():
        node.client().hdel("holdfast:guard", "confirmed")
    app = regions.west.run("serve", "cp")
    assert wait_for("serves", lambda: app.write("k", "v").status == 200)
    regions.west.run("replicate", "ap")
    wait_for("confirmed", lambda: all(regions.west.guard(n).get("confirmed") for n in NAMES))
    regions.cut_regions()
    restart(regions, *NAMES)
    wait_for("waits from now on", lambda: reason(app) == "unconfirmed")


def test_control_restarted_nodes_need_no_confirmation_without_another_region(cluster: Cluster) -> None:
    app = cluster.run("serve", "cp")
    assert app.write("k", "v").status == 200
    for node in cluster.nodes.values():
        node.kill()
    for node in cluster.nodes.values():
        node.start()
    wait_for("serves", lambda: app.write("k", "after").status == 200)
