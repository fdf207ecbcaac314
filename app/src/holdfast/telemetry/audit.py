"""The audit log: every write, read, refusal and breaker change, with who, what and how it ended.

With ``AUDIT_PSEUDONYMISE=on`` keys and client addresses are replaced by a keyed hash (HMAC-SHA-256 under a key
derived from the secret key), so that entries can still be correlated but reveal neither without the secret.
Values are never logged.
"""

from __future__ import annotations

import hmac
import logging
from functools import lru_cache
from typing import Any

from .logs import AUDIT, audit_line, event


def derive_key(secret_key: str, purpose: str) -> bytes:
    """Derive a separate key for each purpose, so that one use of the secret cannot compromise another."""
    return hmac.digest(secret_key.encode(), purpose.encode(), "sha256")


class Audit:
    def __init__(self, secret_key: str, pseudonymise: bool) -> None:
        self._keyed = hmac.new(derive_key(secret_key, "holdfast audit pseudonyms 1"), digestmod="sha256")
        self._hide_client = lru_cache(maxsize=1024)(self.hide)
        self._pseudonymise = pseudonymise

    def hide(self, text: str) -> str:
        """Return the pseudonym of ``text`` ("p:" and 24 hex digits), or ``text`` itself if pseudonyms are off."""
        if not self._pseudonymise:
            return text
        digest = self._keyed.copy()  # much cheaper than setting the key up again
        digest.update(text.encode("utf-8", "surrogatepass"))
        return "p:" + digest.hexdigest()[:24]

    def request(
        self,
        name: str,
        *,
        key: str | None,
        client: str,
        actor: str | None,
        operation: str,
        outcome: str,
        http_status: int,
        version: str | None,
    ) -> None:
        """Write a request's audit line, as ``record`` would, but without the cost of a LogRecord.

        It is written before the answer is sent; while standard output is blocked, so is the request.
        """
        common = ("actor", actor), ("operation", operation), ("outcome", outcome), ("http_status", http_status)
        fields = {"version": version}
        if key is not None:
            fields["key"] = self.hide(key)
        fields["client"] = self._hide_client(client)
        audit_line(name, common, fields)

    def record(self, name: str, /, *, key: str | None = None, client: str | None = None, **fields: Any) -> None:
        if key is not None:
            fields["key"] = self.hide(key)
        if client is not None:
            fields["client"] = self.hide(client)
        event(AUDIT, logging.INFO, name, **fields)
