"""Waits until a node can restart without costing the quorum (holdfast_ops.hosts.restart), or fails.

Options, besides those of the module of this name:
    confirmed (bool): Whether restarted nodes need confirmation, as they do with two regions.
    seconds (float): How long to wait; 30 by default.

Returns:
    voting (list): The other nodes that vote; empty if there is no quorum anyway.
"""

import runpy
from pathlib import Path
from typing import Any

from ansible.errors import AnsibleActionFail
from ansible.plugins.action import ActionBase

runpy.run_path(f"{Path(__file__).resolve().parents[3]}/lib/bootstrap.py")

from holdfast.nodes.status import Statuses
from holdfast_ops.hosts.restart import await_restart, parse
from holdfast_ops.results import stdout_json


class ActionModule(ActionBase):
    def run(self, tmp: None = None, task_vars: dict[str, Any] | None = None) -> Any:
        super().run(tmp, task_vars)
        options = dict(self._task.args)
        single_region, seconds = not options.pop("confirmed"), float(options.pop("seconds", 30))

        def poll() -> Statuses:
            result = self._execute_module("redis_node_voters", dict(options), task_vars=task_vars)
            if result.get("failed"):
                raise AnsibleActionFail(f"The nodes' guards could not be read: {result.get('msg')}")
            return parse(result["nodes"])

        def service_verifies() -> bool:
            command = {"argv": ["holdfast", "region", "status"]}
            status = stdout_json(self._execute_module("ansible.legacy.command", command, task_vars=task_vars)) or {}
            return any(node.get("awaits_verification") for node in status.get("nodes", {}).values())

        verdict = await_restart(options["node"], poll, service_verifies, single_region, seconds)
        if verdict.why:
            return {
                "failed": True,
                "msg": (
                    f"{options['node']} was not restarted because the region would lose quorum: {verdict.why}. "
                    "Recover those nodes first: `holdfast region status` on a host shows each node's state, "
                    "`holdfast repair --all` repairs or verifies nodes, "
                    "and any running app instance confirms restarted nodes."
                ),
            }
        return {"changed": False, "voting": verdict.voting}
