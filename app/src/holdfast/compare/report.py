"""Formats the result of a comparison as text and as JSON. Pure: no I/O, no clock."""

from __future__ import annotations

from collections import Counter
from collections.abc import Callable, Mapping
from dataclasses import dataclass, field
from typing import Any

from ..escaping import printable
from ..kinds import is_tombstone, parse_leniently
from ..moments import format_time
from .classify import (
    AP,
    CLASSES,
    CP,
    DAMAGED,
    FULL_REPAIR_KEYS,
    IN_DOUBT,
    LAG,
    MINORITY,
    MISSED,
    PARKED,
    TWO_CONTENTS,
    Entry,
    KeyResult,
    can_heal,
)

#: The report counts all differing keys, but lists only this many.
MAX_LISTED_KEYS = 20
#: The end of the year 9999, the latest time that can be formatted. A version's timestamp may exceed it.
LATEST_SEC = 253_402_300_799
HEAL = "holdfast compare --heal"
_REASON = "-e 'reason=\"damaged data\"'"
_DAMAGED = "corrupt data on {nodes}: check the host's memory and disk"
_DESCRIPTIONS = {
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
    """The result of a comparison. ``names``: node -> host address, for all nodes. ``unread``: node -> reason."""

    region: str
    names: Mapping[str, str]
    keys: int = 0
    unread: Mapping[str, str] = field(default_factory=dict)
    groups: Counter[tuple[str, str, tuple[str, ...]]] = field(default_factory=Counter)
    first: list[KeyResult] = field(default_factory=list)
    missed: Counter[str] = field(default_factory=Counter)
    #: The number of keys that `holdfast compare --heal` can fix.
    healable: int = 0

    def add(self, result: KeyResult) -> None:
        if result.difference is None:
            return
        self.groups[result.difference.cause, result.mode, result.difference.affected] += 1
        if result.difference.cause == MISSED:
            self.missed.update(result.difference.affected)
        self.healable += can_heal(result, self.need_repair)
        if len(self.first) < MAX_LISTED_KEYS:
            self.first.append(result)

    @property
    def need_repair(self) -> frozenset[str]:
        """The nodes that lack too many keys to be healed key by key."""
        return frozenset(n for n, count in self.missed.items() if count >= FULL_REPAIR_KEYS)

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
                {"class": cause, "face": mode, "nodes": list(nodes), "keys": count, "what": summary, "next": fix}
                for cause, mode, nodes, count, summary, fix in self._causes()
            ],
            "first": [_as_json(result, hide) for result in self.first],
            "text": self.text(hide),
        }

    def text(self, hide: Callable[[str], str]) -> str:
        read = [n for n in self.names if n not in self.unread]
        where = f"the {len(read)} nodes of {self.region}{' that were read' if self.unread else ''}"
        unread = "".join(f"Not read: {node}: {cause}.\n" for node, cause in self.unread.items())
        if len(read) < 2:
            return f"Nothing was compared: at least two nodes of {self.region} must be readable.\n{unread}"
        if not self.differ:
            return f"{_keys(self.keys)} {'is' if self.keys == 1 else 'are'} identical on {where}.\n{unread}"
        lines = [f"{_keys(self.differ)} of {self.keys:,} {'differs' if self.differ == 1 else 'differ'} on {where}:"]
        for cause, mode, _nodes, count, summary, fix in self._causes():
            lines.append(f"{count:>7,}  {mode} {cause}: {summary}. Next: {fix}")
        lines.append("Keys:" if self.differ <= MAX_LISTED_KEYS else f"The first {MAX_LISTED_KEYS} keys:")
        lines += [_line(result, hide) for result in self.first]
        return "\n".join(lines) + f"\n{unread}"

    def _causes(self) -> list[tuple[str, str, tuple[str, ...], int, str, str]]:
        """Return (class, mode, nodes, key count, description, fix) tuples, the most severe class first."""
        rows = []
        for (cause, mode, nodes), count in self.groups.items():
            summary = _DESCRIPTIONS[cause, mode].format(nodes=" and ".join(nodes))
            rows.append((cause, mode, nodes, count, summary, self._fix(cause, mode, nodes)))
        return sorted(rows, key=lambda row: (CLASSES.index(row[0]), -row[3], row[1:3]))

    def _fix(self, cause: str, mode: str, nodes: tuple[str, ...]) -> str:
        if cause == LAG:
            where = " and ".join(self.names[n] for n in nodes)
            return f"on {where}: docker logs --tail 50 app_replicate shows the cause; {HEAL} replicates the keys now"
        if cause == PARKED:
            return f"holdfast parked restamp {nodes[0]}"
        if cause == DAMAGED:
            return f"runbooks/restore_node.yml -e host=<its host> -e node={nodes[0]} -e to=nothing {_REASON}"
        if cause == IN_DOUBT and mode == AP:
            return f"holdfast repair {nodes[0]} --suspect"
        if cause == IN_DOUBT:
            return "read each key, then rewrite it to keep it or delete it"
        if cause == TWO_CONTENTS and mode == CP:
            return "ask the data's owner for the correct value and rewrite it (docs/alerts/TwoValuesOneVersion.md)"
        lost = [n for n in nodes if n in self.need_repair]
        return f"holdfast repair {lost[0]} --suspect (the node lost too much data to heal key by key)" if lost else HEAL


