"""A conditional write in two round trips, if its condition names the key's version. Pure: no I/O, no clock.

An ordinary ballot (cp/ballot.py) follows a read, so that it neither pre-empts another ballot nor runs for a condition
that fails. A fast ballot leaves both checks to the nodes: each promises only if it holds that version and no open
promise, and answers as it would a read. The first majority of replies decides what follows:

- All have promised: the ballot goes on as an ordinary one, which checks contents, expiry and the condition itself.
- Otherwise nothing is stored, and the replies serve as the read. If this ballot's own promise blocks that read or a
  later one, the proposer closes it with an ordinary ballot at once.

Safety needs no new argument: a node may always withhold a promise, and a proposer may always abandon one. One node's
refusal proves nothing, because that node may lag, so a condition fails only by a completed read or ballot.
"""

from __future__ import annotations

from .ballot import Ballot, Proposal
from .contract import NotDone, Prepare, Reply
from .registers import Send


class FastBallot(Ballot):
    """The first round for one request that expects ``version``."""

    def __init__(self, nodes: tuple[str, ...], tag: str, member: Proposal, unsettled_epoch: int, version: str) -> None:
        super().__init__(nodes, [tag], [member], unsettled_epoch)
        self._version = version
        self._withheld = False

    @property
    def only_read(self) -> bool:
        """Whether nothing was stored, so that the decision is that of a read."""
        return self._querying

    def start(self) -> Send:
        return Send(1, self._nodes, Prepare(self._tag, self._version))

    def on_reply(self, node: str, phase: int, reply: Reply | NotDone) -> Send | None:
        if phase == 1 and isinstance(reply, Reply) and reply.promise != self._tag:
            self._withheld = True
        return super().on_reply(node, phase, reply)

    def _after_query(self) -> Send | None:
        return self._end_as_read() if self._withheld else super()._after_query()

    def _end_as_read(self) -> Send | None:
        """Succeed if a read would do so without a write-back, and otherwise leave the request to the next round.

        Expiry does not matter here: the result can only reject a request that expects another version.
        """
        self._target = latest = self._largest()
        self._acks = [node for node, register in self._replies.items() if register.tag == latest.tag]
        if self._promise > latest.tag or len(self._acks) < self.majority:
            return self._block(max(self._promise, latest.tag))
        self._succeed()
        return None
