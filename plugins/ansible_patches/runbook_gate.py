"""The gate between a runbook's plays: a play starts only if all earlier plays passed.

Ansible does not guarantee this. After hosts fail, it still starts the next play if that play has other hosts. With `any_errors_fatal` it
also counts an unreachable host twice, and then fails to notice that no host is left.

The gate wraps `TaskQueueManager.run`, which Ansible calls for each play and each `serial` batch under every strategy. It fails closed: an
exception stops the run, whereas Ansible would turn a callback's exception into a warning.
"""

from __future__ import annotations

import dataclasses
import functools
from collections.abc import Callable
from typing import Any

from ansible.executor.task_queue_manager import TaskQueueManager


@dataclasses.dataclass(frozen=True)
class Outcome:
    """A play's hosts by result: `failed` had a failure that was not rescued, `lost` became unreachable, and `left` are the rest."""

    play: Any
    failed: set[str]
    lost: set[str]
    left: set[str]
    #: Whether Ansible also ended the play for the other hosts, because of `any_errors_fatal` or `run_once`.
    aborted: bool


class Gate:
    """Decides whether each play runs.

    `passed` is called after each play. Once it returns False, no later play starts. `finished` is called before each play. If it returns
    True, the run has already closed and the play is skipped without failing.
    """

    def __init__(self, passed: Callable[[Outcome], bool], finished: Callable[[], bool]) -> None:
        self._passed, self._finished = passed, finished
        self._shut = False
        #: The run's SSH and become passwords, available from the first play on. Ansible does not pass them to callbacks.
        self.passwords: dict[str, str | None] = {}

    def install(self) -> None:
        """Patch TaskQueueManager. Call `require_tested` first."""
        # Imported late, so that the callback still loads on an untested ansible-core and can refuse to run.
        from ansible.executor.task_queue_manager import AnsibleEndPlay

        run = TaskQueueManager.run

        @functools.wraps(run)
        def guarded(manager: TaskQueueManager, play: Any) -> int:
            self.passwords.update(manager.passwords)
            if self._shut:
                return int(manager.RUN_FAILED_BREAK_PLAY)
            if self._finished():
                return int(manager.RUN_OK)
            self._shut = True  # fail closed if anything below raises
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
            self._shut = not self._passed(Outcome(play, failed, lost, left, aborted=bool(manager._failed_hosts)))
            if self._shut:
                return int(result or manager.RUN_FAILED_HOSTS)
            # With `any_errors_fatal`, Ansible still counts rescued hosts as failed, and would exclude them from the next play.
            manager.clear_failed_hosts()
            if ended:
                raise ended
            return int(result)

        TaskQueueManager.run = guarded
