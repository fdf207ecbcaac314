"""Plans a point-in-time restore: which files to replay, and how much of each. Pure.

The target time T is a whole second on the node's clock. Invariant: a plan includes every write that ran before T, and
none that started after T. With clocks accurate to a second, it includes every write acknowledged a second before T, and
none started a second after T. This holds because:

- the cut is at the first mark at or after T, and a mark precedes the first command of its second;
- a base is used only if it was created no later than T, so it holds no later write;
- a file is replayed after another only if a Redis manifest listed them in that order and the first is complete;
- a chain covers T only if it has a mark at or after T, or a backup after T captured everything the node had run.
"""

from __future__ import annotations

import math
import operator
from collections.abc import Callable, Sequence
from dataclasses import dataclass, field
from itertools import pairwise
from typing import Any

from .. import moments
from .errors import Refused
from .sets import Base, Piece, Set

Marks = Callable[[Piece], tuple[tuple[int, int], ...]]


@dataclass(frozen=True, slots=True)
class Part:
    """The first ``take`` bytes of an incremental file, in pieces."""

    incr: str
    take: int
    pieces: tuple[Piece, ...]


@dataclass(frozen=True, slots=True)
class Plan:
    """The files to restore. ``moment``: the target time. ``newest``: restore everything that was backed up."""

    moment: float
    newest: bool
    line: str
    base: Base | None
    parts: tuple[Part, ...]

    @property
    def bytes(self) -> int:
        return (self.base.bytes if self.base else 0) + sum(p.take for p in self.parts)

    def as_json(self) -> dict[str, Any]:
        """The metadata that is stored in a restored directory."""
        return {
            "moment": self.moment,
            "newest": self.newest,
            "line": self.line,
            "base": self.base.name if self.base else None,
            "parts": [[p.incr, p.take] for p in self.parts],
        }

    def matches(self, metadata: dict[str, Any]) -> bool:
        """Whether ``metadata`` describes this plan, or one that reaches the same point from an older base."""
        expected, theirs = self.as_json(), metadata.get("parts")
        if any(metadata.get(name) != expected[name] for name in ("moment", "newest", "line")) or not isinstance(
            theirs, list
        ):
            return False
        ours, theirs = ([part for part in parts if part[1:] != [0]] for parts in (expected["parts"], theirs))
        overlap = min(len(ours), len(theirs))
        return ours == theirs or (overlap > 0 and ours[-overlap:] == theirs[-overlap:])


@dataclass(slots=True)
class Run:
    """Consecutive incremental files without a gap. They are complete up to the second ``last``."""

    parts: list[Part] = field(default_factory=list)
    last: float = -math.inf


@dataclass(slots=True)
class Chain:
    """A base file, plus the incremental files to replay on it: those of ``run`` from index ``at``.

    A chain can restore any time from ``first`` to ``last``.
    """

    line: str
    base: Base | None
    run: Run
    at: int
    first: float
    last: float

    @property
    def parts(self) -> list[Part]:
        return self.run.parts[self.at :]

    def cut(self, to: int, marks: Marks) -> tuple[int, int] | None:
        """Return (part index, file offset) of the first mark at or after ``to``.

        The highest mark of each piece is enough to find the right piece. ``marks`` then loads all marks of that one.
        """
        for number, part in enumerate(self.parts):
            for piece in part.pieces:
                if any(second >= to for second, _ in piece.marks):
                    return number, next(at for second, at in marks(piece) if second >= to)
        return None


@dataclass(slots=True)
class _Timeline:
    name: str
    begins: float
    ends: float = math.inf
    bases: dict[str, Base] = field(default_factory=dict)
    pieces: dict[str, list[Piece]] = field(default_factory=dict)
    closed: dict[str, int] = field(default_factory=dict)
    heads: dict[str | None, str] = field(default_factory=dict)  # base -> the first file after it
    follows: dict[str, str] = field(default_factory=dict)
    checkpoints: list[tuple[float, str, int]] = field(default_factory=list)

    def add_manifest(self, base: str | None, incrs: tuple[str, ...]) -> None:
        if incrs:
            self.heads[base] = incrs[0]
        self.follows.update(pairwise(incrs))

    def runs(self) -> list[Run]:
        found: list[Run] = []
        for incr in (i for i in self.incrs() if i not in self.follows.values()):
            run, continues, name = Run(), False, incr
            while True:
                pieces = _contiguous(self.pieces.get(name, []))
                size = pieces[-1].end if pieces else 0
                if not continues:
                    run = Run()
                    found.append(run)
                run.parts.append(Part(name, size, tuple(pieces)))
                # Unless this file is closed and fully backed up, the next one cannot be replayed after it.
                continues = self.closed.get(name) == size
                if name not in self.follows:
                    break
                name = self.follows[name]
        for run in found:
            sizes = {part.incr: part.take for part in run.parts}
            seconds = [s for part in run.parts for p in part.pieces for s, _ in p.marks]
            seconds += [math.floor(moment) for moment, incr, reach in self.checkpoints if sizes.get(incr, -1) >= reach]
            run.last = max(seconds, default=-math.inf)
        return found

    def incrs(self) -> set[str]:
        return {*self.heads.values(), *self.follows, *self.follows.values()}


def chains(sets: Sequence[Set], without: frozenset[str] = frozenset()) -> list[Chain]:
    """Return the chains that have a restore point, oldest first. ``without``: the paths of damaged bases to skip."""
    return [c for c in _all_chains(sets, without) if c.first <= c.last]


