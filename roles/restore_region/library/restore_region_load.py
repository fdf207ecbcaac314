#!/usr/bin/python
"""Loads each staged data directory into a temporary Redis, the container restored_<node>, within the memory that the
host can spare.

A backup that is known to be too large is not loaded. What its later writes add is unknown until they are replayed, so
each container also has a hard limit. Together the limits stay below the available memory: the kernel kills a temporary
Redis before the host runs short. Fails if the data is damaged, or too large even to replace the nodes' data. The caller
removes the containers in every case.

Returns:
    shortage (str): Why the data does not fit beside the running nodes. Empty if all of it is loaded.
"""

from __future__ import annotations

import re
import subprocess
import time
from pathlib import Path
from typing import NamedTuple

from ansible.module_utils.basic import AnsibleModule

ARGUMENT_SPEC = {
    "names": {"type": "list", "elements": "str", "required": True},  # the nodes
    "staging": {"type": "path", "required": True},  # holds a data directory for each node, and gets the sockets
    "docker_options": {"type": "list", "elements": "str", "required": True},  # for docker run
    "redis_options": {"type": "list", "elements": "str", "required": True},  # for redis-server
    "timeout_seconds": {"type": "int", "required": True},  # how long to wait for each node's data
    "meminfo": {"type": "path", "required": True},  # the kernel's memory statistics
}
MIB = 1024 * 1024
#: Left to the serving containers: this share of the available memory, and at least this many bytes.
RESERVE_SHARE, RESERVE_BYTES = 0.1, 128 * MIB
EMPTY_REDIS_BYTES = 16 * MIB
#: The exit code of a container after SIGKILL. Docker's flag OOMKilled misses some of the kernel's kills.
KILLED = "137"
#: RDB's markers for an integer, and its width in bytes. A larger number is stored as a length and digits.
RDB_INTEGERS = {0xC0: 1, 0xC1: 2, 0xC2: 4}


class Failed(Exception):
    """The restore cannot go on. The message has the cause and the fix."""


class Node(NamedTuple):
    """Sizes are in bytes.

    ``limit`` is that of the node's container, or 0. ``needed`` is the least that its backup takes.
    """

    name: str
    image: str
    limit: int
    used: int
    needed: int


def docker(*arguments: str, check: bool = True) -> str:
    done = subprocess.run(["docker", *arguments], capture_output=True, text=True, timeout=120)
    if check and done.returncode:
        raise Failed(f"docker {arguments[0]} failed: {done.stderr.strip()}")
    return done.stdout.strip()


def number(text: str, field: str) -> int:
    found = re.search(rf"^{field}:\s*(\d+)", text, re.MULTILINE)
    return int(found[1]) if found else 0


def recorded_memory(directory: Path) -> int:
    """The node's memory usage when it wrote the base file, or 0 if unknown.

    The file's size is no guide, because it is compressed.
    """
    for base in directory.glob("appendonlydir/*.base.rdb"):
        with base.open("rb") as file:
            value = file.read(512).partition(b"\xfa\x08used-mem")[2]
        if value and value[0] in RDB_INTEGERS:
            return int.from_bytes(value[1 : 1 + RDB_INTEGERS[value[0]]], "little")
        if value and (digits := value[1 : 1 + value[0]]).isdigit():
            return int(digits)
    return 0


def inspect(name: str, staging: str) -> Node:
    image, limit = docker("inspect", "--format", "{{.Image}} {{.HostConfig.Memory}}", name).split()
    # empty for a stopped node
    info = docker("exec", name, "redis-cli", "--raw", "info", "memory", "replication", check=False)
    data = recorded_memory(Path(staging, name)) - number(info, "repl_backlog_size")  # a temporary Redis has no backlog
    used = max(number(info, "used_memory"), number(info, "used_memory_rss"))
    return Node(name, image, int(limit), used, max(data, EMPTY_REDIS_BYTES))


def check_restorable(nodes: list[Node], available: int) -> None:
    """Raises Failed if the backups would not fit even in place of the nodes' current data."""
    for node in nodes:
        if 0 < node.limit <= node.needed:
            raise Failed(
                f"The backup of {node.name} needs more than the node's memory limit of {node.limit // MIB} MiB. Raise "
                "redis_node_maxmemory_bytes, run `holdfast-deploy zones -i INVENTORY`, then run the same command again."
            )
    needed, room = sum(node.needed for node in nodes), available + sum(node.used for node in nodes)
    if needed > room:
        raise Failed(
            f"The backup needs at least {needed // MIB} MiB of memory, but the host has {room // MIB} MiB, "
            "including what its nodes use now. "
            "Add memory or choose a time with less data, then run the command again."
        )


def await_load(name: str, staging: str, seconds: int) -> bool:
    """Waits until the temporary Redis answers.

    Returns False if it was killed, and raises Failed if it gave up or is too slow.
    """
    container, socket, deadline = f"restored_{name}", Path(staging, f"{name}.sock"), time.monotonic() + seconds
    while docker("exec", container, "redis-cli", "-s", str(socket), "ping", check=False) != "PONG":
        state, _, code = docker("inspect", "--format", "{{.State.Status}} {{.State.ExitCode}}", container).partition(
            " "
        )
        if code == KILLED:
            socket.unlink(missing_ok=True)
            return False
        if state != "running":
            raise Failed(
                f"Redis cannot load the backup of {name}: {docker('logs', '--tail=3', container)}. "
                "Choose an earlier time."
            )
        if time.monotonic() > deadline:
            raise Failed(
                f"Redis did not load the backup of {name} within {seconds} s. "
                "Raise restore_region_load_timeout_seconds."
            )
        time.sleep(0.5)
    return True


def load(
    names: list[str],
    staging: str,
    docker_options: list[str],
    redis_options: list[str],
    timeout_seconds: int,
    meminfo: str,
) -> str:
    """Returns the shortage, if any. Raises Failed."""
    nodes = [inspect(name, staging) for name in names]
    available = number(Path(meminfo).read_text(), "MemAvailable") * 1024
    check_restorable(nodes, available)
    spare = max(available - max(int(available * RESERVE_SHARE), RESERVE_BYTES), 0)
    needed = sum(node.needed for node in nodes)
    if needed > spare:
        return (
            f"the backup of {', '.join(names)} needs at least {needed // MIB} MiB of memory, "
            f"and the host can spare {spare // MIB} MiB"
        )
    limits = {node: min(node.needed + (spare - needed) // len(nodes), node.limit or spare) for node in nodes}
    for node, limit in limits.items():
        container = [f"--name=restored_{node.name}", f"--memory={limit}b", f"--memory-swap={limit}b", *docker_options]
        files = ["--dir", f"{staging}/{node.name}", "--unixsocket", f"{staging}/{node.name}.sock"]
        docker("run", "--detach", *container, node.image, *files, *redis_options)
    killed = [
        node._replace(needed=limit)
        for node, limit in limits.items()
        if not await_load(node.name, staging, timeout_seconds)
    ]
    check_restorable(killed, available)
    return "; ".join(
        f"the backup of {node.name} outgrew the {node.needed // MIB} MiB of memory that the host can spare"
        for node in killed
    )


def main() -> None:
    module = AnsibleModule(argument_spec=ARGUMENT_SPEC)
    try:
        module.exit_json(changed=True, shortage=load(**module.params))
    except (Failed, OSError, subprocess.TimeoutExpired) as error:
        module.fail_json(msg=str(error))


if __name__ == "__main__":
    main()
