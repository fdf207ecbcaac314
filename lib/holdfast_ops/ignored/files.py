"""Files that Ansible does not read, and keys that it drops from the files that it does."""

import contextlib
import json
import os
import re
from collections import Counter
from collections.abc import Iterator
from pathlib import Path
from typing import Any

from ansible import constants, context

from ..inventory.inventory_archive import GENERATED
from ..inventory.inventory_files import OTHER_NAMES, may_be_source
from .finding import Finding, nearest
from .written import Written, shown, text_of

FOLDERS = ("group_vars", "host_vars")
#: Paths that are not meant to set variables: hidden files, documentation, copies and keys.
NOT_VARIABLES = re.compile(r"(^|/)\.|README|(~|\.(md|rst|bak|orig|disabled|j2|tmpl|pem|crt|key|pub))$")
ASSIGNMENT = re.compile(r"""^[ \t{"']*(\w+)["']?[ \t]*[:=]""", re.M)


def check(written: Written) -> Iterator[Finding]:
    for directory in written.directories:
        for path, reason in _unread(written, directory):
            name = str(path.relative_to(directory))
            if not (NOT_VARIABLES.search(name) or OTHER_NAMES.search(path.name) or _is_given_with_e(path)):
                yield Finding(name, f"{shown(path)} is ignored: {reason}.")
    for file, text in (written.source_texts | {file: text_of(file) for file in sorted(written.loaded)}).items():
        for name in _repeated_keys(text):
            yield Finding(name, f"{shown(file)} sets {name} more than once, and only the last counts. Keep one.")


def _is_given_with_e(file: Path) -> bool:
    return any(Path(option[1:]).absolute() == file for option in context.CLIARGS.get("extra_vars") or ())


def _unread(written: Written, directory: Path) -> Iterator[tuple[Path, str]]:
    for path in sorted(directory.glob("*")):
        if path.name in FOLDERS:
            for file in sorted(set(path.rglob("*")) - written.loaded):
                if not os.path.isdir(file):
                    yield file, _reason(written, path, file)
        elif os.path.isdir(path):
            if folder := nearest(path.name, FOLDERS):
                yield path, f"Ansible reads variables from {folder}. Rename it"
        elif directory in written.sources and not (path in written.source_texts and may_be_source(path)):
            names = {name for name in ASSIGNMENT.findall(text_of(path)) if "_" in name}
            if names & written.catalog.settings and path.name not in (*GENERATED, "kit.ini"):
                yield path, "it is not an inventory source. Put its settings into a .yml file in group_vars/all"


def _reason(written: Written, folder: Path, file: Path) -> str:
    """Why Ansible does not read this file below group_vars or host_vars, and the fix."""
    extensions = ["", *constants.YAML_FILENAME_EXTENSIONS]
    kind, names = ("group", list(written.groups)) if folder.name == "group_vars" else ("host", written.groups["all"])
    top = file.relative_to(folder).parts[0]
    owner = max((name for name in names if f"{top}.".startswith(f"{name}.")), key=len, default="")
    if not os.path.exists(file):
        return "it is a broken link. Correct it"
    if not owner:
        name = re.sub(r"\.(ya?ml|json)$", "", top)
        meant = nearest(name, names) or next((one for one in names if name in re.split("[._]", one)), "")
        fix = f"Rename it after {meant}" if meant else f"Name it after a {kind}, or remove it"
        return f"the inventory has no {kind} {name}. {fix}"
    if top != owner and top.removeprefix(owner) in extensions:
        first = next(path for extension in extensions if (path := folder / f"{owner}{extension}").exists())
        return f"Ansible reads {shown(first)} instead. {'Move' if first.is_dir() else 'Merge'} it into that"
    return f"Ansible reads only {owner}.yml or {owner}/*.yml for this {kind}. Rename it"


def _repeated_keys(text: str) -> list[str]:
    """Keys that occur twice in a JSON object or in an INI group's variables. Ansible warns about those in YAML."""
    scopes: list[list[str]] = []

    def add_object(pairs: list[tuple[str, Any]]) -> None:
        scopes.append([name for name, _ in pairs])

    with contextlib.suppress(ValueError):
        json.loads(text, object_pairs_hook=add_object)
    sections: dict[str, list[str]] = {}
    for group, body in re.findall(r"^\[(\S+):vars\](.*?)(?=^\[|\Z)", text, re.M | re.S):
        sections.setdefault(group, []).extend(ASSIGNMENT.findall(body))
    return [name for names in (*scopes, *sections.values()) for name, count in Counter(names).items() if count > 1]
