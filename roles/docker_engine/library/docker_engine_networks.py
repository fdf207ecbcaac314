#!/usr/bin/python
"""Finds which addresses the host would no longer reach, because Docker takes their networks for containers.

Read-only; Docker need not be installed. Existing networks are read from the routing table, and future ones are
predicted with the engine's own algorithm.
The engine avoids directly routed networks and the host's name servers, but not networks behind a gateway.

Returns:
    refused (list): Addresses that a future network would shadow, and needed ones that recreated networks would shadow
        again. Each has address, name and network (Docker's).
    already (list): Addresses that are already shadowed, in the same format.
"""

from __future__ import annotations

import ipaddress
import json
import os
import re
import socket
import subprocess
import threading
import time
from collections.abc import Iterable
from pathlib import Path
from typing import Any

from ansible.module_utils.basic import AnsibleModule

ARGUMENT_SPEC = {
    "settings": {"type": "dict", "required": True},  # settings that will be merged into daemon.json
    "networks": {"type": "int", "required": True},  # number of networks besides Docker's default bridge
    # Addresses, networks or names (networks), their origin (name), and whether Holdfast depends on them (needed).
    "reached": {"type": "list", "elements": "dict", "required": True},
}

Network = ipaddress.IPv4Network | ipaddress.IPv6Network
CONFIGURATION = Path("/etc/docker/daemon.json")
DOCKER_INTERFACE = re.compile(r"docker0|br-[0-9a-f]{12}")
#: Docker's default address pools, in allocation order.
POOLS: list[dict[str, Any]] = [
    *({"base": f"172.{number}.0.0/16", "size": 16} for number in range(17, 32)),
    {"base": "192.168.0.0/16", "size": 20},
]
NAMES_SEC = 5


class InvalidConfig(Exception):
    """daemon.json is unusable. The message gives the fix."""


def configured(path: Path) -> dict[str, Any]:
    """Parses daemon.json, which may be missing. Raises InvalidConfig."""
    try:
        found = json.loads(path.read_text() or "{}")
    except FileNotFoundError:
        return {}
    except ValueError as error:
        raise InvalidConfig(
            f"{path} is not valid JSON ({error}), so Docker will not start. Fix or remove the file."
        ) from None
    if not isinstance(found, dict):
        raise InvalidConfig(f"{path} is not a JSON object, so Docker will not start. Fix or remove the file.")
    return found


def routes() -> tuple[dict[str, Network], list[Network]]:
    """The directly routed networks: Docker's by interface, and all others."""
    listed = subprocess.run(["ip", "-json", "-4", "route", "show"], capture_output=True, text=True, check=True).stdout
    dockers, others = {}, []
    for route in json.loads(listed or "[]"):
        if "gateway" not in route and "dev" in route and (known := network(route["dst"])):
            if DOCKER_INTERFACE.fullmatch(route["dev"]):
                dockers[route["dev"]] = known
            else:
                others.append(known)
    return dockers, others


def name_servers(path: Path = Path("/etc/resolv.conf")) -> list[Network]:
    words = [line.split() for line in path.read_text().splitlines()] if path.exists() else []
    return [
        found
        for word in words
        if word[:1] == ["nameserver"] and len(word) > 1
        for found in [network(word[1].partition("%")[0])]
        if found
    ]


def chosen(settings: dict[str, Any], bridge: bool, others: int, avoided: Iterable[Network]) -> list[Network]:
    """Predicts the subnets that Docker allocates for its default bridge (if `bridge`) and for `others` more
    networks.
    """
    found = [ipaddress.ip_network(settings["bip"], strict=False)] if settings.get("bip") else []
    count, avoided = others + (bridge or bool(found)), [each for each in avoided if each.version == 4]
    for pool in settings.get("default-address-pools") or POOLS:
        base = ipaddress.ip_network(pool["base"], strict=False)
        for subnet in base.subnets(new_prefix=int(pool["size"])) if base.version == 4 else ():
            if len(found) >= count:
                return found
            if not any(subnet.overlaps(other) for other in [*avoided, *found]):
                found.append(subnet)
    return found


