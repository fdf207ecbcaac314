"""The linear strategy, but running tasks in-process: forking for each task would dominate the run time."""

import runpy
from pathlib import Path

from ansible.executor.process.worker import WorkerProcess
from ansible.plugins import strategy
from ansible.plugins.strategy.linear import StrategyModule as Linear

runpy.run_path(f"{Path(__file__).parents[1]}/lib/bootstrap.py")  # the stage links to lib

from ansible_patches.prepared_workers import run_in_place, start_process  # noqa: E402


class Here(WorkerProcess):
    def start(self):  # these two wait for the main thread
        (start_process if self._task.action.endswith(("add_host", "group_by")) else run_in_place)(self)


class StrategyModule(Linear):
    def run(self, *arguments, **named):
        strategy.WorkerProcess = Here
        return super().run(*arguments, **named)
