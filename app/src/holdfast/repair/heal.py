"""The algorithm of `holdfast repair`: restores a node's CP data so that it can vote again. Pure: no I/O, no clock.

Each procedure is a generator that yields a round of (node, request) pairs and is sent the replies in the same order.
The same code runs on real sockets (repair/driver.py) and in the tests' simulator.

There are N nodes, and M = N // 2 + 1. The target X has lost data. A *valid* node is a member whose data is intact.

1. X becomes *recovering* with a fresh incarnation.
2. Then M other valid nodes are raised to a membership epoch above any that they had. They record it as X's join
   epoch, which excludes any earlier server of X for good (nodes/joins.py).
3. Every key of M other nodes is read under the raised epoch, and stored on X if it is newer. If X has data, it is
   made to match them instead (repair/reconcile.py), which also removes damage, and frees memory before it needs more.
4. X becomes a *member* at the others' current epoch, provided that it still has the guard from step 1.

Invariant: a voting node holds a tag >= t for every operation with tag t that it helped to complete. Majorities
intersect, so every majority of voters finds t. Step 4 preserves this for an operation completed by a majority Q:

- X is not in Q: there is nothing to prove. This covers every operation completed between steps 1 and 4, because a
  recovering node's reply never counts. Such an operation has M acknowledgements from other nodes, and a later majority
  that contains X has M - 1 others. Since M + (M - 1) > N - 1, the two intersect outside X. So a write during the repair
  survives whether or not X received it. (X is sent current stores so that it rejoins up to date, but safety does not
  depend on them. Because X keeps them, a write that only X may have accepted returns *unknown*, not *no quorum*.)
- X is in Q, and acknowledged before step 1 under epoch c. Then M - 1 others were already members at c. Step 2 reads the
  epochs after step 1, and its M nodes intersect those, so the new epoch is above c. If k nodes in Q (including X) have
  lost data, Q has M - k of the N - k valid nodes. Since M + (M - k) > N - k, some source Y is in Q. Y acknowledged
  under c and checks its guard atomically, so it did so before it was raised, and thus before step 3 read it. So X gets
  the write. Without the raise, Y's store could arrive after Y was read, and complete a majority together with an
  acknowledgement that X has forgotten.
- SCAN returns every key that exists throughout the scan. Only tombstones are ever removed (cp/collect.py), and no new
  collection completes while X is not a member. A cursor is valid only in one Redis process, so the pass starts over if
  the source restarts (its run ID changes).
- Step 3 works on several pages at once. Their order does not matter, because a store keeps the larger tag, and a pass
  ends only when every store has been acknowledged.
- The same argument applies to a promise that X gave to a ballot (cp/ballot.py). So step 3 also copies promises,
  including those below the tag and those of keys without a register.

Deleted keys stay deleted after their tombstones are garbage-collected. Each node has a *floor*: if it lacks a key, it
refuses stores of that key with tags at or below the floor (cp/collect.py). A collection raises the floor on all nodes
before it removes anything, and on the nodes of step 2 it did so under their old epoch. So their highest floor, read
after step 2, covers everything collected. X adopts that floor (``_sync_floor``), after which no delayed store can
resurrect such a key. A key that X holds at or below the floor (from an old disk or an earlier store) is removed if none
of M sources has it: it was either collected or, like anything that only X has, never completed.

The repair must still copy the sources' keys below the floor. A store bypasses the floor if ``Store.vouched`` equals the
node's collection batch ID. Step 1 sets that ID to X's fresh incarnation, so only this repair can bypass the floor.

A killed repair leaves X recovering. All steps are idempotent, so the next run starts over. A kill in step 2 leaves some
valid nodes one epoch behind, and the next run raises those first. If two repairs of one node overlap, the later one
changes the incarnation, and X rejects the earlier one from then on.

Without a majority of valid nodes, the only option is the highest tag across all nodes (``heal_all``), which may lose
acknowledged writes. This counts as a restore of the region: the region epoch rises, so new tags are above all lost
ones. An absent node stays at the lower region epoch, and must be wiped instead of merged.
"""

from __future__ import annotations

from dataclasses import dataclass, replace

from ..cp.contract import GuardedRequest, GuardMismatch, Query, Reply
from ..nodes import joins
from ..nodes.guard import MEMBER, RECOVERING, Guard, only_raised, recorded_by
from ..versions import NO_TAG
from .plan import (
    Code,
    Compare,
    Done,
    DropKeys,
    Fetch,
    Fetched,
    Floor,
    Merge,
    Older,
    Page,
    Progress,
    Promise,
    Round,
    Rows,
    StepReply,
    Steps,
    Stopped,
    SwapGuard,
    check_target,
    inspect_nodes,
    majority,
    older_on,
    valid,
)
from .reconcile import Comparison

