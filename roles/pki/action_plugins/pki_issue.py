"""Signs a certificate for each of a host's services that has no usable one. Only the public keys come from the host.

Returns `request` and `ends`, from which pki_supply signs the certificates that follow.
"""

import runpy
import time
from pathlib import Path
from typing import Any

from ansible.errors import AnsibleActionFail
from ansible.plugins.action import ActionBase

runpy.run_path(f"{Path(__file__).resolve().parents[3]}/lib/bootstrap.py")

from holdfast_ops.pki.signing import CA_ARGUMENTS, Authority

ARGUMENTS = CA_ARGUMENTS | {
    "directory": {"type": "str", "required": True},
    "stem": {"type": "str", "default": "tls"},
    "services": {"type": "list", "elements": "str", "required": True},
    "host": {"type": "str", "required": True},
    "names": {"type": "list", "elements": "str", "required": True},
    "lifetime": {"type": "int", "required": True},
    "renew_before": {"type": "int", "required": True},
}


class ActionModule(ActionBase):
    def run(self, tmp: None = None, task_vars: dict[str, Any] | None = None) -> dict[str, Any]:
        super().run(tmp, task_vars)
        _, given = self.validate_argument_spec(ARGUMENTS)
        files = {name: given[name] for name in ("directory", "stem", "services")}
        found: dict[str, Any] = self._execute_module("pki_files", files, task_vars=task_vars)
        if found.get("failed"):
            return found

        request = {name: given[name] for name in ("host", "names", "lifetime", "renew_before")} | {
            "public_keys": found["public_keys"]
        }
        try:
            signed, ends = Authority(given).issue(request, found["certificates"], int(time.time()))
        except (OSError, ValueError) as error:
            raise AnsibleActionFail(f"Cannot sign the certificates of {given['host']}: {error}") from None

        written = self._execute_module("pki_files", files | {"write": signed}, task_vars=task_vars) if signed else {}
        return (
            written
            if written.get("failed")
            else {"changed": bool(signed), "signed": sorted(signed), "request": request, "ends": ends}
        )
