"""One worker's queue of requests for one key, and the rounds that decide them. Pure: no I/O, no clock.

Ballots on one key pre-empt each other, so a worker runs one round at a time, for all requests that are waiting. A round
is a read or a ballot (cp/ballot.py). The first round of a queue may be both at once (cp/fast_ballot.py).

Invariant: a round's members (its requests) are fixed before it sends anything. The round therefore lies within the
lifetime of each member, and all of them can be linearized at that round. A request that joined a running round could
miss a write that had completed before the request arrived.

Workers do not coordinate. A blocked worker backs off by rereading the key, because a read pre-empts no ballot. A read
answers plain reads and failed conditions, and tells a pre-empted write whether it was applied. A ballot follows only if
something is left to write, or if a promise blocks the key for too long. Safety depends on none of this timing.
"""

from __future__ import annotations

import math
from collections.abc import Callable
from dataclasses import replace

from ..versions import NO_TAG, epoch_of, next_tag, sealed
from .ballot import Ballot, Proposal
from .damage import is_possible
from .fast_ballot import FastBallot
from .registers import EMPTY, Decision, Operation, Read, Verdict

#: How many rereads a blocked worker makes, at least, before it starts its own ballot. REREADS applies if one promise
#: keeps blocking it (its proposer may have crashed), and REREADS_IN_ALL if successive promises do.
REREADS, REREADS_IN_ALL = 3, 8
#: The longest backoff between rounds, as a multiple of a read's duration.
BACKOFF = 7
#: The time needed for one more read and a ballot, as a multiple of a read's duration.
REREAD_AND_BALLOT = 3
_QUEUED = Decision(Verdict.BLOCKED, EMPTY, (), ("timed out behind other requests for the key",))