#: ``copy_all`` requests its next page only while fewer requests than this are waiting, which bounds its memory use.
WINDOW = 4
#: The number of attempts for a step when nodes change or fail to reply.
ATTEMPTS = 5

CopyStep = Page | Compare | Fetch | Merge | Promise


@dataclass(frozen=True, slots=True)
class Healed:
    """A repaired node that is not yet readmitted: its *recovering* guard, and the sources' raised membership epoch."""

    guard: Guard
    epoch: int


def heal(
    target: str,
    names: tuple[str, ...],
    region: str,
    fresh: str,
    progress: Progress,
    raise_epoch: bool = True,
    suspects: frozenset[str] = frozenset(),
    take_floor: bool = True,
    overwrite: bool = False,
) -> Steps[Healed]:
    """Mark ``target`` as *recovering*, raise the other nodes' epoch, and copy their keys to it (steps 1 to 3).

    ``fresh``: a new incarnation. ``suspects``: members whose data must not be trusted. ``overwrite``: the target has
    data. The tests turn off ``raise_epoch`` and ``take_floor`` as negative controls.
    """
    without = suspects | {target}
    states = yield from inspect_nodes(names)
    before = check_target(target, states, region)
    voters = valid(states, names, region, without)
    if len(voters) < majority(names):
        raise Stopped(
            Code.NO_MAJORITY,
            f"too few other nodes can vote ({', '.join(voters) or 'none'}); a quorum needs {majority(names)}",
        )
    guard = _recovering(target, region, voters, fresh)
    # Copy ``history``, or repairing every node in turn would erase the record of a region restore.
    yield from move(target, before.guard, guard, max(states[n].history for n in voters))
    epoch = 0
    if raise_epoch:
        epoch = yield from raise_epoch_of_majority(names, region, without, joining=target)
    if overwrite:
        yield from _overwrite(guard, names, suspects, epoch, progress)
        return Healed(guard, epoch)
    if take_floor:
        yield from _sync_floor(target, guard, names, region, without, epoch)
    guard = yield from _copy_from_majority(target, guard, names, region, without, epoch, progress)
    return Healed(guard, epoch)


def fill(
    target: str,
    before: Guard | None,
    names: tuple[str, ...],
    claimed: dict[str, Guard],
    fresh: str,
    history: int,
    progress: Progress,
) -> Steps[Guard]:
    """Copy all keys to a joining node (steps 1 and 3). ``claimed``: the members' guards, at an already raised epoch."""
    sample = next(iter(claimed.values()))
    guard = _recovering(target, sample.region, claimed, fresh)
    yield from move(target, before, guard, history)
    yield from _sync_floor(target, guard, names, sample.region, frozenset(), sample.membership_epoch)
    return (
        yield from _copy_from_majority(
            target, guard, names, sample.region, frozenset(), sample.membership_epoch, progress
        )
    )


def move(target: str, expected: Guard | None, new: Guard, history: int = 0) -> Steps[None]:
    """Compare-and-swap one guard. If a reply is lost, the retry detects that the change was applied."""
    for _attempt in range(ATTEMPTS):
        (reply,) = yield [(target, SwapGuard(expected, new, history))]
        if isinstance(reply, Done) or (isinstance(reply, GuardMismatch) and reply.guard == new):
            return
        if isinstance(reply, GuardMismatch):
            raise Stopped(Code.OVERTAKEN, f"{target}: another process changed its guard; run this again")
    raise Stopped(Code.UNREACHABLE, f"{target}: unreachable")


def finish_raise(voters: dict[str, Guard]) -> Round:
    """The requests that complete an interrupted raise of the membership epoch, if there was one.

    They must succeed before another raise starts, because a node that is two epochs behind is no longer valid.
    """
    return _raise_to(max(g.membership_epoch for g in voters.values()), voters)


def _raise_to(epoch: int, voters: dict[str, Guard], joining: str = "") -> Round:
    joined = joins.merged(voters.values(), *([(joining, epoch)] if joining else []))
    behind = {n: g for n, g in voters.items() if g.membership_epoch < epoch}
    return [(n, SwapGuard(g, replace(g, membership_epoch=epoch, joined=joined))) for n, g in behind.items()]


