"""`holdfast probe verify`: reads back every acknowledged write and appends its final state to the log."""

from __future__ import annotations

import asyncio
import time
from collections.abc import Iterator
from dataclasses import dataclass, field
from typing import Any, TextIO

from .acks import Acks
from .client import Client, NoResponse, Refused, Url
from .options import Access, Target
from .records import LOST, NEVER_READ, NOT_FOUND, OK, STATES, Layout, encode, stamp
from .responses import outcome, parse, seen_fields

PARALLEL = 16


@dataclass(slots=True)
class Key:
    """A key to read back, with its acknowledged writes in ``seqs``.

    ``definite``: the targets that returned a value or not_found. ``fresh``: those among them whose response was not
    marked stale.
    """

    name: str
    writer: str
    seqs: list[int]
    states: dict[int, str] = field(default_factory=dict)
    definite: set[str] = field(default_factory=set)
    fresh: set[str] = field(default_factory=set)


class Verifier:
    """Reads keys back through the targets of their mode, at most ``rate`` per second.

    Any one target can prove a write *present* or *superseded*. *lost* needs a definite response (a value or not_found):
    from one target in CP, but from all in AP, where an unreachable zone may hold the write. Anything else is
    *never_read*.

    Missing writes get ``rounds`` attempts, ``pause_sec`` apart, to allow for replication. While targets are stale or
    unreachable, the attempts continue for up to ``wait_sec``.
    """

    def __init__(
        self,
        acks: Acks,
        layout: Layout,
        targets: tuple[Target, ...],
        access: Access,
        rate: float,
        rounds: int,
        pause_sec: float,
        wait_sec: float,
    ) -> None:
        self._acks, self._layout, self._targets, self._access = acks, layout, targets, access
        self._interval, self._rounds, self._pause, self._wait = 1 / rate, rounds, pause_sec, wait_sec
        self._next = 0.0

    async def run(self, out: TextIO) -> dict[str, Any]:
        """Appends ``verify``, ``final`` and ``verify_end`` records; returns the last, with the counts."""
        access = self._access
        clients = {t.writer: Client(Url.parse(t.url), access.token, access.tls, access.lookup()) for t in self._targets}
        for client in clients.values():
            client.start()
        listed = [t.as_json() for t in self._targets]
        out.write(encode({"type": "verify", "start": stamp(time.time()), "targets": listed}))
        counts = dict.fromkeys(STATES, 0)
        try:
            until, number = time.monotonic() + self._wait, 1
            undecided = await self._round(self._keys(), clients, out, counts, number, until)
            while undecided:
                await asyncio.sleep(self._pause)
                number += 1
                undecided = await self._round(iter(undecided), clients, out, counts, number, until)
        finally:
            for client in clients.values():
                client.close()
        end = {"type": "verify_end", "end": stamp(time.time()), "acknowledged": sum(counts.values()), **counts}
        out.write(encode(end))
        return end

    def _keys(self) -> Iterator[Key]:
        for writer, log in self._acks.writers.items():
            registers: dict[int, Key] = {}
            for seq in log.acked():
                name = self._layout.key(writer, seq)
                if self._layout.is_register(seq):
                    registers.setdefault(self._layout.slot(seq), Key(name, writer, [])).seqs.append(seq)
                else:
                    yield Key(name, writer, [seq])
            yield from registers.values()

    async def _round(
        self,
        keys: Iterator[Key],
        clients: dict[str, Client],
        out: TextIO,
        counts: dict[str, int],
        number: int,
        until: float,
    ) -> list[Key]:
        """Read each key once, log the keys whose state is final, and return those to read again."""
        again: list[Key] = []
        late = number >= self._rounds
        over = late and time.monotonic() >= until

        async def work() -> None:
            for key in keys:  # shared by all workers
                await self._read(key, clients)
                decided = all(s in key.states for s in key.seqs) or (late and self._proves_loss(key, key.fresh))
                if not decided and not over:
                    again.append(key)
                else:
                    self._close(key, out, counts)

        await asyncio.gather(*(work() for _ in range(PARALLEL)))
        return again

    async def _read(self, key: Key, clients: dict[str, Client]) -> None:
        mode = self._acks.writers[key.writer].mode
        candidates = [t for t in self._targets if t.mode == mode]
        key.definite.clear()
        key.fresh.clear()  # responses from earlier rounds are out of date
        first = key.seqs[0] % len(candidates) if candidates else 0  # rotate the first target to spread the load
        for target in candidates[first:] + candidates[:first]:
            await self._pace()
            try:
                response = await clients[target.writer].read(key.name, None, self._access.timeout_sec)
            except (Refused, NoResponse):
                continue
            body = parse(response.body)
            result = outcome(response.status, body)
            if result not in (OK, NOT_FOUND):
                continue
            shown = seen_fields(self._layout, key.name, key.writer, result, body)
            key.definite.add(target.writer)
            if not shown["stale"]:
                key.fresh.add(target.writer)
            for seq in key.seqs:
                state = self._acks.classify(key.writer, seq, shown["seen"], shown.get("version"))
                if state is not None and key.states.get(seq) != "present":
                    key.states[seq] = state
            if all(s in key.states for s in key.seqs):
                return

    def _proves_loss(self, key: Key, answered: set[str]) -> bool:
        """Whether responses from the targets in ``answered`` suffice to declare a write lost: one in CP, all in AP."""
        mode = self._acks.writers[key.writer].mode
        candidates = sum(t.mode == mode for t in self._targets)
        return len(answered) >= (1 if mode == "cp" else candidates) and candidates > 0

    def _close(self, key: Key, out: TextIO, counts: dict[str, int]) -> None:
        enough = self._proves_loss(key, key.definite)
        for seq in key.seqs:
            state = key.states.get(seq) or (LOST if enough else NEVER_READ)
            counts[state] += 1
            out.write(
                encode(
                    {
                        "type": "final",
                        "writer": key.writer,
                        "seq": seq,
                        "key": key.name,
                        "state": state,
                        "at": stamp(time.time()),
                    }
                )
            )

    async def _pace(self) -> None:
        now = time.monotonic()
        self._next = max(self._next + self._interval, now)
        if self._next > now:
            await asyncio.sleep(self._next - now)
