"""Generates the lab's inventory in its state directory, with the code behind `holdfast-deploy init`."""

import os
import re
import secrets
import shlex
from pathlib import Path

from .. import paths
from ..errors import Problem
from ..files import write_atomically
from ..inventory import hosts_file
from ..inventory.decisions import Decisions, Host

#: Name -> (last octet of the address, region, zone).
HOSTS = {
    "lab-a1": (11, "east", "a"),
    "lab-b1": (12, "east", "b"),
    "lab-c1": (13, "east", "c"),
    "lab-dr1": (14, "west", "d"),
    "lab-ops1": (15, "", ""),
}
USER = "admin"
HOSTS_FILE = paths.DEPLOYMENT / "hosts.yml"
VARIABLES = paths.DEPLOYMENT / "group_vars/all"
VAULT = VARIABLES / "vault.yml"
WITNESS = VARIABLES / "witness.yml"
CONTAINERS = paths.INVENTORY / "group_vars/all/containers.yml"
PREFIX_FILE = paths.STATE / "address_prefix"
#: Parts of the inventory that scripts expect directly in the state directory, such as .lab/pki/ca.pem.
LINKED = ("pki", "images.lock.yml", "versions.lock.yml", "sbom")


def address_prefix() -> str:
    """The first three octets of every address. `write` pins them for the life of the lab."""
    if os.access(PREFIX_FILE, os.R_OK):
        return PREFIX_FILE.read_text().strip()
    prefix = os.environ.get("HOLDFAST_LAB_PREFIX", "172.30.77")
    if not re.fullmatch(r"((25[0-5]|(2[0-4]|1[0-9]|[1-9])?[0-9])\.){3}", f"{prefix}."):
        raise Problem(
            f"HOLDFAST_LAB_PREFIX is {prefix!r}", "give the first three numbers of an IPv4 address, such as 172.30.99"
        )
    return prefix


def forget_addresses() -> None:
    """Delete the saved address prefix and hosts.yml, so that the next `write` can use another prefix."""
    for file in (PREFIX_FILE, HOSTS_FILE):
        file.unlink(missing_ok=True)


def hosts_text() -> str:
    prefix = address_prefix()
    hosts = [Host(name, f"{prefix}.{number}", region, zone) for name, (number, region, zone) in HOSTS.items()]
    answers = Decisions(
        hosts, USER, str(paths.SSH_KEY), domain="holdfast.test", admins=[f"{prefix}.1/32"], clients=["any"], backups=""
    )
    typed = paths.INVENTORY if paths.INSTALLED else paths.shown(paths.INVENTORY)
    return hosts_file.text(answers, str(paths.STATE), f"{paths.DEPLOY} <playbook> -i {shlex.quote(str(typed))}")


def write() -> None:
    """Create the missing inventory files, and update containers.yml.

    An existing hosts.yml is kept: the user may have edited it.
    """
    for directory in (paths.SECRETS, paths.DEPLOYMENT, VARIABLES):
        directory.mkdir(mode=0o700, parents=True, exist_ok=True)
    PREFIX_FILE.write_text(address_prefix())
    if not HOSTS_FILE.exists():
        write_private(HOSTS_FILE, hosts_text())
    if not paths.VAULT_PASSWORD.exists() and not VAULT.exists():
        write_private(paths.VAULT_PASSWORD, secrets.token_hex(32))
    write_private(VARIABLES / CONTAINERS.name, CONTAINERS.read_text())
    for name in LINKED:
        if not os.path.lexists(link := paths.STATE / name):
            link.symlink_to(Path(paths.DEPLOYMENT.name, name))


def add_witness() -> None:
    write_private(WITNESS, "witness_wanted: true\n")


def write_private(file: Path, text: str) -> None:
    write_atomically(file, text.encode(), 0o600)