class Proposer:
    """Schedules the reads and ballots that decide one key's queued requests.

    The caller loops: ``pause``, ``open_round``, run the operation from ``begin``, ``conclude``. It may append requests
    to ``queue`` at any time, and removes each once it has a result.

    ``patience``: the minimum seconds to wait before pre-empting another worker's ballot, doubled if successive ballots
    block this worker. Counting rereads is not enough, because reads do not show how long a ballot's fsyncs take.
    ``fast``: whether the first round may be a fast ballot.
    """

    def __init__(self, patience: float = 0.0, fast: bool = True) -> None:
        self._patience, self._fast = patience, fast
        #: Whether a promise has blocked any round.
        self.contended = False
        self.queue: list[Proposal] = []
        #: The requests in the running round. They must not give up, because their values may be sent at any time.
        self.members: list[Proposal] = []
        #: The largest tag or promise seen.
        self._top = NO_TAG
        #: The fast ballot's tag. It derives from the client's input, so it enters ``_top`` only if a node reports it.
        self._fast_tag = NO_TAG
        self._last, self._epoch = _QUEUED, 0
        self._reading = True
        self._ballot: Ballot | None = None
        #: ``_conflicts`` counts consecutive blocked rounds, and ``_stalls`` those blocked by the same promise.
        self._stalls = self._conflicts = 0
        self._stalled_at = self._blocked_at = 0.0

    def pause(self, draw: float, left: float = math.inf) -> float:
        """Return the backoff before the next round. ``draw`` is a random number from 0 to 1.

        The result and the remaining time ``left`` are multiples of the last round's duration. The blocking promise may
        belong to a crashed proposer, so rereading stops while there is still time for a ballot.
        """
        if not self._conflicts:
            return 0.0
        left -= REREAD_AND_BALLOT
        if left <= 0 and (self._stalls > 1 or self._conflicts == 1) and not self._ballot:
            self._reading = False
        longest: int = min(2 ** (self._stalls - 1) - 1, BACKOFF)
        return max(0.0, min(draw * longest, left / 2))

    def open_round(self) -> list[Proposal]:
        first, *others = [proposal for proposal in self.queue if proposal.result is None]
        self.members = [first] if first.alone else [first, *(other for other in others if not other.alone)]
        return self.members

    def begin(
        self, nodes: tuple[str, ...], epoch: int, unsettled_epoch: int, writer: Callable[[], str], clock_ms: int
    ) -> Operation:
        """Create this round's read or ballot.

        May be called again within a round, after NO_QUORUM. ``writer`` generates increasing writer IDs.
        """
        first, self._epoch, self._ballot = self.members[0], epoch, None
        promise, first.promise = first.promise, NO_TAG
        if promise:
            self._top, self._reading = max(self._top, promise), False
        version, self._fast = self._expected_version(epoch), False
        if version:
            self._fast_tag, self._reading = next_tag(version, epoch, writer(), clock_ms), False
            self._ballot = FastBallot(nodes, self._fast_tag, first, unsettled_epoch, version)
            return self._ballot
        if self._reading:
            return Read(nodes, unsettled_epoch=unsettled_epoch)
        expected = promise if first.seal else NO_TAG
        writers = [sealed(writer())] if expected else [writer() for _ in self.members]
        above = self._above(epoch)
        tags = [next_tag(above, epoch, one, clock_ms) for one in writers]
        self._top = max(self._top, tags[-1])
        self._ballot = Ballot(nodes, tags, self.members, unsettled_epoch, expected)
        return self._ballot

    def _expected_version(self, epoch: int) -> str:
        """Return the version for a fast ballot, or NO_TAG if the request names no valid one or the key is contended."""
        change = self.members[0].change
        if not self._fast or len(self.members) > 1 or change is None or change.condition is None:
            return NO_TAG
        version = change.condition.version or NO_TAG
        return version if is_possible(version, epoch) else NO_TAG

    def _above(self, epoch: int) -> str:
        """Return the tag that the next ballot must exceed.

        It is at least the tag of every store that the round's requests have sent. Otherwise a delayed store could be
        applied after the ballot, and its write would take effect twice.
        """
        known = (self._top, *(tag for member in self.members for tag in member.sent))
        # Ignore tags above ``epoch``. It is 0 while no node votes, but no ballot is sent then.
        return max((tag for tag in known if epoch_of(tag) <= epoch), default=NO_TAG)

    def conclude(self, decision: Decision, now: float = 0.0) -> None:
        """End the round, and set the result of each member that it has decided.

        Also called before the first round, with the decision of the plain read or write that was BLOCKED.
        """
        members, self.members, self._fast = self.members, [], False
        if isinstance(self._ballot, FastBallot) and self._ballot.only_read:
            self._ballot = None
        self._top = max(self._top, decision.register.tag, decision.promise)
        if decision.promise:
            self.contended = True
            self._stalls = self._stalls + 1 if self._reading and decision.promise <= self._last.promise else 1
            self._conflicts = self._conflicts + 1 if self._reading else 1
            self._stalled_at = now if self._stalls == 1 else self._stalled_at
            self._blocked_at = now if self._conflicts == 1 else self._blocked_at
        else:
            self._stalls = self._conflicts = 0
        self._last = _QUEUED if decision.verdict is Verdict.SUCCESS else replace(decision, register=EMPTY)
        if decision.verdict is Verdict.BLOCKED:
            abandoned = self._stalls > REREADS and now - self._stalled_at >= self._patience
            starved = self._conflicts > REREADS_IN_ALL and now - self._blocked_at >= 2 * self._patience
            self._reading = decision.promise not in (NO_TAG, self._fast_tag) and not (abandoned or starved)
        elif decision.verdict is Verdict.SUCCESS:
            ballot = self._ballot
            for member in members:
                if outcome := (ballot.outcomes[member] if ballot else member.on_read(decision.register, self._epoch)):
                    outcome.acks, member.result = decision.acks, outcome
            self._reading = all(member.result for member in members)
        else:
            self._reading = True
            # Retry the requests separately, so that one failure (an early deadline, or a value too large for a full
            # node) does not fail the whole batch.
            for member in members:
                member.alone = True
            if len(members) == 1:
                self.give_up(members[0])

    def give_up(self, proposal: Proposal) -> None:
        """Fail a request that is not part of a running round."""
        proposal.result = replace(self._last, verdict=Verdict.UNKNOWN if proposal.sent else Verdict.NO_QUORUM)
