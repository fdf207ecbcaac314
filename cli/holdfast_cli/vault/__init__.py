"""The only code that reads and writes an inventory's vault. Commands and Ansible plugins are adapters over it.

Errors are `Problem`s, and never contain a secret. Every module but `pipe` needs Holdfast's Python environment.
"""

from ..progress import Problem

#: Relative to the inventory's directory.
PATH = "group_vars/all/vault.yml"


def explain(problem: Problem) -> str:
    """One line for Ansible's output. deploy/inventory.py parses it."""
    return f"Vault: {problem.cause}. Fix: {problem.fix}"
