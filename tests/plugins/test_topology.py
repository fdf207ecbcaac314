"""The topology lookup gives the same result for every inventory format, and names the host and variable at fault in a
bad one.
"""

import json

import pytest
import yaml
from ansible.errors import AnsibleError
from holdfast_ops.topology import Topology

from tests.support import ROOT
from tests.support.loaded_ansible import playbook

EAST = {
    f"e{zone}": {"ansible_host": f"192.0.2.{zone}", "zone": zone, "node_number": number}
    for zone, number in ((3, 4), (1, 1), (2, 2))
}
WEST = {"w1": {"ansible_host": "198.51.100.1", "zone": 1}}
GROUPS = {
    "zones": {"children": {"region_east": {"hosts": EAST}, "region_west": {"hosts": WEST}}},
    "operations": {"hosts": {"e1": {}}},
    "monitors": {"hosts": {"e1": {}, "w1": {}}},
}
INI = """
[region_east]
e3 ansible_host=192.0.2.3 zone=3 node_number=4
e1 ansible_host=192.0.2.1 zone=1 node_number=1
e2 zone=2 node_number=2
[region_west]
w1 ansible_host=198.51.100.1 zone=1
[zones:children]
region_east
region_west
[operations]
e1
[monitors]
e1
w1
"""
SCRIPT = {
    "zones": {"children": ["region_east", "region_west"]},
    "region_east": [*EAST],
    "region_west": [*WEST],
    "operations": ["e1"],
    "monitors": ["e1", "w1"],
    "_meta": {
        "hostvars": {
            name: host | {"node_number": str(host.get("node_number", 1))} for name, host in (EAST | WEST).items()
        }
    },
}
CONSTRUCTED = {
    "plugin": "ansible.builtin.constructed",
    "keyed_groups": [{"key": "site", "prefix": "region", "parent_group": "zones"}],
    "groups": {"operations": "inventory_hostname == 'e1'", "monitors": "zone == 1"},
}
UNGROUPED = {
    name: host | {"site": site} for site, hosts in (("east", EAST), ("west", WEST)) for name, host in hosts.items()
}
RELEASED = {"given_groups": GROUPS, "regions": "{{ lookup('given_regions', given_groups.zones.children) }}"}
FORMATS = {
    "yaml": {"hosts.yml": {"all": {"children": GROUPS}}},
    "ini": {"hosts.ini": INI, "host_vars/e2.yml": {"ansible_host": "192.0.2.{{ zone }}"}},
    "script": {"hosts.sh": f"#!/bin/sh\necho '{json.dumps(SCRIPT)}'\n"},
    "constructed": {"1.yml": {"all": {"hosts": UNGROUPED}}, "2.yml": CONSTRUCTED},
    "given_regions": {"hosts.yml": {"all": {"children": GROUPS, "vars": RELEASED}}},
}


def write(place, files):
    for name, content in files.items():
        (place / name).parent.mkdir(parents=True, exist_ok=True)
        (place / name).write_text(content if isinstance(content, str) else yaml.safe_dump(content, sort_keys=False))
        (place / name).chmod(0o755 if name.endswith(".sh") else 0o644)
    return place


def run(place, files, tasks, *arguments):
    """Runs the tasks on e2 alone, with playbooks/group_vars linked as it is for runbooks and undo playbooks."""
    write(place, {"play.yml": [{"hosts": "zones", "gather_facts": False, "tasks": tasks}]})
    (place / "group_vars").symlink_to(ROOT / "playbooks/group_vars")
    done = playbook(place / "play.yml", "-i", write(place / "inventory", files), "--limit", "e2", *arguments)
    assert done.returncode == 0 and f"ok={len(tasks)} " in done.stdout, done.stdout + done.stderr


def equal(**expected):
    return {
        "ansible.builtin.assert": {
            "that": [f"{name.replace('__', '.')} == {value!r}" for name, value in expected.items()]
        }
    }


@pytest.mark.parametrize("form", FORMATS)
def test_every_inventory_format_gives_the_same_topology(tmp_path, form):
    regions = {
        "east": {
            "nodes": [
                {"name": f"db_g{n}", "host": f"e{z}", "address": f"192.0.2.{z}", "port": 6379}
                for z, n in ((1, 1), (2, 2), (3, 4))
            ],
            "edges": [{"zone": zone, "host": f"e{zone}", "address": f"192.0.2.{zone}"} for zone in (1, 2, 3)],
        },
        "west": {
            "nodes": [
                {"name": f"db_g{n}", "host": "w1", "address": "198.51.100.1", "port": 6378 + n} for n in (1, 2, 4)
            ],
            "edges": [{"zone": 1, "host": "w1", "address": "198.51.100.1"}],
        },
    }
    # Ansible evaluates another host's variables without hostvars. That case comes first, before the lookup has cached
    # anything.
    tasks = [
        equal(hostvars__w1__regions=regions, hostvars__e1__logs_senders=["e3", "e1", "e2"]),
        equal(regions=regions, region_active_at_first="east", logs_collector={"name": "e1", "address": "192.0.2.1"}),
        equal(host_networks=["192.0.2.1", "192.0.2.3", "192.0.2.2", "198.51.100.1"], registry_address="192.0.2.1:5000"),
    ]
    run(tmp_path, FORMATS[form], tasks)


def test_extra_variables_and_add_host_change_the_topology(tmp_path):
    added = {"ansible.builtin.add_host": {"name": "w1", "ansible_host": "198.51.100.9"}}
    tasks = [
        equal(node_addresses=["198.51.100.1", "192.0.2.1"]),
        added,
        equal(node_addresses=["198.51.100.9", "192.0.2.1"]),
    ]
    run(tmp_path, FORMATS["yaml"], tasks, "-e", "main_region=west")


@pytest.mark.parametrize(
    ("host", "groups", "named"),
    [
        ({"zone": None}, {}, "e2 .*zone"),
        ({"ansible_host": ""}, {}, "e2 .*ansible_host"),
        ({"node_number": "two"}, {}, "node_number .*e2 .*'two'"),
        ({"node_number": 0}, {}, "node_number .*e2 .*'0'"),
        ({"node_number": "1"}, {}, "e1 .*e2 .*db_g1"),
        ({"region": None}, {}, "e2 .*region_NAME"),
        ({"region": "west"}, {}, "e2 .*region_east.*west"),
        ({}, {"operations": []}, "group operations"),
        ({}, {"zones": ["w1"]}, "main_region .*east.*west"),
    ],
)
def test_a_bad_inventory_is_refused(host, groups, named):
    hostvars = {name: given | {"region": given["site"]} for name, given in UNGROUPED.items()}
    valid = {"zones": [*hostvars], "region_east": [*EAST], "operations": ["e1"]}
    assert list(Topology(valid, hostvars).regions("east")) == ["east", "west"]
    with pytest.raises(AnsibleError, match=named):
        Topology(valid | groups, hostvars | {"e2": hostvars["e2"] | host}).regions("east")


def test_preflight_refuses_an_inventory_without_the_groups(tmp_path):
    done = playbook(
        "playbooks/preflight.yml", "-i", write(tmp_path, {"hosts.ini": "[servers]\ne1 ansible_host=127.0.0.1 zone=a\n"})
    )
    assert done.returncode == 2 and "group zones" in done.stdout, done.stdout
