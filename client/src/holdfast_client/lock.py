"""A lock stored as an expiring key. It is acquired with if_absent, then renewed and released with if_version.

If a write's outcome is unknown, the client reads the key back. Finding the value of its own acquisition would not prove
that it held the lock throughout: a delayed create can be applied at any time, even after another client has held the
lock. Renewals therefore store a second unique value. Only writes with if_version store that value, so finding it proves
that the lock was held without a break.
"""

import contextlib
import logging
import math
import os
import secrets
import socket
import threading
import time
from collections.abc import Iterator
from dataclasses import dataclass
from datetime import timedelta
from typing import Self

from . import parameters, processes, waiting
from .errors import (
    ConditionFailed,
    HoldfastError,
    LockBusy,
    LockLost,
    LockTimeout,
    OutcomeUnknown,
    RateLimited,
    Unavailable,
)
from .holders import Holders, Lease
from .keyspace import Keyspace, entry_of
from .transport import MAX_BACKOFF_SECONDS

#: The longest pause between polls. With it, a holder and two waiters stay below a rate limit of 1,000 requests an hour.
MAX_POLL_SECONDS = 15.0
#: Even if `wait` is nearly over, a request gets MIN_REQUEST_SECONDS, enough to skip a dead edge. In total, requests may
#: overrun `wait` by OVERRUN_SECONDS.
MIN_REQUEST_SECONDS, OVERRUN_SECONDS = 3.0, 6.0
#: How many times a renewal or release tries its write.
ATTEMPTS = 3

log = logging.getLogger(__name__)


class LockUnavailable(LockTimeout, Unavailable):
    """The wait for the lock timed out while the service was unavailable."""


class LockRateLimited(LockTimeout, RateLimited):
    """The wait for the lock timed out while the token was rate-limited."""


@dataclass
class _Call:
    """One call of acquire, renew or release."""

    action: str
    lease: Lease
    #: Whether it has sent a write that was applied, or may be.
    wrote: bool = False
    #: While acquiring: the version last read with another holder's value, and whether the latest long poll was held.
    other_version: str = ""
    waited: bool = False
    advised_pause: int = 0


