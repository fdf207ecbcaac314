"""Derives nodes, edges, monitors and endpoints from the inventory's groups and host variables, for the lookup
`topology`.
"""

import os
from collections.abc import Mapping, Sequence
from functools import cache, cached_property
from typing import Any

from ansible.errors import AnsibleError
from ansible.module_utils.parsing.convert_bool import boolean
from ansible.template import AnsibleUndefined
from jinja2 import UndefinedError

Record = dict[str, Any]
Variables = Mapping[str, Any]
REDIS_PORT = 6379
PLACEMENT = ("ansible_host", "address", "public_address", "private_network", "zone", "node_number", "region")
#: Connection variables, each with the other name that Ansible prefers to it.
SSH_ALIASES = {f"ansible_{name}": f"ansible_ssh_{name}" for name in ("host", "port", "user", "private_key_file")}
NO_ZONES = "No host is in the group zones with a zone set. Add one per zone, for example with zone=a."
BACKUP_KEYS = {"s3": ["s3_key_id", "s3_secret_key"], "sftp": ["ssh_key"]}


def get(variables: Variables, *names: str, default: Any = None) -> Any:
    """The value of the first of `names` that is defined, else `default`.

    Templating errors other than "undefined" are still raised.
    """
    for name in names:
        try:
            value = variables.get(name)
        except UndefinedError as error:
            if not isinstance(getattr(error, "source", None), AnsibleUndefined):
                raise
        else:
            if value is not None and not isinstance(value, AnsibleUndefined):
                bool(value)  # raises an error that Ansible deferred
                return value
    return default


def numbered_edges(hosts: Mapping[str, Variables]) -> dict[int, Record]:
    """A region's edges, sorted by zone name and keyed by the host's node number."""
    edges: dict[int, Record] = {}
    for position, (name, host) in enumerate(sorted(hosts.items(), key=lambda item: str(item[1]["zone"])), 1):
        given = str(host.get("node_number", position))  # scripts and inventory plugins often return numbers as strings
        number = int(given) if given.isdecimal() else 0
        if number < 1:
            raise AnsibleError(f"node_number of {name} is {given!r}. Set it to an integer from 1 up.")
        if number in edges:
            raise AnsibleError(
                f"{edges[number]['host']} and {name} would both run db_g{number}. Give each a distinct node_number."
            )
        edges[number] = {"zone": host["zone"], "host": name, "address": host.get("address") or host["ansible_host"]}
    return edges


def place_nodes(hosts_by_region: Mapping[str, Mapping[str, Variables]], main: str) -> dict[str, Record]:
    """The variable `regions`, main region first.

    The main region has one node per host, and the standby has nodes of the same names. A standby with fewer hosts runs
    several nodes on each, on the ports above 6379.
    """
    edges = {region: numbered_edges(hosts) for region, hosts in hosts_by_region.items()}
    if main not in edges:
        if str(main).replace("-", "_") in edges:
            raise AnsibleError(
                f"The group region_{main} has _ for -. If Ansible renamed it, set force_valid_group_names = ignore."
            )
        raise AnsibleError(
            f"main_region is {main}, but no host is in the group region_{main}. Set it to one of: {', '.join(edges)}."
        )
    regions = {}
    for region in sorted(edges, key=lambda name: name != main):
        own, nodes = edges[region], []
        for number in sorted(edges[main]):
            offset, position = divmod(number - 1, len(own))
            edge, port = (
                (own[number], REDIS_PORT) if number in own else (list(own.values())[position], REDIS_PORT + offset)
            )
            nodes.append({"name": f"db_g{number}", "host": edge["host"], "address": edge["address"], "port": port})
        regions[region] = {"nodes": nodes, "edges": list(own.values())}
    return regions


def aligned(rows: Sequence[Sequence[str]]) -> list[str]:
    widths = [max(map(len, column)) for column in zip(*rows, strict=True)]
    return ["  ".join(map(str.ljust, row, widths)).rstrip() for row in rows]


