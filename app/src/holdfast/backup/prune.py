"""`holdfast backup prune`: deletes backups that no restore within the retention period needs.

It keeps the newest usable base from before the cutoff, and the files that lead from it to the cutoff. A set is never
rewritten: it is deleted whole once none of its files is needed. The newest set and the last restore point are always
kept, however old they are.
"""

from __future__ import annotations

import math
from collections.abc import Callable, Sequence
from pathlib import Path

from .. import moments
from . import plan as backup_plan
from . import sets as backup_sets
from .census import Census
from .errors import Damaged
from .sets import Set


def _clamped(sets: Sequence[Set], cutoff: float) -> float:
    """Limit ``cutoff`` to the time of the newest set and of the last restore point: no later time can be restored."""
    last = max((c.last for c in backup_plan.chains(sets)), default=math.inf)
    return min(cutoff, last, math.floor(sets[-1].moment))


def needed(sets: Sequence[Set], cutoff: float) -> set[str]:
    """The paths under files/ that are needed to restore to ``cutoff`` or later. Pure."""
    usable = backup_plan.chains(sets)
    keep = [c for c in usable if c.first >= cutoff]
    # For each run of files, the newest chain that covers the cutoff.
    newest = {id(c.run): c for c in usable if c.first < cutoff <= c.last}
    keep += newest.values()
    kept = {p.path for c in keep for part in c.parts for p in part.pieces} | {c.base.path for c in keep if c.base}
    for backup in sets:
        census = Census.of(backup)
        if backup.moment >= cutoff:  # keep even unusable files, which may become part of a chain later
            kept |= (
                {p.path for p in backup.pieces} | {b.path for b in backup.bases} | ({census.path} if census else set())
            )
    return kept


def retained(sets: Sequence[Set], cutoff: float) -> list[Set]:
    """The sets to keep. Pure."""
    cutoff = _clamped(sets, cutoff)
    kept = needed(sets, cutoff)
    kept_sets = []
    for backup in sets:
        added = {p.path for p in backup.pieces} | {b.path for b in backup.bases}
        wanted = backup.moment >= cutoff or (backup.doubt is not None and backup.doubt[1] >= cutoff)
        if wanted or added & kept or _closes_kept_file(backup, sets, kept):
            kept_sets.append(backup)
    return kept_sets


def prune(store: Path, cutoff: float, on_damage: Callable[[Damaged], None]) -> tuple[int, int]:
    """Return the numbers of deleted sets and files. Raises Refused if there is no backup.

    Nothing is deleted while a set newer than the cutoff is damaged, because its files and their dependencies must still
    exist when it is recovered. A damaged set older than the cutoff is deleted.
    """
    damaged: list[Path] = []

    def record_damage(error: Damaged) -> None:
        damaged.append(Path(error.path))
        on_damage(error)

    named = backup_sets.load_named(store, record_damage, brief=True)
    if not named:
        backup_sets.load(store, on_damage)  # raises the appropriate error
    sets = [backup for _, backup in named]
    cutoff = _clamped(sets, cutoff)
    if any(moments.from_stamp(path.name) >= cutoff for path in damaged):
        return 0, 0
    kept_sets = retained(sets, cutoff)
    kept_ids = {id(backup) for backup in kept_sets}
    for path in [path for path, backup in named if id(backup) not in kept_ids] + damaged:
        path.unlink()  # delete sets before files, so that no set refers to a missing file
    kept = _files(kept_sets)
    files = 0
    for file in sorted((store / "files").rglob("*")):
        if file.is_file() and str(file.relative_to(store / "files")) not in kept:
            file.unlink()
            files += 1
    return len(sets) - len(kept_sets), files


def _files(sets: Sequence[Set]) -> set[str]:
    named = {p.path for s in sets for p in s.pieces} | {b.path for s in sets for b in s.bases}
    return named | {c.path for c in map(Census.of, sets) if c}


def _closes_kept_file(backup: Set, sets: Sequence[Set], kept: set[str]) -> bool:
    """Whether this set records the end of a kept file. Without that record, no later file could be replayed."""
    names = {(p.line, p.incr) for s in sets for p in s.pieces if p.path in kept}
    return any((line, incr) in names for line, incr, _ in backup.closed)
