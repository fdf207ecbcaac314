"""Finds possibly deleted values for the operator to review after `holdfast repair --confirm`. Pure: no I/O, no clock.

A value at or below the garbage collection floor that only some nodes have is ambiguous. Either it was deleted and the
other nodes collected its tombstone, or they missed the write and this is its last copy. Without a majority of intact
nodes the two cases look the same, so the value is kept and reported.

A value on a *valid* node is not in doubt, because a member never holds anything older than a collected tombstone (the
invariant of cp/collect.py).
"""

from __future__ import annotations

from ..cp.contract import GuardedRequest, Query, Reply
from ..kinds import is_tombstone
from ..nodes.guard import Guard
from ..versions import NO_TAG
from .plan import Code, Page, Rows, Steps, Stopped, older_on

ATTEMPTS = 5


def doubtful(guards: dict[str, Guard], floor: str, intact: frozenset[str]) -> Steps[list[str]]:
    """Return the possibly deleted keys, sorted.

    Call this before copying anything. ``intact`` names the members whose data is intact, if any.
    """
    found: set[str] = set()
    for source in guards:
        if floor and source not in intact:
            found |= yield from _scan_node(source, guards, floor, intact)
    return sorted(found)


def _scan_node(source: str, guards: dict[str, Guard], floor: str, intact: frozenset[str]) -> Steps[set[str]]:
    cursor, run_id, failures = "0", "", 0
    found: set[str] = set()
    while failures < ATTEMPTS:
        (page,) = yield [(source, Page(guards[source], cursor))]
        if not isinstance(page, Rows):
            failures += 1
            continue
        if run_id and page.run_id != run_id:  # the node restarted, which invalidates the cursor
            cursor, run_id, failures, found = "0", "", failures + 1, set()
            continue
        doubted = yield from _check_page(page, source, guards, floor, intact)
        if doubted is None:
            failures += 1
            continue
        found |= doubted
        run_id, cursor = page.run_id, page.cursor
        if cursor == "0":
            return found
    raise Stopped(Code.UNREACHABLE, f"{source} could not be read completely; run this again")


def _check_page(
    page: Rows, source: str, guards: dict[str, Guard], floor: str, intact: frozenset[str]
) -> Steps[set[str] | None]:
    """Return the page's keys in doubt, or None if a node did not reply."""
    older = yield from older_on({n: g for n, g in guards.items() if n != source}, page)
    if older is None:
        return None
    keys = sorted({key for tags in older for key, tag in tags.items() if tag <= floor})
    queries = [(n, key) for key in keys for n in guards]
    if not queries:
        return set()
    replies = yield [(n, GuardedRequest(guards[n], key, Query(want_value=False, bare=True))) for n, key in queries]
    tags_by_key: dict[str, dict[str, str]] = {key: {} for key in keys}
    for (node, key), reply in zip(queries, replies, strict=True):
        if not isinstance(reply, Reply):
            return None
        tags_by_key[key][node] = reply.register.tag
    candidates = [
        key
        for key, tags in tags_by_key.items()
        if NO_TAG in tags.values()
        and max(tags.values()) == tags[source] <= floor
        and all(tags[n] == NO_TAG for n in intact if n in tags)
    ]
    found: set[str] = set()
    for key in candidates:  # one at a time: a value may be large
        (reply,) = yield [(source, GuardedRequest(guards[source], key, Query(want_value=True)))]
        if not isinstance(reply, Reply):
            return None
        if not is_tombstone(reply.register.kind) and reply.register.tag != NO_TAG:
            found.add(key)
    return found
