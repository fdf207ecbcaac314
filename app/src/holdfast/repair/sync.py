"""Syncs every CP key to all given voters under live traffic. Pure: no I/O, no clock; driven like repair/heal.py.

A key that differs between voters is synced by a quorum read that writes back to all of them. This stores nothing that a
client's read could not, so a collected delete stays deleted. Promises (cp/ballot.py) are copied too, because a higher
promise is always safe.
"""

from __future__ import annotations

from collections import Counter
from collections.abc import Callable

from ..cp.contract import GuardedRequest, NotDone, Reply
from ..cp.registers import Read, Verdict
from ..nodes.guard import Guard
from .heal import ATTEMPTS
from .plan import Code, Done, Page, Progress, Promise, Rows, Steps, Stopped, older_on

#: Keys read in one round; bounds the memory (a value has at most MAX_VALUE_BYTES).
CHUNK = 16
#: Node -> key -> a page's tag, for the keys that are older or missing on that node.
OlderTags = dict[str, dict[str, str]]


def sync_voters(voters: dict[str, Guard], progress: Progress) -> Steps[None]:
    """Give each of ``voters`` (at least a majority) everything that any of them had at the start. Raises Stopped."""
    for source in voters:
        yield from _sync_from(source, voters, lambda older: sorted(set().union(*older.values())), progress)


def sync_lost_writes(target: str, above: str, voters: dict[str, Guard], quorum: int, progress: Progress) -> Steps[None]:
    """Sync the writes that ``target`` may have lost: it lacks a tag over ``above``, and no quorum has that tag."""

    def select(older: OlderTags) -> list[str]:
        lacking = Counter(key for tags in older.values() for key in tags)
        return [key for key, tag in older[target].items() if tag > above and len(voters) - lacking[key] < quorum]

    for source in voters:
        if source != target:
            yield from _sync_from(source, voters, select, progress, promises=False)


def _sync_from(
    source: str,
    voters: dict[str, Guard],
    select: Callable[[OlderTags], list[str]],
    progress: Progress,
    promises: bool = True,
) -> Steps[None]:
    cursor, run_id, scanned, copied = "0", "", 0, 0
    while cursor != "0" or not run_id:
        page, older = yield from _page(voters, source, cursor, promises)
        if run_id not in ("", page.run_id):  # a restart invalidates the cursor
            raise Stopped(Code.UNREACHABLE, f"{source}: restarted during the sync; run this again")
        keys = select(older)
        for start in range(0, len(keys), CHUNK):
            yield from _spread(voters, keys[start : start + CHUNK])
        cursor, run_id, scanned, copied = page.cursor, page.run_id, scanned + page.count, copied + len(keys)
        progress("level", source, scanned, copied)


def _page(voters: dict[str, Guard], source: str, cursor: str, promises: bool) -> Steps[tuple[Rows, OlderTags]]:
    """Read a page of ``source`` and compare it with the other voters. With ``promises``, copy those to them."""
    others = {n: g for n, g in voters.items() if n != source}
    for _attempt in range(ATTEMPTS):
        (page,) = yield [(source, Page(voters[source], cursor))]
        if isinstance(page, Rows):
            copy = promises and page.promises
            replies = (yield [(n, Promise(g, page.promises)) for n, g in others.items()]) if copy else []
            older = yield from older_on(others, page)
            if older is not None and all(isinstance(t, Done) for t in replies):
                return page, dict(zip(others, older, strict=True))
    raise Stopped(Code.UNREACHABLE, "a node failed or was repaired during the key comparison; run this again")


def _spread(voters: dict[str, Guard], keys: list[str]) -> Steps[None]:
    for _attempt in range(ATTEMPTS):
        reads = {key: Read(tuple(voters), everywhere=True) for key in keys}
        sends = [(key, read.start()) for key, read in reads.items()]
        while sends:
            requests = [(key, node, send) for key, send in sends for node in send.to]
            replies = yield [
                (node, GuardedRequest(voters[node], key, send.request_to(node))) for key, node, send in requests
            ]
            sends = []
            for (key, node, send), result in zip(requests, replies, strict=True):
                reply = result if isinstance(result, Reply | NotDone) else NotDone("guard", True)
                if following := reads[key].on_reply(node, send.phase, reply):
                    sends.append((key, following))
        keys = [key for key, read in reads.items() if not read.decision or read.decision.verdict is not Verdict.SUCCESS]
        if not keys:
            return
    raise Stopped(Code.UNREACHABLE, "a node is unavailable or rejects writes (see holdfast health); run this again")
