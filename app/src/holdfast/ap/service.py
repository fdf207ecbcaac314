"""The AP face: one node is enough, the zone's own if it can, another zone's otherwise; last writer wins."""

from __future__ import annotations

import time
from collections.abc import Callable, Collection
from dataclasses import dataclass, replace
from functools import partial
from typing import Any

from .. import kinds, listing
from ..errors import INDEXING, STORE_FULL, STORE_FULL_MESSAGE, WITHHELD, Fenced, NoRoom, OutcomeUnknown, Unavailable
from ..locks import BriefLock
from ..nodes import scripts
from ..nodes.command import FULL, Admit, Answer, Failed
from ..nodes.guard import Guard
from ..nodes.pool import Nodes, Refused, Result
from ..versions import TOMBSTONE, VALUE, ZERO, hlc_of
from .positions import Position, parse_peers, staleness, unmet, worst
from .session_records import Records, Shown
from .sessions import Session, home_of

#: How much of a read's time may be spent waiting for replication to bring the session's writes here.
SESSION_WAIT_SHARE = 0.25
SESSION_POLL_SEC = 0.02
_NOT_ADMITTED = Failed("no_room", True)
#: A script's arguments after the guard's, or what makes them of the moment (monotonic) until which the node has time.
Arguments = list[Any] | Callable[[float], list[Any]]


@dataclass(slots=True)
class ApWritten:
    """``session`` is the one handed in with this write; ``cookie`` the id and seconds of a cookie to be set, if any."""

    version: str
    acks: tuple[str, ...]
    session: Session
    cookie: tuple[str, int] | None = None
    expires_ms: int | None = None


@dataclass(slots=True)
class ApRead:
    """``value`` None: never written, deleted or expired. ``read_your_writes`` is None without a session.
    ``prolonged``: the record of the session is kept longer from now on, and so must be its cookie."""

    value: bytes | None
    version: str
    staleness_ms: int | None
    stale: bool
    source: str
    read_your_writes: bool | None
    prolonged: bool = False
    expires_ms: int | None = None


@dataclass(slots=True)
class ApListing:
    page: listing.Listing
    staleness_ms: int | None
    stale: bool
    source: str


@dataclass(slots=True)
class _Seen:
    """One ap_read answer."""

    node: str
    incarnation: str
    version: str
    kind: bytes
    value: bytes
    now_ms: int
    sequence: int
    peers: dict[str, Position]
    parked: int
    prolonged: bool
    record: list[bytes]


