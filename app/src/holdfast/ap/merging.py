"""Merges selected entries between nodes by last-writer-wins, for anti-entropy and `holdfast compare --heal`.

As in any bulk copy, the target's mark is read before the entries, and the target rejects them if tombstones have been
collected since (ap/collect.py). So no deleted key is resurrected, and any number of merges can run concurrently.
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


class MergeAborted(Exception):
    """The operation cannot be completed now. The message says why."""


class Merger:
    """Copies entries between nodes.

    ``on_collision(source, [key, version, ...])`` reports entries whose version has a different value on the target, and
    returns their number. ``pause(seconds)`` is called after each chunk, and may raise to abort the merge.
    """

    def __init__(
        self,
        settings: Settings,
        nodes: Nodes,
        on_collision: Callable[[str, Sequence[bytes]], int],
        pause: Callable[[float], None] = time.sleep,
    ) -> None:
        self._nodes, self._on_collision, self._pause = nodes, on_collision, pause
        self._drift_ms = settings.max_clock_drift_ms
        self._timeout = max(2.0, settings.network_timeout_sec * 3)

    def merge(self, target: str, guard: Guard, source: str, keys: list[bytes]) -> int:
        """Merge the current entries of ``keys`` from ``source`` into ``target``, which must have ``guard``.

        Returns the number of entries that changed the target. Raises MergeAborted.
        """
        merged, start, chunk = 0, 0, 8
        while start < len(keys):
            # Reread the collection marks for each batch. While keys keep expiring, marks change about once a second.
            mine, theirs = self._marks(target), self._marks(source)
            if theirs.before(mine):
                raise MergeAborted(
                    f"{source} has data that predates a collection: run holdfast repair {source} --suspect"
                )
            batch = keys[start : start + chunk]
            start += len(batch)
            flat = self.read_entries(source, batch, values=True)
            args: list[Any] = [*guard.expectation(), source, "*", mine.mark, self._drift_ms]
            rows = [(k, *flat[i * 4 : i * 4 + 4]) for i, k in enumerate(batch) if flat[i * 4]]
            args.append(len(rows))
            for row in rows:
                args += row
            redis_keys = [
                scripts.GUARD,
                scripts.PEERS,
                scripts.AP_STATE,
                scripts.PARKED,
                *(b"ap:" + r[0] for r in rows),
            ]
            reply = self.call(target, scripts.AP_APPLY, redis_keys, args)
            if reply[0] == b"MARK":
                raise MergeAborted("tombstones were collected during the merge")
            merged += reply[0] + self._on_collision(source, reply[5])
            size = sum(len(f) for f in flat)
            chunk = max(1, chunk // 2) if size > VALUE_BYTES else min(200, chunk * 2)
            self._pause(0.02)
        return merged

    def _marks(self, node: str) -> Marks:
        fields, *marks = self.call(node, scripts.AP_MARKS, [scripts.GUARD, scripts.AP_STATE], [])
        self.admit(node, fields)
        return Marks.parse(marks)

    def read_entries(self, node: str, keys: list[bytes], values: bool) -> list[bytes]:
        redis_keys = [scripts.GUARD, *(b"ap:" + k for k in keys)]
        fields, flat = self.call(node, scripts.AP_SOME, redis_keys, ["1" if values else "0"])
        self.admit(node, fields)
        found: list[bytes] = flat
        return found

    def admit(self, node: str, fields: list[bytes]) -> Guard:
        guard = Guard.from_fields(fields)
        self._nodes.learn(node, guard)
        if guard is None or not self._nodes.guards.is_ours(node, guard):
            raise MergeAborted(f"{node} is not a member: {self._nodes.guard_state(node)}")
        return guard

    def call(self, node: str, script: scripts.Script, keys: list[Any], args: list[Any]) -> list[Any]:
        result = self._nodes.call(node, script, keys, args, time.monotonic() + self._timeout)
        if isinstance(result, Answer):
            value: list[Any] = result.value
            return value
        raise MergeAborted(f"{node}: {result.reason}" if hasattr(result, "reason") else f"{node}: guard changed")
