"""In a switchover, the old primaries become replicas without a full resync. Uses real Redis nodes."""

import time
from pathlib import Path

import pytest
import redis

from tests.support.plays import entry_point
from tests.support.redis_tasks import port_of, run, running_node
from tests.support.waiting import wait_for

KEYS = 300
PROMOTE, SWAP = entry_point("redis_node", "promote"), entry_point("redis_node", "swap")
CONFIG = "etc/holdfast/redis/db/replication.conf"


@pytest.fixture
def pair(tmp_path):
    """(primary, replica), in sync. Keys keep expiring on the primary, like rate limit counters."""
    options = ("--appendonly", "yes")
    with running_node(tmp_path / "served", *options) as primary, running_node(tmp_path / "copies", *options) as replica:
        for number in range(KEYS):
            primary.set(f"soon{number}", "x", px=1000 + number * 200)
        replica.replicaof("127.0.0.1", port_of(primary))
        wait_for("the replica is linked", lambda: replica.info("replication")["master_link_status"] == "up")
        yield primary, replica


def play(pair, place: Path, *tasks: dict, planned: bool = True, peer_port: int = 0) -> str:
    old_primary, new_primary = pair
    peer = {"name": "db", "host": "one", "address": "127.0.0.1", "port": peer_port or port_of(old_primary)}
    given = {"redis_node_other_region": [peer], "redis_node_planned": planned}
    (place / CONFIG).parent.mkdir(parents=True, exist_ok=True)
    (place / CONFIG).touch()
    done = run(place, list(tasks), {"one": {"db": port_of(new_primary)}}, **given)
    assert done.returncode == 0, done.stdout + done.stderr
    return done.stdout


def expired(client: redis.Redis) -> int:
    return int(client.info("stats")["expired_keys"])


def wait_for_an_expiry(client: redis.Redis) -> None:
    before = expired(client)
    wait_for("another key expires", lambda: expired(client) != before, seconds=20)


def replicates(follower: redis.Redis, primary: redis.Redis) -> bool:
    primary.set("written", "since")
    return wait_for("the write replicates", lambda: follower.get("written") == b"since", seconds=10)


@pytest.mark.parametrize("activation_seconds", [1, pytest.param(20, marks=pytest.mark.long)])
def test_the_old_primary_becomes_a_replica_with_a_partial_resync(pair, tmp_path, activation_seconds):
    """Keys reach their expiry time during the new region's activation, which can be slow on busy machines."""
    old_primary, new_primary = pair
    wait_for_an_expiry(old_primary)
    out = play(pair, tmp_path, PROMOTE, {"ansible.builtin.pause": {"seconds": activation_seconds}}, SWAP)
    assert (tmp_path / CONFIG).read_text() == f"replicaof 127.0.0.1 {port_of(new_primary)}\n", out
    with pytest.raises(redis.ReadOnlyError):  # an immediate rejection shows that writes are no longer paused
        redis.Redis(port=port_of(old_primary), socket_timeout=5).incr("n")
    assert replicates(old_primary, new_primary)
    stats = new_primary.info("stats")
    assert (stats["sync_full"], stats["sync_partial_ok"]) == (0, 1)


def test_control_an_old_primary_that_diverged_is_not_demoted(pair, tmp_path):
    """Demoting diverged primaries would start full resyncs on all nodes at once, just as the new region starts to
    serve.
    """
    old_primary, new_primary = pair
    play(pair, tmp_path, PROMOTE, planned=False)
    wait_for_an_expiry(old_primary)
    old_primary.execute_command("CLIENT", "PAUSE", 60_000, "WRITE")
    assert "changed=0" in play(pair, tmp_path, SWAP)
    assert old_primary.role()[0] == b"master" and new_primary.info("stats")["sync_full"] == 0
    started = time.monotonic()
    old_primary.set("may", "write")  # writes resume, as needed to reopen a region after a failed switchover
    assert time.monotonic() - started < 20
    old_primary.replicaof("127.0.0.1", port_of(new_primary))
    assert replicates(old_primary, new_primary)
    assert new_primary.info("stats")["sync_full"] == 1, "control: a diverged replica needs a full resync"


def test_promotion_succeeds_if_the_old_primary_is_unreachable(pair, tmp_path):
    play(pair, tmp_path, PROMOTE, peer_port=1)
    assert pair[1].role()[0] == b"master"
