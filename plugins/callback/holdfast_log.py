"""Sends Ansible's usual output to the file named by HOLDFAST_LOG, which leaves the terminal to holdfast_evidence's
progress lines.
"""

DOCUMENTATION = """
name: holdfast_log
type: stdout
short_description: Ansible's default output, written to a log file
description: Selected by C(holdfast-deploy run). Prompts, warnings and fatal errors stay on the terminal.
extends_documentation_fragment: [default_callback, result_format_callback]
author: Holdfast
"""

import contextlib
import copy
import functools
import os
from pathlib import Path
from typing import Any

from ansible import context
from ansible.plugins.callback.default import CallbackModule as Default
from ansible.utils import display

#: Display redacts known secrets, and the log must too. Untested older versions of ansible-core lack the function.
mask_secrets = getattr(display, "mask_secrets", str)


class CallbackModule(Default):
    """Ansible's default output callback, redirected to a log.

    It leaves HOLDFAST_LOG in the environment only if the log is in use, which tells holdfast_evidence to show progress.
    """

    CALLBACK_NAME = "holdfast_log"
    _display: Any

    def v2_playbook_on_start(self, playbook: Any) -> None:
        os.environ.pop("ANSIBLE_STDOUT_CALLBACK", None)  # the rollback, a process of its own, has its own log
        name = os.environ.pop("HOLDFAST_LOG", "")
        if name and not (self._display.verbosity or context.CLIARGS.get("diff") or context.CLIARGS.get("step")):
            try:
                Path(name).parent.mkdir(parents=True, exist_ok=True)
                log = os.open(name, os.O_WRONLY | os.O_CREAT | os.O_APPEND, 0o600)  # it can contain users' keys
            except OSError as problem:  # an unwritable log must not block a failover
                self._display.warning(f"Cannot write {name} ({problem.strerror}); showing Ansible's output instead.")
            else:
                os.environ["HOLDFAST_LOG"] = name
                terminal, self._display = self._display, copy.copy(self._display)
                self._display.display = functools.partial(write, log, terminal)
        super().v2_playbook_on_start(playbook)


def write(log: int, terminal: Any, msg: str, color: str | None = None, stderr: bool = False, **options: Any) -> None:
    """Replaces Display.display. The terminal's Display still gets warnings, and everything for ANSIBLE_LOG_PATH."""
    if not options.get("screen_only"):  # Ansible displays the recap twice; skip the colored copy
        with contextlib.suppress(OSError):  # a full disk must not stop the run
            os.write(log, (mask_secrets(msg).removesuffix("\n") + "\n").encode(errors="replace"))
    terminal.display(msg, color=color, stderr=stderr, **options | ({} if stderr else {"log_only": True}))
