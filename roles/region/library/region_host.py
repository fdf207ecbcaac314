#!/usr/bin/python
"""Checks that a runbook can act on this host: Docker works, and the configuration can be written.

Changes nothing, and does not fail.

Returns:
    problem (str): The cause and the fix; empty if there is none.
    running (list): The names of the running containers.
"""

from __future__ import annotations

import os
import subprocess
import tempfile

from ansible.module_utils.basic import AnsibleModule

ARGUMENT_SPEC = {
    "directory": {"type": "path", "required": True},  # where runbooks write the lock and the nodes' roles
    "timeout_seconds": {"type": "float", "required": True},  # how long Docker may take
}


def check(directory: str, timeout_seconds: float) -> tuple[str, list[str]]:
    # Taking the lock creates a custom directory. The default one is missing only if the host was never deployed.
    if directory != "/etc/holdfast" and not os.path.exists(directory):
        directory = os.path.dirname(directory)
    try:
        with tempfile.TemporaryFile(dir=directory, buffering=0) as file:
            os.posix_fallocate(file.fileno(), 0, 65536)
    except OSError as problem:
        return (
            (
                f"{directory} cannot be written ({problem.strerror}). To make room there, run: "
                "journalctl --vacuum-size=20M"
            ),
            [],
        )
    command = ["docker", "ps", "--filter=status=running", "--format={{.Names}}"]
    try:
        return "", subprocess.run(
            command, capture_output=True, text=True, timeout=timeout_seconds, check=True
        ).stdout.split()
    except (OSError, subprocess.SubprocessError) as problem:
        why = problem.stderr.strip() if isinstance(problem, subprocess.CalledProcessError) else problem
        return f"Docker is not working ({why}). There, run: systemctl restart docker", []


def main() -> None:
    module = AnsibleModule(argument_spec=ARGUMENT_SPEC, supports_check_mode=True)
    problem, running = check(**module.params)
    module.exit_json(changed=False, problem=problem, running=running)


if __name__ == "__main__":
    main()
