"""Passes each play through the gate in lib/holdfast_ops/runbook/gate.py.

This wraps `TaskQueueManager.run`, which Ansible calls for each play and each `serial` batch under every strategy. It
fails closed: an exception stops the run, whereas Ansible would turn a callback's exception into a warning.
"""

from __future__ import annotations

import dataclasses
import functools
from collections.abc import Callable
from typing import Any, Literal

from ansible.executor.task_queue_manager import TaskQueueManager

Decision = Literal["run", "skip", "stop"]


@dataclasses.dataclass(frozen=True)
class Outcome:
    """A play's hosts by result: `failed` had a failure that was not rescued, `lost` became unreachable, and `left` are
    the rest.
    """

    play: Any
    failed: set[str]
    lost: set[str]
    left: set[str]
    #: Whether Ansible also ended the play for the other hosts, because of `any_errors_fatal` or `run_once`.
    aborted: bool


def install(admit: Callable[[Any], Decision], passed: Callable[[Outcome], bool]) -> None:
    """Call `admit` with each play before it runs, and `passed` afterwards. Call `require_tested` first."""
    # Imported late, so that the callback still loads on an untested ansible-core and can refuse to run.
    from ansible.executor.task_queue_manager import AnsibleEndPlay

    run = TaskQueueManager.run

    @functools.wraps(run)
    def guarded(manager: TaskQueueManager, play: Any) -> int:
        if (decision := admit(play)) != "run":
            return int(manager.RUN_OK if decision == "skip" else manager.RUN_FAILED_BREAK_PLAY)
        failures, unreachable = dict(manager._stats.failures), set(manager._unreachable_hosts)
        ended: AnsibleEndPlay | None = None
        try:
            result = run(manager, play)
        except AnsibleEndPlay as end:  # by `meta: end_play`
            result, ended = end.result, end
        failed = {host for host, count in manager._stats.failures.items() if count > failures.get(host, 0)}
        lost = set(manager._unreachable_hosts) - unreachable
        if result & manager.RUN_FAILED_HOSTS and not failed:
            failed = set(manager._failed_hosts)
        left = {host.name for host in manager._inventory.get_hosts(play.hosts)} - failed - lost - unreachable
        if not passed(Outcome(play, failed, lost, left, aborted=bool(manager._failed_hosts))):
            return int(result or manager.RUN_FAILED_HOSTS)
        # With `any_errors_fatal`, Ansible still counts rescued hosts as failed, and would exclude them from the next
        # play.
        manager.clear_failed_hosts()
        if ended:
            raise ended
        return int(result)

    TaskQueueManager.run = guarded
