"""A lock stored as an expiring key. It is acquired with if_absent, then renewed and released with if_version.

If a write's outcome is unknown, the client reads the key back. Finding the value of its own acquisition would not prove that it held the
lock throughout: a delayed create can be applied at any time, even after another client has held the lock. Renewals therefore store a second
unique value. Only writes with if_version store that value, so finding it proves that the lock was held without a break.
"""

import contextlib
import math
import os
import random
import secrets
import socket
import time
from collections.abc import Iterator
from typing import Self

from .errors import ConditionFailed, HoldfastError, LockLost, LockTimeout, OutcomeUnknown, RateLimited, Unavailable
from .keyspace import Keyspace
from .transport import MAX_BACKOFF_SECONDS

#: The range of pauses between attempts to acquire. At the longest pause, a holder and two waiters stay below the default rate limit of
#: 1,000 requests an hour.
MIN_POLL_SECONDS, MAX_POLL_SECONDS = 0.05, 15.0
#: Even if `wait` is nearly over, a request gets MIN_REQUEST_SECONDS, enough to skip a dead edge. In total, requests may overrun `wait` by
#: OVERRUN_SECONDS.
MIN_REQUEST_SECONDS, OVERRUN_SECONDS = 3.0, 6.0
#: How many times a renewal or release tries its write.
ATTEMPTS = 3


class LockUnavailable(LockTimeout, Unavailable):
    """The wait for the lock timed out while the service was unavailable."""


class LockRateLimited(LockTimeout, RateLimited):
    """The wait for the lock timed out while the token was rate-limited."""


