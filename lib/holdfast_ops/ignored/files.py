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

from .. import paths
from ..inventory.inventory_archive import GENERATED
from ..inventory.inventory_files import OTHER_NAMES, may_be_source
from .finding import Finding, nearest
from .written import ASSIGNMENT, Written, owner_name, shown, text_of

FOLDERS = ("group_vars", "host_vars")
#: Paths that are not meant to set variables: hidden files, documentation, copies and keys.
NOT_VARIABLES = re.compile(r"(^|/)\.|README|(~|\.(md|rst|bak|orig|disabled|j2|tmpl|pem|crt|key|pub))$")


def check(written: Written) -> Iterator[Finding]:
    for directory in written.directories:
        for path, reason in _unread(written, directory):
            name = str(path.relative_to(directory))
            if not (NOT_VARIABLES.search(name) or OTHER_NAMES.search(path.name) or _is_given_with_e(path)):
                yield Finding(name, f"{shown(path)} is ignored: {reason}.")
    yield from _outside_inventory(written)
    for file, text in (written.source_texts | {file: text_of(file) for file in sorted(written.loaded)}).items():
        for name in _repeated_keys(text):
            if name in written.catalog.settings or not written.is_shared:
                yield Finding(name, f"{shown(file)} sets {name} more than once, and only the last counts. Keep one.")


def _outside_inventory(written: Written) -> Iterator[Finding]:
    """Settings beside a repository's own playbooks. Ansible reads them only for those playbooks."""
    above = [Path.cwd(), *(parent for directory in written.directories for parent in directory.resolve().parents)]
    read = {os.path.realpath(file) for file in (*written.loaded, *paths.ROOT.glob("*/group_vars/*"))}
    for place in dict.fromkeys(place for parent in above for place in (parent, parent / "playbooks")):
        for file in _variable_files(written, place):
            if os.path.realpath(file) in read or _is_given_with_e(file) or _is_holdfasts(place):
                continue
            name = str(file.relative_to(place))
            if (settings := written.settings_in(file)) and not NOT_VARIABLES.search(name):
                yield Finding(
                    name,
                    f"Holdfast does not read {shown(file)}, which is outside the inventory. "
                    f"Set {', '.join(settings)} in the inventory, or list {name} in foreign_names.",
                )


def _variable_files(written: Written, place: Path) -> Iterator[Path]:
    """The files in this directory's group_vars and host_vars that are for hosts that Holdfast deploys."""
    groups = {group for group in written.groups if written.members(group) & written.hosts}
    for folder, owners in zip(FOLDERS, (groups, written.hosts), strict=True):
        with contextlib.suppress(OSError):
            for entry in sorted((place / folder).iterdir()):
                if owner_name(entry.name) in owners:
                    yield from sorted(filter(Path.is_file, [entry, *entry.rglob("*")]))


def _is_holdfasts(place: Path) -> bool:
    """Whether the directory is itself an inventory for Holdfast, or has the playbooks of another copy of it."""
    sources = map(text_of, place.glob("hosts*"))
    return (place / "_lock.yml").exists() or any("zones" in text and "operations" in text for text in sources)


def _is_given_with_e(file: Path) -> bool:
    return any(Path(option[1:]).absolute() == file for option in context.CLIARGS.get("extra_vars") or ())


def _unread(written: Written, directory: Path) -> Iterator[tuple[Path, str]]:
    for path in sorted(directory.glob("*")):
        if path.name in FOLDERS:
            for file in sorted(set(path.rglob("*")) - written.loaded):
                if not os.path.isdir(file) and (reason := _reason(written, path, file)):
                    yield file, reason
        elif os.path.isdir(path):
            if (folder := nearest(path.name, FOLDERS)) and written.settings_in(path):
                yield path, f"Ansible reads variables from {folder}. Put Holdfast's settings there"
        elif directory in written.sources and not (path in written.source_texts and may_be_source(path)):
            is_generated = path.name in (*GENERATED, "kit.ini")
            if not is_generated and written.settings_in(path):
                yield path, "it is not an inventory source. Put its settings into a .yml file in group_vars/all"


def _reason(written: Written, folder: Path, file: Path) -> str:
    """Why Ansible does not read this file below group_vars or host_vars, and the fix. Empty if it may be another's."""
    extensions = ["", *constants.YAML_FILENAME_EXTENSIONS]
    kind, names = ("group", list(written.groups)) if folder.name == "group_vars" else ("host", written.groups["all"])
    top = file.relative_to(folder).parts[0]
    owner = max((name for name in names if f"{top}.".startswith(f"{name}.")), key=len, default="")

    def is_deployed(name: str) -> bool:
        return bool(written.hosts & (written.members(name) if kind == "group" else {name}))

    settings = written.settings_in(file)
    if not owner:  # other playbooks may create this group or host while they run
        name, ours = owner_name(top), list(filter(is_deployed, names))
        meant = nearest(name, ours) or next((one for one in ours if name in re.split("[._]", one)), "")
        if not settings and (written.is_shared or not meant):
            return ""
        what, where = ", ".join(settings) or "its variables", meant or f"one of Holdfast's {kind}s"
        return f"the inventory has no {kind} {name}. Set {what} for {where}, or list the file in foreign_names"
    if not is_deployed(owner):
        return ""
    if not os.path.exists(file):
        return "it is a broken link. Correct it"
    if written.is_shared and not settings and not text_of(file).startswith("$ANSIBLE_VAULT"):
        return ""
    if top != owner and top.removeprefix(owner) in extensions:
        first = next(path for extension in extensions if (path := folder / f"{owner}{extension}").exists())
        return f"Ansible reads {shown(first)} instead. {'Move' if first.is_dir() else 'Merge'} it into that"
    return f"Ansible reads only {owner}.yml or {owner}/*.yml for this {kind}. Put the settings there"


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
