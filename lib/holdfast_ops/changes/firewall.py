"""Whom new firewall rules would lock out.

Both the old and the new rules are read from role firewall's rendered text.
"""

import ipaddress
import re
from collections.abc import Iterator, Sequence
from typing import NamedTuple, TypedDict

from .risks import Risk, listed

RULE = re.compile(r'(?:saddr \{ (.*?) \} )?(tcp|udp) dport \{ (.*?) \} counter accept comment "(.*)"')
#: Openings whose sources are the deployment's own hosts.
BETWEEN_HOSTS = ("redis_node", "exporters", "certificates")
#: Parts of the OS that listen, but work behind the firewall. `ss` shortens names to 15 characters.
SYSTEM_PROGRAMS = re.compile(
    r"systemd-(network|resolve|timesyn)|dhclient|dhcpcd|NetworkManager|chronyd|ntpd|avahi-daemon"
)


class Listener(TypedDict):
    protocol: str
    port: int
    program: str


class Usage(TypedDict):
    rules: str  # the saved rules, if any
    new: bool  # whether Holdfast was never deployed on the host
    listeners: list[Listener]  # except on loopback
    edge_ports: list[int]
    clients: list[tuple[str, int]]  # who recently connected to which of the edge's ports


class Rule(NamedTuple):
    name: str
    protocol: str
    ports: list[int]
    networks: list[ipaddress.IPv4Network | ipaddress.IPv6Network]


def parse(text: str) -> list[Rule]:
    """The rules that admit other machines."""
    rules = []
    for sources, protocol, ports, name in RULE.findall(text.partition("chain from_containers")[0]):
        networks = [ipaddress.ip_network(source, strict=False) for source in (sources or "0.0.0.0/0, ::/0").split(", ")]
        rules.append(Rule(name, protocol, [int(port) for port in ports.split(", ")], networks))
    return rules


def _opens(rules: Sequence[Rule], listener: Listener) -> bool:
    return any(rule.protocol == listener["protocol"] and listener["port"] in rule.ports for rule in rules)


def _admits(rules: Sequence[Rule], source: str, port: int) -> bool:
    address = ipaddress.ip_address(source)
    matching = (rule for rule in rules if rule.protocol == "tcp" and port in rule.ports)
    return any(address in network for rule in matching for network in rule.networks)


def _named(listeners: Sequence[Listener]) -> str:
    return listed([f"{one['port']}/{one['protocol']} ({one['program']})" for one in listeners])


def _other_software(usage: Usage, new: list[Rule]) -> Iterator[Risk]:
    own = [rule for rule in new if rule.name not in BETWEEN_HOSTS]  # those would admit none of the program's users
    if blocked := [
        one for one in usage["listeners"] if not _opens(own, one) and not SYSTEM_PROGRAMS.match(one["program"])
    ]:
        fix = "Open these ports in firewall_extra_openings, or stop the programs."
        yield Risk(kind="software", message=f"The firewall would cut off other software: {_named(blocked)}. {fix}")


def _closed_ports(usage: Usage, old: list[Rule], new: list[Rule], needed: set[int]) -> Iterator[Risk]:
    closed = [one for one in usage["listeners"] if _opens(old, one) and not _opens(new, one)]
    if services := [one for one in closed if one["port"] in needed]:
        fix = (
            "Check the host's groups and ports. firewall_openings replaces Holdfast's own list; "
            "to add a port, use firewall_extra_openings."
        )
        yield Risk(
            kind="ports", message=f"The firewall would close ports of deployed services: {_named(services)}. {fix}"
        )
    if others := [one for one in closed if one not in services]:
        yield Risk(kind=None, message=f"The firewall will close ports that still have a listener: {_named(others)}.")


def _locked_out_clients(usage: Usage, old: list[Rule], new: list[Rule]) -> Iterator[Risk]:
    # A host may leave the inventory. For those that stay, the rollout tests the connections.
    hosts = {str(network[0]) for rule in old if rule.name in BETWEEN_HOSTS for network in rule.networks}
    lost = {
        source for source, port in usage["clients"] if _admits(old, source, port) and not _admits(new, source, port)
    }
    if clients := sorted(lost - hosts):
        fix = "Add their networks to served_networks."
        yield Risk(kind="clients", message=f"The firewall would lock out recent clients: {listed(clients)}. {fix}")


def risks(usage: Usage, rules: str, service_ports: Sequence[int]) -> list[Risk]:
    old, new = parse(usage["rules"]), parse(rules)
    if usage["new"]:
        return list(_other_software(usage, new))
    if old == new:
        return []
    needed = {*map(int, service_ports), *usage["edge_ports"]}
    return [*_closed_ports(usage, old, new, needed), *_locked_out_clients(usage, old, new)]


FILTERS = {"firewall_risks": risks}
