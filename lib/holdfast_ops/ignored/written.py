"""What the operator wrote: every definition of a variable, with its file, the hosts it reaches and its precedence."""

import os
import re
from collections.abc import Iterator, Mapping
from dataclasses import dataclass
from functools import cached_property
from pathlib import Path
from typing import Any

from ansible.inventory.host import Host
from ansible.utils.vars import load_extra_vars

from .catalog import Catalog
from .finding import nearest

GROUPS = ("zones", "operations", "monitors", "name_servers", "holdfast")
ASSIGNMENT = re.compile(r"""^[ \t{"']*(\w+)["']?[ \t]*[:=]""", re.M)


@dataclass(frozen=True)
class Definition:
    """Of two definitions that reach a host, the one with the higher `rank` wins. Generated variables have no `file`."""

    name: str
    value: Any
    owner: str
    file: Path | None
    hosts: frozenset[str]
    rank: tuple[Any, ...]

    @property
    def place(self) -> str:
        return f"{shown(self.file)} ({self.owner})" if self.file else self.owner


def is_own_group(name: str) -> bool:
    return name in GROUPS or name.startswith("region_")


def owner_name(entry: str) -> str:
    """The group or host that an entry of group_vars or host_vars is named after."""
    return re.sub(r"\.(ya?ml|json)$", "", entry)


def shown(path: Path) -> Path:
    return path.relative_to(Path.cwd()) if path.is_relative_to(Path.cwd()) else path


def text_of(file: Path) -> str:
    """A file's text for searching, even if it is UTF-16. Empty if it cannot be read, or is a pipe."""
    if not (os.path.isfile(file) and os.access(file, os.R_OK)):
        return ""
    with file.open("rb") as stream:
        return stream.read(1 << 20).replace(b"\0", b"").decode("utf-8-sig", errors="ignore")


class Written:
    """Reads Ansible's parsed inventory. Raises AnsibleError if a file of variables cannot be loaded."""

    def __init__(self, inventory: Any, loader: Any, precedence: list[str]) -> None:
        self._loader, self._precedence = loader, precedence
        self.catalog = Catalog()
        self.extra_vars = {str(name): value for name, value in load_extra_vars(loader).items()}
        self.groups: dict[str, list[str]] = inventory.get_groups_dict()
        self.hosts = self.members("zones", "operations", "name_servers")
        self.sources = [Path(source).absolute() for source in inventory._sources if os.path.exists(source)]
        self.directories = list(dict.fromkeys(path if path.is_dir() else path.parent for path in self.sources))
        parsed = [Path(file).absolute() for file in inventory._inventory.processed_sources if file]
        self.source_texts = {file: text_of(file) for file in parsed}
        #: The files in group_vars and host_vars that Ansible reads for some group or host.
        self.loaded: set[Path] = set()
        entities = [*inventory.groups.values(), *inventory.hosts.values()]
        entities += [] if "localhost" in inventory.hosts else [Host("localhost")]
        self.definitions = [definition for entity in entities for definition in self._definitions(entity)]

    def members(self, *groups: str) -> frozenset[str]:
        return frozenset(host for group in groups for host in self.groups.get(group, []))

    def settings_in(self, path: Path) -> list[str]:
        """Holdfast's settings in a file or below a directory. Single words, such as `region`, could be anyone's."""
        files = path.rglob("*") if os.path.isdir(path) else [path]
        names = {name for file in files for name in ASSIGNMENT.findall(text_of(file)) if "_" in name}
        return sorted((names & self.catalog.settings) - {"ansible_host"})

    @cached_property
    def is_shared(self) -> bool:
        """Whether there are signs of other playbooks: hosts, groups or group_vars that are not for Holdfast."""
        if self.members("all") - {"localhost"} - self.members(*filter(is_own_group, self.groups)):
            return True
        entries = [entry for directory in self.directories for entry in directory.glob("group_vars/[!.]*")]
        names = {owner_name(entry.name) for entry in entries if not self.settings_in(entry)}
        names = {name for name in names if "." not in name} | {name for name, hosts in self.groups.items() if hosts}
        # A group of exactly our hosts, such as `production`, is another name for them.
        others = {name for name in names - {"all", "ungrouped"} if self.members(name) != self.hosts}
        return any(not is_own_group(name) and not nearest(name, GROUPS) for name in others)

    def foreign_names(self) -> list[str]:
        values = [one.value for one in self.definitions if one.name == "foreign_names"]
        return re.findall(r"[^\s,\[\]'\"]+", str([*values, self.extra_vars.get("foreign_names", "")]))

    def _definitions(self, entity: Any) -> Iterator[Definition]:
        kind = "host" if isinstance(entity, Host) else "group"
        owner = f"{kind} {entity.name}"
        hosts = frozenset([entity.name]) if kind == "host" else self.members(entity.name)
        files = [
            (number, Path(file))
            for number, directory in enumerate(self.directories, 1)
            for file in self._loader.find_vars_files(f"{directory}/{kind}_vars", entity.name)
        ]
        self.loaded.update(file for _, file in files)
        for name, value in entity.vars.items():
            source = next((file for file, text in self.source_texts.items() if str(name) in text), None)
            yield Definition(str(name), value, owner, source, hosts, self._rank(entity, 0))
        if hosts and not hosts & self.hosts:  # other people's files may need another vault password
            return
        for position, (number, file) in enumerate(files):
            # Use the options of Ansible's host_group_vars, which shares this cache.
            content = self._loader.load_from_file(str(file), cache="all", unsafe=True, trusted_as_template=True)
            for name, value in content.items() if isinstance(content, Mapping) else ():
                yield Definition(str(name), value, owner, file, hosts, (*self._rank(entity, number), position))

    def _rank(self, entity: Any, directory: int) -> tuple[Any, ...]:
        """Ansible's order of precedence. `directory` counts from 1; 0 stands for the inventory source itself."""
        if isinstance(entity, Host):
            return len(self._precedence), directory
        layer = f"{'all' if entity.name == 'all' else 'groups'}{'_plugins' if directory else ''}_inventory"
        order = self._precedence.index(layer) if layer in self._precedence else -1
        return order, directory, entity.depth, entity.priority, entity.name