def raise_epoch_of_majority(
    names: tuple[str, ...], region: str, without: frozenset[str], joining: str = ""
) -> Steps[int]:
    """Step 2: raise the membership epoch on a majority of ``names``, and return the new epoch.

    Only valid nodes that are not in ``without`` count. They record the epoch for the node ``joining``. A lost reply
    counts as a failure, because the repair of another server of that name may have made the same change.
    """
    for _attempt in range(ATTEMPTS):
        states = yield from inspect_nodes(names)
        voters = valid(states, names, region, without)
        if len(voters) < majority(names):
            continue
        if swaps := finish_raise(voters):
            yield swaps
            continue
        goal = max(g.membership_epoch for g in voters.values()) + 1
        # Raise all in one round, because requests that see two different epochs must be retried.
        replies = yield _raise_to(goal, voters, joining)
        if sum(isinstance(reply, Done) for reply in replies) >= majority(names):
            return goal
    raise Stopped(Code.NO_MAJORITY, "the membership epoch could not be raised on a quorum; run this again")


def _overwrite(
    guard: Guard, names: tuple[str, ...], suspects: frozenset[str], epoch: int, progress: Progress
) -> Steps[None]:
    """Step 3 for a target that has data."""
    target, states = guard.node, (yield from inspect_nodes(names))
    voters = valid(states, names, guard.region, suspects | {target})
    sources = {n: g for n, g in voters.items() if g.membership_epoch >= epoch}
    if len(sources) < majority(names) or target not in states:
        raise Stopped(Code.UNREACHABLE, f"{target}: a node failed during its repair; run this again")

    def report(_phase: str, source: str, scanned: int, copied: int) -> None:
        progress("heal", source, scanned, copied)

    comparison = Comparison(target, {target: guard, **sources}, states, report)
    yield from comparison.reconcile(guard.incarnation, suspect=target in suspects)


def _sync_floor(
    target: str, guard: Guard, names: tuple[str, ...], region: str, without: frozenset[str], epoch: int
) -> Steps[None]:
    """Give the target the sources' garbage collection floor, and drop keys up to that floor that no source has."""
    for _attempt in range(ATTEMPTS):
        states = yield from inspect_nodes(names)
        sources = {n: g for n, g in valid(states, names, region, without).items() if g.membership_epoch >= epoch}
        if len(sources) < majority(names):
            continue
        floor = max(states[n].floor for n in sources)
        replies = yield [(target, Floor(guard, floor))]
        _check_guard_unchanged(target, replies)
        if isinstance(replies[0], Done) and (not floor or (yield from _sweep(target, guard, floor, sources))):
            return
    raise Stopped(Code.NO_MAJORITY, f"{target}: needs the tombstone floor of {majority(names)} others; run this again")


def _sweep(target: str, guard: Guard, floor: str, sources: dict[str, Guard]) -> Steps[bool]:
    cursor, run_id = "0", ""
    while True:
        replies = yield [(target, Page(guard, cursor))]
        _check_guard_unchanged(target, replies)
        page = replies[0]
        if not isinstance(page, Rows) or (run_id and page.run_id != run_id):
            return False
        older = yield from older_on(sources, page)
        if older is None:
            return False
        # Only keys that are older or missing on every source can be obsolete. Query those to see which are missing.
        old = [(key, tag) for key, tag in older[0].items() if tag <= floor and all(key in tags for tags in older)]
        queries = [(n, key) for key, _ in old for n in sources]
        if queries:
            replies = yield [
                (n, GuardedRequest(sources[n], key, Query(want_value=False, bare=True))) for n, key in queries
            ]
            if not all(isinstance(t, Reply) for t in replies):
                return False
        present = {
            k for (_, k), t in zip(queries, replies, strict=False) if isinstance(t, Reply) and t.register.tag != NO_TAG
        }
        obsolete = tuple((key, tag) for key, tag in old if key not in present)
        if obsolete:
            replies = yield [(target, DropKeys(guard, obsolete))]
            _check_guard_unchanged(target, replies)
            if not isinstance(replies[0], Done):
                return False
        cursor, run_id = page.cursor, page.run_id
        if cursor == "0":
            return True


def _copy_from_majority(
    target: str,
    guard: Guard,
    names: tuple[str, ...],
    region: str,
    without: frozenset[str],
    epoch: int,
    progress: Progress,
) -> Steps[Guard]:
    completed: list[str] = []
    for attempt in range(ATTEMPTS):
        states = yield from inspect_nodes(names)
        voters = valid(states, names, region, without)
        for source, source_guard in voters.items():
            if source not in completed and source_guard.membership_epoch >= epoch:
                done = yield from copy_all(target, guard, source, source_guard, progress)
                if done:
                    completed.append(source)
            if len(completed) >= majority(names):
                return guard
        progress(f"waiting for sources, attempt {attempt + 1}", "", 0, 0)
    raise Stopped(
        Code.NO_MAJORITY,
        f"too few nodes could be read completely ({', '.join(completed) or 'no node'}); a quorum needs "
        f"{majority(names)}; run this again",
    )


