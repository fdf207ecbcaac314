"""Backups under host faults, such as damaged files and full disks. A fault must lose no more history than necessary."""

from __future__ import annotations

import errno
import os
import shutil
import time
from dataclasses import replace
from pathlib import Path
from unittest import mock

import pytest

from holdfast.backup import aof_files
from holdfast.backup import sets as backup_sets
from holdfast.backup.aof_links import AofLinks, Watch
from holdfast.backup.errors import Damaged, Refused

from app.tests.unit.fake_node import START, FakeNode, command, run


@pytest.fixture
def node(tmp_path: Path) -> FakeNode:
    return FakeNode(tmp_path)


# Damaged files


def test_a_corrupt_aof_is_reported_and_backups_continue(node: FakeNode):
    node.write("a")
    node.collect()
    node.clock += 10
    node.write("b")
    at = node.incr.stat().st_size
    node.append(b"\0" * 300)
    node.clock += 10
    node.write("c")
    backup = node.collect()
    path, reason, fix = backup.facts["damaged"][0]
    assert path == str(node.incr)
    assert f"at byte {at}" in reason
    assert "BGREWRITEAOF" in fix
    assert node.keys_at(int(node.clock) - 10) == {"a"}
    with pytest.raises(Refused):
        node.keys_at(int(node.clock) - 5)  # the damage may hide writes after "b"
    with pytest.raises(Refused, match="incomplete"):
        node.keys_at(None)
    # Points in time after an AOF rewrite can be restored again.
    node.begin_rewrite()
    node.clock += 1
    node.end_rewrite()
    node.clock += 10
    node.write("d")
    node.clock += 10
    backup = node.collect()
    assert [p.incr for p in backup.pieces] == [node.incr.name]
    assert node.keys_at(int(node.clock)) == {"d"}  # not counting the keys in the base
    assert "x.1.incr.aof" not in [name for _, name, _ in backup.closed]
    # The link to the damaged file is kept, and reported by every backup, until an operator removes it.
    link = next(node.store.glob("held/2*/x.1.incr.aof"))
    assert [d[0] for d in node.collect().facts["damaged"]] == [str(link)]
    link.unlink()
    assert not node.collect().facts["damaged"]


def test_a_file_that_redis_deleted_is_kept_until_it_is_fully_backed_up(node: FakeNode):
    node.write("a")
    node.append(command("SET", "b", "1")[:-4])
    node.begin_rewrite()
    node.collect()
    node.end_rewrite()
    backup = node.collect()
    assert list(node.store.glob("held/2*/x.1.incr.aof"))
    assert "middle of a command" in backup.facts["damaged"][0][1]
    with next(node.store.glob("held/2*/x.1.incr.aof")).open("ab") as file:
        file.write(command("SET", "b", "1")[-4:])
    node.clock += 1
    assert not node.collect().facts["damaged"]
    assert not list(node.store.glob("held/2*/x.1.incr.aof"))


def test_a_partly_read_file_is_kept_after_a_new_timeline_starts(node: FakeNode):
    node.write("a")
    node.append(command("SET", "b", "1")[:-4])
    line = node.collect().listing[0]
    node.incr.unlink()
    node._open()
    node._list([f"file {node.incr.name} seq 1 type i"])
    node.clock += 1
    assert node.collect().listing[0] != line
    assert (node.store / "held" / line / "x.1.incr.aof").exists()
    (node.store / "held" / line / "x.1.incr.aof").unlink()
    node.clock += 1
    node.collect()
    assert not (node.store / "held" / line).exists()


