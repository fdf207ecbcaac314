"""The workers of a planned switchover from west to east, on real nodes."""

import json
import subprocess
import time

import pytest

from holdfast.region.plan import region_plan

from tests.support.service.cluster import PASSWORD, program
from tests.support.service.two_regions import NAMES, Regions
from tests.support.waiting import wait_for


@pytest.fixture
def world(tmp_path):
    made = Regions(tmp_path)
    made.workers = []
    try:
        made.start()
        made.west.settings["PEER_REGION"], made.east.settings["PEER_REGION"] = "east", "west"
        for name in NAMES:
            made.east.nodes[name].client().config_set("replica-serve-stale-data", "yes")
            made.west.nodes[name].client().config_set("masteruser", "tester", "masterauth", PASSWORD)
            (made.east.root / "redis" / name).mkdir(parents=True)
            (made.east.root / "redis" / name / "replication.conf").write_text("replicaof 127.0.0.1 1\n")
        yield made
    finally:
        for worker in made.workers:
            worker.kill()
            worker.communicate()
        made.stop()


def start_workers(world, *hosts):
    for nodes in hosts:
        env = world.east.env("cp", LOCAL_NODES=nodes, REDIS_USERNAME="tester", HOST_DIR=str(world.east.root))
        command = [*program(None), "switchover", "--epoch=2", "--reason=a test"]
        world.workers.append(subprocess.Popen(command, env=env, stdout=subprocess.DEVNULL))


def exit_codes(world):
    return [worker.wait(60) for worker in world.workers]


def fence_with_a_stalled_replica(world):
    """Start a switchover that stalls after fencing west, because one replica stays connected but applies no writes."""
    world.east.nodes["db_g3"].client().execute_command("CLIENT", "PAUSE", 60_000, "WRITE")
    start_workers(world, "db_g1", "db_g2,db_g3")
    wait_for("the fence", lambda: world.west.states() == ["fenced"] * 3)


def health(region, **environment):
    done = subprocess.run([*program(None), "health"], env=region.env("cp", **environment), capture_output=True)
    return done.stdout.decode()


def test_the_switchover_waits_for_all_workers_and_loses_no_write(world):
    old, new = world.west.run("serve", "cp"), world.east.run("serve", "cp")
    start_workers(world, "db_g1")
    node = world.east.nodes["db_g1"].client()
    wait_for("the first worker", lambda: "switchover-2" in [client["name"] for client in node.client_list()])
    for number in range(20):
        assert old.write(f"k{number}", "v").status == 200
    for primary in world.west.nodes.values():
        primary.client().set("holdfast:heartbeat", int(time.time() * 1000))
    start_workers(world, "db_g2,db_g3")
    assert exit_codes(world) == [0, 0]
    wait_for("east serves", lambda: new.read("k19").status == 200)
    wait_for("west refuses", lambda: old.write("late", "v").code == "fenced")
    assert not any("replicaof" in path.read_text() for path in world.east.root.glob("redis/*/replication.conf"))

    lock = {"holder": "ann@laptop", "runbook": "dr_failback", "heartbeat": 0}
    for since, finished in (("2026-01-01T00:00:00Z", True), ("2100-01-01T00:00:00Z", False)):
        report = health(world.east, HOLDFAST_RUNBOOK_LOCK=json.dumps(lock | {"since": since}))
        assert ("take_over_lock" in report) == finished, report


@pytest.mark.long
def test_the_workers_lift_the_fence_if_a_replica_does_not_catch_up(world):
    fence_with_a_stalled_replica(world)
    world.workers[0].kill()
    assert exit_codes(world)[1] == 6
    assert world.west.states() == ["member"] * 3


@pytest.mark.long
@pytest.mark.parametrize("command", [("unfence", "--epoch=2"), ("open", "--confirm=west")])
def test_an_operator_who_lifts_the_fence_cancels_the_switchover(world, command):
    fence_with_a_stalled_replica(world)
    assert world.west.region(*command)[0] == 0
    world.east.nodes["db_g3"].client().execute_command("CLIENT", "UNPAUSE")
    assert exit_codes(world) == [6, 6]
    assert {world.west.guard(name)["switchover"] for name in NAMES} == {"2:cancelled"}
    assert {node.client().info()["role"] for node in world.east.nodes.values()} == {"slave"}


def test_a_failover_reuses_the_switchovers_epoch_only_if_the_switchover_was_committed(world):
    def failover_epoch():
        return region_plan(world.east.region("status")[1], "west", 300)["epoch"]

    fence_with_a_stalled_replica(world)
    for worker in world.workers:
        worker.kill()
    exit_codes(world)
    assert world.west.region("fence", "--epoch=2", "--reason=a failover")[0] == 6
    assert failover_epoch() == 3

    for name in NAMES[:2]:
        world.west.nodes[name].client().hset("holdfast:guard", "switchover", "2:committed")
    assert failover_epoch() == 2
    assert "dr_failover" in health(world.west)
    assert world.west.region("open", "--confirm=west", "--accept-data-loss=1")[0] == 6
    world.east.kill_nodes()
    assert world.west.region("unfence", "--epoch=2", "--confirm=west")[0] == 6
    assert world.west.region("open", "--confirm=west")[0] == 6
    assert world.west.region("open", "--confirm=west", "--accept-data-loss=1")[0] == 0
