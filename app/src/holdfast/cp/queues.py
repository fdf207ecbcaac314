"""Runs each key's ``Proposer``. The thread of the first request in a key's queue runs the rounds for all of them."""

from __future__ import annotations

import contextlib
import queue
import random
import time
from collections.abc import Callable
from dataclasses import dataclass, field

from ..errors import Fenced, NoRoom
from ..locks import BriefLock
from .ballot import Proposal
from .proposer import Proposer
from .registers import Decision

#: Pauses between rounds are multiples of the last round's duration. This is the lower limit for that duration.
LEAST_ROUND_SEC = 0.002
#: How long another worker's ballot may take before it is pre-empted, unless the timeout is too short for that.
PATIENCE_SEC = 0.15
#: A key gets no fast ballots for this long after a conflict, because competing ones split the nodes' promises and hold
#: up reads and plain writes. A worker remembers the latest CONTENDED_KEYS such keys.
CONTENDED_SEC, CONTENDED_KEYS = 5.0, 256
#: Runs the proposer's open round, and returns by the given deadline.
RunRound = Callable[[Proposer, float], Decision]


@dataclass(slots=True)
class _Key:
    round_sec: float
    proposer: Proposer
    deadlines: dict[Proposal, float] = field(default_factory=dict)
    wakeups: dict[Proposal, queue.SimpleQueue[None]] = field(default_factory=dict)

    def wake(self, proposal: Proposal) -> None:
        if wakeup := self.wakeups.pop(proposal, None):
            wakeup.put(None)


class KeyQueues:
    """A queue of proposals for each key. Thread-safe. A queue uses memory only while it has requests.

    A request gives up ``closing_sec`` before its deadline, unless it is in a running round.
    """

    def __init__(self, closing_sec: float) -> None:
        self._closing_sec = closing_sec
        self._keys: dict[str, _Key] = {}
        self._contended_until: dict[str, float] = {}
        self._lock = BriefLock()

    def decide(
        self, key: str, proposal: Proposal, deadline: float, run: RunRound, blocked: Decision | None, took: float
    ) -> Decision:
        """Queue ``proposal`` and wait for its result. Propagates exceptions from ``run``.

        If a plain read or write was tried first, ``blocked`` is its decision and ``took`` its round trip in seconds.
        """
        with self._lock:
            if (state := self._keys.get(key)) is None:
                fast = self._contended_until.get(key, 0.0) <= time.monotonic()
                state = self._keys[key] = _Key(took, Proposer(min(PATIENCE_SEC, self._closing_sec), fast))
                if blocked:
                    state.proposer.conclude(blocked, time.monotonic())
            waiting = state.proposer.queue
            waiting.append(proposal)
            state.deadlines[proposal] = deadline
        try:
            while proposal.result is None:
                if waiting[0] is proposal:
                    self._lead(state, proposal, run)
                else:
                    self._follow(state, proposal)
            return proposal.result
        finally:
            with self._lock:
                waiting.remove(proposal)
                del state.deadlines[proposal]
                state.wakeups.pop(proposal, None)
                if waiting:
                    state.wake(waiting[0])
                else:
                    del self._keys[key]
                    if state.proposer.contended:
                        self._note_conflict(key)

    def _note_conflict(self, key: str) -> None:
        self._contended_until.pop(key, None)  # keeps the oldest conflict first
        self._contended_until[key] = time.monotonic() + CONTENDED_SEC
        if len(self._contended_until) > CONTENDED_KEYS:
            del self._contended_until[next(iter(self._contended_until))]

    def _time_left(self, state: _Key, proposal: Proposal) -> float:
        return state.deadlines[proposal] - self._closing_sec - time.monotonic()

    def _follow(self, state: _Key, proposal: Proposal) -> None:
        """Wait until ``proposal`` has been through a round, reaches the front of the queue, or times out."""
        with self._lock:
            if proposal.result or state.proposer.queue[0] is proposal:
                return
            left = self._time_left(state, proposal)
            if left <= 0 and proposal not in state.proposer.members:
                state.proposer.give_up(proposal)
                return
            wakeup = state.wakeups[proposal] = queue.SimpleQueue()
        with contextlib.suppress(queue.Empty):
            wakeup.get(timeout=max(left, 0.001) if left > 0 else None)

    def _lead(self, state: _Key, proposal: Proposal, run: RunRound) -> None:
        """Run one round, which ends by the earliest deadline of its members."""
        proposer, unit = state.proposer, max(LEAST_ROUND_SEC, state.round_sec)
        if pause := proposer.pause(random.random(), self._time_left(state, proposal) / unit):  # noqa: S311
            time.sleep(pause * unit)
        with self._lock:
            for waiting in proposer.queue:
                if waiting.result is None and self._time_left(state, waiting) <= 0:
                    proposer.give_up(waiting)
            if proposal.result:
                return
            members = proposer.open_round()
            deadline = min([state.deadlines[member] for member in members])
        began, decision = time.monotonic(), None
        try:
            decision = run(proposer, deadline)
        except (Fenced, NoRoom):
            # Both errors tell the client that nothing was written, so raise them only if no store was sent.
            if not proposal.sent:
                raise
            proposer.give_up(proposal)
        finally:
            with self._lock:
                if decision:
                    proposer.conclude(decision, time.monotonic())
                proposer.members, state.round_sec = [], time.monotonic() - began
                for member in members:
                    state.wake(member)
