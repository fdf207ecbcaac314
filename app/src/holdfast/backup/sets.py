"""A backup set: a JSON file that records when a backup was taken, of which node, and which files it added.

    store/sets/<moment>.json      one per backup, with its own checksum
    store/files/<line>/<name>     a base: a hard link to the node's own file, which never changes
    store/files/<line>/<incr>.<from>-<to>   a piece of an incremental file: whole commands, never changed afterwards
    store/held/                   hard links to what the next backup needs (aof_links.py); not part of a backup

Everything under sets/ and files/ is written once, so a tool that copies it off the host copies only what is new.
"""

from __future__ import annotations

import contextlib
import hashlib
import json
import os
from collections.abc import Callable, Iterator
from dataclasses import asdict, dataclass, field, replace
from pathlib import Path
from typing import Any

from .. import moments
from .errors import Damaged, Refused

FORMAT = 1
BLOCK = 1024 * 1024
DAMAGE_FIX = "recover this file from the backup repository; restore points that do not need it are unaffected"


@dataclass(frozen=True, slots=True)
class Base:
    """A base file. ``made`` is the second at which Redis started writing it, or None if unknown."""

    line: str
    name: str
    bytes: int
    sha256: str
    made: int | None

    @property
    def path(self) -> str:
        return f"{self.line}/{self.name}"


@dataclass(frozen=True, slots=True)
class Piece:
    """Bytes ``start`` to ``end`` of an incremental file; ``marks``: (second, offset in the whole file)."""

    line: str
    incr: str
    start: int
    end: int
    sha256: str
    marks: tuple[tuple[int, int], ...]

    @property
    def path(self) -> str:
        return f"{self.line}/{self.incr}.{self.start}-{self.end}"

    @property
    def bytes(self) -> int:
        return self.end - self.start


@dataclass(frozen=True, slots=True)
class Set:
    """The metadata of one backup. The field names are part of the stored format.

    ``moment``: the node's clock in seconds. Every earlier command is in the store.
    ``listing``: the manifest at that time, as (timeline, base, incrs). ``reach``: the length of its last incr.
    ``seen``: every manifest since the previous set, in the same form.
    ``closed``: (timeline, incr, bytes) for files that have reached their final size.
    ``doubt``: the (start, end) of a range with ambiguous or missing timestamps (clock_steps.py).
    ``facts``: node metadata for operators and `verify`.
    """

    moment: float
    node: str
    listing: tuple[str, str | None, tuple[str, ...]]
    reach: int
    seen: tuple[tuple[str, str | None, tuple[str, ...]], ...]
    bases: tuple[Base, ...]
    pieces: tuple[Piece, ...]
    closed: tuple[tuple[str, str, int], ...]
    doubt: tuple[float, float] | None = None
    facts: dict[str, Any] = field(default_factory=dict)


def write(store: Path, name: str, backup: Set) -> Path:
    body = json.dumps(asdict(backup), sort_keys=True)
    text = json.dumps({"format": FORMAT, "sha256": hashlib.sha256(body.encode()).hexdigest()}) + "\n" + body + "\n"
    (store / "sets").mkdir(exist_ok=True, mode=0o700)
    path, temp = store / "sets" / f"{name}.json", store / "sets" / f".{name}.new"
    while path.exists():  # possible if the clock went backward
        path = path.with_name(f"{path.stem}x.json")
    with temp.open("w", encoding="ascii") as out:
        out.write(text)
        out.flush()
        os.fsync(out.fileno())
    temp.replace(path)
    sync_directory(path.parent)
    return path


def sync_directory(path: Path) -> None:
    handle = os.open(path, os.O_RDONLY | os.O_DIRECTORY)
    try:
        os.fsync(handle)
    finally:
        os.close(handle)


