"""Connection variables that an inventory sets for all hosts do not apply to tasks on the control machine."""

import json
import shutil

import pytest
import yaml

from tests.support import ROOT
from tests.support.loaded_ansible import playbook
from tests.support.programs import succeeded

#: Any of these would make a local task fail. Nothing listens on port 1.
FOR_ALL = {
    "ansible_connection": "ssh",
    "ansible_port": 1,
    "ansible_user": "nobody-here",
    "ansible_become": True,
    "ansible_become_exe": "/bin/false",
    "ansible_python_interpreter": "/nowhere/python3",
}
PLAYS = """
- {hosts: zones, gather_facts: false, become: true,
   tasks: [{ansible.builtin.ping: {}, delegate_to: localhost, become: false}]}
- {hosts: localhost, gather_facts: false, connection: local, tasks: [{ansible.builtin.ping: {}}]}
"""


@pytest.mark.parametrize(
    ("entry", "strategy"),
    [
        ({}, "linear"),
        ({"localhost": FOR_ALL}, "linear"),
        pytest.param({"localhost": FOR_ALL}, "mitogen_linear", marks=pytest.mark.long),
    ],
)
def test_tasks_for_localhost_run_locally(tmp_path, entry, strategy):
    inventory = {
        "all": {
            "vars": FOR_ALL,
            "hosts": entry,
            "children": {"zones": {"hosts": {"a1": {"ansible_host": "127.0.0.1"}}}},
        }
    }
    (tmp_path / "hosts.json").write_text(json.dumps(inventory))
    (tmp_path / "plays.yml").write_text(PLAYS)
    succeeded(playbook(tmp_path / "plays.yml", "-i", tmp_path / "hosts.json", ANSIBLE_STRATEGY=strategy))


def test_a_server_named_localhost_keeps_its_connection(tmp_path):
    """With a local connection, that server's firewall and sshd settings would be applied to the control machine."""
    (tmp_path / "hosts").write_text("[zones]\nlocalhost ansible_connection=ssh\n")
    (tmp_path / "plays.yml").write_text(
        "- {hosts: zones, tasks: [ansible.builtin.assert: {that: ansible_connection == 'ssh'}]}"
    )
    succeeded(playbook(tmp_path / "plays.yml", "-i", tmp_path / "hosts"))


def test_secrets_are_generated_locally(tmp_path):
    mine = shutil.copytree(ROOT / "inventories/production", tmp_path / "mine")
    [operations] = yaml.safe_load((mine / "hosts.yml").read_text())["all"]["children"]["operations"]["hosts"]
    (mine / "host_vars").mkdir()
    (mine / f"host_vars/{operations}.yml").write_text(json.dumps(FOR_ALL | {"ansible_host": "127.0.0.1"}))
    (tmp_path / "password").write_text("a vault password for one test\n")
    done = playbook(
        "playbooks/secrets.yml", "-i", mine, HOME=str(tmp_path), ANSIBLE_VAULT_PASSWORD_FILE=str(tmp_path / "password")
    )
    assert done.returncode == 0 and (mine / "group_vars/all/vault.yml").is_file(), done.stdout + done.stderr
