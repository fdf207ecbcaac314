"""Finds the keys that differ between the nodes of a region: one full scan, then a second read of each mismatch.

The nodes keep serving, so any concurrent write can cause a mismatch. Only keys that still differ after ``RECHECK_SEC``
are classified (compare/classify.py). The load equals that of the divergence check: each page takes a millisecond or two
and is followed by a pause. Memory use is one digest per differing key.
"""

from __future__ import annotations

import time
from collections import deque
from collections.abc import Callable, Iterator, Mapping

from ..ap.collect import Marks
from ..ap.divergence_check import REST_SEC
from ..ap.positions import parse_peers
from ..kinds import is_gone
from ..nodes import scripts
from ..region.scan import Page, ReadFailed, Reads, Walk
from .classify import Entry, KeyResult, NodeState, classify

RECHECK_SEC = 1.0
BATCH_SIZE = 200


class Differences(Walk):
    """A scan of one region.

    ``names`` lists all its nodes, ``nodes`` the readable ones, and ``unread`` gives the reason for each of the rest.
    ``keys`` counts the compared keys, excluding deleted and expired ones.
    """

    def __init__(
        self,
        reads: Reads,
        names: tuple[str, ...],
        nodes: tuple[str, ...],
        unread: Mapping[str, str],
        drift_ms: int,
        progress: Callable[[int], None] = lambda _keys: None,
    ) -> None:
        super().__init__(reads, nodes, unread, REST_SEC)
        self._names, self._drift_ms, self._progress = names, drift_ms, progress
        self._waiting: deque[tuple[float, list[bytes]]] = deque()
        self.keys = 0

    def batches(self) -> Iterator[list[KeyResult]]:
        """Yield the differing keys in batches."""
        for page in self.pages():
            now_ms = int(time.time() * 1000)
            self.keys += sum(not is_gone(kind, now_ms) for kind in page.flat[2::4])
            self._progress(self.keys)
            differing = [key for key in self._differing(page) if self._is_new(key)]
            if differing:
                self._waiting.append((time.monotonic() + RECHECK_SEC, differing))
            while self._waiting and self._waiting[0][0] <= time.monotonic():
                yield from self._recheck(self._waiting.popleft()[1])
        while self._waiting:
            due, keys = self._waiting.popleft()
            time.sleep(max(0.0, due - time.monotonic()))
            yield from self._recheck(keys)

    def _differing(self, page: Page) -> list[bytes]:
        if any(node not in self.unread for node in self._nodes[: self._nodes.index(page.node)]):
            return page.keys  # these keys are all missing from a node that was scanned earlier
        # An empty reply means that the node has the expected versions.
        others = [reply[::3] for node, call in page.own.items() if (reply := self._reply(node, call))]
        versions = page.flat[1::4]
        return [key for i, key in enumerate(page.keys) if any(reply[i] != versions[i] for reply in others)]

    def _recheck(self, keys: list[bytes]) -> Iterator[list[KeyResult]]:
        for start in range(0, len(keys), BATCH_SIZE):
            yield [result for result in self.compare_keys(keys[start : start + BATCH_SIZE]) if result.difference]

    def compare_keys(self, keys: list[bytes]) -> list[KeyResult]:
        """Read these keys from all nodes and classify them."""
        states = {n: s for n in self._nodes if (s := self._node_state(n)) is not None}
        calls = {n: self._own.lookup(n, keys) for n in states}
        rows = {n: reply for n, call in calls.items() if (reply := self._reply(n, call)) is not None}
        states = {n: states[n] for n in rows}
        results = []
        for i, key in enumerate(keys):
            entries = {n: _parse_entry(*reply[3 * i : 3 * i + 3]) for n, reply in rows.items()}
            mode = key[:2].decode()
            results.append(
                KeyResult(
                    key, entries, classify(mode, entries, states, self._names, self._drift_ms) if entries else None
                )
            )
        return results

    def _node_state(self, node: str) -> NodeState | None:
        """Read the node's clock, replication and collection state. Return None if the node is no longer readable."""
        if node in self.unread:
            return None
        commands = (
            ("TIME",),
            ("HGETALL", scripts.PEERS),
            ("HMGET", scripts.AP_STATE, "mark", "done", "floor"),
            ("HGET", scripts.CP_STATE, "floor"),
        )
        calls = [self._own.plain(node, *command) for command in commands]
        try:
            (seconds, micros), peers, (mark, done, floor), cp_floor = (call.result() for call in calls)
        except ReadFailed as error:
            self.unread[node] = error.why
            return None
        marks = Marks.parse([mark or b"0", done or b"0", floor or b""])
        now_ms = int(seconds) * 1000 + int(micros) // 1000
        return NodeState(now_ms, parse_peers(peers), marks, (cp_floor or b"").decode())


def _parse_entry(version: bytes, kind: bytes, replaced: bytes) -> Entry:
    number, _, content = version.decode().partition(" ")
    return Entry(number, content, kind.decode(), replaced.decode())
