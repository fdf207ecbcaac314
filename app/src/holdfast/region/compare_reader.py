"""Reads both regions for `holdfast region compare`: scans the old nodes, and looks up their keys on the active ones.

scan.py describes the scan. Values are read only for lost writes. A page blocks an old, fenced node for a few
milliseconds, and an active node for about one.
"""

from __future__ import annotations

from collections.abc import Iterator
from dataclasses import dataclass
from typing import Any

from .. import kinds
from .compare import CONFLICT, MOOT, SAME, SUPERSEDED, UNDONE, Classification, Entry, Plan, classify
from .lost_writes import Content
from .scan import DIGEST_MATCHES, Page, ReadFailed, Reads, Walk, digest, matching_indexes

VALUE_BATCH_SIZE = 16


class ServingUnread(ReadFailed):
    """A node of the active region could not be read, so the comparison cannot continue."""


#: Node -> a flat list of (version, kind, replaced versions) for each key, or ``DIGEST_MATCHES``.
Rows = dict[str, list[bytes]]


@dataclass(slots=True)
class Lost:
    """An unreplicated write. ``key`` includes the mode prefix."""

    key: bytes
    classification: Classification
    value: bytes

    @property
    def mode(self) -> str:
        return self.key[:2].decode()


class Comparison(Walk):
    """Compares the old region's keys with the active region's.

    ``lost`` yields the unreplicated writes. Afterwards, ``unread`` lists the old nodes that were not read completely.
    """

    def __init__(self, plan: Plan, own: Reads, peers: Reads, silent: int) -> None:
        super().__init__(own, plan.read, plan.unread)
        self._plan, self._peers, self._silent = plan, peers, silent
        self.keys = 0
        self.counts = {verdict: {"cp": 0, "ap": 0} for verdict in (SUPERSEDED, MOOT)}

    def lost(self) -> Iterator[Lost]:
        """Yield the unreplicated writes. Raises ServingUnread."""
        for page in self.pages():
            yield from self._classify_page(page)

    def _start_lookups(self, node: str, scanned: list[str]) -> Iterator[Page]:
        for page in super()._start_lookups(node, scanned):
            expected = digest(page.flat)
            page.peers = {n: self._peers.lookup(n, page.keys, expected) for n in self._plan.voters}
            yield page

    def _classify_page(self, page: Page) -> Iterator[Lost]:
        peers: Rows = {n: call.result() for n, call in page.peers.items()}
        replies = {n: self._reply(n, call) for n, call in page.own.items()}
        own = {n: rows for n, rows in replies.items() if rows is not None}
        self.keys += len(page.keys)
        if not any(peers.values()) and not any(own.values()):  # every node's digest matches
            return
        peers, own = self._expand_rows(page.keys, peers, own)
        versions = page.flat[1::4]
        same = set.intersection(*(matching_indexes(versions, rows) for rows in (*peers.values(), *own.values())))
        lost: list[tuple[bytes, Classification]] = []
        for i, key in enumerate(page.keys):
            if i in same:
                continue
            old = {page.node: _held(page.flat, 4 * i + 1), **_held_by(own, i)}
            result = classify(key[:2].decode(), old, _held_by(peers, i), self._plan.serving, self._silent)
            if result.lost:
                lost.append((key, result))
            elif result.verdict != SAME:
                self.counts[result.verdict][key[:2].decode()] += 1
        yield from self._with_values(lost)

    def _expand_rows(self, keys: list[bytes], peers: Rows, own: Rows) -> tuple[Rows, Rows]:
        """Fetch the actual rows from the nodes that only reported a matching digest."""
        peer_calls = {n: self._peers.lookup(n, keys) for n, rows in peers.items() if rows == DIGEST_MATCHES}
        own_calls = {n: self._own.lookup(n, keys) for n, rows in own.items() if rows == DIGEST_MATCHES}
        peers = peers | {n: call.result() for n, call in peer_calls.items()}
        replies = own | {n: self._reply(n, call) for n, call in own_calls.items()}
        return peers, {n: rows for n, rows in replies.items() if rows is not None}

    def _with_values(self, lost: list[tuple[bytes, Classification]]) -> Iterator[Lost]:
        for at in range(0, len(lost), VALUE_BATCH_SIZE):
            batch = [(k, j) for k, j in lost[at : at + VALUE_BATCH_SIZE] if self._is_new(k)]
            calls = [self._own.plain(j.nodes[0], *_read_value_command(k)) for k, j in batch]
            for (key, result), call in zip(batch, calls, strict=True):
                stored = self._reply(result.nodes[0], call)
                for other in result.nodes[1:]:
                    if stored is None:
                        stored = self._reply(other, self._own.plain(other, *_read_value_command(key)))
                if stored is None:
                    continue  # every node with this value has become unreadable, and is listed in ``unread``
                if stored[0] != result.old.version.encode():
                    self.unread[result.nodes[0]] = "it was written to during the comparison: fence this region first"
                    continue
                if self._was_rewritten(key, result, stored[1]):
                    self.counts[MOOT][key[:2].decode()] += 1
                    continue
                yield Lost(key, result, stored[1] or b"")

    def _was_rewritten(self, key: bytes, result: Classification, value: bytes | None) -> bool:
        """Whether a replay or the client has since written the same value in the active region."""
        active = result.there
        if result.verdict not in (CONFLICT, UNDONE) or active is None or kinds.is_tombstone(active.kind):
            return False
        version, stored = self._peers.plain(result.there_node, *_read_value_command(key)).result()
        old = Content.stored(result.old.kind, value)
        return version == active.version.encode() and Content.stored(active.kind, stored).matches(old)


def _read_value_command(key: bytes) -> tuple[Any, ...]:
    return ("HMGET", key, "t" if key.startswith(b"cp:") else "ver", "v")


def _held(flat: list[bytes], at: int) -> Entry:
    return Entry(flat[at].decode(), flat[at + 1].decode(), flat[at + 2].decode())


def _held_by(rows: dict[str, list[bytes]], index: int) -> dict[str, Entry]:
    return {n: _held(flat, 3 * index) for n, flat in rows.items() if flat[3 * index]}
