"""Merges entries of one node into another that should have them, last writer wins: for the comparison of digests, and
for `holdfast compare --heal`.

What is merged counts as a page of a copy: the target's mark is asked for before the entries are, and the target
refuses them if tombstones were collected since (ap/collect.py). So nothing deleted comes back, and any number may merge
at once.
"""

from __future__ import annotations

import time
from collections.abc import Callable, Sequence
from typing import Any

from ..nodes import scripts
from ..nodes.command import Answer
from ..nodes.guard import Guard
from ..nodes.pool import Nodes
from ..settings import Settings
from .collect import Marks

VALUE_BYTES = 2 * 1024 * 1024


class Broken(Exception):
    """This cannot be finished now; the text says why."""


class Merging:
    """``note``: told of entries that the target held under the same version with another content (a node, and key,
    version, ...); returns how many. ``rest``: called after each chunk with the seconds to rest; may raise."""

    def __init__(
        self,
        settings: Settings,
        nodes: Nodes,
        note: Callable[[str, Sequence[bytes]], int],
        rest: Callable[[float], None] = time.sleep,
    ) -> None:
        self._nodes, self._note, self._rest = nodes, note, rest
        self._drift_ms = settings.max_clock_drift_ms
        self._timeout = max(2.0, settings.network_timeout_sec * 3)

    def take(self, target: str, ours: Guard, other: str, keys: list[bytes]) -> int:
        """Merge the other node's present entries of ``keys`` into ``target``, whose guard is ``ours``. Returns how many
        changed something. Raises Broken."""
        taken, at, chunk = 0, 0, 8
        while at < len(keys):
            # For each part: while keys keep expiring, the mark changes about once a second.
            mine, theirs = self._marks(target), self._marks(other)
            if theirs.before(mine):
                raise Broken(f"{other} has data that predates a collection: run holdfast repair {other} --suspect")
            part = keys[at : at + chunk]
            at += len(part)
            flat = self.some(other, part, values=True)
            args: list[Any] = [*ours.expectation(), other, "*", mine.mark, self._drift_ms]
            rows = [(k, *flat[i * 4 : i * 4 + 4]) for i, k in enumerate(part) if flat[i * 4]]
            args.append(len(rows))
            for row in rows:
                args += row
            places = [scripts.GUARD, scripts.PEERS, scripts.AP_STATE, scripts.PARKED, *(b"ap:" + r[0] for r in rows)]
            reply = self.ask(target, scripts.AP_APPLY, places, args)
            if reply[0] == b"MARK":
                raise Broken("tombstones were collected during the merge")
            taken += reply[0] + self._note(other, reply[5])
            size = sum(len(f) for f in flat)
            chunk = max(1, chunk // 2) if size > VALUE_BYTES else min(200, chunk * 2)
            self._rest(0.02)
        return taken

    def _marks(self, node: str) -> Marks:
        fields, *marks = self.ask(node, scripts.AP_MARKS, [scripts.GUARD, scripts.AP_STATE], [])
        self.admit(node, fields)
        return Marks.parse(marks)

    def some(self, node: str, keys: list[bytes], values: bool) -> list[bytes]:
        places = [scripts.GUARD, *(b"ap:" + k for k in keys)]
        fields, flat = self.ask(node, scripts.AP_SOME, places, ["1" if values else "0"])
        self.admit(node, fields)
        found: list[bytes] = flat
        return found

    def admit(self, node: str, fields: list[bytes]) -> Guard:
        guard = Guard.from_fields(fields)
        self._nodes.learn(node, guard)
        if guard is None or not self._nodes.guards.is_ours(node, guard):
            raise Broken(f"{node} is not a member: {self._nodes.guard_state(node)}")
        return guard

    def ask(self, node: str, script: scripts.Script, keys: list[Any], args: list[Any]) -> list[Any]:
        result = self._nodes.call(node, script, keys, args, time.monotonic() + self._timeout)
        if isinstance(result, Answer):
            value: list[Any] = result.value
            return value
        raise Broken(f"{node}: {result.reason}" if hasattr(result, "reason") else f"{node}: guard changed")
