"""The addresses at which clients, health checks and SSH reach the hosts."""

import shlex
from collections.abc import Iterable, Mapping, Sequence
from typing import Any

from jinja2 import Undefined

Edges = Sequence[Mapping[str, Any]]


def dns_failover_routed(addresses: Iterable[str], routes: Mapping[str, str]) -> list[str]:
    """Replaces public addresses by the private ones that a host behind the same NAT gateway must use."""
    return [routes.get(address, address) for address in addresses]


def dns_addresses(regions: Mapping[str, Edges], left_out: Iterable[str | int]) -> dict[str, list[str]]:
    """Each region's edge addresses, without the zones in `left_out`. YAML may give a zone's name as a number."""
    excluded = set(map(str, left_out))
    return {
        region: [
            edge[key]
            for key in ("address", "address6")
            for edge in edges
            if edge.get(key) and str(edge["zone"]) not in excluded
        ]
        for region, edges in regions.items()
    }


def dns_check_targets(edges: Edges, routes: Mapping[str, str]) -> list[dict[str, str]]:
    targets = []
    for edge in edges:
        for address in (edge[key] for key in ("address", "address6") if key in edge):
            via = {"via": routes[address]} if address in routes else {}
            targets.append({"address": address, "zone": str(edge["zone"]), "host": edge.get("host", address), **via})
    return targets


def ssh_route(host: Mapping[str, Any], configured: Sequence[str]) -> list[Any]:
    """[address, port, options] from a host's variables.

    `configured` has Ansible's ssh_args, ssh_common_args and ssh_extra_args.
    """

    def variable(name: str, default: object) -> Any:
        value = host.get(f"ansible_{name}", default)
        # it may refer to a play variable, which hostvars lacks
        return default if isinstance(value, Undefined) else value

    options = list(map(variable, ("ssh_args", "ssh_common_args", "ssh_extra_args"), configured))
    if user := variable("user", ""):
        options.append(f"-l {shlex.quote(str(user))}")
    return [variable("host", host["inventory_hostname"]), variable("port", 0), " ".join(filter(None, options))]


FILTERS = {
    "dns_failover_routed": dns_failover_routed,
    "dns_addresses": dns_addresses,
    "dns_check_targets": dns_check_targets,
    "ssh_route": ssh_route,
}
