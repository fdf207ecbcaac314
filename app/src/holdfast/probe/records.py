"""Defines the probe's JSON-lines log, and the keys and values that it writes. Pure: no I/O, no clock.

Line types: ``run`` (first), ``request``, ``grant``, ``increment``, ``stall``, ``end`` (last of a run that was not
killed), and from ``verify``: ``verify``, ``final``, ``verify_end``. docs/internals.md has the fields.

Each writer numbers its writes consecutively from 1. Three in four go to a unique key, so that no later write can mask
their loss. Every fourth overwrites one of the writer's *registers*, so that reads can reveal stale values.
"""

from __future__ import annotations

import json
from collections.abc import Iterable, Iterator
from dataclasses import dataclass
from datetime import UTC, datetime
from functools import lru_cache
from typing import Any

FORMAT = 1
_ENCODE = json.JSONEncoder(separators=(",", ":")).encode
REGISTER_EVERY = 4
MIN_REGISTERS = 16

#: The probe's own outcomes. Any other is an error code of the service, or ``http_<status>``.
OK = "ok"
NOT_FOUND = "not_found"
UNSENT = "unsent"
NO_ANSWER = "no_answer"
REFUSED_CONNECTION = "refused_connection"
#: A write with one of these outcomes may or may not have happened. The same goes for a 5xx without an error code.
INDEFINITE = frozenset({NO_ANSWER, "outcome_unknown", "internal"})

#: Values of ``seen`` for a missing key, and for a value that this run never wrote to the key.
ABSENT = 0
FOREIGN = -1

PRESENT, LOST, SUPERSEDED, NEVER_READ = "present", "lost", "superseded", "never_read"
STATES = (PRESENT, LOST, SUPERSEDED, NEVER_READ)


def indefinite(outcome: str) -> bool:
    """Whether a write with this outcome may or may not have happened."""
    return outcome in INDEFINITE or outcome.startswith("http_5")


def is_register(seq: int) -> bool:
    """Whether the write goes to a reused register instead of a unique key."""
    return seq % REGISTER_EVERY == 0


@dataclass(frozen=True, slots=True)
class Layout:
    """Maps a writer's sequence numbers to keys and values. The mapping is deterministic, so it need not be stored."""

    prefix: str
    run: str
    registers: int

    @staticmethod
    def registers_for(rate: float, timeout_sec: float) -> int:
        """Enough registers that each is rewritten only well after its previous write has completed or timed out."""
        return max(MIN_REGISTERS, int(rate / REGISTER_EVERY * timeout_sec * 2) + 1)

    def is_register(self, seq: int) -> bool:
        return is_register(seq)

    def slot(self, seq: int) -> int:
        return (seq // REGISTER_EVERY) % self.registers

    def key(self, writer: str, seq: int) -> str:
        return f"{self.prefix}{self.run}:{self.name(writer, seq)}"

    def name(self, writer: str, seq: int) -> str:
        """The part of a key after the prefix and the run."""
        return f"{writer}:r{self.slot(seq)}" if self.is_register(seq) else f"{writer}:w{seq}"

    def value(self, writer: str, seq: int, size: int = 0) -> str:
        """A value that is unique across runs, padded to ``size`` bytes."""
        return f"{self.run}:{writer}:{seq}:".ljust(size, "x")

    def seen(self, key: str, writer: str, value: str | None) -> int:
        """The sequence number a read saw: ABSENT for None, FOREIGN if no write of this run put the value there."""
        if value is None:
            return ABSENT
        run, _, rest = value.partition(":")
        by, _, rest = rest.partition(":")
        number = rest.partition(":")[0]
        if run != self.run or by != writer or not number.isascii() or not number.isdigit():
            return FOREIGN
        seq = int(number)
        return seq if seq > 0 and self.key(writer, seq) == key else FOREIGN


def stamp(wall: float) -> str:
    """Seconds since the Unix epoch as UTC text with microseconds."""
    seconds, micros = divmod(round(wall * 1_000_000), 1_000_000)
    return f"{_to_the_second(seconds)}.{micros:06d}Z"


@lru_cache(maxsize=4)  # called twice per request, mostly with the same second
def _to_the_second(seconds: int) -> str:
    return datetime.fromtimestamp(seconds, UTC).isoformat().removesuffix("+00:00")


def parse_time(text: str) -> float:
    """Parse a ``stamp``, any other ISO 8601 time with a zone, or Unix seconds. Raises ValueError."""
    try:
        seconds = float(text)
    except ValueError:
        at = datetime.fromisoformat(text)
        if at.tzinfo is None:
            raise ValueError("the time zone is missing") from None
        return at.timestamp()
    if not 0 < seconds < 1e11:
        raise ValueError("not a Unix timestamp")
    return seconds


def encode(record: dict[str, Any]) -> str:
    """One newline-terminated JSON line, without the fields that are None."""
    return _ENCODE({k: v for k, v in record.items() if v is not None}) + "\n"


def decode(lines: Iterable[str]) -> Iterator[dict[str, Any] | None]:
    """Yield each record, or None for a damaged line such as a killed probe may leave."""
    for line in lines:
        try:
            record = json.loads(line)
        except ValueError:
            yield None
        else:
            yield record if isinstance(record, dict) and "type" in record else None
