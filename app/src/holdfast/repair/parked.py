"""`holdfast parked list` and `holdfast parked restamp NODE`: list and fix future-dated AP entries.

A node whose clock ran ahead wrote them, and the other nodes park them instead of applying them. Once the clock is
correct, that node rewrites them with current versions, and its outbox records which version each one replaces. The
command is safe to rerun and reports what remains. It prints JSON lines, and ``Code`` lists the exit codes.
"""

from __future__ import annotations

import json
import sys
import time
from collections.abc import Iterator
from dataclasses import dataclass
from enum import IntEnum
from typing import Any

from ..ap import clocks
from ..nodes import scripts
from ..nodes.command import Answer
from ..nodes.guard import MEMBER, Guard
from ..settings import NodeSettings
from ..telemetry.audit import Audit
from ..versions import Version
from .driver import RepairNodes

PAGE_KEYS = 200
CHUNK_ROWS, CHUNK_BYTES = 100, 1024 * 1024
PASSES = 5
#: The maximum number of polls. On a busy machine, some replies are too slow to give a usable clock reading.
MAX_POLLS = 6
#: How long the other zones get to replicate the restamped entries.
SETTLE_SEC = 15.0


class Code(IntEnum):
    OK = 0
    USAGE = 2
    NO_ANSWER = 3
    CLOCK = 4
    NOT_CONFIRMED = 5
    LEFT_OVER = 6


class Stopped(Exception):
    def __init__(self, code: Code, reason: str) -> None:
        super().__init__(reason)
        self.code = code


@dataclass(frozen=True, slots=True)
class Entry:
    """A future-dated entry. ``state`` is "parked", or "held" if that node has applied it."""

    node: str
    state: str
    key: bytes
    version: Version
    kind: bytes
    value: bytes


@dataclass(frozen=True, slots=True)
class _Node:
    guard: Guard
    reading: clocks.Reading


