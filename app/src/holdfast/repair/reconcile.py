"""Compares a node's CP data with its peers', and makes it match. Pure: no I/O, no clock; driven like repair/heal.py.

``Comparison.check`` only reports damage, and is safe at any time.

``Comparison.reconcile`` overwrites the target. It requires that the target is out of the quorum, and that the sources
are a quorum of intact nodes whose membership epoch was raised above the target's. The sources then hold every completed
operation (repair/heal.py), so they decide each key's register and promise, its absence, and the floor. What only the
target holds never completed, and now never can. Each key is replaced atomically, so an interrupted run leaves an intact
node intact.

A source that was only accepted may itself be the node with the bad disk. The target then keeps each newer entry that
this source could have lost, unless the entry is provably damaged.

A few pages of keys are in memory at a time. A page costs one round trip, and values cross the network only where
digests differ.
"""

from __future__ import annotations

from collections.abc import Callable, Iterable
from dataclasses import replace
from itertools import chain
from typing import Any

from ..cp.contract import GuardMismatch, NotDone
from ..cp.damage import is_possible, outvoted
from ..nodes.guard import Guard, only_raised
from .plan import Code, Done, Floor, NodeState, Progress, Steps, Stopped, together
from .verify_steps import (
    PAGE_KEYS,
    READ_KEYS,
    Claim,
    Entry,
    FindMissing,
    Found,
    Key,
    ListKeys,
    Overwrite,
    ReadEntries,
    RepairIndex,
    ReportDamage,
    ResetFloor,
    VerifyStep,
)

ATTEMPTS = 3


def damaged_in(entries: dict[str, Entry], epoch: int) -> set[str]:
    """Return the nodes whose entry for one key is impossible, or is contradicted by others with the same tag."""
    damaged = {n for n, e in entries.items() if not (is_possible(e.tag, epoch) and is_possible(e.promise, epoch))}
    damaged |= {n for n, e in entries.items() if bool(e.tag) != bool(e.kind)}
    for tag in {entry.tag for entry in entries.values() if entry.tag}:
        damaged.update(outvoted({n: (e.kind, e.value) for n, e in entries.items() if e.tag == tag}))
    return damaged


def decide(entries: dict[str, Entry], target: str, damaged: set[str], epoch: int, doubted: bool) -> Entry:
    """Return the entry that ``target`` must hold: the highest tag and the highest promise of the other nodes.

    The target's own entry counts too if it may be the last good copy: a source's is damaged, or ``doubted``.
    """
    usable = {n: e for n, e in entries.items() if n != target or ((damaged or doubted) and target not in damaged)}
    promise = max((e.promise for e in usable.values() if is_possible(e.promise, epoch)), default="")
    possible = [n for n, e in usable.items() if is_possible(e.tag, epoch)]
    if possible:
        return usable[max(possible, key=lambda n: (usable[n].tag, n not in damaged))]._replace(promise=promise)
    # Earlier releases spread a damaged tag to all nodes. Keep its value, in the current epoch.
    newest = max(usable.values())
    return newest._replace(tag=f"{epoch:08x}{newest.tag[8:]}", promise=promise)


def doubted_above(sources: Iterable[NodeState]) -> str | None:
    """The tag above which unverified or merely accepted nodes may have lost writes, or None without such nodes."""
    floors = [s.floor if s.unverified and s.accepted_floor is None else s.accepted_floor for s in sources]
    return min((floor for floor in floors if floor is not None), default=None)


def sound_floor(floors: list[str], epoch: int) -> str:
    """Return the highest undamaged floor. Any member's covers all that was collected, as collection needs every node.

    If all are damaged, return one from beyond the epoch, which a node replaces (nodes/lua/_damage.lua).
    """
    return max((floor for floor in floors if is_possible(floor, epoch)), default=f"{epoch + 1:08x}")


def repair_floors(states: dict[str, NodeState], voters: dict[str, Guard]) -> Steps[None]:
    """Replace the voters' damaged floors, each of which stops all writes on its node. Raises Stopped."""
    for node, guard in voters.items():
        if not is_possible(states[node].floor, guard.region_epoch):
            floor = sound_floor([states[n].floor for n in voters], guard.region_epoch)
            (reply,) = yield [(node, Floor(guard, floor))]
            if not isinstance(reply, Done):
                raise Stopped(Code.UNREACHABLE, f"{node}: its damaged floor could not be replaced; run this again")