def test_a_damaged_backup_set_affects_only_its_own_time_range(node: FakeNode):
    seconds = []
    for number in range(5):
        node.write(f"k{number}")
        node.clock += 10
        seconds.append(int(node.clock))
        node.collect()
        node.clock += 10
        node.begin_rewrite()
        node.end_rewrite()
        node.collect()
    paths = backup_sets.paths(node.store)
    whole = paths[4].read_bytes()
    paths[4].write_bytes(whole[:100] + bytes([whole[100] ^ 1]) + whole[101:])
    good = [to for to in seconds if to != seconds[2]]
    for to in good:
        node.keys_at(to)
    with pytest.raises(Refused):
        node.keys_at(seconds[2])
    node.clock += 10
    node.collect()
    assert [reason.path for reason in node.damaged] == [str(paths[4])]
    for name, code in (("list", 0), ("check", 5)):
        done, events = run(name, "--store", node.store)
        assert done == code
        assert [e["path"] for e in events if e["event"] == "BACKUP_DAMAGED"] == [str(paths[4])]
    # Pruning keeps the data files of a damaged backup set, so repairing its JSON file makes it restorable again.
    prune = ("prune", "--store", node.store, "--keep-hours")
    assert run(*prune, (time.time() - seconds[2] + 5) / 3600)[1][-1]["sets"] == 0
    paths[4].write_bytes(whole)
    assert run("check", "--store", node.store)[0] == 0
    node.keys_at(seconds[2])
    paths[0].write_bytes(b"")
    assert run(*prune, (time.time() - seconds[2] + 5) / 3600)[1][-1]["sets"] > 0
    assert not paths[0].exists()
    node.keys_at(seconds[2])


def test_an_old_store_is_not_pruned_while_its_newest_set_is_damaged(tmp_path: Path):
    node = FakeNode(tmp_path, int(time.time()) - 7 * 86_400)
    for number in range(4):
        node.begin_rewrite()
        node.end_rewrite()
        node.write(f"k{number}")
        node.clock += 10
        node.collect()
    paths, keys = backup_sets.paths(node.store), node.keys_at(None)
    whole = paths[-1].read_bytes()
    prune = ("prune", "--store", node.store, "--keep-hours", 72)
    paths[-1].write_bytes(b"")
    assert run(*prune)[1][-1]["sets"] == 0
    assert backup_sets.paths(node.store) == paths
    paths[-1].write_bytes(whole)
    assert run(*prune)[1][-1]["sets"] > 0
    assert "k3" in keys
    assert node.keys_at(None) == keys


def test_the_time_range_around_a_damaged_set_is_ambiguous(node: FakeNode):
    node.write("a")
    node.collect()
    node.clock += 20
    node.collect()
    node.clock += 20
    node.write("b")
    node.collect()
    first, second, third = backup_sets.paths(node.store)
    second.write_bytes(b"")
    assert node.sets()[-1].doubt == (pytest.approx(START), pytest.approx(START + 40))
    with pytest.raises(Refused, match="ambiguous"):
        node.keys_at(int(START) + 30)
    for path in (first, third):
        path.write_bytes(b"")
    code, events = run("plan", "--store", node.store, "--to", "newest")
    assert code == 5
    assert "damaged" in events[-1]["why"]


@pytest.mark.parametrize("torn", [b'[null, ["x.1.in', b"\0" * 40, b"7\n", b'[null, ["x.1.incr.aof"]]'])
def test_a_torn_manifest_log_starts_a_new_timeline_without_losing_data(node: FakeNode, torn: bytes):
    node.write("a")
    first = node.collect()
    with (node.store / "held" / first.listing[0] / "seen.jsonl").open("ab") as log:
        log.write(torn)
    node.clock += 10
    node.write("b")
    node.clock += 10
    backup = node.collect()
    assert backup.listing[0] != first.listing[0]
    assert node.collect().listing[0] == backup.listing[0]
    assert node.keys_at(None) == {"a", "b"}


def test_repeated_link_failures_do_not_accumulate_timelines(node: FakeNode):
    """With fs.protected_hardlinks, a user may link only files that they own or can write."""
    hold = AofLinks(node.data, node.store)
    denied = PermissionError(errno.EPERM, "Operation not permitted")
    for _ in range(3):
        with mock.patch("os.link", side_effect=denied), pytest.raises(Refused, match="cannot be linked") as refusal:
            hold.take()
    assert "owner" in refusal.value.fix
    assert len(hold.timelines()) == 1
    assert hold.take().is_new


