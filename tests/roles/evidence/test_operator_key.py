"""A run record identifies the operator by the SSH key that they logged in with. Uses a real sshd."""

import json
import subprocess

import pytest

from tests.support import ROOT
from tests.support.own_host import OwnHost
from tests.support.programs import succeeded
from tests.support.runs import Runs

RUNBOOK = """
- name: 1 Open
  hosts: dead
  tasks: [{import_role: {name: evidence, tasks_from: open}}, {import_role: {name: evidence, tasks_from: close}}]
"""


@pytest.mark.parametrize(
    ("key", "name", "strategy"),
    [("ben", "ben", "mitogen_linear"), pytest.param("stranger", None, "linear", marks=pytest.mark.long)],
)
def test_the_record_names_the_accepted_key_and_the_previous_run(tmp_path, request, key, name, strategy):
    runs, host = Runs(tmp_path), OwnHost(tmp_path / "host")
    request.addfinalizer(host.close)
    (tmp_path / "runbooks/move.yml").write_text(RUNBOOK)
    (previous := tmp_path / "evidence/20250101T000000Z-deploy").mkdir(parents=True)
    (operators := tmp_path / "operators").mkdir()
    (operators / "broken.pub").write_bytes(b"\xff\0")
    for owner in ("anna", "ben", "stranger"):
        subprocess.run(["ssh-keygen", "-q", "-t", "ed25519", "-N", "", "-f", tmp_path / owner], check=True)
        (operators / f"{owner}.pub").write_text("# " * (owner == "stranger") + (tmp_path / f"{owner}.pub").read_text())
    settings = (ROOT / "roles/baseline/templates/sshd.conf.j2").read_text().rpartition("%}")[2]
    (tmp_path / "sshd.conf").write_text(f"{settings}HostKey /etc/ssh/ssh_host_ed25519_key\n")
    server = host.serve_ssh("-f", tmp_path / "sshd.conf", known=tmp_path / f"{key}.pub")
    request.addfinalizer(server.kill)
    # sshd rejects the first key offered
    offered = f"-i {tmp_path}/anna -i {tmp_path}/{key} -oUserKnownHostsFile=/dev/null"
    given = {
        "ansible_port": 2222,
        "ansible_timeout": 30,
        "ansible_ssh_args": offered,
        "baseline_operators_directory": str(operators),
    }
    env = {"ANSIBLE_CONFIG": f"{ROOT}/ansible.cfg", "ANSIBLE_STRATEGY": strategy, "ANSIBLE_HOST_KEY_CHECKING": "false"}
    succeeded(host.run(*runs.command("-e", json.dumps(given)), env=runs.environment() | env, stdin=subprocess.DEVNULL))
    server.terminate()
    [record], log = runs.records(), server.communicate()[1].splitlines()
    assert {line.split()[-1] for line in log if line.startswith("Accepted publickey")} == {record["operator_key"]}
    assert (record["operator_name"], record["previous_run"], record["verdict"]) == (name, previous.name, "passed")
