"""Reconciles the user's ANSIBLE_* variables with Holdfast's ansible.cfg, whose settings they would replace."""

import configparser
import os
from collections.abc import Mapping

from holdfast_ops import paths

#: Search paths, with Holdfast's directory for each. AWX always exports the first.
SEARCH_PATHS = {
    "ANSIBLE_ROLES_PATH": "roles",
    **{
        f"ANSIBLE_{kind.upper()}_PLUGINS": f"plugins/{kind}"
        for kind in ("callback", "inventory", "lookup", "strategy", "vars")
    },
}
#: Lists, with the entries that Holdfast needs in each.
LISTS = {
    "ANSIBLE_CALLBACKS_ENABLED": "holdfast_evidence",
    "ANSIBLE_INVENTORY_ENABLED": "holdfast_other_files, auto, yaml",
    "ANSIBLE_VARS_ENABLED": "host_group_vars",
    "ANSIBLE_YAML_FILENAME_EXT": ".yml",
}
#: With these, a runbook would refuse to start, lose its variables or groups, or stop at the first lost host.
NOT_FOR_RUNBOOKS = (
    "ANSIBLE_ANY_ERRORS_FATAL",
    "ANSIBLE_HOST_PATTERN_MISMATCH",
    "ANSIBLE_PLAYBOOK_VARS_ROOT",
    "ANSIBLE_RUN_TAGS",
    "ANSIBLE_RUN_VARS_PLUGINS",
    "ANSIBLE_SKIP_TAGS",
    "ANSIBLE_TRANSFORM_INVALID_GROUP_CHARS",
)
#: For output that a program reads.
PLAIN_OUTPUT = {"ANSIBLE_FORCE_COLOR": "false", "ANSIBLE_LOAD_CALLBACK_PLUGINS": "false", "ANSIBLE_VERBOSITY": "0"}


def extended(environment: Mapping[str, str]) -> dict[str, str]:
    """The search paths and lists that the user has set, with what Holdfast needs put in front.

    An entry that is already there keeps its place, because the user may override one of our roles on purpose.
    """
    result = {}
    for name in SEARCH_PATHS.keys() & environment.keys():
        given, ours = list(filter(None, environment[name].split(":"))), str(paths.ROOT / SEARCH_PATHS[name])
        if ours not in (os.path.realpath(os.path.expanduser(path)) for path in given):
            result[name] = ":".join([ours, *given])
    for name, needed in LISTS.items():
        if name in environment:
            given = _entries(environment[name])
            result[name] = ",".join([*(entry for entry in _entries(needed) if entry not in given), *given])
    if (name := "ANSIBLE_INVENTORY_IGNORE_REGEX") in environment:
        config = configparser.ConfigParser(interpolation=None)
        config.read(paths.ROOT / "ansible.cfg")
        result[name] = ",".join([config["inventory"]["ignore_patterns"], *_entries(environment[name])])
    return result


def _entries(text: str) -> list[str]:
    return [entry.strip() for entry in text.split(",") if entry.strip()]