def test_a_full_disk_leaves_no_partial_manifest_log_entry(node: FakeNode):
    hold = AofLinks(node.data, node.store)
    line = hold.take().line
    log = node.store / "held" / line / "seen.jsonl"
    before = log.read_bytes()
    (node.directory / "y").touch()
    node._list([f"file {node.incr.name} seq 1 type i", "file y seq 2 type i"])
    real = Path.open

    class Full:
        def __init__(self, file) -> None:
            self.file, self.name = file, str(log)

        def __enter__(self):
            return self

        def __exit__(self, *_what) -> None:
            self.file.close()

        def write(self, row: bytes) -> int:
            return self.file.write(row[:7])

        def __getattr__(self, name: str):
            return getattr(self.file, name)

    def full(path: Path, mode: str = "r", *more, **most):
        file = real(path, mode, *more, **most)
        return Full(file) if "a" in mode else file

    with mock.patch.object(Path, "open", full), pytest.raises(OSError, match="No space"):
        hold.take()
    assert log.read_bytes() == before
    assert not hold.take().is_new


def test_an_os_error_is_reported_with_the_path_and_a_fix(node: FakeNode):
    node.collect()
    problem = OSError(errno.ENOSPC, "No space left on device", "/srv/x")
    with mock.patch("holdfast.backup.prune.prune", side_effect=problem):
        code, events = run("prune", "--store", node.store, "--keep-hours", 1)
    assert code == 4
    assert "/srv/x: No space" in events[0]["why"]
    assert "disk space" in events[0]["cure"]


def test_the_watcher_survives_an_os_error(node: FakeNode):
    errors = [OSError(errno.EIO, "Input/output error", "/srv/x"), OSError(errno.EIO, "Input/output error", "/srv/x")]
    real, seen = AofLinks.take, []

    def take(hold: AofLinks, force_new: bool = False):
        seen.append(1)
        if errors:
            raise errors.pop()
        if len(seen) > 3:
            os.kill(os.getpid(), 15)
        return real(hold, force_new)

    with mock.patch.object(AofLinks, "take", take), mock.patch("holdfast.backup.command.WATCH_SEC", 0.05):
        code, events = run("watch", "--data", node.data, "--store", node.store)
    assert code == 0
    assert [e["event"] for e in events].count("BACKUP_WATCH_TROUBLE") == 1
    assert list(node.store.glob("held/2*/x.1.incr.aof"))


def test_the_watcher_detects_a_directory_recreated_with_the_same_inode(node: FakeNode):
    hold = AofLinks(node.data, node.store)
    watch = Watch(hold)
    assert not watch.wait(0)
    real = node.directory.stat().st_ino
    for _ in range(50):
        shutil.rmtree(node.directory)
        node.directory.mkdir()
        if node.directory.stat().st_ino == real:
            break
    assert watch.wait(0)
    watch.wait(0)
    for name in ("a", "b"):
        (node.directory / name).touch()
        assert watch.wait(0)
        assert not watch.wait(0)
    shutil.rmtree(node.directory)
    with pytest.raises(Refused, match="cannot be watched") as refusal:
        watch.wait(0)
    assert "bring the node's data directory back" in refusal.value.fix


def test_a_manifest_that_lists_a_missing_file_is_not_backed_up(node: FakeNode, monkeypatch: pytest.MonkeyPatch):
    monkeypatch.setattr("holdfast.backup.aof_links.TRIES", 2)
    node.incr.unlink()
    with pytest.raises(Refused, match="missing file"):
        node.collect()
    assert not backup_sets.paths(node.store)


