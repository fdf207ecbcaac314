"""`holdfast backup collect`: one backup of a running node. Changes nothing on the node; safe to run at any time.

It is cheap enough to run every few minutes: base files are hard-linked, and only the new part of each incremental file
is read and copied.
"""

from __future__ import annotations

import contextlib
import hashlib
import os
import shutil
import time
from collections.abc import Callable
from dataclasses import dataclass, field
from pathlib import Path
from typing import Any, BinaryIO

from .. import moments
from . import aof_files, clock_steps
from . import sets as backup_sets
from .aof_files import InvalidCommand, ScanResult
from .aof_links import KEEP_FREE, AofLinks, Held
from .clock_steps import NewWrites
from .errors import Damaged, Refused
from .file_lock import exclusive
from .node_facts import NodeFacts
from .sets import Base, Piece, Set

#: Before copying resumes, this many bytes before the resume offset must still match the previous copy.
TAIL_BYTES = 4096
#: How long to wait for the store lock, which a prune or a backup with a census may hold.
LOCK_TIMEOUT_SEC = 30.0
CLOCK = time.CLOCK_BOOTTIME


class Rewound(Exception):
    """An incremental file no longer matches its backup, for example because Redis truncated it after a failed write."""


@dataclass(slots=True)
class _Progress:
    bases: list[Base]
    pieces: list[Piece]
    closed: list[tuple[str, str, int]]
    new: NewWrites = field(default_factory=NewWrites)
    reach: int = 0
    highest: int | None = None  # the highest mark in the timeline so far
    # Set if timestamps went backward: (the lowest timestamp after a backward step, the highest before such a step).
    regression: tuple[int, int] | None = None
    unread: set[tuple[str, str]] = field(default_factory=set)
    damaged: list[Damaged] = field(default_factory=list)


def lock_store(store: Path) -> contextlib.AbstractContextManager[None]:
    """Keep collect and prune from running concurrently. Raises Refused after ``LOCK_TIMEOUT_SEC``."""
    refusal = Refused(f"another backup is running in {store}", "wait for it to finish")
    return exclusive(store / "lock", LOCK_TIMEOUT_SEC, refusal)


def boot() -> tuple[str, float]:
    """Return the boot ID and the uptime in seconds, which is independent of the wall clock."""
    return Path("/proc/sys/kernel/random/boot_id").read_text(encoding="ascii").strip(), time.clock_gettime(CLOCK)


