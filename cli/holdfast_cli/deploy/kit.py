"""`holdfast-deploy kit` prints the recovery kit, and `fetch-inventory` gets the inventory back with it.

Neither writes to a repository.
"""

import codecs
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

import holdfast_repository as repository
from holdfast.options import Parser
from holdfast_ops.errors import Problem
from holdfast_ops.inventory import inventory_archive
from holdfast_ops.inventory.inventory_archive import Archive
from holdfast_ops.runbook import extra_vars
from holdfast_ops.vault import pipe
from holdfast_ops.version import commit

from . import site, ssh
from .inventory import evaluate, read_inventory
from .kit_page import Kit, parse, render, typos

NEXT = """Wrote {folder}: the inventory of {hosts}, backed up at {stored} by Holdfast {holdfast}.
The vault password is in {password}.{notes}

Enter the new hosts' addresses, your SSH key and firewall_admin_networks in it, and keep the hosts' names. Then run:
  {name} run recover -i {folder} -e 'reason="every host was lost"'"""
USE_ANOTHER_FILE = "export ANSIBLE_VAULT_PASSWORD_FILE=<a new file>, then run this again"
STORE = "while the deployment runs, `holdfast-deploy backup -i INVENTORY` stores the inventory"


def print_kit(arguments: Sequence[str], name: str, environment: dict[str, str]) -> int:
    """Print the recovery kit, after checking that it can open the inventory's backup.

    Errors go to stderr, because stdout is usually redirected.
    """
    about = (
        "Print the recovery kit, after testing it against the backup repository. Needs restic. "
        "Other options go to Ansible."
    )
    parser = Parser(f"{name} kit", description=about)
    parser.add_argument("-i", "--inventory", required="ANSIBLE_INVENTORY" not in environment)
    parser.parse_known_args(arguments)
    try:
        kit = _from_inventory(arguments, environment)
        page = render(kit)
        _open(page, "the kit")
    except Problem as problem:
        print(f"Cause: {problem.cause}\nFix:   {problem.fix}", file=sys.stderr)
        return problem.code
    print(page, end="")
    return 0


def fetch_inventory(arguments: Sequence[str], name: str, default_password: Path) -> int:
    """Run `fetch-inventory`.

    Writes nothing unless every check passes. `name` is the program name to show in messages.
    """
    parser = Parser(f"{name} fetch-inventory", description="Download the inventory from the backup repository.")
    parser.add_argument("kit", type=Path, help=f"the page that `{name} kit` printed, as a file")
    parser.add_argument("folder", type=Path, help="new or empty directory for the inventory")
    given = parser.parse_args(arguments)
    password = Path(os.environ.get("ANSIBLE_VAULT_PASSWORD_FILE") or default_password).expanduser()
    try:
        page = _text(given.kit.read_bytes())
        if given.folder.exists() and any(given.folder.iterdir()):
            raise Problem(f"{given.folder} is not empty", "choose a new directory")
        kit, archive, stored = _open(page, str(given.kit))
        _save_password(password, kit["vault_password"])
        _unpack(archive, given.folder.resolve())
    except OSError as error:
        raise Problem(f"{error.filename}: {error.strerror}", "check the path and its permissions") from None
    copies = given.folder / inventory_archive.OUTSIDE
    notes = [f"The inventory refers to {path}. Copy {copies / key} there." for key, path in archive.outside.items()]
    if archive.holdfast != commit():
        notes.append(
            f"This is Holdfast {commit()}. The recovery builds the service from it, "
            "so it must not be the older of the two."
        )
    shown = {
        "folder": shlex.quote(str(given.folder)),
        "hosts": ", ".join(archive.hosts),
        "notes": "".join(f"\n{note}" for note in notes),
    }
    print(NEXT.format(name=name, stored=stored, holdfast=archive.holdfast, password=password, **shown))
    return 0


def trust_new_hosts(arguments: Sequence[str], environment: dict[str, str]) -> list[str]:
    """Before a recovery, ask about unknown SSH host keys as `site` does. Returns the arguments for the runbook."""
    given = site.understood([word for word in arguments if word not in ("--check", "-C")])
    rest = [word for word in arguments if word != "--accept-host-keys"]
    if given:
        # Omit free-text arguments such as `reason`: outside a runbook, Ansible would render them as templates.
        variables = [
            f"-e{text}" for text in given.extra_vars if not re.search(rf"\b({'|'.join(extra_vars.TEXT)})\b", text)
        ]
        if inventory := read_inventory([*(f"-i{source}" for source in given.inventory), *variables], environment):
            site._trust_host_keys(ssh.look(inventory.connections), given.accept_host_keys)
    return rest


