"""Bulk reads and writes in constant memory. Both wait out a rate limit."""

import threading
import time
from collections import deque
from collections.abc import Callable, Iterable, Iterator
from concurrent.futures import CancelledError, Future, ThreadPoolExecutor
from functools import partial
from typing import Self, TypeVar

from . import signals
from .client import Client, Entry
from .errors import ConditionFailed, OutcomeUnknown, RateLimited, Refused
from .export_file import MAX_TTL_SECONDS, Record
from .progress import LOG_SECONDS, Progress, duration, say

T = TypeVar("T")
WRITTEN, EXPIRED, KEPT, TOO_LARGE = "written", "already expired", "already present", "too large"
#: The limit on the total size of the values in flight. On a slow link, sending more at once would only make each
#: request time out.
WINDOW_BYTES = 2 << 20


class Patience:
    """Repeats a rate-limited request until `stop` is set."""

    def __init__(self, progress: Progress | None) -> None:
        self.stop, self._progress = threading.Event(), progress
        self._notice_lock, self._next_notice = threading.Lock(), 0.0

    def call(self, request: Callable[[], T]) -> T:
        while True:
            try:
                return request()
            except RateLimited as error:
                self._announce(error)
                if self.stop.wait(error.retry_after):
                    raise

    def _announce(self, error: RateLimited) -> None:
        """Print a rate limit notice, only once per wait even if several threads are waiting."""
        with self._notice_lock:
            if time.monotonic() < self._next_notice:
                return
            self._next_notice = time.monotonic() + max(error.retry_after - 1, LOG_SECONDS)
        estimate = ""
        if self._progress:
            self._progress.limits = error.limits
            estimate = self._progress.estimate(error.retry_after)
        say(
            f"Rate limited; waiting {duration(error.retry_after)}{estimate}. "
            "A token made with --rate-limit unlimited is faster."
        )


def entries(client: Client, prefix: str, values: bool, progress: Progress | None = None) -> Iterator[Entry]:
    client, patience, warned = client._with_options(wait_out_rate_limit=False), Patience(progress), False
    after: str | None = ""
    while after is not None:
        page, after = patience.call(partial(client.page, prefix, after, values=values))
        for entry in page:
            if entry.stale and not warned:
                warned = True
                say("Warning: the AP node is stale, so recent writes in other zones may be missing.")
            yield entry
            if progress:
                progress.step()


class Import:
    """Writes records in parallel, but accounts for them in order, so that it can say exactly what was written if it
    stops.
    """

    def __init__(self, client: Client, workers: int, keep_existing: bool) -> None:
        self._workers, self._keep_existing = workers, keep_existing
        self.progress = Progress("Imported")
        self._patience = Patience(self.progress)
        # Wait out rate limits in Patience instead of in the client, so that each retry recomputes the key's remaining
        # TTL.
        self._client = client._with_options(wait_out_rate_limit=False, stop=self._patience.stop)
        self._pool = ThreadPoolExecutor(workers)
        self._window: deque[tuple[Record, Future[str]]] = deque()
        self.counts = dict.fromkeys((WRITTEN, EXPIRED, KEPT, "skipped"), 0)

    def __enter__(self) -> Self:
        return self

    def __exit__(self, kind: object, *_: object) -> None:
        """Waits for the requests in flight, and reports what was written."""
        with signals.deferred():
            self._patience.stop.set()
            self._pool.shutdown(cancel_futures=True)
            if kind:
                self._report_stop()
            else:
                say(self.summary())

    def check_access(self, keys: Iterable[str]) -> None:
        """Raise Refused if the token may not read one of `keys`."""
        for key in keys:
            try:
                self._patience.call(partial(self._client.get, key))
            except Refused as error:
                raise Refused(f"{error} (key {key!r})", error.code, error.reason) from None

    def skip(self, key: str, why: str) -> None:
        self.counts["skipped"] += 1
        say(f"Skipped {key!r}: {why}")

    def run(self, records: Iterable[Record]) -> None:
        for record in records:
            while self._window and not self._has_room(record):
                self._finish_oldest()
            with signals.deferred():
                self._window.append((record, self._pool.submit(self._write, record)))
        while self._window:
            self._finish_oldest()

    def summary(self) -> str:
        others = [f"{count:,} {what}" for what, count in self.counts.items() if count and what != WRITTEN]
        return "; ".join([f"Imported {self.counts[WRITTEN]:,} keys", *others]) + "."

    def _has_room(self, record: Record) -> bool:
        return (
            len(self._window) < 2 * self._workers
            and len(record.value) + sum(len(other.value) for other, _ in self._window) <= WINDOW_BYTES
            # never write one key concurrently: its last record must win
            and all(record.key != other.key for other, _ in self._window)
        )

    def _write(self, record: Record) -> str:
        def put() -> str:
            ttl = None if record.expires is None else min(record.expires / 1000 - time.time(), MAX_TTL_SECONDS)
            if ttl is not None and ttl < 0.001:
                return EXPIRED
            self._client.put(record.key, record.value, ttl=ttl, if_absent=self._keep_existing, idempotent=True)
            return WRITTEN

        if self._patience.stop.is_set():
            raise CancelledError
        try:
            return self._patience.call(put)
        except ConditionFailed:
            return KEPT
        except Refused as error:
            if error.code == "too_large":
                return TOO_LARGE
            raise

    def _finish_oldest(self) -> None:
        record, future = self._window[0]
        outcome = future.result()
        with signals.deferred():
            self._window.popleft()
            self._count(record, outcome)
        self.progress.step()

    def _count(self, record: Record, outcome: str) -> None:
        if outcome == TOO_LARGE:
            self.skip(record.key, f"the service refuses a value of {len(record.value):,} bytes")
        else:
            self.counts[outcome] += 1

    def _report_stop(self) -> None:
        """Report what was written before the import stopped.

        `_window` starts at the first record that is not known to be done. No record after the window was sent.
        """
        if not (self._window or self.progress.count):
            say("Nothing was written.")
            return
        if self._window:
            first = self._window[0][0]
            say(
                f"Stopped at {first.key!r}{f', line {first.line}' if first.line else ''}. "
                "Every key before it was processed."
            )
        for record, future in self._window:
            error = CancelledError() if future.cancelled() else future.exception()
            if error is None:
                self._count(record, future.result())
                if future.result() == WRITTEN:
                    say(f"Also written: {record.key!r}")
            elif isinstance(error, OutcomeUnknown):
                say(f"Possibly written: {record.key!r}")
        say(f"{self.summary()} Nothing else was written. Running the import again is safe.")
