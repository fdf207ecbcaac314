"""The lab's secrets. As in any deployment, playbooks/secrets.yml generates the vault and the tokens."""

import shutil
from pathlib import Path

from holdfast_ops import paths
from holdfast_ops.environment import ansible
from holdfast_ops.errors import Problem
from holdfast_ops.lab import inventory

from ..deploy.inventory import evaluate
from ..playbook import COLLECTIONS, playbook_environment
from ..progress import Report

ROLES = ("read", "write", "admin")
#: A copy of the vault's monitoring password, for logging in to the dashboards.
MONITORING_PASSWORD = paths.SECRETS / "monitoring_password"


def make(report: Report) -> str:
    """Generate what is missing, and never replace a secret. Returns a note for the step's line."""
    _copy_extra_ca()
    if inventory.VAULT.exists() and MONITORING_PASSWORD.exists():
        return "unchanged"
    environment = playbook_environment() | COLLECTIONS | {"ANSIBLE_CONFIG": f"{paths.ROOT}/ansible.cfg"}
    options, fix = ["-i", str(paths.INVENTORY)], f"{paths.LAB} down, then {paths.LAB}"
    command = [str(ansible("ansible-playbook")), f"{paths.ROOT}/playbooks/secrets.yml", *options]
    report.command(command, cause="the lab's secrets could not be generated", env=environment)
    if not (password := evaluate("vault_monitoring_password", [], options, environment)):
        raise Problem(f"{paths.shown(inventory.VAULT)} cannot be read", fix)
    inventory.write_private(MONITORING_PASSWORD, password)
    return "created"


def _copy_extra_ca() -> None:
    """Copy this machine's private CA certificates to extra_ca.pem, for the hosts and image builds."""
    pems = [path.read_text().strip() for path in sorted(Path("/usr/local/share/ca-certificates").rglob("*.crt"))]
    path = paths.STATE / "extra_ca.pem"
    path.unlink(missing_ok=True)
    if pems:
        inventory.write_private(path, "\n".join(pems) + "\n")


def remove(keep: tuple[str, ...] = ()) -> str:
    """Remove the lab's state, except logs, snapshots and the files named in `keep`."""
    for path in paths.STATE.iterdir():
        if path not in (paths.LOGS, paths.SNAPSHOTS) and path.name not in keep:
            shutil.rmtree(path) if path.is_dir() and not path.is_symlink() else path.unlink()
    return "removed"
