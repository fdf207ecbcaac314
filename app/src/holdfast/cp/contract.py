"""The interface between the CP algorithms and register storage (Redis in production, a simulator in tests).

Treat all these objects as immutable. The per-request ones are not frozen only because that triples their creation time.
"""

from __future__ import annotations

from dataclasses import dataclass, field
from typing import Protocol

from ..nodes.guard import Guard


@dataclass(slots=True)
class Register:
    """One key's content on one node. ``value`` is None for tombstones, empty registers and tag-only queries."""

    tag: str
    kind: str
    value: bytes | None


@dataclass(frozen=True, slots=True)
class Condition:
    """What a conditional write requires: that the key is absent, or that it exists, at ``version`` if one is given."""

    exists: bool
    version: str | None = None

    def holds(self, current: str | None) -> bool:
        """Whether the condition holds for a key at version ``current`` (None: never written, deleted or expired)."""
        return self.exists == (current is not None) and self.version in (None, current)


@dataclass(frozen=True, slots=True)
class Query:
    """Read a key's register.

    Without ``want_value``, return only a tag: the maximum of the register's tag, its promise and the floor, which a
    writer must exceed. ``bare``: return the register's own tag instead. ``clock``: add the node's clock, for a TTL.
    """

    want_value: bool
    bare: bool = False
    clock: bool = False


@dataclass(frozen=True, slots=True)
class Prepare:
    """Promise ``tag`` if it is above the register's tag, its promise and the floor.

    The reply's ``promise`` is the largest of those three before this request. The reply also carries the register, the
    floor and the node's clock.

    With ``version``, the register must also be a value with that version and no open promise (one above its tag). The
    reply's ``promise`` is then the one held after this request.
    """

    tag: str
    version: str = ""


@dataclass(frozen=True, slots=True)
class Range:
    """List the registers that follow ``after``. The request's key is their prefix."""

    after: str
    limit: int
    values: bool


@dataclass(slots=True)
class Store:
    """Store ``register`` if its tag is larger than the stored tag. Repeating a store has no effect.

    A node without the key refuses a tag at or below its garbage collection floor, with ``Floored``. It accepts a retry
    if ``vouched`` is the batch ID from that refusal, no collection has locked the node since, and none is running.
    cp/registers.py explains when a caller may set ``vouched``.
    """

    register: Register
    vouched: str = ""


Request = Query | Store | Prepare | Range


@dataclass(slots=True)
class Reply:
    """A voter's reply. Its guard was checked atomically with the request, and the reported state is on disk.

    ``promise``: the largest ballot seen for the key; a query may omit one that is not above the tag.
    ``floor``: an upper bound on garbage-collected promises. Set after a store if the node holds a larger tag.
    ``clock_ms``: set after a query if it was requested or the value has a TTL; otherwise it may be 0.
    """

    register: Register
    promise: str = ""
    floor: str = ""
    clock_ms: int = 0

    def size(self) -> int:
        return len(self.register.value or b"")


@dataclass(slots=True)
class Listed(Reply):
    """The answer to a ``Range``: what a query of each key would have answered, and whether more keys follow."""

    rows: dict[str, Reply] = field(default_factory=dict)
    more: bool = False

    def size(self) -> int:
        return sum(row.size() for row in self.rows.values())


@dataclass(frozen=True, slots=True)
class NotDone:
    """A request failed, or its reply does not count. ``certain`` means that it was not executed and never will be."""

    reason: str
    certain: bool


@dataclass(frozen=True, slots=True)
class Floored(NotDone):
    """Refused: the node has no such key, and the tag is not above ``floor``, so the key may have been collected there.

    ``batch`` is the ID of the node's last collection batch, or empty while one is running.
    """

    floor: str = ""
    batch: str = ""


@dataclass(frozen=True, slots=True)
class GuardedRequest:
    """A request for one register that runs only under exactly this guard, which may be *recovering*."""

    guard: Guard
    key: str
    request: Request


@dataclass(frozen=True, slots=True)
class GuardMismatch:
    """Refused because the node has a different guard (None: no guard)."""

    guard: Guard | None


class Receiver(Protocol):
    """The running operation, to which storage delivers replies. ``deadline`` is in monotonic seconds."""

    key: str
    deadline: float

    def wants(self, phase: int) -> bool:
        """Whether a reply to ``phase`` can still affect the operation."""

    def receive(self, node: str, phase: int, reply: Reply | NotDone) -> None: ...


class Storage(Protocol):
    """What a majority register needs of its storage.

    ``send`` never blocks on the network. Each node's reply is received once, from any thread, at the latest shortly
    after the deadline; a reply may be dropped if ``Receiver.wants`` returns False.
    """

    def send(self, to: tuple[str, ...], request: Request, receiver: Receiver, phase: int) -> None: ...
