"""Scans all keys of several nodes page by page, for `holdfast compare` and `holdfast region compare`.

Nodes nearly always agree, so each is sent the SHA-1 of a page's versions, and returns its versions only on a mismatch.
Memory use is bounded: a page has a thousand keys without values, and at most ``MAX_PAGES_IN_FLIGHT`` pages are pending.
The scan only reads, and works regardless of the guards.
"""

from __future__ import annotations

import time
from collections import deque
from collections.abc import Iterable, Iterator, Mapping
from concurrent.futures import Future
from dataclasses import dataclass, field
from hashlib import blake2b, sha1
from typing import Any

from ..ap.divergence import page_keys
from ..nodes import scripts
from ..nodes.command import Answer, Outcome, plain_command
from ..nodes.link import NodeLink
from ..nodes.links import Links
from ..nodes.scripts import Script
from ..settings import Address, RedisAccess

PAGE_KEYS = 1000
MAX_PAGES_IN_FLIGHT = 8
TIMEOUT_SEC = 10.0
ATTEMPTS, PAUSE_SEC = 3, 0.5
#: The reply of a node whose versions match the expected digest.
DIGEST_MATCHES: list[bytes] = []


class ReadFailed(Exception):
    """A node could not be read completely."""

    def __init__(self, node: str, reason: str) -> None:
        super().__init__(f"{node}: {reason}")
        self.node, self.why = node, reason


class Call:
    """A read in flight. Reads are idempotent, so it is retried on failure."""

    def __init__(
        self, link: NodeLink, error_type: type[ReadFailed], args: tuple[Any, ...], script: Script | None
    ) -> None:
        self._link, self._failed, self._args, self._script = link, error_type, args, script
        self._future = self._send()

    def _send(self) -> Future[Outcome]:
        future: Future[Outcome] = Future()
        self._link.submit(plain_command(self._args, time.monotonic() + TIMEOUT_SEC, future.set_result, self._script))
        return future

    def result(self) -> Any:
        """Wait for the reply. Raises ReadFailed."""
        outcome = self._future.result()
        for _attempt in range(1, ATTEMPTS):
            if isinstance(outcome, Answer):
                break
            time.sleep(PAUSE_SEC)
            self._future = self._send()
            outcome = self._future.result()
        if isinstance(outcome, Answer):
            return outcome.value
        raise self._failed(self._link.name, outcome.reason)


class Reads:
    """A context manager with dedicated connections to one region's nodes.

    With ``contents``, each version is followed by a digest of its value (nodes/lua/_compare.lua).
    """

    def __init__(
        self,
        nodes: Mapping[str, Address],
        access: RedisAccess,
        timeout_sec: float,
        error_type: type[ReadFailed] = ReadFailed,
        contents: bool = False,
    ) -> None:
        self._failed, self._contents = error_type, "1" if contents else ""
        self._links = Links(nodes, access, timeout_sec)

    def __enter__(self) -> Reads:
        self._links.start()
        return self

    def __exit__(self, *_exc_info: object) -> None:
        self._links.stop()

    def page(self, node: str, cursor: bytes, keys: int = PAGE_KEYS) -> Call:
        return self._script(node, scripts.REGION_COMPARE_PAGE, (), (cursor, keys, self._contents))

    def lookup(self, node: str, keys: list[bytes], expected: str = "") -> Call:
        """Look up ``keys``. The reply is an empty list if the digest of their versions equals ``expected``."""
        return self._script(node, scripts.REGION_COMPARE_SOME, tuple(keys), (expected, self._contents))

    def plain(self, node: str, *args: Any) -> Call:
        return Call(self._links[node], self._failed, args, None)

    def _script(self, node: str, script: Script, keys: tuple[bytes, ...], args: tuple[Any, ...]) -> Call:
        return Call(self._links[node], self._failed, ("EVALSHA", script.sha, len(keys), *keys, *args), script)


@dataclass(slots=True)
class Page:
    """A page of one node's keys, with the pending lookups of those keys on other nodes.

    ``flat``: four items per key (key, version, kind, replaced). ``own``: lookups in this region. ``peers``: lookups
    in the other region, for `holdfast region compare`.
    """

    node: str
    keys: list[bytes]
    flat: list[bytes]
    own: dict[str, Call]
    peers: dict[str, Call] = field(default_factory=dict)


