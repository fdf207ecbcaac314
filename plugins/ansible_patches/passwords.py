"""Gives a callback the run's SSH and become passwords, which Ansible does not pass on. Check `is_tested` first."""

from __future__ import annotations

import functools
from typing import Any

from ansible.executor.task_queue_manager import TaskQueueManager


def copy_into(passwords: dict[str, str | None]) -> None:
    """Fill `passwords` when the next play starts."""
    run = TaskQueueManager.run

    @functools.wraps(run)
    def copying(manager: TaskQueueManager, play: Any) -> Any:
        passwords.update(manager.passwords)
        return run(manager, play)

    TaskQueueManager.run = copying
