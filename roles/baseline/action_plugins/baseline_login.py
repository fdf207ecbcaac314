"""Finds the user that Ansible connects as, and verifies that this user can open a new SSH connection with a key.

The login is a separate ssh process with the options of the task's connection. It shares nothing with Ansible's own
connection, which outlives a lockout under both mitogen and ControlPersist.

Argument `verify`: `always`, `never`, or `with_password` (only if Ansible was given an SSH password).
Argument `removed`: {fingerprint: operator} of keys that the login must not depend on.
Returns `user`, `known_as` (the host's name in known_hosts), and `uses_su`: whether privilege escalation depends on
root's password.
"""

import getpass
import os
import runpy
from pathlib import Path
from typing import Any

from ansible.plugins.action import ActionBase

runpy.run_path(f"{Path(__file__).resolve().parents[3]}/lib/bootstrap.py")

from holdfast_ops.hosts import login


class ActionModule(ActionBase):
    _requires_connection = False

    def run(self, tmp: None = None, task_vars: dict[str, Any] | None = None) -> dict[str, Any]:
        super().run(tmp, task_vars)
        verify = {"choices": ["always", "never", "with_password"], "required": True}
        _, arguments = self.validate_argument_spec({"verify": verify, "removed": {"type": "dict", "default": {}}})
        become = self._connection.become
        result = {"changed": False, "uses_su": bool(become) and become.name == "su"}
        if self._connection.transport not in ("ssh", "mitogen_ssh"):
            if arguments["verify"] == "always":
                self._display.warning(
                    f"SSH logins are not verified over the connection type {self._play_context.connection}."
                )
            return result | {"user": self._user_without_ssh()}

        has_password = bool(self._connection.get_option("password") or self._play_context.password)
        wanted = arguments["verify"] == "always" or (arguments["verify"] == "with_password" and has_password)
        return result | login.check(self._connection, wanted, arguments["removed"])

    def _user_without_ssh(self) -> str:
        """The login user for a connection other than SSH.

        For a local connection, that is the user who logged in to run Ansible.
        """
        if self._connection.transport in ("local", "mitogen_local"):
            return os.environ.get("SUDO_USER") or getpass.getuser()
        return self._play_context.remote_user or getpass.getuser()