class Lock:
    """A lock with a lease of `ttl` seconds, for use by one thread. Nothing renews it in the background.

    `token` is the fencing token: a string that is larger with every grant. A paused process or an unplanned failover can leave two clients
    believing that they hold the lock, so the protected resource must refuse a token smaller than the largest it has seen.
    """

    def __init__(self, client: Keyspace, key: str, ttl: float, wait: float | None = None, *, poll: float | None = None) -> None:
        if poll is not None and not poll > 0:
            raise ValueError("poll must be a positive number of seconds")
        self._client, self.key, self.ttl, self._wait = client, key, ttl, math.inf if wait is None else wait
        self._poll = poll or min(max(ttl / 2, 1.0), MAX_POLL_SECONDS)
        self.token, self._version, self._value, self._ends = "", "", b"", 0.0
        #: Whether the current call has sent a write that was applied, or may be.
        self._wrote = False

    def __enter__(self) -> Self:
        self.acquire()
        return self

    def __exit__(self, kind: object, *_: object) -> None:
        with contextlib.suppress(*([HoldfastError] if kind else [])):  # do not hide the block's own exception
            self.release()

    @property
    def remaining(self) -> float:
        """A lower bound on the seconds left of the lease. The lease is counted from when its request was sent."""
        return max(0.0, self._ends - time.monotonic())

    def acquire(self) -> str:
        """Acquire the lock and return the fencing token.

        Raises LockTimeout once `wait` has passed, and Unavailable if an outage outlasts the client's timeout.

        Raises OutcomeUnknown instead if an attempt was not confirmed. That attempt may block the lock for one `ttl`.
        """
        if self._version:
            raise RuntimeError(f"the lock {self.key} is not reentrant")
        self._value = _unique_value()
        with self._tracking_writes("acquisition"):
            self.token = self._version = self._wait_for_grant()
        self._value = _unique_value()
        return self.token

    def renew(self) -> None:
        """Restart the lease, keeping the fencing token. Raises LockLost. After any other error, the previous lease remains valid."""
        with self._tracking_writes("renewal"):
            for _ in range(ATTEMPTS):
                if not self._version:
                    break
                if version := self._put(self._client, self._version):
                    self._version = version
                    return
                self._version = self._held_version(self._version)
        if self._version:
            raise OutcomeUnknown(f"the renewal of the lock {self.key} was not confirmed")
        self._ends = 0.0
        raise LockLost(f"the lock {self.key} has expired or was taken")

    def release(self) -> None:
        """Release the lock. Raises LockLost if it had already been lost. If the service is unreachable, the lock expires by itself."""
        version, in_time = self._version, self.remaining > 0
        self._version, self._ends = "", 0.0
        with self._tracking_writes("release"):
            for _ in range(ATTEMPTS):
                if not version:
                    break
                try:
                    self._client.delete(self.key, if_version=version)
                    return
                except (ConditionFailed, OutcomeUnknown) as error:
                    self._wrote |= isinstance(error, OutcomeUnknown)
                version = self._held_version(version)
        if version:
            raise OutcomeUnknown(f"the release of the lock {self.key} was not confirmed; it expires by itself")
        if not (self._wrote and in_time):
            raise LockLost(f"the lock {self.key} had expired or was taken before its release")

    @contextlib.contextmanager
    def _tracking_writes(self, action: str) -> Iterator[None]:
        """Convert errors to OutcomeUnknown once a write may have been applied, because other errors promise that nothing was written."""
        self._wrote = False
        try:
            yield
        except HoldfastError as error:
            if self._wrote:
                raise OutcomeUnknown(f"the {action} of the lock {self.key} was not confirmed: {error}", error.code, error.reason) from error
            raise

    def _wait_for_grant(self) -> str:
        started, first = time.monotonic(), True
        deadline, timed_out = started + self._wait, f"the lock {self.key} was not acquired within {self._wait} s"
        while True:
            limited: RateLimited | None = None
            try:
                version = self._put(self._until(deadline), None) if first else self._take_if_free(deadline)
                if not version and self._wrote and time.monotonic() >= deadline:  # read back before giving up
                    version = self._take_if_free(deadline)
                if version:
                    return version
            except RateLimited as error:
                limited = error
            except Unavailable as error:
                if time.monotonic() + MAX_BACKOFF_SECONDS < deadline:
                    raise
                raise LockUnavailable(f"{timed_out}: {error}", error.code, error.reason) from None
            first, now = False, time.monotonic()
            if now >= deadline:
                if not limited:
                    raise LockTimeout(timed_out)
                failure = LockRateLimited(f"{timed_out}: {limited}", limited.code)
                failure.retry_after, failure.limits = limited.retry_after, limited.limits
                raise failure
            pause = random.uniform(0.75, 1) * min(max((now - started) / 2, MIN_POLL_SECONDS), self._poll)  # noqa: S311 - jitter
            time.sleep(min(deadline - now, pause + (limited.retry_after if limited else 0)))

    def _take_if_free(self, deadline: float) -> str:
        """Read the key, and take the lock unless another client holds it. Return the new version, or "".

        Polling uses reads because a failed read, unlike a failed write, has no unknown outcome.
        """
        entry = self._until(deadline).get(self.key)
        if entry and entry.value != self._value:
            return ""
        # If the key exists, our own unconfirmed attempt created it. That lease began at an unknown time, so renew it.
        return self._put(self._until(deadline), entry.version if entry else None)

    def _until(self, deadline: float) -> Keyspace:
        left = deadline - time.monotonic()
        seconds = min(max(left, MIN_REQUEST_SECONDS), left + OVERRUN_SECONDS, self._client._options.timeout)
        return self._client._with_options(timeout=seconds, wait_out_rate_limit=False)

    def _put(self, client: Keyspace, version: str | None) -> str:
        """Create or renew the lock's key. Return the new version, or "" unless the write was confirmed before its lease ran out."""
        ends = time.monotonic() + self.ttl
        self._ends = min(self._ends, ends)  # the caller may have lowered the ttl
        try:
            version = client.put(self.key, self._value, ttl=self.ttl, if_version=version, if_absent=version is None)
        except ConditionFailed:
            return ""
        except OutcomeUnknown as error:
            if error.code == "bad_key":  # a proxy changed the key, so retrying would not help
                raise
            version = None
        self._wrote = True
        if not version or time.monotonic() >= ends:
            return ""
        self._ends = ends
        return version

    def _held_version(self, confirmed: str) -> str:
        """Return the key's version if we still hold the lock, either at version `confirmed` or through a later renewal. Otherwise ""."""
        # If-Match lets the read use the rate limit's reserve, which waiters cannot exhaust.
        entry = self._client._get(self.key, {"If-Match": "*"})
        return entry.version if entry and (entry.version == confirmed or entry.value == self._value) else ""


def _unique_value() -> bytes:
    return f"{socket.gethostname()}:{os.getpid()}:{secrets.token_hex(16)}".encode()
