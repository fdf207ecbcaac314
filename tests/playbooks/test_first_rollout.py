"""Only a first deployment runs in parallel. If any host may be serving, playbooks/zones.yml rolls out one zone at a time."""

import json
import re

import pytest
import yaml
from loaded_ansible import playbook
from programs import write_program
from runs import ROOT

PLAYS = {play["name"]: play for play in yaml.safe_load((ROOT / "playbooks/zones.yml").read_text())}
NODES, SERVICE = (PLAYS[name] for name in ("Deploy the Redis nodes", "Deploy the app instances and edges"))
#: Stubs that print a node's guard and its recorded role from the environment.
DOCKER = """#!/bin/sh
[ "$GUARD" = "does not run" ] && exit 1
case "$*" in *role) echo master ;; *) echo "$GUARD" ;; esac
"""
CAT = """#!/bin/sh
[ "$RECORD" ] && echo "$RECORD"
"""
NEW, STARTED = {"guard": "does not run", "record": ""}, {"guard": "\n\n", "record": "primary"}
SERVES, DOWN = {"guard": "4\neast\nmember", "record": "primary"}, {"guard": "does not run", "record": "primary"}
SILENT = NEW | {"ansible_connection": "ssh", "ansible_host": "127.0.0.1", "ansible_port": 1}


def batches(place, hosts: dict[str, dict], *arguments: str) -> list[int]:
    """Inspect the nodes with the real tasks, and return the batch sizes that the rollout then uses."""
    for name, text in {"docker": DOCKER, "cat": CAT}.items():
        write_program(place / name, text)
    variables = {
        "ansible_connection": "local",
        "ansible_python_interpreter": "{{ ansible_playbook_python }}",
        "region_active_at_first": "east",
    }
    variables |= {"redis_node_nodes": [{"name": "db_g1"}], "redis_node_follows_at_first": False}
    (place / "hosts.json").write_text(json.dumps({"all": {"vars": variables, "children": {"zones": {"hosts": hosts}}}}))
    environment = {"PATH": f"{place}:/usr/bin:/bin", "GUARD": "{{ guard }}", "RECORD": "{{ record }}"}
    observe = {"ansible.builtin.import_role": {"name": "redis_node", "tasks_from": "observe", "rolespec_validate": False}}
    shown = {"ansible.builtin.debug": {"msg": "BATCH {{ ansible_play_batch | length }}"}, "run_once": True}
    common = {"hosts": "zones", "gather_facts": False}
    both = [common | {"environment": environment, "tasks": [observe]}, common | {"serial": NODES["serial"], "tasks": [shown]}]
    (place / "play.yml").write_text(json.dumps(both))
    done = playbook("-i", place / "hosts.json", place / "play.yml", *arguments)
    assert "BATCH" in done.stdout, done.stdout + done.stderr
    return [int(size) for size in re.findall(r"BATCH (\d+)", done.stdout)]


def test_nodes_and_app_instances_use_the_same_batch_size():
    assert NODES["serial"] == SERVICE["serial"]


@pytest.mark.parametrize(
    ("hosts", "sizes"),
    [
        ([NEW, NEW, NEW], [3]),
        ([STARTED, STARTED, NEW], [3]),  # a first run that was interrupted
        ([SERVES, SERVES, SERVES], [1, 1, 1]),
        ([NEW, NEW, SERVES], [1, 1, 1]),
        ([NEW, DOWN, NEW], [1, 1, 1]),
        ([NEW, NEW, SILENT], [1, 1]),
    ],
    ids=["new", "interrupted", "serving", "one serves", "one is down", "one is silent"],
)
def test_the_rollout_is_parallel_only_if_no_host_can_be_serving(tmp_path, hosts, sizes):
    assert batches(tmp_path, dict(zip("abc", hosts, strict=True))) == sizes


def test_a_run_with_limit_is_serial(tmp_path):
    assert batches(tmp_path, {"a": NEW, "b": NEW, "c": NEW}, "--limit", "a,b") == [1, 1]


def test_an_explicit_batch_size_wins(tmp_path):
    assert batches(tmp_path, {"a": SERVES, "b": SERVES, "c": SERVES}, "-e", "rollout_hosts_at_once=100%") == [3]
    assert batches(tmp_path, {"a": NEW, "b": NEW, "c": NEW}, "-e", "rollout_hosts_at_once=2") == [2, 1]
