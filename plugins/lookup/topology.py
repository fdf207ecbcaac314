"""Derives nodes, edges, monitors and endpoints from the parsed inventory, whatever its format.

playbooks/group_vars calls this lookup for defaults only, so a variable that an inventory sets still wins. It is a
lookup and not a vars plugin because only a lookup sees the variables of other hosts with Ansible's own precedence and
templating.
"""

DOCUMENTATION = """
name: topology
short_description: Derives nodes, edges, monitors and endpoints from the inventory
description:
  - Each term names a view, which is a public method of holdfast_ops.topology.Topology.
    Keyword arguments are passed to that method.
  - Reads the groups zones, region_NAME and operations, and each host's addresses, zone and node_number.
    --limit has no effect.
  - Hosts with the same private_network reach each other at their address, and all others at their public_address.
author: Holdfast
"""
EXAMPLES = """
regions: "{{ lookup('topology', 'regions', main='east') }}"
exporters_monitors: "{{ lookup('topology', 'addresses', names=groups.monitors, source=inventory_hostname) }}"
"""

import runpy
from pathlib import Path
from typing import Any

from ansible.errors import AnsibleError
from ansible.plugins.lookup import LookupBase

runpy.run_path(f"{Path(__file__).resolve().parents[2]}/lib/bootstrap.py")

from holdfast_ops.topology import Topology, Variables


def find_hostvars(variables: Variables) -> Any:
    """Return `hostvars`.

    Ansible omits it while evaluating an expression such as `hostvars[host].regions`. In that case, take it from the
    enclosing template.
    """
    if "hostvars" in variables:
        return variables["hostvars"]
    from ansible._internal._templating._utils import TemplateContext  # no public API exposes the enclosing template

    context = TemplateContext.current()
    while context and "hostvars" not in context.templar.available_variables:
        context = context._parent_ctx
    if not context:
        raise AnsibleError("The topology lookup needs hostvars, so it works only within a play.")
    return context.templar.available_variables["hostvars"]


class LookupModule(LookupBase):
    """Keeps one Topology per process, because most tasks evaluate `regions` several times."""

    cached: Topology | None = None

    def run(self, terms: list[str], variables: Any = None, **options: Any) -> list[Any]:
        topology = LookupModule.cached
        # Ansible replaces `groups` whenever the inventory changes
        if not topology or topology.groups is not variables["groups"]:
            topology = LookupModule.cached = Topology(variables["groups"], find_hostvars(variables))
        return [getattr(topology, view)(**options) for view in terms]
