"""The requests and replies of `holdfast repair`, and the rules for which nodes to trust. Pure: no I/O.

A node executes a request with a ``guard`` field only if it has exactly that guard.
"""

from __future__ import annotations

from collections import Counter
from collections.abc import Callable, Generator, Iterable
from dataclasses import dataclass
from enum import IntEnum
from typing import Any

from ..cp.contract import GuardedRequest, GuardMismatch, NotDone, Reply
from ..nodes.guard import FENCED, MEMBER, PROMOTED, Guard, membership_mismatch, recorded
from ..nodes.joins import is_replaced
from .verify_steps import Found, VerifyStep

#: Data that passes between nodes without being decoded, which keeps the CPU cost per key low.
Packed = Any


class Code(IntEnum):
    """How a repair ended; the command's exit code."""

    OK = 0
    UNREACHABLE = 3
    DATA_WITHOUT_GUARD = 4
    WRONG_NODE = 5
    NO_MAJORITY = 6
    MUST_EMPTY = 7
    FENCED = 8
    OVERTAKEN = 9
    UNSETTLED = 10


class Stopped(Exception):
    """The repair cannot continue, but has done no harm. The message gives the cause and the fix."""

    def __init__(self, code: Code, message: str) -> None:
        super().__init__(message)
        self.code = code


@dataclass(frozen=True, slots=True)
class Inspect:
    """Read the guard, the server's run ID, and whether the node is otherwise empty. The reply is ``NodeState``."""


@dataclass(frozen=True, slots=True)
class SwapGuard:
    """Atomically replace the guard ``expected`` with ``new``. If ``expected`` is None, the node must be empty.

    Becoming *recovering* also resets the node's AP replication positions and aborts any collection on it. The fresh
    incarnation becomes the batch ID, so that only this repair can vouch for stores below the floor.

    ``history`` is the region epoch of the sources' last restore. The node's own record of it is raised to match.
    If ``batch`` is given, the swap requires that it is still the node's last collection batch, and releases its lock.
    """

    expected: Guard | None
    new: Guard
    history: int = 0
    batch: str | None = None


@dataclass(frozen=True, slots=True)
class Page:
    """Read one SCAN page of keys and tags."""

    guard: Guard
    cursor: str


@dataclass(frozen=True, slots=True)
class Compare:
    """Find the registers of another node's page that are older or missing on this node."""

    guard: Guard
    page: Packed


@dataclass(frozen=True, slots=True)
class Fetch:
    """Read the registers of the first few ``keys``: at least one, and as many as fit a size limit."""

    guard: Guard
    keys: tuple[str, ...]


@dataclass(frozen=True, slots=True)
class Merge:
    """Store fetched registers, even below the node's floor. Fails if any store is rejected.

    The guard's incarnation is sent as ``Store.vouched`` (cp/contract.py), which lifts the floor check.
    """

    guard: Guard
    registers: Packed


@dataclass(frozen=True, slots=True)
class Promise:
    """Copy another node's ballot promises to this node, keeping the higher promise for each key."""

    guard: Guard
    promises: Packed


@dataclass(frozen=True, slots=True)
class NodeState:
    guard: Guard | None
    empty: bool
    run_id: str
    #: The garbage collection floor: the highest tag in any collection batch on this node.
    floor: str = ""
    #: The region epoch of the node's last point-in-time restore (region/adoption.py), or 0.
    history: int = 0
    #: Whether a promotion or region restore marked the node *recovering*, but never made it a voter.
    marked: bool = False
    #: The last collection batch that locked the node.
    batch: str = ""
    #: Whether it is a member that has not been verified since it started (repair/verify.py).
    unverified: bool = False
    #: Whether some process is verifying it now.
    verifying: bool = False
    #: If it was accepted and has not been compared since: its floor at that time. It may have lost any later write.
    accepted_floor: str | None = None


@dataclass(frozen=True, slots=True)
class Floor:
    """Raise the node's garbage collection floor."""

    guard: Guard
    floor: str


