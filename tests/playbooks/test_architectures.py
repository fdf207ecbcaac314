"""Preflight refuses a mix of CPU architectures. Every host is this machine, with fake facts and a fake uname."""

import json
import os

import pytest

from tests.support.loaded_ansible import playbook
from tests.support.plays import LOCAL, task_file
from tests.support.programs import write_program

LONG = pytest.mark.long


@pytest.mark.parametrize(
    ("arm", "limit", "down", "refused"),
    [
        ("b1", "all", "", True),
        ("b1", "b1", "", True),
        ("a1 b1 ops1", "b1", "", False),
        pytest.param("", "all", "", False, marks=LONG),
        pytest.param("ops1", "ops1", "", True, marks=LONG),
        pytest.param("b1", "!b1", "", False, marks=LONG),
        pytest.param("", "zones", "ops1", False, marks=LONG),
    ],
)
def test_hosts_need_one_architecture(tmp_path, arm, limit, down, refused):
    hosts = {name: {"cpu": "aarch64" if name in arm else "x86_64"} for name in ("a1", "b1", "ops1")}
    write_program(tmp_path / "uname", "#!/bin/sh\necho $CPU\n")
    write_program(
        tmp_path / "ssh", "#!/bin/sh\necho 'ssh: connect to host ops1 port 22: No route to host' >&2; exit 255\n"
    )
    if down:
        hosts[down] |= {
            "ansible_connection": "ssh",
            "ansible_host": "127.0.0.1",
            "ansible_ssh_executable": f"{tmp_path}/ssh",
        }
    groups = {"operations": {"hosts": {"ops1": hosts.pop("ops1")}}, "zones": {"hosts": hosts}}
    (tmp_path / "hosts.json").write_text(json.dumps({"all": {"children": groups, "vars": LOCAL}}))
    tasks = [{"ansible.builtin.set_fact": {"machine": "{{ cpu }}", "cacheable": True}}]
    tasks += [task_file("check_architectures")]
    tasks += [{"ansible.builtin.debug": {"msg": "continued"}}]
    environment = {"PATH": f"{tmp_path}:{os.environ['PATH']}", "CPU": "{{ hostvars[item | default('a1')].cpu }}"}
    play = {"hosts": "all", "gather_facts": False, "any_errors_fatal": True, "environment": environment, "tasks": tasks}
    (tmp_path / "play.yml").write_text(json.dumps([play]))
    done = playbook(tmp_path / "play.yml", "-i", tmp_path / "hosts.json", "--limit", limit, "--check")
    assert (done.returncode, "continued" in done.stdout) == ((2, False) if refused else (0, True)), (
        done.stdout + done.stderr
    )
    assert (f"{arm}=aarch64" in done.stdout) == refused
