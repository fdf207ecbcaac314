"""`holdfast backup verify` distinguishes garbage-collected keys from keys that a restore lost.

Both kinds are in the census, the backup's list of keys, but not in the restored data.
"""

from __future__ import annotations

import itertools
import os
import shutil
from collections.abc import Iterator
from pathlib import Path

import pytest
from redis.connection import Connection

from holdfast.backup import sets

from app.tests.integration.early_collection import MODES, SETTINGS, replicators, stored
from tests.support.service.backups import Backups, Ran, next_second, rewrite
from tests.support.service.cluster import Cluster
from tests.support.waiting import wait_for

DAMAGED, DIFFERS = 5, 6


def resp(*words: str) -> bytes:
    return b"".join(Connection().pack_command(*words))


def both(*keys: str) -> set[str]:
    return {f"{mode}:{key}" for mode in MODES for key in keys}


@pytest.fixture(scope="module")
def history(tmp_path_factory: pytest.TempPathFactory) -> Iterator[tuple[Backups, float]]:
    """Yield backups whose newest base file postdates a tombstone collection, and a time before that collection."""
    directory = tmp_path_factory.mktemp("collected")
    cluster = Cluster(directory)
    for node in cluster.nodes.values():
        node.extra = ["aof-timestamp-enabled yes"]
    with cluster:
        cluster.bootstrap()
        backups = Backups(cluster, directory / "store")
        client = backups.node.client()
        apps = [cluster.run("serve", mode, **SETTINGS) for mode in MODES]
        replicators(cluster)

        def put(*keys: str, value: bytes = b"x", query: str = "") -> None:
            for app, key in itertools.product(apps, keys):
                assert app.kv("PUT", key, value, query).status == 200
            wait_for("stored", lambda: query or all(client.hget(key, "v") == value for key in both(*keys)))

        with backups.watched():
            put("plain", "collected", "recreated", "dropped")
            assert backups.collect("--census").code == 0
            before = next_second()
            put("collected", "recreated", query="?ttl=0.001")
            wait_for("collected", lambda: stored(cluster) == both("plain", "dropped"), pause=0.1)
            lookalike = resp("HSET", "cp:plain", "t", "f", "k", "d", "v", "") + resp("HDEL", "cp:plain", "t", "k", "v")
            put("recreated", "dropped", value=lookalike)
            assert backups.collect().code == 0
            rewrite(client)
            assert backups.collect().code == 0
        yield backups, before


def verify(backups: Backups, into: Path, lost: set[str], to: float | str = "newest") -> Ran:
    assert backups.restore(to, into).code == 0
    with max(into.glob("appendonlydir/*.incr.aof")).open("ab") as file:
        file.writelines(resp("DEL", key) for key in lost)
    return backups.verify(to, into)


def rejected(result: Ran) -> set[str]:
    assert result.code == DIFFERS
    return {key for key, _ in result.event("BACKUP_DIFFERS")["wrong"]}


@pytest.fixture
def copy(history, tmp_path: Path) -> Backups:
    return Backups(history[0].cluster, shutil.copytree(history[0].store, tmp_path / "store"))


def test_verify_accepts_missing_keys_that_were_rewritten_and_then_garbage_collected(
    copy, tmp_path, monkeypatch
) -> None:
    monkeypatch.setattr("holdfast.backup.verify.MISSING_PER_PASS", 1)
    assert verify(copy, tmp_path / "r", set()).event("BACKUP_VERIFIED")["collected"] == 2


def test_verify_rejects_lost_keys_even_if_other_keys_were_garbage_collected(copy, tmp_path) -> None:
    lost = both("plain", "recreated")
    assert rejected(verify(copy, tmp_path / "r", lost)) == lost


def test_a_collection_after_the_restore_point_does_not_excuse_a_missing_key(history, tmp_path) -> None:
    backups, before = history
    assert rejected(verify(backups, tmp_path / "r", both("collected"), before)) == both("collected")


def test_the_removal_of_a_live_value_is_not_mistaken_for_garbage_collection(history, tmp_path) -> None:
    store = shutil.copytree(history[0].store, tmp_path / "store", copy_function=os.link)
    backups = Backups(history[0].cluster, store)
    backups.node.client().hdel("cp:dropped", "t", "k", "v")
    assert backups.collect().code == 0
    assert rejected(verify(backups, tmp_path / "r", set())) == {"cp:dropped"}


def test_missing_keys_fail_verification_if_the_history_has_a_gap(copy, tmp_path) -> None:
    sets.paths(copy.store)[1].unlink()
    assert rejected(verify(copy, tmp_path / "r", both("plain"))) == both("plain", "collected")


@pytest.mark.parametrize("damage", [Path.unlink, lambda path: path.write_bytes(path.read_bytes().lower())])
def test_verify_names_a_missing_or_corrupt_backup_file(copy, tmp_path, damage) -> None:
    piece = copy.store / "files" / sets.read(sets.paths(copy.store)[1]).pieces[0].path
    damage(piece)
    assert verify(copy, tmp_path / "r", set()).refused(str(piece), DAMAGED)
