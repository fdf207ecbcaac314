"""Fixes to gunicorn's shutdown, its Unix socket and its logger. Imports nothing that the worker monkey-patches."""

from __future__ import annotations

import logging
import os
import signal
from typing import Any

from gunicorn.arbiter import Arbiter
from gunicorn.errors import HaltServer
from gunicorn.glogging import Logger as GunicornLogger
from gunicorn.sock import UnixSocket, close_sockets

from ..telemetry import logs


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
        # gunicorn would unlink the Unix socket now, but the workers accept connections on it while they drain.
        close_sockets(self.LISTENERS, unlink=False)
        self.LISTENERS.clear()
        super().stop(graceful)

    def reap_workers(self) -> None:
        try:
            super().reap_workers()
        except HaltServer:
            if not self._ending:
                raise


def listen_on_socket(arbiter: Any) -> None:
    """gunicorn's ``when_ready`` hook: also listen on the Unix socket LISTEN_SOCKET, replacing a stale one.

    Failure, as on a full disk, is not fatal, because the edge falls back to TCP.
    """
    if path := os.environ.get("LISTEN_SOCKET"):
        try:
            arbiter.LISTENERS.append(UnixSocket(path, arbiter.cfg, arbiter.log))
        except (OSError, ValueError) as problem:
            logs.event(logs.LOG, logging.WARNING, "SOCKET_UNAVAILABLE", path=path, problem=str(problem))


def handle_sigterm_early(arbiter: Any, worker: Any) -> None:
    """gunicorn's ``post_fork`` hook: handle SIGTERM immediately, instead of only after monkey-patching.

    The handler inherited from the master only queues signals, and a worker never reads that queue.
    """
    signal.signal(signal.SIGTERM, worker.handle_exit)
    while not arbiter.SIG_QUEUE.empty():
        if arbiter.SIG_QUEUE.get() == signal.SIGTERM:
            worker.handle_exit(signal.SIGTERM, None)
