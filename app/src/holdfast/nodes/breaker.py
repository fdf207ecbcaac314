"""A circuit breaker for one node: pure state, the clock is an argument (seconds, monotonic).

CLOSED lets calls through and counts all of them in a sliding window. It opens when at least ``threshold`` calls
*and* at least half of all calls in the last ``window_sec`` failed (a count of consecutive failures would never trip
on a node that fails every second call). OPEN lets nothing through; the owner's probe, not traffic, tries one call
after ``probe_sec`` (HALF_OPEN); its success closes the breaker, its failure opens it again.
An operator can temporarily force it OPEN (no calls, not even trials) or CLOSED (calls pass despite failures). The
automatic state is still tracked, and applies again when the override ends.
The lock is held for state changes only, never during a call.
"""

from __future__ import annotations

from collections import Counter, deque
from collections.abc import Callable
from dataclasses import dataclass
from enum import IntEnum

from ..locks import BriefLock

#: How many recent failure reasons are kept.
LAST_FAILURES = 50


class State(IntEnum):
    """The values of the metric circuit_breaker_state."""

    CLOSED = 0
    HALF_OPEN = 1
    OPEN = 2


_CLOSED = State.CLOSED


@dataclass(frozen=True, slots=True)
class Status:
    """The data for GET /circuit-breaker. Times are on the caller's clock.

    ``reasons`` counts the recent failures by reason, including trials, since the breaker last closed.
    """

    state: State
    since: float
    last_failure: str | None
    next_probe: float | None
    calls: int
    failures: int
    reasons: dict[str, int]
    forced: bool = False


class Breaker:
    def __init__(
        self,
        threshold: int,
        window_sec: float,
        probe_sec: float,
        now: float,
        on_change: Callable[[State, State, str | None], None] = lambda _old, _new, _why: None,
    ) -> None:
        self._threshold = threshold
        self._window = window_sec
        self._probe = probe_sec
        self._on_change = on_change
        self._lock = BriefLock()
        self._calls: deque[tuple[float, bool, int]] = deque()
        self._count = self._failures = 0
        self._reasons: deque[str] = deque(maxlen=LAST_FAILURES)
        self._state = State.CLOSED
        self._since = now
        self._next_probe: float | None = None
        self._last_failure: str | None = None
        self._forced: State | None = None
        self._forced_since = self._forced_until = now

    @property
    def state(self) -> State:
        """The forced state if there is one, otherwise the automatic state."""
        forced = self._forced
        return self._state if forced is None else forced

    @property
    def forced(self) -> bool:
        return self._forced is not None

    def allows(self) -> bool:
        """May an ordinary call go to this node now?"""
        return self.state is _CLOSED

    def force(self, state: State, now: float, until: float) -> None:
        """Force OPEN or CLOSED until ``until``, replacing any earlier override. The owner must call ``expire``."""
        if state is State.HALF_OPEN:
            raise ValueError("a breaker is forced OPEN or CLOSED")
        with self._lock:
            if self._forced is not state:
                self._forced_since = now
            self._forced, self._forced_until = state, until

    def release(self, now: float) -> None:
        """End the override. Nothing was sent while forced open, so a trial is due immediately."""
        with self._lock:
            if self._forced is State.OPEN and self._state is State.OPEN:
                self._next_probe = now
            self._forced = None

    def expire(self, now: float) -> None:
        """End the override if it has expired."""
        if self._forced is not None and now >= self._forced_until:
            self.release(now)

    def record(self, ok: bool, now: float, reason: str | None = None, calls: int = 1) -> None:
        """Record the outcome of ``calls`` ordinary calls that were sent while CLOSED.

        ``ok`` with a ``reason`` means that a healthy node rejected this particular call.
        """
        with self._lock:
            if reason is not None:
                self._last_failure = reason
            if self._state is not State.CLOSED:
                return
            self._calls.append((now, ok, calls))
            self._count += calls
            if not ok:
                self._failures += calls
                self._reasons.extend([reason or ""] * calls)
            self._forget(now)
            if ok or self._failures < self._threshold or self._failures * 2 < self._count:
                return
            change = self._move(State.OPEN, now)
        self._on_change(*change)

    def take_trial(self, now: float) -> bool:
        """True once per probe interval while OPEN: the caller must now make the trial call and report it."""
        with self._lock:
            if self._forced is State.OPEN or self._state is not State.OPEN:
                return False
            if self._next_probe is None or now < self._next_probe:
                return False
            change = self._move(State.HALF_OPEN, now)
        self._on_change(*change)
        return True

    def record_trial(self, ok: bool, now: float, reason: str | None = None) -> None:
        """Record the trial call's outcome: success closes the breaker, and failure reopens it."""
        with self._lock:
            if not ok:
                self._last_failure = reason
                self._reasons.append(reason or "")
            if self._state is not State.HALF_OPEN:
                return
            change = self._move(State.CLOSED if ok else State.OPEN, now)
        self._on_change(*change)

    def status(self, now: float) -> Status:
        with self._lock:
            self._forget(now)
            forced = self._forced
            return Status(
                self._state if forced is None else forced,
                self._since if forced is None else self._forced_since,
                self._last_failure,
                None if forced is State.OPEN else self._next_probe,
                self._count,
                self._failures,
                dict(Counter(self._reasons)),
                forced is not None,
            )

    def _forget(self, now: float) -> None:
        while self._calls and self._calls[0][0] <= now - self._window:
            _, ok, calls = self._calls.popleft()
            self._count -= calls
            self._failures -= 0 if ok else calls

    def _move(self, new: State, now: float) -> tuple[State, State, str | None]:
        old, self._state = self._state, new
        self._since = now
        self._next_probe = now + self._probe if new is State.OPEN else None
        if new is State.CLOSED:
            self._calls.clear()
            self._reasons.clear()
            self._count = self._failures = 0
        return old, new, self._last_failure
