"""Gives playbooks/group_vars, which cannot use the library's filters, the functions of lib/holdfast_ops/derived."""

DOCUMENTATION = """
name: derived
short_description: Derives a default from the host's other variables
description: Each term names a function in holdfast_ops.derived. Internal; inventories set or read the variables.
author: Holdfast
"""

import runpy
from pathlib import Path
from typing import Any, cast

from ansible.plugins.lookup import LookupBase

runpy.run_path(f"{Path(__file__).resolve().parents[2]}/lib/bootstrap.py")

from holdfast_ops.derived import FUNCTIONS
from holdfast_ops.derived.variables import LazyVariables, Variables


class LookupModule(LookupBase):
    def run(self, terms: list[str], variables: Any = None, **options: Any) -> list[object]:
        # Use the engine, as Ansible's lookup `vars` does. The public method would evaluate every nested value at once.
        host = cast(Variables, LazyVariables(variables, self._templar._engine.template))
        return [FUNCTIONS[name](host) for name in terms]
