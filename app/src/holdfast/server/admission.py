"""Decides when a request may start: it waits for its token's turn, or is refused before anything is written.

A request acquires the ``transfers`` budget, the ``work`` budget and a slot, in that order. It never waits for one while
it holds a later one, so slow clients cannot hold up calls to the nodes, and large values cannot use up the slots.

A request is refused only after it has waited. Refusing a small one still means parsing and auditing it, so a client
that retried immediate refusals would take the CPU from the admitted requests.
"""

from __future__ import annotations

import time
from collections.abc import Callable
from dataclasses import dataclass

from ..errors import OVERLOADED, NoQuorum, NoRoom, ServiceError, Unavailable
from ..settings import Settings
from .budget import SHARE, SMALL_BYTES, Budget, container_limit
from .connection import Connection
from .slots import Slots

#: The share of NETWORK_TIMEOUT_SEC that an operation on a large value should take. All requests share one connection to
#: each node, so every phase of a small one waits behind the large values in flight.
TARGET_SHARE = 1 / 5
#: The bytes of values that may be in flight however slow the nodes are: one of 1 MiB, and smaller ones beside it.
MIN_WINDOW_BYTES = 3 << 19
#: How many large values' sizes a worker remembers.
KNOWN_SIZES = 8192
#: A read is repeated if its value does not fit, and once more if the value has grown meanwhile.
ATTEMPTS = 3


@dataclass(slots=True, eq=False)
class Claim:
    """One request's use of the slots and budgets."""

    connection: Connection
    token_name: str = ""
    running: bool = False
    #: The size of the largest value that a node has sent to the latest operation, or -1 before the first reply.
    received: int = -1


class Admission:
    """A worker's slots and budgets. Each wait ends with a 503 whose reason is ``overloaded`` if it takes too long.

    The server releases a connection's share of ``transfers`` once the response has been sent.
    """

    def __init__(self, settings: Settings) -> None:
        self._timeout = settings.network_timeout_sec
        self._busy = NoQuorum if settings.mode == "cp" else Unavailable
        # Copies of a value in memory: one as text, one as bytes, and two for each node that sends or receives it.
        self._copies = 2 + 2 * (len(settings.nodes) if settings.mode == "cp" else 1)
        share = max(1, int((settings.memory_limit_bytes or container_limit()) * SHARE / settings.workers))
        self.slots = Slots(settings.requests_at_once)
        self.transfers: Budget[Connection] = Budget(share, Connection.cut_if_stalled)
        self.work: Budget[Claim] = Budget(share)
        self.work.window = self._min_window = MIN_WINDOW_BYTES * self._copies
        #: Sizes by the hash of what was read, least recently read first. A wrong entry costs only time.
        self._sizes: dict[int, int] = {}

    def reserve_transfer(self, claim: Claim, size: int, seconds: float) -> None:
        """Wait up to ``seconds`` for the memory to receive or send a body of ``size`` bytes."""
        if size > SMALL_BYTES:
            if not self.transfers.wait(claim.connection, claim.token_name, size, seconds):
                raise _no_room()
            claim.connection.note_progress()  # or the wait would count as the client's stall

    def run[Result](self, claim: Claim, operation: Callable[[], Result], reads: str | None, sends: int = 0) -> Result:
        """Run an operation on the nodes when it is the request's turn.

        ``sends`` is the size of the value that it writes. ``reads`` is the key or listing that it fetches, if any, and
        is assumed to be as large as last time. The operation passes each reply's size to ``admit``. If that fails, it
        must raise NoRoom with nothing written, and is repeated once there is room.
        """
        expected = self._sizes.get(hash(reads), 0) if self._sizes else 0
        seconds = self._timeout
        for _attempt in range(ATTEMPTS):
            in_flight, started, claim.received = 0, 0.0, -1
            if expected or sends > SMALL_BYTES:
                seconds -= self._reserve_work(claim, max(expected, sends), seconds)
            if not self.slots.acquire(claim.token_name, self._timeout):
                self.work.release(claim)
                raise self._busy("too many concurrent requests; not executed").because(OVERLOADED)
            if expected or sends > SMALL_BYTES:
                in_flight, started = self.work.used, time.monotonic()
            claim.running = True
            try:
                return operation()
            except NoRoom:
                expected = max(expected, claim.received)
            finally:
                claim.running = False
                self.slots.release()
                if in_flight:
                    self._resize_window(in_flight, time.monotonic() - started)
                if in_flight or claim.received > SMALL_BYTES:
                    self.work.release(claim)
                    self._remember(reads, claim.received)
        raise _no_room()

    def fetch[Result](
        self, claim: Claim, read: Callable[[], Result], reads: str, size_of: Callable[[Result], int], seconds: float
    ) -> Result:
        """Like ``run``, and reserve ``size_of(result)`` bytes for the response.

        If those are not free, drop the result, wait for them for up to ``seconds`` in all, and read again.
        """
        for _attempt in range(ATTEMPTS):
            result = self.run(claim, read, reads)
            size = size_of(result)
            if size <= SMALL_BYTES or self.transfers.wait(claim.connection, claim.token_name, size, 0):
                return result
            del result
            started = time.monotonic()
            self.reserve_transfer(claim, size, seconds)
            seconds -= time.monotonic() - started
        raise _no_room()

    def admit(self, claim: Claim, size: int) -> bool:
        """Reserve memory for a value of ``size`` bytes that has already arrived, and return whether it fits.

        The connection to a node calls this, possibly after the operation has ended.
        """
        if size > claim.received:
            claim.received = size
        return size <= SMALL_BYTES or (claim.running and self.work.take(claim, claim.token_name, size * self._copies))

    def _reserve_work(self, claim: Claim, size: int, seconds: float) -> float:
        """Wait up to ``seconds`` until a value of ``size`` bytes may travel. Returns the seconds waited."""
        started = time.monotonic()
        if not self.work.wait(claim, claim.token_name, size * self._copies, seconds):
            raise _no_room()
        return time.monotonic() - started

    def _resize_window(self, in_flight: int, seconds: float) -> None:
        """The nodes took ``seconds`` with ``in_flight`` bytes. Scale that to the target time, but at most double it."""
        target = self._timeout * TARGET_SHARE
        self.work.window = max(self._min_window, round(in_flight * target / max(seconds, target / 2)))

    def _remember(self, reads: str | None, size: int) -> None:
        if reads is None or size < 0:
            return
        self._sizes.pop(hash(reads), None)
        if size > SMALL_BYTES:
            self._sizes[hash(reads)] = size
            if len(self._sizes) > KNOWN_SIZES:
                del self._sizes[next(iter(self._sizes))]


def _no_room() -> ServiceError:
    return Unavailable("too many large values are in transit at once; nothing was written").because(OVERLOADED)
