"""The inventory's backup and the recovery kit, with the real commands, restic and servers.

Also checks that `site` refuses empty hosts that already have backups.
"""

import base64
import json
import os
import re
import shutil
import subprocess
import sys
from pathlib import Path

import pytest
import yaml
from holdfast_cli.deploy import init
from holdfast_ops import checklist

from tests.support import ROOT
from tests.support.host_variables import add_vault
from tests.support.init_arguments import ZONES, arguments
from tests.support.loaded_ansible import playbook
from tests.support.programs import succeeded, write_program
from tests.support.repositories.backup_host import Host
from tests.support.repositories.servers import served

pytestmark = pytest.mark.root  # the files are root's
VAULT_PASSWORD = "a vault password with = and # in it"
STORE, CHECK = (
    {"ansible.builtin.import_role": {"name": "backup", "tasks_from": "inventory"}},
    {"ansible.builtin.debug": {"msg": "{{ lookup('recovery_kit', 'checklist') | to_json | b64encode }}"}},
)


def roles_without_apt(place: Path) -> dict[str, str]:
    shutil.copytree(ROOT / "roles/backup", place / "roles/backup")
    (place / "roles/backup/tasks/restic.yml").write_text("[]\n")
    return {"ANSIBLE_ROLES_PATH": f"{place}/roles:{ROOT}/roles"}


def files(directory: Path) -> dict[str, bytes]:
    return {str(path.relative_to(directory)): path.read_bytes() for path in directory.rglob("*") if path.is_file()}


class Operator:
    """An operator with an inventory whose operations host is this machine.

    The homes `old` and `new` simulate two control machines.
    """

    def __init__(self, place: Path, server) -> None:
        self.place, self.server, self.inventory = place, server, place / "prod"
        assert init.main(arguments(self.inventory, ZONES), "init") == 0
        add_vault(self.inventory)
        self.set_variables(
            backup_repository=server.url,
            backup_access=server.authorize(place),
            **({"backup_ca_file": server.ca} if server.ca else {}),
        )
        for name in ("pki/ca.key", "pki/ca.pem", "images.lock.yml", "known_hosts", ".git/config"):
            (self.inventory / name).parent.mkdir(exist_ok=True)
            (self.inventory / name).write_text(f"# {name}\n")
        for home in ("old", "new"):
            (place / home).mkdir()
        self.password = place / "old/.holdfast-vault-password"
        self.password.write_text(f"{VAULT_PASSWORD}\n")
        self.roles = roles_without_apt(place)
        (place / "group_vars").symlink_to(ROOT / "playbooks/group_vars")

    def set_variables(self, **variables) -> None:
        (self.inventory / f"group_vars/all/{next(iter(variables))}.yml").write_text(yaml.safe_dump(variables))

    def run_task(self, task: dict) -> str:
        (self.place / "play.yml").write_text(
            json.dumps([{"hosts": "operations", "gather_facts": False, "tasks": [task]}])
        )
        given = {
            "ansible_connection": "local",
            "ansible_python_interpreter": sys.executable,
            "__backup_packages": {"changed": False},
        }
        given |= {
            "__backup_programs": f"{self.place}/programs",
            "__backup_access_directory": f"{self.place}/etc/restic",
        }
        env = self.roles | {"ANSIBLE_VAULT_PASSWORD_FILE": str(self.password), "CACHE_DIRECTORY": f"{self.place}/cache"}
        return succeeded(playbook(self.place / "play.yml", "-i", self.inventory, "-e", json.dumps(given), **env)).stdout

    def checklist(self) -> list[bool]:
        """Whether each of the checklist's items about off-site backups passes."""
        status = json.loads(base64.b64decode(re.search(r'"msg": "(.*)"', self.run_task(CHECK))[1]))
        restic = [
            self.place / "programs/holdfast-restic",
            self.place / "etc/restic",
            "--no-lock",
            "snapshots",
            "--json",
            "--latest=1",
        ]
        done = subprocess.run(
            restic, capture_output=True, text=True, env=os.environ | {"CACHE_DIRECTORY": f"{self.place}/cache"}
        )
        listed = {"rc": done.returncode, "stdout": done.stdout, "stderr": done.stderr}
        return [item["passed"] for item in checklist.recovery_items(status, listed)]

    def run_cli(self, home: str, *words: str) -> subprocess.CompletedProcess[str]:
        env = {name: value for name, value in os.environ.items() if not name.startswith("ANSIBLE_")} | {
            "HOME": str(self.place / home)
        }
        return subprocess.run(
            [sys.executable, ROOT / "bin/holdfast-deploy", *words],
            env=env,
            cwd=self.place,
            capture_output=True,
            text=True,
        )

    def fetch(self, kit: str, folder: str = "fetched", **saved: str) -> subprocess.CompletedProcess[str]:
        (self.place / "kit.ini").write_text(kit, **saved)
        return self.run_cli("new", "fetch-inventory", "kit.ini", folder)


@pytest.fixture
def operator(request, tmp_path):
    with served(getattr(request, "param", "sftp")) as server:
        made = Operator(tmp_path, server)
        made.run_task(STORE)
        yield made


