"""Detects an inventory that was copied for other hosts. The rule is in lib/holdfast_ops/inventory/team.py."""

DOCUMENTATION = """
name: copied_inventory
short_description: Says why an inventory must not use its state directory
description: The terms are the inventory's directory and the state directory. Returns nothing unless it is a copy.
author: Holdfast
"""

import runpy
from pathlib import Path
from typing import Any

from ansible.plugins.lookup import LookupBase

runpy.run_path(f"{Path(__file__).resolve().parents[2]}/lib/bootstrap.py")

from holdfast_ops.inventory import team
from holdfast_ops.topology import get


class LookupModule(LookupBase):
    def run(self, terms: list[str], variables: Any = None, **options: Any) -> list[str]:
        zones = variables["groups"].get("zones", [])
        addresses = (str(get(variables["hostvars"][name], "public_address", default=name)) for name in zones)
        problem = team.copy_problem(Path(terms[0]), Path(terms[1]), addresses)
        return [problem] if problem else []
