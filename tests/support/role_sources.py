"""Read the roles, playbooks and runbooks as data."""

from collections.abc import Iterator
from pathlib import Path
from typing import Any

import yaml

#: Keys of a task whose text is an expression without braces, and those whose text is for people.
CONDITIONS = {"when", "that", "until", "failed_when", "changed_when"}
MESSAGES = {"fail_msg", "success_msg", "msg"}


class Loader(yaml.CSafeLoader):
    """PyYAML's safe loader; `!vault` and other tags become what they hold."""


Loader.add_multi_constructor(
    "!", lambda loader, _suffix, node: loader.construct_scalar(node) if isinstance(node, yaml.ScalarNode) else None
)


def load(path: Path) -> Any:
    return yaml.load(path.read_text(), Loader)  # noqa: S506 - a safe loader


def roles(root: Path) -> list[Path]:
    return sorted(path for path in (root / "roles").iterdir() if path.is_dir())


def tasks(listed: Any) -> Iterator[dict[str, Any]]:
    """All tasks of a task file or of a play's list, those inside blocks as well; the blocks themselves too."""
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


def written(held: Any, key: str = "") -> Iterator[tuple[str, str]]:
    """Every text of a YAML file with the key that it belongs to."""
    if isinstance(held, dict):
        for name, value in held.items():
            yield from written(value, str(name))
    elif isinstance(held, list):
        for value in held:
            yield from written(value, key)
    elif isinstance(held, str):
        yield key, held


def templates(root: Path) -> Iterator[tuple[str, str]]:
    """All Jinja of roles, playbooks and runbooks, but messages: (file, text)."""
    for path in sorted(path for place in ("roles", "playbooks", "runbooks") for path in (root / place).rglob("*")):
        name = str(path.relative_to(root))
        if path.suffix == ".j2":
            yield name, path.read_text()
        elif path.suffix == ".yml" and not {"files", "meta"} & set(path.parts):
            for key, text in written(load(path)):
                if key not in MESSAGES:
                    yield name, f"{{{{ {text} }}}}" if key in CONDITIONS and "{{" not in text else text
