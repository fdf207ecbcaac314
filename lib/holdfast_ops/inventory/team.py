"""What `init` and `move-state` add to an inventory so that it works the same from every operator's machine."""

import getpass
import json
import os
import re
import shlex
import shutil
from collections.abc import Iterable
from pathlib import Path

from .inventory_files import create_variables_directory


def variable_files(inventory: Path) -> list[Path]:
    """The files that may set variables: YAML and INI inventories, group_vars and host_vars."""
    found = [*inventory.glob("[!.]*"), *inventory.glob("*_vars/**/[!.]*")]
    return sorted(path for path in found if path.is_file() and path.suffix in ("", ".yml", ".yaml", ".ini"))


def copy_problem(inventory: Path, state: Path, addresses: Iterable[str]) -> str:
    """An error message if the state directory belongs to an inventory that has none of these zones' addresses.

    A second clone has the same addresses, and a moved inventory leaves no original, so both pass. So does a dynamic
    inventory, whose files have no addresses to compare.
    """

    def words(directory: Path) -> set[str]:
        texts = (file.read_text(errors="replace") for file in variable_files(directory))
        return set(re.findall(r"[\w.-]+", " ".join(texts)))

    inventory, owner_file = inventory.resolve(), state / "inventory"
    try:
        owner = Path(owner_file.read_text(errors="replace").strip())
        if not owner.is_absolute() or owner.resolve() == inventory:
            return ""
        ours, theirs = words(inventory).intersection(addresses), words(owner)
    except OSError:
        return ""
    if not ours or not theirs or ours & theirs:
        return ""
    return (
        f"{state} (production_state_dir) belongs to {owner}, which has other hosts. A copied inventory shares its "
        "original's secrets and run records: create a second deployment with holdfast-deploy init. If this inventory "
        f"replaces the other, run: echo {shlex.quote(str(inventory))} > {shlex.quote(str(owner_file))}"
    )


def command(inventory: Path, typed: str, name: str) -> str:
    """Build a value for playbook_command that has none of this machine's paths. `typed` is the argument of -i."""
    path = os.path.normpath(typed)
    return f"{name} <playbook> -i {shlex.quote(inventory.resolve().name if path.startswith(('/', '.')) else path)}"


def command_setting(playbook_command: str) -> str:
    return f"playbook_command: {json.dumps(playbook_command, ensure_ascii=False)}  # as alerts show it"


def pin_command(inventory: Path, typed: str, name: str) -> None:
    """Set playbook_command unless the inventory already does.

    Its default would write this machine's paths to the hosts.
    """
    lines = [line for file in variable_files(inventory) for line in file.read_text(errors="replace").splitlines()]
    if not any(re.match(r"[^#]*\bplaybook_command\b", line) for line in lines):
        if note := create_variables_directory(inventory / "group_vars/all"):
            print(note)
        with (inventory / "group_vars/all/team.yml").open("a") as file:
            print(command_setting(command(inventory, typed, name)), file=file)


def add_first_operator(inventory: Path, key: str) -> None:
    """Copy the public half of `key` into operators/. A key that is only in an agent has no file to copy."""
    public = Path(os.path.expanduser(key.removesuffix(".pub") + ".pub"))
    if key and os.path.isfile(public):
        (inventory / "operators").mkdir()
        shutil.copyfile(public, inventory / "operators" / (re.sub(r"[^\w.@+-]", "_", getpass.getuser()) + ".pub"))