def network(text: str) -> Network | None:
    try:
        return ipaddress.ip_network(text, strict=False)
    except ValueError:
        return None


def resolved(names: Iterable[str]) -> dict[str, list[Network]]:
    """Resolves the names in parallel, omitting those that fail or take longer than NAMES_SEC."""
    found: dict[str, list[Network]] = {}

    def ask(name: str) -> None:
        try:
            answers = socket.getaddrinfo(name, None, type=socket.SOCK_STREAM)
            found[name] = [ipaddress.ip_network(str(answer[4][0]).partition("%")[0]) for answer in answers]
        except OSError:
            return

    threads = [threading.Thread(target=ask, args=[name], daemon=True) for name in set(names)]
    for thread in threads:
        thread.start()
    end = time.monotonic() + NAMES_SEC
    for thread in threads:
        thread.join(max(0.0, end - time.monotonic()))
    return dict(found)


def ssh_client() -> list[str]:
    """The client address of this SSH connection.

    Read from the ancestor processes, because sudo drops SSH_CONNECTION.
    """
    process = os.getpid()
    while process > 1:
        try:
            environment = Path(f"/proc/{process}/environ").read_bytes().split(b"\0")
            process = int(Path(f"/proc/{process}/stat").read_text().rpartition(")")[2].split()[1])
        except OSError:
            break
        for entry in environment:
            if entry.startswith(b"SSH_CONNECTION="):
                return [entry.partition(b"=")[2].split()[0].decode()]
    return []


def shadowed(reached: list[dict[str, Any]], taken: Iterable[Network]) -> list[dict[str, Any]]:
    """The entries that lie inside a `taken` network.

    A wider one, such as 172.16.0.0/12, is ignored: its hosts may be anywhere.
    """
    given = [(entry, str(text)) for entry in reached for text in entry["networks"] if text]
    names = resolved(text for _, text in given if network(text) is None)
    found = []
    for entry, text in given:
        for address in [known] if (known := network(text)) else names.get(text, []):
            for dockers in taken:
                if address.version == dockers.version and address.subnet_of(dockers):  # type: ignore[arg-type]
                    found.append(
                        {
                            "address": text,
                            "name": entry["name"],
                            "network": str(dockers),
                            "needed": bool(entry.get("needed")),
                        }
                    )
    return [one for index, one in enumerate(found) if one not in found[:index]]


def look(
    settings: dict[str, Any],
    others: int,
    reached: list[dict[str, Any]],
    existing: dict[str, Network],
    avoided: list[Network],
) -> dict[str, list[dict[str, Any]]]:
    """Finds the addresses that Docker's networks would make unreachable, or already do: the module's results `refused`
    and `already`.

    ``existing`` has Docker's current networks by interface.
    """
    missing = max(0, others - len(existing.keys() - {"docker0"}))
    future = shadowed(reached, chosen(settings, "docker0" not in existing, missing, [*avoided, *existing.values()]))
    already = shadowed(reached, existing.values())
    lost = {one["address"] for one in already if one["needed"]}
    recurring = [one for one in shadowed(reached, chosen(settings, True, others, avoided)) if one["address"] in lost]
    return {"refused": [one for one in future if one not in already + recurring] + recurring, "already": already}


def main() -> None:
    module = AnsibleModule(argument_spec=ARGUMENT_SPEC, supports_check_mode=True)
    given = module.params
    reached = [*given["reached"], {"name": "this SSH connection", "networks": ssh_client()}]
    try:
        settings = configured(CONFIGURATION) | given["settings"]
        existing, direct = routes()
        found = look(settings, given["networks"], reached, existing, direct + name_servers())
    except (InvalidConfig, ValueError, KeyError, TypeError) as error:
        module.fail_json(msg=str(error))
        return
    module.exit_json(changed=False, **found)


if __name__ == "__main__":
    main()
