"""CP mode: runs the pure operations (registers.py, ballot.py, listing.py) against the nodes, under one deadline."""

from __future__ import annotations

import queue
import secrets
import time
from collections.abc import Callable, Collection
from dataclasses import dataclass
from typing import Any

from ..errors import (
    INDEXING,
    STORE_FULL,
    STORE_FULL_MESSAGE,
    WITHHELD,
    Fenced,
    NoQuorum,
    NoRoom,
    NotFound,
    OutcomeUnknown,
    PreconditionFailed,
    ServiceError,
)
from ..kinds import parse
from ..listing import PAGE_BYTES, Item, Listing
from ..locks import BriefLock
from ..nodes.command import Admit
from ..nodes.guard import unsettled
from ..nodes.pool import Nodes
from ..nodes.status import majority
from ..versions import TOMBSTONE, VALUE, WriterIds
from .ballot import Change, Proposal
from .contract import Condition, NotDone, Range, Reply, Storage
from .listing import ListPage
from .proposer import Proposer
from .queues import KeyQueues
from .registers import Decision, Operation, Read, Send, Verdict, Write
from .storage import UNINDEXED, RedisRegisters

#: Attempts per operation while guards are changing, and the pause between them.
ATTEMPTS, RAISE_PAUSE_SEC = 6, 0.01
#: How long an instance stays ready while the nodes are split between membership epochs. Requests wait for the raise.
RAISE_READY_SEC = 1.5
#: How many times a write's store is repeated when guards change during it.
CONFIRMS = 3
#: No new ballot or read starts in this final fraction of the timeout, because an operation that hits the deadline drops
#: the connections to healthy nodes.
CLOSING_SHARE = 0.2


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
        self._queues = KeyQueues(timeout_sec * CLOSING_SHARE)
        #: A factory for the queue on which a request awaits its decision. The server sets one cheaper than SimpleQueue.
        self.mailbox: Callable[[], Any] | None = None

    def write(
        self,
        key: str,
        value: bytes,
        ttl_ms: int | None = None,
        condition: Condition | None = None,
        admit: Admit | None = None,
    ) -> CpAnswer:
        """Write a value, and return once a majority has it on disk.

        Raises NoQuorum, OutcomeUnknown, PreconditionFailed or Fenced. Raises NoRoom, with nothing written, if ``admit``
        refuses the memory for reading the old value.
        """
        # Refuse before storing anything: a value on only a minority would make the outcome unknown.
        if self._nodes.nearly_full and (full := self._nodes.too_full_for(len(value))) and self.lacks_room(full):
            raise NoQuorum(f"nothing was written; {STORE_FULL_MESSAGE}").because(STORE_FULL)
        return self._write(key, value, ttl_ms, condition, admit)

    def delete(self, key: str, condition: Condition | None = None, admit: Admit | None = None) -> CpAnswer:
        """Write a tombstone. Deleting an absent key succeeds. Raises the same errors as ``write``."""
        return self._write(key, None, None, condition, admit)

    def read(self, key: str, admit: Admit | None = None) -> CpAnswer:
        """The latest value: linearizable. Raises NotFound, NoQuorum, Fenced; NoRoom if ``admit`` refuses a reply."""
        decision = self._read(key, self._deadline(), admit)
        if decision.register.value is None:
            raise NotFound("key not found")
        return _answer(decision, decision.register.value)

    def list(self, prefix: str, after: str, limit: int, values: bool, admit: Admit | None = None) -> Listing:
        """Examine up to ``limit`` keys with ``prefix`` that follow ``after``, and return those that exist.

        Each item is a linearizable read, but the page is not a snapshot. Raises like ``read``, except for NotFound.
        """
        deadline = self._deadline()
        page = self._page(prefix, Range(after, limit, values), deadline, admit)
        items: list[Item] = []
        size, examined = 0, ""
        for key, listed in page.entries():
            if size >= PAGE_BYTES or (examined and listed is None and self._time_left(deadline) <= 0):
                return Listing(items, examined)
            try:
                register = listed or self._read(key, deadline, admit).register
            except NoQuorum:
                if not examined:
                    raise
                return Listing(items, examined)
            examined = key
            if register.value is not None:
                kind = parse(register.kind)
                items.append(Item(key, kind.version(register.tag), kind.expires_ms, register.value if values else None))
                size += len(register.value) if values else 0
        return Listing(items, examined if page.more else None)

    def resolve(self, key: str, proposal: Proposal) -> None:
        """Run a collector's proposal, which expires a value or supersedes an abandoned promise.

        Raises NoQuorum or Fenced.
        """
        decision = self._propose(key, proposal, None, self._deadline())
        if decision.verdict is not Verdict.SUCCESS:
            raise self._failure(NoQuorum, "no quorum", "a key could not be expired", decision)

    def spread(self, key: str, nodes: tuple[str, ...]) -> None:
        """Copy the key's latest register to all of ``nodes``, which must be at least a majority.

        Raises NoQuorum or Fenced.
        """

        def begin(names: tuple[str, ...], _epoch: int, unsettled_epoch: int) -> Read:
            if len(nodes) < majority(len(names)):
                raise NoQuorum(f"{', '.join(nodes) or 'no node'}: not a quorum of {', '.join(names)}")
            return Read(names if unsettled_epoch else nodes, unsettled_epoch=unsettled_epoch, everywhere=True)

        decision = self._decide(key, begin, self._deadline())
        if decision.verdict is not Verdict.SUCCESS:
            raise NoQuorum(_explain("the value did not reach all nodes", decision))

    def not_ready(self) -> str | None:
        """Return None if the latest polls show a quorum, and otherwise a code for the reason."""
        withheld = self._nodes.guards.withheld()
        if withheld:
            return withheld
        names, voters = self._nodes.guards.quorum()
        voting = [n for n in voters if self._nodes.answering(n)]
        if len(voting) > len(names) // 2:
            return None
        return None if self._raise_just_began() else NoQuorum.code

    def node_latency_sec(self) -> float:
        """How long a majority took to answer the latest polls. A silent node counts as a timeout."""
        nodes = self._nodes
        times = sorted(nodes.poll_sec[n] if nodes.answering(n) else self._timeout for n in nodes.guards.members())
        return times[len(times) // 2]

    def _raise_just_began(self) -> bool:
        nodes, book = self._nodes, self._nodes.guards
        raising = book.raising(lambda node: nodes.answering(node) and node not in book.distrusted)
        return raising and time.monotonic() - nodes.changed_at < RAISE_READY_SEC

    def lacks_room(self, full: Collection[str]) -> bool:
        """Whether there is a quorum now, but would be none without the ``full`` nodes."""
        names, voters = self._nodes.guards.quorum()
        with_room = [n for n in voters if n not in full and self._nodes.answering(n)]
        return len(with_room) < majority(len(names)) and self.not_ready() is None

    def _failure(self, error: type[ServiceError], cause: str, effect: str, decision: Decision) -> ServiceError:
        if (full := self._nodes.short_of_memory()) and self.lacks_room(full):
            return error(_explain(f"{effect}; {STORE_FULL_MESSAGE}", decision)).because(STORE_FULL)
        return error(_explain(f"{cause}; {effect}", decision))

    def _deadline(self) -> float:
        return time.monotonic() + self._timeout

    def _time_left(self, deadline: float) -> float:
        return deadline - self._timeout * CLOSING_SHARE - time.monotonic()

    def _read(self, key: str, deadline: float, admit: Admit | None) -> Decision:
        started = time.monotonic()
        decision = self._decide(key, _new_read, deadline, admit)
        if decision.verdict is Verdict.BLOCKED:
            decision = self._propose(key, Proposal(None), decision, deadline, admit, time.monotonic() - started)
            # Charge the value to this request's memory budget, because another request may have run the round.
            if admit and not admit(len(decision.register.value or b"")):
                raise NoRoom
        if decision.verdict is not Verdict.SUCCESS:
            raise self._failure(NoQuorum, "no quorum", "the read failed", decision)
        return decision

    def _page(self, prefix: str, wanted: Range, deadline: float, admit: Admit | None) -> ListPage:
        pages = []

        def begin(names: tuple[str, ...], _epoch: int, unsettled_epoch: int) -> ListPage:
            pages.append(ListPage(names, wanted, unsettled_epoch))
            return pages[-1]

        decision = self._decide(prefix, begin, deadline, admit)
        if decision.verdict is Verdict.SUCCESS:
            return pages[-1]
        error = NoQuorum(_explain("no quorum; the listing failed", decision))
        raise error.because(INDEXING) if any(reason.endswith(UNINDEXED) for reason in decision.reasons) else error

    def _write(
        self, key: str, value: bytes | None, ttl_ms: int | None, condition: Condition | None, admit: Admit | None
    ) -> CpAnswer:
        def begin(names: tuple[str, ...], epoch: int, _unsettled_epoch: int) -> Write:
            kind = TOMBSTONE if value is None else VALUE
            return Write(names, epoch, self._writers.next(), kind, value, _clock_ms(), ttl_ms)

        deadline = self._deadline()
        if condition is not None:
            decision = self._propose(key, Proposal(Change(value, ttl_ms, condition)), None, deadline, admit)
        elif (decision := self._decide(key, begin, deadline)).verdict is Verdict.BLOCKED:
            proposal = Proposal(Change(value, ttl_ms)).after_write(decision)
            took = time.monotonic() - (deadline - self._timeout)
            decision = self._propose(key, proposal, decision, deadline, admit, took / 2)
        if decision.verdict is Verdict.SUCCESS:
            return _answer(decision, None)
        if decision.verdict is Verdict.REJECTED:
            raise PreconditionFailed("the condition does not hold; nothing was written")
        if decision.verdict is Verdict.NO_QUORUM:
            raise self._failure(NoQuorum, "no quorum", "nothing was written", decision)
        raise self._failure(
            OutcomeUnknown, "a quorum did not confirm in time", "the write may still take effect", decision
        )

    def _propose(
        self,
        key: str,
        proposal: Proposal,
        blocked: Decision | None,
        deadline: float,
        admit: Admit | None = None,
        round_trip: float = 0.0,
    ) -> Decision:
        """The slow path: wait in the key's queue until a round gives a result, or time is up.

        If a plain read or write was tried first, ``blocked`` is its decision and ``round_trip`` the duration of one of
        its phases in seconds.
        """

        def run(proposer: Proposer, until: float) -> Decision:
            def begin(names: tuple[str, ...], epoch: int, unsettled_epoch: int) -> Operation:
                return proposer.begin(names, epoch, unsettled_epoch, self._writers.next, _clock_ms())

            return self._decide(key, begin, until, admit, not any(member.change for member in proposer.members))

        return self._queues.decide(key, proposal, deadline, run, blocked, round_trip)

    def _decide(
        self,
        key: str,
        begin: Callable[[tuple[str, ...], int, int], Operation],
        deadline: float,
        admit: Admit | None = None,
        reading: bool = False,
    ) -> Decision:
        """Run one operation, and retry it if a guard change cost it the quorum.

        That is safe: a write has stored nothing, and a ballot's proposal remembers what it has sent.
        """
        decision = None
        for attempt in range(ATTEMPTS):
            book = self._nodes.guards
            version = book.version
            _refuse_if_withheld(book.withheld())
            names, voters = book.quorum()
            epoch = next(iter(voters.values())).region_epoch if voters else 0
            operation = begin(names, epoch, unsettled(voters))
            storage = RedisRegisters(self._nodes, voters, reading or isinstance(operation, Read))
            decision = _Run(key, operation, storage, deadline, admit, self.mailbox).decide(operation.start())
            for node in operation.damaged:
                self._nodes.report_damage(node)
            since = version
            for _again in range(CONFIRMS):
                if not isinstance(operation, Write) or decision.verdict is not Verdict.UNKNOWN or book.version == since:
                    break
                since = book.version
                decision = self._confirm(key, operation, decision, epoch, deadline)
            remaining = deadline - time.monotonic()
            if decision.verdict is not Verdict.NO_QUORUM or remaining <= 0:
                break
            # Retry only if guards are changing or have changed. Check ``raising`` before ``version``, so that a change
            # that finishes between the two checks is not missed. Several retries may be needed, because settling after
            # a failover changes every guard twice. A distrusted node may have been verified since the last poll.
            recheck = attempt == 0 and book.distrusted
            if not (recheck or book.raising(self._nodes.answering) or book.version != version):
                break
            if attempt:
                time.sleep(min(RAISE_PAUSE_SEC, remaining))
            if not self._await_stable_guards(deadline):
                break
        if decision is None:  # the loop runs at least once
            raise NoQuorum("no attempt was made")
        if decision.verdict is Verdict.NO_QUORUM:
            _refuse_if_withheld(self._nodes.guards.withheld())
        return decision

    def _confirm(self, key: str, write: Write, decision: Decision, epoch: int, deadline: float) -> Decision:
        """Store the same tag again, after the membership epoch was raised during the store phase of ``write``.

        Waits for the raise to finish, because the write's outcome cannot be known before then.
        """
        if not self._await_stable_guards(deadline):
            return decision
        names, voters = self._nodes.guards.quorum()
        if not voters or next(iter(voters.values())).region_epoch != epoch:
            return decision
        send = write.again(names)
        return _Run(key, write, RedisRegisters(self._nodes, voters), deadline).decide(send) if send else decision

    def _await_stable_guards(self, deadline: float) -> bool:
        """Poll the guards until no epoch raise is in progress. Returns False if the deadline passes."""
        while (remaining := deadline - time.monotonic()) > 0:
            self._nodes.refresh(remaining / 4)
            if not self._nodes.guards.raising(self._nodes.answering):
                return time.monotonic() < deadline
            time.sleep(RAISE_PAUSE_SEC)
        return False


class _Run:
    """One operation in flight.

    Replies are processed on the thread that receives them, so the next phase starts immediately and the waiting request
    wakes only for the decision.
    """

    def __init__(
        self,
        key: str,
        operation: Operation,
        storage: Storage,
        deadline: float,
        admit: Admit | None = None,
        mailbox: Callable[[], Any] | None = None,
    ) -> None:
        self.key, self._storage, self.deadline, self._admit = key, storage, deadline, admit
        #: Set to None when the operation ends, so that requests queued for a hung node do not keep the other nodes'
        #: replies in memory.
        self._operation: Operation | None = operation
        self._lock = BriefLock()
        self._ended: queue.SimpleQueue[Exception | None] = (mailbox or queue.SimpleQueue)()

    def decide(self, send: Send) -> Decision:
        """Send the first requests and wait for the decision. Re-raises any exception from the operation."""
        try:
            self._send(send)
            problem = self._ended.get(timeout=max(0.0001, self.deadline - time.monotonic()))
        except queue.Empty:
            problem = None
        finally:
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
        if not send.apart:
            self._storage.send(send.to, send.request, self, send.phase)
            return
        for node in send.to:
            self._storage.send((node,), send.request_to(node), self, send.phase)

    def wants(self, phase: int) -> bool:
        """Whether a reply to ``phase`` can still matter.

        Phase 1 replies are useless once that phase ends. Later ones are kept, because a read counts late store acks.
        """
        operation = self._operation
        return operation is not None and operation.decision is None and (phase > 1 or operation.phase == 1)

    def receive(self, node: str, phase: int, reply: Reply | NotDone) -> None:
        with self._lock:
            operation = self._operation
            if operation is None or operation.decision is not None:
                return
            if self._admit and isinstance(reply, Reply) and not self._admit(reply.size()):
                self._operation = None
                self._ended.put(None)
                return
            try:
                following = operation.on_reply(node, phase, reply)
            except Exception as error:
                self._ended.put(error)
                return
            ended = operation.decision is not None
        if ended:
            self._ended.put(None)
        elif following is not None:
            self._send(following)


def _new_read(names: tuple[str, ...], _epoch: int, unsettled_epoch: int) -> Read:
    return Read(names, unsettled_epoch=unsettled_epoch)


def _clock_ms() -> int:
    """The wall clock for tags. It affects how soon tombstones are collected, never correctness."""
    return time.time_ns() // 1_000_000


def _answer(decision: Decision, value: bytes | None) -> CpAnswer:
    kind = parse(decision.register.kind)
    return CpAnswer(kind.version(decision.register.tag), decision.acks, value, kind.expires_ms)


def _refuse_if_withheld(reason: str | None) -> None:
    if reason is not None:
        raise Fenced(WITHHELD[reason])


def _explain(what: str, decision: Decision) -> str:
    return f"{what} ({'; '.join(decision.reasons)})" if decision.reasons else what
