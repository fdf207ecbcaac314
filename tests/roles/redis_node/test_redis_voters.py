"""A node is restarted only if the other nodes form a quorum of confirmed voters."""

import json
import os
import subprocess
from concurrent.futures import ThreadPoolExecutor

import pytest
import redis
from holdfast.nodes.guard import Guard
from holdfast.nodes.status import Status
from holdfast_ops.hosts import restart

from tests.support import redis_tasks
from tests.support.containers import redis_cli
from tests.support.plays import run_play
from tests.support.role_modules import load_file
from tests.support.stubs import Stub
from tests.support.waiting import wait_for

MODULE = load_file("roles/redis_node/library/redis_node_voters.py")
NODES = ("db_g1", "db_g2", "db_g3")
EARLIER = "e" * 40


def node(name, state="member", epoch=1, membership=1, confirmed="run", region="east", verified="run"):
    guard = Guard(state, region, name, epoch, membership, "x")
    return Status(True, guard=guard, run_id="run", confirmed=confirmed, verified=verified)


def check_restart(target="db_g1", confirmed=True, nodes=NODES, **others):
    """Check whether ``target`` may restart. Every node is a confirmed member, unless ``others`` overrides it."""
    states = {name: node(name) for name in nodes}
    for name, one in others.items():
        states[name] = node(name, **one) if isinstance(one, dict) else one or Status(False)
    return restart.judge(target, states, not confirmed)


def test_two_confirmed_members_of_three_are_enough():
    assert check_restart() == ("", ["db_g2", "db_g3"])


@pytest.mark.parametrize(
    ("other", "reason"),
    [
        (None, "db_g2 is unreachable"),
        ({"state": "recovering"}, "db_g2 is recovering"),
        ({"confirmed": "earlier"}, "db_g2 has restarted and is not confirmed"),
        ({"verified": "earlier"}, "db_g2 has restarted and is not verified"),
        ({"epoch": 0, "state": "fenced"}, "db_g2 is fenced"),
        ({"epoch": 0}, "db_g2 is at another"),
        ({"membership": 2}, "db_g2 is at another"),
        ({"region": "west"}, "db_g2 has the data of another"),
        (node("db_g9"), "db_g2 has the data of another"),
        (Status(True), "db_g2 has no guard"),
    ],
)
def test_a_peer_that_does_not_vote_blocks_the_restart(other, reason):
    assert reason in check_restart(db_g2=other).why


def test_a_non_voting_node_may_restart():
    for one in ({"state": "recovering"}, {"confirmed": "earlier"}, {"epoch": 0}, None):
        assert check_restart("db_g2", db_g2=one) == ("", ["db_g1", "db_g3"])


def test_the_last_confirmed_node_may_not_restart():
    started = {"confirmed": "earlier"}
    assert "db_g2 has restarted" in check_restart("db_g1", db_g2=started, db_g3=started).why


def test_restarted_peers_count_immediately_if_confirmation_is_not_required():
    started = {"confirmed": "earlier"}
    assert check_restart(confirmed=False, db_g2=started, db_g3=started).why == ""
    assert check_restart(db_g2={"confirmed": ""}).why == "", "a guard written before the standby was added must count"


def test_promoted_nodes_vote():
    promoted = {name: {"state": "promoted", "epoch": 2} for name in NODES}
    assert check_restart(**promoted) == ("", ["db_g2", "db_g3"])
    assert "recovering" in check_restart(**promoted | {"db_g3": {"state": "recovering", "epoch": 2}}).why


@pytest.mark.parametrize(
    "states",
    [
        dict.fromkeys(NODES, Status(True)),
        {name: {"state": "fenced", "epoch": 2} for name in NODES},
        {"db_g1": {}, "db_g2": {"state": "recovering"}, "db_g3": {"state": "recovering"}},
        {"db_g3": {"state": "fenced", "epoch": 2}},
    ],
    ids=["new", "fenced", "healing", "fence under way"],
)
def test_a_region_without_a_quorum_allows_a_restart_if_all_peers_are_reachable(states):
    assert check_restart(**states) == ("", [])
    assert check_restart(**states | {"db_g2": None}).why == "db_g2 is unreachable"


def test_five_nodes_allow_a_restart_with_one_other_node_down_but_not_two():
    five = (*NODES, "db_g4", "db_g5")
    assert check_restart(nodes=five, db_g5={"state": "recovering"}).why == ""
    output = check_restart(nodes=five, db_g5={"state": "recovering"}, db_g4=None).why
    assert output.startswith("db_g4 is unreachable; db_g5 is recovering")


