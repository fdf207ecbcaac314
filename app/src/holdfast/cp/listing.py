"""One page of a CP listing, from the key indexes of a majority. Pure, and driven like a read (cp/registers.py).

A key that exists is on a majority, so the pages of any majority name it. While promoted nodes are unsettled it may be
on one node only, and all are asked. Each node's page is complete up to its last key, and no further.
"""

from __future__ import annotations

from collections.abc import Iterator

from .contract import Listed, NotDone, Range, Register, Reply
from .registers import EMPTY, Operation, Read, Send, Verdict

_ABSENT = Reply(EMPTY)


class ListPage(Operation):
    def __init__(self, nodes: tuple[str, ...], wanted: Range, unsettled_epoch: int = 0) -> None:
        super().__init__(nodes, unsettled_epoch)
        self._wanted = wanted
        self._pages: dict[str, Listed] = {}
        #: After SUCCESS: the keys to examine, in order, and whether others may follow.
        self.keys: list[str] = []
        self.more = False

    def start(self) -> Send:
        return Send(1, self._nodes, self._wanted)

    def on_reply(self, node: str, phase: int, reply: Reply | NotDone) -> Send | None:
        if self.decision is None and isinstance(reply, Listed):
            self._pages[node] = reply
        return super().on_reply(node, phase, reply)

    def entries(self) -> Iterator[tuple[str, Register | None]]:
        """Each key with what a read would have answered from these replies. None: it needs a read of its own."""
        for key in self.keys:
            read = Read(self._nodes, unsettled_epoch=self._unsettled_epoch)
            for node, page in self._pages.items():
                read.on_reply(node, 1, page.rows.get(key, _ABSENT))
            decided = read.decision
            yield key, decided.register if decided and decided.verdict is Verdict.SUCCESS else None

    def _after_query(self) -> Send | None:
        end = min((max(page.rows) for page in self._pages.values() if page.more), default=None)
        keys = sorted({key for page in self._pages.values() for key in page.rows if end is None or key <= end})
        self.keys, self.more = keys[: self._wanted.limit], end is not None or len(keys) > self._wanted.limit
        self._acks = list(self._pages)
        self._succeed()
        return None
