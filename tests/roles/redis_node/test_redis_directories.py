"""A node whose data has vanished is not started empty, unless the operator names it."""

import shutil

import pytest

from tests.support.plays import entry_point, run_play
from tests.support.programs import succeeded
from tests.support.role_modules import copy_role


def prepare(place, *options, **variables):
    given = {"redis_node_nodes": [{"name": "db_g1"}, {"name": "db_g2"}], "redis_node_data_directory": f"{place}/data"}
    return run_play(place, {"tasks": [entry_point("redis_node", "directories")]}, *options, variables=given | variables)


def marked_new(place):
    return sorted(marker.parent.name for marker in place.glob("data/*/.node-new"))


@pytest.fixture
def served(tmp_path):
    """A host whose two nodes have started, and have replaced their markers with data."""
    copy_role(tmp_path, "redis_node")
    succeeded(prepare(tmp_path))
    assert marked_new(tmp_path) == ["db_g1", "db_g2"]
    for marker in tmp_path.glob("data/*/.node-new"):
        marker.with_name("appendonlydir").mkdir()
        marker.rename(marker.with_name("appendonlydir") / "appendonly.aof.manifest")
    return tmp_path


def test_check_mode_creates_nothing_on_a_new_host(tmp_path):
    copy_role(tmp_path, "redis_node")
    succeeded(prepare(tmp_path, "--check"))
    assert not (tmp_path / "data").exists()


def test_nodes_with_data_are_left_alone(served):
    assert "changed=0" in succeeded(prepare(served)).stdout


def test_lost_data_is_replaced_only_on_request(served):
    shutil.rmtree(served / "data/db_g2")
    refused = prepare(served, redis_node_replace_lost=["db_g1"])
    assert refused.returncode == 2
    assert "redis_node_replace_lost" in refused.stdout
    assert not (served / "data/db_g2").exists()

    succeeded(prepare(served, redis_node_replace_lost="db_g2"))
    assert marked_new(served) == ["db_g2"]
