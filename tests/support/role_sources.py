"""Read the roles, playbooks and runbooks as data."""

from collections.abc import Iterator
from pathlib import Path
from typing import Any

import yaml

#: Task keys that hold a bare Jinja expression, and keys that hold a message.
CONDITIONS = {"when", "that", "until", "failed_when", "changed_when"}
MESSAGES = {"fail_msg", "success_msg", "msg"}
IMPORT = "ansible.builtin.import_playbook"


class Loader(yaml.CSafeLoader):
    """PyYAML's safe loader, extended to read `!vault` and other tagged scalars as plain strings."""


Loader.add_multi_constructor(
    "!", lambda loader, _suffix, node: loader.construct_scalar(node) if isinstance(node, yaml.ScalarNode) else None
)


def load(path: Path) -> Any:
    return yaml.load(path.read_text(), Loader)  # noqa: S506 - a safe loader


def runbooks(root: Path) -> list[Path]:
    """The runbooks. A file whose name starts with an underscore holds plays that a runbook imports."""
    return sorted((root / "runbooks").glob("[!_]*.yml"))


def located_plays(runbook: Path) -> Iterator[tuple[Path, int, dict[str, Any]]]:
    """Yield (file, line, play) in the order of a run. An import from the same directory is replaced by its plays."""
    nodes = yaml.compose(runbook.read_text(), Loader).value
    for node, play in zip(nodes, load(runbook), strict=True):
        if IMPORT in play and "/" not in play[IMPORT]:
            yield from located_plays(runbook.with_name(play[IMPORT]))
        else:
            yield runbook, node.start_mark.line + 1, play


def runbook_plays(runbook: Path) -> list[dict[str, Any]]:
    return [play for _, _, play in located_plays(runbook)]


def roles(root: Path) -> list[Path]:
    return sorted(path for path in (root / "roles").iterdir() if path.is_dir() and path.name != "_common")


def tasks(listed: Any) -> Iterator[dict[str, Any]]:
    """Yield every task and block in a task list, recursively."""
    for task in listed or []:
        yield task
        for part in ("block", "rescue", "always"):
            yield from tasks(task.get(part))


def role_tasks(role: Path) -> Iterator[tuple[Path, dict[str, Any]]]:
    for path in sorted((role / "tasks").glob("*.yml")):
        for task in tasks(load(path)):
            yield path, task


def specs(role: Path) -> dict[str, dict[str, Any]]:
    """Every option of the role, over all entry points."""
    points = load(role / "meta/argument_specs.yml")["argument_specs"]
    return {name: option for point in points.values() for name, option in point.get("options", {}).items()}


def strings(document: Any, key: str = "") -> Iterator[tuple[str, str]]:
    """Yield (key, string) for every string in a parsed YAML document."""
    if isinstance(document, dict):
        for name, value in document.items():
            yield from strings(value, str(name))
    elif isinstance(document, list):
        for value in document:
            yield from strings(value, key)
    elif isinstance(document, str):
        yield key, document


def templates(root: Path, messages: bool = False) -> Iterator[tuple[str, str]]:
    """Yield (file, text) for all Jinja in roles, playbooks and runbooks.

    Task messages are skipped unless `messages` is true.
    """
    for path in sorted(path for place in ("roles", "playbooks", "runbooks") for path in (root / place).rglob("*")):
        name = str(path.relative_to(root))
        if path.suffix == ".j2":
            yield name, path.read_text()
        elif path.suffix == ".yml" and not {"files", "meta"} & set(path.parts):
            for key, text in strings(load(path)):
                if messages or key not in MESSAGES:
                    yield name, f"{{{{ {text} }}}}" if key in CONDITIONS and "{{" not in text else text
