"""Decides which connections to test, and what the results mean. Pure: no I/O.

`hosts` maps each inventory name to its network_host, combined with the result of the module network_state.
"""

import ipaddress
import re
from collections.abc import Mapping, Sequence
from typing import Any

Host = Mapping[str, Any]
Hosts = Mapping[str, Host]
Answers = Mapping[str, str]
#: The longest supported round trip between zones. AP mode ignores clock readings that take over 125 ms, so it could not
#: detect clock skew on a much slower link.
MAX_ROUND_TRIP_MS = 100
#: By how much a round trip may exceed the declared one without a warning.
TOLERANCE_MS = 10


def _is_ipv4(text: str) -> bool:
    try:
        ipaddress.IPv4Address(text)
    except ValueError:
        return False
    return True


def _behind_nat(host: Host) -> bool:
    return bool(host["public_address"] != host["address"])


def _address(host: Host, peer: Host) -> str:
    """The address of `host` as `peer` sees it."""
    return str(host["address" if host["private_network"] == peer["private_network"] else "public_address"])


def _admits(sources: Sequence[str], address: str) -> bool:
    networks = [ipaddress.ip_network(source, strict=False) for source in sources if source not in ("any", "containers")]
    return "any" in sources or (
        _is_ipv4(address) and any(ipaddress.ip_address(address) in network for network in networks)
    )


def address_problems(hosts: Hosts, name: str) -> list[str]:
    """Cause and fix of everything that is wrong with one host's addresses and can be seen without a connection."""
    host, problems = hosts[name], []
    address, public = host["address"], host["public_address"]
    if host["binds_address"] and re.fullmatch(r"(?!127\.)[0-9.]+", address) and address not in host["interfaces"]:
        problems.append(
            f"{name} does not have the address {address}, only {', '.join(host['interfaces']) or 'loopback'}, "
            "so its services would be unreachable. Set its variable address to one of these. "
            f"If {address} leads there through NAT, set public_address to it."
        )
    if _behind_nat(host):
        if not _is_ipv4(public):
            problems.append(
                f"public_address of {name} is {public!r}. Set it to an IPv4 address; only ansible_host may be a name."
            )
        elif public in host["interfaces"] and host["binds_address"]:
            problems.append(
                f"public_address {public} is on an interface of {name}, so nothing forwards it to {address}, "
                f"where the services listen. Set address to {public}, or remove public_address."
            )
        if twins := [other for other in hosts if other != name and hosts[other]["public_address"] == public]:
            problems.append(f"{name} and {', '.join(twins)} share the public_address {public}. Give each host its own.")
    region = [other for other in hosts if host["region"] and hosts[other]["region"] == host["region"]]
    if apart := [other for other in region if hosts[other]["private_network"] != host["private_network"]]:
        problems.append(
            f"{name} and {apart[0]} are in one region but differ in private_network. Zones must reach each other "
            "without NAT: connect their sites by peering or a VPN, and set private_network once, "
            "on the region's group."
        )
    return problems


def _to_verify(hosts: Hosts) -> dict[str, Host]:
    """The hosts behind NAT whose public address needs a test.

    An address that Ansible is connected through needs none.
    """
    return {
        name: host for name, host in hosts.items() if _behind_nat(host) and host["public_address"] != host["ssh_host"]
    }


def public_probes(hosts: Hosts) -> list[list[Any]]:
    """Targets for the module network_connect, on the control machine."""
    chosen = _to_verify(hosts).values()
    ssh = [[host["public_address"], host["ssh_port"], "ssh"] for host in chosen]
    return ssh + [[host["public_address"], host["edge_port"]] for host in chosen if host["edge_port"]]


def public_verdict(hosts: Hosts, answers: Answers) -> dict[str, list[str]]:
    """Evaluates the probes of the public addresses. Returns `problems`, and the hosts that stay `unverified`.

    Getting no response is normal behind a jump host. It is a problem only if another edge of the region responds.
    """

    def answer(host: Host, port: str) -> str:
        return answers.get(f"{host['public_address']}:{host[port]}", "")

    reachable = {host["region"] for host in hosts.values() if answer(host, "edge_port")}
    problems, unverified = [], []
    for name, host in _to_verify(hosts).items():
        key, subject = answer(host, "ssh_port"), f"public_address {host['public_address']} of {name}"
        if key == "refused":
            problems.append(
                f"{subject} leads to another machine: it refuses connections to the SSH port {host['ssh_port']}."
            )
        elif not key and not answer(host, "edge_port") and host["region"] in reachable:
            problems.append(
                f"{subject} does not answer on port {host['edge_port']}, although others in {host['region']} do."
            )
        elif key in ("", "open") or not host["ssh_key"]:
            unverified.append(name)
        elif key != host["ssh_key"]:
            owner = next((other for other in hosts if hosts[other]["ssh_key"] == key), "another machine")
            problems.append(f"{subject} leads to {owner}: it presents a different SSH host key.")
    return {"problems": problems, "unverified": unverified}


