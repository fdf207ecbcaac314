"""Read-only checks that new hosts meet the inventory's requirements: address, free ports, memory and disk.

Hosts that already run Holdfast are skipped, because it occupies their ports. playbooks/preflight.yml checks those, and
also tests connectivity between hosts.
"""

import concurrent.futures
import ipaddress
import json
import re
from collections import Counter
from collections.abc import Iterator, Mapping, Sequence
from dataclasses import dataclass
from pathlib import Path
from typing import Any

from . import ssh, ssh_failures
from .ssh import Seen

#: (host or region, problem, fix)
Row = tuple[str, str, str]
GIB = 1 << 30
#: Needed in addition to the nodes' data: memory for the OS and the service, and disk for packages and images.
MEMORY_OVERHEAD, DISK_OVERHEAD = GIB // 2, 2 * GIB
#: Disk space as a multiple of the data size: the AOF, its rewrite, and the previous data that a restore keeps.
DISK_FACTOR = 3


@dataclass(frozen=True)
class Requirements:
    """The resources that the inventory requires of one host."""

    ports: list[int]
    data_bytes: int
    directory: str
    address: str
    binds_address: bool  # a service listens on that address


def check_regions(regions: Mapping[str, Any]) -> Iterator[Row]:
    for name, region in regions.items():
        if (count := len(region["nodes"])) < 3 or count % 2 == 0:
            yield (
                name,
                f"has {count} nodes",
                "use 3, 5 or 7 zones: an even count tolerates no more failures than the odd count below it",
            )
        for zone, times in Counter(str(edge.get("zone")) for edge in region["edges"]).items():
            if times > 1:
                yield name, f"has {times} hosts in zone {zone}", "give each host its own zone"


def check_addresses(bound: Mapping[str, str]) -> Iterator[Row]:
    """Check that nodes bind to IP addresses, not names. `bound` maps each zone host to its node's bind address."""
    for host, address in bound.items():
        try:
            ipaddress.ip_address(address.strip("[]"))
        except ValueError:
            yield (
                host,
                f"{address} is not an IP address",
                "set address to the host's own IP address; only ansible_host may be a name",
            )


def check_hosts(probes: Sequence[Seen], needs: Mapping[str, Requirements]) -> list[Row]:
    """Run remote_check.py on all new hosts in parallel, and return the unmet requirements."""
    new = [host for host in probes if host.new]
    program = Path(__file__).with_name("remote_check.py").read_text()

    def check(host: Seen) -> list[Row]:
        required = needs[host.connection.name]
        call = f"print(json.dumps(facts{(required.address, required.ports, required.directory)!r}))"
        code, stdout, stderr = ssh.run(host.connection, "python3 -", f"{program}\nimport json\n{call}\n")
        if code == 255:
            return [
                (
                    host.connection.name,
                    *ssh_failures.explain(host.connection.ssh(), host.connection.name, host.connection.address, stderr),
                )
            ]
        if code != 0:
            return [
                (
                    host.connection.name,
                    f"cannot be checked: {stderr.strip().rpartition(chr(10))[2]}",
                    "fix that error on the host",
                )
            ]
        return [
            (host.connection.name, *row) for row in _unmet_requirements(json.loads(stdout.splitlines()[-1]), required)
        ]

    with concurrent.futures.ThreadPoolExecutor(max_workers=32) as pool:
        return [row for rows in pool.map(check, new) for row in rows]


def _unmet_requirements(facts: Mapping[str, Any], needs: Requirements) -> Iterator[tuple[str, str]]:
    address = needs.address
    if needs.binds_address and re.fullmatch(r"(?!127\.)[0-9.]+", address) and address not in facts["addresses"]:
        problem = f"does not have the address {address}, only {', '.join(facts['addresses']) or 'loopback'}"
        yield problem, f"set address to one of these; behind NAT, also set public_address: {address}"
    if not facts["has_iproute2"]:  # preflight needs it, and installs nothing
        yield "lacks iproute2 from Debian's base system", "as root, run apt-get install iproute2"
    for port in facts["taken"]:
        yield f"port {port} is in use", f"stop the process that listens on it: sudo ss -ltnp sport = :{port}"
    alternative = ", or lower redis_node_maxmemory_bytes" if needs.data_bytes else ""
    if facts["memory"] < (minimum := needs.data_bytes + MEMORY_OVERHEAD):
        yield f"has {facts['memory'] / GIB:.1f} GiB of memory", f"give it {minimum / GIB:.1f} GiB or more{alternative}"
    if facts["disk"] < (minimum := DISK_FACTOR * needs.data_bytes + DISK_OVERHEAD):
        yield (
            f"has {facts['disk'] / GIB:.1f} GiB free for {needs.directory}",
            f"give it {minimum / GIB:.1f} GiB or more{alternative}",
        )
