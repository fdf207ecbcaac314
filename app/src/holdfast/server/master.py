"""Fixes to gunicorn's shutdown, and its logger. Imports nothing that the worker monkey-patches."""

from __future__ import annotations

import logging
import signal
from typing import Any

from gunicorn.arbiter import Arbiter
from gunicorn.errors import HaltServer
from gunicorn.glogging import Logger as GunicornLogger


class Logger(GunicornLogger):  # type: ignore[misc]
    """Sends gunicorn's messages into the operational log."""

    def setup(self, _cfg: Any) -> None:
        self.error_log = logging.getLogger("holdfast.server")
        self.error_log.setLevel(logging.NOTSET)
        self.access_log = logging.getLogger("holdfast.server.access")
        self.access_log.disabled = True

    def reopen_files(self) -> None:
        """Do nothing: this logger has no log files to reopen."""


class Master(Arbiter):  # type: ignore[misc]
    """Ignores worker boot failures during shutdown.

    gunicorn raises HaltServer for them, and nothing catches it at that stage. That would orphan the other workers, skip
    ``on_exit``, and exit with 1 instead of 0 (after SIGTERM) or 3 (workers cannot start).
    """

    _ending = False

    def stop(self, graceful: bool = True) -> None:
        self._ending = True
        super().stop(graceful)

    def reap_workers(self) -> None:
        try:
            super().reap_workers()
        except HaltServer:
            if not self._ending:
                raise


def handle_sigterm_early(arbiter: Any, worker: Any) -> None:
    """gunicorn's ``post_fork`` hook: handle SIGTERM immediately, instead of only after monkey-patching.

    The handler inherited from the master only queues signals, and a worker never reads that queue.
    """
    signal.signal(signal.SIGTERM, worker.handle_exit)
    while not arbiter.SIG_QUEUE.empty():
        if arbiter.SIG_QUEUE.get() == signal.SIGTERM:
            worker.handle_exit(signal.SIGTERM, None)