class ParkedCommand:
    def __init__(self, settings: NodeSettings, audit: Audit) -> None:
        self._settings, self._audit, self._drift = settings, audit, settings.max_clock_drift_ms
        self._nodes = RepairNodes(settings)

    def show(self) -> int:
        """Print one line for each entry on each reachable node."""
        with self._nodes:
            nodes = self._poll()
            try:
                now = self._now(nodes)
                for entry in self._entries(nodes, now):
                    _emit(
                        "ENTRY_OF_THE_FUTURE",
                        node=entry.node,
                        state=entry.state,
                        key=entry.key.decode(),
                        version=str(entry.version),
                        origin=entry.version.origin,
                        ahead_ms=round(entry.version.milliseconds - now),
                    )
            except Stopped as error:
                return _stopped(error)
        return int(Code.OK)

    def restamp(self, origin: str, confirm: str | None) -> int:
        with self._nodes:
            try:
                self._restamp(origin, confirm)
            except Stopped as error:
                return _stopped(error)
        return int(Code.OK)

    def _restamp(self, origin: str, confirm: str | None) -> None:
        nodes = self._poll()
        if origin not in nodes or nodes[origin].guard.state != MEMBER:
            raise Stopped(Code.NO_ANSWER, f"{origin} is unreachable or not a member: start or repair it first")
        self._check_clock(origin, nodes)
        rows = self._entries_from(origin, nodes)
        if confirm != origin:
            raise Stopped(
                Code.NOT_CONFIRMED,
                f"{len(rows)} versions from {origin} are future-dated. Once restamped, they override any writes that "
                f"other zones have made to the same keys since. To proceed, run again with --confirm {origin}. "
                "Nothing was changed",
            )
        total = 0
        for _pass in range(PASSES):
            total += self._rewrite(origin, nodes[origin].guard, rows)
            rows = self._settled(origin)
            if not rows:
                break
        absent = [n for n in self._nodes.names if n not in self._poll()]
        _emit("RESTAMP_FINISHED", origin=origin, written_anew=total, left=len(rows), absent=absent)
        if rows or absent:
            raise Stopped(
                Code.LEFT_OVER,
                "some future-dated versions remain, or a node was unreachable: run this again when the replicators "
                "have caught up and every node is reachable",
            )

    def _check_clock(self, origin: str, nodes: dict[str, _Node]) -> None:
        others = {n: v.reading for n, v in nodes.items() if n != origin}
        mine = nodes[origin].reading
        ahead = clocks.offset(origin, {**others, origin: mine}, self._drift)
        if ahead is None:
            raise Stopped(
                Code.CLOCK,
                f"the clock of {origin} cannot be checked: two other nodes must respond promptly and agree; start them",
            )
        if abs(ahead) > self._drift:
            raise Stopped(
                Code.CLOCK,
                f"the clock of {origin} is still {ahead:.0f} ms off from the other nodes (limit {self._drift} ms): "
                "correct it first (chronyc makestep), or new writes will be future-dated again",
            )

    def _entries_from(self, origin: str, nodes: dict[str, _Node]) -> dict[tuple[str, bytes], Entry]:
        """Gather ``origin``'s future-dated entries from all nodes, oldest first, preferring the origin's own copy."""
        found: dict[tuple[str, bytes], Entry] = {}
        for entry in self._entries(nodes, self._now(nodes)):
            if entry.version.origin == origin and (
                entry.node == origin or (str(entry.version), entry.key) not in found
            ):
                found[str(entry.version), entry.key] = entry
        return dict(sorted(found.items()))

    def _rewrite(self, origin: str, guard: Guard, rows: dict[tuple[str, bytes], Entry]) -> int:
        """Give ``rows`` current versions. Run the script even with no rows, because it also resets the origin's HLC."""
        waiting, keys = list(rows.values()), [scripts.GUARD, scripts.OUTBOX, scripts.AP_STATE, scripts.PARKED]
        while True:
            batch: list[Entry] = []
            size = 0
            while waiting and len(batch) < CHUNK_ROWS and size < CHUNK_BYTES:
                batch.append(waiting.pop(0))
                size += len(batch[-1].value)
            args: list[Any] = [*guard.expectation(), self._drift, len(batch)]
            for entry in batch:
                args += [entry.key, str(entry.version), entry.kind, entry.value]
            minted = self._call(origin, scripts.AP_RESTAMP, keys, args)[0]
            for entry, version, before in zip(batch, minted[::2], minted[1::2], strict=True):
                self._audit.record(
                    "ENTRY_RESTAMPED",
                    key=entry.key.decode(),
                    node=origin,
                    replaced=str(entry.version),
                    version=version.decode(),
                    held=before.decode(),
                )
            if not waiting:
                return len(rows)

    def _settled(self, origin: str) -> dict[tuple[str, bytes], Entry]:
        """Wait for replication, then return the entries that are still future-dated."""
        deadline = time.monotonic() + SETTLE_SEC
        while True:
            remaining = self._entries_from(origin, self._poll())
            if not remaining or time.monotonic() > deadline:
                return remaining
            time.sleep(0.5)

    def _poll(self) -> dict[str, _Node]:
        """Return the reachable nodes, each with the clock reading that had the shortest round trip.

        The first round is discarded, because opening the connections distorts its readings.
        """
        found = self._poll_once()
        for _round in range(1, MAX_POLLS):
            before, found = found if _round > 1 else {}, self._poll_once()
            for name, earlier in before.items():
                if name in found and earlier.reading.round_trip_ms < found[name].reading.round_trip_ms:
                    found[name] = _Node(found[name].guard, earlier.reading)
            if all(clocks.is_precise(node.reading, self._drift) for node in found.values()):
                break
        return found

    def _poll_once(self) -> dict[str, _Node]:
        found: dict[str, _Node] = {}
        keys = [scripts.GUARD, scripts.AP_STATE, scripts.PEERS, scripts.PARKED, scripts.OUTBOX]
        for name in self._nodes.names:
            sent = time.time() * 1000
            outcome = self._nodes.ask(name, scripts.AP_STATUS, keys, [])
            received = time.time() * 1000
            if not isinstance(outcome, Answer) or outcome.value[0] != b"OK":
                continue
            guard = Guard.from_fields(outcome.value[1])
            if guard is not None and guard.node == name and guard.region == self._settings.region:
                found[name] = _Node(guard, clocks.reading(sent, received, float(outcome.value[2])))
        return found

    def _now(self, nodes: dict[str, _Node]) -> float:
        """The median of the nodes' clocks, in Unix milliseconds."""
        if not nodes:
            raise Stopped(Code.NO_ANSWER, "no node is reachable: start the nodes")
        ahead = sorted(n.reading.ahead_ms for n in nodes.values())
        return time.time() * 1000 + ahead[(len(ahead) - 1) // 2]

    def _entries(self, nodes: dict[str, _Node], now_ms: float) -> Iterator[Entry]:
        limit = f"{round(now_ms) + self._drift:012x}"
        for name in nodes:
            for state, script, keys, extra in (
                ("parked", scripts.AP_PARKED, [scripts.GUARD, scripts.PARKED], []),
                ("held", scripts.AP_FUTURE, [scripts.GUARD], [limit]),
            ):
                cursor = b"0"
                while True:
                    _guard, cursor, flat, _run = self._call(name, script, keys, [cursor, PAGE_KEYS, *extra])
                    for at in range(0, len(flat), 5):
                        key, version, kind, value, _replaces = flat[at : at + 5]
                        yield Entry(name, state, key, Version.parse(version.decode()), kind, value)
                    if cursor == b"0":
                        break

    def _call(self, node: str, script: scripts.Script, keys: list[Any], args: list[Any]) -> list[Any]:
        outcome = self._nodes.ask(node, script, keys, args)
        if not isinstance(outcome, Answer):
            raise Stopped(Code.NO_ANSWER, f"{node}: {outcome.reason}; run this again when it is reachable")
        if outcome.value[0] != b"OK":
            raise Stopped(Code.NO_ANSWER, f"the guard of {node} changed during the operation; run this again")
        rest: list[Any] = outcome.value[1:]
        return rest


def _emit(name: str, **fields: Any) -> None:
    sys.stdout.write(json.dumps({"event": name, **fields}) + "\n")
    sys.stdout.flush()


def _stopped(error: Stopped) -> int:
    _emit("PARKED_STOPPED", code=error.code.name.lower(), why=str(error))
    return int(error.code)
