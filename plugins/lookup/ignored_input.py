"""Gives `holdfast-deploy site` the warnings of the callback holdfast_ignored, before it checks the hosts over SSH."""

DOCUMENTATION = """
name: ignored_input
short_description: Lists the settings, groups, files and -e options that have no effect
description: Takes no terms. Returns one line for each finding.
author: Holdfast
"""

import runpy
from pathlib import Path
from typing import Any

from ansible.plugins.lookup import LookupBase

runpy.run_path(f"{Path(__file__).resolve().parents[2]}/lib/bootstrap.py")

from ansible_patches import play_settings
from holdfast_ops import ignored


class LookupModule(LookupBase):
    def run(self, terms: list[str], variables: Any = None, **options: Any) -> list[str]:
        return ignored.find(variables["hostvars"]._inventory, self._loader, play_settings.precedence())
