"""Keeps a worker's tokens in step with the secret api_tokens.

Requests and scrapes trigger the reload, so the guarantee depends on no background thread: no worker authenticates a
request with tokens that were replaced more than RELOAD_SEC ago, provided that the new file is valid.
"""

from __future__ import annotations

import hashlib
import logging
import time

from ..errors import SettingsError
from ..settings import Token, parse_tokens, read_tokens
from ..telemetry.logs import LOG, event
from .auth import Tokens

#: roles/app/library/app_tokens.py relies on this interval, and computes the same digest.
RELOAD_SEC = 1.0


class TokenFile:
    """The last valid contents of the file.

    Raises SettingsError if it is invalid at first. A replacement worker must not fall back to the tokens that its
    instance started with, because some may have been revoked since.
    """

    def __init__(self, directory: str) -> None:
        self._directory = directory
        self._due = time.monotonic() + RELOAD_SEC
        self._text = read_tokens(directory)
        self._tokens = Tokens(parse_tokens(self._text))
        self._problem = ""

    def identify(self, authorization: str | None, basic: bool = False) -> Token | None:
        """See ``Tokens.identify``."""
        self._reload_if_due()
        return self._tokens.identify(authorization, basic)

    def digest(self) -> str:
        """Identifies the tokens in use, with their options."""
        self._reload_if_due()
        return _digest(self._text)

    def _reload_if_due(self) -> None:
        if (now := time.monotonic()) < self._due:
            return
        self._due = now + RELOAD_SEC
        try:
            if (text := read_tokens(self._directory)) != self._text:
                self._tokens, self._text = Tokens(parse_tokens(text)), text
                event(LOG, logging.INFO, "TOKENS_RELOADED", digest=_digest(text))
            self._problem = ""
        except SettingsError as error:
            if str(error) != self._problem:
                self._problem = str(error)
                event(LOG, logging.WARNING, "TOKENS_INVALID", problem=self._problem)


def _digest(text: str) -> str:
    return hashlib.sha256(text.encode()).hexdigest()[:12]
