"""An action plugin whose worker is killed at the worst moment: while it holds the result queue's lock."""

import os
import signal

from ansible.plugins.action import ActionBase


class ActionModule(ActionBase):
    def run(self, tmp=None, task_vars=None):
        with self._display._final_q._wlock:
            os.kill(os.getppid(), signal.SIGTERM)
            while True:
                signal.pause()
