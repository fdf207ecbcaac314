"""Runs ansible-playbook through a fork server that has already imported Ansible, to save startup time.

Each run has its own arguments, directory and environment. Ansible reads ansible.cfg and ANSIBLE_* at import, so there
is a separate server process for each combination. All of them share the caches of packed modules and compiled
templates. Tests that need signals or a terminal must start the real program.
"""

import atexit
import json
import os
import subprocess
import sys
import tempfile
from collections import defaultdict
from pathlib import Path

from tests.support import ROOT
from tests.support.loaded_python import SCRIPTS, python

WARM_UP_PLAY = """
- hosts: all
  gather_facts: false
  strategy: linear  # Mitogen's would leave processes that later runs share
  tasks:
    - ansible.builtin.set_fact: {a: 1}
    - ansible.builtin.assert: {that: a == 1}
    - ansible.builtin.command: {cmd: "true"}
    - ansible.builtin.stat: {path: /}
    - ansible.builtin.copy: {content: "", dest: "{{ playbook_dir }}/file"}
    - ansible.builtin.debug: {msg: "{{ [a] | map('string') | join }}"}
"""
#: Environment variables that must not leak from the developer's shell into the programs under test.
FILTERED_PREFIXES = ("ANSIBLE_", "AWS_", "RESTIC_")
CACHE = tempfile.TemporaryDirectory(prefix="ansible-kept-")
#: Idle fork servers, keyed by their Ansible settings.
idle_servers: defaultdict[str, list["subprocess.Popen[str]"]] = defaultdict(list)


def playbook(
    *arguments: str | Path,
    program: Path = ROOT / ".venv/bin/ansible-playbook",
    cwd: Path = ROOT,
    seconds: int = 300,
    **more: str,
) -> "subprocess.CompletedProcess[str]":
    """Run ansible-playbook, like `subprocess.run`. `more` adds environment variables; `program` becomes argv[0]."""
    env = {name: value for name, value in os.environ.items() if not name.startswith(FILTERED_PREFIXES)}
    env |= {
        "ANSIBLE_NOCOLOR": "1",
        "ANSIBLE_PIPELINING": "1",
        "ANSIBLE_PYTHON_INTERPRETER": python(),
        "ANSIBLE_STRATEGY": "linear",
    } | more
    command = [str(program), *map(str, arguments)]
    settings = {
        name: value
        for name, value in env.items()
        if name.startswith("ANSIBLE_") and name != "ANSIBLE_VAULT_PASSWORD_FILE"
    }
    # If `cwd` has no ansible.cfg, use a fork server started in tests/, which has none either. All such runs can then
    # share servers.
    config_directory = cwd if (cwd / "ansible.cfg").exists() else ROOT / "tests"
    free = idle_servers[json.dumps([str(config_directory), settings], sort_keys=True)]
    server = (
        free.pop()
        if free
        else _load(
            config_directory, {name: value for name, value in env.items() if not name.startswith("ANSIBLE_")} | settings
        )
    )
    with tempfile.TemporaryDirectory() as place:
        output = [Path(place, name) for name in ("stdout", "stderr")]
        for each in output:
            each.touch()
        run = {
            "command": command,
            "cwd": str(cwd),
            "env": env,
            "output": [str(each) for each in output],
            "seconds": seconds,
        }
        assert server.stdin and server.stdout
        server.stdin.write(json.dumps(run) + "\n")
        server.stdin.flush()
        code = int(server.stdout.readline())
        free.append(server)
        return subprocess.CompletedProcess(command, code, *(each.read_text() for each in output))


def _load(cwd: Path, env: dict[str, str]) -> "subprocess.Popen[str]":
    place = tempfile.mkdtemp(prefix="ansible-")
    Path(place, "first.yml").write_text(WARM_UP_PLAY)
    command = [sys.executable, "-P", SCRIPTS / "playbook_server.py", place, CACHE.name]
    env = env | {"PYTHONPATH": os.pathsep.join(filter(None, [env.get("PYTHONPATH"), str(ROOT / "plugins")]))}
    return subprocess.Popen(command, cwd=cwd, env=env, stdin=subprocess.PIPE, stdout=subprocess.PIPE, text=True)


@atexit.register
def stop_servers() -> None:
    for server in [each for free in idle_servers.values() for each in free]:
        server.communicate()
