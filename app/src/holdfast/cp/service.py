"""The CP face: drives the pure operations of cp/registers.py against the nodes, within one deadline."""

from __future__ import annotations

import queue
import secrets
import time
from collections.abc import Callable, Collection
from dataclasses import dataclass
from functools import partial

from ..errors import (
    STORE_FULL,
    STORE_FULL_MESSAGE,
    WITHHELD,
    Fenced,
    NoQuorum,
    NoRoom,
    NotFound,
    OutcomeUnknown,
    ServiceError,
)
from ..locks import BriefLock
from ..nodes.command import Admit
from ..nodes.guard import unsettled
from ..nodes.pool import Nodes
from ..nodes.status import majority
from ..versions import NO_TAG, TOMBSTONE, VALUE, WriterIds
from .contract import NotDone, Reply
from .registers import Decision, Read, Send, Verdict, Write
from .storage import RedisRegisters

#: Tries of one operation within its deadline, and the pause between them, while guards are being moved.
ATTEMPTS, RAISE_PAUSE_SEC = 6, 0.01
#: How often a write is stored once more because guards were moved while it was being stored.
CONFIRMS = 3


@dataclass(slots=True)
class CpAnswer:
    version: str
    acks: tuple[str, ...]
    value: bytes | None = None
    expires_ms: int | None = None


