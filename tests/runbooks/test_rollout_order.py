"""A rollout starts on the canary's host, which is the active region's first in the inventory."""

import json

import pytest

from tests.support.loaded_ansible import playbook
from tests.support.runbook_stage import plays

ROLES = {
    "d1": "replica",
    "a1": "{{ lookup('pipe', 'sleep 1; echo primary') }}",  # this host's worker is the slowest
    "b1": "primary",
    "c1": "primary",
}


@pytest.mark.parametrize("strategy", ["linear", "mitogen_linear"])
def test_zones_are_rolled_out_in_inventory_order_with_the_standby_last(tmp_path, strategy):
    [grouping] = [task for play in plays("deploy") for task in play["tasks"] if "ansible.builtin.group_by" in task]
    [rollout] = [play for play in plays("deploy") if "serial" in play]
    note = {"ansible.builtin.debug": {"msg": "{{ lookup('pipe', 'echo ' ~ inventory_hostname ~ ' >> order') }}"}}
    steps = [
        {"hosts": "all", "gather_facts": False, "tasks": [grouping]},
        {"hosts": rollout["hosts"], "serial": rollout["serial"], "gather_facts": False, "tasks": [note]},
    ]
    hosts = {host: {"redis_node_roles": {"db_g1": role}, "ansible_connection": "local"} for host, role in ROLES.items()}
    (tmp_path / "play.yml").write_text(json.dumps(steps))
    (tmp_path / "hosts.yml").write_text(json.dumps({"all": {"hosts": hosts}}))
    done = playbook("-i", tmp_path / "hosts.yml", tmp_path / "play.yml", ANSIBLE_STRATEGY=strategy)
    assert done.returncode == 0, done.stdout + done.stderr
    assert (tmp_path / "order").read_text().split() == ["a1", "b1", "c1", "d1"]