def _all_chains(sets: Sequence[Set], without: frozenset[str]) -> list[Chain]:
    found = []
    for timeline in _timelines(sets):
        positions = {part.incr: (run, at) for run in timeline.runs() for at, part in enumerate(run.parts)}
        for name, head in timeline.heads.items():
            base = timeline.bases.get(name) if name else None
            if name and (base is None or base.made is None or base.path in without):
                continue
            run, at = positions[head]
            first = max(timeline.begins, base.made if base and base.made else 0)
            found.append(Chain(timeline.name, base, run, at, first, min(run.last, timeline.ends)))
    return sorted(found, key=lambda c: (c.line, c.first))


def _timelines(sets: Sequence[Set]) -> list[_Timeline]:
    found: dict[str, _Timeline] = {}
    for backup in sorted(sets, key=lambda s: s.moment):
        for base in backup.bases:
            _timeline(found, base.line).bases[base.name] = base
        for piece in backup.pieces:
            _timeline(found, piece.line).pieces.setdefault(piece.incr, []).append(piece)
        for name, incr, size in backup.closed:
            _timeline(found, name).closed[incr] = size
        for name, first, listed in (*backup.seen, backup.listing):
            _timeline(found, name).add_manifest(first, listed)
        incrs = backup.listing[2]
        _timeline(found, backup.listing[0]).checkpoints.append(
            (backup.moment, incrs[-1] if incrs else "", backup.reach)
        )
    timelines = [found[name] for name in sorted(found)]
    timelines[0].begins = math.floor(moments.from_stamp(timelines[0].name))
    for older, newer in pairwise(timelines):
        older.ends = newer.begins  # a restored node's files contain old marks, which belong to the older timeline
    return timelines


def _timeline(found: dict[str, _Timeline], name: str) -> _Timeline:
    if name not in found:
        found[name] = _Timeline(name, math.ceil(moments.from_stamp(name)))
    return found[name]


def _contiguous(pieces: list[Piece]) -> list[Piece]:
    kept: list[Piece] = []
    for piece in sorted(pieces, key=lambda p: (p.start, -p.end)):
        at = kept[-1].end if kept else 0
        if piece.start == at and piece.end > at:
            kept.append(piece)
    return kept


def choose(
    sets: Sequence[Set],
    to: int | None,
    without: frozenset[str] = frozenset(),
    marks: Marks = operator.attrgetter("marks"),
) -> Plan:
    """Plan a restore to ``to`` in whole seconds, or to the newest backup if it is None. Raises Refused.

    ``marks`` returns all marks of a piece, in case ``sets`` holds only the highest.
    """
    usable = chains(sets, without)
    if to is None:
        newest = max(sets, key=lambda s: s.moment)
        candidates = [
            c for c in _all_chains(sets, without) if c.line == newest.listing[0] and c.last >= math.floor(newest.moment)
        ]
        if not candidates:
            raise Refused("the newest backup is incomplete", f"choose a time in {_windows(usable) or 'another store'}")
        return Plan(newest.moment, True, candidates[-1].line, candidates[-1].base, tuple(candidates[-1].parts))
    for backup in sets:
        if backup.doubt and backup.doubt[0] < to <= backup.doubt[1]:
            raise Refused(
                f"timestamps between {moments.format_time(backup.doubt[0])} and {moments.format_time(backup.doubt[1])} "
                "are ambiguous: "
                "the node's clock went backward, or it ran without aof-timestamp-enabled",
                "choose a time outside that range",
            )
    if not usable:
        raise Refused("these backups do not support a point-in-time restore", "restore newest, or collect again")
    candidates = [c for c in usable if c.first <= to <= c.last]
    if not candidates:
        where = "before the first restore point" if to < usable[0].first else "not"
        if to > max(c.last for c in usable):
            where = "after the last restore point"
        raise Refused(
            f"{moments.format_time(to)} is {where} in the backups",
            f"choose a time in {_windows(usable)}, or collect again",
        )
    # Prefer the newest base, which has the least to replay, but avoid one created in the target second: it may hold
    # writes from that second.
    chain = max(candidates, key=lambda c: (c.line, c.first < to, c.first))
    cut = chain.cut(to, marks)
    if cut is None:
        return Plan(to, False, chain.line, chain.base, tuple(chain.parts))
    parts = [*chain.parts[: cut[0]], _truncated(chain.parts[cut[0]], cut[1])]
    return Plan(to, False, chain.line, chain.base, tuple(parts))


def _truncated(part: Part, at: int) -> Part:
    return Part(part.incr, at, tuple(p for p in part.pieces if p.start < at))


def leading_to(sets: Sequence[Set], plan: Plan) -> list[Part]:
    """Return the incremental files from the last gap up to the plan's target, including those before its base."""
    for chain in _all_chains(sets, frozenset()):
        if (chain.line, chain.base) == (plan.line, plan.base):
            return [*chain.run.parts[: chain.at], *plan.parts]
    return list(plan.parts)


def windows(sets: Sequence[Set]) -> str:
    """Format the restorable time ranges: "2026-05-01T10:00:00Z to 2026-05-01T10:20:00Z, ..."."""
    return _windows(chains(sets))


def _windows(usable: Sequence[Chain]) -> str:
    return ", ".join(f"{moments.format_time(a)} to {moments.format_time(b)}" for a, b in _spans(usable))


def spans(sets: Sequence[Set]) -> list[tuple[float, float]]:
    """The first and last second of each restorable time range."""
    return _spans(chains(sets))


def _spans(usable: Sequence[Chain]) -> list[tuple[float, float]]:
    merged: list[tuple[float, float]] = []
    for chain in sorted(usable, key=lambda c: c.first):
        if merged and chain.first <= merged[-1][1] + 1:
            merged[-1] = (merged[-1][0], max(merged[-1][1], chain.last))
        else:
            merged.append((chain.first, chain.last))
    return merged
