"""ansible.builtin.systemd_service for a list of units in `name`. Takes state, enabled, masked and daemon_reload.

Asks systemd about all units at once, and runs the module only for those that differ.
"""

import shlex
from typing import Any

from ansible.module_utils.common.validation import check_type_list
from ansible.module_utils.parsing.convert_bool import boolean
from ansible.plugins.action import ActionBase

#: A state that is missing here, such as restarted, always needs the module.
ACTIVE_STATES = {"started": "active", "stopped": "inactive"}


class ActionModule(ActionBase):
    _VALID_ARGS = frozenset({"name", "state", "enabled", "masked", "daemon_reload"})

    def run(self, tmp: None = None, task_vars: dict[str, Any] | None = None) -> dict[str, Any]:
        super().run(tmp, task_vars)
        options = dict(self._task.args)
        names = check_type_list(options.pop("name"))
        reload = boolean(options.pop("daemon_reload", False))
        if boolean(options.get("enabled", False)):
            options["masked"] = False  # a masked unit cannot be enabled
        changed = False
        try:
            for name in names if reload else self._differing(names, wanted_properties(options)):
                arguments = options | {"name": name, "daemon_reload": reload and name == names[0]}
                result = self._execute_module("ansible.builtin.systemd_service", arguments, task_vars=task_vars)
                if result.get("failed"):
                    return dict(result)
                changed |= result["changed"]
        finally:
            self._remove_tmp_path(self._connection._shell.tmpdir)
        return {"changed": changed}

    def _differing(self, names: list[str], wanted: set[str]) -> list[str]:
        query = shlex.join(["systemctl", "show", "--no-pager", "--property=ActiveState,UnitFileState", "--", *names])
        units = "\n".join(self._low_level_execute_command(query)["stdout_lines"]).strip().split("\n\n")
        if len(units) != len(names):  # the module reports the cause
            return names
        return [name for name, unit in zip(names, units, strict=True) if not wanted <= set(unit.split())]


def wanted_properties(options: dict[str, Any]) -> set[str]:
    """The lines that `systemctl show` prints for a unit that needs no change."""
    wanted = {f"ActiveState={ACTIVE_STATES.get(options['state'])}"} if "state" in options else set()
    if boolean(options.get("masked", False)):
        wanted.add("UnitFileState=masked")
    elif "enabled" in options:
        wanted.add("UnitFileState=enabled" if boolean(options["enabled"]) else "UnitFileState=disabled")
    return wanted
