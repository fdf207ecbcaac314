"""A stub for the module deployed_checkout, which reports no earlier deployment."""

from ansible.plugins.action import ActionBase


class ActionModule(ActionBase):
    def run(self, tmp=None, task_vars=None):
        return {"record": {}}
