"""Preflight refuses a witness that could not work.

Each case is an operations host of one inventory, with the real group_vars.
"""

import json
import re

from tests.support import ROOT
from tests.support.host_variables import add_vault
from tests.support.loaded_ansible import playbook
from tests.support.programs import succeeded

PLAY = """
- hosts: operations
  gather_facts: false
  tasks:
    - block:
        - ansible.builtin.include_role: {name: witness, tasks_from: preflight}
      rescue:
        - ansible.builtin.debug:
            msg: "REFUSED {{ inventory_hostname }}:
              {{ ansible_failed_result.results | selectattr('failed') | join(attribute='msg') }}"
"""
EAST, WEST = ({"nodes": [{"host": host} for host in hosts]} for hosts in (["a1", "b1"], ["d1"]))
COMMON = {"witness_here": True, "public_domain": "kv.example.net", "regions": {"east": EAST, "west": WEST}}
#: Host -> (its variables, part of the expected error).
CASES = {
    "fits": ({}, ""),
    "balancer": ({"public_domain": "", "load_balancer_names": ["kv.example.net"]}, ""),
    "no_domain": ({"public_domain": ""}, "public_domain"),
    "dns_in_one_region": (
        {"regions": {"east": {"nodes": EAST["nodes"] + WEST["nodes"]}, "west": {"nodes": []}}},
        "name servers",
    ),
    "one_region": ({"regions": {"east": EAST}}, "standby"),
    "inside": ({}, "is in east"),
    "own_lists": (
        {"pki_certificates": [], "pki_roles": [], "rotation_roles": []},
        "pki_certificates, pki_roles, rotation_roles",
    ),
    "own_password": ({"redis_node_operator_password": "another"}, "redis_node_operator_password"),
}


def test_preflight_names_what_is_missing(tmp_path):
    zones = {
        name: {"zone": name[0], "ansible_host": f"192.0.2.{number}"}
        for number, name in enumerate(("a1", "b1", "d1"), 1)
    }
    groups = {
        "zones": zones,
        "region_east": {"a1": {}, "b1": {}, "inside": {}},
        "region_west": {"d1": {}},
        "name_servers": {"a1": {}, "d1": {}},
        "operations": {name: COMMON | own | {"ansible_host": "127.0.0.1"} for name, (own, _) in CASES.items()},
    }
    add_vault(tmp_path / "inventory")
    (tmp_path / "inventory/hosts.json").write_text(
        json.dumps({name: {"hosts": hosts} for name, hosts in groups.items()})
    )
    (tmp_path / "group_vars").symlink_to(ROOT / "playbooks/group_vars")
    (tmp_path / "play.yml").write_text(PLAY)
    done = succeeded(playbook(tmp_path / "play.yml", "-i", tmp_path / "inventory", "-c", "local"))
    refusals = dict(re.findall(r"REFUSED (\w+): (.*)", done.stdout))
    assert set(refusals) == {name for name, (_, cause) in CASES.items() if cause}
    for name, refusal in refusals.items():
        assert CASES[name][1] in refusal
