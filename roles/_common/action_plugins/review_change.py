"""Fails for the `risks` of a change that accept_changes does not name, and warns about the others. Contacts no host."""

import json
import os
import runpy
from pathlib import Path
from typing import Any

from ansible.plugins.action import ActionBase

runpy.run_path(f"{Path(__file__).resolve().parents[3]}/lib/bootstrap.py")

from holdfast_ops.changes import risks


class ActionModule(ActionBase):
    _requires_connection = False

    def run(self, tmp: None = None, task_vars: dict[str, Any] | None = None) -> dict[str, Any]:
        variables = task_vars or {}
        try:
            accepted = risks.accepted_kinds(self._templar.template(variables.get("accept_changes")))
        except ValueError as mistake:
            return {"failed": True, "msg": str(mistake)}
        emergency = json.loads(os.environ.get("HOLDFAST_RUN", "{}")).get("emergency", False)
        refusal, warnings = risks.review(self._task.args["risks"], accepted, emergency)
        for warning in warnings:
            self._display.warning(f"{variables['inventory_hostname']}: {warning}")
        return {"failed": bool(refusal), "msg": refusal}