class Collector:
    def __init__(self, data: Path, store: Path, node: str, read_facts: Callable[[], NodeFacts]) -> None:
        """``read_facts`` queries the running node."""
        self._hold, self._store, self._node, self._read_facts = AofLinks(data, store), store, node, read_facts
        self._data = data

    def run(
        self, census: Callable[[], dict[str, Any]] = dict, on_damage: Callable[[Damaged], None] = lambda _: None
    ) -> tuple[Set, Path]:
        """Take a backup, and return its set and the set's path.

        The result of ``census`` is added to the set's facts. ``on_damage`` is called for each damaged earlier set.
        """
        with lock_store(self._store):
            sets = [backup for _, backup in backup_sets.load_named(self._store, on_damage, brief=True)]
            if sets and sets[-1].node != self._node:
                raise Refused(f"{self._store} holds backups of {sets[-1].node}", "use a separate store for each node")
            self._hold.take()
            census_facts = census()
            started = boot()
            node = self._read_facts()
            node.facts.update(census_facts, boot=boot())
            node.check_aof_complete(self._data)
            # List the files only after the node has replied, so that they hold every command it ran before.
            held = self._hold.take()
            try:
                return self._collect(sets, held, node, started)
            except Rewound:
                return self._collect(sets, self._hold.take(force_new=True), node, started)

    def _collect(self, sets: list[Set], held: Held, node: NodeFacts, started: tuple[str, float]) -> tuple[Set, Path]:
        progress = _Progress([], [], [])
        manifests: list[tuple[str, str | None, tuple[str, ...]]] = []
        for timeline in sorted(held.names):
            manifests += [(timeline, base, incrs) for base, incrs in held.seen[timeline]]
            self._collect_timeline(timeline, sets, held, progress)
        progress.new.boot, progress.new.uptime = started
        doubt = clock_steps.ambiguous_range(sets, held.line, node.moment, progress.new)
        new_timeline = bool(sets) and sets[-1].listing[0] != held.line
        facts: dict[str, Any] = {
            **node.facts,
            "commands": progress.new.commands,
            "new_line": new_timeline,
            "damaged": [[d.path, d.cause, d.fix] for d in progress.damaged],
        }
        backup = Set(
            node.moment,
            self._node,
            (held.line, held.listing.base, held.listing.incrs),
            progress.reach,
            tuple(manifests),
            tuple(progress.bases),
            tuple(progress.pieces),
            tuple(progress.closed),
            doubt,
            facts,
        )
        path = backup_sets.write(self._store, moments.stamp(node.moment), backup)
        self._hold.release(held, progress.unread)
        return backup, path

    def _collect_timeline(self, timeline: str, sets: list[Set], held: Held, progress: _Progress) -> None:
        current = timeline == held.line
        bases = {b.name for s in sets for b in s.bases if b.line == timeline}
        closed = {incr for s in sets for name, incr, _ in s.closed if name == timeline}
        copied: dict[str, list[Piece]] = {}
        for piece in (p for s in sets for p in s.pieces if p.line == timeline):
            copied.setdefault(piece.incr, []).append(piece)
        known = [second for pieces in copied.values() for p in pieces for second, _ in p.marks]
        progress.new.last, progress.highest, progress.regression = None, max(known, default=None), None
        names = held.names[timeline]
        listed = [n for n in held.listing.incrs if n in names] if current else []
        active = listed[-1] if listed else ""
        for name in names:
            if ".base." in name and name not in bases:
                progress.bases.append(self._link_base(timeline, name))
        incrs = [n for n in names if ".incr." in n and n not in closed]
        for name in sorted(incrs, key=_sequence_key):
            self._collect_incr(timeline, name, copied.get(name, []), name == active, progress, current)
        if progress.regression:
            progress.new.regressions += (progress.regression,)

    def _link_base(self, timeline: str, name: str) -> Base:
        source, target = self._hold.path(timeline, name), self._store / "files" / timeline / name
        target.parent.mkdir(parents=True, exist_ok=True, mode=0o700)
        if not target.exists():
            os.link(source, target)
        size, digest = source.stat().st_size, hashlib.sha256()
        head = b""
        for block in backup_sets.blocks(target, size):
            head = head or block[:512]
            digest.update(block)
        return Base(timeline, name, size, digest.hexdigest(), aof_files.base_created_at(head))

    def _collect_incr(
        self, timeline: str, name: str, copied: list[Piece], active: bool, progress: _Progress, current: bool
    ) -> None:
        source, new = self._hold.path(timeline, name), progress.new
        last = max(copied, key=lambda p: p.end, default=None)
        start = last.end if last else 0
        with source.open("rb") as file:
            stat = os.fstat(file.fileno())
            size = stat.st_size
            if last and not self._same_tail(file, last, size):
                if current:
                    raise Rewound(name)
                return
            scanned, damage = _read(file, start, size)
        before = max((second for p in copied for second, _ in p.marks), default=new.last)
        marks = [second for second, _ in scanned.marks]
        if current and scanned.commands and not new.commands:
            new.first = before if scanned.unmarked else (marks[0] if marks else None)
        new.last = marks[-1] if marks else before
        for second in marks:
            if progress.highest is not None and second < progress.highest:
                low, top = progress.regression or (second, progress.highest)
                progress.regression = min(low, second), max(top, progress.highest)
            progress.highest = second if progress.highest is None else max(progress.highest, second)
        if scanned.end > start:
            progress.pieces.append(self._copy_piece(timeline, name, start, scanned.end, scanned.marks))
            new.commands += scanned.commands if current else 0
        if active:
            # If the file is damaged, set ``reach`` beyond the copied data, so that this backup never counts as
            # complete.
            progress.reach, new.at = size if damage else scanned.end, stat.st_mtime
        elif scanned.end == size:
            progress.closed.append((timeline, name, size))
        else:
            progress.unread.add((timeline, name))
            damage = damage or f"ends in the middle of a command that starts at byte {scanned.end}"
        if damage:
            progress.damaged.append(self._damage(source, damage, active))

    def _damage(self, held: Path, what: str, active: bool) -> Damaged:
        path = self._hold.source / held.name if active else held
        fix = (
            "later writes cannot be restored until the file is rewritten: run BGREWRITEAOF on the running node, then "
            "check its disk and log"
            if active
            else "check the node's disk and log; this hard link is all that remains of the file, so remove it only "
            "when the data after that byte is no longer needed"
        )
        return Damaged(f"{path} {what}: only the data before that point was backed up", fix, str(path))

    def _same_tail(self, file: Any, last: Piece, size: int) -> bool:
        if size < last.end:
            return False
        length = min(TAIL_BYTES, last.bytes)
        file.seek(last.end - length)
        try:
            with (self._store / "files" / last.path).open("rb") as copy:
                copy.seek(last.bytes - length)
                return bool(copy.read(length) == file.read(length))
        except FileNotFoundError:
            return True  # the piece was moved to the backup repository

    def _copy_piece(self, timeline: str, name: str, start: int, end: int, marks: tuple[tuple[int, int], ...]) -> Piece:
        directory = self._store / "files" / timeline
        directory.mkdir(parents=True, exist_ok=True, mode=0o700)
        space = shutil.disk_usage(directory)
        if space.free - (end - start) < space.total * KEEP_FREE:
            raise Refused(
                f"copying {end - start} bytes to {directory} would leave less than {KEEP_FREE:.0%} free, and a full "
                "disk stops the node",
                "free up space (`holdfast backup prune`) or enlarge the disk",
            )
        digest, temp = hashlib.sha256(), directory / ".piece.new"
        with self._hold.path(timeline, name).open("rb") as source, temp.open("wb") as out:
            source.seek(start)
            remaining = end - start
            while remaining:
                block = source.read(min(backup_sets.BLOCK, remaining))
                if not block:
                    raise Rewound(name)
                digest.update(block)
                out.write(block)
                remaining -= len(block)
            out.flush()
            os.fsync(out.fileno())
        piece = Piece(timeline, name, start, end, digest.hexdigest(), marks)
        temp.replace(self._store / "files" / piece.path)
        backup_sets.sync_directory(directory)
        return piece


def _read(file: BinaryIO, start: int, size: int) -> tuple[ScanResult, str]:
    """Scan up to the first damage. Return the result and a description of the damage, or ''."""
    try:
        return aof_files.scan(file, start, size), ""
    except InvalidCommand as damage:
        return aof_files.scan(file, start, damage.offset), f"has no valid command at byte {damage.offset}"


def _sequence_key(name: str) -> tuple[int, str]:
    digits = [part for part in name.split(".") if part.isdigit()]
    return (int(digits[0]) if digits else 0, name)
