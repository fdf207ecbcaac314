"""Marks the host as unreachable without connecting, so that Ansible leaves it out of this play and all later ones."""

from typing import Any

from ansible.errors import AnsibleConnectionFailure
from ansible.plugins.action import ActionBase


class ActionModule(ActionBase):
    def run(self, tmp: None = None, task_vars: dict[str, Any] | None = None) -> dict[str, Any]:
        raise AnsibleConnectionFailure(self._task.args["msg"])
