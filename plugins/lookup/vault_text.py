"""Reads a vault file for playbooks/secrets.yml. The logic is in lib/holdfast_ops/vault."""

DOCUMENTATION = """
name: vault_text
short_description: Reads a vault file so that secrets can be appended to it
description:
  - Returns the file's decrypted YAML text, comments included.
    The file may be encrypted, plain, or plain with single values encrypted
    (C(!vault)), which are decrypted in place. A missing file gives an empty string.
  - Secrets that YAML would parse as numbers are quoted; secrets without a value are left out.
options:
  _terms:
    description: The file's path.
    required: true
  secrets:
    description: The variables that hold a secret's text.
    type: list
    elements: str
    default: []
  want:
    description: The text, or why the vault cannot be rewritten (C(faults)), which is empty if it can.
    type: str
    default: text
    choices: [text, faults]
author: Holdfast
"""
RETURN = """
_raw:
  description: YAML text, or the error message.
  type: list
  elements: str
"""

import runpy
from pathlib import Path
from typing import Any

from ansible.errors import AnsibleError
from ansible.plugins.lookup import LookupBase

runpy.run_path(f"{Path(__file__).resolve().parents[2]}/lib/bootstrap.py")

from holdfast_ops.errors import Problem
from holdfast_ops.vault import explain, keys, leftovers
from holdfast_ops.vault.file import Vault


class LookupModule(LookupBase):
    def run(self, terms: list[str], variables: Any = None, **options: Any) -> list[str]:
        self.set_options(var_options=variables, direct=options)
        passwords, wants_text = keys.from_loader(self._loader), self.get_option("want") == "text"
        try:
            vault = Vault(Path(terms[0]), passwords)
            text = vault.normalized(self.get_option("secrets"))
            if wants_text:
                return [text]
            vault.key()
            leftovers.check_copies(Path(variables["inventory_dir"]), passwords)
        except Problem as problem:
            if wants_text:
                raise AnsibleError(explain(problem)) from None
            return [explain(problem)]
        return [""]
