#!/usr/bin/python
"""Reports which parts of the deployment work, as this host sees them.

The decisions are in holdfast_ops.hosts.remaining.

Read-only. Whatever is down, not installed or unknown to the host's release gives an empty result, not an error.

Returns:
    report (dict):
        status (dict): The output of `holdfast region status`.
        auto (dict): The output of `holdfast region auto`.
        switches (list): The automatic failover switch of each of the host's nodes, as stored.
        modes (list): The modes that the host's edge serves from its own zone.
        name_servers (dict): By host, whether its name server answers for the domain.
"""

from __future__ import annotations

import contextlib
import http.client
import json
import os
import socket
import struct
import subprocess
import time
from concurrent.futures import ThreadPoolExecutor
from typing import Any

from ansible.module_utils.basic import AnsibleModule
from ansible.module_utils.urls import open_url

ARGUMENT_SPEC = {
    "nodes": {"type": "list", "elements": "str", "required": True},  # the host's nodes
    "zone": {"type": "str", "required": True},  # the zone of its edge
    "urls": {"type": "list", "elements": "str", "required": True},  # the edge's URLs: CP, then AP
    "domain": {"type": "str", "required": True},  # empty to query no name server
    "name_servers": {"type": "list", "elements": "dict", "required": True},  # name, address and optionally port
}
COMMAND_SECONDS, HTTP_SECONDS, DNS_SECONDS, DNS_ATTEMPTS = 30, 5, 1, 3
VERIFICATION_STARTS_SECONDS, VERIFICATION_SECONDS = 5, 3600
TYPE_TXT, CLASS_IN, RCODE_MASK = 16, 1, 0xF


def output(*argv: str, seconds: float = COMMAND_SECONDS) -> str:
    try:
        return subprocess.run(
            argv, capture_output=True, text=True, stdin=subprocess.DEVNULL, timeout=seconds
        ).stdout.strip()
    except (OSError, subprocess.TimeoutExpired):
        return ""


def region(command: str) -> dict[str, Any]:
    try:
        return dict(json.loads(output("holdfast", "region", command)))
    except ValueError:
        return {}


def status_after_verification() -> dict[str, Any]:
    """The region's status, after any verification that is running or about to. Its node will soon vote again."""
    status, deadline = region("status"), time.monotonic() + VERIFICATION_STARTS_SECONDS
    while time.monotonic() < deadline and any(n.get("awaits_verification") for n in status.get("nodes", {}).values()):
        output("holdfast", "repair", "--all", "--check", seconds=VERIFICATION_SECONDS)  # waits while one is running
        status = region("status")
    return status


def switch(node: str) -> str:
    return output("docker", "exec", node, "redis-cli", "--raw", "hget", "holdfast:guard", "failover")


def serves(url: str, zone: str) -> bool:
    """An edge that only forwards to other zones does not count.

    No certificate check: a custom one may not cover the address.
    """
    try:
        with open_url(f"{url}/health", validate_certs=False, use_proxy=False, timeout=HTTP_SECONDS) as response:
            return str(json.load(response).get("zone")) == zone
    except (OSError, ValueError, http.client.HTTPException):
        return False


def answers(server: dict[str, Any], domain: str) -> bool:
    """Whether the server returns the record epoch.<domain>.

    Hosts have no DNS library, and the header is enough (RFC 1035, 4.1).
    """
    name = b"".join(bytes([len(label)]) + label for label in f"epoch.{domain.rstrip('.')}.".encode().split(b"."))
    query = os.urandom(2) + struct.pack("!5H", 0, 1, 0, 0, 0) + name + struct.pack("!2H", TYPE_TXT, CLASS_IN)
    family = socket.AF_INET6 if ":" in server["address"] else socket.AF_INET
    for _ in range(DNS_ATTEMPTS):
        with contextlib.suppress(OSError, struct.error), socket.socket(family, socket.SOCK_DGRAM) as connection:
            connection.settimeout(DNS_SECONDS)
            connection.connect((server["address"], server.get("port", 53)))
            connection.send(query)
            query_id, flags, _, records = struct.unpack_from("!2s3H", connection.recv(4096))
            return bool(query_id == query[:2] and not flags & RCODE_MASK and records)
    return False


def probe(
    nodes: list[str], zone: str, urls: list[str], domain: str, name_servers: list[dict[str, Any]]
) -> dict[str, Any]:
    with ThreadPoolExecutor() as pool:
        edges = {mode: pool.submit(serves, url, zone) for mode, url in zip(("cp", "ap"), urls, strict=False)}
        servers = {server["name"]: pool.submit(answers, server, domain) for server in name_servers if domain}
        switches = pool.map(switch, nodes)
        auto = pool.submit(region, "auto") if nodes or urls else None
        status = status_after_verification() if auto else {}
        return {
            "status": status if "nodes" in status else {},
            "auto": auto.result() if auto else {},
            "switches": list(switches),
            "modes": [mode for mode, ready in edges.items() if ready.result()],
            "name_servers": {name: answered.result() for name, answered in servers.items()},
        }


def main() -> None:
    module = AnsibleModule(argument_spec=ARGUMENT_SPEC, supports_check_mode=True)
    module.exit_json(changed=False, report=probe(**module.params))


if __name__ == "__main__":
    main()
