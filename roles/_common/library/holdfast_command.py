#!/usr/bin/python
"""Runs `holdfast` on a host, in whichever container can do it.

Tries each running app instance, then a temporary container. Needs nothing but Docker, so it works with every release's
images. The command is repeated if its container dies, so it must be idempotent.
Like the module `command`, it fails on a non-zero exit code and is skipped in check mode.

Returns:
    rc (int): The exit code; 124 after a timeout, 125 if no container could run the command.
    stdout (str): Its output.
    stderr (str): Its errors, or Docker's.
    program (list, when it ran): The command line up to the arguments.
"""

from __future__ import annotations

import re
import subprocess
from collections.abc import Iterator
from typing import Any

from ansible.module_utils.basic import AnsibleModule

ARGUMENT_SPEC = {
    "argv": {"type": "list", "elements": "str", "required": True},  # the arguments of holdfast
    "service": {"type": "str", "default": ""},  # a Compose service to use instead of the app instances
    "timeout_seconds": {"type": "float", "default": 0},  # how long to wait for each attempt; 0 for no limit
}

TIMED_OUT, NO_CONTAINER = 124, 125
#: Docker's exit codes for a process that it could not start, or that was killed with its container.
ABORTED = (125, 126, 127, 128, 137)
DOCKER_ERROR = re.compile(r"Error response from daemon|OCI runtime|Cannot connect to the Docker")
#: Compose looks for the files of COMPOSE_FILE in the working directory, even with --project-directory.
TEMPORARY = [
    "env",
    "--chdir=/opt/holdfast",
    "docker",
    "compose",
    "run",
    "--rm",
    "--no-deps",
    "--no-TTY",
    "--entrypoint=holdfast",
]


def run(command: list[str], seconds: float) -> dict[str, Any]:
    try:
        done = subprocess.run(
            command, capture_output=True, encoding="utf-8", stdin=subprocess.DEVNULL, timeout=seconds or None
        )
    except subprocess.TimeoutExpired:
        why = (
            f"No answer within {seconds:g} s: the host is overloaded or Docker is hanging. "
            "Check `uptime` and `docker ps` there."
        )
        return {"rc": TIMED_OUT, "stdout": "", "stderr": why}
    except OSError as problem:
        return {"rc": NO_CONTAINER, "stdout": "", "stderr": str(problem)}
    return {"rc": done.returncode, "stdout": done.stdout.rstrip("\n"), "stderr": done.stderr.rstrip("\n")}


def programs(running: list[str], service: str) -> Iterator[list[str]]:
    """Yields the commands that can run `holdfast`, best first.

    A running instance is preferred: it is faster than a new container, and remembers the replicas' last heartbeats.
    """
    for pattern in [re.escape(service)] if service else [r"app_cp_\d+", r"app_ap_\d+"]:
        yield from (["docker", "exec", name, "holdfast"] for name in sorted(running) if re.fullmatch(pattern, name))
    yield [*TEMPORARY, service or "app_cp_1"]


def holdfast(argv: list[str], service: str = "", timeout_seconds: float = 0) -> dict[str, Any]:
    listed = run(["docker", "ps", "--filter=status=running", "--format={{.Names}}"], timeout_seconds or 30)
    if listed["rc"]:
        return listed | {
            "rc": NO_CONTAINER,
            "msg": "Docker is not working. On that host, run: systemctl restart docker",
        }
    for program in programs(listed["stdout"].split(), service):
        result = run([*program, *argv], timeout_seconds)
        if result["rc"] not in ABORTED and not (result["rc"] == 1 and DOCKER_ERROR.search(result["stderr"])):
            return result | {"program": program, "msg": f"holdfast {argv[0]} exited with {result['rc']}"}
    return result | {"rc": NO_CONTAINER, "msg": "No container can run holdfast."}


def main() -> None:
    module = AnsibleModule(argument_spec=ARGUMENT_SPEC, supports_check_mode=True)
    if module.check_mode:
        module.exit_json(skipped=True, rc=0, stdout="", stderr="")
    result = holdfast(**module.params)
    (module.fail_json if result["rc"] else module.exit_json)(changed=True, **result)


if __name__ == "__main__":
    main()
