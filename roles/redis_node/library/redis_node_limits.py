#!/usr/bin/python
"""Applies the containers' resource limits and maxmemory to running nodes, without a restart."""

from __future__ import annotations

from ansible.module_utils.basic import AnsibleModule

ARGUMENT_SPEC = {
    "names": {"type": "list", "elements": "str", "required": True},  # the nodes
    "cpus": {"type": "float", "required": True},  # each container's CPU limit
    "container_bytes": {"type": "int", "required": True},  # each container's memory limit
    "maxmemory_bytes": {"type": "int", "required": True},  # Redis's maxmemory
}
TIMEOUT_SECONDS = 60


def docker(module: AnsibleModule, node: str, *arguments: str) -> list[str]:
    """The words of the command's output. Fails the task if the command fails or hangs."""
    code, stdout, stderr = module.run_command(["timeout", str(TIMEOUT_SECONDS), "docker", *arguments])
    if code != 0:
        cause = (stdout + stderr).strip() or f"no reply within {TIMEOUT_SECONDS} s"
        module.fail_json(msg=f"Cannot apply the limits of {node}: {cause}. See `docker logs {node}` on this host.")
    return str(stdout).split()


def limit_container(module: AnsibleModule, node: str) -> bool:
    cpus, memory = module.params["cpus"], module.params["container_bytes"]
    current = docker(module, node, "inspect", "--format", "{{.HostConfig.NanoCpus}} {{.HostConfig.Memory}}", node)
    if current == [str(round(cpus * 1e9)), str(memory)]:
        return False
    # --memory-swap must change with --memory. Docker's default is twice the memory.
    docker(module, node, "update", "--cpus", str(cpus), "--memory", str(memory), "--memory-swap", str(memory * 2), node)
    return True


def limit_data(module: AnsibleModule, node: str) -> bool:
    config, wanted = ["exec", node, "redis-cli", "-e", "--raw", "config"], str(module.params["maxmemory_bytes"])
    if docker(module, node, *config, "get", "maxmemory") == ["maxmemory", wanted]:
        return False
    docker(module, node, *config, "set", "maxmemory", wanted)
    return True


def main() -> None:
    module = AnsibleModule(argument_spec=ARGUMENT_SPEC)
    # The containers come first, because a node that keeps running out of memory cannot answer.
    changes = [limit(module, node) for limit in (limit_container, limit_data) for node in module.params["names"]]
    module.exit_json(changed=any(changes))


if __name__ == "__main__":
    main()
