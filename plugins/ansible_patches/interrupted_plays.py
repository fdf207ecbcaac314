"""Keeps an interrupted play from hanging before the rollback and the release of its locks. Check `is_tested` first.

Ansible kills its workers, then sends a last message through the result queue and waits for it. That never ends if a
worker was killed while writing to the queue, because it leaves the queue locked.
"""

from __future__ import annotations

import sys
import threading

from ansible.plugins.strategy import StrategyBase

CLEANUP_SECONDS = 5
original_cleanup = StrategyBase.cleanup


def limit_cleanup() -> None:
    def cleanup(strategy: StrategyBase) -> None:
        if not isinstance(sys.exception(), KeyboardInterrupt):
            original_cleanup(strategy)
            return
        thread = threading.Thread(target=original_cleanup, args=[strategy], daemon=True)
        thread.start()
        thread.join(CLEANUP_SECONDS)

    StrategyBase.cleanup = cleanup
