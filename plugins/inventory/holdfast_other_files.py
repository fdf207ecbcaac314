"""Stops Ansible from parsing non-inventory files as inventories.

The rules are in lib/holdfast_ops/inventory/inventory_files.py.
"""

DOCUMENTATION = """
name: holdfast_other_files
short_description: Skips the files in an inventory directory that are not inventory sources
description: Must come first in C(enable_plugins). Adds no hosts.
author: Holdfast
"""

import os
import runpy
from pathlib import Path
from typing import Any

from ansible import constants, context
from ansible.errors import AnsibleParserError
from ansible.inventory.manager import IGNORED
from ansible.plugins.inventory import BaseInventoryPlugin

runpy.run_path(f"{Path(__file__).resolve().parents[2]}/lib/bootstrap.py")

from holdfast_ops.inventory.inventory_files import may_be_source


def has_source(path: Path) -> bool:
    if path.is_dir():
        return any(has_source(child) for child in path.iterdir() if not IGNORED.search(os.fsencode(child.name)))
    return may_be_source(path)


class InventoryModule(BaseInventoryPlugin):
    NAME = "holdfast_other_files"

    def verify_file(self, path: str) -> bool:
        """Accept files only in a directory that has an inventory source, so that a wrong -i does not pass as an empty
        inventory.
        """
        given = [
            Path(os.path.abspath(source)) for source in context.CLIARGS.get("inventory") or constants.DEFAULT_HOST_LIST
        ]
        return any(directory in Path(path).parents and has_source(directory) for directory in given)

    def parse(self, inventory: Any, loader: Any, path: str, cache: bool = True) -> None:
        if may_be_source(Path(path)):
            # Ansible tries the other plugins next, and shows this only if they all fail.
            raise AnsibleParserError(
                f"Correct {path}. If it is not an inventory source, move it away or start its name with a dot."
            )
        if path.endswith((".yml", ".yaml", ".ini")):
            self.display.warning(f"Skipping {path}, which defines no hosts or groups. Variables belong in group_vars.")
