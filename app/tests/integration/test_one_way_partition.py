"""The active region, west, accepts connections but cannot open any. Real processes, with the default timing."""

from __future__ import annotations

import json
import time

import pytest

from tests.support.local_servers import free_port
from tests.support.service.two_regions import NAMES
from tests.support.service.witnessed import acknowledged, client, more, running
from tests.support.waiting import wait_for

#: By this time a failover would have started: it covers the detection time and a few more polls by the agents.
OVERDUE_SEC = 10


@pytest.fixture
def world(tmp_path):
    yield from running(tmp_path)


def cut(*paths):
    for path in paths:
        path.cut = True


def cut_outbound(world):
    cut(world.to_witness["west"], *world.to_east.values())


def own_route(world, target):
    """Settings of an instance that still reaches the witness or the standby."""
    if target == "witness":
        return {"WITNESS": f"localhost:{world.witness.port}"}
    return {"PEER_NODES": ",".join(f"{name}=127.0.0.1:{node.port}" for name, node in world.east.nodes.items())}


def reported_sec(world):
    first, last = world.east.guard("db_g2").get("no_lease", "0 0").split()
    return (int(last) - int(first)) / 1000


def test_a_worker_without_a_lease_reports_it_and_one_with_a_lease_deletes_the_report(world):
    world.arm()
    world.west.nodes["db_g2"].client().hset("holdfast:guard", "no_lease", "1 2")
    nowhere = ",".join(f"{name}=127.0.0.1:{free_port()}" for name in NAMES)
    isolated = world.west.run("serve", "cp", WITNESS=f"127.0.0.1:{free_port()}", PEER_NODES=nowhere)
    wait_for("the report grows", lambda: reported_sec(world) > 0.5)
    assert reported_sec(world) < 60, "a stale report is not extended"
    isolated.stop()
    world.west.run("serve", "ap")
    wait_for("the report is deleted", lambda: not any("no_lease" in world.east.guard(name) for name in NAMES))


@pytest.mark.long
@pytest.mark.parametrize("also", ["nothing", "replication", "polls", "redundancy", "restart", "older"])
def test_the_standby_takes_over_when_the_active_region_cannot_open_connections(world, older, also):
    old, spare, new = world.west.run("serve", "cp"), world.west.run("serve", "ap"), world.east.run("serve", "cp")
    if also == "older":
        world.west.run("serve", "cp", **older)
        world.west.run("replicate", "ap", **older)
        world.east.run("serve", "cp", **older)
        world.agents[2].stop()
        world.agent(world.east, NAMES[2], **older)
    world.arm()
    with client(old, "old") as stayed, client(new, "new") as followed:
        wait_for("west serves", lambda: acknowledged(stayed))
        cut_at = time.monotonic()
        cut_outbound(world)
        cut(*{"replication": world.cables, "polls": world.to_west}.get(also, {}).values())
        if also == "redundancy":
            world.west.nodes["db_g1"].kill()
            world.active_agent.stop()
            spare.stop()
        elif also == "restart":
            world.west.kill_nodes()
            for node in world.west.nodes.values():
                node.start()
        first, _ = wait_for("east serves", lambda: acknowledged(followed))[0]
        more(stayed, 5)
    last, _ = acknowledged(stayed)[-1]
    print(f"last old acknowledgement after {last - cut_at:.1f} s, first new one after {first - cut_at:.1f} s")
    assert last < first < cut_at + 30
    assert json.loads(world.held("note"))["cause"] == ("no_heartbeat" if also == "restart" else "no_lease")
    wait_for("DNS can follow", lambda: new.ready() and not old.ready())
    if also not in ("replication", "restart"):
        assert [key for _, key in acknowledged(stayed) if new.read(key).status != 200] == []
    if also != "polls":
        wait_for("west is fenced", lambda: all(world.west.guard(name)["state"] == "fenced" for name in NAMES[1:]))


@pytest.mark.long
@pytest.mark.parametrize(("release", "route"), [("this", "standby"), ("older", "standby"), ("older", "witness")])
def test_one_worker_with_a_lease_prevents_a_takeover(world, older, release, route):
    isolated = world.west.run("serve", "cp")
    leased = world.west.run("serve", "cp", **own_route(world, route), **(older if release == "older" else {}))
    # The replicator polls the standby too, but serves no clients, so it must not prevent the takeover.
    world.west.run("replicate", "ap", **own_route(world, "standby"))
    world.arm()
    cut_outbound(world)
    wait_for("a lease ends", lambda: not isolated.ready())
    with client(leased, "k") as answers:
        more(answers, OVERDUE_SEC * 20)
    assert (world.held("state"), len(acknowledged(answers))) == ("armed", len(answers))
    leased.stop()
    wait_for("the claim", lambda: world.held("state") == "claimed")


@pytest.mark.long
def test_a_lost_lease_in_an_older_release_triggers_no_takeover(world, older):
    """The older release uses leases, but does not report losing one."""
    app = world.west.run("serve", "cp", **older)
    world.arm()
    cut_outbound(world)
    wait_for("its lease ends", lambda: not app.ready())
    with client(app, "k") as answers:
        more(answers, OVERDUE_SEC * 20)
    assert world.held("state") == "armed"


@pytest.mark.long
@pytest.mark.parametrize("replicated", [True, False])
def test_a_fenced_region_triggers_no_takeover(world, replicated):
    world.west.run("serve", "cp")
    world.arm()
    lock = world.east.root / "runbook.lock"
    lock.write_text(json.dumps({"holder": "ann", "runbook": "restore_region", "heartbeat": time.time()}))
    cut_outbound(world)
    wait_for("an overdue report", lambda: reported_sec(world) > OVERDUE_SEC)
    if not replicated:
        cut(*world.cables.values())
    assert world.west.region("fence", "--epoch", "2", "--reason", "test")[0] == 0
    lock.unlink()
    world.await_state("refused")
    assert world.held("state") == "armed"
