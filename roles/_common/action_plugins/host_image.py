"""Pulls the image `name` unless the host has it. Refuses a name without a digest. Skipped in check mode."""

import shlex
from typing import Any

from ansible.errors import AnsibleActionFail
from ansible.plugins.action import ActionBase


class ActionModule(ActionBase):
    _VALID_ARGS = frozenset({"name"})

    def run(self, tmp: None = None, task_vars: dict[str, Any] | None = None) -> dict[str, Any]:
        super().run(tmp, task_vars)
        if self._task.check_mode:  # a new deployment has neither Docker nor images yet
            return {"changed": False, "skipped": True}
        name = self._task.args["name"]
        if "@sha256:" not in name:
            raise AnsibleActionFail(
                f"The image '{name}' has no digest. "
                "Build the images and record their digests with `holdfast-deploy images -i INVENTORY`."
            )
        query = shlex.join(["docker", "image", "inspect", "--format={{.Id}}", name])
        if self._low_level_execute_command(query)["rc"] == 0:
            return {"changed": False}
        try:
            return dict(self._execute_module("community.docker.docker_image_pull", {"name": name}, task_vars=task_vars))
        finally:
            self._remove_tmp_path(self._connection._shell.tmpdir)
