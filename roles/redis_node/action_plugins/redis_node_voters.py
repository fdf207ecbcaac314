"""Runs the module of this name with the service's quorum rule, which a module cannot import on a host."""

import runpy
from pathlib import Path
from typing import Any

from ansible.plugins.action import ActionBase

runpy.run_path(f"{Path(__file__).resolve().parents[3]}/lib/bootstrap.py")

from holdfast.nodes.guard import VOTING
from holdfast.nodes.status import majority


class ActionModule(ActionBase):
    def run(self, tmp: None = None, task_vars: dict[str, Any] | None = None) -> Any:
        super().run(tmp, task_vars)
        rule = {"voting_states": list(VOTING), "majority": majority(len(self._task.args["others"]) + 1)}
        return self._execute_module("redis_node_voters", self._task.args | rule, task_vars=task_vars)
