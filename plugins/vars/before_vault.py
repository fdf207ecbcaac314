"""Applies ansible_patches/vault_masking.py, supplies the lab's vault password, and explains a wrong one.

Vars plugins are the only plugins that Ansible always loads before it reads a vault. They run in alphabetical order, so this one precedes
host_group_vars.
"""

DOCUMENTATION = """
name: before_vault
short_description: Limits output masking to vault values that are long enough to be secrets
description: Also opens the lab's vault, and says what to do if a vault cannot be opened. Sets no variables.
author: Holdfast
"""

import functools
import os
import sys
from pathlib import Path
from typing import Any

from ansible.errors import AnsibleError
from ansible.parsing.vault import AnsibleVaultError, VaultSecret
from ansible.plugins.vars import BaseVarsPlugin

sys.path.insert(0, str(Path(__file__).resolve().parents[1]))
sys.path.insert(0, str(Path(__file__).resolve().parents[2] / "cli"))

from ansible_patches import vault_masking
from holdfast_cli import paths

vault_masking.apply()


def use_lab_password(loader: Any) -> None:
    """As if the user had exported it for this run, so that tasks which rewrite the vault take the same path as in production."""
    try:
        password = paths.VAULT_PASSWORD.read_bytes().strip()
    except OSError as error:
        raise AnsibleError(f"Cannot read {error.filename}: {error.strerror}. Use sudo, or start over with {paths.LAB} down.") from None
    os.environ["ANSIBLE_VAULT_PASSWORD_FILE"] = str(paths.VAULT_PASSWORD)
    os.environ.pop("ANSIBLE_VAULT_IDENTITY_LIST", None)
    loader.set_vault_secrets([("default", VaultSecret(password)), *(loader._vault.secrets or [])])


@functools.cache
def check_password(loader: Any, directory: str) -> None:
    if os.path.realpath(directory) == os.path.realpath(paths.DEPLOYMENT):
        use_lab_password(loader)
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
