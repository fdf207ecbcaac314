"""Passes an operation's result to its waiting request, without the cost of gevent's queue and Timeout objects."""

from __future__ import annotations

import queue
from typing import Any

from gevent import get_hub
from gevent.hub import Waiter

_EMPTY = object()


class Mailbox:
    """Like ``queue.SimpleQueue``, for greenlets of one thread and a single ``get``. Only the first item is kept."""

    __slots__ = ("_item", "_waiter")

    def __init__(self) -> None:
        self._item: Any = _EMPTY
        self._waiter = Waiter()

    def put(self, item: Any) -> None:
        if self._item is _EMPTY:
            self._item = item
            get_hub().loop.run_callback(self._waiter.switch, None)

    def get(self, timeout: float) -> Any:
        if self._item is _EMPTY:
            with get_hub().loop.timer(timeout) as timer:
                timer.start(self._waiter.switch, None, update=True)
                self._waiter.get()
        if self._item is _EMPTY:
            raise queue.Empty
        return self._item
