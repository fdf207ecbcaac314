"""A stub for the module runbook_lock."""

from ansible.plugins.action import ActionBase


class ActionModule(ActionBase):
    def run(self, tmp=None, task_vars=None):
        called = {"entry": f"lock/{self._task.args['state']}"}
        task = self._task.copy()
        task.args = called
        given = self._connection, self._play_context, self._loader, self._templar, self._shared_loader_obj
        call = self._shared_loader_obj.action_loader.get("call", task, *given)
        return call.run(tmp, task_vars) | {"taken": True, "taken_over": {}, "lock": {}, "rival": {}}
