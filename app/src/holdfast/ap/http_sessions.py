"""Handles the session token and cookie headers of AP requests, independently of any web framework.

A client that sends X-Session-Token, even an empty one, uses only the token and gets no cookie. Any other client gets a
cookie when it writes. A read with a cookie covers the writes in its session record and in any token sent with it.
"""

from __future__ import annotations

import time

from ..locks import BriefLock
from ..nodes.command import Admit
from ..telemetry.audit import derive_key
from .service import ApRead, ApService, ApWritten
from .session_records import ClientCookie
from .sessions import COOKIE, Session, cookie_identity, cookie_value, decode, encode, find_cookie

SESSION_HEADER = "X-Session-Token"
#: The per-process rate limit for new sessions, so that a flood of clients without cookies cannot fill a node.
NEW_SESSIONS_PER_SEC, NEW_SESSIONS_BURST = 100, 200

Headers = list[tuple[str, str]]


class HttpSessions:
    """Adds session tokens and cookies to AP reads and writes.

    The first of ``secret_keys`` is used for signing, and all are accepted for verification.
    """

    def __init__(self, ap: ApService, secret_keys: tuple[str, ...], ttl_sec: int) -> None:
        self._ap, self._ttl = ap, ttl_sec
        self._token_keys = tuple(derive_key(k, "holdfast session token 1") for k in secret_keys)
        self._cookie_keys = tuple(derive_key(k, "holdfast session cookie 1") for k in secret_keys)
        self._allowance, self._refilled_at = float(NEW_SESSIONS_BURST), time.monotonic()
        self._lock = BriefLock()

    def write(
        self, key: str, value: bytes | None, token: str | None, cookies: str | None, ttl_ms: int | None = None
    ) -> tuple[ApWritten, Headers]:
        """Write, or delete if ``value`` is None. ``token`` and ``cookies`` are the headers. Raises like ApService."""
        base = (decode(token, *self._token_keys) if token else None) or Session()
        client_cookie = self._client_cookie(cookies) if token is None else None
        ap = self._ap
        written = (
            ap.delete(key, base, client_cookie) if value is None else ap.write(key, value, base, client_cookie, ttl_ms)
        )
        headers = [(SESSION_HEADER, encode(written.session, self._token_keys[0]))]
        if written.cookie is not None:
            headers.append(self._set_cookie(*written.cookie))
        return written, headers

    def read(
        self, key: str, token: str | None, cookies: str | None, admit: Admit | None = None
    ) -> tuple[ApRead, Headers]:
        """Read a key. An invalid or expired session is not an error: it results in read_your_writes being False."""
        session = decode(token, *self._token_keys) if token else None
        known = session is not None or not token
        value = find_cookie(cookies) if token != "" else None
        identity = cookie_identity(value, *self._cookie_keys) if value is not None else None
        if value is not None and identity is None:
            known = False
        result = self._ap.read(key, session, known, identity, admit)
        if identity is None or not result.prolonged:
            return result, []
        return result, [self._set_cookie(identity, self._ttl)]

    def _client_cookie(self, cookies: str | None) -> ClientCookie | None:
        """Return the cookie session for a write, or None if there is no cookie and new sessions are rate-limited."""
        value = find_cookie(cookies)
        if value is None:
            return ClientCookie() if self._allow_new_session() else None
        identity = cookie_identity(value, *self._cookie_keys)
        return ClientCookie(identity, invalid=identity is None)

    def _allow_new_session(self) -> bool:
        with self._lock:
            now = time.monotonic()
            self._allowance = min(
                NEW_SESSIONS_BURST, self._allowance + (now - self._refilled_at) * NEW_SESSIONS_PER_SEC
            )
            self._refilled_at = now
            if self._allowance < 1:
                return False
            self._allowance -= 1
            return True

    def _set_cookie(self, identity: str, seconds: int) -> tuple[str, str]:
        value = cookie_value(identity, self._cookie_keys[0])
        return "Set-Cookie", f"{COOKIE}={value}; Path=/; Max-Age={seconds}; HttpOnly; Secure; SameSite=Strict"
