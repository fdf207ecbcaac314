"""Whether new hosts can carry what the inventory gives them: address, ports, memory and disk. Changes nothing.

Hosts that have something of Holdfast are left to playbooks/preflight.yml: their ports are ours. It also tests connections between hosts.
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

#: Who, what is wrong, what to do.
Row = tuple[str, str, str]
GIB = 1 << 30
#: What a host needs besides its nodes' data: for the system and the service, and for packages and images.
MEMORY_BESIDES, DISK_BESIDES = GIB // 2, 2 * GIB
#: A log, its rewrite, and what a restore keeps.
DISK_TIMES = 3


@dataclass(frozen=True)
class Needs:
    """What the inventory gives one host."""

    ports: list[int]
    data_bytes: int
    directory: str
    address: str
    binds_address: bool  # a service listens on that address


def of_regions(regions: Mapping[str, Any]) -> Iterator[Row]:
    for name, region in regions.items():
        if (count := len(region["nodes"])) < 3 or count % 2 == 0:
            yield name, f"has {count} nodes", "use 3, 5 or 7 zones: an even count tolerates no more failures than the odd count below it"
        for zone, times in Counter(str(edge.get("zone")) for edge in region["edges"]).items():
            if times > 1:
                yield name, f"has {times} hosts in zone {zone}", "give each host its own zone"


def of_addresses(bound: Mapping[str, str]) -> Iterator[Row]:
    """`bound`: for each host of a zone, where its node listens."""
    for host, address in bound.items():
        try:
            ipaddress.ip_address(address.strip("[]"))
        except ValueError:
            yield host, f"{address} is not an IP address", "set address to the host's own IP address; only ansible_host may be a name"


def of_hosts(seen: Sequence[Seen], needs: Mapping[str, Needs]) -> list[Row]:
    """All are asked at once."""
    new = [host for host in seen if host.new]
    program = Path(__file__).with_name("remote_check.py").read_text()

    def ask(host: Seen) -> list[Row]:
        own = needs[host.way.name]
        call = f"print(json.dumps(look{(own.address, own.ports, own.directory)!r}))"
        code, said, problem = ssh.run(host.way, "python3 -", f"{program}\nimport json\n{call}\n")
        if code == 255:
            return [(host.way.name, *ssh_failures.explain(host.way.ssh(), host.way.name, host.way.address, problem))]
        if code != 0:
            return [(host.way.name, f"cannot be checked: {problem.strip().rpartition(chr(10))[2]}", "fix that error on the host")]
        return [(host.way.name, *row) for row in _judge(json.loads(said.splitlines()[-1]), own)]

    with concurrent.futures.ThreadPoolExecutor(max_workers=32) as pool:
        return [row for rows in pool.map(ask, new) for row in rows]


def _judge(found: Mapping[str, Any], needs: Needs) -> Iterator[tuple[str, str]]:
    address = needs.address
    if needs.binds_address and re.fullmatch(r"(?!127\.)[0-9.]+", address) and address not in found["addresses"]:
        wrong = f"does not have the address {address}, only {', '.join(found['addresses']) or 'loopback'}"
        yield wrong, f"set address to one of these; behind NAT, also set public_address: {address}"
    for port in found["taken"]:
        yield f"port {port} is in use", f"stop the process that listens on it: sudo ss -ltnp sport = :{port}"
    less = ", or lower redis_node_maxmemory_bytes" if needs.data_bytes else ""
    if found["memory"] < (least := needs.data_bytes + MEMORY_BESIDES):
        yield f"has {found['memory'] / GIB:.1f} GiB of memory", f"give it {least / GIB:.1f} GiB or more{less}"
    if found["disk"] < (least := DISK_TIMES * needs.data_bytes + DISK_BESIDES):
        yield f"has {found['disk'] / GIB:.1f} GiB free for {needs.directory}", f"give it {least / GIB:.1f} GiB or more{less}"
