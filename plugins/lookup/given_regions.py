"""The regions of an inventory of one file, from its own list of hosts.

In Python, for many tasks need them on every host, and Jinja takes several times as long.
"""

from __future__ import annotations

from typing import Any

from ansible.errors import AnsibleError
from ansible.plugins.lookup import LookupBase

DOCUMENTATION = """
name: given_regions
short_description: Nodes and edges of each region, from the inventory's groups
description:
  - Each region has the nodes db_g1, db_g2 and so on, in the order of its zones' names, and as many as the main region has hosts.
  - A host with node_number has the node of that number, so that nodes keep their hosts when zones come and go.
  - A region of fewer hosts has several nodes on each, at the ports above 6379.
options:
  _terms: {type: list, elements: dict, required: true, description: The children of the inventory's group zones.}
  main: {type: str, description: The region that has one node per host. By default the first one.}
author: Holdfast
"""
EXAMPLES = """
regions: "{{ lookup('given_regions', given_groups.zones.children, main=main_region) }}"
"""
RETURN = """
_raw: {description: As regions in inventories/production/group_vars/all/regions.yml., type: list, elements: dict}
"""
PORT = 6379


def regions(groups: dict[str, Any], main: str = "") -> dict[str, Any]:
    """The main region comes first, however the inventory is laid out."""
    edges = {group.removeprefix("region_"): _edges(given["hosts"]) for group, given in groups.items()}
    main = main or next(iter(edges))
    if main not in edges:
        raise AnsibleError(f"main_region is {main}, and the inventory has no group region_{main}. Set it to one of: {', '.join(edges)}.")
    return {name: _region(edges[name], sorted(edges[main])) for name in sorted(edges, key=lambda name: name != main)}


def _edges(hosts: dict[str, Any]) -> dict[int, dict[str, Any]]:
    """By the number of each host's own node."""
    for name, host in hosts.items():
        if missing := {"ansible_host", "zone"} - set(host or {}):
            raise AnsibleError(
                f"{name} has no {' and no '.join(sorted(missing))} in the inventory. Write it as {{ansible_host: 192.0.2.11, zone: a}}."
            )
    edges: dict[int, dict[str, Any]] = {}
    for place, (name, host) in enumerate(sorted(hosts.items(), key=lambda one: str(one[1]["zone"])), 1):
        number = host.get("node_number", place)
        if not isinstance(number, int) or number < 1 or number in edges:
            raise AnsibleError(
                f"{name} would have the node db_g{number}. Give each host of its region a node_number of its own, from 1 on."
            )
        edges[number] = {"zone": host["zone"], "host": name, "address": host["ansible_host"]}
    return edges


def _region(edges: dict[int, dict[str, Any]], numbers: list[int]) -> dict[str, Any]:
    listed, nodes = list(edges.values()), []
    for number in numbers:
        above, place = divmod(number - 1, len(edges))
        edge, port = (edges[number], PORT) if number in edges else (listed[place], PORT + above)
        nodes.append({"name": f"db_g{number}", "host": edge["host"], "address": edge["address"], "port": port})
    return {"nodes": nodes, "edges": listed}


class LookupModule(LookupBase):
    """Ansible's way to find it."""

    def run(self, terms: list[Any], variables: Any = None, **options: Any) -> list[dict[str, Any]]:
        return [regions(groups, str(options.get("main", ""))) for groups in terms]