def read(path: Path, brief: bool = False) -> Set:
    """Read one set. With ``brief``, keep only the highest mark of each piece. Raises Damaged."""
    try:
        head, body, rest = path.read_text(encoding="ascii").split("\n")
        header = json.loads(head)
        if rest or header["sha256"] != hashlib.sha256(body.encode()).hexdigest():
            raise ValueError
        if header["format"] != FORMAT:
            raise Refused(f"{path} has format {header['format']}", "use the version of holdfast that wrote it")
        data: dict[str, Any] = json.loads(body)
    except (ValueError, KeyError, TypeError):
        raise Damaged(f"the backup set {path} is damaged", DAMAGE_FIX, str(path)) from None
    except OSError as error:
        raise Damaged(f"the backup set {path}: {error.strerror}", DAMAGE_FIX, str(path)) from None
    if brief:
        for piece in data["pieces"]:
            piece["marks"] = [max(piece["marks"])] if piece["marks"] else []
    line, base, incrs = data["listing"]
    return Set(
        data["moment"],
        data["node"],
        (line, base, tuple(incrs)),
        data["reach"],
        tuple((a, b, tuple(c)) for a, b, c in data["seen"]),
        tuple(Base(**b) for b in data["bases"]),
        tuple(Piece(**{**p, "marks": tuple((s, o) for s, o in p["marks"])}) for p in data["pieces"]),
        tuple((a, b, c) for a, b, c in data["closed"]),
        tuple(data["doubt"]) if data["doubt"] else None,
        data["facts"],
    )


def paths(store: Path) -> list[Path]:
    """The paths of all sets, oldest first."""
    return sorted((store / "sets").glob("[0-9]*.json"))


def load(store: Path, on_damage: Callable[[Damaged], None], brief: bool = False) -> list[Set]:
    """Load all sets, oldest first. Raises Refused if there are none, or if they belong to different nodes."""
    damaged: list[Damaged] = []

    def record_damage(error: Damaged) -> None:
        damaged.append(error)
        on_damage(error)

    sets = [backup for _, backup in load_named(store, record_damage, brief)]
    if not sets:
        if damaged:
            raise damaged[-1]
        raise Refused(f"there is no backup in {store}", "give the directory that contains sets/ and files/")
    nodes = sorted({s.node for s in sets})
    if len(nodes) > 1:
        raise Refused(f"{store} holds backups of {', '.join(nodes)}", "use a separate store for each node")
    return sets


def load_named(store: Path, on_damage: Callable[[Damaged], None], brief: bool = False) -> list[tuple[Path, Set]]:
    """Load all sets with their paths. A damaged set is skipped and reported to ``on_damage``.

    It may have recorded ambiguous timestamps, so the whole range between its neighbors is treated as ambiguous.
    """
    sets: list[tuple[Path, Set]] = []
    skipped = False
    for path in paths(store):
        try:
            backup = read(path, brief)
        except Damaged as error:
            on_damage(error)
            skipped = True
            continue
        if skipped:
            since = sets[-1][1].moment if sets else moments.from_stamp(backup.listing[0])
            low, high = backup.doubt or (since, backup.moment)
            backup = replace(backup, doubt=(min(low, since), max(high, backup.moment)))
            skipped = False
        sets.append((path, backup))
    return sets


def all_marks(store: Path) -> Callable[[Piece], tuple[tuple[int, int], ...]]:
    """Return a function that loads all marks of a piece, for sets that were read with ``brief``.

    The function raises Damaged if the piece's set has become unreadable.
    """

    def find(piece: Piece) -> tuple[tuple[int, int], ...]:
        for path in reversed(paths(store)):
            with contextlib.suppress(Damaged):
                for other in read(path).pieces:
                    if (other.path, other.sha256) == (piece.path, piece.sha256):
                        return other.marks
        raise Damaged(f"no backup set in {store} refers to {piece.path} any more", DAMAGE_FIX)

    return find


def blocks(path: Path, size: int) -> Iterator[bytes]:
    """Yield the first ``size`` bytes in blocks. Raises Damaged if the file is shorter or unreadable."""
    try:
        with path.open("rb") as source:
            while size:
                block = source.read(min(BLOCK, size))
                if not block:
                    raise Damaged(f"{path} is truncated: {size} bytes are missing", DAMAGE_FIX, str(path))
                size -= len(block)
                yield block
    except OSError as error:
        raise Damaged(f"{path}: {error.strerror}", DAMAGE_FIX, str(path)) from None


def check(path: Path, size: int, sha256: str) -> Iterator[bytes]:
    """Yield a file's blocks. Raises Damaged after the last one if the size or checksum is wrong."""
    digest = hashlib.sha256()
    for block in blocks(path, size):
        digest.update(block)
        yield block
    if digest.hexdigest() != sha256:
        raise Damaged(f"{path} is corrupt: checksum mismatch", DAMAGE_FIX, str(path))
    if path.stat().st_size != size:
        raise Damaged(f"{path} is longer than when it was backed up", DAMAGE_FIX, str(path))
