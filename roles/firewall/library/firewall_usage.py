#!/usr/bin/python
"""Reads a host's saved firewall rules, and who depends on them. Read-only.

Returns:
    usage (dict): See Usage in holdfast_ops.changes.firewall.
"""

from __future__ import annotations

import ipaddress
import re
from collections.abc import Iterator
from pathlib import Path
from typing import Any

from ansible.module_utils.basic import AnsibleModule
from ansible.module_utils.holdfast_host import edge_ports, output, text

PUBLISHED = re.compile(r"(\S+):(\d+)(?:-(\d+))?->[\d-]+/(tcp|udp)")


def is_loopback(address: str) -> bool:
    return address.removeprefix("[").removeprefix("::ffff:").startswith("127.") or address.strip("[]") == "::1"


def listeners() -> list[dict[str, Any]]:
    programs = {}
    for line in output("ss", "--no-header", "--listening", "--numeric", "--tcp", "--udp", "--processes").splitlines():
        protocol, _, _, _, local, *_ = line.split()
        address, _, port = local.rpartition(":")
        if not is_loopback(address):
            programs[protocol, int(port)] = line.split('"')[1] if '"' in line else "the kernel"
    for line in output("docker", "ps", "--format={{.Names}} {{.Ports}}").splitlines():
        for address, first, last, protocol in PUBLISHED.findall(line):
            if not is_loopback(address):
                for number in range(int(first), int(last or first) + 1):
                    programs[protocol, number] = f"container {line.split()[0]}"
    return [
        {"protocol": protocol, "port": port, "program": name} for (protocol, port), name in sorted(programs.items())
    ]


def connections() -> Iterator[tuple[str, str]]:
    """The source address and destination port of recent inbound TCP connections."""
    table = output("nft", "--numeric", "list", "table", "inet", "holdfast_clients")
    yield from re.findall(r"([0-9a-f.:]+) \. (\d+)", table)
    if not table:  # rules from before 0.4.0: connection tracking covers the last two minutes
        own = re.findall(r" (?:br-\w+|docker0) +inet (\S+)", output("ip", "-oneline", "address"))
        bridges = [ipaddress.ip_network(network, strict=False) for network in own]
        for source, port in re.findall(r" tcp .*? src=(\S+) .*? dport=(\d+) .*ASSURED", text("/proc/net/nf_conntrack")):
            if not is_loopback(source) and not any(ipaddress.ip_address(source) in bridge for bridge in bridges):
                yield source, port


def main() -> None:
    module = AnsibleModule(argument_spec={}, supports_check_mode=True)
    rules, ports = text("/etc/holdfast/firewall/rules.nft"), edge_ports()
    usage = {
        "rules": rules,
        "new": not rules and not Path("/etc/holdfast/tls").is_dir(),
        "listeners": listeners(),
        "edge_ports": ports,
        "clients": sorted({(source, int(port)) for source, port in connections() if int(port) in ports}),
    }
    module.exit_json(changed=False, usage=usage)


if __name__ == "__main__":
    main()
