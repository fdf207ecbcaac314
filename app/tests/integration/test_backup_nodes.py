"""`holdfast backup` with bad input, nodes that are down, and replicas. Uses real Redis, like test_backup.py."""

from __future__ import annotations

import fcntl
import os
import shutil
import time
from pathlib import Path

import pytest

from holdfast.backup.errors import Refused
from holdfast.backup.scratch_node import ScratchNode

from tests.support.service.backups import Backups, next_second, write
from tests.support.service.cluster import PASSWORD, Cluster
from tests.support.waiting import wait_for


def test_bad_input_is_refused_before_anything_changes(
    backups: Backups, tmp_path: Path, monkeypatch: pytest.MonkeyPatch
) -> None:
    into = tmp_path / "r"
    assert backups.restore("newest", into).refused("there is no backup in")
    backups.collect()
    write(backups.node.client(), 0)
    next_second()
    backups.collect()
    assert backups.restore(time.time() - 3600, into).refused("before the first")
    assert backups.restore(time.time() + 60, into).refused("in the future")
    assert backups.restore(next_second(), into).refused("after the last")
    assert backups.restore("2026-05-01T10:14:59", into).refused("no time zone", 2)
    assert backups.restore("newest", tmp_path / "no" / "r").refused("not a directory")
    assert backups.verify("newest", tmp_path).refused("was not restored")
    (tmp_path / ".r.restore.lock").touch()
    with (tmp_path / ".r.restore.lock").open("w") as lock:
        fcntl.flock(lock, fcntl.LOCK_EX)
        assert backups.restore("newest", into).refused("another restore")
    monkeypatch.setattr("holdfast.backup.collect.LOCK_TIMEOUT_SEC", 0.2)
    with (backups.store / "lock").open("w") as lock:
        fcntl.flock(lock, fcntl.LOCK_EX)
        assert backups.collect().refused("another backup")
    assert not into.exists()
    (tmp_path / ".r.restoring" / "half").mkdir(parents=True)  # left by a killed restore
    assert backups.restore("newest", into).code == 0
    assert not (tmp_path / ".r.restoring").exists()
    assert sorted(p.name for p in into.iterdir()) == ["appendonlydir", "restored.json"]
    assert backups.restore("newest", into).refused("not an empty directory")
    assert backups.verify("newest", into).refused("no census")
    other = Backups(backups.cluster, backups.store, "db_g2")
    assert other.collect().refused("holds backups of db_g1")
    assert Backups(backups.cluster, Path("/proc/self/nothing")).collect().code == 4
    missing = Backups(backups.cluster, tmp_path / "s2", "db_g2")
    missing.data = tmp_path
    assert missing.collect().refused("not a directory")
    nobody = backups.run("collect", "nobody", "--data", backups.data, "--store", backups.store)
    assert nobody.code == 2


def test_a_store_on_another_file_system_is_refused(backups: Backups) -> None:
    other = Path(f"/dev/shm/holdfast-backup-test-{os.getpid()}")
    assert other.parent.stat().st_dev != backups.data.stat().st_dev
    try:
        assert Backups(backups.cluster, other).collect().refused("same file system")
    finally:
        shutil.rmtree(other, ignore_errors=True)


def test_backing_up_a_down_node_is_refused_and_its_timeline_continues_after_a_restart(
    backups: Backups, tmp_path: Path
) -> None:
    backups.collect()
    backups.node.kill()
    try:
        assert backups.collect().refused("unreachable", 3)
    finally:
        backups.node.start()
    assert not backups.collect().has("BACKUP_LINE_BEGAN")


def test_a_replica_is_backed_up_except_during_the_rewrite_after_a_resync(tmp_path: Path) -> None:
    cluster = Cluster(tmp_path / "c")
    for node in cluster.nodes.values():
        node.extra = ["aof-timestamp-enabled yes", "masteruser tester", f"masterauth {PASSWORD}"]
    with cluster:
        source, node = cluster.nodes["db_g1"], cluster.nodes["db_g2"]
        client, replica = source.client(), Backups(cluster, tmp_path / "c" / "store", "db_g2")
        for number in range(500):
            write(client, number)
        assert replica.collect().code == 0
        client.config_set("repl-diskless-sync-delay", 0)
        node.client().config_set("rdb-key-save-delay", 8000)  # slow the replica's AOF rewrite to four seconds
        node.client().replicaof("127.0.0.1", source.port)
        wait_for("it follows", lambda: node.client().info("replication")["master_link_status"] == "up")
        assert node.client().dbsize() >= 500
        assert replica.collect().refused("resynced")
        wait_for("its file is whole", lambda: replica.collect().code == 0, pause=0.2)
        assert len(replica.keys_at("newest", tmp_path / "r")) == 500
        listed = replica.run("list", "--store", replica.store)
        assert [e["keys"] >= 500 for e in listed.events if e["event"] == "BACKUP_SET"] == [False, True]


def test_the_scratch_redis_is_the_first_oom_victim_and_reports_startup_errors(tmp_path: Path) -> None:
    with ScratchNode(tmp_path) as node:
        assert Path(f"/proc/{node._process.pid}/oom_score_adj").read_text() == "1000\n"
    (tmp_path / "appendonlydir" / "appendonly.aof.manifest").write_text("nonsense\n")
    with pytest.raises(Refused, match="cannot load"), ScratchNode(tmp_path):
        pass


def test_a_killed_scratch_node_is_blamed_on_memory_and_not_on_the_backup(tmp_path, monkeypatch):
    (tmp_path / "redis-server").write_text("#!/bin/sh\nkill -KILL $$\n")
    (tmp_path / "redis-server").chmod(0o755)
    monkeypatch.setenv("PATH", str(tmp_path))
    with pytest.raises(Refused) as refusal, ScratchNode(tmp_path):
        pass
    assert "memory" in refusal.value.fix


def test_a_missing_redis_server_is_named(tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setenv("PATH", str(tmp_path))
    with pytest.raises(Refused, match="install redis-server"):
        ScratchNode(tmp_path)


def test_a_scratch_node_that_loads_too_slowly_is_stopped(tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setattr("holdfast.backup.scratch_node.START_SEC", -1)
    node = ScratchNode(tmp_path)
    with pytest.raises(Refused, match="did not load"), node:
        pass
    assert node._process.poll() is not None
    assert not node._private.exists()


def test_a_scratch_node_that_ends_during_a_command_is_reported(tmp_path: Path) -> None:
    with ScratchNode(tmp_path) as node, pytest.raises(Refused, match="dmesg"):
        node.ask((("SHUTDOWN", "NOSAVE"),))


def test_a_node_with_its_aof_turned_off_is_not_backed_up(backups: Backups) -> None:
    """Its files are still there, but lack the latest writes."""
    client = backups.node.client()
    client.config_set("appendonly", "no")
    try:
        assert backups.collect().refused("append-only file")
    finally:
        client.config_set("appendonly", "yes")
        wait_for("the AOF is rewritten", lambda: not client.info("persistence")["aof_rewrite_in_progress"])
    assert not list(backups.store.glob("sets/*"))
