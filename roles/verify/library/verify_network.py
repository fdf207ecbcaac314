#!/usr/bin/python
"""The checklist's remote checks, run from another host: open TCP ports, TLS settings and authentication.

Read-only. Scans every TCP port once, and retries declared ports before reporting them closed.

Returns:
    items (list): Dictionaries with section, item, passed and evidence.
"""

from __future__ import annotations

import base64
import contextlib
import errno
import http.client
import ipaddress
import json
import resource
import select
import socket
import ssl
import time
import warnings
from typing import Any

from ansible.module_utils.basic import AnsibleModule

ARGUMENT_SPEC = {
    "address": {"type": "str", "required": True},  # the host to check
    # this host's address as the other one sees it, if there is NAT between them
    "source": {"type": "str", "default": ""},
    "openings": {"type": "list", "elements": "dict", "required": True},  # its firewall's openings: name, ports, from
    "admin_networks": {"type": "list", "elements": "str", "required": True},  # networks that may connect over SSH
    "ssh_port": {"type": "int", "required": True},
    "edge_ports": {"type": "list", "elements": "int", "required": True},  # ports of its edge; empty where it has none
    "registry_port": {"type": "int", "required": True},  # port of its image registry; 0 where it has none
    "server_name": {"type": "str", "required": True},  # name in the edge's certificate
    "ca_file": {"type": "str", "required": True},  # path of the CA certificate on the scanning host
}

ANSWER_SEC = 0.6
SCAN_BATCH = 6000


def is_open(address: str, port: int, seconds: float) -> bool:
    with contextlib.suppress(OSError):
        socket.create_connection((address, port), timeout=seconds).close()
        return True
    return False


def scan(address: str, ports: list[int]) -> set[int]:
    """Those of ``ports`` that answer within ANSWER_SEC."""
    found = set()
    for start in range(0, len(ports), SCAN_BATCH):
        poller, waiting = select.epoll(), {}
        for port in ports[start : start + SCAN_BATCH]:
            sock = socket.socket(socket.AF_INET, socket.SOCK_STREAM)
            sock.setblocking(False)
            if sock.connect_ex((address, port)) in (0, errno.EINPROGRESS):
                waiting[sock.fileno()] = (sock, port)
                poller.register(sock.fileno(), select.EPOLLOUT)
            else:
                sock.close()
        end = time.monotonic() + ANSWER_SEC
        while waiting and (left := end - time.monotonic()) > 0:
            for number, _event in poller.poll(left):
                sock, port = waiting.pop(number)
                poller.unregister(number)
                if sock.getsockopt(socket.SOL_SOCKET, socket.SO_ERROR) == 0:
                    found.add(port)
                sock.close()
        for sock, _port in waiting.values():
            sock.close()
        poller.close()
    return found


def own_address(towards: str) -> str:
    with socket.socket(socket.AF_INET, socket.SOCK_DGRAM) as probe:
        probe.connect((towards, 9))
        return str(probe.getsockname()[0])


def admits(sources: list[str], address: str) -> bool:
    """Whether an opening's ``from`` covers ``address``. `any` and `containers` are keywords of role firewall."""
    return any(
        source == "any"
        or (source != "containers" and ipaddress.ip_address(address) in ipaddress.ip_network(source, strict=False))
        for source in sources
    )


def listed(ports: list[int]) -> str:
    return ", ".join(map(str, ports)) or "none"


def exposure(given: dict[str, Any]) -> tuple[bool, str]:
    own, address = given.get("source") or own_address(given["address"]), given["address"]
    openings = [opening for opening in given["openings"] if opening.get("protocol", "tcp") == "tcp"]
    declared = {int(port) for opening in openings if admits(opening["from"], own) for port in opening["ports"]}
    if admits(given["admin_networks"], own):
        declared.add(given["ssh_port"])
    limit = resource.getrlimit(resource.RLIMIT_NOFILE)[1]
    resource.setrlimit(resource.RLIMIT_NOFILE, (limit if limit < 0 else min(limit, SCAN_BATCH + 256), limit))
    found = scan(address, list(range(1, 65536)))
    closed = [port for port in sorted(declared - found) if not is_open(address, port, 3.0)]
    surplus = sorted(found - declared)
    evidence = f"from {own}: all 65535 ports scanned; open as declared: {listed(sorted(declared))}"
    if surplus or closed:
        evidence = f"from {own}: open but not declared: {listed(surplus)}; declared but closed: {listed(closed)}"
    return not surplus and not closed, evidence


def handshake(address: str, port: int, context: ssl.SSLContext, name: str) -> str:
    with (
        socket.create_connection((address, port), timeout=5) as plain,
        context.wrap_socket(plain, server_hostname=name) as secured,
    ):
        return str(secured.version())


