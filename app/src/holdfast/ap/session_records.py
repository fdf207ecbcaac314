"""Server-side session records, for clients that use a cookie.

A record is stored on its home node, which executed the session's first write. The write script updates it atomically,
without an extra round trip. If a later write goes to another node, the record is fetched and continues there under a
new ID. If it cannot be fetched, the session is marked as having lost writes, and its reads report that for one session
lifetime.
"""

from __future__ import annotations

import secrets
import time
from collections.abc import Callable
from dataclasses import dataclass
from typing import Any

from ..nodes import scripts
from ..nodes.command import Answer
from ..nodes.pool import Result
from ..nodes.scripts import Script
from ..versions import ZERO
from .sessions import LOST, Session, from_record, home_of, to_record

#: The lifetime of a session whose cookie is never sent back, which bounds the cost of clients that ignore cookies.
INITIAL_TTL_SEC = 60
#: Share of a request's remaining time that fetching a record from its home node may take.
FETCH_SHARE = 0.4

CallScript = Callable[[str, Script, list[str], list[Any], float], Result]


@dataclass(frozen=True, slots=True)
class ClientCookie:
    """The cookie sent with a write. Without an ``identity``, a new session starts. ``invalid``: bad signature."""

    identity: str | None = None
    invalid: bool = False


@dataclass(frozen=True, slots=True)
class Record:
    session: Session
    prolonged: bool


@dataclass(frozen=True, slots=True)
class RecordUpdate:
    """The session data for a write on one node: its ID, lifetime, HLC and script arguments."""

    identity: str
    seconds: int
    hlc: str
    arguments: list[Any]


class Records:
    def __init__(self, call: CallScript, ttl_sec: int) -> None:
        self._call = call
        self.ttl_sec, self.ttl_ms = ttl_sec, ttl_sec * 1000

    def resolve(self, identity: str, node: str, flat: list[bytes], now_ms: int, deadline: float) -> Record | None:
        """Return the session record. Parse it from ``node``'s reply ``flat`` if stored there, or else fetch it."""
        if home_of(identity) != node:
            return self.fetch(identity, deadline)
        session = from_record(flat, now_ms)
        return Record(session, False) if session is not None else None

    def fetch(self, identity: str, deadline: float) -> Record | None:
        """Read the record from its home node. Return None if there is none or the read times out."""
        now = time.monotonic()
        until = now + max(0.0, deadline - now) * FETCH_SHARE
        keys = [scripts.GUARD, scripts.session_key(identity)]
        result = self._call(home_of(identity), scripts.SESSION_READ, keys, [self.ttl_ms], until)
        if not isinstance(result, Answer):
            return None
        clock, prolonged, flat = result.value
        session = from_record(flat, int(clock))
        return Record(session, bool(prolonged)) if session is not None else None

    def for_write(self, cookie: ClientCookie) -> SessionWrite:
        return SessionWrite(self, cookie)


class SessionWrite:
    """Prepares one write's session update for whichever node executes the write."""

    def __init__(self, records: Records, cookie: ClientCookie) -> None:
        self._records, self._cookie = records, cookie
        self._carried: Session | None = LOST if cookie.invalid else Session() if cookie.identity is None else None

    def update_for(self, node: str, deadline: float) -> RecordUpdate:
        records, identity = self._records, self._cookie.identity
        if identity is not None and home_of(identity) == node:
            return RecordUpdate(identity, records.ttl_sec, ZERO, [records.ttl_ms, "kept"])
        if self._carried is None:
            record = records.fetch(identity, deadline) if identity is not None else None
            self._carried = record.session if record is not None else LOST
        seconds = INITIAL_TTL_SEC if self._cookie == ClientCookie() else records.ttl_sec
        arguments = [seconds * 1000, "new", *to_record(self._carried)]
        return RecordUpdate(f"{node}~{secrets.token_urlsafe(16)}", seconds, self._carried.hlc, arguments)