def key_text(result: KeyResult, region: str, hide: Callable[[str], str]) -> str:
    """Format a single key with one line per node."""
    same = len({(entry.version, entry.content) for entry in result.entries.values()}) == 1
    verdict = "inconsistent" if result.difference else "consistent" if same else "still replicating: retry in 10 s"
    lines = [
        f"The {result.mode.upper()} key {printable(hide(result.name))} is {verdict}. "
        f"On {len(result.entries)} nodes of {region}:"
    ]
    for node, entry in result.entries.items():
        versions = "".join(f", {name} {text}" for name, text in _versions(entry).items() if text)
        lines.append(f"  {node}  {_describe(entry, result.mode)}{versions}")
    return "\n".join(lines) + "\n"


def _line(result: KeyResult, hide: Callable[[str], str]) -> str:
    """Format a key on one line, grouping the nodes that agree."""
    groups: dict[Entry, list[str]] = {}
    for node, entry in result.entries.items():
        groups.setdefault(entry, []).append(node)
    by_node = "; ".join(f"{', '.join(nodes)}: {_describe(entry, result.mode)}" for entry, nodes in groups.items())
    return (
        f"  {result.mode} {printable(hide(result.name))}  {result.difference.cause if result.difference else ''}  "
        f"{by_node}"
    )


def _describe(entry: Entry, mode: str) -> str:
    if not entry.version:
        return "nothing"
    try:
        written = min(entry.written_ms(mode) / 1000, LATEST_SEC)
    except ValueError:
        return "damaged"
    expires = parse_leniently(entry.kind).expires_ms
    until = f", expires {format_time(min(expires / 1000, LATEST_SEC))}" if expires else ""
    return f"{'deleted' if is_tombstone(entry.kind) else 'written'} {format_time(written)}{until}"


def _versions(entry: Entry) -> dict[str, str]:
    """Return the version that clients see, plus the stored tag if CP has stored the write again under a newer tag."""
    version = parse_leniently(entry.kind).version(entry.version)
    return {"version": version} if version == entry.version else {"version": version, "tag": entry.version}


def _as_json(result: KeyResult, hide: Callable[[str], str]) -> dict[str, Any]:
    def entry_json(entry: Entry) -> dict[str, Any] | None:
        fields = {**_versions(entry), "kind": "tombstone" if is_tombstone(entry.kind) else "value"}
        expires = parse_leniently(entry.kind).expires_ms
        return {**fields, **({"expires": expires} if expires else {})} if entry.version else None

    by_node = {node: entry_json(entry) for node, entry in result.entries.items()}
    cause = result.difference.cause if result.difference else None
    return {"face": result.mode, "key": hide(result.name), "class": cause, "nodes": by_node}


def _keys(count: int) -> str:
    return f"{count:,} key{'' if count == 1 else 's'}"
