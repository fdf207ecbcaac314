"""Recognizes the job runner that started this run, such as ansible-runner, AWX or a CI system."""

import contextlib
import json
import os
from pathlib import Path

#: ansible-runner sets this variable to the job's artifact directory. AWX and ansible-navigator use ansible-runner.
ARTIFACTS = "AWX_ISOLATED_DATA_DIR"
#: Runners that end every process of a cancelled job, by a variable that they set.
ENDS_ALL_PROCESSES = {
    "AWX_PRIVATE_DATA_DIR": "AWX",
    "KUBERNETES_SERVICE_HOST": "Kubernetes",
    "JENKINS_URL": "Jenkins",
    "CI": "the CI system",
}


def under_ansible_runner() -> bool:
    return ARTIFACTS in os.environ


def rollback_obstacle() -> str:
    """Why no process may be able to roll back once this job is cancelled; empty if no reason is known."""
    for variable, runner in ENDS_ALL_PROCESSES.items():
        if os.environ.get(variable):
            return f"{runner} can kill all of the job's processes"
    wrapper = _runner_program()
    if wrapper == "ssh-agent":
        return "ansible-runner's SSH agent ends with the job"
    if wrapper in ("podman", "docker", "bwrap") or os.getpid() == 1:
        return "its container ends with the job"
    return ""


def _runner_program() -> str:
    """The program that ansible-runner started: Ansible itself, or one that wraps it."""
    with contextlib.suppress(LookupError, OSError, ValueError):
        return Path(json.loads(Path(os.environ[ARTIFACTS], "command").read_text())["command"][0]).name
    return ""
