"""Under an operator's own ansible.cfg, Holdfast's plays work or are refused before their first task."""

import re
import subprocess

import pytest

from tests.support import ROOT
from tests.support.init_arguments import ZONES, arguments
from tests.support.operator_setup import BIN

#: An operator's playbook that imports a Holdfast playbook, and then runs a play with its own group_vars.
WRAPPER = f"""
- import_playbook: {ROOT}/playbooks/ports.yml
- hosts: all[0]
  gather_facts: false
  tasks:
    - ansible.builtin.debug: {{msg: "own={{{{ served_networks }}}}"}}
"""
#: The hosts are unreachable, so the play fails if it gathers facts.
PLAY = """
- hosts: all
  tasks:
    - ansible.builtin.import_role: {name: small}
    - ansible.builtin.debug: {msg: "role={{ from_role }} key={{ ansible_ssh_private_key_file }}"}
      run_once: true
      changed_when: true
      notify: Reload
    - ansible.builtin.fail:
  handlers:
    - {name: Reload, ansible.builtin.debug: {msg: reloaded}}
"""


def play(place, settings, *options, **variables):
    (place / "ansible.cfg").write_text("\n".join(["[defaults]", f"roles_path={ROOT}/roles", *settings]))
    env = {"HOME": str(place), "LC_ALL": "C.UTF-8", "PATH": "/usr/bin:/bin"} | variables
    return subprocess.run(
        [BIN / "ansible-playbook", *options],
        cwd=place,
        env=env,
        stdin=subprocess.DEVNULL,
        capture_output=True,
        text=True,
    )


@pytest.fixture(scope="module")
def inventory(tmp_path_factory):
    place = tmp_path_factory.mktemp("own") / "prod"
    subprocess.run(
        [ROOT / "bin/holdfast-deploy", "init", *arguments(place, ZONES, clients="198.51.100.0/24")], check=True
    )
    return place


def test_inventory_variables_override_playbook_group_vars_only_in_holdfasts_plays(tmp_path, inventory):
    (tmp_path / "all.yml").write_text(WRAPPER)
    (tmp_path / "group_vars").mkdir()
    (tmp_path / "group_vars/zones.yml").write_text("served_networks: from_playbook")
    done = play(tmp_path, [f"lookup_plugins={ROOT}/plugins/lookup"], "all.yml", "-i", inventory)
    assert done.returncode == 0 and re.search(r"5001.*198\.51\.100\.0/24", done.stdout), done.stdout + done.stderr
    assert "own=from_playbook" in done.stdout


def test_holdfasts_plays_keep_their_settings_and_plugins_under_a_custom_config(tmp_path):
    for directory in filter(lambda path: path.is_dir(), (ROOT / "runbooks").iterdir()):
        (tmp_path / directory.name).symlink_to(directory)
    (tmp_path / "roles/small/vars").mkdir(parents=True)
    (tmp_path / "roles/small/vars/main.yml").write_text("from_role: visible")
    (tmp_path / "play.yml").write_text(PLAY)
    settings = ["strategy=free", "private_role_vars=true", "remote_port=1"]
    done = play(tmp_path, settings, "play.yml", "-i", "127.0.0.1,127.0.0.2", HOLDFAST_SSH_KEY="/mine")
    assert done.stdout.count('"role=visible key=/mine"') == 1 and '"msg": "reloaded"' in done.stdout, (
        done.stdout + done.stderr
    )


@pytest.mark.long
def test_a_region_group_that_ansible_renames_is_refused_and_the_error_names_the_setting(tmp_path):
    hosts = [host.replace("east", "eu-1") for host in ZONES]
    subprocess.run([ROOT / "bin/holdfast-deploy", "init", *arguments(tmp_path / "prod", hosts)], check=True)
    done = play(tmp_path, ["force_valid_group_names=silently"], ROOT / "playbooks/ports.yml", "-i", "prod")
    assert done.returncode == 2 and "force_valid_group_names" in done.stdout, done.stdout + done.stderr


SIBLINGS = ["run_vars_plugins=start", "vars_plugins_enabled=community.sops.sops", "yaml_valid_extensions=.yaml"]


@pytest.mark.parametrize(
    "setting", ["playbook_vars_root=bottom", *(pytest.param(each, marks=pytest.mark.long) for each in SIBLINGS)]
)
def test_a_setting_that_hides_our_variables_is_refused_with_a_fix_that_works(tmp_path, inventory, setting):
    options = [ROOT / "playbooks/ports.yml", "-i", inventory]
    done = play(tmp_path, [setting], *options)
    assert done.returncode == 2 and setting.partition("=")[0] in done.stderr and "PLAY" not in done.stdout, (
        done.stdout + done.stderr
    )
    [config] = re.findall(r"ANSIBLE_CONFIG=(\S+)", done.stderr)
    assert play(tmp_path, [setting], *options, ANSIBLE_CONFIG=config).returncode == 0


def test_a_single_linked_role_finds_the_shared_filters_and_modules_without_any_configuration(tmp_path):
    (tmp_path / "linked").symlink_to(ROOT / "roles/audit")
    (tmp_path / "own.yml").write_text("""
- hosts: localhost
  gather_facts: false
  tasks:
    - {import_role: {name: linked}, when: false}
    - {compose_status: {}, when: false}
    - assert: {that: "['public'] | dns_failover_routed({'public': 'private'}) == ['private']"}
""")
    done = play(tmp_path, [], "own.yml", ANSIBLE_ROLES_PATH=str(tmp_path))
    assert done.returncode == 0, done.stdout + done.stderr