def test_an_aof_that_is_truncated_during_a_backup_is_read_again(node: FakeNode):
    node.write("kept")
    size, scan = node.incr.stat().st_size, aof_files.scan
    node.write("truncated")

    def scan_then_truncate(*arguments):
        result = scan(*arguments)
        os.truncate(node.incr, size)
        return result

    with mock.patch.object(aof_files, "scan", scan_then_truncate):
        node.collect()
    assert node.keys_at(None) == {"kept"}


# Failed restores


@pytest.fixture
def backup_set(node: FakeNode) -> Path:
    """The file of the node's only backup set."""
    node.write("a")
    node.clock += 10
    node.collect()
    return backup_sets.paths(node.store)[0]


def failed_restore(node: FakeNode, cause: str) -> int:
    """Assert that a restore fails with ``cause`` and leaves no file behind. Return its exit code."""
    code, events = run("restore", "--store", node.store, "--to", "newest", "--into", node.data.with_name("restored"))
    assert cause in events[-1]["why"]
    assert set(node.data.parent.iterdir()) == {node.data, node.store}
    return code


def test_a_restore_that_fills_the_disk_removes_what_it_wrote(node: FakeNode, backup_set: Path):
    with mock.patch("os.fsync", side_effect=OSError(errno.ENOSPC, "No space left on device")):
        assert failed_restore(node, "No space") == 4


def test_a_missing_data_file_is_reported_as_damage(node: FakeNode, backup_set: Path):
    piece = node.store / "files" / backup_sets.read(backup_set).pieces[0].path
    piece.unlink()
    assert failed_restore(node, str(piece)) == 5


def test_a_read_error_in_a_data_file_is_reported_as_damage(node: FakeNode, backup_set: Path):
    piece, real = node.store / "files" / backup_sets.read(backup_set).pieces[0].path, Path.open

    def failing(path: Path, *arguments, **options):
        if path == piece:
            raise OSError(errno.EIO, "Input/output error")
        return real(path, *arguments, **options)

    with mock.patch.object(Path, "open", failing):
        assert failed_restore(node, f"{piece}: Input/output error") == 5


def test_an_unreadable_set_is_reported_as_damage(node: FakeNode, backup_set: Path):
    backup_set.unlink()
    backup_set.mkdir()
    assert failed_restore(node, str(backup_set)) == 5


def test_a_set_in_a_newer_format_is_neither_skipped_nor_pruned(node: FakeNode, backup_set: Path):
    newer = replace(backup_sets.read(backup_set), moment=node.clock + 1)
    with mock.patch.object(backup_sets, "FORMAT", 99):
        backup_sets.write(node.store, f"{backup_set.stem}-newer", newer)
    files = set(node.store.rglob("*"))
    assert failed_restore(node, "format 99") == 4
    assert run("prune", "--store", node.store, "--keep-hours", 1)[0] == 4
    assert set(node.store.rglob("*")) == files


def test_a_store_with_the_sets_of_two_nodes_is_not_restored(node: FakeNode, backup_set: Path):
    backup_sets.write(node.store, f"{backup_set.stem}-other", replace(backup_sets.read(backup_set), node="other"))
    assert failed_restore(node, "n, other") == 4


def test_a_set_that_disappears_during_planning_is_reported_as_damage(node: FakeNode, backup_set: Path):
    [piece] = backup_sets.read(backup_set, brief=True).pieces
    backup_set.unlink()
    with pytest.raises(Damaged, match=piece.path):
        backup_sets.all_marks(node.store)(piece)


def test_a_base_without_a_creation_time_supports_no_point_in_time_restore(node: FakeNode):
    (node.directory / "x.1.base.rdb").write_bytes(b"REDIS0010")
    node._list(["file x.1.base.rdb seq 1 type b", f"file {node.incr.name} seq 1 type i"])
    node.clock += 10
    node.collect()
    with pytest.raises(Refused, match="point-in-time"):
        node.keys_at(int(node.clock))
