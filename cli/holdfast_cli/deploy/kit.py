"""`holdfast-deploy kit` prints the recovery kit, and `fetch-inventory` gets the inventory back with it. Neither writes to a repository."""

import argparse
import codecs
import configparser
import os
import re
import shlex
import shutil
import subprocess
import sys
import tempfile
import time
from collections.abc import Sequence
from pathlib import Path

from ..playbook import ansible
from ..progress import Problem
from ..version import commit
from . import extra_vars, inventory_archive, repository, site, ssh
from .inventory import evaluate, read_inventory
from .inventory_archive import Archive

PAGE = """\
# Holdfast recovery kit for {name}, printed on {date}.
# It opens every backup and secret. Keep it offline, away from the hosts and the control machine.
# Print it again after changing the backup repository, its keys or password, or the vault password.
#
# If every host and the control machine are lost:
#  1. Create empty Debian 13 servers for: {hosts}
#  2. On a new control machine, install restic and Holdfast {holdfast}, or a later version.
#  3. Save this page as kit.ini, keeping the indentation; lines that start with # can be left out.
#  4. holdfast-deploy fetch-inventory kit.ini {folder}
#  5. In {folder}, enter the new addresses and your SSH key. Keep the hosts' names.
#  6. holdfast-deploy run recover -i {folder} -e 'reason="every host was lost"'

[kit]
"""
NEXT = """Wrote {folder}: the inventory of {hosts}, backed up at {stored} by Holdfast {holdfast}.
The vault password is in {password}.{notes}

Enter the new hosts' addresses, your SSH key and firewall_admin_networks in it, and keep the hosts' names. Then run:
  {name} run recover -i {folder} -e 'reason="every host was lost"'"""
REQUIRED = ("hosts", "repository", "repository_password", "vault_password")
STORE = "while the deployment runs, `holdfast-deploy backup -i INVENTORY` stores the inventory"
CURES = {
    repository.Unreachable: "install restic on this machine, and check the network, the repository's address and its credentials",
    repository.Empty: f"check the repository's address; {STORE}",
    repository.WrongPassword: "use the kit of the deployment that owns this repository, and check repository_password for typos",
    repository.Damaged: "restore the repository from the bucket's old versions or the server's snapshots",
}
Kit = dict[str, str]


def print_kit(arguments: Sequence[str], name: str, environment: dict[str, str]) -> int:
    """Prints a kit only after it has opened the stored inventory. Errors go to stderr, because the output is usually redirected."""
    about = "Print the recovery kit, after testing it against the backup repository. Needs restic. Other options go to Ansible."
    parser = argparse.ArgumentParser(f"{name} kit", description=about)
    parser.add_argument("-i", "--inventory", required="ANSIBLE_INVENTORY" not in environment)
    parser.parse_known_args(arguments)
    try:
        kit = _from_inventory(arguments, environment)
        page = render(kit)
        _stored_inventory(parse(page, "the kit"), environment)
    except Problem as problem:
        print(f"Cause: {problem.cause}\nFix:   {problem.cure}", file=sys.stderr)
        return problem.code
    print(page, end="")
    return 0


def fetch_inventory(arguments: Sequence[str], name: str, environment: dict[str, str], default_password: Path) -> int:
    """`name` is the command as it is typed here. Writes nothing unless every check passes."""
    parser = argparse.ArgumentParser(f"{name} fetch-inventory", description="Download the inventory from the backup repository.")
    parser.add_argument("kit", type=Path, help=f"the page that `{name} kit` printed, as a file")
    parser.add_argument("folder", type=Path, help="new or empty directory for the inventory")
    given = parser.parse_args(arguments)
    password = Path(os.environ.get("ANSIBLE_VAULT_PASSWORD_FILE") or default_password).expanduser()
    try:
        kit = parse(_text(given.kit.read_bytes()), str(given.kit))
        if given.folder.exists() and any(given.folder.iterdir()):
            raise Problem(f"{given.folder} is not empty", "choose a new directory")
        archive, stored = _stored_inventory(kit, environment)
        _save_password(password, kit["vault_password"])
        _unpack(archive, given.folder.resolve())
    except OSError as problem:
        raise Problem(f"{problem.filename}: {problem.strerror}", "check the path and its permissions") from None
    copies = given.folder / inventory_archive.OUTSIDE
    notes = [f"The inventory refers to {path}. Copy {copies / key} there." for key, path in archive.outside.items()]
    if archive.holdfast != commit():
        notes.append(f"This is Holdfast {commit()}. The recovery builds the service from it, so it must not be the older of the two.")
    shown = {"folder": shlex.quote(str(given.folder)), "hosts": ", ".join(archive.hosts), "notes": "".join(f"\n{note}" for note in notes)}
    print(NEXT.format(name=name, stored=stored, holdfast=archive.holdfast, password=password, **shown))
    return 0


