"""What a comparison found, in words and as JSON. Pure: no I/O, no clock."""

from __future__ import annotations

from collections import Counter
from collections.abc import Callable, Mapping
from dataclasses import dataclass, field
from typing import Any

from ..escaping import printable
from ..kinds import is_tombstone, parse_leniently
from ..moments import shown
from .judge import (
    AP,
    CLASSES,
    CP,
    DAMAGED,
    IN_DOUBT,
    LAG,
    MINORITY,
    MISSED,
    MUCH,
    PARKED,
    TWO_CONTENTS,
    Copy,
    Found,
    can_heal,
)

#: So many keys are named; all are counted.
FIRST = 20
#: The end of the year 9999. A version may say more.
LATEST_SEC = 253_402_300_799
HEAL = "holdfast compare --heal"
_REASON = "-e 'reason=\"damaged data\"'"
_DAMAGED = "corrupt data on {nodes}: check the host's memory and disk"
_WHAT = {
    (DAMAGED, CP): _DAMAGED,
    (DAMAGED, AP): _DAMAGED,
    (TWO_CONTENTS, CP): "same version but different values on {nodes}. The correct value cannot be determined",
    (TWO_CONTENTS, AP): "same version but different values on {nodes}. Healing picks the same value on every node",
    (IN_DOUBT, CP): "only on {nodes} and older than a tombstone collection: deleted, or lost on the other nodes",
    (IN_DOUBT, AP): "only on {nodes}, whose data predates a tombstone collection",
    (MINORITY, CP): "the newest version is only on {nodes}: the outcome of that write is unknown",
    (MISSED, CP): "missing or outdated on {nodes}. Reads are still correct, but redundancy is reduced",
    (MISSED, AP): "missing or outdated on {nodes} although replication is up to date. That zone serves stale data",
    (LAG, AP): "not replicated to {nodes} because its replicator is lagging. That zone serves stale data",
    (PARKED, AP): "future-dated because the clock of {nodes} was ahead. Not visible in other zones",
}


@dataclass(slots=True)
class Report:
    """``names``: all nodes of the region, with their hosts' addresses. ``unread``: why a node was not read."""

    region: str
    names: Mapping[str, str]
    keys: int = 0
    unread: Mapping[str, str] = field(default_factory=dict)
    groups: Counter[tuple[str, str, tuple[str, ...]]] = field(default_factory=Counter)
    first: list[Found] = field(default_factory=list)
    missed: Counter[str] = field(default_factory=Counter)
    #: How many `holdfast compare --heal` can heal.
    healable: int = 0

    def add(self, found: Found) -> None:
        if found.differs is None:
            return
        self.groups[found.differs.why, found.face, found.differs.about] += 1
        if found.differs.why == MISSED:
            self.missed.update(found.differs.about)
        self.healable += can_heal(found, self.much)
        if len(self.first) < FIRST:
            self.first.append(found)

    @property
    def much(self) -> frozenset[str]:
        """The nodes that lost so much that they must be repaired as a whole."""
        return frozenset(n for n, count in self.missed.items() if count >= MUCH)

    @property
    def differ(self) -> int:
        return self.groups.total()

    @property
    def result(self) -> str:
        return "incomplete" if self.unread else "differ" if self.differ else "alike"

    def as_json(self, hide: Callable[[str], str]) -> dict[str, Any]:
        return {
            "result": self.result,
            "region": self.region,
            "keys": self.keys,
            "read": [n for n in self.names if n not in self.unread],
            "unread": dict(self.unread),
            "differ": self.differ,
            "healable": self.healable,
            "causes": [
                {"class": why, "face": face, "nodes": list(nodes), "keys": count, "what": what, "next": cure}
                for why, face, nodes, count, what, cure in self._causes()
            ],
            "first": [_as_json(found, hide) for found in self.first],
            "text": self.text(hide),
        }

    def text(self, hide: Callable[[str], str]) -> str:
        read = [n for n in self.names if n not in self.unread]
        where = f"the {len(read)} nodes of {self.region}{' that were read' if self.unread else ''}"
        unread = "".join(f"Not read: {node}: {why}.\n" for node, why in self.unread.items())
        if len(read) < 2:
            return f"Nothing was compared: at least two nodes of {self.region} must be readable.\n{unread}"
        if not self.differ:
            return f"{_keys(self.keys)} {'is' if self.keys == 1 else 'are'} identical on {where}.\n{unread}"
        lines = [f"{_keys(self.differ)} of {self.keys:,} {'differs' if self.differ == 1 else 'differ'} on {where}:"]
        for why, face, _nodes, count, what, cure in self._causes():
            lines.append(f"{count:>7,}  {face} {why}: {what}. Next: {cure}")
        lines.append("Keys:" if self.differ <= FIRST else f"The first {FIRST} keys:")
        lines += [_line(found, hide) for found in self.first]
        return "\n".join(lines) + f"\n{unread}"

    def _causes(self) -> list[tuple[str, str, tuple[str, ...], int, str, str]]:
        """(class, face, nodes, keys, what it is, what comes next), the worst class first."""
        found = []
        for (why, face, nodes), count in self.groups.items():
            what = _WHAT[why, face].format(nodes=" and ".join(nodes))
            found.append((why, face, nodes, count, what, self._cure(why, face, nodes)))
        return sorted(found, key=lambda one: (CLASSES.index(one[0]), -one[3], one[1:3]))

    def _cure(self, why: str, face: str, nodes: tuple[str, ...]) -> str:
        if why == LAG:
            where = " and ".join(self.names[n] for n in nodes)
            return f"on {where}: docker logs --tail 50 app_replicate shows the cause; {HEAL} replicates the keys now"
        if why == PARKED:
            return f"holdfast parked restamp {nodes[0]}"
        if why == DAMAGED:
            return f"runbooks/restore_node.yml -e host=<its host> -e node={nodes[0]} -e to=nothing {_REASON}"
        if why == IN_DOUBT and face == AP:
            return f"holdfast repair {nodes[0]} --suspect"
        if why == IN_DOUBT:
            return "read each key, then rewrite it to keep it or delete it"
        if why == TWO_CONTENTS and face == CP:
            return "ask the data's owner for the correct value and rewrite it (docs/alerts/TwoValuesOneVersion.md)"
        lost = [n for n in nodes if n in self.much]
        return f"holdfast repair {lost[0]} --suspect (the node lost too much data to heal key by key)" if lost else HEAL


