"""Verifying a restarted node costs neither safety nor availability in ordinary trouble (docs/storage-faults.md)."""

from __future__ import annotations

import json
import os
import signal
import subprocess
import sys
import time

import pytest

from holdfast.nodes.links import drive
from holdfast.region.status_json import load_votes
from holdfast.repair.driver import RepairNodes
from holdfast.repair.verify import inspect_members, verify
from holdfast.settings import load_nodes

from app.tests.integration.disks import (
    COMPARING,
    GUARD,
    PATIENT,
    aof,
    counts,
    damaged,
    identical,
    is_trusted,
    put_everywhere,
    stopped,
)
from app.tests.integration.health_command import findings
from app.tests.integration.repairs import empty, repair
from tests.support.service.cluster import Node, loaded, release_options
from tests.support.waiting import wait_for

FILL = "for i = 1, ARGV[1] do redis.call('HSET', 'cp:old' .. i, 't', ARGV[2], 'k', 'v', 'v', i) end"
LONG = pytest.mark.long


def fill(cluster, count):
    for node in cluster.nodes.values():
        node.client().eval(FILL, 0, count, f"00000001.{1:016x}.{1:028x}")


def epoch(node):
    return int(node.client().hget(GUARD, "membership_epoch"))


def addresses(cluster, **others):
    return ",".join(f"{name}=127.0.0.1:{one.port}" for name, one in (cluster.nodes | others).items())


def votes(cluster, **settings):
    command = [loaded(), "-m", "holdfast", "region", "status"]
    return load_votes(json.loads(subprocess.check_output(command, env=cluster.env("cp", **PATIENT, **settings))))


def restart(node):
    node.kill()
    node.start()


@pytest.fixture
def replacement(tmp_path):
    node = Node("db_g3", tmp_path / "replacement")
    node.start()
    yield node
    node.kill()


@pytest.mark.parametrize("restarts", [True, pytest.param(False, marks=LONG)])
def test_a_replaced_server_never_votes_again(cluster, replacement, restarts):
    first, second, old = cluster.nodes.values()
    updated = addresses(cluster, db_g3=replacement)
    assert repair(cluster, "db_g3", NODES=updated, **PATIENT)[0] == 0
    if restarts:
        restart(old)
    outdated = cluster.run("serve", "cp", **PATIENT)
    cluster.run("replicate", "ap", "db_g1", **PATIENT)
    assert votes(cluster).why_not == {"db_g3": "replaced"}
    assert votes(cluster, NODES=updated).why_not == {}
    assert [repair(cluster, target, **PATIENT)[0] for target in ("--all", "db_g3")] == [5, 5]

    restart(second)  # the outdated replicator must use the old server neither as a source nor for the fallback
    wait_for("it is accepted", lambda: is_trusted(second))
    assert epoch(old) == 1
    old.client().hset(GUARD, "membership_epoch", epoch(first))  # as a delayed request could
    second.kill()
    assert outdated.kv("PUT", "lock", b"mine", headers={"If-None-Match": "*"}).code == "no_quorum"
    assert outdated.metric('node_voting{node="db_g3"}') == 0


@LONG
def test_the_suggested_command_readmits_a_disk_from_before_a_repair(cluster):
    node = cluster.nodes["db_g3"]
    snapshot = aof(node).read_bytes()
    assert repair(cluster, "db_g3", "--suspect")[0] == 0
    with stopped(node):
        aof(node).write_bytes(snapshot)
    assert repair(cluster, *findings(cluster)["NodeNotVoting db_g3"].partition("holdfast repair")[2].split())[0] == 0
    assert votes(cluster).why_not == {}


@LONG
def test_a_node_that_an_earlier_release_repaired_after_a_rollback_is_not_taken_for_replaced(cluster, tmp_path):
    assert repair(cluster, "db_g3", "--suspect")[0] == 0
    empty(cluster, "db_g3")
    source = release_options(tmp_path, "5821e37e")["PYTHONPATH"]
    command = [sys.executable, "-m", "holdfast", "repair", "db_g3"]
    subprocess.run(command, env=cluster.env("cp", PYTHONPATH=source), check=True)
    assert not cluster.nodes["db_g3"].client().hexists(GUARD, "joined")
    assert votes(cluster).why_not == {}


def test_everything_agrees_that_an_unverified_node_does_not_vote(cluster):
    restart(cluster.nodes["db_g3"])
    app, counted = cluster.run("serve", "cp", **PATIENT), votes(cluster)
    assert counted.why_not == {"db_g3": "unverified"}
    assert [counted.may_stop([name]) for name in cluster.nodes] == [False, False, True]
    assert [app.metric(f'node_voting{{node="{name}"}}') for name in cluster.nodes] == [1, 1, 0]
    assert repair(cluster, *findings(cluster)["NodeNotVoting db_g3"].partition("holdfast repair")[2].split())[0] == 0
    assert votes(cluster).may_stop(["db_g1"])


