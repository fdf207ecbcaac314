"""The only code that reads and writes an inventory's vault. Commands and Ansible plugins are adapters over it.

Errors are `Problem`s, and never contain a secret. Every module but `pipe` needs Holdfast's Python environment.
"""

import hashlib

from ..errors import Problem

#: The vault's path, relative to the inventory's directory.
PATH = "group_vars/all/vault.yml"


def explain(problem: Problem) -> str:
    """Format a Problem as one line for Ansible's output. deploy/inventory.py parses this format."""
    return f"Vault: {problem.cause}. Fix: {problem.fix}"


def token_hash(token: str) -> str:
    """The `sha256` field of an API token's entry."""
    return hashlib.sha256(token.encode()).hexdigest()