class Lock:
    """A lock with a lease of `ttl` seconds. Nothing renews it in the background.

    Threads that share the object take turns, and each acts on the lease that it acquired. A thread that has none acts
    on the latest, so it can renew or release for the holder. The calls of one holder can also go through a thread pool.
    A forked child does not release its parent's lease by leaving the `with` block.

    `token` is the fencing token: a string that is larger with every grant. A paused process or an unplanned failover
    can leave two clients believing that they hold the lock, so the protected resource must refuse a token smaller than
    the largest it has seen.
    """

    def __init__(
        self,
        client: Keyspace,
        key: str,
        ttl: float | timedelta,
        wait: float | timedelta | None = None,
        *,
        poll: float | timedelta | None = None,
    ) -> None:
        self._name = parameters.key(key).decode(errors="replace")
        self._client, self.key, self.ttl = client, key, parameters.seconds("ttl", ttl)
        self._wait = math.inf if wait is None else parameters.seconds("wait", wait)
        self._poll = min(max(self.ttl / 2, 1.0), MAX_POLL_SECONDS) if poll is None else parameters.seconds("poll", poll)
        if poll is not None and not self._poll > 0:
            raise ValueError("poll must be a positive number of seconds")
        self._long_polls = poll is None
        self._holders = Holders()

    def __enter__(self) -> Self:
        self.acquire()
        self._holders.enter_block()
        return self

    def __exit__(self, kind: object, *_: object) -> None:
        with self._holders.leaving_block() as lease:
            if not lease.inherited:
                with contextlib.suppress(*([HoldfastError] if kind else [])):  # do not hide the block's own exception
                    self.release()

    @property
    def token(self) -> str:
        """The fencing token, or "" before the first grant."""
        return self._holders.current().token

    @token.setter
    def token(self, token: str) -> None:  # a plain attribute in earlier releases
        self._holders.current().token = token

    @property
    def remaining(self) -> float:
        """A lower bound on the seconds left of the lease. The lease is counted from when its request was sent."""
        return _remaining(self._holders.current())

    def acquire(self) -> str:
        """Acquire the lock and return the fencing token.

        Raises LockTimeout once `wait` has passed; it is a LockBusy if another holder was the cause. Raises Unavailable
        if an outage outlasts the client's timeout, and RuntimeError if this thread holds the lock already.

        Raises OutcomeUnknown instead if an attempt was not confirmed. That attempt may block the lock for one `ttl`.
        """
        if self._holders.caller_holds():
            raise RuntimeError(f"the lock {self._name} is not reentrant")
        lease, lost = Lease(_unique_value()), self._holders.known_loss()
        try:
            with self._tracking_writes(call := _Call("acquisition", lease)):
                lease.token = lease.version = self._wait_for_grant(call)
        except (LockUnavailable, LockRateLimited) as error:
            # a caller that catches LockTimeout may take these for a busy lock
            log.warning("Holdfast was unavailable or rate-limited, so the lock may be free: %s", error)
            raise
        lease.value = _unique_value()
        self._holders.add(lease, lost)
        return lease.token

    def renew(self) -> None:
        """Restart the lease, keeping the fencing token.

        Raises LockLost. After any other error, the previous lease remains valid.
        """
        lease = self._holders.current()
        with self._tracking_writes(call := _Call("renewal", lease)):
            for _ in range(ATTEMPTS):
                if not lease.held:
                    break
                if version := self._put(call, self._client, lease.version):
                    lease.version = version
                    return
                if version := self._held_version(lease, lease.version):
                    lease.version = version
                else:
                    lease.lost_in = threading.current_thread()
        if lease.held:
            raise OutcomeUnknown(f"the renewal of the lock {self._name} was not confirmed")
        raise LockLost(f"the lock {self._name} has expired or was taken")

    def release(self) -> None:
        """Release the lock.

        Raises LockLost if it had already been lost. If the service is unreachable, the lock expires by itself.
        """
        lease = self._holders.current()
        version, in_time = lease.version if lease.held else "", _remaining(lease) > 0
        self._holders.release(lease)
        with self._tracking_writes(call := _Call("release", lease)):
            for _ in range(ATTEMPTS):
                if not version:
                    break
                try:
                    self._client.delete(self.key, if_version=version)
                    return
                except (ConditionFailed, OutcomeUnknown) as error:
                    call.wrote |= isinstance(error, OutcomeUnknown)
                version = self._held_version(lease, version)
        if version:
            raise OutcomeUnknown(f"the release of the lock {self._name} was not confirmed; it expires by itself")
        if not (call.wrote and in_time):
            raise LockLost(f"the lock {self._name} had expired or was taken before its release")

    @contextlib.contextmanager
    def _tracking_writes(self, call: _Call) -> Iterator[None]:
        """Convert errors to OutcomeUnknown once a write may have been applied, because other errors promise that
        nothing was written.
        """
        try:
            yield
        except HoldfastError as error:
            if call.wrote:
                message = f"the {call.action} of the lock {self._name} was not confirmed: {error}"
                raise OutcomeUnknown(message, error.code, error.reason) from error
            raise

    def _wait_for_grant(self, call: _Call) -> str:
        polling_since, first = time.monotonic(), True
        deadline, timed_out = (
            polling_since + self._wait,
            f"the lock {self._name} was not acquired within {self._wait} s",
        )
        while True:
            limited: RateLimited | None = None
            try:
                version = self._put(call, self._until(deadline), None) if first else self._take_if_free(call, deadline)
                if not version and call.wrote and time.monotonic() >= deadline:  # read back before giving up
                    version = self._take_if_free(call, deadline)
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
                    raise LockBusy(timed_out)
                failure = LockRateLimited(f"{timed_out}: {limited}", limited.code)
                failure.retry_after, failure.limits = limited.retry_after, limited.limits
                raise failure
            if call.waited:
                polling_since = now
                # a long poll and its pause need not take longer than a pause between polls
                pause = min(call.advised_pause, max(0.0, self._poll - waiting.MAX_HOLD_SECONDS))
            else:
                pause = waiting.poll_pause(now - polling_since, self._poll)
            time.sleep(min(deadline - now, pause + (limited.retry_after if limited else 0)))

    def _take_if_free(self, call: _Call, deadline: float) -> str:
        """Read the key, and take the lock unless another client holds it. Return the new version, or "".

        Waiting uses reads because a failed read, unlike a failed write, has no unknown outcome.
        """
        response = None
        if self._long_polls and (call.other_version or not call.wrote):
            # * sleeps through the holder's renewals. After an unconfirmed attempt, any new version may be our own.
            condition = {"If-None-Match": f'"{call.other_version}"' if call.wrote else "*"}
            response = waiting.long_poll(self._until(deadline), self.key, condition, deadline - time.monotonic())
        call.waited = bool(response and response.held)
        call.advised_pause = response.advised_pause if response else 0
        if response and response.status == 304:
            return ""
        if call.advised_pause:  # every handover wakes all waiters, so the losers must back off
            call.waited = False
        entry = entry_of(self.key, response) if response else self._until(deadline).get(self.key)
        if entry and entry.value != call.lease.value:
            call.other_version = entry.version
            return ""
        # If the key exists, our own unconfirmed attempt created it. That lease began at an unknown time, so renew it.
        return self._put(call, self._until(deadline), entry.version if entry else None)

    def _until(self, deadline: float) -> Keyspace:
        left = deadline - time.monotonic()
        seconds = min(max(left, MIN_REQUEST_SECONDS), left + OVERRUN_SECONDS, self._client._options.timeout)
        return self._client._with_options(timeout=seconds, wait_out_rate_limit=False)

    def _put(self, call: _Call, client: Keyspace, version: str | None) -> str:
        """Create or renew the lock's key.

        Return the new version, or "" unless the write was confirmed before its lease ran out.
        """
        ends = _lease_clock() + self.ttl
        call.lease.ends = min(call.lease.ends, ends)  # the caller may have lowered the ttl
        try:
            version = client.put(
                self.key, call.lease.value, ttl=self.ttl, if_version=version, if_absent=version is None
            )
        except ConditionFailed:
            return ""
        except OutcomeUnknown as error:
            if error.code == "bad_key":  # a proxy changed the key, so retrying would not help
                raise
            version = None
        call.wrote = True
        if not version or _lease_clock() >= ends:
            return ""
        call.lease.ends = ends
        return version

    def _held_version(self, lease: Lease, confirmed: str) -> str:
        """Return the key's version if we still hold the lock, either at version `confirmed` or through a later renewal.

        Otherwise "".
        """
        # If-Match lets the read use the rate limit's reserve, which waiters cannot exhaust.
        entry = self._client._get(self.key, {"If-Match": "*"})
        return entry.version if entry and (entry.version == confirmed or entry.value == lease.value) else ""


def _lease_clock() -> float:
    """Seconds on a clock that runs while the machine is suspended, which `time.monotonic` does only on Windows."""
    return processes.now() if hasattr(time, "clock_gettime") else time.monotonic()


def _remaining(lease: Lease) -> float:
    return max(0.0, lease.ends - _lease_clock()) if lease.held else 0.0


def _unique_value() -> bytes:
    return f"{socket.gethostname()}:{os.getpid()}:{secrets.token_hex(16)}".encode()
