"""Applies ansible_patches/vault_masking.py. Vars plugins are the only plugins that Ansible always loads before it reads a vault."""

DOCUMENTATION = """
name: before_vault
short_description: Limits output masking to vault values that are long enough to be secrets
description: Sets no variables.
author: Holdfast
"""

import sys
from pathlib import Path
from typing import Any

from ansible.plugins.vars import BaseVarsPlugin

sys.path.insert(0, str(Path(__file__).resolve().parents[1]))

from ansible_patches import vault_masking

vault_masking.apply()


class VarsModule(BaseVarsPlugin):
    is_stateless = True

    def get_vars(self, loader: Any, path: str, entities: list[Any]) -> dict[str, Any]:
        return {}