def key_text(found: Found, region: str, hide: Callable[[str], str]) -> str:
    """One key, node by node."""
    same = len({(copy.version, copy.content) for copy in found.held.values()}) == 1
    said = "inconsistent" if found.differs else "consistent" if same else "still replicating: retry in 10 s"
    lines = [
        f"The {found.face.upper()} key {printable(hide(found.name))} is {said}. On {len(found.held)} nodes of {region}:"
    ]
    for node, copy in found.held.items():
        versions = "".join(f", {name} {text}" for name, text in _versions(copy).items() if text)
        lines.append(f"  {node}  {_shown(copy, found.face)}{versions}")
    return "\n".join(lines) + "\n"


def _line(found: Found, hide: Callable[[str], str]) -> str:
    """Nodes that have the same stand together."""
    groups: dict[Copy, list[str]] = {}
    for node, copy in found.held.items():
        groups.setdefault(copy, []).append(node)
    held = "; ".join(f"{', '.join(nodes)}: {_shown(copy, found.face)}" for copy, nodes in groups.items())
    return f"  {found.face} {printable(hide(found.name))}  {found.differs.why if found.differs else ''}  {held}"


def _shown(copy: Copy, face: str) -> str:
    if not copy.version:
        return "nothing"
    try:
        written = min(copy.written_ms(face) / 1000, LATEST_SEC)
    except ValueError:
        return "damaged"
    expires = parse_leniently(copy.kind).expires_ms
    until = f", expires {shown(min(expires / 1000, LATEST_SEC))}" if expires else ""
    return f"{'deleted' if is_tombstone(copy.kind) else 'written'} {shown(written)}{until}"


def _versions(copy: Copy) -> dict[str, str]:
    """The version that clients see, and the tag if a CP ballot has stored that write under a newer one."""
    version = parse_leniently(copy.kind).version(copy.version)
    return {"version": version} if version == copy.version else {"version": version, "tag": copy.version}


def _as_json(found: Found, hide: Callable[[str], str]) -> dict[str, Any]:
    def one(copy: Copy) -> dict[str, Any] | None:
        fields = {**_versions(copy), "kind": "tombstone" if is_tombstone(copy.kind) else "value"}
        expires = parse_leniently(copy.kind).expires_ms
        return {**fields, **({"expires": expires} if expires else {})} if copy.version else None

    held = {node: one(copy) for node, copy in found.held.items()}
    why = found.differs.why if found.differs else None
    return {"face": found.face, "key": hide(found.name), "class": why, "nodes": held}


def _keys(count: int) -> str:
    return f"{count:,} key{'' if count == 1 else 's'}"
