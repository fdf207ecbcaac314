"""Finds the keys in which the nodes of a region differ: all pages once, then a second look at what differed.

The nodes serve meanwhile, so a page differs as soon as something is written. What still differs ``AGAIN_SEC`` later is
judged (compare/judge.py). The load is that of the divergence check: pages of a millisecond or two, and a rest after
each. Memory is bounded by the keys that differ, of which a digest is kept.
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
from ..region.walk import Page, Reads, Unread, Walk
from .judge import Copy, Found, Seen, judge

AGAIN_SEC = 1.0
PART_KEYS = 200


class Differences(Walk):
    """``names``: all nodes of the region; ``nodes``: those that can be read, and ``unread`` says why not the others.

    ``keys``: how many were compared, without deleted and expired ones.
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

    def found(self) -> Iterator[list[Found]]:
        """What differs, some keys at a time."""
        for page in self.pages():
            now_ms = int(time.time() * 1000)
            self.keys += sum(not is_gone(kind, now_ms) for kind in page.flat[2::4])
            self._progress(self.keys)
            differing = [key for key in self._differing(page) if self._is_new(key)]
            if differing:
                self._waiting.append((time.monotonic() + AGAIN_SEC, differing))
            while self._waiting and self._waiting[0][0] <= time.monotonic():
                yield from self._again(self._waiting.popleft()[1])
        while self._waiting:
            at, keys = self._waiting.popleft()
            time.sleep(max(0.0, at - time.monotonic()))
            yield from self._again(keys)

    def _differing(self, page: Page) -> list[bytes]:
        if any(node not in self.unread for node in self._nodes[: self._nodes.index(page.node)]):
            return page.keys  # an earlier node has none of them
        theirs = [told[::3] for node, call in page.own.items() if (told := self._answer(node, call))]  # or as expected
        versions = page.flat[1::4]
        return [key for i, key in enumerate(page.keys) if any(told[i] != versions[i] for told in theirs)]

    def _again(self, keys: list[bytes]) -> Iterator[list[Found]]:
        for at in range(0, len(keys), PART_KEYS):
            yield [found for found in self.look(keys[at : at + PART_KEYS]) if found.differs]

    def look(self, keys: list[bytes]) -> list[Found]:
        """These keys on all nodes, and what it means."""
        seen = {n: s for n in self._nodes if (s := self._seen(n)) is not None}
        calls = {n: self._own.some(n, keys) for n in seen}
        rows = {n: told for n, call in calls.items() if (told := self._answer(n, call)) is not None}
        seen = {n: seen[n] for n in rows}
        found = []
        for i, key in enumerate(keys):
            held = {n: _copy(*told[3 * i : 3 * i + 3]) for n, told in rows.items()}
            face = key[:2].decode()
            found.append(Found(key, held, judge(face, held, seen, self._names, self._drift_ms) if held else None))
        return found

    def _seen(self, node: str) -> Seen | None:
        """None: it cannot be read any more."""
        if node in self.unread:
            return None
        asked = (
            ("TIME",),
            ("HGETALL", scripts.PEERS),
            ("HMGET", scripts.AP_STATE, "mark", "done", "floor"),
            ("HGET", scripts.CP_STATE, "floor"),
        )
        calls = [self._own.plain(node, *command) for command in asked]
        try:
            (seconds, micros), peers, (mark, done, floor), cp_floor = (call.result() for call in calls)
        except Unread as why:
            self.unread[node] = why.why
            return None
        marks = Marks.parse([mark or b"0", done or b"0", floor or b""])
        now_ms = int(seconds) * 1000 + int(micros) // 1000
        return Seen(now_ms, parse_peers(peers), marks, (cp_floor or b"").decode())


def _copy(version: bytes, kind: bytes, replaced: bytes) -> Copy:
    number, _, content = version.decode().partition(" ")
    return Copy(number, content, kind.decode(), replaced.decode())
