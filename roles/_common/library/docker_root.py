#!/usr/bin/python
"""Finds Docker's data-root, which contains the containers' logs. Read-only.

Returns:
    directory (str): The running engine's, which may come from its command line. Otherwise the configured one.
"""

from __future__ import annotations

import json

from ansible.module_utils.basic import AnsibleModule
from ansible.module_utils.holdfast_host import output, text


def data_root() -> str:
    running: str = output("docker", "info", "--format={{.DockerRootDir}}").strip()
    return running or json.loads(text("/etc/docker/daemon.json").strip() or "{}").get("data-root") or "/var/lib/docker"


def main() -> None:
    AnsibleModule(argument_spec={}, supports_check_mode=True).exit_json(changed=False, directory=data_root())


if __name__ == "__main__":
    main()