class ApService:
    """``by_clock`` puts nodes whose clock is known bad behind the others: the executing node mints the version.

    ``latest`` (node, monotonic seconds): the last ms that the node's clock has passed by then. The node refuses a write
    that reaches it later, because its version would be above writes acknowledged meanwhile. None: not known, so it is
    not refused, and nothing is written elsewhere once it may be on its way.
    """

    def __init__(
        self,
        nodes: Nodes,
        local: str,
        timeout_sec: float,
        max_staleness_ms: int,
        max_clock_drift_ms: int,
        by_clock: Callable[[tuple[str, ...]], tuple[str, ...]] = lambda order: order,
        session_ttl_sec: int = 3600,
        latest: Callable[[str, float], int | None] = lambda _node, _until: None,
    ) -> None:
        self._nodes = nodes
        self._latest = latest
        self._by_clock = by_clock
        self._order = (local, *(n for n in nodes.names if n != local))
        self._timeout = timeout_sec
        self._max_staleness = max_staleness_ms
        self._drift = max_clock_drift_ms
        self._hlc = ZERO
        self._lock = BriefLock()
        self._records = Records(self._ask, session_ttl_sec)

    def write(
        self, key: str, value: bytes, session: Session, shown: Shown | None = None, ttl_ms: int | None = None
    ) -> ApWritten:
        """Durable on one disk when it returns; noted in the record of the session ``shown``, unless that is None.

        Raises Unavailable, OutcomeUnknown, Fenced.
        """
        return self._write(key, VALUE if ttl_ms is None else str(ttl_ms), value, session, shown)

    def delete(self, key: str, session: Session, shown: Shown | None = None) -> ApWritten:
        """A tombstone; deleting what is not there succeeds."""
        return self._write(key, TOMBSTONE, b"", session, shown)

    def read(
        self,
        key: str,
        session: Session | None,
        session_known: bool,
        identity: str | None = None,
        admit: Admit | None = None,
    ) -> ApRead:
        """The value here and how far behind it may be. ``session_known`` False: something was shown and is not ours.
        ``identity``: of a session with a record, which is taken together with ``session``.

        Raises Unavailable, Fenced; NoRoom if ``admit`` refuses a reply.
        """
        deadline = time.monotonic() + self._timeout
        seen = self._read_first(key, deadline, admit, identity)
        prolonged, honoured = seen.prolonged, None
        if identity is not None:
            record = self._records.of(identity, seen.node, seen.record, seen.now_ms, deadline)
            prolonged = prolonged or (record is not None and record.prolonged)
            session_known = session_known and record is not None
            session = record.session.merged(session or Session()) if record is not None else session
        if not session_known:
            honoured = False
        elif session is not None:
            seen, honoured = self._honour(key, session, seen, deadline, admit)
        lag = worst(staleness(seen.node, self._nodes.guards.members(), seen.peers, seen.now_ms))
        self._remember(seen.version)
        found = kinds.is_value(seen.kind)
        return ApRead(
            value=seen.value if found else None,
            version=seen.version,
            staleness_ms=lag,
            stale=lag is None or lag > self._max_staleness,
            source=seen.node,
            read_your_writes=honoured,
            prolonged=prolonged,
            expires_ms=kinds.parse(seen.kind).expires_ms if found else None,
        )

    def page(self, prefix: str, after: str, limit: int, values: bool, admit: Admit | None = None) -> ApListing:
        """One page of a listing, from the first node that answers and has a complete index. Raises like ``read``."""
        deadline = time.monotonic() + self._timeout
        args = [*listing.bounds(prefix, after), limit, listing.PAGE_BYTES if values else 0]
        screen = partial(_screen_page, admit) if admit else None
        reasons: list[str] = []
        indexing = False
        for node in self._order:
            result = self._ask(node, scripts.AP_LIST, [scripts.GUARD, scripts.PEERS], args, deadline, screen=screen)
            if result is _NOT_ADMITTED:
                raise NoRoom
            if not isinstance(result, Answer):
                reasons.append(f"{node}: {_why(result)}")
            elif not result.value:
                indexing = True
            else:
                flat, last, now, peers = result.value
                items = [
                    listing.Item(key.decode(), version.decode(), kinds.parse(k).expires_ms, value if values else None)
                    for key, version, k, value in zip(*(flat[i::4] for i in range(4)), strict=True)
                ]
                lag = worst(staleness(node, self._nodes.guards.members(), parse_peers(peers), int(now)))
                stale = lag is None or lag > self._max_staleness
                return ApListing(listing.Listing(items, last.decode() or None), lag, stale, node)
        if indexing:
            raise Unavailable("the replicators are still building the key index; try again").because(INDEXING)
        raise self._none_left(reasons)

    def not_ready(self) -> str | None:
        """None if some member node answers, otherwise the reason's code."""
        if any(self._nodes.answering(n) and self._nodes.guards.usable(n) for n in self._order):
            return None
        return self._nodes.guards.withheld() or (Fenced.code if self._is_fenced() else Unavailable.code)

    def lacks_room(self, full: Collection[str]) -> bool:
        """Whether some member node answers, but only ``full`` ones do."""
        answering = [n for n in self._order if self._nodes.answering(n) and self._nodes.guards.usable(n)]
        return bool(answering) and all(n in full for n in answering)

    def _write(self, key: str, kind: str, value: bytes, session: Session, shown: Shown | None) -> ApWritten:
        """``kind``: as ap_write.lua takes it."""
        deadline = time.monotonic() + self._timeout
        script = scripts.AP_DELETE if kind == TOMBSTONE else scripts.AP_WRITE
        maybe_stored = full = False
        reasons: list[str] = []
        deadlines: dict[str, tuple[float, int | None]] = {}
        abandoned = ZERO
        keeping = self._records.keeping(shown) if shown is not None else None
        order = self._by_clock(self._order)
        for node in order:
            keep = keeping.at(node, deadline) if keeping is not None else None
            with self._lock:
                floor = max(self._hlc, abandoned, session.hlc, keep.hlc if keep is not None else ZERO)
            keys = [scripts.GUARD, scripts.ap_key(key), scripts.OUTBOX, scripts.AP_STATE]
            noted: list[Any] = []
            if keep is not None:
                keys, noted = [*keys, scripts.session_key(keep.identity)], list(keep.arguments)
            args = partial(self._write_arguments, node, [kind, value, key, floor, self._drift], noted, deadlines)
            result = self._ask(node, script, keys, args, deadline, order[-1])
            if isinstance(result, Answer):
                version, sequence, incarnation, prolonged, *expires = map(bytes.decode, result.value)
                self._remember(version)
                cookie = (keep.identity, keep.seconds) if keep is not None and prolonged == "1" else None
                after = session.with_write(node, incarnation, int(sequence), hlc_of(version))
                return ApWritten(version, (node,), after, cookie, int(expires[0]) if expires else None)
            reasons.append(f"{node}: {_why(result)}")
            full = full or result == FULL
            if isinstance(result, Failed) and not result.certain:
                # Going on may write the value twice, with two versions. The abandoned one must not beat later writes.
                maybe_stored = True
                until, latest = deadlines[node]
                if latest is None or node == order[-1]:
                    break
                abandoned = max(abandoned, _outlast(result, until, latest))
        if maybe_stored:
            raise OutcomeUnknown(f"no node confirmed in time; the write may still take effect ({'; '.join(reasons)})")
        if full and not self._nodes.guards.withheld():
            raise Unavailable(f"nothing was written; {STORE_FULL_MESSAGE} ({'; '.join(reasons)})").because(STORE_FULL)
        raise self._none_left(reasons)

    def _write_arguments(
        self,
        node: str,
        value: list[Any],
        noted: list[Any],
        deadlines: dict[str, tuple[float, int | None]],
        until: float,
    ) -> list[Any]:
        latest = self._latest(node, until)
        deadlines[node] = (until, latest)
        return [*value, "" if latest is None else latest, *noted]

    def _read_first(self, key: str, deadline: float, admit: Admit | None, identity: str | None) -> _Seen:
        reasons: list[str] = []
        for node in self._order:
            seen = self._read_at(node, key, deadline, admit, identity)
            if isinstance(seen, _Seen):
                return seen
            reasons.append(f"{node}: {_why(seen)}")
        raise self._none_left(reasons)

    def _honour(
        self, key: str, session: Session, seen: _Seen, deadline: float, admit: Admit | None
    ) -> tuple[_Seen, bool]:
        """Wait a bounded time for the session's writes to arrive, then ask an origin, then say that it cannot.

        Writes under a history that has ended keep the answer from being True; the others are looked for all the same.
        """
        living, whole = replace(session, dead=frozenset()), not session.dead
        wait_until = min(time.monotonic() + self._timeout * SESSION_WAIT_SHARE, deadline)
        while True:
            missing = _missing(living, seen)
            if not missing:
                return seen, whole
            if time.monotonic() + SESSION_POLL_SEC >= wait_until or not self._can_arrive(living, missing):
                break
            time.sleep(SESSION_POLL_SEC)
            again = self._read_at(seen.node, key, deadline, admit)
            if not isinstance(again, _Seen):
                break
            seen = again
        for origin in sorted(missing & set(self._nodes.names) - {seen.node}):
            there = self._read_at(origin, key, deadline, admit) if origin in missing else None
            # Fewer others would not do: it may lack what this node has.
            if isinstance(there, _Seen) and (lacks := _missing(living, there)) < missing:
                seen, missing = there, lacks
                if not missing:
                    return seen, whole
        return seen, False

    def _can_arrive(self, session: Session, missing: set[str]) -> bool:
        """Waiting is of no use where all that is missing is of origins that do not exist or whose history has ended."""
        guards = {origin: self._nodes.guards.known(origin) for origin in missing}
        return any(g is not None and g.incarnation == session.writes[o][0] for o, g in guards.items())

    def _read_at(
        self, node: str, key: str, deadline: float, admit: Admit | None, identity: str | None = None
    ) -> _Seen | Refused | Failed:
        keys = [scripts.GUARD, scripts.ap_key(key), scripts.AP_STATE, scripts.PEERS, scripts.PARKED]
        args: list[Any] = []
        if identity is not None and home_of(identity) == node:
            keys, args = [*keys, scripts.session_key(identity)], [self._records.ttl_ms]
        result = self._ask(
            node, scripts.AP_READ, keys, args, deadline, screen=partial(_screen, admit) if admit else None
        )
        if not isinstance(result, Answer):
            if result is _NOT_ADMITTED:
                raise NoRoom
            return result
        version, kind, value, now, sequence, peers, parked, prolonged, record = result.value
        guard = self._nodes.guards.known(node)
        return _Seen(
            node,
            guard.incarnation if guard else "",
            version.decode(),
            kind,
            value,
            int(now),
            int(sequence),
            parse_peers(peers),
            int(parked),
            bool(prolonged),
            record,
        )

    def _ask(
        self,
        node: str,
        script: scripts.Script,
        keys: list[str],
        args: Arguments,
        deadline: float,
        last: str = "",
        screen: Callable[[Result], Result] | None = None,
    ) -> Result:
        """Ask with the guard believed; if it was another one that may serve too, believe that and ask once more."""
        result: Result = Failed("not_member", True)
        for _attempt in range(2):
            guard: Guard | None = self._nodes.guards.usable(node)
            if guard is None:
                return result
            # A node that does not answer gets half of what is left, so that there is time for the next one.
            now = time.monotonic()
            share = 1.0 if node == (last or self._order[-1]) else 0.5
            until = now + max(0.0, deadline - now) * share
            given = args(until) if callable(args) else args
            result = self._nodes.call(node, script, keys, [*guard.expectation(), *given], until, screen)
            if not isinstance(result, Refused) or result.guard == guard:
                break
        return result

    def _none_left(self, reasons: list[str]) -> Unavailable | Fenced:
        withheld = self._nodes.guards.withheld() or ("fenced" if self._is_fenced() else None)
        if withheld:
            return Fenced(WITHHELD[withheld])
        return Unavailable(f"no member node is reachable from this instance ({'; '.join(reasons)})")

    def _is_fenced(self) -> bool:
        states = [self._nodes.guard_state(n) for n in self._order]
        return "fenced" in states and "member" not in [
            self._nodes.guard_state(n) for n in self._order if self._nodes.guards.usable(n)
        ]

    def _remember(self, version: str) -> None:
        """The largest HLC this instance has seen goes into its next write."""
        if version:
            hlc = hlc_of(version)
            with self._lock:
                self._hlc = max(self._hlc, hlc)


