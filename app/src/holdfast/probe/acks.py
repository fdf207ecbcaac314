"""The outcome of every write in a run, by writer and sequence number, in a few bytes each. Pure."""

from __future__ import annotations

from array import array
from collections.abc import Iterator
from dataclasses import dataclass, field
from typing import Any

from .records import LOST, NEVER_READ, OK, PRESENT, STATES, SUPERSEDED, UNSENT, Layout, indefinite

_NONE, _ACKED, _INDEFINITE, _FAILED, _UNSENT = range(5)


@dataclass(slots=True)
class WriterLog:
    """One writer's writes, indexed by sequence number. ``acked_at`` is monotonic time, 0 if unacknowledged."""

    mode: str
    keep_alive: bool = False
    outcome: bytearray = field(default_factory=lambda: bytearray(1))
    acked_at: array[float] = field(default_factory=lambda: array("d", [0.0]))
    state: bytearray = field(default_factory=lambda: bytearray(1))
    # By sequence number; kept only for writes to registers (reused keys).
    versions: dict[int, str] = field(default_factory=dict)

    def grow(self, seq: int) -> None:
        missing = seq + 1 - len(self.outcome)
        if missing > 0:
            self.outcome.extend(bytes(missing))
            self.state.extend(bytes(missing))
            self.acked_at.extend([0.0] * missing)

    def is_indefinite(self, seq: int) -> bool:
        """Whether the write's outcome is unknown. Also true if the probe was killed before logging it."""
        return seq >= len(self.outcome) or self.outcome[seq] in (_INDEFINITE, _NONE)

    def may_be_applied(self, seq: int) -> bool:
        return self.is_indefinite(seq) or self.outcome[seq] == _ACKED

    def acked(self) -> Iterator[int]:
        return (s for s in range(1, len(self.outcome)) if self.outcome[s] == _ACKED)

    def ack_times(self, state: str) -> list[float]:
        """Acknowledgement times of the writes that ``verify`` found in this state."""
        return [self.acked_at[seq] for seq in self.acked() if state_name(self.state[seq]) == state]

    def lost_times(self) -> list[float]:
        """Acknowledgement times of lost writes.

        An overwritten write cannot be read back, so it counts as lost if it lies between lost writes.
        """
        lost: list[float] = []
        # Acknowledgement times of the overwritten writes since the last lost write; None after a surviving write.
        overwritten: list[float] | None = None
        for seq in self.acked():
            state = state_name(self.state[seq])
            if state == LOST:
                lost += [*(overwritten or ()), self.acked_at[seq]]
                overwritten = []
            elif state != SUPERSEDED:
                overwritten = None
            elif overwritten is not None:
                overwritten.append(self.acked_at[seq])
        return lost

    def count(self, code: int) -> int:
        return self.outcome[1:].count(code)

    @property
    def unknown(self) -> int:
        """Writes that may or may not have happened."""
        return self.count(_INDEFINITE)

    @property
    def unrecorded(self) -> int:
        """The number of gaps in the sequence: writes that a killed probe did not log."""
        return self.count(_NONE)


class Acks:
    """Collects the write outcomes in one probe log.

    Call ``add`` for every record in order, then read ``writers`` and ``layout``.
    """

    def __init__(self) -> None:
        self.layout: Layout | None = None
        self.writers: dict[str, WriterLog] = {}

    def add(self, record: dict[str, Any]) -> None:
        kind = record["type"]
        if kind == "run":
            self.layout = Layout(record["prefix"], record["run"], record["registers"])
            for target in record["targets"]:
                self.writers[target["writer"]] = WriterLog(target["mode"], target.get("keep_alive", False))
        elif kind == "request" and record["op"] == "write":
            self._write(record)
        elif kind == "final" and record["writer"] in self.writers:
            log = self.writers[record["writer"]]
            log.grow(record["seq"])
            # A repeated read-back that gets no response does not disprove a loss.
            if (state_name(log.state[record["seq"]]), record["state"]) != (LOST, NEVER_READ):
                log.state[record["seq"]] = 1 + STATES.index(record["state"])

    def _write(self, record: dict[str, Any]) -> None:
        log = self.writers.get(record["writer"])
        if log is None or self.layout is None:
            return
        seq, outcome = record["seq"], record["outcome"]
        log.grow(seq)
        if outcome == OK:
            log.outcome[seq] = _ACKED
            log.acked_at[seq] = record["m1"]
            if self.layout.is_register(seq) and "version" in record:
                log.versions[seq] = record["version"]
        elif outcome == UNSENT:
            log.outcome[seq] = _UNSENT
        else:
            log.outcome[seq] = _INDEFINITE if indefinite(outcome) else _FAILED

    def classify(self, writer: str, seq: int, seen: int, version: str | None) -> str | None:
        """Classify an acknowledged write from a read of its key: PRESENT, SUPERSEDED, or None if it is missing.

        A write is superseded if its register holds a higher sequence number or a newer version. The latter happens when
        a write of unknown outcome takes effect late, or through last-writer-wins between two zones' clocks.
        """
        if seen == seq:
            return PRESENT
        held = self.writers[writer].versions.get(seq)
        if seen > seq or (seen > 0 and version is not None and held is not None and version > held):
            return SUPERSEDED
        return None


def state_name(code: int) -> str:
    """Decode an entry of ``WriterLog.state``. 0 means that the write has not been read back."""
    return STATES[code - 1] if code else NEVER_READ
