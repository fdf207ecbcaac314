"""The module redis_node_facts against a real Redis, and the decisions made from its result."""

import os
import subprocess

import pytest
from holdfast_ops import redis_nodes

from tests.support import ROOT
from tests.support.containers import redis_cli
from tests.support.programs import succeeded
from tests.support.redis_tasks import port_of, run, running_node
from tests.support.role_modules import load
from tests.support.stubs import Exec, Reply, Stub

MODULE = load("_common", "redis_node_facts")
GUARD = "hset holdfast:guard region_epoch 12 region west state"
WEST = [{"epoch": 12, "region": "west"}]


@pytest.fixture
def node(tmp_path, monkeypatch):
    with running_node(tmp_path / "db") as client:
        Stub(tmp_path / "docker", {"exec db redis-cli *": redis_cli(port_of(client))})
        monkeypatch.setenv("PATH", f"{tmp_path}:{os.environ['PATH']}")
        yield client


@pytest.mark.parametrize(
    ("commands", "recorded", "role", "voting", "regions", "unused"),
    [
        ([], "primary", "primary", [], [], True),  # an interrupted first deployment
        ([f"{GUARD} member"], "replica", "primary", ["db"], WEST, False),
        ([f"{GUARD} promoted"], None, "primary", ["db"], WEST, False),
        ([f"{GUARD} recovering"], None, "primary", [], WEST, False),
        ([f"{GUARD} fenced"], None, "primary", [], [], False),
        ([f"{GUARD} member", "replicaof 127.0.0.1 {port}"], "primary", "replica", ["db"], WEST, False),
        (["config set requirepass secret"], "replica", "replica", [], [], False),
        (["set holdfast:guard damaged"], None, "primary", [], [], False),
        (["shutdown"], "primary", "primary", [], [], False),
        (["shutdown"], "", None, [], [], False),
        (["shutdown"], None, None, [], [], True),
    ],
)
def test_decisions_follow_the_node(node, tmp_path, commands, recorded, role, voting, regions, unused):
    for command in commands:
        MODULE.redis_cli("db", *command.format(port=port_of(node)).split())
    if recorded is not None:
        (tmp_path / "db/role").write_text(f"{recorded}\n")
    facts = [MODULE.node_facts("db", tmp_path)]
    assert [redis_nodes.roles(facts, standby)["db"] for standby in (False, True)] == [
        role or "primary",
        role or "replica",
    ]
    assert (redis_nodes.voting(facts), redis_nodes.active_regions(facts), redis_nodes.unused(facts)) == (
        voting,
        regions,
        unused,
    )


def test_only_a_replica_of_another_address_is_repointed(node, tmp_path):
    primary = {"name": "db", "address": "127.0.0.1", "port": port_of(node)}
    moved = [primary | {"address": "127.0.0.2"}, primary | {"port": 1}]
    assert redis_nodes.moved_primaries([MODULE.node_facts("db", tmp_path)], moved) == []
    node.replicaof("127.0.0.1", port_of(node))
    assert (
        redis_nodes.moved_primaries(
            [MODULE.node_facts("db", tmp_path)], [primary, *moved, moved[0] | {"name": "other"}]
        )
        == moved
    )


def test_docker_may_be_missing_but_not_broken_or_hung(tmp_path, monkeypatch):
    monkeypatch.setenv("PATH", str(tmp_path))
    assert redis_nodes.unused([MODULE.node_facts("db", tmp_path)])
    broken, hung = Reply(code=126), Exec(["/bin/sleep", 60])
    for answer, seconds, error in ((broken, 60, OSError), (hung, 0.01, subprocess.TimeoutExpired)):
        Stub(tmp_path / "docker", {"exec db redis-cli *": answer})
        monkeypatch.setattr(MODULE, "TIMEOUT_SECONDS", seconds)
        with pytest.raises(error):
            MODULE.node_facts("db", tmp_path)


def test_the_role_sets_its_outputs_in_check_mode(node, tmp_path):
    node.execute_command(*f"{GUARD} member".split())
    (tmp_path / "db/role").write_text("primary\n")
    expected = [
        "redis_node_roles == {'db': 'primary', 'new': 'replica'} and redis_node_voting == ['db']",
        f"redis_node_active_regions == {WEST} and redis_node_new_nodes == ['new'] and not redis_node_unused",
    ]
    tasks = [
        {"import_tasks": f"{ROOT}/roles/redis_node/tasks/observe.yml"},
        {"assert": {"that": expected}},
        {
            "redis_node_facts": {"names": ["new"], "require_running": True},
            "register": "stopped",
            "failed_when": "'nodes' in stopped",
        },
    ]
    block = {"block": tasks, "check_mode": True, "module_defaults": {"redis_node_facts": {"directory": str(tmp_path)}}}
    hosts = {"a": dict.fromkeys(("db", "new"), port_of(node))}
    succeeded(run(tmp_path, [block], hosts, docker={"exec new *": Reply(code=1)}, redis_node_follows_at_first=True))
