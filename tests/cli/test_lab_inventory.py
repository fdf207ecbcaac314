"""The lab's inventory is like a user's: init writes it, and its vault is encrypted.

Each test uses a copy of the checkout, and starts no container.
"""

import json
import os
import shutil
import subprocess
import sys

import pytest

from tests.support import ROOT
from tests.support.programs import succeeded
from tests.support.releases import export
from tests.support.stubs import Reply, Stub

HOSTS = ["a1,{}.11,east,a", "b1,{}.12,east,b", "c1,{}.13,east,c", "dr1,{}.14,west,d", "ops1,{}.15"]
IMPORTS = (
    "from holdfast_cli.lab import hosts, secrets_files; from holdfast_ops.lab import inventory; "
    "from holdfast_cli.progress import Report; "
)
CREATE = "inventory.write(); print(secrets_files.make(Report('test', 1)))"


class Checkout:
    def __init__(self, root):
        self.root, self.state = root, root / ".lab"
        self.deployment = self.state / "deployment"
        self.vault = self.deployment / "group_vars/all/vault.yml"
        for name in ("bin", "cli", "lib", "plugins", "inventories/lab"):
            shutil.copytree(ROOT / name, root / name)
        for name in (".venv", "app", "playbooks", "runbooks", "roles", "pyproject.toml"):
            (root / name).symlink_to(ROOT / name)
        shutil.copy(ROOT / "ansible.cfg", root)

    def run(self, *command, **variables):
        environment = {
            "PATH": os.environ["PATH"],
            "LANG": "C.UTF-8",
            "HOME": str(self.root),
            "PYTHONPATH": "cli",
        } | variables
        return subprocess.run(
            command, cwd=self.root, env=environment, stdin=subprocess.DEVNULL, capture_output=True, text=True
        )

    def python(self, code, **variables):
        return succeeded(self.run(sys.executable, "-c", IMPORTS + code, **variables)).stdout.strip()

    def variables(self, *options):
        output = self.root / "inventory.json"  # on stdout, Ansible masks the vault's values
        succeeded(self.run(".venv/bin/ansible-inventory", "--list", "--output", output, *options))
        return json.loads(output.read_text())["_meta"]["hostvars"]


@pytest.fixture(scope="module")
def lab(tmp_path_factory):
    checkout = Checkout(tmp_path_factory.mktemp("checkout"))
    checkout.python(CREATE, HOLDFAST_LAB_PREFIX="172.30.99")
    return checkout


def test_the_inventory_is_what_init_writes_plus_one_file(lab):
    answers = [f"--host=lab-{host.format('172.30.99')}" for host in HOSTS]
    answers += [
        "--user=admin",
        f"--key={lab.state}/ssh/id_ed25519",
        f"--state-directory={lab.state}",
        "--admins=172.30.99.1",
    ]
    succeeded(
        lab.run(
            "bin/holdfast-deploy",
            "init",
            "mine",
            *answers,
            "--domain=holdfast.test",
            "--clients=any",
            "--backups=operations",
        )
    )
    mine = lab.root / "mine"
    (mine / "hosts.yml").write_text((mine / "hosts.yml").read_text().replace("-i mine", "-i inventories/lab"))
    (mine / "group_vars/all").mkdir(parents=True)
    for file in (lab.vault, ROOT / "inventories/lab/group_vars/all/containers.yml"):
        shutil.copy(file, mine / "group_vars/all")

    expected = lab.variables("-i", "mine", "--vault-password-file=.lab/secrets/vault_password")
    found = {
        host: {name: value for name, value in own.items() if not name.startswith("lab_")}
        for host, own in lab.variables().items()
    }
    assert found == expected
    assert (lab.deployment / "hosts.yml").read_text() == (mine / "hosts.yml").read_text()
    assert found["lab-a1"]["vault_monitoring_password"] == (lab.state / "secrets/monitoring_password").read_text()


