"""Accepts connections and runs each on a reusable greenlet.

The edge opens a connection for every write. gevent's StreamServer creates a socket object, a greenlet with a new
stack and a pool entry for each, which took a fifth of a worker's CPU.
"""

from __future__ import annotations

import logging
from collections.abc import Callable
from typing import Any

import gevent
from gevent.hub import RawGreenlet

from ..telemetry import logs

#: The maximum number of idle greenlets to keep for reuse.
SPARE = 64
#: Seconds to wait after accept() has failed, for example for lack of file descriptors.
RETRY_SEC = 0.1
READABLE = 1


class Acceptor:
    """Calls ``handle(descriptor, address)`` for at most ``limit`` connections at once; the rest wait in the backlog.

    ``handle`` must close the descriptor. At most ``batch`` connections are accepted per turn of the event loop.
    """

    def __init__(self, listeners: list[Any], handle: Callable[[int, Any], None], limit: int, batch: int) -> None:
        self._handle, self._limit, self._batch = handle, limit, batch
        self._hub = gevent.get_hub()
        self._open = 0
        self._spare: list[Any] = []
        for listener in listeners:
            listener.setblocking(False)
        self._watchers = {listener: self._hub.loop.io(listener.fileno(), READABLE) for listener in listeners}
        self._resume()

    def close(self) -> None:
        """Stop accepting. Open connections continue."""
        while self._watchers:
            listener, watcher = self._watchers.popitem()
            watcher.stop()
            listener.close()

    def _resume(self) -> None:
        for listener, watcher in self._watchers.items():
            if not watcher.active:
                watcher.start(self._accept, listener, watcher)

    def _accept(self, listener: Any, watcher: Any) -> None:
        """Accept a batch of connections. Runs in gevent's hub, and switches to each handler until it first blocks."""
        for _ in range(self._batch):
            if self._open >= self._limit:
                watcher.stop()
                return
            try:
                descriptor, address = listener._accept()
            except (BlockingIOError, ConnectionAbortedError):
                return
            except OSError as problem:
                watcher.stop()
                gevent.spawn(logs.event, logs.LOG, logging.ERROR, "ACCEPT_FAILED", problem=str(problem))
                gevent.spawn_later(RETRY_SEC, self._resume)
                return
            self._open += 1
            (self._spare.pop() if self._spare else RawGreenlet(self._serve, self._hub)).switch(descriptor, address)

    def _serve(self, descriptor: int, address: Any) -> None:
        while True:
            try:
                self._handle(descriptor, address)
            finally:
                self._open -= 1
                self._resume()
            if len(self._spare) >= SPARE:
                return
            self._spare.append(gevent.getcurrent())
            descriptor, address = self._hub.switch()
