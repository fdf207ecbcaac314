"""Warns about ignored input before the first task. The checks are in lib/holdfast_ops/ignored.

Like holdfast_config, it runs under any ansible.cfg. Ansible turns a callback's exception into a warning, so a fault
here cannot stop a failover.
"""

DOCUMENTATION = """
name: holdfast_ignored
type: notification
short_description: Names the settings, groups, files and -e options that have no effect
description: See "Warnings about ignored input" in docs/deploy.md.
author: Holdfast
"""

import runpy
import sys
from pathlib import Path
from typing import Any

from ansible.plugins.callback import CallbackBase

runpy.run_path(f"{Path(__file__).resolve().parents[2]}/lib/bootstrap.py")

from ansible_patches import ROOT, play_settings
from holdfast_ops import ignored
from holdfast_ops.ignored import options


def source(play: Any) -> Path:
    return Path(play.get_path().rpartition(":")[0]).resolve()


class CallbackModule(CallbackBase):
    CALLBACK_VERSION = 2.0
    CALLBACK_TYPE = "notification"
    CALLBACK_NAME = "holdfast_ignored"
    CALLBACK_NEEDS_ENABLED = False

    def v2_playbook_on_start(self, playbook: Any) -> None:
        plays = playbook.get_plays()
        folders = {source(play).parent for play in plays}
        runbook = ROOT / "runbooks" in folders
        if runbook or ROOT / "playbooks" in folders:
            inventory = plays[0].get_variable_manager()._inventory
            for line in ignored.find(inventory, playbook._loader, play_settings.precedence(), runbook):
                self._display.warning(line)
            file = Path(playbook._file_name).resolve()
            own = [str(play.hosts) for play in plays if source(play) == file and file.parent == ROOT / "playbooks"]
            for line in (*options.repeated(sys.argv[1:]), *options.outside_limit(file, own, inventory)):
                self._display.warning(line)