def old_client(**settings: Any) -> ssl.SSLContext:
    """A TLS client with obsolete settings, which our servers must reject."""
    context = ssl.SSLContext(ssl.PROTOCOL_TLS_CLIENT)
    context.check_hostname, context.verify_mode = False, ssl.CERT_NONE
    with warnings.catch_warnings():
        warnings.simplefilter("ignore")
        context.minimum_version = settings.get("lowest", ssl.TLSVersion.TLSv1_2)
        context.maximum_version = settings.get("highest", ssl.TLSVersion.TLSv1_2)
    context.set_ciphers(settings.get("ciphers", "ALL:@SECLEVEL=0"))
    return context


def tls(given: dict[str, Any], ports: list[int]) -> tuple[bool, str]:
    good = ssl.create_default_context(cafile=given["ca_file"])
    bad = {
        "TLS 1.0": old_client(lowest=ssl.TLSVersion.TLSv1, highest=ssl.TLSVersion.TLSv1),
        "TLS 1.1": old_client(lowest=ssl.TLSVersion.TLSv1_1, highest=ssl.TLSVersion.TLSv1_1),
        "CBC ciphers": old_client(ciphers="AES128-SHA:AES256-SHA:ECDHE-ECDSA-AES128-SHA:@SECLEVEL=0"),
    }
    accepted = []
    for port in ports:
        version = handshake(given["address"], port, good, given["server_name"])
        for name, context in bad.items():
            with contextlib.suppress(OSError):
                handshake(given["address"], port, context, given["server_name"])
                accepted.append(f"{port} accepts {name}")
    return not accepted, "; ".join(accepted) or f"{version}, verified; rejects {', '.join(bad)}"


def edge_tls(given: dict[str, Any]) -> tuple[bool, str]:
    return tls(given, given["edge_ports"])


def registry_tls(given: dict[str, Any]) -> tuple[bool, str]:
    return tls(given, [given["registry_port"]])


def registry_password(given: dict[str, Any]) -> tuple[bool, str]:
    made_up = {"Authorization": "Basic " + base64.b64encode(b"holdfast:0123456789abcdef").decode()}
    statuses = {
        kind: get_status(given, given["registry_port"], "/v2/_catalog", headers)
        for kind, headers in {"without a password": {}, "with a wrong password": made_up}.items()
    }
    return set(statuses.values()) == {401}, ", ".join(f"{what}: {status}" for what, status in statuses.items())


def get(given: dict[str, Any], port: int, path: str, headers: dict[str, str]) -> tuple[int, bytes]:
    context = ssl.create_default_context(cafile=given["ca_file"])
    connection = http.client.HTTPSConnection(given["server_name"], port, timeout=5, context=context)
    connection.sock = context.wrap_socket(
        socket.create_connection((given["address"], port), timeout=5), server_hostname=given["server_name"]
    )
    try:
        connection.request("GET", path, headers=headers)
        response = connection.getresponse()
        return response.status, response.read()
    finally:
        connection.close()


def get_status(given: dict[str, Any], port: int, path: str, headers: dict[str, str]) -> int:
    return get(given, port, path, headers)[0]


def edge_tokens(given: dict[str, Any]) -> tuple[bool, str]:
    statuses = {
        f"{port} {kind}": get_status(given, port, "/read/verify", headers)
        for port in given["edge_ports"]
        for kind, headers in {
            "without a token": {},
            "with an invalid token": {"Authorization": "Bearer 0123456789abcdef0123456789abcdef"},
        }.items()
    }
    return set(statuses.values()) == {401}, ", ".join(f"{what}: {status}" for what, status in statuses.items())


def edge_health(given: dict[str, Any]) -> tuple[bool, str]:
    """Passes if all of the edge's ports report ready, or all report standby."""
    responses = {port: get(given, port, "/health", {}) for port in given["edge_ports"]}
    states = {
        port: "ready" if status == 200 else str(json.loads(body).get("reason", status))
        for port, (status, body) in responses.items()
    }
    return set(states.values()) in ({"ready"}, {"standby"}), ", ".join(
        f"{port} {state}" for port, state in states.items()
    )


def main() -> None:
    module = AnsibleModule(argument_spec=ARGUMENT_SPEC, supports_check_mode=True)
    checks = [("Security", "Open ports are the declared ones", exposure)]
    if module.params["edge_ports"]:
        checks += [
            ("Security", "The edge speaks TLS 1.2 or newer, strong ciphers only", edge_tls),
            ("Security", "The edge refuses who has no token", edge_tokens),
            ("High availability", "The zone's edge is ready on both faces", edge_health),
        ]
    if module.params["registry_port"]:
        checks += [
            ("Security", "The registry speaks TLS 1.2 or newer, strong ciphers only", registry_tls),
            ("Security", "The registry refuses who has no password", registry_password),
        ]
    items = []
    for section, item, check in checks:
        try:
            passed, evidence = check(module.params)
        except (OSError, ValueError, http.client.HTTPException) as error:
            passed, evidence = False, f"could not be checked: {error}"
        items.append({"section": section, "item": item, "passed": passed, "evidence": evidence})
    module.exit_json(changed=False, items=items)


if __name__ == "__main__":
    main()
