"""Applies the ansible.cfg settings that Holdfast's plays need for correctness.

Check `is_tested` before applying them.
"""

from __future__ import annotations

import os
from collections.abc import Callable
from typing import Any

from ansible import constants
from ansible.plugins.loader import filter_loader, lookup_loader, vars_loader

from . import ROOT

CONFIGURED_PRECEDENCE = list(constants.VARIABLE_PRECEDENCE)
PLAYBOOK_SOURCES = ["all_plugins_play", "groups_plugins_play"]


def precedence() -> list[str]:
    """The variable precedence, lowest first.

    Holdfast's group_vars are defaults, so they rank lowest. The inventory's sources keep their configured order.
    """
    return PLAYBOOK_SOURCES + [source for source in CONFIGURED_PRECEDENCE if source not in PLAYBOOK_SOURCES]


def select_precedence(ours: bool) -> None:
    constants.VARIABLE_PRECEDENCE = precedence() if ours else CONFIGURED_PRECEDENCE


def apply(plays: list[Any], warn: Callable[[str], None]) -> None:
    select_precedence(ours=True)
    for loader, directory in ((lookup_loader, f"{ROOT}/plugins/lookup"), (vars_loader, f"{ROOT}/plugins/vars")):
        if directory not in map(os.path.realpath, loader.config):
            loader.add_directory(directory)
    filter_loader.add_directory(f"{ROOT}/roles/_common/filter_plugins")  # for plays that use a filter before any role
    for play in plays:
        # Force handlers, or a failed run can change a file without reloading its service, and no later run would reload
        # it.
        play.force_handlers = True
        if play.gather_facts is None:  # gathering would stop a failover at the first lost host
            play.gather_facts = False
        for role in play.roles:  # runbooks read the variables of the roles that they import
            role.public = True
        if play.strategy.endswith(("free", "host_pinned")):
            warn(
                "Holdfast's plays use the linear strategy, "
                f"because {play.strategy} ignores run_once and any_errors_fatal."
            )
            play.strategy = "ansible.builtin.linear"
