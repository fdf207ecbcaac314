"""Starts the `services` of the host's Compose project. Other arguments are passed on to docker_compose_v2.

Asks compose_status first, because docker_compose_v2 runs Compose four times even if nothing changes.
`actions` in the result lists what was done, or would be in check mode.
"""

from typing import Any

from ansible.plugins.action import ActionBase

PROJECT = {"project_src": "/opt/holdfast"}
COMPOSE_OPTIONS = {"check_files_existing": False, "pull": "never", "remove_orphans": False}


class ActionModule(ActionBase):
    def run(self, tmp: None = None, task_vars: dict[str, Any] | None = None) -> dict[str, Any]:
        super().run(tmp, task_vars)
        services = PROJECT | {"services": self._task.args["services"]}
        try:
            if self._execute_module("compose_status", services, task_vars=task_vars).get("current"):
                return {"changed": False, "actions": []}
            arguments = PROJECT | COMPOSE_OPTIONS | self._task.args
            return dict(self._execute_module("community.docker.docker_compose_v2", arguments, task_vars=task_vars))
        finally:
            self._remove_tmp_path(self._connection._shell.tmpdir)