def test_secrets_are_private_and_a_second_run_keeps_them_and_the_addresses(lab):
    files = [lab.vault, lab.deployment / "hosts.yml", *lab.state.glob("secrets/*"), *lab.state.glob("tokens/*")]
    before = [file.read_text() for file in files]
    assert lab.python(f"{CREATE}; print(inventory.address_prefix())").split() == ["unchanged", "172.30.99"]
    assert [file.read_text() for file in files] == before and before[0].startswith("$ANSIBLE_VAULT;")
    assert all(file.stat().st_mode & 0o077 == 0 for file in files)


def test_the_labs_vault_password_is_not_used_for_other_inventories(lab):
    shutil.copytree(lab.deployment, lab.root / "copy")
    done = lab.run(".venv/bin/ansible-inventory", "--list", "-i", "copy")
    assert done.returncode != 0 and "ANSIBLE_VAULT_PASSWORD_FILE" in done.stderr


def test_the_vault_is_not_rewritten_with_the_operators_production_password(lab):
    (lab.root / ".holdfast-vault-password").write_text("the production password\n")
    succeeded(lab.run("bin/holdfast-deploy", "token", "add", "billing", "--role=read", "-i", "inventories/lab"))
    assert lab.variables("-i", ".lab/deployment")["lab-a1"]["vault_app_api_tokens"][-1]["name"] == "billing"


def test_another_address_range_can_be_chosen_after_a_conflict(tmp_path):
    lab = Checkout(tmp_path)
    Stub(tmp_path / "bin/docker", {"network *": Reply(code=1)})
    create = "inventory.write(); hosts.make_network(Report('test', 1), hosts.Lab('172.30.77.0/24', '', []))"
    assert (
        "172.30.77.0/24"
        in lab.run(sys.executable, "-c", IMPORTS + create, PATH=str(tmp_path / "bin")).stderr.splitlines()[-1]
    )
    lab.python("inventory.write()", HOLDFAST_LAB_PREFIX="172.30.99")
    assert "172.30.99.11" in (lab.deployment / "hosts.yml").read_text()


@pytest.mark.parametrize("rotating", [False, pytest.param(True, marks=pytest.mark.long)])
def test_plain_ansible_reads_the_secrets_and_settings_of_a_lab_from_an_earlier_release(tmp_path, rotating):
    export("76714929", tmp_path, "cli", "pyproject.toml")
    subprocess.run(
        [sys.executable, "-c", "from holdfast_cli.lab import secrets_files as s; s.make()"],
        cwd=tmp_path / "cli",
        check=True,
    )
    lab = Checkout(tmp_path / "new")
    (tmp_path / ".lab").rename(lab.state)
    files = {"address_prefix": "172.30.98", "witness": "", "pki/ca.pem": "the CA", "images.lock.yml": "app: image"}
    journal = {"app_secret_key_previous": "the next key", "rotation": {"stage": "accept"}}
    for name, text in (files | ({"secrets/rotation.json": json.dumps(journal)} if rotating else {})).items():
        (lab.state / name).write_text(text)
    old = {file.name: file.read_text() for file in lab.state.glob("secrets/*")}

    found = lab.variables()["lab-a1"]
    assert (found["ansible_host"], found["witness_wanted"]) == ("172.30.98.11", True)
    assert found["app_log_level"] == "INFO" and "LOG_LEVEL is WARNING or ERROR" in found["verify_accepted"]
    assert found["vault_app_api_tokens"] == json.loads(old["api_tokens.json"])
    assert found["vault_app_secret_key"] == old["secret_key"]
    assert found["vault_redis_node_service_password"] == old["redis_service_password"]
    assert all(value in found.values() for name, value in old.items() if not name.endswith(".json"))
    assert found["vault_drill_token"] == (lab.state / "tokens/write").read_text()
    assert [found.get(f"vault_{name}") for name in journal] == (list(journal.values()) if rotating else ["", None])
    for name in ("pki/ca.pem", "images.lock.yml"):
        assert (lab.state / name).read_text() == (lab.deployment / name).read_text() == files[name]
