"""Appends `text` to the vault at `path`, and encrypts the whole file.

`secrets` names the variables that hold secrets, as in the vault_text lookup.
"""

import runpy
from pathlib import Path
from typing import Any

from ansible.errors import AnsibleActionFail
from ansible.plugins.action import ActionBase
from ansible.utils.display import Display

runpy.run_path(f"{Path(__file__).resolve().parents[2]}/lib/bootstrap.py")

from holdfast_ops.errors import Problem
from holdfast_ops.inventory.inventory_files import create_variables_directory
from holdfast_ops.vault import explain, keys
from holdfast_ops.vault.file import Vault


class ActionModule(ActionBase):  # type: ignore[misc]  # Ansible has no type stubs
    _requires_connection = False

    def run(self, tmp: None = None, task_vars: dict[str, Any] | None = None) -> dict[str, Any]:
        arguments = self._task.args
        try:
            vault = Vault(Path(arguments["path"]), keys.from_loader(self._loader))
            if not self._task.check_mode:
                if note := create_variables_directory(Path(arguments["path"]).parent):
                    Display().display(f"[WARNING]: {note}", stderr=True)  # no_log may censor a task's warnings
                vault.write(vault.normalized(arguments["secrets"]) + (arguments["text"] or ""))
        except Problem as problem:
            raise AnsibleActionFail(explain(problem)) from None
        except OSError as error:
            raise AnsibleActionFail(f"Cannot write {error.filename}: {error.strerror}.") from None
        return {"changed": True}
