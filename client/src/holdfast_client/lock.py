"""A lock as a key that expires: created if absent, then renewed and released by version.

Its value is unique to one acquisition, so that reading it back resolves a write whose outcome is unknown.
"""

import contextlib
import os
import secrets
import socket
import time
from typing import TYPE_CHECKING, Self

from .errors import ConditionFailed, HoldfastError, LockLost, LockTimeout, OutcomeUnknown
from .transport import backoff

if TYPE_CHECKING:
    from .client import Client


class Lock:
    """For one thread. Nothing renews it in the background.

    `token` is the fencing token: a string that is larger with every grant. A paused process or an unplanned failover can leave two
    clients believing that they hold the lock, so the protected resource must refuse a token smaller than the largest it has seen.
    """

    def __init__(self, client: "Client", key: str, ttl: float, wait: float | None = None) -> None:
        self._client, self.key, self.ttl, self._wait = client, key, ttl, wait
        self.token, self._version, self._owner, self._ends = "", "", b"", 0.0

    def __enter__(self) -> Self:
        self.acquire()
        return self

    def __exit__(self, kind: object, *_: object) -> None:
        with contextlib.suppress(*([HoldfastError] if kind else [])):  # do not hide the block's own exception
            self.release()

    @property
    def remaining(self) -> float:
        """Seconds of the lease that are left at least, counted from when the request was sent."""
        return max(0.0, self._ends - time.monotonic())

    def acquire(self) -> str:
        """Returns the fencing token. Raises LockTimeout after the wait, and Unavailable."""
        if self._version:
            raise RuntimeError(f"the lock {self.key} is not reentrant")
        self._owner = f"{socket.gethostname()}:{os.getpid()}:{secrets.token_hex(16)}".encode()
        started, attempts, unknown = time.monotonic(), 0, False
        while True:
            try:
                if unknown and (version := self._stored_version()):
                    self._put(version)  # its lease began at an unknown time
                else:
                    self._put(None)
                if self.remaining:
                    self.token = self._version
                    return self.token
                unknown, self._version = True, ""  # the request took longer than the lease
            except OutcomeUnknown:
                unknown = True
            except ConditionFailed:
                pass
            left = float("inf") if self._wait is None else started + self._wait - time.monotonic()
            if left <= 0:
                raise LockTimeout(f"the lock {self.key} was not acquired within {self._wait} s")
            attempts += 1
            time.sleep(min(left, backoff(attempts)))

    def renew(self) -> None:
        """Start the lease anew; the token stays. Raises LockLost. After any other error the earlier lease still counts."""
        if not self._version:
            raise LockLost(f"the lock {self.key} is not held")
        try:
            self._put(self._version)
        except (ConditionFailed, OutcomeUnknown):
            try:
                if version := self._stored_version():  # an unconfirmed renewal changed it
                    self._put(version)
                    return
            except ConditionFailed as error:
                raise OutcomeUnknown(f"the lock {self.key} was not renewed: {error}") from None
            self._version, self._ends = "", 0.0
            raise LockLost(f"the lock {self.key} has expired or was taken") from None

    def release(self) -> None:
        """Raises LockLost if the lock was not held until now. If the service cannot be reached, the lock expires by itself."""
        version, in_time = self._version, self.remaining > 0
        self._version, self._ends = "", 0.0
        for _ in range(3):
            if not version:
                break
            try:
                self._client.delete(self.key, if_version=version)
                return
            except ConditionFailed:
                version = self._stored_version()
            except OutcomeUnknown:
                version = self._stored_version()
                if not version and in_time:
                    return
        if version:
            raise OutcomeUnknown(f"the release of the lock {self.key} was not confirmed; it expires by itself")
        raise LockLost(f"the lock {self.key} had expired or was taken before its release")

    def _put(self, version: str | None) -> None:
        sent = time.monotonic()
        self._version = self._client.put(self.key, self._owner, ttl=self.ttl, if_version=version, if_absent=version is None)
        self._ends = sent + self.ttl

    def _stored_version(self) -> str:
        """Empty unless the key holds this acquisition's value."""
        entry = self._client.get(self.key)
        return entry.version if entry and entry.value == self._owner else ""
