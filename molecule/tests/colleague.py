"""The lab's second operator, who has an empty home directory, a fresh clone, the vault password and an SSH key of their own."""

import json
import secrets
import shutil
from pathlib import Path

import yaml
from ansible.parsing.vault import VaultLib, VaultSecret
from git_clones import clone, commit
from holdfast_cli import paths
from holdfast_cli.lab import hosts
from regions import runbook

#: Left out, along with every variable that points into the lab's state directory, so that the defaults for real inventories apply.
LAB_ONLY = {"accept_stale_checkout", "rotation_names"}


def lab_vault() -> dict[str, object]:
    files = {path.name: path.read_text().strip() for path in paths.SECRETS.iterdir()}
    rotated = ("secret_key", "redis_service_password", "redis_operator_password", "redis_replica_password")
    files = {f"{name}_previous": "" for name in rotated} | files
    vault: dict[str, object] = {"vault_app_api_tokens": json.loads(files.pop("api_tokens.json"))}
    vault["vault_drill_token"] = (paths.TOKENS / "write").read_text()
    return vault | {f"vault_{name.replace('redis_', 'redis_node_').replace('secret_key', 'app_secret_key')}": files[name] for name in files}


def write_repository(place: Path, password: str) -> None:
    """The lab's inventory in the layout that `site` gives a real one. The proof `team` has `site` itself write one."""
    shutil.copytree(paths.INVENTORY, place, ignore=shutil.ignore_patterns("state.py", "__pycache__"))
    for file in place.glob("group_vars/*/*.yml"):
        variables = yaml.safe_load(file.read_text())
        kept = {name: value for name, value in variables.items() if name not in LAB_ONLY and "lab_state_dir" not in str(value)}
        file.write_text(yaml.safe_dump(kept))
    settings = {
        "lab_address_prefix": hosts.address_prefix(),
        "backup_wanted": (paths.STATE / "backups").exists(),
        "ansible_user": "admin",
        "ansible_ssh_common_args": "-o UserKnownHostsFile=/dev/null -o IdentitiesOnly=yes",  # ssh would find the real home directory
    }
    (place / "group_vars/all/team.yml").write_text(yaml.safe_dump(settings))
    vault = VaultLib([("default", VaultSecret(password.encode()))]).encrypt(yaml.safe_dump(lab_vault()))
    (place / "group_vars/all/vault.yml").write_bytes(vault)
    shutil.copytree(paths.PKI, place / "pki")
    shutil.copytree(paths.SSH_KEY.with_name("operators"), place / "operators")
    for file in (paths.KNOWN_HOSTS, *paths.STATE.glob("*.lock.yml")):
        shutil.copy(file, place)
    commit(place)


class Colleague:
    def __init__(self, place: Path) -> None:
        home, password = place / "home", secrets.token_hex(16)
        home.mkdir()
        write_repository(place / "origin", password)
        (place / "password").write_text(password)
        self.inventory, self.evidence = clone(place / "origin", place / "clone"), home / "holdfast-clone/evidence"
        self.environment = {
            "HOME": str(home),
            "ANSIBLE_VAULT_PASSWORD_FILE": str(place / "password"),
            "HOLDFAST_SSH_KEY": str(paths.SSH_KEY.with_name("colleague")),
            "SSH_AUTH_SOCK": "",
        }

    def runbook(self, name: str, **variables: object):
        return runbook(name, evidence=self.evidence, machine={"inventory": self.inventory, **self.environment}, **variables)
