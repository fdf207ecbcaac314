"""Keeps ansible-core from masking ordinary words.

It masks every value of an encrypted file wherever that text appears in the output. Our vault also holds token names and
roles, so "ready" would print as "$REDACTED$y", and suggested commands would lose "runbooks" and "admin".
"""

from __future__ import annotations

from . import is_tested

#: Shorter vault values are not masked; playbooks/secrets.yml rejects secrets that short. Passwords that Ansible prompts
#: for or passes to modules are masked at any length.
SHORTEST_SECRET = 16


def apply() -> None:
    if not is_tested():
        return
    from ansible._internal._yaml import _constructor
    from ansible.module_utils.secrets import register_secret

    _constructor.register_secret = lambda value: register_secret(value) if len(value) >= SHORTEST_SECRET else value
