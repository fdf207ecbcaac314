"""The public client: the basic operations, and those built on conditional requests."""

import math
import time
from collections.abc import Callable, Generator
from datetime import timedelta

from . import parameters, waiting
from .errors import ConditionFailed
from .keyspace import Entry as Entry  # pickles of earlier releases name this module
from .keyspace import Keyspace
from .lock import Lock
from .transport import backoff


class Client(Keyspace):
    """A thread-safe client for one mode: give it CP's addresses (port 5001) or AP's (port 5002).

    `edges` may include the standby region's edges. `timeout` is how many seconds a request is retried for.
    """

    def update(
        self, key: str, change: Callable[[bytes | None], bytes | str | None], *, ttl: float | timedelta | None = None
    ) -> bytes | None:
        """Atomically replace the value with `change(value)`, and return that. None stands for an absent key. Needs CP.

        `change` runs again after each conflict, and at most one of its results is stored. Raises ConditionFailed if the
        conflicts outlast the timeout.
        """
        if not callable(change):
            raise parameters.WrongType.of("change", "a function", change)
        ttl = None if ttl is None else parameters.seconds("ttl", ttl)
        deadline, conflicts = time.monotonic() + self._options.timeout, 0
        while True:
            old = self.get(key)
            new = change(old.value if old else None)
            try:
                if new is not None:
                    self.put(key, new, ttl=ttl, if_version=old.version if old else None, if_absent=old is None)
                elif old:
                    self.delete(key, if_version=old.version)
                return new.encode() if isinstance(new, str) else new
            except ConditionFailed:
                if time.monotonic() >= deadline:
                    raise
            conflicts += 1
            time.sleep(backoff(min(conflicts, 5)))

    def watch(self, key: str, wait: float | timedelta | None = None) -> Generator[Entry | None, None, None]:
        """Yield the key's entry, or None if it is absent: first at once, and then whenever it has changed. Needs CP.

        Each item is a linearizable read, so changes in quick succession may be skipped. The iteration ends after `wait`
        seconds, by default never, or when any thread calls its `close`. It raises the same errors as `get`.
        """
        parameters.key(key)
        return waiting.Watch(self, key, math.inf if wait is None else parameters.seconds("wait", wait))

    def lock(
        self,
        key: str,
        ttl: float | timedelta,
        wait: float | timedelta | None = None,
        *,
        poll: float | timedelta | None = None,
    ) -> Lock:
        """Return a lock with a lease of `ttl` seconds, for use in a `with` statement. Needs CP.

        `wait` limits the seconds spent acquiring it. With `poll`, a waiter makes no long polls, and pauses for up to
        that many seconds between attempts.
        """
        return Lock(self, key, ttl, wait, poll=poll)