@dataclass(frozen=True, slots=True)
class DropKeys:
    """Remove the registers that still have exactly the given tags."""

    guard: Guard
    rows: tuple[tuple[str, str], ...]


@dataclass(frozen=True, slots=True)
class Done:
    pass


@dataclass(frozen=True, slots=True)
class Rows:
    """The reply to ``Page``: the keys and tags of ``count`` registers, and any promises in the same SCAN page."""

    run_id: str
    cursor: str
    count: int
    page: Packed
    promises: Packed = ()


@dataclass(frozen=True, slots=True)
class Older:
    """The reply to ``Compare``: key -> the page's tag, for each key on which the node is behind."""

    tags: dict[str, str]


@dataclass(frozen=True, slots=True)
class Fetched:
    """The reply to ``Fetch``: the number of keys read, and the registers of those that exist."""

    count: int
    registers: Packed


Step = Inspect | SwapGuard | Page | Compare | Fetch | Merge | Promise | GuardedRequest | Floor | DropKeys | VerifyStep
StepReply = NodeState | Done | Rows | Older | Fetched | Found | Reply | GuardMismatch | NotDone
Round = list[tuple[str, Step]]
type Steps[T] = Generator[Round, list[StepReply], T]
#: Called with (phase, source, keys scanned, keys copied).
Progress = Callable[[str, str, int, int], None]


def majority(names: tuple[str, ...]) -> int:
    return len(names) // 2 + 1


def together(procedures: Iterable[Steps[Any]]) -> Steps[list[Any]]:
    """Run procedures side by side, so that they share their round trips. Return their results in order."""
    running = dict(enumerate(procedures))
    results: list[Any] = [None] * len(running)
    answers: dict[int, Any] = dict.fromkeys(running)
    while True:
        rounds: dict[int, Round] = {}
        for number, answer in answers.items():
            try:
                rounds[number] = running[number].send(answer)
            except StopIteration as end:
                results[number] = end.value
        if not rounds:
            return results
        replies = iter((yield [request for requests in rounds.values() for request in requests]))
        answers = {number: [next(replies) for _ in requests] for number, requests in rounds.items()}


def inspect_nodes(names: tuple[str, ...]) -> Steps[dict[str, NodeState]]:
    """Return the state of each reachable node. Raises Stopped if two names refer to the same server."""
    replies = yield [(n, Inspect()) for n in names]
    states = {n: t for n, t in zip(names, replies, strict=True) if isinstance(t, NodeState)}
    duplicates = [n for n, s in states.items() if Counter(o.run_id for o in states.values())[s.run_id] > 1]
    if duplicates:
        raise Stopped(
            Code.WRONG_NODE, f"{', '.join(duplicates)}: one server is listed under several names; correct NODES"
        )
    return states


def older_on(nodes: dict[str, Guard], rows: Rows) -> Steps[list[dict[str, str]] | None]:
    """For each node, return key -> tag of the ``rows`` that are older or missing there. None if any node fails."""
    replies = yield [(n, Compare(g, rows.page)) for n, g in nodes.items()]
    older = [t.tags for t in replies if isinstance(t, Older)]
    return older if len(older) == len(replies) else None


def check_recorded(states: dict[str, NodeState], names: tuple[str, ...]) -> None:
    """Raise Stopped if ``names`` differs from the recorded membership, because their quorums might not intersect."""
    reason = membership_mismatch((s.guard for s in states.values()), names)
    if reason:
        raise Stopped(Code.WRONG_NODE, f"{reason}; nothing was changed")


def check_not_replaced(states: dict[str, NodeState], targets: list[str]) -> None:
    """Raise Stopped if a target has been replaced, because its repair would exclude its replacement."""
    for name in targets:
        guard = states[name].guard if name in states else None
        if guard and guard.state == MEMBER and is_replaced(guard, (s.guard for s in states.values())):
            raise Stopped(
                Code.WRONG_NODE,
                f"{name} has been replaced, and NODES leads to its old server or disk. Finish replace_host, which "
                f"deploys the new address. If this is the right server, run: holdfast repair {name} --suspect",
            )


