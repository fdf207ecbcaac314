"""Reads the nodes of both regions for `holdfast region compare`: the old ones page by page, the others by key.

How is said in walk.py. Values are read for lost writes only. A page locks an old node, which is closed, for
some milliseconds, and a serving one for about one.
"""

from __future__ import annotations

from collections.abc import Iterator
from dataclasses import dataclass
from typing import Any

from .. import kinds
from .compare import CONFLICT, MOOT, SAME, SUPERSEDED, UNDONE, Held, Judged, Plan, judge
from .lost_writes import Content
from .walk import ALIKE, Page, Reads, Unread, Walk, alike, digest

VALUES_AT_ONCE = 16


class ServingUnread(Unread):
    """A node of the serving region could not be read: nothing more can be said."""


#: {node: key by key its version, kind and replaced versions, or ``ALIKE``}
Rows = dict[str, list[bytes]]


@dataclass(slots=True)
class Lost:
    """A write that did not survive. ``key`` is the one on the node, with the face's prefix."""

    key: bytes
    judged: Judged
    value: bytes

    @property
    def face(self) -> str:
        return self.key[:2].decode()


class Comparison(Walk):
    """``lost`` yields what was found; afterwards ``unread`` says which old nodes were not read to their end."""

    def __init__(self, plan: Plan, own: Reads, peers: Reads, silent: int) -> None:
        super().__init__(own, plan.read, plan.unread)
        self._plan, self._peers, self._silent = plan, peers, silent
        self.keys = 0
        self.counts = {verdict: {"cp": 0, "ap": 0} for verdict in (SUPERSEDED, MOOT)}

    def lost(self) -> Iterator[Lost]:
        """Raises ServingUnread."""
        for page in self.pages():
            yield from self._judged(page)

    def _asked(self, node: str, before: list[str]) -> Iterator[Page]:
        for page in super()._asked(node, before):
            expected = digest(page.flat)
            page.peers = {n: self._peers.some(n, page.keys, expected) for n in self._plan.voters}
            yield page

    def _judged(self, page: Page) -> Iterator[Lost]:
        peers: Rows = {n: call.result() for n, call in page.peers.items()}
        told = {n: self._answer(n, call) for n, call in page.own.items()}
        own = {n: rows for n, rows in told.items() if rows is not None}
        self.keys += len(page.keys)
        if not any(peers.values()) and not any(own.values()):  # all have the expected ones
            return
        peers, own = self._in_full(page.keys, peers, own)
        versions = page.flat[1::4]
        same = set.intersection(*(alike(versions, rows) for rows in (*peers.values(), *own.values())))
        found: list[tuple[bytes, Judged]] = []
        for i, key in enumerate(page.keys):
            if i in same:
                continue
            old = {page.node: _held(page.flat, 4 * i + 1), **_held_by(own, i)}
            judged = judge(key[:2].decode(), old, _held_by(peers, i), self._plan.serving, self._silent)
            if judged.lost:
                found.append((key, judged))
            elif judged.verdict != SAME:
                self.counts[judged.verdict][key[:2].decode()] += 1
        yield from self._with_values(found)

    def _in_full(self, keys: list[bytes], peers: Rows, own: Rows) -> tuple[Rows, Rows]:
        """With the rows of the nodes that said "as expected", too."""
        asked = {n: self._peers.some(n, keys) for n, rows in peers.items() if rows == ALIKE}
        again = {n: self._own.some(n, keys) for n, rows in own.items() if rows == ALIKE}
        peers = peers | {n: call.result() for n, call in asked.items()}
        told = own | {n: self._answer(n, call) for n, call in again.items()}
        return peers, {n: rows for n, rows in told.items() if rows is not None}

    def _with_values(self, found: list[tuple[bytes, Judged]]) -> Iterator[Lost]:
        for at in range(0, len(found), VALUES_AT_ONCE):
            part = [(k, j) for k, j in found[at : at + VALUES_AT_ONCE] if self._is_new(k)]
            calls = [self._own.plain(j.nodes[0], *_value(k)) for k, j in part]
            for (key, judged), call in zip(part, calls, strict=True):
                held = self._answer(judged.nodes[0], call)
                for other in judged.nodes[1:]:
                    if held is None:
                        held = self._answer(other, self._own.plain(other, *_value(key)))
                if held is None:
                    continue  # nobody is left that has it; ``unread`` says so
                if held[0] != judged.old.version.encode():
                    self.unread[judged.nodes[0]] = "it was written to during the comparison: fence this region first"
                    continue
                if self._is_there_again(key, judged, held[1]):
                    self.counts[MOOT][key[:2].decode()] += 1
                    continue
                yield Lost(key, judged, held[1] or b"")

    def _is_there_again(self, key: bytes, judged: Judged, value: bytes | None) -> bool:
        """The same value was written since: by a replay, or by the client itself."""
        there = judged.there
        if judged.verdict not in (CONFLICT, UNDONE) or there is None or kinds.is_tombstone(there.kind):
            return False
        version, held = self._peers.plain(judged.there_node, *_value(key)).result()
        old = Content.stored(judged.old.kind, value)
        return version == there.version.encode() and Content.stored(there.kind, held).matches(old)


def _value(key: bytes) -> tuple[Any, ...]:
    return ("HMGET", key, "t" if key.startswith(b"cp:") else "ver", "v")


def _held(flat: list[bytes], at: int) -> Held:
    return Held(flat[at].decode(), flat[at + 1].decode(), flat[at + 2].decode())


def _held_by(rows: dict[str, list[bytes]], index: int) -> dict[str, Held]:
    return {n: _held(flat, 3 * index) for n, flat in rows.items() if flat[3 * index]}
