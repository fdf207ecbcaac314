#!/usr/bin/python
"""Checks a zone's edge, instances and nodes, each directly and over a new connection. Read-only; never fails.

A request through the edge would prove little: the edge routes around an instance, and a quorum does without a node.

Returns:
    passed (list): The checks that passed, such as "db_g1 can store writes".
    failing (list): The others.
    regressions (list): The expected checks that failed. One that no longer exists, as for a removed instance, is not
        among them.
    edge (dict): By mode, "ready" or why the edge does not serve it from this zone. Empty without containers.
    unverified (bool): Whether an earlier run changed the zone, and did not see it pass.
"""

from __future__ import annotations

import http.client
import json
import re
import socket
import ssl
import time
from concurrent.futures import ThreadPoolExecutor
from typing import Any, NamedTuple

from ansible.module_utils.basic import AnsibleModule
from ansible.module_utils.holdfast_host import redis_info
from ansible.module_utils.holdfast_zone import STEPS, zone_containers

ARGUMENT_SPEC = {
    "zone": {"type": "dict", "required": True},  # as in safeguards_zone
    "server_name": {"type": "str", "required": True},  # the name under which the other edges verify this one
    "expected": {"type": "list", "elements": "str", "default": []},  # the checks to wait for
    "serving": {"type": "bool", "default": False},  # also wait until the edge serves, or is closed on purpose
    "seconds": {"type": "int", "default": 0},  # how long to wait
}
CA_FILE = "/etc/holdfast/tls/edge/ca.pem"
TIMEOUT_SECONDS = 3
#: How often in a row the expected checks must pass. A container that keeps crashing passes now and then.
ROUNDS = 3
READY = "ready"
#: The states of an edge or instance that works. A standby refuses clients on purpose.
WORKING = (READY, "standby")
Checks = dict[str, bool]


class Results(NamedTuple):
    checks: Checks
    edge: dict[str, str]


def readiness(address: str, port: int, zone: str = "", server_name: str = "") -> str:
    """READY, or the reason from /health, or why there was no answer. With `server_name`, over TLS.

    With `zone`, only that zone's answer counts, because an edge falls back to the other zones.
    """
    connection = http.client.HTTPConnection(address, port)
    try:
        connection.sock = socket.create_connection((address, port), TIMEOUT_SECONDS)
        if server_name:
            context = ssl.SSLContext(ssl.PROTOCOL_TLS_CLIENT)
            context.load_verify_locations(CA_FILE)
            connection.sock = context.wrap_socket(connection.sock, server_hostname=server_name)
        connection.request("GET", "/health")
        response = connection.getresponse()
        body = json.load(response)
    except (OSError, ValueError, http.client.HTTPException) as error:
        return f"no answer ({error})"
    finally:
        connection.close()
    if zone and str(body.get("zone")) != zone:
        return "none of its own instances is ready"
    return READY if response.status == 200 else str(body.get("reason"))


def check_instance(name: str, container: dict[str, Any]) -> Checks:
    addresses = [network["IPAddress"] for network in container["NetworkSettings"]["Networks"].values()]
    return {f"{name} is ready": any(readiness(address, 8000) in WORKING for address in addresses if address)}


def check_node(name: str, address: str, port: int) -> Checks:
    """Connects from a container to the published port, as the zone's instances do."""
    info = redis_info(name, "-h", address, "-p", str(port))
    if "used_memory" not in info:
        return {f"{name} accepts connections": False}
    has_room = int(info["used_memory"]) - int(info["mem_not_counted_for_evict"]) < int(info["maxmemory"])
    checks = {
        f"{name} accepts connections": True,
        f"{name} can store writes": has_room and info["aof_last_write_status"] == "ok",
    }
    if info["role"] == "slave":
        # A restarted replica copies all data again, which can take much longer than a rollout should wait.
        checks[f"{name} replicates"] = info["master_link_status"] == "up" or info["master_sync_in_progress"] == "1"
    return checks


def check_zone(zone: dict[str, Any], server_name: str) -> Results:
    if not zone or not (containers := zone_containers()):
        return Results({}, {})
    with ThreadPoolExecutor(16) as pool:
        pending = [pool.submit(check_node, node["name"], node["address"], node["port"]) for node in zone["nodes"]]
        for name in filter(re.compile(r"app_(cp|ap)_\d+").fullmatch, containers):
            pending.append(pool.submit(check_instance, name, containers[name]))
        answers = [
            pool.submit(readiness, zone["edge_address"], port, zone["name"], server_name) for port in zone["edge_ports"]
        ]
    edge = {mode: answer.result() for mode, answer in zip(("CP", "AP"), answers, strict=True)}
    checks = {name: passed for future in pending for name, passed in future.result().items()}
    return Results(checks | {f"the edge serves {mode}": state in WORKING for mode, state in edge.items()}, edge)


def wait_for(
    zone: dict[str, Any], server_name: str, expected: list[str], serving: bool, seconds: int
) -> tuple[Results, list[str]]:
    """Returns the last results, and the regressions among them."""
    deadline, streak = time.monotonic() + seconds, 0
    while True:
        checks, edge = results = check_zone(zone, server_name)
        regressions = [name for name in expected if not checks or checks.get(name) is False]
        waiting = bool(regressions) or (serving and not set(edge.values()) <= {*WORKING, "fenced"})
        streak = 0 if waiting else streak + 1
        if streak >= (ROUNDS if expected else 1) or (waiting and time.monotonic() > deadline):
            return results, regressions
        time.sleep(0.5)


def main() -> None:
    module = AnsibleModule(argument_spec=ARGUMENT_SPEC, supports_check_mode=True)
    (checks, edge), regressions = wait_for(**module.params)
    module.exit_json(
        changed=False,
        passed=sorted(name for name in checks if checks[name]),
        failing=sorted(name for name in checks if not checks[name]),
        regressions=regressions,
        edge=edge,
        unverified=any(STEPS.glob("*.json")),
    )


if __name__ == "__main__":
    main()
