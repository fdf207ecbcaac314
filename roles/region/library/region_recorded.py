#!/usr/bin/python
"""Reads the deployed region and quorum membership from a host's nodes and app settings.

The nodes' guards are authoritative. The app settings cover older releases, whose guards lack the membership.
Changes nothing, and finds nothing on a host where nothing was deployed yet.

Returns:
    region (str): The region that the service was started for; empty where there is none.
    nodes (list): The region's nodes that it was started with.
    peers (list): Those of the other region.
    changing (bool): Whether a change of zones was begun and not ended.
    guards (dict): What each of the region's nodes that run here has in its guard.
"""

from __future__ import annotations

import json
import re
import subprocess
from concurrent.futures import ThreadPoolExecutor
from pathlib import Path

from ansible.module_utils.basic import AnsibleModule

ARGUMENT_SPEC = {
    # the service's Compose file; asked where its container is gone
    "compose_file": {"type": "path", "default": "/opt/holdfast/app.yaml"},
}

#: The marker of an unfinished zone change, written by role membership.
CHANGING = Path("/etc/holdfast/changing.json")
FIELDS = ("state", "region", "region_epoch", "membership_epoch", "nodes")
READ_GUARD = """
local g = redis.call('HMGET', KEYS[1], 'state', 'region', 'region_epoch', 'membership_epoch', 'nodes', 'confirmed')
for i = 1, 6 do if not g[i] then g[i] = '' end end
g[6] = tostring(g[6] == string.match(redis.call('INFO', 'server'), 'run_id:(%x+)'))
return table.concat(g, ' ')
"""


def said(*command: str) -> str:
    """The command's stdout, or '' if it fails, times out or is not installed."""
    try:
        done = subprocess.run(command, capture_output=True, text=True, timeout=10)
    except (OSError, subprocess.TimeoutExpired):
        return ""
    return done.stdout if done.returncode == 0 else ""


def guard(node: str) -> dict[str, object]:
    """The node's guard, or {} if it has none or is unreachable."""
    fields = (
        said(
            "docker",
            "exec",
            node,
            "timeout",
            "3",
            "redis-cli",
            "-e",
            "--raw",
            "eval",
            READ_GUARD,
            "1",
            "holdfast:guard",
        )
        .strip("\n")
        .split(" ")
    )
    if len(fields) != len(FIELDS) + 1 or not fields[0]:
        return {}
    values: dict[str, object] = dict(zip(FIELDS, fields, strict=False))
    return values | {
        "region_epoch": int(fields[2] or 0),
        "membership_epoch": int(fields[3] or 0),
        "nodes": sorted(filter(None, fields[4].split(","))),
        "confirmed": fields[5] == "true",
    }


def settings(compose_file: str) -> dict[str, str]:
    """The app container's environment, or the Compose file's settings if the container does not exist."""
    container = said("docker", "container", "inspect", "--format", "{{json .Config.Env}}", "app_cp_1")
    if container:
        return dict(item.partition("=")[::2] for item in json.loads(container))
    try:
        return dict(re.findall(r"^  ([A-Z_]+): (.*)$", Path(compose_file).read_text(), re.M))
    except OSError:
        return {}


def names(listed: str) -> list[str]:
    return sorted(part.partition("=")[0].strip() for part in listed.split(",") if "=" in part)


def main() -> None:
    module = AnsibleModule(argument_spec=ARGUMENT_SPEC, supports_check_mode=True)
    values = settings(module.params["compose_file"])
    nodes, peers = names(values.get("NODES", "")), names(values.get("PEER_NODES", ""))
    containers = said("docker", "ps", "--format", "{{.Names}}").split() if nodes else []
    running = [node for node in nodes if node in containers]
    with ThreadPoolExecutor(max_workers=8) as pool:
        guards = dict(zip(running, pool.map(guard, running), strict=True))
    module.exit_json(
        changed=False,
        region=values.get("REGION", ""),
        nodes=nodes,
        peers=peers,
        guards=guards,
        changing=CHANGING.exists(),
    )


if __name__ == "__main__":
    main()
