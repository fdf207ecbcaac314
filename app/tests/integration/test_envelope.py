"""Runs the capacity benchmark (envelope.py) with few keys, and tests the Redis setting behind its memory figures."""

from __future__ import annotations

import json
import subprocess
import sys
from pathlib import Path

import pytest

from holdfast.backup.scratch_node import ScratchNode

from tests.support.service.backups import rewrite, write
from tests.support.service.cluster import Cluster

BENCHMARKS = Path(__file__).resolve().parents[2] / "benchmarks"


def envelope(*arguments: object) -> subprocess.CompletedProcess[str]:
    command = [sys.executable, BENCHMARKS / "envelope.py", *map(str, arguments)]
    return subprocess.run(command, capture_output=True, text=True, timeout=180)


def test_every_step_is_measured_and_a_key_uses_at_most_50_percent_more_memory_than_in_plain_redis(
    tmp_path: Path,
) -> None:
    done = envelope("--keys", 8000, "--json", "--directory", tmp_path)
    assert done.returncode == 0, done.stderr
    rows = {row["step"]: row for row in map(json.loads, done.stdout.splitlines())}
    for mode in ("cp", "ap"):
        assert 1 < rows[f"memory, {mode}"]["bytes_per_key"] / rows["memory, plain"]["bytes_per_key"] <= 1.5
    for step in ("rewrite", "restart", "backup", "restore", "repair", "verify", "full sync", "settle", "AP merge"):
        assert rows[step]["seconds"] > 0
        assert 5 < rows[step]["peak_mib"] < 100
    assert not list(tmp_path.iterdir())


@pytest.mark.parametrize("keys", ["many", 10, 10**12])
def test_an_impossible_size_is_refused(keys: object) -> None:
    done = envelope("--keys", keys)
    assert (done.returncode, done.stdout) == (2, "")


def test_the_check_finds_missing_and_changed_keys(cluster: Cluster) -> None:
    from envelope_nodes import DataSet

    data, node = DataSet(100, 100), cluster.nodes["db_g1"]
    client = node.client()
    data.run(client, "write", data.numbers)
    data.check(node, data.numbers)
    client.delete("cp:customer:00000049:profile")
    client.hset("ap:customer:00000000:profile", "v", "other")
    with pytest.raises(RuntimeError, match="has 2 "):
        data.check(node, data.numbers)


def test_stored_data_loads_after_the_listpack_limit_is_raised_and_after_it_is_lowered_again(cluster: Cluster) -> None:
    node, value = cluster.nodes["db_g1"], b"v" * 100
    client = node.client()
    client.config_set("hash-max-listpack-value", 64)
    keys = [write(client, 1, value)]
    rewrite(client)
    keys.append(write(client, 2, value))  # one in the base file, one in the incremental file
    assert {client.object("encoding", key) for key in keys} == {b"hashtable"}
    node.kill()
    with ScratchNode(node.directory / "data") as scratch:
        assert scratch.ask(tuple(("OBJECT", "ENCODING", key) for key in keys)) == [b"listpack"] * 2
    node.start()
    assert {node.client().object("encoding", key) for key in keys} == {b"listpack"}
    rewrite(node.client())
    node.kill()
    node.extra = ["hash-max-listpack-value 64"]
    node.start()
    assert [node.client().hget(key, "v") for key in keys] == [value] * 2
