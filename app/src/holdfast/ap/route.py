"""Decides which node an AP request tries next, and how long it waits for each.

A timeout alone cannot tell a hung node from a starved machine, on which every node is slow. Splitting the deadline
among the nodes would then leave none of them enough time. So a request abandons a node only when half of its time has
passed *and* another node has answered a probe. A read may move again in the same way. A write gives that node all of
the remaining time, because a node refuses a write from the time at which it might be abandoned.
"""

from __future__ import annotations

import queue
import time
from collections.abc import Callable, Iterable, Iterator
from functools import partial
from typing import Any

from ..nodes import scripts
from ..nodes.command import Answer, Failed
from ..nodes.links import TIMED_OUT
from ..nodes.pool import Nodes, Refused, Result

#: A script's arguments after the guard's. A write has a function that builds them from the monotonic time at which
#: it may be abandoned.
Arguments = list[Any] | Callable[[float], list[Any]]
#: May replace a result as soon as it arrives, on the link's thread.
Screen = Callable[[Result], Result]
_LATE = Failed("late", True)


class Route:
    """Yields the nodes for one request, until the monotonic time ``deadline``. ``untried``: the nodes still to come."""

    def __init__(self, nodes: Nodes, order: Iterable[str], deadline: float, timeout_sec: float) -> None:
        self._nodes, self._deadline, self._timeout = nodes, deadline, timeout_sec
        self.untried = list(order)
        self._responsive: set[str] = set()

    def __iter__(self) -> Iterator[str]:
        while self.untried:
            yield self.untried.pop(0)
            if time.monotonic() >= self._deadline:
                return
            self.untried.sort(key=lambda node: node not in self._responsive)

    def call(
        self, node: str, script: scripts.Script, keys: list[str], args: Arguments, screen: Screen | None = None
    ) -> Result:
        """Run a script with the cached guard. If the node reports a different usable guard, retry once with that."""
        result: Result = Failed("not_member", True)
        is_read = not callable(args)
        for _attempt in range(2):
            guard = self._nodes.guards.usable(node)
            if guard is None:
                break
            may_abandon = self.untried and (is_read or node not in self._responsive)
            until = (time.monotonic() + self._deadline) / 2 if may_abandon else self._deadline
            script_args = [*guard.expectation(), *(args(until) if callable(args) else args)]
            result = self._exchange(node, script, keys, script_args, until, screen)
            if may_abandon and result == _LATE:  # the node is alive and wrote nothing, so it may be tried again
                self._responsive.add(node)
                self.untried.append(node)
            elif is_read and result is TIMED_OUT:
                self.untried.append(node)
            if not isinstance(result, Refused) or result.guard == guard:
                break
        return result

    def _exchange(
        self, node: str, script: scripts.Script, keys: list[str], args: list[Any], until: float, screen: Screen | None
    ) -> Result:
        replies: queue.SimpleQueue[tuple[str, Result]] = queue.SimpleQueue()

        def received(sender: str, result: Result) -> None:
            replies.put((sender, screen(result) if screen and sender == node else result))

        # A link closes its connection when a command times out, which fails other requests and costs a TLS handshake.
        # So it always gets the whole timeout, however soon this request gives up.
        now = time.monotonic()
        command = self._nodes.send(node, script, keys, args, now + self._timeout, partial(received, node))
        probe_due = until < self._deadline
        wake_at = (now + until) / 2 if probe_due else until
        while True:
            try:
                sender, result = replies.get(timeout=max(0.001, wake_at - time.monotonic()))
            except queue.Empty:
                if not probe_due:
                    command.deadline = until  # if it is still queued, it is never sent
                    return TIMED_OUT
                probe_due, wake_at = False, self._deadline
                self._responsive.clear()
                for other in filter(self._nodes.guards.usable, self.untried):
                    expires = time.monotonic() + self._timeout
                    self._nodes.send(other, scripts.CLOCK_READ, [], [], expires, partial(received, other))
                continue
            if sender == node:
                return result
            if isinstance(result, Answer):
                self._responsive.add(sender)
                wake_at = until
