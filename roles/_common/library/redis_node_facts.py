#!/usr/bin/python
"""Reads the state of a host's Redis nodes. The decisions that follow from it are in holdfast_ops.redis_nodes.

Read-only. Also works before Docker is installed. A node that hangs fails the task, because it may still be serving.

Returns:
    nodes (list): One entry per name, in the same order. A value that could not be read is null.
        name (str): The node.
        running (bool): Whether Redis replied, even with an error such as LOADING or NOAUTH.
        role (str): The live replication role: primary or replica.
        recorded_role (str): The role for the next start. Null if the node has never run on this host.
        primary (str): A replica's primary, as ADDRESS:PORT.
        state (str): The guard's state. Empty if the node has no guard.
        region (str): The guard's region.
        region_epoch (int): The guard's region epoch.
        maxmemory (int): In bytes.
        used_memory (int): In bytes.
        error (str): Why the guard could not be read. Empty otherwise.
"""

from __future__ import annotations

import subprocess
from concurrent.futures import ThreadPoolExecutor
from pathlib import Path
from typing import Any

from ansible.module_utils.basic import AnsibleModule

ARGUMENT_SPEC = {
    "names": {"type": "list", "elements": "str", "required": True},  # the nodes
    "require_running": {"type": "bool", "default": False},  # fail if a node is stopped or missing
    # the parent of the nodes' configuration directories
    "directory": {"type": "path", "default": "/etc/holdfast/redis"},
}
TIMEOUT_SECONDS = 60


def redis_cli(name: str, *command: str) -> tuple[bool, str]:
    """Returns whether Redis replied, and the reply or the reason.

    Without -e, redis-cli exits with 0 after an error reply.
    """
    argv = ["docker", "exec", name, "redis-cli", "--raw", *command]
    try:
        done = subprocess.run(argv, capture_output=True, text=True, timeout=TIMEOUT_SECONDS)
    except FileNotFoundError:
        return False, "Docker is not installed"
    if done.returncode not in (0, 1):
        raise OSError(f"docker exec {name} exited with {done.returncode}: {(done.stdout + done.stderr).strip()}")
    return (True, done.stdout) if done.returncode == 0 else (False, done.stderr)


def number(text: str | None) -> int | None:
    return int(text) if text and text.isdecimal() else None


def node_facts(name: str, directory: str) -> dict[str, Any]:
    running, reply = redis_cli(name, "hmget", "holdfast:guard", "region_epoch", "region", "state")
    readable = running and len(reply.splitlines()) == 3
    epoch, region, state = reply.splitlines() if readable else (None, None, None)
    lines = redis_cli(name, "info", "replication", "memory")[1].splitlines() if running else []
    info = dict(line.split(":", 1) for line in lines if ":" in line)
    record = Path(directory, name, "role")
    return {
        "name": name,
        "running": running,
        "role": {"master": "primary", "slave": "replica"}.get(info.get("role", "")),
        "recorded_role": record.read_text(errors="replace").strip() if record.exists() else None,
        "primary": f"{info['master_host']}:{info['master_port']}" if "master_host" in info else None,
        "state": state,
        "region": region,
        "region_epoch": number(epoch),
        "maxmemory": number(info.get("maxmemory")),
        "used_memory": number(info.get("used_memory")),
        "error": "" if readable else reply.strip(),
    }


def main() -> None:
    module = AnsibleModule(argument_spec=ARGUMENT_SPEC, supports_check_mode=True)
    try:
        with ThreadPoolExecutor() as pool:
            nodes = list(pool.map(lambda name: node_facts(name, module.params["directory"]), module.params["names"]))
    except (OSError, subprocess.TimeoutExpired) as error:
        module.fail_json(
            msg=f"Cannot read the nodes' state: {error}. Check `docker ps` and the node's `docker logs` on this host."
        )
    for node in nodes:
        if module.params["require_running"] and not node["running"]:
            module.fail_json(
                msg=f"{node['name']} is not running: {node['error']}. See `docker logs {node['name']}` on this host."
            )
    module.exit_json(changed=False, nodes=nodes)


if __name__ == "__main__":
    main()
