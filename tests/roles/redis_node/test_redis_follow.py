"""Role redis_node's wait for a replica to catch up, against real Redis nodes."""

import socket
import subprocess
from pathlib import Path

import pytest

from tests.support.plays import entry_point
from tests.support.redis_tasks import node, port_of, run, running_node
from tests.support.waiting import wait_for

KEYS = 20_000
#: Delay per key in an AOF rewrite. It makes the rewrite take seconds, as with a million keys.
KEY_SAVE_DELAY_US = 250


@pytest.fixture
def follower(tmp_path):
    """(process, client, directory) of a replica that has just finished a full sync and is still rewriting its AOF."""
    first, primary = node(tmp_path / "primary")
    primary.eval(f"for i = 1, {KEYS} do redis.call('SET', 'key' .. i, i) end", 0)
    second, replica = node(tmp_path / "follower", "--appendonly", "yes", "--rdb-key-save-delay", str(KEY_SAVE_DELAY_US))
    replica.replicaof("127.0.0.1", port_of(primary))
    try:
        wait_for("the replica is linked", lambda: replica.info("replication")["master_link_status"] == "up")
        yield second, replica, tmp_path / "follower"
    finally:
        for process in (first, second):
            process.kill()
            process.wait()


def keys_after_a_power_cut(follower) -> int:
    process, _client, place = follower
    process.kill()
    process.wait()
    with running_node(place, "--appendonly", "yes") as client:
        return client.dbsize()


def follow(follower, place: Path, master_port: int = 0) -> tuple[subprocess.CompletedProcess[str], list[str]]:
    """Run follow.yml on two hosts, whose nodes are both this replica. Also returns the nodes that began to sync."""
    _process, client, _place = follower
    master = {"address": "127.0.0.1", "port": master_port or client.info("replication")["master_port"]}
    hosts = {"one": {"follower": port_of(client)}, "two": {"other": port_of(client)}}
    given = {"redis_node_sync_timeout_seconds": 2 if master_port else 60}
    given["redis_node_other_region"] = [master | {"name": name} for name in ("follower", "other")]
    calls = []
    docker = {"exec * sh -c *": calls.append}
    if master_port:
        docker["exec * --raw role"] = "master"  # the primary fails after this check
    done = run(place, [entry_point("redis_node", "follow")], hosts, docker, **given)
    return done, [call.args[1] for call in calls]


def test_the_wait_ends_only_after_the_aof_rewrite(follower, tmp_path):
    _process, client, _place = follower
    assert client.info("persistence")["aof_rewrite_in_progress"] == 1, "precondition: the rewrite is still running"
    done, synced = follow(follower, tmp_path)
    assert done.returncode == 0, done.stdout + done.stderr
    assert synced == ["follower", "other"]
    assert client.info("persistence")["aof_rewrite_in_progress"] == 0
    assert keys_after_a_power_cut(follower) == KEYS


def test_replicas_sync_one_at_a_time_and_a_timeout_stops_the_run(follower, tmp_path):
    with socket.socket() as closed:
        closed.bind(("127.0.0.1", 0))
        done, synced = follow(follower, tmp_path, closed.getsockname()[1])
    assert done.returncode != 0 and "after 2 s:" in done.stdout and "master_link_status:down" in done.stdout, (
        done.stdout
    )
    assert synced == ["follower"]


def test_control_a_power_cut_before_the_rewrite_ends_loses_all_keys(follower):
    assert follower[1].info("replication")["master_link_status"] == "up"
    assert keys_after_a_power_cut(follower) == 0
