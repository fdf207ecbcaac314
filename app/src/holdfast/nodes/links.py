"""Several nodes at a time: a link to each, one round of questions, and procedures of many rounds."""

from __future__ import annotations

import queue
import time
from collections.abc import Callable, Generator, Iterable, Mapping
from functools import partial
from typing import Any, Generic, TypeVar

from ..settings import Address, RedisAccess
from .command import Done, Failed, Outcome, plain_command, script_command
from .link import NodeLink
from .scripts import Script

#: How much longer than the deadline is waited: what ended just before it is on its way.
MARGIN_SEC = 0.5
TIMED_OUT = Failed("timeout", False)
Q = TypeVar("Q")
A = TypeVar("A")
R = TypeVar("R")
#: Of a script: node, script, keys and arguments.
Call = tuple[str, Script, list[Any], list[Any]]


class Links(dict[str, NodeLink]):
    """One of its own to each node. ``start`` after any fork; as a context manager it starts and stops them."""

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

    def __exit__(self, *_why: object) -> None:
        self.stop()

    def plain(self, commands: Iterable[tuple[str, tuple[Any, ...]]], seconds: float) -> Gathering[Outcome]:
        """Begin to ask for (node, command), all at once. A node runs its own in their order."""
        deadline = time.monotonic() + seconds

        def ask(one: tuple[str, tuple[Any, ...]], done: Done) -> None:
            node, command = one
            self[node].submit(plain_command(command, deadline, done))

        return Gathering(ask, commands, deadline, TIMED_OUT)

    def run(self, calls: Iterable[Call], seconds: float) -> list[Outcome]:
        """Scripts, all at once; what each came to, in their order."""
        deadline = time.monotonic() + seconds

        def ask(call: Call, done: Done) -> None:
            node, script, keys, args = call
            self[node].submit(script_command(script, keys, args, deadline, done))

        return gather(ask, calls, deadline, TIMED_OUT)


class Gathering(Generic[A]):
    """Questions that were asked all at once. ``wait`` returns the answers, ``late`` for each that did not come."""

    def __init__(
        self, ask: Callable[[Q, Callable[[A], None]], object], questions: Iterable[Q], deadline: float, late: A
    ) -> None:
        """``ask`` gets a question and what to call with its answer, from any thread."""
        self._box: queue.SimpleQueue[tuple[int, A]] = queue.SimpleQueue()
        self._deadline, self._answers = deadline, []
        for number, question in enumerate(questions):
            self._answers.append(late)
            ask(question, partial(self._put, number))

    def _put(self, number: int, answer: A) -> None:
        self._box.put((number, answer))

    def wait(self) -> list[A]:
        for _ in self._answers:
            try:
                number, answer = self._box.get(timeout=max(0.001, self._deadline + MARGIN_SEC - time.monotonic()))
            except queue.Empty:
                break
            self._answers[number] = answer
        return self._answers


def gather(
    ask: Callable[[Q, Callable[[A], None]], object], questions: Iterable[Q], deadline: float, late: A
) -> list[A]:
    """Ask all at once, and wait until ``deadline`` (seconds, monotonic) at the longest."""
    return Gathering(ask, questions, deadline, late).wait()


def drive(steps: Generator[Q, A, R], ask: Callable[[Q], A]) -> R:
    """Run a procedure that yields what it asks and is sent the answers to its end. Raises what it raises."""
    try:
        wanted = next(steps)
        while True:
            wanted = steps.send(ask(wanted))
    except StopIteration as end:
        result: R = end.value
        return result
