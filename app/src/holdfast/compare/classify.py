"""Classifies why a key differs between the nodes of a region. Pure: no I/O, no clock.

The input is a second read of the key, plus each node's ``NodeState`` from just before that read. In that order, the
replication positions cannot overstate what the node had applied. Programs parse the class names, so they are stable:

- *lag* (AP): a node's replicator is overdue in delivering the newest version.
- *parked* (AP): the newest version is future-dated, so the other nodes have not applied it.
- *missed*: a node lacks a version that it should have. CP: a majority has it, so clients see it. AP: the node's
  replication position is already past it.
- *two_contents*: one version has two different values. This violates an invariant.
- *damaged*: the stored version is malformed. This also violates an invariant.
- *minority* (CP): fewer than a majority have the newest version, so the outcome of that write is unknown.
- *in_doubt*: only possibly stale nodes have the key, so it may have been deleted and garbage-collected. CP: a minority
  has it, with a tag at or below the floor of all other nodes, which lack the key. AP: the holders' data predates a
  collection (``Marks.before``).

A version younger than ``LAG_MS`` is not a difference, because it may still be in flight. A tombstone or expired value
equals an absent key, because garbage collection turns the former into the latter (cp/collect.py, ap/collect.py).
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
#: Most severe first.
CLASSES = (DAMAGED, TWO_CONTENTS, IN_DOUBT, MINORITY, MISSED, LAG, PARKED)
#: A node that lacks this many keys lost more than isolated writes, and needs `holdfast repair`.
FULL_REPAIR_KEYS = 10_000


@dataclass(frozen=True, slots=True)
class Entry:
    """The metadata of one key on one node.

    ``content``: a digest of the value, which breaks ties between equal versions.
    ``replaced``: the AP versions that this one supersedes even if they are higher.
    """

    version: str = ""
    content: str = ""
    kind: str = ""
    replaced: str = ""

    def written_ms(self, mode: str) -> int:
        """Return the write time by the writer's clock, although a CP tag may be ahead of that clock.

        Raises ValueError if the version is malformed.
        """
        return Tag.parse(self.version).counter if mode == CP else Version.parse(self.version).milliseconds


@dataclass(frozen=True, slots=True)
class NodeState:
    """A node's clock, replication and collection state. ``floor`` is the CP collection floor, '' if there is none."""

    now_ms: int
    positions: Mapping[str, Position]
    marks: Marks
    floor: str


@dataclass(frozen=True, slots=True)
class Difference:
    """How a key differs. ``holders`` have the newest version, ``behind`` lack it, and ``affected`` need the fix."""

    cause: str
    holders: tuple[str, ...]
    behind: tuple[str, ...]
    affected: tuple[str, ...]


@dataclass(frozen=True, slots=True)
class KeyResult:
    """The comparison of one key. ``key`` includes the mode prefix. ``entries`` covers every node that was read."""

    key: bytes
    entries: Mapping[str, Entry]
    difference: Difference | None

    @property
    def mode(self) -> str:
        return self.key[:2].decode()

    @property
    def name(self) -> str:
        return self.key[3:].decode("utf-8", "backslashreplace")


def can_heal(result: KeyResult, need_repair: frozenset[str]) -> bool:
    """Whether --heal applies to this key. It skips the nodes in ``need_repair``, which need a full repair."""
    if result.difference is None or result.difference.cause in (PARKED, IN_DOUBT, DAMAGED):
        return False
    if result.mode == CP and result.difference.cause == TWO_CONTENTS:
        return False
    return not set(result.difference.behind) <= need_repair


