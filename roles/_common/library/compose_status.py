#!/usr/bin/python
"""An Ansible module that tells whether `docker compose up --wait` has anything to do.

Lets a role skip community.docker.docker_compose_v2, which runs Compose four times even if nothing changes.
Changes nothing and never fails. An error or unexpected output means not current, so that the full module runs and
reports it.

Returns:
    current (bool): Whether every service runs as its Compose file describes it and is healthy.
"""

from __future__ import annotations

import re

from ansible.module_utils.basic import AnsibleModule

ARGUMENT_SPEC = {
    "project_src": {"type": "path", "required": True},  # the project's directory
    "services": {"type": "list", "elements": "str", "required": True},  # the services to check
}

RUNNING = re.compile(r"\s*(DRY-RUN MODE -)?\s*Container \S+\s+Running\s*")
NOT_HEALTHY = [
    "ps",
    "--filter=health=starting",
    "--filter=health=unhealthy",
    '--format={{.Label "com.docker.compose.service"}}',
]


def is_current(module: AnsibleModule, docker: str) -> bool:
    services = module.params["services"]
    plan = [
        "compose",
        "--ansi=never",
        "--progress=plain",
        "--project-directory",
        module.params["project_src"],
        "up",
        "--dry-run",
    ]
    code, _, events = module.run_command(
        [docker, *plan, "--detach", "--pull=never", "--", *services], cwd=module.params["project_src"]
    )
    lines = events.splitlines()
    if code != 0 or len(lines) < len(services) or not all(map(RUNNING.fullmatch, lines)):
        return False
    code, not_healthy, _ = module.run_command([docker, *NOT_HEALTHY])
    return code == 0 and set(services).isdisjoint(not_healthy.split())


def main() -> None:
    module = AnsibleModule(argument_spec=ARGUMENT_SPEC, supports_check_mode=True)
    docker = module.get_bin_path("docker")
    module.exit_json(changed=False, current=bool(docker) and is_current(module, docker))


if __name__ == "__main__":
    main()
