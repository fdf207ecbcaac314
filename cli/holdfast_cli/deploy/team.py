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


def pin_command(inventory: Path, typed: str, name: str) -> None:
    """Set playbook_command, whose default has this machine's paths and is written to the hosts. `typed` is the argument of -i."""
    files = {file: file.read_text(errors="replace") for file in variable_files(inventory)}
    if any(re.search(r"(?m)^[^#]*\bplaybook_command\b", line) for text in files.values() for line in text.splitlines()):
        return
    path = os.path.normpath(typed)
    command = f"{name} <playbook> -i {shlex.quote(inventory.resolve().name if path.startswith(('/', '.')) else path)}"
    setting = f"playbook_command: {json.dumps(command, ensure_ascii=False)}  # as alerts show it\n"
    if (one_file := inventory / "hosts.yml") in files and not (inventory / "group_vars").exists():  # new, from init
        one_file.write_text(re.sub(r"(?m)^( *)production_state_dir: .*\n", lambda line: line[0] + line[1] + setting, files[one_file]))
    else:
        with (inventory / "group_vars/all/team.yml").open("a") as file:
            file.write(setting)


def add_first_operator(inventory: Path, key: str) -> None:
    """`key` is the answer to init. A key in an agent has no file to copy."""
    public = Path(os.path.expanduser(key.removesuffix(".pub") + ".pub"))
    if key and os.path.isfile(public):
        (inventory / "operators").mkdir()
        shutil.copyfile(public, inventory / "operators" / (re.sub(r"[^\w.@+-]", "_", getpass.getuser()) + ".pub"))
