"""Writes docs/variables.md from the roles' argument specs. Run it after editing a meta/argument_specs.yml."""

import json
import re
from collections.abc import Iterator
from pathlib import Path
from typing import Any

import yaml

PAGE = "docs/variables.md"
INTRODUCTION = """\
# Role variables

Generated from `roles/*/meta/argument_specs.yml` by `python cli/holdfast_cli/dev/role_variables.py`.

Set a variable anywhere in your inventory, and run `holdfast-deploy site`. [Inventories](../inventories/production/README.md) lists the ones
to review first.

The defaults are those of the playbooks. A **derived** one is computed from your hosts, the vault, another variable or
[a runbook's arguments](../runbooks/README.md), in `playbooks/group_vars` or the role's `defaults/main.yml`. A value in your inventory
still takes precedence.
"""


def cell(text: str) -> str:
    """Escape what Markdown would read as a column, a tag or emphasis."""
    return re.sub(r"[|<*]", r"\\\g<0>", " ".join(text.split()))


def code(value: Any) -> str:
    text = value if isinstance(value, str) and value.isprintable() and value.strip() else json.dumps(value)
    return "`" + text.replace("|", r"\|") + "`"


def rows(options: dict[str, Any], overrides: dict[str, Any], parent: str = "") -> Iterator[str]:
    for name, declared in options.items():
        option = declared | ({"default": overrides[name]} if name in overrides else {})
        kind = option.get("type", "str") + (f" of {option['elements']}" if "elements" in option else "")
        default = code(option["default"]) if "default" in option else "required" if option.get("required") else ""
        description = option.get("description", "")
        meaning = cell(description if isinstance(description, str) else " ".join(description))
        if "choices" in option:
            meaning += f" One of {', '.join(map(code, option['choices']))}."
        yield f"| `{parent}{name}` | {kind} | {'derived' if '{{' in default else default} | {meaning} |\n"
        yield from rows(option.get("options", {}), {}, f"{parent}{name}{'[]' if 'elements' in option else ''}.")


def generate(root: Path) -> str:
    files = sorted(root.glob("playbooks/group_vars/*.yml"))
    overrides = {name: value for file in files for name, value in yaml.safe_load(file.read_text()).items()}
    page = INTRODUCTION
    for file in sorted(root.glob("roles/*/meta/argument_specs.yml")):
        role, entry_points = file.parents[1], yaml.safe_load(file.read_text())["argument_specs"]
        defaults = role / "defaults/main.yml"
        settings = set(yaml.safe_load(defaults.read_text()) or ()) if defaults.exists() else set()
        settings |= overrides.keys() | set(entry_points.get("main", {}).get("options", ()))
        options: dict[str, Any] = {}
        for entry_point in entry_points.values():
            options |= {name: option for name, option in entry_point.get("options", {}).items() if name in settings - options.keys()}
        if options:
            page += f"\n## [{role.name}](../roles/{role.name}/README.md)\n\n"
            page += "| variable | type | default | meaning |\n| --- | --- | --- | --- |\n" + "".join(rows(options, overrides))
    return page


if __name__ == "__main__":
    ROOT = Path(__file__).resolve().parents[3]
    (ROOT / PAGE).write_text(generate(ROOT))