def copy_all(target: str, guard: Guard, source: str, source_guard: Guard, progress: Progress) -> Steps[bool]:
    """Copy every key that is newer on ``source`` to ``target``. Return False if the pass could not be completed.

    A page goes through Page (source), Compare (target), Fetch (source) and Merge (target). A round takes each page in
    progress one step further, so both nodes work at once and a page costs one round trip. A failed step is retried.
    """
    waiting: list[CopyStep] = []
    cursor: str | None = "0"
    run_id, scanned, copied, failures, restarts = "", 0, 0, 0, 0
    while waiting or cursor is not None:
        if cursor is not None and len(waiting) < WINDOW:
            waiting.append(Page(source_guard, cursor))
        steps, waiting, failed = waiting, [], False
        sent = [(source, replace(s, guard=source_guard)) if isinstance(s, Page | Fetch) else (target, s) for s in steps]
        replies = yield [*sent]
        for (node, step), reply in zip(sent, replies, strict=True):
            match step, reply:
                case Page(), Rows() if run_id not in ("", reply.run_id):  # the source restarted, so rescan
                    cursor, run_id, restarts = "0", "", restarts + 1
                case Page(), Rows():
                    cursor, run_id = None if reply.cursor == "0" else reply.cursor, reply.run_id
                    scanned += reply.count
                    waiting += [Compare(guard, reply.page)] if reply.count else []
                    waiting += [Promise(guard, reply.promises)] if reply.promises else []
                case Compare(), Older():
                    waiting += [Fetch(source_guard, tuple(reply.tags))] if reply.tags else []
                case Fetch(_, keys), Fetched(count, registers):
                    copied += count
                    waiting += [Merge(guard, registers), *([Fetch(source_guard, keys[count:])] if keys[count:] else [])]
                case Merge() | Promise(), Done():
                    pass
                case _, GuardMismatch(now) if node == source and now is not None and only_raised(step.guard, now):
                    source_guard = max(source_guard, now, key=lambda g: g.membership_epoch)
                    waiting += [] if isinstance(step, Page) else [step]
                case _, GuardMismatch() if node == source:
                    return False
                case _:
                    _check_guard_unchanged(target, [reply])
                    waiting += [] if isinstance(step, Page) else [step]
                    failed = True
        failures = failures + 1 if failed else 0
        if max(failures, restarts) >= ATTEMPTS:
            return False
        progress("heal", source, scanned, copied)
    return True


def readmit(target: str, healed: Healed, names: tuple[str, ...], region: str) -> Steps[Guard]:
    """Step 4: make the target a *member* and return its guard.

    If the other nodes' epoch is raised meanwhile, raise the target's to match.
    """
    current = healed.guard
    for _attempt in range(ATTEMPTS):
        states = yield from inspect_nodes(names)
        voters = valid(states, names, region, frozenset({target}))
        if len(voters) < majority(names):
            continue
        epoch = max(g.membership_epoch for g in voters.values())
        joined = joins.merged(voters.values(), (target, healed.epoch))
        if dict(joined)[target] > healed.epoch:
            raise Stopped(Code.OVERTAKEN, f"{target}: another repair of it has started, possibly at another address")
        member = replace(current, state=MEMBER, membership_epoch=max(epoch, healed.epoch), joined=joined)
        if current == member:
            return member
        yield from move(target, current, member)
        current = member
    if current.state == MEMBER:
        return current
    raise Stopped(Code.NO_MAJORITY, f"{target} is repaired, but the other nodes have no quorum now; run this again")


def _recovering(target: str, region: str, voters: dict[str, Guard], fresh: str) -> Guard:
    sample = max(voters.values(), key=lambda g: g.membership_epoch)
    return Guard(
        RECOVERING, region, target, sample.region_epoch, sample.membership_epoch, fresh, recorded_by(voters.values())
    )


def _check_guard_unchanged(target: str, replies: list[StepReply]) -> None:
    if any(isinstance(t, GuardMismatch) for t in replies):
        raise Stopped(
            Code.OVERTAKEN,
            f"{target}: its guard changed during the repair (wiped again, or another repair ran); run this again",
        )
