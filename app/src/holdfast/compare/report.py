"""What a comparison found, in words and as JSON. Pure: no I/O, no clock."""

from __future__ import annotations

from collections import Counter
from collections.abc import Callable, Mapping
from dataclasses import dataclass, field
from typing import Any

from ..escaping import printable
from ..moments import shown
from ..versions import TOMBSTONE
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
_DAMAGED = "what {nodes} has there is damaged: look for the cause in its host's memory and disk"
_WHAT = {
    (DAMAGED, CP): _DAMAGED,
    (DAMAGED, AP): _DAMAGED,
    (TWO_CONTENTS, CP): "different contents under one version on {nodes}. No rule says which one was written",
    (TWO_CONTENTS, AP): "different contents under one version on {nodes}. Healing keeps the same one on all",
    (IN_DOUBT, CP): "only on {nodes}, and from before a collection of deletes: deleted, or the last copies",
    (IN_DOUBT, AP): "only on {nodes}, whose data is from before a collection of deletes",
    (MINORITY, CP): "the newest version is only on {nodes}: the outcome of that write is not known",
    (MISSED, CP): "missing or older on {nodes}. Clients read the right value, but one more lost node matters",
    (MISSED, AP): "missing or older on {nodes}, though replication had passed them. Clients of that zone notice",
    (LAG, AP): "not brought to {nodes} for long, as its replicator is behind. Clients of that zone notice",
    (PARKED, AP): "of the future, as the clock of {nodes} was ahead. Other zones do not show them",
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
            return f"Nothing was compared: it takes two nodes of {self.region}.\n{unread}"
        if not self.differ:
            return f"{_keys(self.keys)} {'is' if self.keys == 1 else 'are'} alike on {where}.\n{unread}"
        lines = [f"{_keys(self.differ)} of {self.keys:,} {'is' if self.differ == 1 else 'are'} not alike on {where}:"]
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
            return f"on {where}: docker logs --tail 50 app_replicate, which says why; {HEAL} brings them now"
        if why == PARKED:
            return f"holdfast parked restamp {nodes[0]}"
        if why == DAMAGED:
            return f"runbooks/restore_node.yml -e host=<its host> -e node={nodes[0]} -e to=nothing {_REASON}"
        if why == IN_DOUBT and face == AP:
            return f"holdfast repair {nodes[0]} --suspect"
        if why == IN_DOUBT:
            return "read each of them; write it again if it is wanted, delete it if not"
        if why == TWO_CONTENTS and face == CP:
            return "ask who owns them which value is right, and write it again (docs/alerts/TwoValuesOneVersion.md)"
        lost = [n for n in nodes if n in self.much]
        return f"holdfast repair {lost[0]} --suspect, as it lost much" if lost else HEAL


def key_text(found: Found, region: str, hide: Callable[[str], str]) -> str:
    """One key, node by node."""
    same = len({(copy.version, copy.content) for copy in found.held.values()}) == 1
    said = "not alike" if found.differs else "alike" if same else "on its way: look again in ten seconds"
    lines = [
        f"The {found.face.upper()} key {printable(hide(found.name))} is {said}. On {len(found.held)} nodes of {region}:"
    ]
    for node, copy in found.held.items():
        lines.append(f"  {node}  {_shown(copy, found.face)}{f', version {copy.version}' if copy.version else ''}")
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
    return f"{'deleted' if copy.kind == TOMBSTONE else 'written'} {shown(written)}"


def _as_json(found: Found, hide: Callable[[str], str]) -> dict[str, Any]:
    def one(copy: Copy) -> dict[str, str] | None:
        kind = "tombstone" if copy.kind == TOMBSTONE else "value"
        return {"version": copy.version, "kind": kind} if copy.version else None

    held = {node: one(copy) for node, copy in found.held.items()}
    why = found.differs.why if found.differs else None
    return {"face": found.face, "key": hide(found.name), "class": why, "nodes": held}


def _keys(count: int) -> str:
    return f"{count:,} key{'' if count == 1 else 's'}"
