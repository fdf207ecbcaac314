"""Installs the packages in `name` without their recommendations. Other arguments are passed on to ansible.builtin.apt.

Asks dpkg first, because apt reads all of Debian's package lists even if it has nothing to install.
"""

import shlex
from typing import Any

from ansible.module_utils.common.validation import check_type_list
from ansible.plugins.action import ActionBase

#: A new machine may hold apt's lock for minutes while it installs updates.
APT_OPTIONS = {"state": "present", "install_recommends": False, "lock_timeout": 900}


class ActionModule(ActionBase):
    def run(self, tmp: None = None, task_vars: dict[str, Any] | None = None) -> dict[str, Any]:
        super().run(tmp, task_vars)
        names = check_type_list(self._task.args["name"])
        query = shlex.join(["dpkg-query", "--show", "--showformat=${db:Status-Status} ", *names])
        if self._low_level_execute_command(query)["stdout"].split() == ["installed"] * len(names):
            return {"changed": False}
        try:
            return dict(self._execute_module("ansible.builtin.apt", APT_OPTIONS | self._task.args, task_vars=task_vars))
        finally:
            self._remove_tmp_path(self._connection._shell.tmpdir)
