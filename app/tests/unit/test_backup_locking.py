"""A backup locks its store, and refuses the wrong node's data or an incomplete AOF."""

from __future__ import annotations

import fcntl
import threading
import time
from pathlib import Path

import pytest

from holdfast.backup import collect, command
from holdfast.backup import plan as backup_plan
from holdfast.backup import sets as backup_sets
from holdfast.backup.errors import Refused
from holdfast.backup.node_facts import NodeFacts

from app.tests.unit.fake_node import START, FakeNode, run


@pytest.fixture
def node(tmp_path: Path) -> FakeNode:
    return FakeNode(tmp_path)


def test_prune_waits_for_a_running_census(node: FakeNode, monkeypatch: pytest.MonkeyPatch):
    """A concurrent prune would delete the census file, because no backup set refers to that file yet."""
    node.write("a")
    node.collect()
    node.clock += 5
    monkeypatch.setattr(collect, "LOCK_TIMEOUT_SEC", 20.0)
    path, done = node.store / "files" / "census" / "c.gz", []
    threads: list[threading.Thread] = []

    def census() -> dict:
        path.parent.mkdir(exist_ok=True, parents=True)
        path.write_bytes(b"x")
        threads.append(
            threading.Thread(target=lambda: done.append(run("prune", "--store", node.store, "--keep-hours", 9)))
        )
        threads[0].start()
        time.sleep(0.3)
        assert not done
        return {"census": {"path": "census/c.gz", "bytes": 1, "sha256": "", "began": 1, "ended": 2, "keys": 1}}

    node.collect(census)
    threads[0].join()
    assert done[0][0] == 0
    assert path.exists()


def test_a_backup_is_refused_when_the_store_lock_times_out(node: FakeNode, monkeypatch: pytest.MonkeyPatch):
    node.collect()
    monkeypatch.setattr(collect, "LOCK_TIMEOUT_SEC", 0.2)
    with (node.store / "lock").open("w") as lock:
        fcntl.flock(lock, fcntl.LOCK_EX)
        with pytest.raises(Refused, match="another backup"):
            node.collect()


def test_pruning_a_missing_store_fails_without_creating_it(tmp_path: Path):
    code, events = run("prune", "--store", tmp_path / "typo", "--keep-hours", 1)
    assert code == 4
    assert "there is no backup" in events[0]["why"]
    assert not (tmp_path / "typo").exists()


def test_a_resynced_replica_is_refused_until_its_aof_is_rewritten(node: FakeNode):
    following = node.directory / "temp-appendonly.aof.incr"
    following.touch()
    node.collect()  # a leftover from an old resync is ignored
    node.facts["rewriting"] = True
    with pytest.raises(Refused, match="resynced") as refusal:
        node.collect()
    assert "aof_rewrite_in_progress:0" in refusal.value.fix
    following.unlink()
    node.collect()  # an ordinary AOF rewrite does not block a backup


def test_the_directory_or_address_of_another_node_is_refused(tmp_path: Path):
    facts = NodeFacts(START, {"role": "master", "guard": {"node": "db_g1"}})
    facts.check_identity("db_g1", tmp_path)
    (tmp_path / ".node-id").write_text("db_g1\n")
    facts.check_identity("db_g1", tmp_path)
    with pytest.raises(Refused, match=r"db_g2 .* db_g1.*NODES"):
        facts.check_identity("db_g2", tmp_path / "none")
    (tmp_path / ".node-id").write_text("db_g2\n")
    with pytest.raises(Refused, match="belongs to db_g2"):
        facts.check_identity("db_g1", tmp_path)
    facts.facts["role"] = "slave"  # a replica has its primary's guard, so the name in it is not checked
    facts.check_identity("db_g2", tmp_path)


def test_a_brief_load_of_backup_sets_keeps_only_the_last_aof_timestamp(node: FakeNode):
    for _ in range(300):
        node.clock += 1
        node.write("k")
    node.collect()
    node.clock += 1
    node.write("k")
    assert node.collect().doubt is None
    path = backup_sets.paths(node.store)[0]
    assert len(backup_sets.read(path).pieces[0].marks) == 300
    assert backup_sets.read(path, brief=True).pieces[0].marks == backup_sets.read(path).pieces[0].marks[-1:]
    damaged: list = []
    brief = backup_sets.load(node.store, damaged.append, brief=True)
    assert backup_plan.spans(brief) == backup_plan.spans(node.sets())


def test_a_second_watcher_is_refused(node: FakeNode, monkeypatch: pytest.MonkeyPatch):
    monkeypatch.setattr("signal.signal", lambda *_: None)
    monkeypatch.setattr(command, "WATCH_LOCK_TIMEOUT_SEC", 0.2)
    node.link_files()
    with (node.store / "held/watch.lock").open("w") as lock:
        fcntl.flock(lock, fcntl.LOCK_EX)
        code, [event] = run("watch", "--data", node.data, "--store", node.store)
    assert code == 4
    assert "watcher" in event["cure"]


def test_the_watcher_starts_while_a_health_check_tests_its_lock(node: FakeNode, monkeypatch: pytest.MonkeyPatch):
    monkeypatch.setattr("signal.signal", lambda number, handler: handler(number, None))  # stop once started
    node.link_files()
    flock = fcntl.flock
    with (node.store / "held/watch.lock").open("w") as health_check:
        flock(health_check, fcntl.LOCK_SH)

        def end_the_check_after_a_collision(file, operation: int) -> None:
            try:
                flock(file, operation)
            except BlockingIOError:
                health_check.close()
                raise

        monkeypatch.setattr(fcntl, "flock", end_the_check_after_a_collision)
        code, events = run("watch", "--data", node.data, "--store", node.store)
        assert health_check.closed
    assert (code, events[0]["event"]) == (0, "BACKUP_WATCHING")


@pytest.mark.parametrize("hours", ["0", "-1", "nan"])
def test_prune_requires_a_positive_retention(node: FakeNode, hours: str):
    with pytest.raises(SystemExit) as ended:
        run("prune", "--store", node.store, f"--keep-hours={hours}")
    assert ended.value.code == 2
