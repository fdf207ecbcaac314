"""The lab's secrets. As in any deployment, playbooks/secrets.yml generates the vault and the tokens."""

import shutil
from pathlib import Path

from .. import paths
from ..deploy.inventory import evaluate
from ..playbook import COLLECTIONS, ansible, playbook_environment
from ..progress import Problem, Report
from . import inventory

ROLES = ("read", "write", "admin")
#: A copy from the vault, for logging in to the dashboards.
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
    """The private CAs that an administrator added to this machine, for the hosts and image builds."""
    pems = [place.read_text().strip() for place in sorted(Path("/usr/local/share/ca-certificates").rglob("*.crt"))]
    place = paths.STATE / "extra_ca.pem"
    place.unlink(missing_ok=True)
    if pems:
        inventory.write_private(place, "\n".join(pems) + "\n")


def remove(keep: tuple[str, ...] = ()) -> str:
    """Remove the lab's state, except logs, snapshots and the files named in `keep`."""
    for place in paths.STATE.iterdir():
        if place not in (paths.LOGS, paths.SNAPSHOTS) and place.name not in keep:
            shutil.rmtree(place) if place.is_dir() and not place.is_symlink() else place.unlink()
    return "removed"
