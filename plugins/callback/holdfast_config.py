"""Makes Holdfast's plays work under another ansible.cfg, or refuses it before the first task.

Ansible always loads the directory callback_plugins next to a playbook, so this runs whatever the configuration says.
"""

DOCUMENTATION = """
name: holdfast_config
type: notification
short_description: Supplies the settings that Holdfast's plays depend on
description: See "Your own ansible.cfg" in docs/deploy.md. Changes nothing under Holdfast's own configuration.
author: Holdfast
"""

import os
import re
import runpy
import shlex
from collections.abc import Iterator
from pathlib import Path
from typing import Any

from ansible import constants
from ansible.module_utils.parsing.convert_bool import boolean
from ansible.plugins.callback import CallbackBase

runpy.run_path(f"{Path(__file__).resolve().parents[2]}/lib/bootstrap.py")

from ansible_patches import ROOT, is_tested, play_settings
from holdfast_ops import filters

#: List both: runbooks/group_vars is a symlink in a checkout, but a separate directory in the wheel.
DEFAULTS = {ROOT / "playbooks/group_vars", ROOT / "runbooks/group_vars"}


def is_ours(play: Any) -> bool:
    """Whether the play reads Holdfast's group_vars. An operator's playbook may import ours among plays of its own."""
    return (Path(play.get_path().rpartition(":")[0]).parent / "group_vars").resolve() in DEFAULTS


def unmet_requirements() -> list[str]:
    """The required ansible.cfg settings that are not in effect.

    Without them, Ansible would skip Holdfast's group_vars or let them override the inventory.
    """
    vars_plugins = [name.rpartition(".")[2] for name in constants.VARIABLE_PLUGINS_ENABLED]
    precedence = play_settings.precedence()
    met = {
        "playbook_vars_root = top": constants.PLAYBOOK_VARS_ROOT in ("top", "all"),
        "run_vars_plugins = demand": constants.RUN_VARS_PLUGINS == "demand",
        "host_group_vars in vars_plugins_enabled": "host_group_vars" in vars_plugins,
        ".yml in yaml_valid_extensions": ".yml" in constants.YAML_FILENAME_EXTENSIONS,
        f"precedence = {', '.join(precedence)}": is_tested() or precedence == constants.VARIABLE_PRECEDENCE,
    }
    return [requirement for requirement, holds in met.items() if not holds]


def host_key_warnings() -> Iterator[str]:
    """Name the environment variables that turn off host key checking. ansible-runner sets the first unasked."""
    for name in ("ANSIBLE_HOST_KEY_CHECKING", "ANSIBLE_SSH_HOST_KEY_CHECKING"):
        if not boolean(os.environ.get(name, True), strict=False):
            yield f"The environment turns off SSH host key checking. Set {name}=True."
    for name in ("ANSIBLE_SSH_ARGS", "ANSIBLE_SSH_COMMON_ARGS", "ANSIBLE_SSH_EXTRA_ARGS"):
        if option := re.search(r"StrictHostKeyChecking\W+(no|off|false)", os.environ.get(name, ""), re.IGNORECASE):
            yield f"The environment turns off SSH host key checking. Remove {option[0]} from {name}."


class CallbackModule(CallbackBase):
    CALLBACK_VERSION = 2.0
    CALLBACK_TYPE = "notification"
    CALLBACK_NAME = "holdfast_config"
    CALLBACK_NEEDS_ENABLED = False

    def v2_playbook_on_start(self, playbook: Any) -> None:
        if not (plays := list(filter(is_ours, playbook.get_plays()))):
            return
        if unmet := unmet_requirements():
            self._display.error(
                f"Holdfast's variables would not load correctly without {'; '.join(unmet)}. Nothing was changed. "
                f"Correct that in {constants.CONFIG_FILE or 'ansible.cfg'} or your ANSIBLE_* variables, "
                f"or use Holdfast's configuration: export ANSIBLE_CONFIG={shlex.quote(str(ROOT / 'ansible.cfg'))}"
            )
            raise SystemExit(2)  # Ansible turns any other exception into a warning
        for warning in host_key_warnings():
            self._display.warning(warning)
        if is_tested():
            play_settings.apply(plays, self._display.warning)

    def v2_playbook_on_play_start(self, play: Any) -> None:
        if is_tested():
            play_settings.select_precedence(ours=is_ours(play))
        filters.load()  # import the filters' modules here, or each forked worker would
