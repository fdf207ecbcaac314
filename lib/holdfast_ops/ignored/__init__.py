"""Finds what an operator wrote that has no effect: settings, groups, files and -e options.

The checks contact no host, render no template and never show a value. See "Warnings about ignored input" in
docs/deploy.md.

An inventory may be shared with other playbooks. So a finding needs evidence that the input was meant for Holdfast, and
its fix never removes or renames a file or group that they may read.
"""

from fnmatch import fnmatchcase
from typing import Any

from ansible.errors import AnsibleError

from . import files, groups, variables
from .written import Written


def find(inventory: Any, loader: Any, precedence: list[str], runbook: bool = False) -> list[str]:
    """One line with the likely fix for each finding.

    The arguments are Ansible's own objects and variable precedence.
    """
    try:
        written = Written(inventory, loader, precedence)
    except AnsibleError:  # a syntax error or a locked vault, which Ansible reports if the run needs that file
        return []
    findings = [*files.check(written), *groups.check(written), *variables.check(written, runbook)]
    foreign = [pattern for name in written.foreign_names() for pattern in (name, f"{name.rstrip('/')}/*")]
    findings = [one for one in findings if not any(fnmatchcase(one.name, pattern) for pattern in foreign)]
    lines = [one.message for one in findings if one.message]
    if names := sorted({one.name for one in findings if not one.message}):
        lines.append(
            f"Holdfast does not use {', '.join(names)}. Its settings are in docs/variables.md. "
            "List other programs' variables in foreign_names."
        )
    return list(dict.fromkeys(lines))
