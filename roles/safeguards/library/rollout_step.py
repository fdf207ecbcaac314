#!/usr/bin/python
"""Records a rollout step on its host, until the zone has passed its checks again.

The record outlives a failed or killed run. Otherwise the next run would take the zone for one that was already broken,
and would go on to break the second.

States:
    begun: Record which checks pass, and the nodes' limits.
    applied: Return the checks to repeat. If nothing changed, remove the record instead.
    verified: Remove the record.
    failed: Restore the nodes' limits, and keep the record. Reports a change if the limits had differed.

Returns:
    due (bool, for applied): Whether the step must be verified.
    expected, connections (list, for applied): The checks and the connections that must pass again.
"""

from __future__ import annotations

import hashlib
import json
import re
from pathlib import Path
from typing import Any

from ansible.module_utils.basic import AnsibleModule
from ansible.module_utils.holdfast_host import guard, text
from ansible.module_utils.holdfast_zone import STEPS, zone_containers

ARGUMENT_SPEC = {
    "name": {"type": "str", "required": True},  # the step
    "state": {"type": "str", "choices": ["begun", "applied", "verified", "failed"], "required": True},  # see above
    "nodes": {"type": "list", "elements": "str", "required": True},  # the host's nodes
    "epoch": {"type": "int", "default": 0},  # fail if the region epoch has risen above this; 0 for never
    "passed": {"type": "list", "elements": "str", "default": []},  # for begun: the checks that pass
    "connections": {"type": "list", "elements": "str", "default": []},  # for begun: those that reach the host
}
#: This step is begun only for a change, and `snapshot` does not see what it changes.
HOST_STEP = "host"
CONFIGURATION = Path("/etc/holdfast")
MAXMEMORY = re.compile(r"(?m)^maxmemory (\d+)$")


def node_limits(name: str, container: dict[str, Any]) -> dict[str, Any]:
    maxmemory = MAXMEMORY.search(text(CONFIGURATION / "redis" / name / "redis.conf"))
    limits = container["HostConfig"]
    options = [
        f"--cpus={limits['NanoCpus'] / 1e9}",
        f"--memory={limits['Memory']}",
        f"--memory-swap={limits['MemorySwap']}",
    ]
    return {"docker": options, "maxmemory": maxmemory and maxmemory[1]}


def snapshot(nodes: list[str]) -> dict[str, Any]:
    """Differs after anything that a step can change: a container, a limit, or a file that is reloaded."""
    containers = zone_containers()
    files = sorted(file for part in ("redis", "app", "edge", "tls") for file in (CONFIGURATION / part).rglob("*"))
    return {
        "started": {name: container["State"]["StartedAt"] for name, container in containers.items()},
        "limits": {name: node_limits(name, containers[name]) for name in nodes if name in containers},
        "files": hashlib.sha256("".join(map(text, files)).encode()).hexdigest(),
    }


def restore_limits(module: AnsibleModule, before: dict[str, Any]) -> bool:
    now = snapshot(list(before))["limits"]
    changed = [name for name in now if now[name] != before[name] and before[name]["maxmemory"]]
    for name in changed:
        maxmemory, file = before[name]["maxmemory"], CONFIGURATION / "redis" / name / "redis.conf"
        write(module, file, MAXMEMORY.sub(f"maxmemory {maxmemory}", file.read_text()))
        module.run_command(["docker", "update", *before[name]["docker"], name], check_rc=True)
        # If this fails, the node is restarting, and reads the file.
        module.run_command(
            ["timeout", "10", "docker", "exec", name, "redis-cli", "config", "set", "maxmemory", maxmemory]
        )
    return bool(changed)


def write(module: AnsibleModule, file: Path, content: str) -> None:
    file.parent.mkdir(exist_ok=True)
    file.with_suffix(".new").write_text(content)
    module.atomic_move(str(file.with_suffix(".new")), str(file))


def check_epoch(module: AnsibleModule, nodes: list[str], expected: int) -> None:
    found = next((int(fields.get("region_epoch") or 0) for fields in map(guard, nodes) if fields), 0)
    if found > expected:
        module.fail_json(
            msg=(
                f"The region epoch rose from {expected} to {found} during this deployment, "
                "so a failover or restore has begun. Check `sudo holdfast health`, and deploy again when it is over."
            )
        )


def main() -> None:
    module = AnsibleModule(argument_spec=ARGUMENT_SPEC)
    state, nodes, epoch = (module.params[name] for name in ("state", "nodes", "epoch"))
    if epoch:
        check_epoch(module, nodes, epoch)
    file = STEPS / f"{module.params['name']}.json"
    record = json.loads(text(file).strip("\0") or "{}")  # a power cut can leave the file without its content
    if state == "begun":
        # After a failover, the zone has another role, and what passed before says nothing.
        if not record or (epoch and record["epoch"] not in (0, epoch)):
            record = {"passed": [], "epoch": epoch, "before": snapshot(nodes)}
        # Only the later step can repair an instance or the edge, so the nodes' step must not insist on those.
        owed = [check for check in record["passed"] if module.params["name"] != "nodes" or check.split()[0] in nodes]
        record["passed"] = sorted({*owed, *module.params["passed"]})
        record["connections"] = sorted({*record.get("connections", []), *module.params["connections"]})
        write(module, file, json.dumps(record))
        module.exit_json(changed=False)
    if state == "failed":
        module.exit_json(changed=restore_limits(module, record["before"]["limits"]))
    expected, connections = record["passed"], record["connections"]
    due = state == "applied" and bool(expected or connections)
    due = due and (module.params["name"] == HOST_STEP or record["before"] != snapshot(nodes))
    if not due:
        file.unlink()
    module.exit_json(changed=False, due=due, expected=expected, connections=connections)


if __name__ == "__main__":
    main()
