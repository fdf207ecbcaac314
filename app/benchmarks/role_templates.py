"""Renders a role's template as Ansible does, with the role's defaults."""

from __future__ import annotations

import sys
from pathlib import Path
from typing import Any

from ansible.parsing.dataloader import DataLoader
from ansible.plugins.loader import filter_loader, init_plugin_loader
from ansible.template import Templar, trust_as_template

sys.dont_write_bytecode = True  # leave no __pycache__ beside a role's filters, which may be in another checkout
init_plugin_loader()


def render(role: Path, template: str, **given: Any) -> str:
    """Render one of the role's templates. ``given``: the variables that an inventory or an earlier task would set."""
    loader = DataLoader()
    for owner in (role, role.with_name("_common")):  # older checkouts keep filters in the role
        filter_loader.add_directory(str(owner / "filter_plugins"))
    variables = {"ansible_managed": "Rendered for the benchmark"}
    for name in ("defaults/main.yml", "vars/main.yml"):
        variables |= loader.load_from_file(str(role / name), trusted_as_template=True)
    text = trust_as_template((role / "templates" / template).read_text())
    return str(Templar(loader, variables | given).template(text, escape_backslashes=False))
