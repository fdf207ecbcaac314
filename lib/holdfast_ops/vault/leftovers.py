"""Detects what a merge leaves in the vault's directory: conflict markers, and copies that Ansible would also load."""

import contextlib
import re
import shlex
from collections.abc import Sequence
from pathlib import Path

from ansible.parsing.dataloader import DataLoader

from ..checkout import git
from ..errors import Problem
from . import PATH
from .file import Vault
from .keys import Key

CONFLICT = re.compile(rb"^<{7} .*^>{7} ", re.MULTILINE | re.DOTALL)


def check_conflicts(inventory: Path) -> None:
    """Raise a Problem for a file with conflict markers.

    Ansible would only report a format error, without the file's name.
    """
    files = [file for file in _loaded_files(inventory) if _has_conflict(file)]
    if inventory / PATH in files:
        here = f"git -C {shlex.quote(str(inventory))}"
        if git(inventory, "ls-files", "--unmerged", "--", PATH):
            # In a rebase or after `git stash pop`, "ours" is the pulled side.
            side = "--theirs" if git(inventory, "rev-parse", "--verify", "MERGE_HEAD") else "--ours"
            fix = f"take the pulled vault with `{here} checkout {side} -- {PATH}`, then repeat your own change to it"
        else:
            fix = f"restore an intact version from `{here} log -- {PATH}`, then repeat the changes that it lacks"
        raise Problem(f"{inventory / PATH} has an unresolved Git merge conflict", fix)
    if files:
        raise Problem(
            f"{files[0]} has an unresolved Git merge conflict",
            "resolve it, or delete the file if it is a merge tool's copy",
        )


def check_copies(inventory: Path, keys: Sequence[Key]) -> None:
    """Raise a Problem if another file in group_vars/all sets the vault's variables, because file names would decide
    which wins.

    Other directories are not checked: a group or a host may override a secret on purpose.
    """
    names = {}
    for file in _loaded_files(inventory):
        with contextlib.suppress(Problem):  # Ansible reports a file that it cannot load
            names[file] = {name for name in Vault(file, keys).names() if name.startswith("vault_")}
    own = names.pop(inventory / PATH, set())
    if copies := [file for file in names if names[file] & own and not file.samefile(inventory / PATH)]:
        cause = (
            f"variables of the vault, such as {min(names[copies[0]] & own)}, "
            f"are also set in {', '.join(map(str, copies))}"
        )
        raise Problem(
            f"{cause}, which can bring back old secrets and revoked tokens",
            "move copies of the vault out of the inventory",
        )


def _loaded_files(inventory: Path) -> list[Path]:
    return [Path(name) for name in DataLoader().find_vars_files(str(inventory / "group_vars"), "all")]


def _has_conflict(file: Path) -> bool:
    with contextlib.suppress(OSError):
        return bool(CONFLICT.search(file.read_bytes()))
    return False