def _text(data: bytes) -> str:
    """Decode a saved kit, which is UTF-16 if PowerShell wrote it."""
    encoding = "utf-16" if data.startswith((codecs.BOM_UTF16_LE, codecs.BOM_UTF16_BE)) else "utf-8-sig"
    return "\n".join(data.decode(encoding, errors="replace").splitlines())


def _from_inventory(arguments: Sequence[str], environment: dict[str, str]) -> Kit:
    kit: Kit | None = evaluate(
        "lookup('recovery_kit', 'kit')", [], arguments, environment | {"ANSIBLE_LOG_PATH": os.devnull}
    )
    if kit is None:
        raise Problem(
            "Ansible cannot read the inventory", f"holdfast-deploy preflight {shlex.join(arguments)} shows why"
        )
    if "cause" in kit:
        raise Problem(kit["cause"], kit["fix"])
    return kit


def _open(page: str, source: str) -> tuple[Kit, Archive, str]:
    kit = parse(page, source)
    if changed := ", ".join(typos(page)):
        print(f"Warning: {source} does not match its checksums in {changed}. Trying it as it is.", file=sys.stderr)
    try:
        return kit, *_stored_inventory(kit)
    except Problem as problem:
        if not changed:
            raise
        raise Problem(
            problem.cause, f"compare {changed} of {source} with the printed page; if that is right, {problem.fix}"
        ) from None


def _stored_inventory(kit: Kit) -> tuple[Archive, str]:
    """The newest inventory backup and its timestamp."""
    try:
        with repository.opened(kit, inventory_archive.REPOSITORY) as source:
            snapshot = source.snapshots()[-1]
            encrypted = source.run("dump", snapshot["id"], f"/{inventory_archive.FILE}")
    except repository.RepositoryError as error:
        login, identity = (
            ("s3_key_id and s3_secret_key", "ca") if "s3_key_id" in kit else ("ssh_key and the user name", "host_keys")
        )
        fix = error.fix.format(**{name: name for name in kit}, login=login, identity=identity)
        raise Problem(str(error), f"{fix}; {STORE}" if isinstance(error, repository.Empty) else fix) from None
    stored = time.strftime("%Y-%m-%dT%H:%M:%SZ", time.gmtime(repository.seconds(snapshot["time"])))
    try:
        archive = Archive.loads(pipe.run("decrypt", encrypted, kit["vault_password"].encode()))
    except pipe.Rejected as error:
        fix = (
            "check vault_password for typos, or set it to the vault password of that time; "
            f"{STORE} under the current one"
        )
        raise Problem(f"cannot decrypt the inventory that was backed up at {stored}: {error.cause}", fix) from None
    if set(archive.hosts).isdisjoint(kit["hosts"].replace(",", " ").split()):
        cause = f"the kit is for {kit['hosts']}, but {source.url} holds the inventory of {', '.join(archive.hosts)}"
        raise Problem(
            cause, "use that deployment's kit, or correct the repository's address; each deployment needs its own"
        )
    return archive, stored


def _save_password(path: Path, password: str) -> None:
    if not path.exists():
        path.touch(mode=0o600)
        path.write_text(f"{password}\n")
    elif path.read_text(errors="replace").strip() != password and _script_output(path) != password:
        raise Problem(f"{path} holds another vault password", USE_ANOTHER_FILE)


def _script_output(path: Path) -> str | None:
    """Run the password file if it is executable, as Ansible does, and return its output; otherwise return None.

    The script may prompt, and its errors go to the terminal.
    """
    if not os.access(path, os.X_OK):
        return None
    options = ["--vault-id", "default"] if path.stem.endswith("-client") else []
    done = subprocess.run([path.absolute(), *options], stdout=subprocess.PIPE, text=True, errors="replace")
    if done.returncode != 0:
        raise Problem(f"the password script {path} exited with {done.returncode}", USE_ANOTHER_FILE)
    return done.stdout.strip()


def _unpack(archive: Archive, folder: Path) -> None:
    """Unpack atomically: the directory appears complete or not at all."""
    folder.parent.mkdir(parents=True, exist_ok=True)
    draft = Path(tempfile.mkdtemp(prefix=f".{folder.name}-", dir=folder.parent))
    try:
        archive.unpack(draft)
        draft.rename(folder)
    finally:
        shutil.rmtree(draft, ignore_errors=True)
