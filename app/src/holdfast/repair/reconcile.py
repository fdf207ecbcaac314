"""Compares a node's CP data with its peers', and makes it match. Pure: no I/O, no clock; driven like repair/heal.py.

``Comparison.check`` only reports damage, and is safe at any time.

``Comparison.reconcile`` overwrites the target. It requires that the target is out of the quorum, and that the sources
are a quorum of intact nodes whose membership epoch was raised above the target's. The sources then hold every completed
operation (repair/heal.py), so they decide each key's register and promise, its absence, and the floor. What only the
target holds never completed, and now never can. Each key is replaced atomically, so an interrupted run leaves an intact
node intact.

Only one page of keys is in memory, and values cross the network only where digests differ.
"""

from __future__ import annotations

from collections.abc import Callable
from dataclasses import replace
from typing import Any

from ..cp.contract import GuardMismatch, NotDone
from ..cp.damage import is_possible, outvoted
from ..nodes.guard import Guard
from .heal import Healed, only_raised
from .plan import Code, Done, Floor, NodeState, Progress, Steps, Stopped, inspect_nodes, majority, valid
from .verify_steps import (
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


def decide(entries: dict[str, Entry], target: str, damaged: set[str], epoch: int) -> Entry:
    """Return the entry that ``target`` must hold: the highest tag and the highest promise of the other nodes."""
    # If a source is damaged too, the target may have the last good copy.
    usable = {n: e for n, e in entries.items() if n != target or (damaged and target not in damaged)}
    promise = max((e.promise for e in usable.values() if is_possible(e.promise, epoch)), default="")
    possible = [n for n, e in usable.items() if is_possible(e.tag, epoch)]
    if possible:
        return usable[max(possible, key=lambda n: (usable[n].tag, n not in damaged))]._replace(promise=promise)
    # Earlier releases spread a damaged tag to all nodes. Keep its value, in the current epoch.
    newest = max(usable.values())
    return newest._replace(tag=f"{epoch:08x}{newest.tag[8:]}", promise=promise)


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


def reconcile_healed(
    healed: Healed, names: tuple[str, ...], suspects: frozenset[str], progress: Progress
) -> Steps[None]:
    """Remove any damage from a node under repair. ``heal`` leaves it there, because it copies only higher tags."""
    guard = healed.guard
    states = yield from inspect_nodes(names)
    voters = valid(states, names, guard.region, suspects | {guard.node})
    sources = {n: g for n, g in voters.items() if g.membership_epoch >= healed.epoch}
    if len(sources) < majority(names) or guard.node not in states:
        raise Stopped(Code.UNREACHABLE, f"{guard.node}: a node failed during its repair; run this again")
    yield from Comparison(guard.node, {guard.node: guard, **sources}, states, progress).reconcile(guard.incarnation)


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
        #: Kept current when a source's membership epoch is raised.
        self.guards = dict(guards)
        #: The results so far: how many of the target's keys were overwritten, and the nodes with damage.
        self.replaced = 0
        self.damaged: set[str] = set()

    def check(self) -> Steps[None]:
        """Report the nodes that have a damaged copy of one of the target's keys."""
        yield from self._check_metadata()
        yield from self._scan(self._target, self._differing, overwrite=False)

    def reconcile(self, batch: str) -> Steps[None]:
        """Make the target match the sources, and report any damage. ``batch``: a new collection batch ID."""
        target, guard, run_id = self._target, self.guards[self._target], self._states[self._target].run_id
        yield from self._check_metadata()
        # The floor comes first, so that no delayed store can bring back a collected key behind the scan.
        yield from self.ask({target: ResetFloor(guard, run_id, self._floor, batch)})
        # The target's scan comes last. By then it has all the sources' keys, so SCAN cannot skip one.
        for source in self._sources:
            yield from self._scan(source, self._missing, overwrite=True)
        yield from self._scan(target, self._differing, overwrite=True)
        cursor = ""
        while cursor != "0":
            cursor = (yield from self.ask({target: RepairIndex(guard, run_id, cursor or "0")}))[target].cursor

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
                        self.guards[node] = replace(step.guard, membership_epoch=now.membership_epoch)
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
        cursor, scanned = "", 0
        while cursor != "0":
            request = ListKeys(self.guards[node], self._states[node].run_id, cursor or "0")
            page = (yield from self.ask({node: request}))[node]
            keys = (yield from select(page.items)) if page.items else []
            while keys:
                keys = yield from self._examine(keys, overwrite)
            cursor, scanned = page.cursor, scanned + len(page.items)
            self._progress("verify", node, scanned, self.replaced)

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
        rows = yield from self._read(keys, digests=False)
        for key, row in zip(keys, rows, strict=False):
            entries = dict(zip(self.guards, row, strict=True))
            damaged = damaged_in(entries, self._epoch)
            if overwrite:
                held, wanted = entries[target], decide(entries, target, damaged, self._epoch)
                changes += [(key, held.tag, wanted)] if held != wanted else []
                # In a tie, blame only the target, which is the suspect.
                damaged = {n for n in damaged if n == target or entries[n][:3] != wanted[:3]}
                damaged |= {target} if self._missed_collection(held, wanted) else set()
            yield from self._report(damaged)
        if changes:
            yield from self.ask({target: Overwrite(self.guards[target], self._states[target].run_id, changes)})
            self.replaced += len(changes)
        return keys[len(rows) :]

    def _missed_collection(self, held: Entry, wanted: Entry) -> bool:
        """Whether the target holds a key that the others have collected. An intact member takes part in every batch."""
        return not wanted.tag and "" < held.tag <= self._floor and self._states[self._target].floor < self._floor

    def _report(self, damaged: set[str]) -> Steps[None]:
        """Record damage before it is overwritten, so that an interrupted run cannot hide it."""
        if new := sorted(damaged - self.damaged):
            yield from self.ask({node: ReportDamage(self.guards[node]) for node in new})
            self.damaged |= damaged
