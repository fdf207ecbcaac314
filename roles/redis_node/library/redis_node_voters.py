#!/usr/bin/python
"""Reads the guards of a region's nodes, in parallel, from the container of one of them. Read-only.

The action plugin of this name decides from them whether that node can restart.

Returns:
    nodes (dict): By name, the reply to READ_GUARD, or None if the node is unreachable.
"""

from __future__ import annotations

import json
import subprocess
from concurrent.futures import ThreadPoolExecutor

from ansible.module_utils.basic import AnsibleModule

ARGUMENT_SPEC = {
    "node": {"type": "str", "required": True},  # the node to be restarted
    "others": {"type": "list", "elements": "dict", "required": True},  # the region's other nodes: name, address, port
}

READ_GUARD = """
local g = redis.call('HMGET', KEYS[1], 'state', 'region', 'node', 'region_epoch', 'membership_epoch', 'incarnation',
  'nodes', 'joined', 'confirmed', 'verified', 'verifier')
for i = 1, 11 do if not g[i] then g[i] = '' end end
g[12] = string.match(redis.call('INFO', 'server'), 'run_id:(%x+)')
g[13] = redis.call('TIME')[1]
return cjson.encode(g)
"""


def read_guard(through: str, where: list[str]) -> list[str] | None:
    """Reads one node's guard from the container ``through``. Returns None on any failure."""
    command = [
        "docker",
        "exec",
        through,
        "timeout",
        "3",
        "redis-cli",
        "-e",
        "--raw",
        *where,
        "eval",
        READ_GUARD,
        "1",
        "holdfast:guard",
    ]
    try:
        done = subprocess.run(command, capture_output=True, text=True, errors="replace", timeout=10, check=True)
        return list(json.loads(done.stdout))
    except (subprocess.SubprocessError, ValueError):
        return None


def read_guards(node: str, others: list[dict[str, str]]) -> dict[str, list[str] | None]:
    where: dict[str, list[str]] = {node: []} | {
        other["name"]: ["-h", other["address"], "-p", str(other["port"])] for other in others
    }
    with ThreadPoolExecutor(max_workers=min(16, len(where))) as pool:
        return dict(zip(where, pool.map(lambda options: read_guard(node, options), where.values()), strict=True))


def main() -> None:
    module = AnsibleModule(argument_spec=ARGUMENT_SPEC, supports_check_mode=True)
    module.exit_json(changed=False, nodes=read_guards(**module.params))


if __name__ == "__main__":
    main()
