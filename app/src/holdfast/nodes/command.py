"""A command for a node, and its possible outcomes."""

from __future__ import annotations

from collections.abc import Callable, Sequence
from dataclasses import dataclass
from typing import Any

from .scripts import Script


@dataclass(slots=True)
class Answer:
    """A command's reply."""

    value: Any


@dataclass(frozen=True, slots=True)
class Failed:
    """A command got no usable reply.

    ``reason`` is a stable code such as "timeout". ``certain`` means that the command did not run and never will.
    """

    reason: str
    certain: bool


#: The node is at its ``maxmemory``.
FULL = Failed("oom", True)

Outcome = Answer | Failed
Done = Callable[[Outcome], None]
#: Called with each arriving value's length; returns whether to keep it. Stops a batch of replies from exhausting
#: memory.
Admit = Callable[[int], bool]


@dataclass(slots=True)
class Command:
    """A Redis command with its deadline and callback.

    ``size`` is the total length of its arguments, in bytes or characters.
    """

    args: tuple[Any, ...]
    script: Script | None
    deadline: float
    done: Done
    size: int
    #: If set, the command may be sent only on this connection (``NodeLink.generation``), not after a reconnect.
    generation: int | None = None
    #: For a group (nodes/group.py): its size, its latest deadline, and a callback that resends its requests singly.
    requests: int = 1
    last_deadline: float = 0.0
    split: Callable[[], None] | None = None
    #: Called once per command, before ``done``, with the outcome and the number of requests.
    watcher: Callable[[Outcome, int], None] | None = None

    def end(self, outcome: Outcome) -> None:
        if self.watcher is not None:
            self.watcher(outcome, self.requests)
        self.done(outcome)

    def reject(self, reason: str) -> None:
        """End a command that has not run. A group is split instead, as the reason may concern only one request."""
        if self.split is None:
            self.end(Failed(reason, True))
        else:
            self.split()


def script_command(script: Script, keys: list[str], args: list[Any], deadline: float, done: Done) -> Command:
    """EVALSHA of ``script``. ``deadline``: seconds, monotonic."""
    words = ("EVALSHA", script.sha, len(keys), *keys, *args)
    return Command(words, script, deadline, done, _size(keys) + _size(args))


def plain_command(args: tuple[Any, ...], deadline: float, done: Done, script: Script | None = None) -> Command:
    """Build a command from raw arguments. If the node replies NOSCRIPT, the link loads ``script`` and retries."""
    return Command(args, script, deadline, done, _size(args))


def _size(words: Sequence[Any]) -> int:
    """Total length of the string arguments. The fast path assumes that all are strings."""
    try:
        return sum(map(len, words))
    except TypeError:
        return sum(len(word) for word in words if isinstance(word, (str, bytes)))