@pytest.mark.parametrize("operator", ["sftp", pytest.param("s3", marks=pytest.mark.long)], indirect=True)
def test_the_kit_alone_is_enough_to_fetch_the_inventory(operator):
    kit, stored = succeeded(operator.run_cli("old", "kit", "-i", "prod")).stdout, files(operator.server.repositories)
    assert len(kit.splitlines()) <= 60, "the kit must fit on one page"
    succeeded(operator.fetch(re.sub(r"(?m)^#.*\n", "", kit), encoding="utf-16", newline="\r\n"))
    expected = {
        name: data for name, data in files(operator.inventory).items() if name not in ("known_hosts", ".git/config")
    }
    expected |= {".outside/backup_ca_file": Path(operator.server.ca).read_bytes()} if operator.server.ca else {}
    assert files(operator.place / "fetched") == expected
    assert (operator.place / "new/.holdfast-vault-password").read_text().strip() == VAULT_PASSWORD
    assert files(operator.server.repositories) == stored


@pytest.mark.long
def test_the_inventory_is_stored_again_only_after_a_change(operator):
    assert "changed=0" in operator.run_task(STORE) and operator.checklist() == [True, True]
    (operator.inventory / "images.lock.yml").write_text("# after a rollout\n")
    assert operator.checklist() == [True, True]
    operator.set_variables(app_replicas=3)
    assert operator.checklist() == [True, False]
    assert (
        "changed=1" in operator.run_task(STORE)
        and "changed=0" in operator.run_task(STORE)
        and operator.checklist() == [True, True]
    )
    succeeded(operator.fetch(operator.run_cli("old", "kit", "-i", "prod/hosts.yml").stdout))
    assert (operator.place / "fetched/group_vars/all/app_replicas.yml").exists()


@pytest.mark.long
def test_bad_input_is_refused_and_nothing_is_written(operator):
    kit, stored = succeeded(operator.run_cli("old", "kit", "-i", "prod")).stdout, files(operator.server.repositories)

    def refused(text: str, expected: str, folder: str = "fetched") -> None:
        done = operator.fetch(text, folder)
        assert done.returncode == 1 and expected in done.stdout and "Fix:" in done.stdout, done.stdout + done.stderr
        assert (
            not list(operator.place.glob("*fetched*"))
            and not (operator.place / "new/.holdfast-vault-password").exists()
        )
        assert VAULT_PASSWORD not in done.stdout

    def with_field(field: str, value: str) -> str:
        return re.sub(rf"(?m)^{field} = .*(\n  .*)*", f"{field} = {value}", kit.partition("[checksums]")[0])

    refused(with_field("vault_password", "another"), "vault_password")
    refused(with_field("repository_password", "that of another deployment"), "repository_password")
    refused(with_field("hosts", "x1, y1, z1"), "x1, y1, z1")
    refused(with_field("repository", f"{operator.server.url}/empty"), "/empty/_inventory")
    refused(kit[: kit.index("ssh_key")], "ssh_key")
    key = kit.splitlines().index("ssh_key = " + (operator.place / "key").read_text().splitlines()[0]) + 2
    mistyped = kit.replace(kit.splitlines()[key], kit.splitlines()[key].swapcase())
    refused(mistyped, f"line {key + 1} (ssh_key)")
    refused(mistyped.partition("[checksums]")[0], "ssh_key")
    refused(kit, "prod", folder="prod")
    with operator.server.identity_replaced():
        refused(kit, operator.server.identity_error)
    assert files(operator.server.repositories) == stored
    for part in ("data", "snapshots"):
        for file in filter(Path.is_file, (operator.server.repositories / "_inventory" / part).rglob("*")):
            file.write_bytes(file.read_bytes()[::-1])
        refused(kit, "damaged")


@pytest.mark.long
def test_an_edited_kit_and_a_password_script_are_accepted(operator):
    kit = succeeded(operator.run_cli("old", "kit", "-i", "prod")).stdout.replace("hosts = ", "hosts = another, ", 1)
    for script, code in (("echo another", 1), ("exit 3", 1), (f"echo '{VAULT_PASSWORD}'", 0)):
        write_program(operator.place / "new/.holdfast-vault-password", f"#!/bin/sh\n{script}\n")
        assert operator.fetch(kit).returncode == code


@pytest.mark.long
def test_no_incomplete_kit_is_printed(operator):
    def refused(expected: str) -> None:
        done = operator.run_cli("old", "kit", "-i", "prod")
        assert (done.returncode, done.stdout) == (1, "") and expected in done.stderr, done.stdout + done.stderr

    operator.password.write_text("changed since the last deployment")
    refused("holdfast-deploy backup")
    operator.set_variables(pki_ca_key_file=f"{operator.place}/old/pki/ca.key")
    refused("holdfast-deploy move-state")
    assert operator.checklist() == [True, False]
    operator.set_variables(backup_repository="{{ operations_repository }}")
    refused("backup_repository")
    assert operator.checklist() == [False], "backups on the region's own operations host must fail the checklist"


@pytest.mark.long
def test_empty_hosts_are_refused_if_backups_exist_under_their_names(tmp_path, monkeypatch):
    with served("sftp") as server:
        host = Host(tmp_path, server.url, server.authorize(tmp_path))
        host.env |= roles_without_apt(tmp_path)
        host.variables["backup_server_host"] = "a1"
        on_operations = {
            "backup_repository": "rest:https://127.0.0.1:1/",
            "backup_server_directory": str(server.repositories),
        }
        for verbs, variables in (
            (["unused"], on_operations),
            (["unused", "repository", "unused"], {}),
            (["unused"], on_operations),
        ):
            code, output = host.play(*verbs, **variables)
            assert code == 0, output
        assert host.backup(monkeypatch) == 0
        stored = files(server.repositories)
        for variables in ({}, on_operations, {"backup_repository_password": "that of a new inventory"}):
            code, output = host.play("unused", **variables)
            assert code == 2 and "run recover" in output, output
        assert files(server.repositories) == stored