def classify(
    mode: str, entries: Mapping[str, Entry], states: Mapping[str, NodeState], names: tuple[str, ...], drift_ms: int
) -> Difference | None:
    """Classify one key, or return None if the nodes agree.

    ``entries`` covers every node that was read, even those without the key. ``names`` lists all nodes of the region.
    """
    present = {n: entry for n, entry in entries.items() if entry.version}
    if not present:
        return None
    damaged = tuple(n for n, entry in present.items() if _is_damaged(mode, entry))
    if damaged:
        return Difference(DAMAGED, tuple(n for n in entries if n not in damaged), damaged, damaged)
    superseded = {version for entry in present.values() for version in entry.replaced.split()}
    candidates = [entry for entry in present.values() if entry.version not in superseded] or list(present.values())
    newest = max(candidates, key=lambda entry: (_order(mode, entry.version), entry.content))
    same = [n for n, entry in present.items() if entry.version == newest.version]
    holders = tuple(n for n in same if present[n].content == newest.content)
    holders = tuple(sorted(holders, key=lambda n: is_stale(n, states)))  # the first holder is the merge source
    behind = tuple(n for n in entries if n not in holders)
    absent = is_gone(newest.kind, min(s.now_ms for s in states.values()))
    if not behind or (absent and not any(n in present for n in behind)):
        return None
    if len(same) > len(holders):
        return Difference(TWO_CONTENTS, holders, behind, tuple(same))
    now = max(s.now_ms for s in states.values())
    recent = now - LAG_MS < newest.written_ms(mode) <= now + drift_ms
    if mode == CP:
        return None if recent else _classify_cp(newest, present, holders, behind, states, names)
    return _classify_ap(newest, holders, behind, states, names, drift_ms, recent)


def _classify_cp(
    newest: Entry,
    present: Mapping[str, Entry],
    holders: tuple[str, ...],
    behind: tuple[str, ...],
    states: Mapping[str, NodeState],
    names: tuple[str, ...],
) -> Difference:
    if len(holders) >= majority(len(names)):
        return Difference(MISSED, holders, behind, behind)
    # Garbage collection raises the floor on every node that takes part. So if a node's floor is below the tag, the key
    # was not collected there.
    if all(n not in present and newest.version <= states[n].floor for n in behind):
        return Difference(IN_DOUBT, holders, behind, holders)
    return Difference(MINORITY, holders, behind, holders)


def _classify_ap(
    newest: Entry,
    holders: tuple[str, ...],
    behind: tuple[str, ...],
    states: Mapping[str, NodeState],
    names: tuple[str, ...],
    drift_ms: int,
    recent: bool,
) -> Difference | None:
    version = Version.parse(newest.version)
    if any(version.milliseconds > states[n].now_ms + drift_ms for n in behind):
        return Difference(PARKED, holders, behind, (version.origin,))
    late, lost = [], []
    for node in behind:
        lags = staleness(node, names, states[node].positions, states[node].now_ms)
        lag = lags.get(version.origin, 0)  # no outbox delivers the node's own writes or a removed node's
        if lag is None and recent:
            continue
        if lag is None or lag > LAG_MS:
            late.append(node)
        elif not recent:
            lost.append(node)
    if not late and not lost:
        return None
    if all(is_stale(n, states) for n in holders):
        return Difference(IN_DOUBT, holders, behind, holders)
    return Difference(LAG, holders, behind, tuple(late)) if late else Difference(MISSED, holders, behind, tuple(lost))


def is_stale(node: str, states: Mapping[str, NodeState]) -> bool:
    """Whether the node's AP data predates a tombstone collection that another node took part in."""
    return any(states[node].marks.before(other.marks) for other in states.values())


def _is_damaged(mode: str, entry: Entry) -> bool:
    try:
        entry.written_ms(mode)
    except ValueError:
        return True
    return False


def _order(mode: str, version: str) -> tuple[object, ...]:
    return (version,) if mode == CP else Version.parse(version).order()


def readable(statuses: Statuses, region: str) -> tuple[tuple[str, ...], dict[str, str]]:
    """Return the nodes whose data can be compared, and for each other node the reason and the fix."""
    guards = {n: g for n, s in statuses.items() if (g := s.own_guard(region, n)) is not None and g.state == MEMBER}
    newest_epochs = max(((g.region_epoch, g.membership_epoch) for g in guards.values()), default=(0, 0))
    unread = {}
    for name, status in statuses.items():
        if name not in guards or status.reason:
            unread[name] = _unreadable_reason(name, status, region)
        elif (guards[name].region_epoch, guards[name].membership_epoch) != newest_epochs:
            unread[name] = f"it is excluded from the quorum. Next: holdfast repair {name}"
    return tuple(n for n in statuses if n not in unread), unread


def _unreadable_reason(name: str, status: Status, region: str) -> str:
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