class Walk:
    """A scan of the union of the nodes' keys. Each node contributes only the keys that no earlier node has.

    ``unread``: node -> why it was not read completely. ``rest_sec``: the pause after each page, for nodes under live
    traffic. Setting it also shrinks pages to the size that the divergence check uses.
    """

    def __init__(self, reads: Reads, nodes: Iterable[str], unread: Mapping[str, str], rest_sec: float = 0) -> None:
        self._own, self._nodes, self._rest_sec = reads, tuple(nodes), rest_sec
        self.unread = dict(unread)
        self._listed: set[bytes] = set()

    def pages(self) -> Iterator[Page]:
        scanned: list[str] = []
        for node in self._nodes:
            try:
                yield from prefetch(self._start_lookups(node, scanned))
            except ReadFailed as error:
                self.unread[error.node] = error.why
            scanned.append(node)

    def _start_lookups(self, node: str, scanned: list[str]) -> Iterator[Page]:
        for flat in self._new_on(node, scanned):
            keys, expected = flat[::4], digest(flat)
            others = [n for n in self._nodes if n not in scanned and n != node and n not in self.unread]
            yield Page(node, keys, flat, {n: self._own.lookup(n, keys, expected) for n in others})

    def _new_on(self, node: str, scanned: list[str]) -> Iterator[list[bytes]]:
        """Yield pages of the keys on ``node`` that none of the already ``scanned`` nodes has."""
        pages = filter(None, self._pages(node))
        if not scanned:
            yield from pages
            return
        lookups = ((flat, {n: self._own.lookup(n, flat[::4], digest(flat)) for n in scanned}) for flat in pages)
        for flat, calls in prefetch(lookups):
            yield from self._without(flat, calls)

    def _without(self, flat: list[bytes], calls: dict[str, Call]) -> Iterator[list[bytes]]:
        kept = set(range(len(flat) // 4))
        for earlier, call in calls.items():
            rows = self._reply(earlier, call)
            if rows == DIGEST_MATCHES:
                return
            if rows is not None:
                kept -= {i for i, version in enumerate(rows[::3]) if version}
        if kept:
            yield [f for i in sorted(kept) for f in flat[4 * i : 4 * i + 4]]

    def _pages(self, node: str) -> Iterator[list[bytes]]:
        keys = 1 if self._rest_sec else PAGE_KEYS
        call: Call | None = self._own.page(node, b"0", keys)
        while call is not None:
            cursor, flat, hashed = call.result()
            if self._rest_sec:
                time.sleep(self._rest_sec)
                keys = page_keys(keys, hashed)
            call = self._own.page(node, cursor, keys) if cursor != b"0" else None
            yield flat

    def _reply(self, node: str, call: Call) -> list[bytes] | None:
        """Return the reply, or None if the node is no longer readable. The scan then continues without it."""
        if node in self.unread:
            return None
        try:
            reply: list[bytes] = call.result()
            return reply
        except ReadFailed as error:
            self.unread[node] = error.why
            return None

    def _is_new(self, key: bytes) -> bool:
        """Whether this is the first occurrence of the key. SCAN may return duplicates."""
        digest = blake2b(key, digest_size=16).digest()
        if digest in self._listed:
            return False
        self._listed.add(digest)
        return True


def prefetch[T](started: Iterable[T]) -> Iterator[T]:
    """Yield the items in order, reading up to ``MAX_PAGES_IN_FLIGHT`` ahead so that their requests overlap."""
    in_flight: deque[T] = deque()
    for item in started:
        in_flight.append(item)
        if len(in_flight) >= MAX_PAGES_IN_FLIGHT:
            yield in_flight.popleft()
    yield from in_flight


def digest(flat: list[bytes]) -> str:
    """The SHA-1 of a page's versions, as region_compare_some.lua computes it."""
    return sha1(b"\n".join(flat[1::4]), usedforsecurity=False).hexdigest()


def matching_indexes(versions: list[bytes], rows: list[bytes]) -> set[int]:
    return {i for i, (a, b) in enumerate(zip(versions, rows[::3], strict=True)) if a == b}
