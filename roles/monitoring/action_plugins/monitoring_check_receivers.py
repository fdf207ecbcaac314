"""Checks monitoring_receivers on the control machine, and returns the text of monitoring_template_files by file name.

It covers the common mistakes, so that they stop a run before a new host is changed. amtool checks the rest, once it is
installed. It is an action because only an action sees the variable before Ansible evaluates it. No message quotes a
value.
"""

import runpy
from pathlib import Path
from typing import Any

from ansible.errors import AnsibleError, AnsibleTemplateSyntaxError, AnsibleUndefinedVariable
from ansible.plugins.action import ActionBase

runpy.run_path(f"{Path(__file__).resolve().parents[3]}/lib/bootstrap.py")

from holdfast_ops.receivers import Mistake, mistakes, read_templates


class ActionModule(ActionBase):
    _requires_connection = False

    def run(self, tmp: None = None, task_vars: dict[str, Any] | None = None) -> dict[str, Any]:
        variables = task_vars or {}
        names = ("monitoring_receivers", "monitoring_heartbeat_url", "monitoring_template_files")
        try:
            receivers, heartbeat_url, paths = (self._evaluate(variables[name], name) for name in names)
            templates = read_templates(paths, Path(variables.get("inventory_dir") or "."))
        except Mistake as mistake:
            return {"failed": True, "msg": str(mistake)}
        if found := list(mistakes(receivers, heartbeat_url, templates)):
            return {"failed": True, "msg": " ".join(found)}
        return {"changed": False, "templates": templates}

    def _evaluate(self, value: Any, path: str) -> Any:
        """Evaluate one value at a time, to name the field that fails.

        Ansible's own error would print the lines around it.
        """
        if isinstance(value, dict):
            return {key: self._evaluate(item, f"{path}.{key}") for key, item in value.items()}
        if isinstance(value, list):
            labels = [item.get("name", index) if isinstance(item, dict) else index for index, item in enumerate(value)]
            return [self._evaluate(item, f"{path}[{label}]") for label, item in zip(labels, value, strict=True)]
        try:
            return self._templar.template(value)
        except (AnsibleTemplateSyntaxError, AnsibleUndefinedVariable) as error:
            raise Mistake(
                f"Ansible cannot evaluate {path}: {error.message.rstrip('.')}. "
                "If this is a template for Alertmanager, put !unsafe "
                "before it, as in title: !unsafe '{{ .CommonLabels.alertname }}'. "
                "Otherwise correct or define the variable."
            ) from None
        except AnsibleError as error:
            raise Mistake(f"Ansible cannot evaluate {path}: {error.message}") from None
