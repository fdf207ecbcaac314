"""Concurrent requests to several nodes, as a single round or as a multi-round procedure."""

from __future__ import annotations

import queue
import time
from collections.abc import Callable, Generator, Iterable, Mapping
from functools import partial
from typing import Any

from ..settings import Address, RedisAccess
from .command import Done, Failed, Outcome, plain_command, script_command
from .link import NodeLink
from .scripts import Script

#: Extra wait after the deadline, so that results completed just before it can still be delivered.
MARGIN_SEC = 0.5
TIMED_OUT = Failed("timeout", False)
#: A script call: node, script, keys and arguments.
Call = tuple[str, Script, list[Any], list[Any]]


class Links(dict[str, NodeLink]):
    """A dedicated link to each node. Call ``start`` after any fork, or use it as a context manager."""

    def __init__(
        self,
        nodes: Mapping[str, Address],
        access: RedisAccess,
        timeout_sec: float,
        on_connect: Callable[[str, str | None], None] = lambda _node, _failure: None,
        overlap: bool = False,
    ) -> None:
        super().__init__(
            {n: NodeLink(n, a, access, timeout_sec, partial(on_connect, n), overlap) for n, a in nodes.items()}
        )

    def start(self) -> None:
        for link in self.values():
            link.start()

    def stop(self) -> None:
        for link in self.values():
            link.stop()

    def __enter__(self) -> Links:
        self.start()
        return self

    def __exit__(self, *_exception: object) -> None:
        self.stop()

    def plain(self, commands: Iterable[tuple[str, tuple[Any, ...]]], seconds: float) -> Gathering[Outcome]:
        """Send (node, command) pairs without waiting. Each node runs its commands in order."""
        deadline = time.monotonic() + seconds

        def send(one: tuple[str, tuple[Any, ...]], done: Done) -> None:
            node, command = one
            self[node].submit(plain_command(command, deadline, done))

        return Gathering(send, commands, deadline, TIMED_OUT)

    def run(self, calls: Iterable[Call], seconds: float) -> list[Outcome]:
        """Run scripts concurrently and return their outcomes in call order."""
        deadline = time.monotonic() + seconds

        def send(call: Call, done: Done) -> None:
            node, script, keys, args = call
            self[node].submit(script_command(script, keys, args, deadline, done))

        return gather(send, calls, deadline, TIMED_OUT)


class Gathering[A]:
    """Concurrent requests in flight. ``wait`` returns their results, with ``late`` for each that timed out."""

    def __init__[Q](
        self, send: Callable[[Q, Callable[[A], None]], object], requests: Iterable[Q], deadline: float, late: A
    ) -> None:
        """``send(request, callback)`` starts one request. The callback may run on any thread."""
        self._results: queue.SimpleQueue[tuple[int, A]] = queue.SimpleQueue()
        self._deadline, self._answers = deadline, []
        for number, request in enumerate(requests):
            self._answers.append(late)
            send(request, partial(self._put, number))

    def _put(self, number: int, answer: A) -> None:
        self._results.put((number, answer))

    def wait(self) -> list[A]:
        for _ in self._answers:
            try:
                number, answer = self._results.get(timeout=max(0.001, self._deadline + MARGIN_SEC - time.monotonic()))
            except queue.Empty:
                break
            self._answers[number] = answer
        return self._answers


def gather[Q, A](
    send: Callable[[Q, Callable[[A], None]], object], requests: Iterable[Q], deadline: float, late: A
) -> list[A]:
    """Send all requests concurrently and wait for them until ``deadline`` (monotonic seconds)."""
    return Gathering(send, requests, deadline, late).wait()


def drive[Q, A, R](steps: Generator[Q, A, R], send: Callable[[Q], A]) -> R:
    """Run a generator to completion, executing each request that it yields and sending back the result."""
    try:
        request = next(steps)
        while True:
            request = steps.send(send(request))
    except StopIteration as end:
        result: R = end.value
        return result
