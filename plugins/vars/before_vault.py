"""Applies ansible_patches/vault_masking.py, supplies the lab's vault password, and explains why a vault cannot be
opened.

Vars plugins are the only plugins that Ansible always loads before it reads a vault. They run in alphabetical order, so
this one precedes host_group_vars.
"""

DOCUMENTATION = """
name: before_vault
short_description: Limits output masking to vault values that are long enough to be secrets
description: Also opens the lab's vault, and says what to do if a vault cannot be opened. Sets no variables.
author: Holdfast
"""

import functools
import os
import runpy
from pathlib import Path
from typing import Any

from ansible.errors import AnsibleError
from ansible.parsing.vault import VaultSecret
from ansible.plugins.vars import BaseVarsPlugin
from ansible.utils.display import Display

runpy.run_path(f"{Path(__file__).resolve().parents[2]}/lib/bootstrap.py")

from ansible_patches import vault_masking
from holdfast_ops import paths
from holdfast_ops.errors import Problem
from holdfast_ops.vault import PATH, explain, keys, leftovers
from holdfast_ops.vault.file import Vault

vault_masking.apply()


def use_lab_password(loader: Any) -> None:
    try:
        password = paths.VAULT_PASSWORD.read_bytes().strip()
    except OSError as error:
        raise AnsibleError(
            f"Cannot read {error.filename}: {error.strerror}. Use sudo, or start over with {paths.LAB} down."
        ) from None
    loader.set_vault_secrets([("default", VaultSecret(password)), *(loader._vault.secrets or [])])


@functools.cache
def check_vault(loader: Any, directory: str) -> None:
    if os.path.realpath(directory) == os.path.realpath(paths.DEPLOYMENT):
        use_lab_password(loader)
    inventory, passwords = Path(directory).absolute(), keys.from_loader(loader)
    if not (inventory / PATH).is_file():
        return
    try:
        leftovers.check_conflicts(inventory)
        Vault(inventory / PATH, passwords)
    except Problem as problem:
        raise AnsibleError(explain(problem)) from None
    try:
        leftovers.check_copies(inventory, passwords)
    except Problem as problem:
        # only warn, so as not to block a failover; commands that deploy or change tokens do their own check
        Display().warning(explain(problem))


@functools.cache
def check_token_files(group: Any) -> None:
    """Fail if Ansible parsed a token file as an inventory, because the run would print the token as a host name.

    This can happen under another ansible.cfg that does not enable the inventory plugin holdfast_other_files.
    """
    for host in group.get_hosts():
        if (file := host.vars.get("inventory_file") or "").endswith(".token"):
            raise AnsibleError(f"Ansible read the token file {file} as a list of hosts. Move it out of the inventory.")


class VarsModule(BaseVarsPlugin):
    is_stateless = True

    def get_vars(self, loader: Any, path: str, entities: list[Any]) -> dict[str, Any]:
        check_vault(loader, path)
        if entities and entities[0].name == "all":
            check_token_files(entities[0])
        return {}
