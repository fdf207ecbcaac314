"""Sessions, which record a client's writes so that any zone can provide read-your-writes. Pure.

A client carries its session in one of two forms:

- The token (header X-Session-Token) contains it: "2." base64url(JSON [hlc, [[origin, incarnation, sequence], ...],
  [dead origin, ...]]) "." HMAC-SHA-256 (the first 32 hex digits, over everything before it). Tokens in the first format
  (JSON {origin: [incarnation, sequence]}, without "2.") are still accepted.
- The cookie contains only an ID, ``<home node>~<random>.<HMAC>``. The record is stored on the home node.

Both are signed, so that a client cannot make reads wait for nonexistent writes. To allow rotation, the first key signs
and all keys are accepted.
"""

from __future__ import annotations

import base64
import hmac
import json
from collections.abc import Mapping
from dataclasses import dataclass, field, replace

from ..versions import ZERO

MAX_TOKEN = 2048
COOKIE = "HOLDFAST_SESSION"
#: A placeholder origin in ``Session.dead``. It means that the session's record was lost and its writes are unknown.
UNKNOWN = "?"
_compact = json.JSONEncoder(separators=(",", ":")).encode


@dataclass(frozen=True, slots=True)
class Session:
    """The client's last write on each origin: node -> (incarnation, sequence).

    ``dead``: origins where the client wrote under an incarnation that has since ended. Those writes can no longer be
    tracked, so they always count as missing. ``hlc``: the highest HLC of its writes.
    """

    writes: Mapping[str, tuple[str, int]] = field(default_factory=dict)
    dead: frozenset[str] = frozenset()
    hlc: str = ZERO

    def with_write(self, origin: str, incarnation: str, sequence: int, hlc: str = ZERO) -> Session:
        previous = self.writes.get(origin)
        if previous is not None and previous[0] == incarnation and previous[1] >= sequence:
            return replace(self, hlc=max(self.hlc, hlc))
        dead = self.dead | {origin} if previous is not None and previous[0] != incarnation else self.dead
        return Session({**self.writes, origin: (incarnation, sequence)}, dead, max(self.hlc, hlc))

    def merged(self, other: Session) -> Session:
        """Combine two sessions. An origin that appears with two incarnations is added to ``dead``."""
        both = replace(self, dead=self.dead | other.dead, hlc=max(self.hlc, other.hlc))
        for origin, (incarnation, sequence) in other.writes.items():
            both = both.with_write(origin, incarnation, sequence)
        return both


LOST = Session(dead=frozenset({UNKNOWN}))


def encode(session: Session, key: bytes) -> str:
    content = [session.hlc, [[o, *w] for o, w in sorted(session.writes.items())], sorted(session.dead)]
    body = _compact(content).encode()
    signed = f"2.{base64.urlsafe_b64encode(body).rstrip(b'=').decode()}"
    return f"{signed}.{_sign(signed.encode(), key)[:32]}"


def decode(token: str, *keys: bytes) -> Session | None:
    """The session, or None if the token is not one that ``encode`` made with one of these keys."""
    signed, dot, signature = token.rpartition(".")
    if not dot or len(token) > MAX_TOKEN or not token.isascii() or not _signed(signed, signature, 32, keys):
        return None
    payload = signed.removeprefix("2.")
    try:
        data = json.loads(base64.urlsafe_b64decode(payload + "=" * (-len(payload) % 4)))
        if payload == signed:
            return Session({str(o): (str(w[0]), int(w[1])) for o, w in data.items()})
        hlc, writes, dead = data
        return Session({str(o): (str(i), int(s)) for o, i, s in writes}, frozenset(map(str, dead)), str(hlc))
    except (ValueError, TypeError, KeyError, IndexError, AttributeError):
        return None


def cookie_value(identity: str, key: bytes) -> str:
    return f"{identity}.{_sign(identity.encode(), key)[:24]}"


def cookie_identity(value: str, *keys: bytes) -> str | None:
    """Return the session ID in a cookie's value, or None if the signature is invalid."""
    identity, dot, signature = value.rpartition(".")
    if not dot or len(value) > 256 or not value.isascii() or not _signed(identity, signature, 24, keys):
        return None
    return identity


def home_of(identity: str) -> str:
    """The node that keeps the session's record."""
    return identity.partition("~")[0]


def find_cookie(header: str | None) -> str | None:
    """Extract the session cookie's value from a Cookie header, or return None if it is absent."""
    for part in (header or "").split(";"):
        name, equals, value = part.strip().partition("=")
        if equals and name == COOKIE:
            return value.strip('"')
    return None


def from_record(flat: list[bytes], now_ms: int) -> Session | None:
    """Parse a record's fields (see ``lua/_session.lua``), or return None if there is no record."""
    fields = {f.decode(): v.decode() for f, v in zip(flat[::2], flat[1::2], strict=True)}
    if not fields:
        return None
    writes = {}
    for name, text in fields.items():
        incarnation, _, sequence = text.partition(" ")
        if name.startswith("w:") and sequence.isdigit():
            writes[name[2:]] = (incarnation, int(sequence))
    until = fields.get("dead_until", "0")
    dead = fields.get("dead", "").split() if until.isdigit() and int(until) > now_ms else []
    return Session(writes, frozenset(dead), fields.get("hlc", ZERO))


def to_record(session: Session) -> list[str]:
    """The initial fields and values of a new record, except ``dead_until``."""
    flat = ["hlc", session.hlc]
    for origin, (incarnation, sequence) in session.writes.items():
        flat += [f"w:{origin}", f"{incarnation} {sequence}"]
    return [*flat, "dead", " ".join(sorted(session.dead))] if session.dead else flat


def _signed(text: str, signature: str, length: int, keys: tuple[bytes, ...]) -> bool:
    return any(hmac.compare_digest(_sign(text.encode(), key)[:length], signature) for key in keys)


def _sign(payload: bytes, key: bytes) -> str:
    return hmac.digest(key, payload, "sha256").hex()
