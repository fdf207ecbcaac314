"""Why does one key differ between the nodes of a region? Pure: no I/O, no clock.

Judged is what the nodes had at a second look, with what each knew just before it (``Seen``): how far it had applied
the others' writes cannot say too much then. Classes (they are stable, programs read them):

- *lag*: AP; the replicator of a node has not brought the newest version for long.
- *parked*: AP; the newest version is of the future, and the other nodes keep it aside.
- *missed*: a node should have it. CP: a majority has it, so clients see it. AP: replication had passed it.
- *two_contents*: one version with two contents. Must never be.
- *damaged*: what a node has under the key has no version that the service writes. Must never be either.
- *minority*: CP; fewer than a majority show the newest version: a write whose outcome is not known.
- *in_doubt*: only nodes that may be of the past have it, so it may have been deleted and collected. CP: a minority has
  the key, at or below the floor of all others, which have nothing of it. AP: the data of those that have it is from
  before a collection (``Marks.before``).

No difference is: what is younger than ``LAG_MS``, as it may be on its way; and a tombstone or an expired value beside
nothing. Both mean that there is no such key, and collection makes the one of the other (cp/collect.py, ap/collect.py).
"""

from __future__ import annotations

from collections.abc import Mapping
from dataclasses import dataclass

from ..ap.collect import Marks
from ..ap.divergence import LAG_MS
from ..ap.positions import Position, staleness
from ..kinds import is_gone
from ..nodes.guard import FENCED, MEMBER, PROMOTED
from ..nodes.status import Status, Statuses, majority
from ..versions import Tag, Version

CP, AP = "cp", "ap"
LAG, PARKED, MISSED, TWO_CONTENTS = "lag", "parked", "missed", "two_contents"
MINORITY, IN_DOUBT, DAMAGED = "minority", "in_doubt", "damaged"
#: The worst first.
CLASSES = (DAMAGED, TWO_CONTENTS, IN_DOUBT, MINORITY, MISSED, LAG, PARKED)
#: A node that misses so many keys lost more than single writes: `holdfast repair` takes its vote and heals all of it.
MUCH = 10_000


@dataclass(frozen=True, slots=True)
class Copy:
    """What a node has of a key, without the value. ``content``: orders two contents under one version.

    ``replaced``: AP versions that lose to it whatever their size.
    """

    version: str = ""
    content: str = ""
    kind: str = ""
    replaced: str = ""

    def written_ms(self, face: str) -> int:
        """By the clock of who wrote it. A CP tag may be ahead of it. Raises ValueError if that is no version."""
        return Tag.parse(self.version).counter if face == CP else Version.parse(self.version).milliseconds


@dataclass(frozen=True, slots=True)
class Seen:
    """What a node knew. ``floor``: of CP collection, '' for none."""

    now_ms: int
    positions: Mapping[str, Position]
    marks: Marks
    floor: str


@dataclass(frozen=True, slots=True)
class Differs:
    """``holders`` have the newest version, ``behind`` do not. ``about``: the nodes that the cure is for."""

    why: str
    holders: tuple[str, ...]
    behind: tuple[str, ...]
    about: tuple[str, ...]


@dataclass(frozen=True, slots=True)
class Found:
    """``key``: with the face's prefix, as on the nodes. ``held``: what each node has that was read."""

    key: bytes
    held: Mapping[str, Copy]
    differs: Differs | None

    @property
    def face(self) -> str:
        return self.key[:2].decode()

    @property
    def name(self) -> str:
        return self.key[3:].decode("utf-8", "backslashreplace")


def can_heal(found: Found, much: frozenset[str]) -> bool:
    """``much``: the nodes that lost so much that they are repaired as a whole."""
    if found.differs is None or found.differs.why in (PARKED, IN_DOUBT, DAMAGED):
        return False
    if found.face == CP and found.differs.why == TWO_CONTENTS:
        return False
    return not set(found.differs.behind) <= much