def ports(hosts: Hosts, name: str, firewalled: bool) -> list[dict[str, Any]]:
    """The TCP ports of other hosts that the host `name` should be able to reach.

    With `firewalled`, covers the deployed hosts; otherwise, the hosts that do not have Holdfast's firewall yet.
    """
    source, found = hosts[name], {}
    for other, host in hosts.items():
        selected = host["deployed"] if firewalled else not host["firewalled"]
        if other == name or not selected or host["isolated"] or source["isolated"]:
            continue
        for opening in host["openings"]:
            if opening.get("protocol", "tcp") == "tcp" and _admits(opening["from"], _address(source, host)):
                for port in map(int, opening["ports"]):
                    found[other, port] = {
                        "target": [_address(host, source), port],
                        "label": f"{opening['name']} on {other}",
                    }
    return list(found.values())


def blocked(targets: Sequence[Mapping[str, Any]], answers: Answers) -> list[str]:
    labels = {"{}:{}".format(*one["target"]): one["label"] for one in targets}
    return [f"{target} ({label})" for target, label in labels.items() if target not in answers]


def zone_peers(hosts: Hosts, name: str) -> dict[str, list[Any]]:
    """Where the module network_links measures round trips: the edges of the region's other zones."""
    zones = {
        other: host for other, host in hosts.items() if host["edge_port"] and host["region"] == hosts[name]["region"]
    }
    return {other: [host["address"], host["edge_port"]] for other, host in zones.items() if other != name}


def distance(
    hosts: Hosts, measured: Mapping[str, Mapping[str, int]], declared: int, may_refuse: bool
) -> dict[str, str]:
    """Checks the slowest round trip between zones, and returns a `refusal`, a `warning` or neither.

    Only a new deployment is refused, because an existing one must stay repairable.
    """
    links = [
        (min(ms, measured[peer].get(name, ms)), name, peer) for name in measured for peer, ms in measured[name].items()
    ]
    slowest, *ends = max(links, default=(0, "", ""))
    found = f"The round trip between {' and '.join(sorted(ends))} is {slowest} ms"
    kind = "refusal" if may_refuse and not any(host["deployed"] for host in hosts.values()) else "warning"
    if slowest > MAX_ROUND_TRIP_MS:
        fix = "Choose closer sites, or make the distant one a standby region (docs/layouts.md)."
        return {
            kind: (
                f"{found}. Above {MAX_ROUND_TRIP_MS} ms, CP requests can time out and clock skew can go undetected. "
                f"{fix}"
            )
        }
    fix = f"Set zone_round_trip_ms: {slowest} in the inventory."
    if declared > MAX_ROUND_TRIP_MS and links:
        return {kind: f"zone_round_trip_ms is {declared}, above the limit of {MAX_ROUND_TRIP_MS}. {found}. {fix}"}
    if slowest > declared + TOLERANCE_MS:
        return {"warning": f"{found}, but timeouts and the latency alert assume {declared} ms. {fix}"}
    return {}


def packet_peers(hosts: Hosts, name: str) -> dict[str, list[Any]]:
    """Where the module network_links sends full-size packets: to all other hosts.

    Only zones connect to an edge, because its firewall would remember any other host as a client (changes/firewall.py).
    """
    source = hosts[name]
    return {
        other: [_address(host, source), host["edge_port"] if source["edge_port"] else 0]
        for other, host in hosts.items()
        if other != name and not host["isolated"] and not source["isolated"]
    }


def packet_warning(limits: Mapping[str, Mapping[str, int]]) -> str:
    """Describes the links that drop large packets. `limits`: source -> target -> the largest packet that arrives."""
    links = sorted({" and ".join(sorted((name, peer))) for name in limits for peer in limits[name]})
    mtu = min(size for sizes in limits.values() for size in sizes.values())
    return (
        f"The network drops packets above {mtu} bytes between {', '.join(links)}, so connections can hang. "
        f"Set the MTU of these hosts' interfaces to {mtu}, and docker_engine_mtu: {mtu} in the inventory, "
        "or clamp the TCP MSS on the link (docs/networks.md#packet-size)."
    )


FILTERS = {
    f"network_{each.__name__}": each
    for each in (
        address_problems,
        public_probes,
        public_verdict,
        ports,
        blocked,
        zone_peers,
        distance,
        packet_peers,
        packet_warning,
    )
}
