"""Stores future certificates on a distributor: for each of `hosts`, and for no other host.

`issued` has the results of pki_issue. A host without one is down or outside --limit, and keeps its supply.
"""

import runpy
import time
from pathlib import Path
from typing import Any

from ansible.plugins.action import ActionBase

runpy.run_path(f"{Path(__file__).resolve().parents[3]}/lib/bootstrap.py")

from holdfast_ops.pki.signing import CA_ARGUMENTS, Authority

ARGUMENTS = CA_ARGUMENTS | {
    "directory": {"type": "str", "required": True},
    "hosts": {"type": "list", "elements": "str", "required": True},
    "issued": {"type": "list", "elements": "dict", "required": True},
    "seconds": {"type": "int", "required": True},
}


class ActionModule(ActionBase):
    def run(self, tmp: None = None, task_vars: dict[str, Any] | None = None) -> dict[str, Any]:
        super().run(tmp, task_vars)
        _, given = self.validate_argument_spec(ARGUMENTS)
        store = {name: given[name] for name in ("directory", "hosts")}
        result: dict[str, Any] = self._execute_module("pki_store", store, task_vars=task_vars)
        if result.get("failed"):
            return result

        issued = [
            one for one in given["issued"] if one.get("request", {}).get("host") in given["hosts"] and one["ends"]
        ]
        signed = Authority(given).refill(issued, result["stored"], int(time.time()), given["seconds"])
        written = self._execute_module("pki_store", store | {"write": signed}, task_vars=task_vars) if signed else {}
        return (
            written
            if written.get("failed")
            else {"changed": result["changed"] or bool(signed), "signed": sorted(signed)}
        )
