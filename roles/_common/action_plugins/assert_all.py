"""Evaluates a list of `checks`, and fails with the messages of all that do not hold. See ../README.md."""

from collections.abc import Iterator
from typing import Any

from ansible.errors import AnsibleActionFail, AnsibleError
from ansible.plugins.action import ActionBase

REQUIRED, OPTIONAL = {"that", "fail_msg"}, {"when", "loop"}
Check = dict[str, Any]
Variables = dict[str, Any]


class ActionModule(ActionBase):
    _VALID_ARGS = frozenset({"checks"})
    _requires_connection = False

    @classmethod
    def finalize_task_arg(cls, name: str, value: Any, templar: Any, context: Any) -> Any:
        """Leave the checks unevaluated, because a message may use values that exist only if its check fails."""
        return value

    def run(self, tmp: None = None, task_vars: Variables | None = None) -> dict[str, Any]:
        super().run(tmp, task_vars)
        problems: list[str] = []
        for check in self._task.args["checks"]:
            if not REQUIRED <= check.keys() <= REQUIRED | OPTIONAL:
                raise AnsibleActionFail(f"A check has that, fail_msg, and optionally when and loop, not {list(check)}.")
            try:
                problems.extend(self._problems(check, task_vars or {}))
            except AnsibleError:
                if not problems:  # otherwise the check has probably met a value that an earlier one has refused
                    raise
        if problems:
            return {"changed": False, "failed": True, "msg": "\n".join(dict.fromkeys(problems))}
        return {"changed": False}

    def _problems(self, check: Check, variables: Variables) -> Iterator[str]:
        scopes = [{"item": item} for item in self._templar.template(check["loop"])] if "loop" in check else [{}]
        for scope in scopes:
            templar = self._templar.copy_with_new_env(available_variables=variables | scope)
            if all_hold(templar, check.get("when", [])) and not all_hold(templar, check["that"]):
                yield str(templar.template(check["fail_msg"])).strip()


def all_hold(templar: Any, conditions: str | list[str]) -> bool:
    return all(map(templar.evaluate_conditional, conditions if isinstance(conditions, list) else [conditions]))