def test_the_last_copy_of_a_write_survives_a_power_cut_and_reaches_the_other_nodes(cluster):
    bad, absent, intact = cluster.nodes.values()
    app = cluster.run("serve", "cp", **PATIENT)
    put_everywhere(cluster, app, {"changed": b"old"})
    size = aof(bad).stat().st_size
    absent.kill()
    assert [app.kv("PUT", key, b"new").status for key in ("changed", "added")] == [200, 200]
    intact.kill()
    with stopped(bad):
        os.truncate(aof(bad), size)
    absent.start()
    cluster.run("replicate", "ap", "db_g1", COMPARING, **PATIENT)
    wait_for("two nodes are accepted", lambda: is_trusted(bad) and is_trusted(absent))
    intact.start()
    wait_for("the comparison", lambda: bad.client().hexists(GUARD, "verified_ms"))
    held = {node.client().hget(key, "v") for node in cluster.nodes.values() for key in ("cp:changed", "cp:added")}
    assert held == {b"new"}
    assert not bad.client().hexists(GUARD, "accepted")


@pytest.mark.parametrize("fault", ["lost", pytest.param("slow", marks=LONG), pytest.param("full", marks=LONG)])
def test_an_instance_restores_the_quorum_if_a_source_is_impaired_and_no_replicator_is_left(cluster, proxies, fault):
    fill(cluster, 50_000)
    source, healthy, node = cluster.nodes.values()
    link, distant = proxies.path(source.port), proxies.path(source.port)
    distant.delay = 0.1
    app = cluster.run("serve", "cp", "db_g2", NODES=addresses(cluster, db_g1=link))
    verifier = cluster.run("replicate", "ap", "db_g2", NODES=addresses(cluster, db_g1=distant), **PATIENT)
    restart(node)
    wait_for("the verification starts", lambda: epoch(healthy) == epoch(source) == 2)
    verifier.process.kill()
    if fault == "lost":
        source.signal(signal.SIGSTOP)
    elif fault == "slow":
        link.set_round_trip(0.6)
    else:
        source.client().config_set("maxmemory", 1)
    began = time.monotonic()
    wait_for("CP serves", lambda: counts(app, "db_g3"))
    assert time.monotonic() - began < 10
    assert node.client().hexists(GUARD, "accepted")


@pytest.mark.parametrize("arguments", [["--all"], ["db_g3", "--suspect"]], ids=["verified", "repaired"])
@pytest.mark.parametrize("overfull", [False, pytest.param(True, marks=LONG)])
def test_a_node_stays_within_its_memory_after_the_keys_have_turned_over(cluster, arguments, overfull):
    *others, node = cluster.nodes.values()
    limit, value = 40 << 20, b"v" * 60_000

    def store(client, day, counter, kind, keys=400):
        fields = {"t": f"00000001.{counter:016x}.{1:028x}", "k": kind, "v": value if kind == "v" else ""}
        pipeline = client.pipeline(transaction=False)
        for number in range(keys):
            pipeline.hset(f"cp:{day}{number}", mapping=fields)
        pipeline.execute()

    store(node.client(), "monday", 1, "v")
    store(node.client(), "tuesday", 2, "v", keys=300 if overfull else 0)  # as 0.4.0 left it
    for other in others:
        store(other.client(), "monday", 2, "d")
        store(other.client(), "tuesday", 2, "v")
    restart(node)
    node.client().config_set("maxmemory", limit)
    assert repair(cluster, *arguments, **PATIENT)[0] == 0
    assert node.client().info("memory")["used_memory" if overfull else "used_memory_peak"] < limit
    assert votes(cluster).why_not == {}
    assert identical(node, *others)
    assert damaged(cluster) == []


def test_a_verification_with_few_differences_takes_few_round_trips(cluster):
    fill(cluster, 50_000)
    node = cluster.nodes["db_g3"]
    node.client().delete(*(f"cp:old{number}" for number in range(1, 200)))
    restart(node)
    rounds = []
    with RepairNodes(load_nodes(cluster.env("cp", **PATIENT))) as nodes:
        steps = verify("db_g3", nodes.drive(inspect_members(nodes.names, "lab")), "fresh", lambda *_: None)
        done = drive(steps, lambda requests: rounds.append(len(requests)) or nodes._round(requests))
    assert done.replaced >= 199
    assert node.client().dbsize() == cluster.nodes["db_g1"].client().dbsize()
    assert len(rounds) < 50
