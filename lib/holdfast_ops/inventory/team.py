"""What `init` and `move-state` add to an inventory so that it works the same from every operator's machine."""

import getpass
import json
import os
import re
import shlex
import shutil
from pathlib import Path


def variable_files(inventory: Path) -> list[Path]:
    """The files that may set variables: YAML and INI inventories, group_vars and host_vars."""
    found = [*inventory.glob("[!.]*"), *inventory.glob("*_vars/**/[!.]*")]
    return sorted(path for path in found if path.is_file() and path.suffix in ("", ".yml", ".yaml", ".ini"))


def command(inventory: Path, typed: str, name: str) -> str:
    """Build a value for playbook_command that has none of this machine's paths. `typed` is the argument of -i."""
    path = os.path.normpath(typed)
    return f"{name} <playbook> -i {shlex.quote(inventory.resolve().name if path.startswith(('/', '.')) else path)}"


def command_setting(playbook_command: str) -> str:
    return f"playbook_command: {json.dumps(playbook_command, ensure_ascii=False)}  # as alerts show it"


def pin_command(inventory: Path, typed: str, name: str) -> None:
    """Set playbook_command unless the inventory already does. Its default would write this machine's paths to the hosts."""
    lines = [line for file in variable_files(inventory) for line in file.read_text(errors="replace").splitlines()]
    if not any(re.match(r"[^#]*\bplaybook_command\b", line) for line in lines):
        (inventory / "group_vars/all").mkdir(parents=True, exist_ok=True)
        with (inventory / "group_vars/all/team.yml").open("a") as file:
            print(command_setting(command(inventory, typed, name)), file=file)


def add_first_operator(inventory: Path, key: str) -> None:
    """Copy the public half of `key` into operators/. A key that is only in an agent has no file to copy."""
    public = Path(os.path.expanduser(key.removesuffix(".pub") + ".pub"))
    if key and os.path.isfile(public):
        (inventory / "operators").mkdir()
        shutil.copyfile(public, inventory / "operators" / (re.sub(r"[^\w.@+-]", "_", getpass.getuser()) + ".pub"))