class CpService:
    def __init__(self, nodes: Nodes, timeout_sec: float) -> None:
        self._nodes = nodes
        self._timeout = timeout_sec
        self._writers = WriterIds(secrets.token_hex(8))

    def write(self, key: str, value: bytes) -> CpAnswer:
        """Returns when a majority has the value on disk. Raises NoQuorum, OutcomeUnknown, Fenced."""
        # Before any store: a value on a minority of the nodes would be a write whose outcome is unknown.
        if self._nodes.full and self.lacks_room(self._nodes.full):
            raise NoQuorum(f"nothing was written; {STORE_FULL_MESSAGE}").because(STORE_FULL)
        return self._write(key, VALUE, value)

    def delete(self, key: str) -> CpAnswer:
        """A write of a tombstone; deleting what is not there succeeds. Raises like ``write``."""
        return self._write(key, TOMBSTONE, None)

    def read(self, key: str, admit: Admit | None = None) -> CpAnswer:
        """The latest value: linearizable. Raises NotFound, NoQuorum, Fenced; NoRoom if ``admit`` refuses a reply."""
        decision = self._decide(key, lambda names, _epoch, copies: Read(names, unsettled_epoch=copies), admit)
        if decision.verdict is not Verdict.SUCCESS:
            raise self._failure(NoQuorum, "no quorum", "the read failed", decision)
        register = decision.register
        if register.tag == NO_TAG or register.kind == TOMBSTONE:
            raise NotFound("key not found")
        return CpAnswer(register.tag, decision.acks, register.value)

    def spread(self, key: str, nodes: tuple[str, ...]) -> None:
        """A read that ends only when each of ``nodes``, a majority or more, holds what it found. Raises NoQuorum,
        Fenced."""

        def begin(names: tuple[str, ...], _epoch: int, copies: int) -> Read:
            if len(nodes) < majority(len(names)):
                raise NoQuorum(f"{', '.join(nodes) or 'no node'}: not a quorum of {', '.join(names)}")
            return Read(names if copies else nodes, unsettled_epoch=copies, everywhere=True)

        decision = self._decide(key, begin)
        if decision.verdict is not Verdict.SUCCESS:
            raise NoQuorum(_explain("the value did not reach all nodes", decision))

    def not_ready(self) -> str | None:
        """None if a majority can vote now as far as the monitor knows, otherwise the reason's code."""
        withheld = self._nodes.guards.withheld()
        if withheld:
            return withheld
        names, voters = self._nodes.guards.quorum()
        voting = [n for n in voters if self._nodes.answering(n)]
        return None if len(voting) > len(names) // 2 else NoQuorum.code

    def lacks_room(self, full: Collection[str]) -> bool:
        """Whether a majority answers, but not without the ``full`` nodes."""
        names, voters = self._nodes.guards.quorum()
        with_room = [n for n in voters if n not in full and self._nodes.answering(n)]
        return len(with_room) < majority(len(names)) and self.not_ready() is None

    def _failure(self, error: type[ServiceError], cause: str, effect: str, decision: Decision) -> ServiceError:
        if (full := self._nodes.short_of_memory()) and self.lacks_room(full):
            return error(_explain(f"{effect}; {STORE_FULL_MESSAGE}", decision)).because(STORE_FULL)
        return error(_explain(f"{cause}; {effect}", decision))

    def _write(self, key: str, kind: str, value: bytes | None) -> CpAnswer:
        decision = self._decide(key, lambda names, epoch, _copies: self._new_write(names, epoch, kind, value))
        if decision.verdict is Verdict.NO_QUORUM:
            raise self._failure(NoQuorum, "no quorum", "nothing was written", decision)
        if decision.verdict is Verdict.UNKNOWN:
            raise self._failure(
                OutcomeUnknown, "a quorum did not confirm in time", "the write may still take effect", decision
            )
        return CpAnswer(decision.register.tag, decision.acks)

    def _new_write(self, names: tuple[str, ...], epoch: int, kind: str, value: bytes | None) -> Write:
        # The clock makes tags comparable with time; nothing but the speed of collection rests on it.
        return Write(names, epoch, self._writers.next(), kind, value, time.time_ns() // 1_000_000)

    def _decide(
        self, key: str, begin: Callable[[tuple[str, ...], int, int], Read | Write], admit: Admit | None = None
    ) -> Decision:
        """Run one operation. If it found no quorum because guards had changed, run it again: nothing was stored."""
        deadline = time.monotonic() + self._timeout
        decision = None
        for attempt in range(ATTEMPTS):
            book = self._nodes.guards
            version = book.version
            _refuse_if_withheld(book.withheld())
            names, voters = book.quorum()
            epoch = next(iter(voters.values())).region_epoch if voters else 0
            operation = begin(names, epoch, unsettled(voters))
            storage = RedisRegisters(self._nodes, voters, isinstance(operation, Read))
            decision = _Run(key, operation, storage, deadline, admit).decide(operation.start())
            since = version
            for _again in range(CONFIRMS):
                if not isinstance(operation, Write) or decision.verdict is not Verdict.UNKNOWN or book.version == since:
                    break
                since = book.version
                decision = self._confirm(key, operation, decision, epoch, deadline)
            remaining = deadline - time.monotonic()
            if decision.verdict is not Verdict.NO_QUORUM or remaining <= 0:
                break
            # In this order: the end of a raise is news. More than once: settling moves every guard twice in a row.
            if not (book.raising(self._nodes.answering) or book.version != version):
                break
            if attempt:
                time.sleep(min(RAISE_PAUSE_SEC, remaining))
            if not self._guards_are_level(deadline):
                break
        if decision is None:  # the loop runs at least once
            raise NoQuorum("no attempt was made")
        if decision.verdict is Verdict.NO_QUORUM:
            _refuse_if_withheld(self._nodes.guards.withheld())
        return decision

    def _confirm(self, key: str, write: Write, decision: Decision, epoch: int, deadline: float) -> Decision:
        """The membership epoch was raised between two stores of ``write``: store the same tag under the new one.

        Some nodes may not have it yet. It is waited for: whether the write counts cannot be said before.
        """
        if not self._guards_are_level(deadline):
            return decision
        names, voters = self._nodes.guards.quorum()
        if not voters or next(iter(voters.values())).region_epoch != epoch:
            return decision
        send = write.again(names)
        return _Run(key, write, RedisRegisters(self._nodes, voters), deadline).decide(send) if send else decision

    def _guards_are_level(self, deadline: float) -> bool:
        """Look at the guards until no raise is under way. False if that leaves no time."""
        while (remaining := deadline - time.monotonic()) > 0:
            self._nodes.refresh(remaining / 4)
            if not self._nodes.guards.raising(self._nodes.answering):
                return time.monotonic() < deadline
            time.sleep(RAISE_PAUSE_SEC)
        return False


class _Run:
    """One operation on its way. Replies are fed to it on whatever thread brings them, so that the next phase is sent
    at once and the waiting request wakes up for the decision only."""

    def __init__(
        self, key: str, operation: Read | Write, storage: RedisRegisters, deadline: float, admit: Admit | None = None
    ) -> None:
        self._key, self._storage, self._deadline, self._admit = key, storage, deadline, admit
        #: None once it has ended: requests that wait for a hanging node must not keep the other nodes' replies alive.
        self._operation: Read | Write | None = operation
        self._lock = BriefLock()
        self._ended: queue.SimpleQueue[Exception | None] = queue.SimpleQueue()

    def decide(self, send: Send) -> Decision:
        """Raises what the operation itself raised."""
        self._send(send)
        try:
            problem = self._ended.get(timeout=max(0.0001, self._deadline - time.monotonic()))
        except queue.Empty:
            problem = None
        with self._lock:
            operation, self._operation = self._operation, None
        if problem is not None:
            raise problem
        if operation is None:
            raise NoRoom
        operation.on_deadline()
        if operation.decision is None:
            raise RuntimeError("an operation must be decided at its deadline")
        return operation.decision

    def _send(self, send: Send) -> None:
        for node in send.to:
            receive = partial(self._receive, node, send.phase)
            self._storage.send(node, self._key, send.request_to(node), self._deadline, receive)

    def _receive(self, node: str, phase: int, reply: Reply | NotDone) -> None:
        with self._lock:
            operation = self._operation
            if operation is None or operation.decision is not None:
                return
            if self._admit and isinstance(reply, Reply) and not self._admit(len(reply.register.value or b"")):
                self._operation = None
                self._ended.put(None)
                return
            try:
                following = operation.on_reply(node, phase, reply)
            except Exception as problem:
                self._ended.put(problem)
                return
            ended = operation.decision is not None
        if ended:
            self._ended.put(None)
        elif following is not None:
            self._send(following)


def _refuse_if_withheld(why: str | None) -> None:
    if why is not None:
        raise Fenced(WITHHELD[why])


def _explain(what: str, decision: Decision) -> str:
    return f"{what} ({'; '.join(decision.reasons)})" if decision.reasons else what
