"""One page of a CP listing, from the key indexes of a majority. Pure, and driven like a read (cp/registers.py).

An existing key is stored on a majority, so at least one node of any majority lists it. After a failover, until the
promoted nodes have settled, a key may be on one node only, so all nodes must reply. A node's page says nothing about
keys after its last one.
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
        """Yield each key with its register, or with None if the pages are inconclusive and it needs a separate read."""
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