def trust_new_hosts(arguments: Sequence[str], environment: dict[str, str]) -> list[str]:
    """Before a recovery, ask about unknown SSH host keys as `site` does. Returns the arguments for the runbook."""
    given = site.understood([word for word in arguments if word not in ("--check", "-C")])
    rest = [word for word in arguments if word != "--accept-host-keys"]
    if given:
        # The runbook's own free text must not reach an Ansible that would treat it as a template.
        variables = [f"-e{text}" for text in given.extra_vars if not re.search(rf"\b({'|'.join(extra_vars.TEXT)})\b", text)]
        if inventory := read_inventory([*(f"-i{source}" for source in given.inventory), *variables], environment):
            site._with_keys(ssh.look(inventory.ways), given.accept_host_keys)
    return rest


def render(kit: Kit) -> str:
    about = {"date": time.strftime("%Y-%m-%d"), "holdfast": commit(), "hosts": kit["hosts"], "folder": shlex.quote(kit["name"])}
    fields = {key: value.strip().replace("\n", "\n  ") for key, value in kit.items() if value and key != "name"}
    return PAGE.format(name=kit["name"], **about) + "".join(f"{key} = {value}\n" for key, value in fields.items())


def parse(text: str, source: str) -> Kit:
    parser = configparser.ConfigParser(interpolation=None, delimiters=("=",))
    try:
        parser.read_string(text)
        kit = dict(parser["kit"])
    except (configparser.Error, KeyError):  # their messages would quote secrets
        raise Problem(f"{source} is not a recovery kit", "copy it from the line [kit] on, with the indentation of its keys") from None
    needed = (*REQUIRED, *repository.CREDENTIALS.get(kit.get("repository", "").partition(":")[0], ()))
    if missing := [key for key in needed if not kit.get(key)]:
        raise Problem(f"{source} lacks {', '.join(missing)}", "copy every line from [kit] to the end of the page")
    return kit


def _text(data: bytes) -> str:
    """PowerShell saves text as UTF-16."""
    encoding = "utf-16" if data.startswith((codecs.BOM_UTF16_LE, codecs.BOM_UTF16_BE)) else "utf-8-sig"
    return "\n".join(data.decode(encoding, errors="replace").splitlines())


def _from_inventory(arguments: Sequence[str], environment: dict[str, str]) -> Kit:
    kit: Kit | None = evaluate("lookup('recovery_kit', 'kit')", [], arguments, environment | {"ANSIBLE_LOG_PATH": os.devnull})
    if kit is None:
        raise Problem("Ansible cannot read the inventory", f"holdfast-deploy preflight {shlex.join(arguments)} shows why")
    if "cause" in kit:
        raise Problem(kit["cause"], kit["cure"])
    return kit


def _stored_inventory(kit: Kit, environment: dict[str, str]) -> tuple[Archive, str]:
    """The newest copy, and when it was stored."""
    source = repository.Repository(kit, inventory_archive.REPOSITORY)
    try:
        snapshot = source.snapshots()[-1]
        encrypted = source.read(snapshot["id"], f"/{inventory_archive.FILE}")
    except repository.RepositoryError as problem:
        raise Problem(str(problem), CURES[type(problem)]) from None
    stored = time.strftime("%Y-%m-%dT%H:%M:%SZ", time.gmtime(repository.seconds(snapshot["time"])))
    with tempfile.TemporaryDirectory() as directory:
        Path(directory, "password").write_text(kit["vault_password"])
        Path(directory, "archive").write_bytes(encrypted)
        own = {key: value for key, value in environment.items() if not key.startswith("ANSIBLE_VAULT_")}
        command = [str(ansible("ansible-vault")), "decrypt", "--vault-password-file=password", "archive"]
        if subprocess.run(command, env=own, cwd=directory, stdin=subprocess.DEVNULL, capture_output=True).returncode != 0:
            cure = f"set vault_password in the kit to the vault password of that time; {STORE} under the current one"
            raise Problem(f"the vault password does not open the inventory that was backed up at {stored}", cure)
        archive = Archive.loads(Path(directory, "archive").read_bytes())
    if set(archive.hosts).isdisjoint(kit["hosts"].replace(",", " ").split()):
        cause = f"the kit is for {kit['hosts']}, but {source.url} holds the inventory of {', '.join(archive.hosts)}"
        raise Problem(cause, "use that deployment's kit, or correct the repository's address; each deployment needs its own")
    return archive, stored


def _save_password(path: Path, password: str) -> None:
    if not path.exists():
        path.touch(mode=0o600)
        path.write_text(f"{password}\n")
    elif path.read_text(errors="replace").strip() != password:
        raise Problem(f"{path} holds another vault password", "export ANSIBLE_VAULT_PASSWORD_FILE=<a new file>, then run this again")


def _unpack(archive: Archive, folder: Path) -> None:
    """The folder appears complete or not at all."""
    folder.parent.mkdir(parents=True, exist_ok=True)
    draft = Path(tempfile.mkdtemp(prefix=f".{folder.name}-", dir=folder.parent))
    try:
        archive.unpack(draft)
        draft.rename(folder)
    finally:
        shutil.rmtree(draft, ignore_errors=True)
