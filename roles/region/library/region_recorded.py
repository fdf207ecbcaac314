#!/usr/bin/python
"""What a host's nodes and its service say of the regions: whose they are, and of which nodes majorities were counted so far."""

from __future__ import annotations

import json
import re
import subprocess
from concurrent.futures import ThreadPoolExecutor
from pathlib import Path

from ansible.module_utils.basic import AnsibleModule

DOCUMENTATION = """
module: region_recorded
short_description: Reads what a host's running nodes and its service know of the regions
description:
  - The nodes say it themselves, in their guards. What the service was started with says it where they do not, as nodes of an older release.
  - Changes nothing, and finds nothing on a host where nothing was deployed yet.
options:
  compose_file: {type: path, default: /opt/holdfast/app.yaml, description: The service's Compose file; asked where its container is gone.}
author: Holdfast
"""
EXAMPLES = """
- region_recorded:
"""
RETURN = """
region: {type: str, returned: success, description: "The region that the service was started for; empty where there is none."}
nodes: {type: list, returned: success, description: The region's nodes that it was started with.}
peers: {type: list, returned: success, description: Those of the other region.}
changing: {type: bool, returned: success, description: Whether a change of zones was begun and not ended.}
guards: {type: dict, returned: success, description: What each of the region's nodes that run here has in its guard.}
"""

#: Role membership writes it.
CHANGING = Path("/etc/holdfast/changing.json")
FIELDS = ("state", "region", "region_epoch", "membership_epoch", "nodes")
LOOK = """
local g = redis.call('HMGET', KEYS[1], 'state', 'region', 'region_epoch', 'membership_epoch', 'nodes', 'confirmed')
for i = 1, 6 do if not g[i] then g[i] = '' end end
g[6] = tostring(g[6] == string.match(redis.call('INFO', 'server'), 'run_id:(%x+)'))
return table.concat(g, ' ')
"""


def said(*command: str) -> str:
    """What a command prints; '' where it fails, does not end, or is not there."""
    try:
        done = subprocess.run(command, capture_output=True, text=True, timeout=10)
    except (OSError, subprocess.TimeoutExpired):
        return ""
    return done.stdout if done.returncode == 0 else ""


def guard(node: str) -> dict[str, object]:
    """Empty if it has none or does not say."""
    fields = (
        said("docker", "exec", node, "timeout", "3", "redis-cli", "-e", "--raw", "eval", LOOK, "1", "holdfast:guard").strip("\n").split(" ")
    )
    if len(fields) != len(FIELDS) + 1 or not fields[0]:
        return {}
    held: dict[str, object] = dict(zip(FIELDS, fields, strict=False))
    return held | {
        "region_epoch": int(fields[2] or 0),
        "membership_epoch": int(fields[3] or 0),
        "nodes": sorted(filter(None, fields[4].split(","))),
        "confirmed": fields[5] == "true",
    }


def settings(compose_file: str) -> dict[str, str]:
    """With what the service was started; what it would be started with, where its container is gone."""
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
    module = AnsibleModule(argument_spec={"compose_file": {"type": "path", "default": "/opt/holdfast/app.yaml"}}, supports_check_mode=True)
    held = settings(module.params["compose_file"])
    nodes, peers = names(held.get("NODES", "")), names(held.get("PEER_NODES", ""))
    containers = said("docker", "ps", "--format", "{{.Names}}").split() if nodes else []
    running = [node for node in nodes if node in containers]
    with ThreadPoolExecutor(max_workers=8) as pool:
        guards = dict(zip(running, pool.map(guard, running), strict=True))
    module.exit_json(changed=False, region=held.get("REGION", ""), nodes=nodes, peers=peers, guards=guards, changing=CHANGING.exists())


if __name__ == "__main__":
    main()
