"""Works out which keys a probe run may have written, since data format 1 cannot list them. Pure.

A *manifest* describes them in a few hundred bytes. A drill's record includes it, so that a machine without the probe's
log can remove the keys too.
"""

from __future__ import annotations

import re
from dataclasses import dataclass
from typing import Any, TypedDict

from . import keep_alive
from .acks import Acks, state_name
from .coordination_check import TYPES
from .records import PRESENT, Layout, is_register

#: A log without an end record may lack this many seconds of writes, besides those in flight: what Linux had not
#: flushed if the machine lost power.
UNFLUSHED_SEC = 30
#: Stops a damaged manifest from exhausting memory.
MAX_WRITES = 20_000_000


class Writes(TypedDict):
    mode: str
    ranges: list[list[int]]  # the first and last sequence number of each series of writes that may have been applied


class Manifest(TypedDict):
    prefix: str
    run: str
    registers: int
    writers: dict[str, Writes]
    coordination: list[str]  # the names of the locks and the counter
    sentinel: str | None


@dataclass(slots=True)
class RunKeys:
    """The keys that remain of one run. Names are relative to ``<prefix><run>:``, so they can refer to no other key.

    ``sentinel``: a CP key that the read-back found. It is deleted last, so its absence means that another machine has
    removed the run's keys. Deleting them again would only write new tombstones.
    """

    prefix: str
    run: str
    names: dict[str, list[str]]  # by mode
    sentinel: str | None = None

    def __post_init__(self) -> None:
        check_run_id(self.run)
        if not self.names.keys() <= {"cp", "ap"}:
            raise ValueError("unknown mode")

    def key(self, name: str) -> str:
        return f"{self.prefix}{self.run}:{name}"

    @property
    def count(self) -> int:
        return sum(map(len, self.names.values())) + bool(self.sentinel)


def check_run_id(run: str) -> str:
    """Return the ID if it is safe in keys and file names. Raises ValueError."""
    if not re.fullmatch(r"[0-9a-f]{1,32}", run):
        raise ValueError("invalid run ID")
    return run


class KeyLog:
    """Builds a manifest. Call ``add`` for every record of a log, and add the same records to ``acks``."""

    def __init__(self, acks: Acks) -> None:
        self._acks = acks
        self._run: dict[str, Any] = {}
        self._ended = False
        self._coordination: set[str] = set()

    def add(self, record: dict[str, Any]) -> None:
        if record["type"] == "run":
            self._run = record
        elif record["type"] == "end":
            self._ended = True
        elif record["type"] in TYPES:
            # A long-lived lock whose grant was not logged expires by itself.
            self._coordination |= {"lock", "counter", record.get("lock", "lock")}

    def manifest(self) -> Manifest:
        writers = self._acks.writers
        cp_writers = {name: log for name, log in writers.items() if log.mode == "cp"}
        unlogged = {"lock", "counter"} if cp_writers and not self._ended else set()
        present = (
            f"{name}:w{seq}"
            for name, log in cp_writers.items()
            for seq in log.acked()
            if not is_register(seq) and state_name(log.state[seq]) == PRESENT
        )
        return {
            "prefix": self._run["prefix"],
            "run": self._run["run"],
            "registers": self._run["registers"],
            "writers": {name: {"mode": log.mode, "ranges": self._ranges(name)} for name, log in writers.items()},
            "coordination": sorted(self._coordination | unlogged),
            "sentinel": next(present, None),
        }

    def _ranges(self, writer: str) -> list[list[int]]:
        """Leaves out refused writes, because deleting a key that does not exist still writes a tombstone."""
        log, run = self._acks.writers[writer], self._run
        last = len(log.outcome) - 1
        if not self._ended:
            rate = min(run["rate"], keep_alive.RATE) if log.keep_alive else run["rate"]
            last += int(rate * (run["timeout"] + UNFLUSHED_SEC)) + 1
            if run.get("duration"):
                last = min(last, int(rate * run["duration"]) + 1)
        elif log.keep_alive:
            last += 1  # it abandons its last write without logging it
        ranges: list[list[int]] = []
        for seq in filter(log.may_be_applied, range(1, last + 1)):
            if ranges and ranges[-1][1] == seq - 1:
                ranges[-1][1] = seq
            else:
                ranges.append([seq, seq])
        return ranges


def expand(manifest: Manifest) -> RunKeys:
    """List a manifest's keys. Raises ValueError if there are too many."""
    if sum(abs(last - first) for w in manifest["writers"].values() for first, last in w["ranges"]) > MAX_WRITES:
        raise ValueError("too many writes")
    layout = Layout(manifest["prefix"], manifest["run"], manifest["registers"])
    names = {"cp": set(manifest["coordination"]), "ap": set()}
    for writer, writes in manifest["writers"].items():
        for first, last in writes["ranges"]:
            names[writes["mode"]].update(layout.name(writer, seq) for seq in range(first, last + 1))
    names["cp"] -= {manifest["sentinel"]}
    listed = {mode: sorted(found) for mode, found in names.items()}
    return RunKeys(layout.prefix, layout.run, listed, manifest["sentinel"])
