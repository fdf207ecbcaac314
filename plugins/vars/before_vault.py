"""Applies ansible_patches/vault_masking.py, and explains a wrong vault password.

Vars plugins are the only plugins that Ansible always loads before it reads a vault. They run in alphabetical order, so this one precedes
host_group_vars.
"""

DOCUMENTATION = """
name: before_vault
short_description: Limits output masking to vault values that are long enough to be secrets
description: Also says what to do if the vault cannot be opened. Sets no variables.
author: Holdfast
"""

import functools
import sys
from pathlib import Path
from typing import Any

from ansible.errors import AnsibleError
from ansible.parsing.vault import AnsibleVaultError
from ansible.plugins.vars import BaseVarsPlugin

sys.path.insert(0, str(Path(__file__).resolve().parents[1]))

from ansible_patches import vault_masking

vault_masking.apply()


@functools.cache
def check_password(loader: Any, directory: str) -> None:
    vault = Path(directory, "group_vars/all/vault.yml")
    try:
        if vault.is_file():
            loader.get_text_file_contents(str(vault))
    except AnsibleVaultError as error:
        raise AnsibleError(
            f"Cannot open {vault}: {error.message.rstrip('.')}. Nothing was changed. Copy this inventory's vault password to "
            "~/.holdfast-vault-password, or set ANSIBLE_VAULT_PASSWORD_FILE to its path; ansible-playbook needs the variable."
        ) from None


class VarsModule(BaseVarsPlugin):
    is_stateless = True

    def get_vars(self, loader: Any, path: str, entities: list[Any]) -> dict[str, Any]:
        check_password(loader, path)
        return {}