@pytest.fixture
def nodes(tmp_path, monkeypatch):
    """Three real nodes: {name: (client, its entry in the module's arguments)}."""
    docker = Stub(tmp_path / "bin/docker", {"ps * name=^db_g1$": lambda call: call.env["RUNNING"]})
    monkeypatch.setenv("PATH", f"{tmp_path}/bin:{os.environ['PATH']}")
    processes, made = [], {}
    try:
        for name in NODES:
            process, client = redis_tasks.node(tmp_path)
            processes.append(process)
            port = redis_tasks.port_of(client)
            docker.add({f"exec {name} timeout 3 redis-cli *": redis_cli(port)})
            made[name] = (
                redis.Redis(port=port, decode_responses=True),
                {"name": name, "address": "127.0.0.1", "port": port},
            )
        for name, (client, _) in made.items():
            guard = {
                "state": "member",
                "region": "east",
                "node": name,
                "region_epoch": 1,
                "membership_epoch": 1,
                "incarnation": "x",
            }
            client.hset("holdfast:guard", mapping=guard | {"confirmed": client.info("server")["run_id"]})
        yield made
    finally:
        for process in processes:
            process.terminate()
            process.wait()


def run(nodes, seconds=0.0):
    others = [entry for name, (_, entry) in nodes.items() if name != "db_g1"]
    return restart.await_restart(
        "db_g1", lambda: restart.parse(MODULE.read_guards("db_g1", others)), lambda: True, False, seconds
    )


def test_the_module_queries_real_peers_through_the_target_node(nodes):
    assert sorted(run(nodes).voting) == ["db_g2", "db_g3"]
    client = nodes["db_g2"][0]
    client.hset("holdfast:guard", "confirmed", EARLIER)
    assert "not confirmed" in run(nodes).why
    client.delete("holdfast:guard")
    assert "db_g2 has no guard" in run(nodes).why
    client.shutdown(nosave=True)
    assert "db_g2 is unreachable" in run(nodes).why


def test_the_module_waits_for_a_peer_to_be_confirmed(nodes):
    client = nodes["db_g2"][0]
    right = client.hget("holdfast:guard", "confirmed")
    client.hset("holdfast:guard", "confirmed", EARLIER)
    later = subprocess.Popen(
        ["sh", "-c", f"sleep 1.5; redis-cli -p {nodes['db_g2'][1]['port']} hset holdfast:guard confirmed {right}"]
    )
    assert sorted(run(nodes, seconds=20.0).voting) == ["db_g2", "db_g3"]
    assert later.wait() == 0


@pytest.mark.long
def test_the_module_outwaits_a_running_verification_but_not_one_that_nobody_runs(nodes):
    client = nodes["db_g2"][0]
    run_id = client.info("server")["run_id"]
    client.hset("holdfast:guard", "verified", EARLIER)
    assert "not verified" in run(nodes).why
    client.hset("holdfast:guard", "verifier", f"{run_id} someone {10**14}")
    with ThreadPoolExecutor(1) as pool:
        result = pool.submit(run, nodes, 1.0)
        wait_for(
            "the module keeps polling",
            lambda: result.done() or client.info("commandstats")["cmdstat_eval"]["calls"] >= 5,
        )
        waited = not result.done()
        client.pipeline().hset("holdfast:guard", "verified", run_id).hdel("holdfast:guard", "verifier").execute()
    assert waited and sorted(result.result().voting) == ["db_g2", "db_g3"]


def test_the_tasks_block_an_unsafe_restart_but_let_a_stopped_node_start(nodes, tmp_path):
    quick = {"module_defaults": {"redis_node_voters": {"seconds": 1}}}
    play = {
        "tasks": [{"ansible.builtin.include_role": {"name": "redis_node", "tasks_from": "majority", "apply": quick}}]
    }
    entries = [one for _, one in nodes.values()]
    play["tasks"][0]["vars"] = {
        "node": entries[0],
        "__redis_node_others": entries[1:],
        "redis_node_other_region": [{"name": "db_g1"}],
    }

    def start(running="the container"):
        done = run_play(tmp_path, play, RUNNING=running)
        return done.returncode, " ".join(done.stdout.split())

    code, output = start()
    assert code == 0, output
    nodes["db_g3"][0].hset("holdfast:guard", "state", "recovering")
    code, output = start()
    assert code != 0 and "db_g1 was not restarted" in output and "db_g3 is recovering" in output, output
    assert start(running="")[0] == 0

    nodes["db_g3"][0].hset("holdfast:guard", mapping={"state": "member", "verified": EARLIER})
    printed = {"awaits_verification": True}
    Stub(tmp_path / "bin/holdfast", {"region status": lambda _: json.dumps({"nodes": {"db_g3": printed}})})
    assert "db_g3 has restarted and is not verified" in start()[1]
    printed.clear()  # as after a rollback to a release that verifies nothing
    assert start()[0] == 0