def _screen(admit: Admit, result: Result) -> Result:
    """For a reply of ap_read."""
    return _NOT_ADMITTED if isinstance(result, Answer) and not admit(len(result.value[2])) else result


def _screen_page(admit: Admit, result: Result) -> Result:
    """For a reply of ap_list."""
    if isinstance(result, Answer) and result.value and not admit(sum(map(len, result.value[0]))):
        return _NOT_ADMITTED
    return result


def _outlast(failure: Failed, until: float, latest_ms: int) -> str:
    """Wait until a node can no longer execute an abandoned write. Returns an HLC above what its clock showed until
    then, which matters if that clock is ahead of the next node's."""
    if failure.reason not in ("timeout", "reset"):  # an error reply: the node is done with the request
        return ZERO
    # A connection can break long before the deadline, with the request still on its way.
    time.sleep(max(0.0, until - time.monotonic()))
    return f"{max(0, latest_ms + 1):012x}0000"


def _missing(session: Session, seen: _Seen) -> set[str]:
    return unmet(session, seen.node, seen.incarnation, seen.sequence, seen.peers, seen.parked)


def _why(result: Result) -> str:
    if isinstance(result, Refused):
        return f"guard {result.guard.state if result.guard else 'missing'}"
    return result.reason if isinstance(result, Failed) else "answered"
