"""holdfast-deploy with the ANSIBLE_* variables of a team's shell or of AWX, and the playbook for an AWX job."""

import json
import os
import subprocess

import pytest
from holdfast_cli.deploy import ansible_variables

from tests.support import ROOT
from tests.support.programs import succeeded

#: Nothing listens on the hosts' SSH port.
HOSTS = """
[region_eu-east]
a1 ansible_host=127.77.0.11 zone=a
b1 ansible_host=127.77.0.12 zone=b
c1 ansible_host=127.77.0.13 zone=c
[region_eu-west]
d1 ansible_host=127.77.0.14 zone=d
[zones:children]
region_eu-east
region_eu-west
[operations]
a1
[all:vars]
ansible_port=1
main_region=eu-east
production_state_dir=~/state
firewall_admin_networks=["127.0.0.0/8"]
"""
KINDS = ("CALLBACK", "INVENTORY", "LOOKUP", "STRATEGY", "VARS")
PATHS = dict.fromkeys(["ANSIBLE_ROLES_PATH", *(f"ANSIBLE_{kind}_PLUGINS" for kind in KINDS)], "/runner/requirements")
SETTINGS = {
    "ANSIBLE_CALLBACKS_ENABLED": "",
    "ANSIBLE_INVENTORY_ENABLED": "ini",
    "ANSIBLE_INVENTORY_IGNORE_REGEX": "^old$",
    "ANSIBLE_PLAYBOOK_VARS_ROOT": "bottom",
    "ANSIBLE_RUN_VARS_PLUGINS": "start",
    "ANSIBLE_SKIP_TAGS": "slow",
    "ANSIBLE_TRANSFORM_INVALID_GROUP_CHARS": "always",
    "ANSIBLE_VARS_ENABLED": "",
    "ANSIBLE_YAML_FILENAME_EXT": ".yaml",
}


@pytest.fixture
def run(tmp_path):
    (tmp_path / "prod").mkdir()
    (tmp_path / "prod/hosts").write_text(HOSTS)
    env = {"PATH": f"{ROOT}/.venv/bin:{os.environ['PATH']}:{ROOT}/bin", "LC_ALL": "C.UTF-8", "HOME": str(tmp_path)}
    options = {"cwd": tmp_path, "stdin": subprocess.DEVNULL, "capture_output": True, "text": True}
    return lambda command, **variables: subprocess.run(command.split(), env=env | variables, **options)


def test_a_failover_gets_as_far_as_its_hosts(run):
    done = run("holdfast-deploy run dr_failover -i prod -e to=eu-west -e reason=ticket-4711", **PATHS, **SETTINGS)
    assert "d1" in done.stdout.partition("Cause:")[2], done
    assert "ANSIBLE_SKIP_TAGS" in done.stderr


def test_a_deliberate_order_of_roles_is_kept():
    assert ansible_variables.extended({"ANSIBLE_ROLES_PATH": f"/srv/patched:{ROOT}/roles/"}) == {}


@pytest.mark.long
def test_site_checks_the_hosts_despite_search_paths(run):
    assert "Check the hosts" in run("holdfast-deploy site -i prod", **PATHS).stdout


@pytest.mark.long
def test_site_uses_and_names_the_older_ssh_variables(run, tmp_path):
    (tmp_path / "prod/other").write_text("[all:vars]\nansible_ssh_port=2\nansible_ssh_host=127.77.0.99")
    table = run("holdfast-deploy site -i prod").stdout.partition("Check the hosts")[2]
    assert "ansible_ssh_host (127.77.0.99) or ansible_ssh_port" in table


@pytest.mark.long
@pytest.mark.parametrize(
    ("command", "name", "value"),
    [
        ("site", "ANSIBLE_FORKS", "5"),
        ("ports", "ANSIBLE_HOST_KEY_CHECKING", "no"),
        ("ports", "ANSIBLE_SSH_HOST_KEY_CHECKING", "0"),
        ("ports", "ANSIBLE_SSH_COMMON_ARGS", "-o StrictHostKeyChecking=no"),
    ],
)
def test_a_variable_that_turns_a_check_off_is_named(run, command, name, value):
    assert name in run(f"holdfast-deploy {command} -i prod", **{name: value}).stderr


@pytest.mark.long
def test_the_awx_job_pushes_its_changes_and_fails_with_its_command(run, tmp_path):
    identity = "-c user.name=anna -c user.email=anna@example.net"
    for command in ("init", "add prod", f"{identity} commit -m first", "clone --bare . origin.git"):
        succeeded(run(f"git {command}"))
    (tmp_path / "job/env").mkdir(parents=True)
    (password := tmp_path / "password").write_text("from a credential")

    def job(command):
        given = {"holdfast_repository": f"{tmp_path}/origin.git", "holdfast_command": [command, "-i", "prod"]}
        (tmp_path / "job/env/extravars").write_text(json.dumps(given))
        return run("ansible-runner run job -p awx-job.yml", HOLDFAST_VAULT_PASSWORD_FILE=str(password), **PATHS)

    (tmp_path / "job/project").symlink_to(ROOT / "docs/examples")
    assert "HOST_KEY_CHECKING" not in succeeded(job("secrets")).stdout
    succeeded(run("git clone origin.git colleague"))
    colored = {"ANSIBLE_VAULT_PASSWORD_FILE": str(password), "ANSIBLE_FORCE_COLOR": "1"}
    assert "admin" in succeeded(run("holdfast-deploy token list -i colleague/prod", **colored)).stdout
    failed = job("site")
    assert failed.returncode != 0
    assert "Check the hosts" in failed.stdout
