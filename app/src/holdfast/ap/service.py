"""Reads and writes in AP mode. A request needs one node, preferably the zone's own, and the last writer wins."""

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
from ..nodes.pool import Nodes, Refused, Result
from ..versions import TOMBSTONE, VALUE, ZERO, hlc_of
from .positions import Position, parse_peers, staleness, unmet, worst
from .route import Route
from .session_records import ClientCookie, Records
from .sessions import Session, home_of

#: The fraction of a read's timeout that it may spend waiting for the session's writes to replicate.
SESSION_WAIT_SHARE = 0.25
SESSION_POLL_SEC = 0.02
_NOT_ADMITTED = Failed("no_room", True)


@dataclass(slots=True)
class ApWritten:
    """The result of a write. ``session`` now includes it. ``cookie``: the ID and lifetime in seconds, if one is set."""

    version: str
    acks: tuple[str, ...]
    session: Session
    cookie: tuple[str, int] | None = None
    expires_ms: int | None = None


@dataclass(slots=True)
class ApRead:
    """The result of a read. ``value`` is None if the key is absent. ``read_your_writes`` is None without a session.

    ``prolonged``: the session record's lifetime was extended, so the cookie must be renewed too.
    """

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
class _ReadReply:
    """A parsed reply of ap_read.lua."""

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
    """Executes AP requests.

    ``by_clock`` sorts nodes with a bad clock last, because the executing node generates the version.

    ``latest(node, monotonic seconds)`` converts a deadline to ms on the node's clock. The node rejects a write that
    arrives later, because its version would beat writes acknowledged in the meantime. If it returns None (unknown), the
    write has no deadline, and is not retried on another node once it may be in flight.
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
        self._records = Records(self._call_for_session, session_ttl_sec)

    def write(
        self,
        key: str,
        value: bytes,
        session: Session,
        client_cookie: ClientCookie | None = None,
        ttl_ms: int | None = None,
    ) -> ApWritten:
        """Write durably to one node, and add the write to the session record of ``client_cookie``, if given.

        Raises Unavailable, OutcomeUnknown or Fenced.
        """
        return self._write(key, VALUE if ttl_ms is None else str(ttl_ms), value, session, client_cookie)

    def delete(self, key: str, session: Session, client_cookie: ClientCookie | None = None) -> ApWritten:
        """Write a tombstone. Deleting an absent key succeeds."""
        return self._write(key, TOMBSTONE, b"", session, client_cookie)

    def read(
        self,
        key: str,
        session: Session | None,
        session_known: bool,
        identity: str | None = None,
        admit: Admit | None = None,
    ) -> ApRead:
        """Read a value and its staleness.

        ``session_known`` is False if the client sent an invalid token or cookie. ``identity`` names a session record,
        which is merged with ``session``. If only one of the two is usable, the read still looks for its writes.
        Raises Unavailable or Fenced, or NoRoom if ``admit`` refuses a reply.
        """
        deadline = time.monotonic() + self._timeout
        reply = self._read_first(key, deadline, admit, identity)
        prolonged, honoured = reply.prolonged, None
        if identity is not None:
            record = self._records.resolve(identity, reply.node, reply.record, reply.now_ms, deadline)
            prolonged = prolonged or (record is not None and record.prolonged)
            session_known = session_known and record is not None
            session = record.session.merged(session or Session()) if record is not None else session
        if session is not None:
            reply, honoured = self._await_session(key, session, reply, deadline, admit)
        if not session_known:
            honoured = False
        lag = worst(staleness(reply.node, self._nodes.guards.members(), reply.peers, reply.now_ms))
        self._remember(reply.version)
        found = kinds.is_value(reply.kind)
        return ApRead(
            value=reply.value if found else None,
            version=reply.version,
            staleness_ms=lag,
            stale=lag is None or lag > self._max_staleness,
            source=reply.node,
            read_your_writes=honoured,
            prolonged=prolonged,
            expires_ms=kinds.parse(reply.kind).expires_ms if found else None,
        )

    def page(self, prefix: str, after: str, limit: int, values: bool, admit: Admit | None = None) -> ApListing:
        """Return one page of a listing, from the first node that answers and has a complete index.

        Raises the same errors as ``read``.
        """
        deadline = time.monotonic() + self._timeout
        args = [*listing.bounds(prefix, after), limit, listing.PAGE_BYTES if values else 0]
        screen = partial(_screen_page, admit) if admit else None
        reasons: list[str] = []
        indexing = False
        route = Route(self._nodes, self._order, deadline, self._timeout)
        for node in route:
            result = route.call(node, scripts.AP_LIST, [scripts.GUARD, scripts.PEERS], args, screen)
            if result is _NOT_ADMITTED:
                raise NoRoom
            if not isinstance(result, Answer):
                reasons.append(f"{node}: {_failure_reason(result)}")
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
        raise self._no_node_error(reasons)

    def not_ready(self) -> str | None:
        """Return None if some member node is reachable, and otherwise a code for the reason."""
        if any(self._nodes.answering(n) and self._nodes.guards.usable(n) for n in self._order):
            return None
        return self._nodes.guards.withheld() or (Fenced.code if self._is_fenced() else Unavailable.code)

    def node_latency_sec(self) -> float:
        """How long the latest poll took on the node that requests try first."""
        nodes = self._nodes
        tried = (n for n in self._order if nodes.breakers[n].allows() and nodes.guards.usable(n))
        return nodes.poll_sec[next(tried, self._order[0])]

    def lacks_room(self, full: Collection[str]) -> bool:
        """Whether at least one member is reachable, and all reachable members are in ``full``."""
        answering = [n for n in self._order if self._nodes.answering(n) and self._nodes.guards.usable(n)]
        return bool(answering) and all(n in full for n in answering)

    def _write(
        self, key: str, kind: str, value: bytes, session: Session, client_cookie: ClientCookie | None
    ) -> ApWritten:
        """Try the nodes in turn until one accepts the write. ``kind`` is VALUE, TOMBSTONE or a TTL in ms."""
        deadline = time.monotonic() + self._timeout
        script = scripts.AP_DELETE if kind == TOMBSTONE else scripts.AP_WRITE
        maybe_stored = full = False
        reasons: list[str] = []
        deadlines: dict[str, tuple[float, int | None]] = {}
        abandoned = ZERO
        session_write = self._records.for_write(client_cookie) if client_cookie is not None else None
        route = Route(self._nodes, self._by_clock(self._order), deadline, self._timeout)
        for node in route:
            update = session_write.update_for(node, deadline) if session_write is not None else None
            with self._lock:
                floor = max(self._hlc, abandoned, session.hlc, update.hlc if update is not None else ZERO)
            keys = [scripts.GUARD, scripts.ap_key(key), scripts.OUTBOX, scripts.AP_STATE]
            session_args: list[Any] = []
            if update is not None:
                keys, session_args = [*keys, scripts.session_key(update.identity)], list(update.arguments)
            args = partial(self._write_arguments, node, [kind, value, key, floor, self._drift], session_args, deadlines)
            result = route.call(node, script, keys, args)
            if isinstance(result, Answer):
                version, sequence, incarnation, prolonged, *expires = map(bytes.decode, result.value)
                self._remember(version)
                cookie = (update.identity, update.seconds) if update is not None and prolonged == "1" else None
                after = session.with_write(node, incarnation, int(sequence), hlc_of(version))
                return ApWritten(version, (node,), after, cookie, int(expires[0]) if expires else None)
            reasons.append(f"{node}: {_failure_reason(result)}")
            full = full or result == FULL
            if isinstance(result, Failed) and not result.certain:
                # This node may have stored the write. Before retrying, ensure that its copy cannot beat later writes.
                maybe_stored = True
                until, latest = deadlines[node]
                if latest is None or not route.untried:
                    break
                abandoned = max(abandoned, _outlast(result, until, latest))
        if maybe_stored:
            raise OutcomeUnknown(f"no node confirmed in time; the write may still take effect ({'; '.join(reasons)})")
        if full and not self._nodes.guards.withheld():
            raise Unavailable(f"nothing was written; {STORE_FULL_MESSAGE} ({'; '.join(reasons)})").because(STORE_FULL)
        raise self._no_node_error(reasons)

    def _write_arguments(
        self,
        node: str,
        value: list[Any],
        session_args: list[Any],
        deadlines: dict[str, tuple[float, int | None]],
        until: float,
    ) -> list[Any]:
        latest = self._latest(node, until)
        deadlines[node] = (until, latest)
        return [*value, "" if latest is None else latest, *session_args]

    def _read_first(self, key: str, deadline: float, admit: Admit | None, identity: str | None) -> _ReadReply:
        reasons: list[str] = []
        route = Route(self._nodes, self._order, deadline, self._timeout)
        for node in route:
            reply = self._read_at(node, key, route, admit, identity)
            if isinstance(reply, _ReadReply):
                return reply
            reasons.append(f"{node}: {_failure_reason(reply)}")
        raise self._no_node_error(reasons)

    def _await_session(
        self, key: str, session: Session, reply: _ReadReply, deadline: float, admit: Admit | None
    ) -> tuple[_ReadReply, bool]:
        """Try to provide read-your-writes: wait briefly for replication, then read from the writes' origins.

        Returns the reply and whether it covers the session. Writes under a dead incarnation make that False, but the
        other writes are still awaited. If no node has all of them, the reply with the newest version is returned.
        """
        live, complete = replace(session, dead=frozenset()), not session.dead
        wait_until = min(time.monotonic() + self._timeout * SESSION_WAIT_SHARE, deadline)
        while True:
            missing = _missing(live, reply)
            if not missing:
                return reply, complete
            if time.monotonic() + SESSION_POLL_SEC >= wait_until or not self._can_arrive(live, missing):
                break
            time.sleep(SESSION_POLL_SEC)
            retry = self._read_at(reply.node, key, self._detour(reply.node, deadline), admit)
            if not isinstance(retry, _ReadReply):
                break
            reply = retry
        for origin in sorted(missing & set(self._nodes.names) - {reply.node}):
            remote = self._read_at(origin, key, self._detour(origin, deadline), admit)
            if not isinstance(remote, _ReadReply):
                continue
            if not _missing(live, remote):
                return remote, complete
            if remote.version > reply.version:
                reply = remote
        return reply, False

    def _can_arrive(self, session: Session, missing: set[str]) -> bool:
        """Whether waiting can help: some missing write must be from an origin's current incarnation."""
        guards = {origin: self._nodes.guards.known(origin) for origin in missing}
        return any(g is not None and g.incarnation == session.writes[o][0] for o, g in guards.items())

    def _read_at(
        self, node: str, key: str, route: Route, admit: Admit | None, identity: str | None = None
    ) -> _ReadReply | Refused | Failed:
        keys = [scripts.GUARD, scripts.ap_key(key), scripts.AP_STATE, scripts.PEERS, scripts.PARKED]
        args: list[Any] = []
        if identity is not None and home_of(identity) == node:
            keys, args = [*keys, scripts.session_key(identity)], [self._records.ttl_ms]
        result = route.call(node, scripts.AP_READ, keys, args, partial(_screen, admit) if admit else None)
        if not isinstance(result, Answer):
            if result is _NOT_ADMITTED:
                raise NoRoom
            return result
        version, kind, value, now, sequence, peers, parked, prolonged, record = result.value
        guard = self._nodes.guards.known(node)
        return _ReadReply(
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

    def _detour(self, node: str, deadline: float) -> Route:
        """A route for a session's call to one node. All nodes but the last leave half of the time for further calls."""
        until = deadline if node == self._order[-1] else (time.monotonic() + deadline) / 2
        return Route(self._nodes, (), until, self._timeout)

    def _call_for_session(
        self, node: str, script: scripts.Script, keys: list[str], args: list[Any], deadline: float
    ) -> Result:
        return self._detour(node, deadline).call(node, script, keys, args)

    def _no_node_error(self, reasons: list[str]) -> Unavailable | Fenced:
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
        """Track the highest hybrid logical clock (HLC) value seen, so that this instance's next write is above it."""
        if version:
            hlc = hlc_of(version)
            with self._lock:
                self._hlc = max(self._hlc, hlc)


def _screen(admit: Admit, result: Result) -> Result:
    """Apply admission control to a reply of ap_read.lua."""
    return _NOT_ADMITTED if isinstance(result, Answer) and not admit(len(result.value[2])) else result


def _screen_page(admit: Admit, result: Result) -> Result:
    """Apply admission control to a reply of ap_list.lua."""
    if isinstance(result, Answer) and result.value and not admit(sum(map(len, result.value[0]))):
        return _NOT_ADMITTED
    return result


def _outlast(failure: Failed, until: float, latest_ms: int) -> str:
    """Wait until a node can no longer execute an abandoned write, and return a minimum HLC for the retry.

    That HLC is above the write's deadline on the node's clock, so the retry wins even if the next node's clock is
    behind.
    """
    if failure.reason not in ("timeout", "reset"):  # an error reply: the node is done with the request
        return ZERO
    # A connection can break long before the deadline, with the request still on its way.
    time.sleep(max(0.0, until - time.monotonic()))
    return f"{max(0, latest_ms + 1):012x}0000"


def _missing(session: Session, reply: _ReadReply) -> set[str]:
    return unmet(session, reply.node, reply.incarnation, reply.sequence, reply.peers, reply.parked)


def _failure_reason(result: Result) -> str:
    if isinstance(result, Refused):
        return f"guard {result.guard.state if result.guard else 'missing'}"
    return result.reason if isinstance(result, Failed) else "answered"
