"""Names a playbook's run for the deployment lock, and releases that lock however the playbook ends.

A play cannot be relied on to release it, because Ansible skips the remaining plays after a failure or Ctrl-C.
"""

DOCUMENTATION = """
name: holdfast_lock
type: notification
short_description: Releases the deployment lock
description: See "The deployment lock" in docs/changes.md.
author: Holdfast
"""

import atexit
import contextlib
import functools
import json
import os
import runpy
import uuid
from pathlib import Path
from typing import Any

from ansible import context
from ansible.plugins.callback import CallbackBase

runpy.run_path(f"{Path(__file__).resolve().parents[2]}/lib/bootstrap.py")

from ansible_patches import is_tested, passwords, require_tested
from ansible_patches.runbook_data import custom_stats
from holdfast_ops.runbook import cleanup, holders, locks
from holdfast_ops.runbook.child import Launcher
from holdfast_ops.runbook.signals import Signals

VARIABLE = "HOLDFAST_PLAYBOOK_RUN"


def takes_lock(playbook: Any) -> bool:
    sources = (Path(play.get_path().rpartition(":")[0]) for play in playbook.get_plays())
    return not context.CLIARGS.get("check") and any(source.match("playbooks/_lock.yml") for source in sources)


class CallbackModule(CallbackBase):
    CALLBACK_VERSION = 2.0
    CALLBACK_TYPE = "notification"
    CALLBACK_NAME = "holdfast_lock"
    CALLBACK_NEEDS_ENABLED = False
    _locks: locks.Locks | None = None

    def v2_playbook_on_start(self, playbook: Any) -> None:
        if self._locks:  # several playbooks on one command line share the lock
            return
        os.environ.pop(VARIABLE, None)
        path = Path(playbook._file_name).resolve()
        if takes_lock(playbook):
            require_tested()
        if path.parent.name == "runbooks" or not is_tested():
            return
        name, launcher = str(uuid.uuid4()), Launcher(playbook._loader, passwords={})
        passwords.copy_into(launcher.passwords)
        self._locks = locks.Locks(name, functools.partial(cleanup.start_module, launcher, self._display.warning))
        run = {"name": name, "playbook": path.stem, "operator": holders.operator(), "pid": os.getpid()}
        os.environ[VARIABLE] = json.dumps(run)

    def v2_runner_on_ok(self, result: Any) -> None:
        if not self._locks:
            return
        stats = custom_stats(result)
        for host in stats.get("holdfast_unlocked", []):
            self._locks.held.pop(host, None)
        if files := stats.get("holdfast_lock"):
            self._locks.held |= {host: locks.LockFile(become=True, path=path) for host, path in files.items()}
            atexit.register(self._release, os.getpid(), Signals())

    def _release(self, pid: int, signals: Signals) -> None:
        if not self._locks or os.getpid() != pid:
            return
        with contextlib.suppress(KeyboardInterrupt):
            self._locks.release()
        if left := ", ".join(self._locks.held):
            self._display.warning(f"Could not release the deployment lock on {left}. Your next run takes it over.")
        signals.reraise()
