"""A disaster runbook continues on the hosts that work. A stub stands in for each host's Docker."""

import os
import socket

import pytest

from tests.support.containers import LIST_RUNNING
from tests.support.plays import run_play
from tests.support.stubs import Reply, Stub

SERVING = "edge app_cp_2 app_ap_1"


def survivors(place, **hosts):
    """The hosts that reach the next task, and Ansible's output. A host's `docker` is its containers, or `down`."""
    Stub(
        place / "docker",
        {LIST_RUNNING: lambda call: Reply(code=1) if call.env["DOCKER"] == "down" else call.env["DOCKER"]},
    )
    tasks = [
        {"ansible.builtin.import_role": {"name": "region", "tasks_from": entry}}
        for entry in ("skip_broken", "can_serve")
    ]
    tasks.append({"ansible.builtin.debug": {"msg": "SURVIVED {{ inventory_hostname }}"}})
    play = {"tasks": tasks, "environment": {"DOCKER": "{{ docker }}", "PATH": f"{place}:{os.environ['PATH']}"}}
    variables = {
        "region": "west",
        "docker": SERVING,
        "evidence_lock_file": f"{place}/lock",
        "region_probe_timeout_seconds": 2,
    }
    output = run_play(place, play, hosts=hosts, variables=variables).stdout
    return [name for name in hosts if f"SURVIVED {name}" in output], output


def test_a_frozen_host_and_hosts_without_docker_or_a_writable_disk_are_dropped(tmp_path):
    with socket.create_server(("127.0.0.1", 0)) as silent:
        frozen = {"ansible_connection": "ssh", "ansible_host": "127.0.0.1", "ansible_port": silent.getsockname()[1]}
        left, output = survivors(
            tmp_path, frozen=frozen, engine={"docker": "down"}, disk={"evidence_lock_file": "/proc/lock"}, good={}
        )
        assert left == ["good"], output
        silent.setblocking(False)
        silent.accept()[0].close()
        with pytest.raises(BlockingIOError):  # the probe was the only connection
            silent.accept()


def test_a_custom_lock_directory_need_not_exist_if_it_can_be_created(tmp_path):
    left, output = survivors(
        tmp_path, good={"evidence_lock_file": f"{tmp_path}/new/lock"}, bad={"evidence_lock_file": "/proc/new/lock"}
    )
    assert left == ["good"], output


@pytest.mark.parametrize(
    ("docker", "fix"), [("down", "systemctl restart docker"), ("app_cp_1 app_ap_1", "up --detach")]
)
def test_a_region_that_could_not_serve_is_refused_with_the_fix(tmp_path, docker, fix):
    left, output = survivors(tmp_path, only={"docker": docker})
    assert not left and fix in output, output
