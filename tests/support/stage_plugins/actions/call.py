"""The action that every stub role calls. It logs the call, and injects failures."""

import json
import os
from pathlib import Path

from ansible.errors import AnsibleConnectionFailure
from ansible.plugins.action import ActionBase


class ActionModule(ActionBase):
    def run(self, tmp=None, task_vars=None):
        entry, host = self._task.args["entry"], task_vars["inventory_hostname"]
        if host in task_vars["dead"] or task_vars.get("lost_at") == [entry, host]:
            raise AnsibleConnectionFailure(f"{host} does not answer")
        file, _, line = self._task.play.get_path().rpartition(":")
        call, undoes = f"{Path(file).name}:{line}|{entry}|{host}", file.endswith("put_back.yml")
        with Path(task_vars["stage_directory"], "undone" if undoes else "called").open("a") as called:
            called.write(call + "\n")
        if number := task_vars.get("signals", {}).get(entry):
            os.kill(json.loads(os.environ["HOLDFAST_RUN"])["pid"], number)
        return {"failed": task_vars["broken"] in (call, entry), "msg": "as the test wants it"}
