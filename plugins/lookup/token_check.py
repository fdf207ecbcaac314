"""Checks that a deployment brings back no revoked token. The logic is in lib/holdfast_ops/vault."""

DOCUMENTATION = """
name: token_check
short_description: Says why the inventory's tokens must not be deployed
description: Returns the cause and the fix, or an empty string.
options:
  _terms: {description: The inventory's directory., required: true}
  tokens: {description: The tokens to deploy., type: list, elements: dict}
  deployed: {description: The hosts' records., type: list, elements: dict}
  reinstated: {description: Revoked tokens that may be deployed., type: list, elements: str}
author: Holdfast
"""

import runpy
from pathlib import Path
from typing import Any

from ansible.plugins.lookup import LookupBase

runpy.run_path(f"{Path(__file__).resolve().parents[2]}/lib/bootstrap.py")

from holdfast_ops.errors import Problem
from holdfast_ops.vault import PATH, explain, keys, leftovers, revocations


class LookupModule(LookupBase):
    def run(self, terms: list[str], variables: Any = None, **options: Any) -> list[str]:
        self.set_options(direct=options)
        inventory, passwords = Path(terms[0]), keys.from_loader(self._loader)
        own = variables["hostvars"][variables["inventory_hostname"]]
        store = Path(own.get("rotation_store", inventory / PATH)).expanduser()
        name = own.get("rotation_names", {}).get("app_api_tokens", "vault_app_api_tokens")
        revoked = {
            digest: "an earlier deployment"
            for record in options["deployed"]
            for digest in record.get("revoked_tokens", [])
        }
        try:
            leftovers.check_copies(inventory, passwords)
            revoked |= revocations.from_history(store, name, passwords)
            revocations.check(options["tokens"], revoked, self.get_option("reinstated"), str(inventory))
        except Problem as problem:
            return [explain(problem)]
        return [""]
