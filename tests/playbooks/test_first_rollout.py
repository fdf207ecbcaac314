"""Only a first deployment runs in parallel.

If any host may be serving, playbooks/zones.yml rolls out one zone at a time.
"""

import json
import re

import pytest
import yaml

from tests.support import ROOT
from tests.support.loaded_ansible import playbook
from tests.support.plays import LOCAL

PLAYS = yaml.safe_load((ROOT / "playbooks/zones.yml").read_text())
SERIAL = {used["role"]: play["serial"] for play in PLAYS for used in play.get("roles", ())}
#: The value of redis_node_unused on a new, a serving and an unreachable host. None means that the fact is not set.
NEW, SERVES, SILENT = {"unused": True}, {"unused": False}, {"unused": None}


def batches(place, hosts: dict[str, dict], *arguments: str) -> list[int]:
    """The batch sizes of the rollout, after a first play has set the hosts' facts."""
    (place / "hosts.json").write_text(json.dumps({"zones": {"hosts": hosts, "vars": LOCAL}}))
    observe = {"ansible.builtin.set_fact": {"redis_node_unused": "{{ unused }}"}, "when": "unused is not none"}
    shown = {"ansible.builtin.debug": {"msg": "BATCH {{ ansible_play_batch | length }}"}, "run_once": True}
    common = {"hosts": "zones", "gather_facts": False}
    both = [common | {"tasks": [observe]}, common | {"serial": SERIAL["redis_node"], "tasks": [shown]}]
    (place / "play.yml").write_text(json.dumps(both))
    done = playbook("-i", place / "hosts.json", place / "play.yml", *arguments)
    assert "BATCH" in done.stdout, done.stdout + done.stderr
    return [int(size) for size in re.findall(r"BATCH (\d+)", done.stdout)]


def test_nodes_and_app_instances_use_the_same_batch_size():
    assert SERIAL["redis_node"] == SERIAL["app"] == SERIAL["edge"]


@pytest.mark.parametrize(
    ("hosts", "sizes"),
    [([NEW, NEW, NEW], [3]), ([NEW, NEW, SERVES], [1, 1, 1]), ([NEW, NEW, SILENT], [1, 1, 1])],
    ids=["new", "one serves", "one is silent"],
)
def test_the_rollout_is_parallel_only_if_no_host_can_be_serving(tmp_path, hosts, sizes):
    assert batches(tmp_path, dict(zip("abc", hosts, strict=True))) == sizes


def test_a_run_with_limit_is_serial(tmp_path):
    assert batches(tmp_path, {"a": NEW, "b": NEW, "c": NEW}, "--limit", "a,b") == [1, 1]


def test_an_explicit_batch_size_wins(tmp_path):
    assert batches(tmp_path, {"a": SERVES, "b": SERVES, "c": SERVES}, "-e", "rollout_hosts_at_once=100%") == [3]
    assert batches(tmp_path, {"a": NEW, "b": NEW, "c": NEW}, "-e", "rollout_hosts_at_once=2") == [2, 1]