def current_members(states: dict[str, NodeState], names: tuple[str, ...], region: str) -> dict[str, Guard]:
    """Return the members at any epoch, except replaced ones and those that record a different membership."""
    own = {n: s.guard for n, s in states.items() if s.guard is not None and ours(s.guard, region, n)}
    return {
        n: g
        for n, g in own.items()
        if g.state == MEMBER and g.nodes in ("", recorded(names)) and not is_replaced(g, own.values())
    }


def valid(
    states: dict[str, NodeState], names: tuple[str, ...], region: str, without: frozenset[str]
) -> dict[str, Guard]:
    """Return the members whose data is intact.

    A member needs repair itself if it is behind the majority's epoch. If no epoch has a majority, a raise was
    interrupted, and nodes one epoch behind the highest count too.
    """
    top = top_region_epoch(states, region)
    members = {n: g for n, g in current_members(states, names, region).items() if g.region_epoch == top}
    epochs = Counter(g.membership_epoch for g in members.values())
    agreed = [e for e, count in epochs.items() if count >= majority(names)]
    lowest = agreed[0] if agreed else max(epochs, default=1) - 1
    return {n: g for n, g in members.items() if g.membership_epoch >= lowest and n not in without}


def check_settled(seen: dict[str, NodeState], region: str) -> None:
    """Raise Stopped while a promotion is settling, when only region/settle.py may change data and guards."""
    guards = [s.guard for n, s in seen.items() if s.guard is not None and ours(s.guard, region, n)]
    top = max((g.region_epoch for g in guards), default=0)
    states = {g.state for g in guards if g.region_epoch == top}
    if PROMOTED in states and MEMBER not in states:
        raise Stopped(Code.UNSETTLED, "the region was promoted and has not settled yet; see holdfast region status")


def top_region_epoch(states: dict[str, NodeState], region: str) -> int:
    return max((s.guard.region_epoch for n, s in states.items() if s.guard and ours(s.guard, region, n)), default=1)


def raise_interrupted(voters: dict[str, Guard], names: tuple[str, ...]) -> bool:
    """Whether an interrupted epoch raise blocks all quorums: enough nodes are valid, but no epoch has a majority."""
    epochs = Counter(g.membership_epoch for g in voters.values())
    return len(voters) >= majority(names) and max(epochs.values()) < majority(names)


def check_target(name: str, states: dict[str, NodeState], region: str) -> NodeState:
    """Raise Stopped unless the node can be repaired by merging."""
    if name not in states:
        raise Stopped(Code.UNREACHABLE, f"{name}: unreachable; start it and run this again")
    guard = states[name].guard
    if guard is None:
        if not states[name].empty:
            raise Stopped(Code.DATA_WITHOUT_GUARD, f"{name}: has data but no guard; find out where the data came from")
        return states[name]
    if not ours(guard, region, name):
        raise Stopped(Code.WRONG_NODE, f"{name}: its guard belongs to node {guard.node} in region {guard.region}")
    if guard.state == FENCED:
        raise Stopped(Code.FENCED, f"{name}: fenced, so this region must not serve")
    if (guard.state == PROMOTED or states[name].marked) and not states[name].empty:
        raise Stopped(
            Code.MUST_EMPTY,
            f"{name}: excluded from a promotion, so its data must not be merged; wipe the node and run this again",
        )
    if guard.region_epoch < top_region_epoch(states, region) and not states[name].empty:
        raise Stopped(
            Code.MUST_EMPTY,
            f"{name}: its data is from an older region epoch and must not be merged; wipe the node and run this again",
        )
    return states[name]


def ours(guard: Guard, region: str, name: str) -> bool:
    return guard.region == region and guard.node == name