class Topology:
    """Derives values from one inventory. `lookup('topology', NAME)` calls the method NAME."""

    def __init__(self, groups: Mapping[str, list[str]], hostvars: Any) -> None:
        self.groups, self.hostvars = groups, hostvars
        self._placement = cache(self._read_placement)

    def _read_placement(self, name: str) -> Record:
        """A host's PLACEMENT variables.

        Cached, because each hostvars access merges all variables; set_fact cannot change them.
        """
        variables = self.hostvars[name]
        return {key: value for key in PLACEMENT if (value := get(variables, key, default="")) != ""}

    def _private(self, name: str) -> str:
        placement = self._placement(name)
        return str(placement.get("address") or placement.get("ansible_host", name))

    def _public(self, name: str) -> str:
        return str(self._placement(name).get("public_address") or self._private(name))

    def _behind_nat(self, name: str) -> bool:
        return name in self.hostvars and self._public(name) != self._private(name)

    def _members(self, *groups: str) -> list[str]:
        return list(dict.fromkeys(name for group in groups for name in self.groups.get(group, [])))

    @cached_property
    def _hosts(self) -> dict[str, Record]:
        if not any("zone" in self._placement(name) for name in self._members("zones")):
            # Undefined rather than an error, so that roles can fall back to a default where an inventory has no
            # topology at all.
            AnsibleUndefined(hint=NO_ZONES).trip()
        if not self.groups.get("operations"):
            raise AnsibleError(
                "The inventory has no group operations. Add it with one host for the registry; a zone's host will do."
            )
        hosts = {}
        for name in self._members("operations", "zones"):
            in_zone = name in self.groups["zones"]
            hosts[name] = self._placement(name)
            required = (["ansible_host"] if hosts[name].get("address", name) == name else []) + (
                ["zone"] if in_zone else []
            )
            if missing := [key for key in required if key not in hosts[name]]:
                example = "ansible_host=192.0.2.11 zone=a" if in_zone else "ansible_host=192.0.2.20"
                raise AnsibleError(
                    f"{name} has no {' and no '.join(missing)}. Set it in the inventory, for example: {example}"
                )
        return hosts

    @cached_property
    def _hosts_by_region(self) -> dict[str, dict[str, Record]]:
        hosts, regions = self._hosts, dict[str, dict[str, Record]]()
        for name in self.groups["zones"]:
            region = self._placement(name).get("region")  # by default, from the host's group
            if not region or not isinstance(region, str):
                raise AnsibleError(f"{name} has no region name. Add it to a group region_NAME, such as region_east.")
            regions.setdefault(region, {})[name] = hosts[name]
        for region, members in regions.items():
            if strays := [
                name
                for name in self._members(f"region_{region}")
                if name in self.groups["zones"] and name not in members
            ]:
                raise AnsibleError(
                    f"{strays[0]} is in the group region_{region}, but its region is "
                    f"{self._placement(strays[0])['region']}. "
                    "Put it in one region group only, and remove or correct its variable region."
                )
        return regions

    def hosts(self) -> dict[str, Record]:
        keys = ("ansible_host", "zone", "node_number")
        return {name: {key: host[key] for key in keys if key in host} for name, host in self._hosts.items()}

    def is_derived(self) -> bool:
        """Whether `regions` is derived from the hosts, and not listed explicitly in the inventory."""
        return isinstance(self.hostvars.raw_get(self.groups["zones"][0])["regions"], str)

    def first_region(self) -> str:
        return next(iter(self._hosts_by_region))

    def regions(self, main: str) -> dict[str, Record]:
        return place_nodes(self._hosts_by_region, main)

    def apart(self, names: Sequence[str]) -> bool:
        """Whether these hosts are in more than one private network."""
        return len({str(self._placement(name).get("private_network", "")) for name in names}) > 1

    def address(self, name: str, sources: Sequence[str]) -> str:
        """The address at which all of `sources` reach the host `name`.

        With 1:1 NAT, it is also the source address that they see.
        """
        return self._public(name) if self.apart([name, *sources]) else self._private(name)

    def addresses(self, names: Sequence[str], source: str = "") -> list[Record]:
        """Each host's address as seen from the host `source`, or by default its private address."""
        return [{"name": name, "address": self.address(name, [source or name])} for name in names]

    def address_by_host(self, source: str) -> dict[str, str]:
        return {name: self.address(name, [source]) for name in self._members("zones", "operations")}

    def public_addresses(self, names: Sequence[str]) -> dict[str, str]:
        """Host name -> public address, for the hosts behind NAT."""
        return {name: self._public(name) for name in names if self._behind_nat(name)}

    def zone_addresses(self) -> list[str]:
        return [self._public(name) for name in self._members("zones")]

    def public(self, records: Sequence[Variables], key: str = "host") -> list[Record]:
        """Copy edge or monitor records, replacing each address with the one that clients and the control machine use.

        `key` is the field that holds the inventory name.
        """
        public = self.public_addresses([record.get(key, "") for record in records])
        return [
            {**record, "address": public[record[key]]} if record.get(key) in public else dict(record)
            for record in records
        ]

    def public_edges(self, regions: Mapping[str, Variables]) -> dict[str, list[Record]]:
        return {name: self.public(region.get("edges", [])) for name, region in regions.items()}

    def routes(self, source: str) -> dict[str, str]:
        """Public address -> private address, for the hosts in the network of `source`.

        Many NAT gateways do not hairpin.
        """
        public = self.public_addresses(self._members("zones", "operations"))
        return {address: self._private(name) for name, address in public.items() if not self.apart([name, source])}

    def nodes(self, nodes: Sequence[Variables], source: str) -> list[Record]:
        """One region's nodes, with the addresses at which `source` reaches them.

        For a host that has left the inventory, roles/membership sets `host` to its public address.
        """
        hosts = [node["host"] for node in nodes if node.get("host") in self.groups["zones"]]
        if not hosts or not self.apart([hosts[0], source]):
            return [dict(node) for node in nodes]
        return [
            {**node, "address": self._public(node["host"]) if node["host"] in hosts else node["host"]} for node in nodes
        ]

    def node_addresses(self, regions: Mapping[str, Variables], source: str) -> list[str]:
        return list(
            dict.fromkeys(
                node["address"] for region in regions.values() for node in self.nodes(region["nodes"], source)
            )
        )

    def node_access(self, nodes: Sequence[Variables]) -> dict[str, Record]:
        """The SSH host and public address of each node's host, if either differs from its private address."""
        access = {}
        for node in nodes:
            if (host := node.get("host")) in self.groups["zones"]:
                found = {"ssh": self._placement(host).get("ansible_host", host), "public_address": self._public(host)}
                if set(found.values()) != {self._private(host)}:
                    access[node["name"]] = found
        return access

    def neighbour(self, name: str) -> str:
        """The next host of the inventory, in the same private network if there is one."""
        names = self._members("zones", "operations")
        others = names[names.index(name) + 1 :] + names[: names.index(name)] or [name]
        return next((other for other in others if not self.apart([name, other])), others[0])

    def name_servers(self, domain: str) -> list[Record]:
        names = self._members("name_servers")
        return [{"name": f"ns{number}.{domain}", "address": self._public(name)} for number, name in enumerate(names, 1)]

    def log_collectors(self, monitors: Sequence[str]) -> dict[str, str]:
        """The first monitor of each region. A monitor outside the regions has the key ''."""
        collectors: dict[str, str] = {}
        for name in monitors:
            collectors.setdefault(self._placement(name).get("region", ""), name)
        return collectors

    def log_senders(self, monitor: str, collectors: Mapping[str, str], fallback: str) -> list[str]:
        names = self._members("zones", "operations")
        return [name for name in names if collectors.get(self._placement(name).get("region", ""), fallback) == monitor]

    def scrape_targets(self, source: str = "") -> list[Record]:
        return [
            {
                "name": name,
                "address": self.address(name, [source or name]),
                "region": placement.get("region", ""),
                "zone": str(placement.get("zone", "")),
                "containers": get(host, "exporters_containers", default=[]),
                "nodes": get(host, "redis_node_nodes", default=[]),
            }
            for name in self._members("zones", "operations")
            for host, placement in [(self.hostvars[name], self._placement(name))]
        ]

    def tls_targets(self, hosts: Sequence[Variables], operations_ports: Sequence[int], source: str) -> list[Record]:
        """TLS ports whose certificates the health probes of the edges do not see.

        Firewalls let only zones connect to nodes.
        """
        targets = []
        for host in hosts:
            if source in self.groups["zones"]:
                targets += [{**host, "port": node["port"]} for node in host["nodes"]]
            if host["name"] in self.groups["zones"] and get(
                edge := self.hostvars[host["name"]], "edge_certificate_file"
            ):
                names = get(edge, "edge_server_names") or [""]
                targets.append({**host, "port": int(edge["edge_cp_port"]), "server_name": names[0]})
            if host["name"] in self.groups["zones"] and (ordered := get(edge, "edge_acme_names")):
                targets.append(
                    {**host, "port": int(edge["edge_cp_port"]), "server_name": ordered[0], "certificate": "acme"}
                )
            if host["name"] in self.groups["operations"]:
                targets += [{**host, "port": port} for port in operations_ports]
        return targets

    def node_endpoints(self, nodes: Sequence[Variables]) -> list[Record]:
        return [{"name": "redis_node", "address": node["address"], "port": node["port"]} for node in nodes]

    def edge_port(self, mode: str) -> int:
        """The edges' port for `cp` or `ap`.

        An inventory may set it for the zones alone, but other hosts need it too.
        """
        if not self.groups.get("zones"):
            AnsibleUndefined(hint=NO_ZONES).trip()
        return int(self.hostvars[self.groups["zones"][0]][f"edge_{mode}_port"])

    def edge_urls(self, edges: Sequence[Variables], **ports: int) -> list[Record]:
        return [
            {"zone": str(edge["zone"])} | {mode: f"https://{edge['address']}:{port}" for mode, port in ports.items()}
            for edge in self.public(edges)
        ]

    def connections(self, ssh_options: Sequence[str]) -> list[Record]:
        """How Ansible reaches each host.

        `ssh_options` are the configured ssh_args, ssh_common_args and ssh_extra_args.
        """
        connections = []
        for name in self._members("zones", "operations", "name_servers"):
            host = self.hostvars[name]
            options = zip(
                ("ansible_ssh_args", "ansible_ssh_common_args", "ansible_ssh_extra_args"), ssh_options, strict=True
            )
            password = get(host, "ansible_password", "ansible_ssh_pass")
            sudo_password = get(host, "ansible_become_password", "ansible_become_pass", "ansible_sudo_pass")
            connections.append(
                {
                    "name": name,
                    "aliased": " ".join(usual for usual, alias in SSH_ALIASES.items() if get(host, alias) is not None),
                    "address": get(host, "ansible_ssh_host", "ansible_host", default=name),
                    "port": int(get(host, "ansible_ssh_port", "ansible_port") or 0),
                    "arguments": " ".join(
                        filter(None, (get(host, option, default=configured) for option, configured in options))
                    ),
                    "user": get(host, "ansible_ssh_user", "ansible_user", default=""),
                    "key": os.path.expanduser(
                        get(host, "ansible_ssh_private_key_file", "ansible_private_key_file", default="")
                    ),
                    "checks_key": boolean(
                        get(host, "ansible_ssh_host_key_checking", "ansible_host_key_checking", default=True), False
                    ),
                    "over_ssh": get(host, "ansible_connection", default="ssh") in ("ssh", "smart") and password is None,
                    "by_sudo": get(host, "ansible_become_method", default="sudo") == "sudo" and sudo_password is None,
                }
            )
        return connections

    def requirements(self) -> dict[str, Record]:
        """The ports, memory and data directory that each host must provide."""
        requirements = {}
        for name in self._members("zones", "operations", "name_servers"):
            host = self.hostvars[name]
            nodes = host["redis_node_nodes"] if name in self.groups["zones"] else []
            ports = [node["port"] for node in nodes] + ([host["edge_cp_port"], host["edge_ap_port"]] if nodes else [])
            if name in self.groups["operations"]:
                ports += [host["registry_port"]] + (
                    [host["backup_server_port"]] if boolean(host["backup_server_wanted"], False) else []
                )
            requirements[name] = {
                "ports": [int(port) for port in ports],
                "directory": host["redis_node_data_directory"] if nodes else "/srv/holdfast",
                "data_bytes": len(nodes) * int(get(host, "redis_node_maxmemory_bytes", default=1 << 30)),
                "address": self._private(name),
                "binds_address": host["binds_own_address"],
            }
        return requirements

    def inbound_rules(self) -> list[str]:
        """A table of what each host's firewall lets in from other machines."""
        rows = [["HOST", "PROTOCOL", "PORTS", "PURPOSE", "FROM"]]
        for name in self._members("zones", "operations"):
            host = self.hostvars[name]
            ssh = {"name": "ssh", "ports": [host["firewall_ssh_port"]], "from": host["firewall_admin_networks"]}
            for opening in [
                ssh,
                *host["firewall_openings"],
                *host["firewall_builtin_openings"],
                *host["firewall_extra_openings"],
            ]:
                sources = [
                    source
                    for source in dict.fromkeys(opening["from"])
                    if source not in ("containers", self._private(name))
                ]
                if sources:
                    allowed = "0.0.0.0/0" if "any" in sources else ",".join(sources)
                    rows.append(
                        [
                            name,
                            opening.get("protocol", "tcp"),
                            ",".join(map(str, opening["ports"])),
                            opening["name"],
                            allowed,
                        ]
                    )
        return aligned(rows)

    def missing_backup_keys(self, kind: str, access: Variables, vault: Sequence[str]) -> list[str]:
        """Vault variables that backup_access refers to and that do not exist yet."""
        unset = [
            f"vault_backup_{key}" for key in BACKUP_KEYS.get(kind, []) if key in access and get(access, key) is None
        ]
        return [name for name in unset if name not in vault]

    def table(
        self, regions: Mapping[str, Variables], monitors: Sequence[str], backup_server: bool, witness: str
    ) -> list[str]:
        services = {
            "app, edge": self._members("zones"),
            "registry": self._members("operations"),
            "backup server": self._members("operations") if backup_server else [],
            "witness": [witness],
            "monitor": monitors,
            "name server": self._members("name_servers"),
        }
        rows = [["HOST", "REGION", "ZONE", "SERVICES"]]
        for name in self._members("zones", "operations"):
            runs = [node["name"] for region in regions.values() for node in region["nodes"] if node["host"] == name]
            runs += [service for service, hosts in services.items() if name in hosts]
            rows.append(
                [name, *(str(self._placement(name).get(key, "-")) for key in ("region", "zone")), ", ".join(runs)]
            )
        return aligned(rows)

    def risks(
        self,
        regions: Mapping[str, Variables],
        active: str,
        backup_minutes: int,
        backup_risk: str,
        stretched: bool = False,
    ) -> list[str]:
        """Failures that the deployment does not tolerate. `backup_minutes` is 0 without backups."""
        risks = []
        if active in regions and len({node["host"] for node in regions[active]["nodes"]}) < 3:
            risks.append(f"{active} has fewer than three zones: losing one can cost the quorum and stop CP writes.")
        if len(regions) == 1:
            loss = (
                f"a restore and up to {backup_minutes} minutes of lost writes"
                if backup_minutes
                else "losing all data (backups are off)"
            )
            if stretched:
                risks.append(
                    "Losing a site can lose its last AP writes. "
                    f"Losing most sites stops CP, and losing all means {loss}."
                )
            else:
                risks.append(f"There is no standby region: losing the region means {loss}.")
        for group, service in (("monitors", "paging"), ("name_servers", "DNS")):
            if stretched and len(hosts := self._members(group)) == 1:
                risks.append(
                    f"Losing the site of {hosts[0]} stops {service}: add a host of another site to the group {group}."
                )
        if backup_risk:
            risks.append(backup_risk)
        return ["", "Risks:", *(f"  {risk}" for risk in risks)] if risks else []
