"""Syncs every CP key to all given voters under live traffic. Pure: no I/O, no clock; driven like repair/heal.py.

A key that differs between voters is synced by a quorum read that writes back to all of them. This stores nothing that a
client's read could not, so a collected delete stays deleted. Promises (cp/ballot.py) are copied too, because a higher
promise is always safe.
"""

from __future__ import annotations

from ..cp.contract import GuardedRequest, NotDone, Reply
from ..cp.registers import Read, Verdict
from ..nodes.guard import Guard
from .heal import ATTEMPTS
from .plan import Code, Done, Page, Progress, Promise, Rows, Steps, Stopped, older_on

#: Keys read in one round; bounds the memory (a value has at most MAX_VALUE_BYTES).
CHUNK = 16


def sync_voters(voters: dict[str, Guard], progress: Progress) -> Steps[None]:
    """Give each of ``voters`` (at least a majority) everything that any of them had at the start. Raises Stopped."""
    for source in voters:
        cursor, run_id, scanned, copied = "0", "", 0, 0
        while cursor != "0" or not run_id:
            page, differing = yield from _page(voters, source, cursor)
            if run_id not in ("", page.run_id):  # a restart invalidates the cursor
                raise Stopped(Code.UNREACHABLE, f"{source}: restarted during the sync; run this again")
            for start in range(0, len(differing), CHUNK):
                yield from _spread(voters, differing[start : start + CHUNK])
            cursor, run_id, scanned, copied = page.cursor, page.run_id, scanned + page.count, copied + len(differing)
            progress("level", source, scanned, copied)


def _page(voters: dict[str, Guard], source: str, cursor: str) -> Steps[tuple[Rows, list[str]]]:
    """Read a page of ``source``, and copy its promises to the other voters.

    Return the page, and those of its keys that are older or missing on another voter.
    """
    others = {n: g for n, g in voters.items() if n != source}
    for _attempt in range(ATTEMPTS):
        (page,) = yield [(source, Page(voters[source], cursor))]
        if isinstance(page, Rows):
            replies = (yield [(n, Promise(g, page.promises)) for n, g in others.items()]) if page.promises else []
            older = yield from older_on(others, page)
            if older is not None and all(isinstance(t, Done) for t in replies):
                return page, sorted({key for tags in older for key in tags})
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
