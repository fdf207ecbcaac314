"""The gate before each phase of a runbook: none begins unless every one before it was passed by the hosts it was for.

Ansible ends a play when its hosts fail, and begins the next one as long as that has other hosts. It also counts a host that does not answer
twice where a play has `any_errors_fatal`, and then does not notice that nobody is left. So what comes after a failed play must not be left
to it. The gate stands around `TaskQueueManager.run`, which Ansible calls for each play, and for each batch of one with `serial`, whatever
the strategy is. Errors of callback plugins are warnings to Ansible; here they leave the gate shut.
"""

from __future__ import annotations

import dataclasses
import functools
from collections.abc import Callable
from typing import Any

from ansible.executor.task_queue_manager import TaskQueueManager


@dataclasses.dataclass(frozen=True)
class Outcome:
    """How a play ended: the hosts where a task failed and nothing rescued it, those that stopped answering, and all others."""

    play: Any
    failed: set[str]
    lost: set[str]
    left: set[str]
    #: Ansible ended the play for other hosts as well, as `any_errors_fatal` and `run_once` have it.
    cut: bool


class Gate:
    """`passed` is asked after each play. The first answer that is no ends the run: later plays do not begin.

    `over` is asked before each: a run that was closed has nothing left to do, and that is no failure.
    """

    def __init__(self, passed: Callable[[Outcome], bool], over: Callable[[], bool]) -> None:
        self._passed, self._over = passed, over
        self._shut = False
        #: The run's SSH and become passwords, from the first play on. Ansible shows them to no callback.
        self.passwords: dict[str, str | None] = {}

    def put_up(self) -> None:
        """Call `require_tested` first."""
        from ansible.executor.task_queue_manager import AnsibleEndPlay  # here, so that the callback loads on any release and can refuse it

        run = TaskQueueManager.run

        @functools.wraps(run)
        def guarded(manager: TaskQueueManager, play: Any) -> int:
            self.passwords.update(manager.passwords)
            if self._shut:
                return int(manager.RUN_FAILED_BREAK_PLAY)
            if self._over():
                return int(manager.RUN_OK)
            self._shut = True  # until it is known that the play was passed, whatever is raised meanwhile
            failures, away = dict(manager._stats.failures), set(manager._unreachable_hosts)
            ended: AnsibleEndPlay | None = None
            try:
                result = run(manager, play)
            except AnsibleEndPlay as end:  # by `meta: end_play`
                result, ended = end.result, end
            failed = {host for host, count in manager._stats.failures.items() if count > failures.get(host, 0)}
            lost = set(manager._unreachable_hosts) - away
            if result & manager.RUN_FAILED_HOSTS and not failed:
                failed = set(manager._failed_hosts)
            left = {host.name for host in manager._inventory.get_hosts(play.hosts)} - failed - lost - away
            self._shut = not self._passed(Outcome(play, failed, lost, left, cut=bool(manager._failed_hosts)))
            if self._shut:
                return int(result or manager.RUN_FAILED_HOSTS)
            # With `any_errors_fatal` Ansible still counts hosts as failed that a rescue has put right: the next play would leave them out.
            manager.clear_failed_hosts()
            if ended:
                raise ended
            return int(result)

        TaskQueueManager.run = guarded