class Comparison:
    """One pass over the data of ``target``. ``guards`` has the target and its sources. The methods raise Stopped.

    ``lease``, if given, is renewed with every round.
    """

    def __init__(
        self,
        target: str,
        guards: dict[str, Guard],
        states: dict[str, NodeState],
        progress: Progress,
        lease: Claim | None = None,
    ) -> None:
        self._target, self._states, self._progress, self._lease = target, states, progress, lease
        self._sources = [node for node in guards if node != target]
        self._epoch = guards[self._sources[0]].region_epoch
        self._floor = sound_floor([states[n].floor for n in self._sources], self._epoch)
        #: The sources may have lost writes above this tag. None if they are all known to be intact.
        self._doubted_above: str | None = None
        #: Whether the target skips keys that would nearly fill it, and whether it has done so.
        self._keep_room, self._skipped = True, False
        #: Kept current when a source's membership epoch is raised.
        self.guards = dict(guards)
        #: The results so far: how many of the target's keys were overwritten, how many it kept although no source has
        #: their version, and the nodes with damage.
        self.replaced = self.kept = 0
        self.damaged: set[str] = set()

    def check(self) -> Steps[None]:
        """Report the nodes that have a damaged copy of one of the target's keys."""
        yield from self._check_metadata()
        yield from self._scan(self._target, self._differing, overwrite=False)

    def reconcile(self, batch: str, suspect: bool = False) -> Steps[None]:
        """Make the target match the sources, and report any damage.

        ``batch``: a new collection batch ID. ``suspect``: the operator says that the target has the bad disk.
        """
        target, guard, run_id = self._target, self.guards[self._target], self._states[self._target].run_id
        if not suspect:
            self._doubted_above = doubted_above(self._states[source] for source in self._sources)
        yield from self._check_metadata()
        # The floor comes first, so that no delayed store can bring back a collected key behind the scan.
        yield from self.ask({target: ResetFloor(guard, run_id, self._floor, batch)})
        yield from self._pass(self._repair_index(prune=True), self._repair_index(prune=False))
        if self._skipped:  # the first pass has removed all that is obsolete, so the rest should fit now
            self._keep_room, self._skipped, self.kept = False, False, 0
            yield from self._pass()

    def _pass(self, *alongside: Steps[None]) -> Steps[None]:
        # The target's scan comes last. By then it has all the sources' keys, so SCAN cannot skip one.
        yield from together([*(self._scan(n, self._missing, overwrite=True) for n in self._sources), *alongside])
        yield from self._scan(self._target, self._differing, overwrite=True)

    def _repair_index(self, prune: bool) -> Steps[None]:
        target, cursor = self._target, ""
        while cursor != "0":
            request = RepairIndex(self.guards[target], self._states[target].run_id, cursor or "0", prune)
            cursor = (yield from self.ask({target: request}))[target].cursor

    def ask(self, requests: dict[str, VerifyStep]) -> Steps[dict[str, Found]]:
        """Send each node its request, and repeat those that fail."""
        found: dict[str, Found] = {}
        problem = ""
        for _attempt in range(ATTEMPTS):
            sent = [(n, replace(step, guard=self.guards[n])) for n, step in requests.items() if n not in found]
            replies = yield [*sent, *([(self._target, self._lease)] if self._lease else [])]
            for (node, step), reply in zip(sent, replies, strict=False):
                match reply:
                    case Found():
                        found[node] = reply
                    case GuardMismatch(now) if node != self._target and now and only_raised(step.guard, now):
                        self.guards[node] = replace(now, must_be_verified=step.guard.must_be_verified)
                    case NotDone(reason):
                        problem = f"{node}: {reason}"
                    case _:
                        raise Stopped(Code.OVERTAKEN, f"{node}: another process changed its guard; run this again")
            if len(found) == len(requests):
                return found
        raise Stopped(Code.UNREACHABLE, f"the nodes could not be compared ({problem}); run this again")

    def _check_metadata(self) -> Steps[None]:
        floors = {n for n in self.guards if not is_possible(self._states[n].floor, self._epoch)}
        yield from self._report(floors | {n for n, g in self.guards.items() if g.region_epoch > self._epoch})

    def _scan(self, node: str, select: Callable[[list[Key]], Steps[list[Key]]], overwrite: bool) -> Steps[None]:
        """Go through the keys of ``node``, and examine those that ``select`` returns."""
        count = PAGE_KEYS if overwrite else READ_KEYS  # a mere check is in no hurry
        page, scanned = (yield from self._list(node, "0", count)), 0
        selected: list[Key] = []
        while page:
            following, *parts = yield from together(
                [
                    self._list(node, None if page.cursor == "0" else page.cursor, count),
                    *(select(page.items[at : at + READ_KEYS]) for at in range(0, len(page.items), READ_KEYS)),
                ]
            )
            selected += chain(*parts)
            # Collect scattered differences over many pages, because each examination costs two round trips.
            while len(selected) >= (READ_KEYS if following else 1):
                if self._skipped and node != self._target:
                    return  # there is no room for missing keys before the second pass
                selected = yield from self._examine(selected, overwrite)
            page, scanned = following, scanned + len(page.items)
            self._progress("verify", node, scanned, self.replaced)

    def _list(self, node: str, cursor: str | None, count: int) -> Steps[Found | None]:
        if cursor is None:
            return None
        return (yield from self.ask({node: ListKeys(self.guards[node], self._states[node].run_id, cursor, count)}))[
            node
        ]

    def _missing(self, keys: list[Key]) -> Steps[list[Key]]:
        return (yield from self.ask({self._target: FindMissing(self.guards[self._target], keys)}))[self._target].items

    def _differing(self, keys: list[Key]) -> Steps[list[Key]]:
        differing = []
        while keys:
            rows = yield from self._read(keys, digests=True)
            differing += [key for key, row in zip(keys, rows, strict=False) if not row[0] or len(set(row)) > 1]
            keys = keys[len(rows) :]
        return differing

    def _read(self, keys: list[Key], digests: bool) -> Steps[list[tuple[Any, ...]]]:
        """Return a row for each of the first few keys, with one item for each node of ``guards``."""
        found = yield from self.ask({n: ReadEntries(g, keys, digests) for n, g in self.guards.items()})
        return list(zip(*(found[node].items for node in self.guards), strict=False))

    def _examine(self, keys: list[Key], overwrite: bool) -> Steps[list[Key]]:
        """Examine the first few keys, and return the rest."""
        target, changes = self._target, []
        rows = yield from self._read(keys[:READ_KEYS], digests=False)
        for key, row in zip(keys, rows, strict=False):
            entries = dict(zip(self.guards, row, strict=True))
            damaged = damaged_in(entries, self._epoch)
            if overwrite:
                held, newest = entries[target], max(entries[source].tag for source in self._sources)
                collected = not newest and self._missed_collection(held)
                doubted = not collected and self._may_be_lost(held, newest)
                wanted = decide(entries, target, damaged, self._epoch, doubted)
                self.kept += wanted.tag > newest
                changes += [(key, held.tag, wanted)] if held != wanted else []
                # In a tie, blame only the target, which is the suspect.
                damaged = {n for n in damaged if n == target or entries[n][:3] != wanted[:3]}
                damaged |= {target} if collected else set()
            yield from self._report(damaged)
        if changes:
            request = Overwrite(self.guards[target], self._states[target].run_id, changes, self._keep_room)
            skipped = (yield from self.ask({target: request}))[target].items
            self._skipped |= bool(skipped)
            self.replaced += len(changes) - len(skipped)
        return keys[len(rows) :]

    def _may_be_lost(self, held: Entry, newest: str) -> bool:
        """Whether a source may have acknowledged the target's entry and lost it. ``newest``: the sources' highest tag.

        A key that is absent below a source's floor has been collected, because the floor rose after the write.
        """
        return self._doubted_above is not None and held.tag > (newest or self._doubted_above)

    def _missed_collection(self, held: Entry) -> bool:
        """Whether a key that only the target holds was collected. An intact member takes part in every batch."""
        return "" < held.tag <= self._floor and self._states[self._target].floor < self._floor

    def _report(self, damaged: set[str]) -> Steps[None]:
        """Record damage before it is overwritten, so that an interrupted run cannot hide it."""
        if new := sorted(damaged - self.damaged):
            yield from self.ask({node: ReportDamage(self.guards[node]) for node in new})
            self.damaged |= damaged