def judge(
    face: str, held: Mapping[str, Copy], seen: Mapping[str, Seen], names: tuple[str, ...], drift_ms: int
) -> Differs | None:
    """``held``: what each node that was read has, also if nothing. ``names``: all of the region. None: alike."""
    there = {n: copy for n, copy in held.items() if copy.version}
    if not there:
        return None
    damaged = tuple(n for n, copy in there.items() if _is_damaged(face, copy))
    if damaged:
        return Differs(DAMAGED, tuple(n for n in held if n not in damaged), damaged, damaged)
    gone = {version for copy in there.values() for version in copy.replaced.split()}
    kept = [copy for copy in there.values() if copy.version not in gone] or list(there.values())
    newest = max(kept, key=lambda copy: (_order(face, copy.version), copy.content))
    same = [n for n, copy in there.items() if copy.version == newest.version]
    holders = tuple(n for n in same if there[n].content == newest.content)
    holders = tuple(sorted(holders, key=lambda n: is_old(n, seen)))  # who is merged from comes first
    behind = tuple(n for n in held if n not in holders)
    absent = is_gone(newest.kind, min(s.now_ms for s in seen.values()))
    if not behind or (absent and not any(n in there for n in behind)):
        return None
    if len(same) > len(holders):
        return Differs(TWO_CONTENTS, holders, behind, tuple(same))
    now = max(s.now_ms for s in seen.values())
    young = now - LAG_MS < newest.written_ms(face) <= now + drift_ms
    if face == CP:
        return None if young else _cp(newest, there, holders, behind, seen, names)
    return _ap(newest, holders, behind, seen, names, drift_ms, young)


def _cp(
    newest: Copy,
    there: Mapping[str, Copy],
    holders: tuple[str, ...],
    behind: tuple[str, ...],
    seen: Mapping[str, Seen],
    names: tuple[str, ...],
) -> Differs:
    if len(holders) >= majority(len(names)):
        return Differs(MISSED, holders, behind, behind)
    # Whoever took part in a collection has its floor. One that is below the tag shows that there was none.
    if all(n not in there and newest.version <= seen[n].floor for n in behind):
        return Differs(IN_DOUBT, holders, behind, holders)
    return Differs(MINORITY, holders, behind, holders)


def _ap(
    newest: Copy,
    holders: tuple[str, ...],
    behind: tuple[str, ...],
    seen: Mapping[str, Seen],
    names: tuple[str, ...],
    drift_ms: int,
    young: bool,
) -> Differs | None:
    version = Version.parse(newest.version)
    if any(version.milliseconds > seen[n].now_ms + drift_ms for n in behind):
        return Differs(PARKED, holders, behind, (version.origin,))
    late, lost = [], []
    for node in behind:
        lags = staleness(node, names, seen[node].positions, seen[node].now_ms)
        lag = lags.get(version.origin, 0)  # its own entries, and those of nodes of the past, are in no outbox
        if lag is None and young:
            continue
        if lag is None or lag > LAG_MS:
            late.append(node)
        elif not young:
            lost.append(node)
    if not late and not lost:
        return None
    if all(is_old(n, seen) for n in holders):
        return Differs(IN_DOUBT, holders, behind, holders)
    return Differs(LAG, holders, behind, tuple(late)) if late else Differs(MISSED, holders, behind, tuple(lost))


def is_old(node: str, seen: Mapping[str, Seen]) -> bool:
    """Its AP data is from before a collection that another node took part in."""
    return any(seen[node].marks.before(other.marks) for other in seen.values())


def _is_damaged(face: str, copy: Copy) -> bool:
    try:
        copy.written_ms(face)
    except ValueError:
        return True
    return False


def _order(face: str, version: str) -> tuple[object, ...]:
    return (version,) if face == CP else Version.parse(version).order()


def readable(statuses: Statuses, region: str) -> tuple[tuple[str, ...], dict[str, str]]:
    """The nodes whose data counts now; and why that of the others does not, with the cure."""
    held = {n: g for n, s in statuses.items() if (g := s.original(region, n)) is not None and g.state == MEMBER}
    top = max(((g.region_epoch, g.membership_epoch) for g in held.values()), default=(0, 0))
    unread = {}
    for name, status in statuses.items():
        if name not in held or status.reason:
            unread[name] = _why_unread(name, status, region)
        elif (held[name].region_epoch, held[name].membership_epoch) != top:
            unread[name] = f"it is excluded from the quorum. Next: holdfast repair {name}"
    return tuple(n for n in statuses if n not in unread), unread


def _why_unread(name: str, status: Status, region: str) -> str:
    guard = status.guard
    if not status.reachable:
        return f"it is unreachable ({status.reason}). Next: holdfast health"
    if status.role == "replica":
        return "it is a replica of the other region. Run this command in the active region"
    if status.reason:
        return f"{status.reason}. Next: holdfast health"
    if guard is None:
        return f"it has no guard, so its data was lost. Next: holdfast repair {name}"
    if (guard.region, guard.node) != (region, name):
        return f"its guard belongs to {guard.node} in region {guard.region}. Next: correct NODES"
    if guard.state == FENCED:
        return "it is fenced, so this region is not active. Next: holdfast region status"
    if guard.state == PROMOTED:
        return "its region was promoted and has not settled yet. Try again in a minute"
    return f"it is not voting. Next: holdfast repair {name}"
