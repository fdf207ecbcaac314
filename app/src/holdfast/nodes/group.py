"""Groups the requests of concurrent CP operations before they fan out, so that a group costs one command per node.

Requests share a call only if they use the same script, nodes and guards. The call is atomic. No operation relies on
that, but it blocks the node, so its size is bounded. A lost reply fails all members, just as it would fail commands
pipelined behind it. A call is not sent after its earliest member's deadline, so nothing is sent for an operation that
has timed out.
"""

from __future__ import annotations

import contextlib
import queue
import threading
import time
from collections.abc import Callable, Mapping, Sequence
from dataclasses import dataclass
from functools import partial
from typing import Any

from ..telemetry.logs import LOG
from .command import Answer, Command, Outcome
from .guard import Guard
from .scripts import CP_STATE, GUARD, Script

#: Limits on the registers per call and on the size of each; the scripts also limit their replies. A call therefore
#: blocks a node for under a millisecond (measured: 0.07 ms for 32 small values, 0.7 ms for 32 of 15 KB).
MAX_MEMBERS, MAX_MEMBER_BYTES = 32, 16_384
#: New requests gather until a majority has answered the previous call, but no longer than this.
GATHER_SEC = 0.003


@dataclass(slots=True)
class Member:
    """One request in a group: runs ``script`` with ``args`` on the Redis key ``key``, on the nodes in ``to``.

    One callback is called per node: ``answered`` with this key's fields of the reply, or ``failed`` with the outcome of
    the whole call. ``size`` is in bytes.
    """

    script: Script
    key: str
    args: tuple[str | bytes, ...]
    size: int
    to: tuple[str, ...]
    voters: Mapping[str, Guard]
    deadline: float
    answered: Callable[[str, Sequence[Any]], None]
    failed: Callable[[str, Outcome], None]


class Grouper:
    """Combines concurrent requests into shared script calls, which ``submit`` passes to a node's link.

    Thread-safe. Call ``start`` after any fork.
    """

    def __init__(self, submit: Callable[[str, Command], None]) -> None:
        self._submit = submit
        self._queue: queue.SimpleQueue[Member | None] = queue.SimpleQueue()
        self._thread = threading.Thread(target=self._run, name="grouper", daemon=True)

    def start(self) -> None:
        self._thread.start()

    def stop(self) -> None:
        self._queue.put(None)

    def send(self, member: Member) -> None:
        """Queue a request for grouping, or send it alone if it is large. Never blocks."""
        if member.size > MAX_MEMBER_BYTES:
            self.send_alone(member)
        else:
            self._queue.put(member)

    def send_alone(self, member: Member) -> None:
        self._call([member], member.to)

    def _run(self) -> None:
        running, until = True, 0.0
        answered: queue.SimpleQueue[None] = queue.SimpleQueue()
        while running:
            waiting = [self._queue.get()]
            if answered.empty() and (left := until - time.monotonic()) > 0:
                with contextlib.suppress(queue.Empty):
                    answered.get(timeout=left)
            waiting += [self._queue.get_nowait() for _ in range(self._queue.qsize())]
            running = all(waiting)
            try:
                answered, until = self._flush(list(filter(None, waiting))), time.monotonic() + GATHER_SEC
            except Exception:  # every operation depends on this thread
                LOG.exception("LINK_ERROR")

    def _flush(self, waiting: list[Member]) -> queue.SimpleQueue[None]:
        """Group and send the waiting requests.

        The returned queue signals when a majority has answered the last call, and therefore the earlier ones too.
        """
        groups: dict[object, list[Member]] = {}
        for member in waiting:
            groups.setdefault(_group_key(member), []).append(member)
        calls = [group[at : at + MAX_MEMBERS] for group in groups.values() for at in range(0, len(group), MAX_MEMBERS)]
        answered: queue.SimpleQueue[None] = queue.SimpleQueue()
        for members in calls:
            self._call(members, members[0].to, answered if members is calls[-1] else None)
        return answered

    def _call(self, members: list[Member], to: tuple[str, ...], signal: queue.SimpleQueue[None] | None = None) -> None:
        script, voters, count = members[0].script, members[0].voters, len(members)
        head = ("EVALSHA", script.sha, 2 + count, GUARD, CP_STATE, *[member.key for member in members])
        own = [word for member in members for word in member.args]
        size, deadlines = sum([member.size for member in members]), sorted([member.deadline for member in members])
        missing = len(to) // 2 + 1

        def done(node: str, outcome: Outcome) -> None:
            nonlocal missing
            self._distribute(members, node, outcome)
            missing -= 1
            if missing == 0 and signal is not None:
                signal.put(None)

        for node in to:
            command = Command(
                (*head, *voters[node].expectation(), *own), script, deadlines[0], partial(done, node), size
            )
            if count > 1:
                command.requests, command.last_deadline = count, deadlines[-1]
                command.split = partial(self._split, members, node)
            self._submit(node, command)

    def _split(self, members: list[Member], node: str) -> None:
        for member in members:
            self._call([member], (node,))

    def _distribute(self, members: list[Member], node: str, outcome: Outcome) -> None:
        """Split the reply, so that each member gets the same result as from a call of its own."""
        if not isinstance(outcome, Answer) or outcome.value[0] != b"OK":
            for member in members:
                member.failed(node, outcome)
            return
        reply = outcome.value
        width = (len(reply) - 1) // len(members)
        for at, member in zip(range(1, len(reply), width), members, strict=True):
            if reply[at] == b"LATER":
                self._call([member], (node,))
            else:
                member.answered(node, reply[at : at + width])


def _group_key(member: Member) -> object:
    """Return a key that is equal for requests that may share a call.

    Comparing ``voters`` by identity works because ``GuardBook`` returns the same mapping until a guard changes.
    """
    return member.script.sha, member.to, id(member.voters)
