"""Prints `text` as it is. Ansible's debug module prints JSON, whose quotes and backslashes break a pasted command."""

from typing import Any

from ansible.plugins.action import ActionBase
from ansible.utils.display import Display


class ActionModule(ActionBase):  # type: ignore[misc]  # Ansible has no type stubs
    _requires_connection = False

    def run(self, tmp: None = None, task_vars: dict[str, Any] | None = None) -> dict[str, Any]:
        Display().display(str(self._task.args["text"]))
        return {"changed": False}
