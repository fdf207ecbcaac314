"""`holdfast backup restore`: builds a data directory from a plan, atomically.

Files are verified while they are copied into a temporary directory, which is then renamed to the target. The last
command in the restored AOF sets the guard to *recovering* with a new incarnation. So however the node is started, it
does not vote and its outbox is not replicated until it has been repaired.
"""

from __future__ import annotations

import contextlib
import json
import os
import shutil
from collections.abc import Iterator
from pathlib import Path
from typing import Any

from .. import moments
from ..nodes import scripts
from ..nodes.guard import RECOVERING
from . import aof_files
from . import sets as backup_sets
from .aof_files import DIRECTORY, MANIFEST
from .errors import Damaged, Refused
from .file_lock import exclusive
from .plan import Plan

#: Headroom for Redis's writes at startup and for file system overhead.
SPARE_SHARE, SPARE_BYTES = 0.1, 16 * 1024 * 1024
#: Records the time that the directory was restored to. `verify` requires it.
METADATA_FILE = "restored.json"
BASE, INCR = "appendonly.aof.1.base", "appendonly.aof.{}.incr.aof"


def restore(store: Path, plan: Plan, into: Path, incarnation: str) -> int:
    """Build the data directory ``into``, and return the number of bytes written.

    ``into`` must be an empty directory or not exist. Raises Refused and Damaged.
    """
    _check_target(into)
    _check_sizes(store, plan)
    _check_space(plan, into.parent)
    with _staging_directory(into) as staging:
        try:
            written = _build(store, plan, staging, incarnation)
            if into.exists():
                into.rmdir()
            staging.rename(into)
        except OSError as error:
            shutil.rmtree(staging, ignore_errors=True)
            raise Refused(
                f"{into}: {error.strerror}", "nothing was restored; free up space or choose another location"
            ) from None
        except BaseException:
            shutil.rmtree(staging, ignore_errors=True)
            raise
        backup_sets.sync_directory(into.parent)
        return written


def _check_target(into: Path) -> None:
    if not into.parent.is_dir():
        raise Refused(f"{into.parent} is not a directory", "create it first")
    if into.is_symlink() or (into.exists() and (not into.is_dir() or any(into.iterdir()))):
        raise Refused(
            f"{into} exists and is not an empty directory", "choose another path; a restore never overwrites data"
        )


def _check_sizes(store: Path, plan: Plan) -> None:
    """Check that every needed file exists and has the right size. Checksums are verified during the copy."""
    expected = [(plan.base.path, plan.base.bytes)] if plan.base else []
    expected += [(p.path, p.bytes) for part in plan.parts for p in part.pieces]
    for name, size in expected:
        path = store / "files" / name
        actual = path.stat().st_size if path.exists() else None
        if actual != size:
            what = "is missing" if actual is None else f"has {actual} bytes instead of {size}"
            raise Damaged(f"{path} {what}", backup_sets.DAMAGE_FIX, str(path))


def _check_space(plan: Plan, where: Path) -> None:
    needed = int(plan.bytes * (1 + SPARE_SHARE)) + SPARE_BYTES
    free = shutil.disk_usage(where).free
    if free < needed:
        raise Refused(f"{where} has {free} bytes free; the restore needs {needed}", "free up space or use another disk")


@contextlib.contextmanager
def _staging_directory(into: Path) -> Iterator[Path]:
    """Lock the target and yield a temporary path to build in, after removing any leftovers of a killed restore."""
    lock_path, staging = into.parent / f".{into.name}.restore.lock", into.parent / f".{into.name}.restoring"
    refusal = Refused(f"another restore into {into} is running", "wait for it to finish")
    with exclusive(lock_path, timeout_sec=0, refusal=refusal):
        if staging.exists():
            shutil.rmtree(staging)
        try:
            yield staging
        finally:
            lock_path.unlink(missing_ok=True)


def _build(store: Path, plan: Plan, staging: Path, incarnation: str) -> int:
    directory = staging / DIRECTORY
    directory.mkdir(parents=True, mode=0o700)
    base, written = None, 0
    if plan.base:
        base = BASE + plan.base.name[plan.base.name.rindex(".") :]
        source = backup_sets.check(store / "files" / plan.base.path, plan.base.bytes, plan.base.sha256)
        written += _write(directory / base, source)
    names = [INCR.format(number) for number in range(1, max(len(plan.parts), 1) + 1)]
    for number, name in enumerate(names):
        chunks: Iterator[bytes] = iter(())
        if number < len(plan.parts):
            chunks = _pieces(store, plan, number)
        trailer = (
            _recovering_commands(incarnation, "restored from a backup", plan.moment)
            if number == len(names) - 1
            else b""
        )
        written += _write(directory / name, chunks, trailer)
    _write(directory / MANIFEST, iter([aof_files.manifest_text(base, names).encode()]))
    backup_sets.sync_directory(directory)
    _write(staging / METADATA_FILE, iter([(json.dumps(plan.as_json()) + "\n").encode()]))
    return written


def plan_of(directory: Path) -> dict[str, Any]:
    """Read the metadata of a restored directory. Raises Refused."""
    path = directory / METADATA_FILE
    try:
        metadata = json.loads(path.read_text(encoding="ascii"))
        if isinstance(metadata, dict) and isinstance(metadata.get("moment"), int | float):
            return metadata
    except (OSError, ValueError):
        pass
    raise Refused(f"{directory} was not restored: {path} is missing or invalid", "run `holdfast backup restore` first")


def _pieces(store: Path, plan: Plan, number: int) -> Iterator[bytes]:
    remaining = plan.parts[number].take
    for piece in plan.parts[number].pieces:
        for block in backup_sets.check(store / "files" / piece.path, piece.bytes, piece.sha256):
            yield block[:remaining]
            remaining -= min(remaining, len(block))


def mark(directory: Path, incarnation: str, reason: str) -> Path:
    """Mark an old data directory as recovering, because it lacks later writes and its node must not vote.

    Appends the same commands as a restore and returns the file. Safe to repeat. No node may be running on
    ``directory``. Raises Refused and Damaged.
    """
    aof_dir = directory / DIRECTORY
    try:
        listing = aof_files.parse_manifest((aof_dir / MANIFEST).read_text(encoding="ascii", errors="replace"))
    except OSError as error:
        raise Refused(f"{aof_dir / MANIFEST}: {error.strerror}", "give a node's data directory") from None
    if not listing.incrs:
        raise Refused(f"{aof_dir / MANIFEST} lists no incremental file", "no node ever ran here; restore it instead")
    path = aof_dir / listing.incrs[-1]
    with path.open("r+b") as file:
        size = file.seek(0, os.SEEK_END)
        valid_end = aof_files.scan(file, 0, size).end
        if valid_end != size:
            raise Damaged(
                f"{path} ends in the middle of a command, {size - valid_end} bytes after the last complete one",
                "run `redis-check-aof --fix` on a copy, or restore the node from the other nodes",
                str(path),
            )
        file.seek(size)
        file.write(_recovering_commands(incarnation, reason))
        file.flush()
        os.fsync(file.fileno())
    return path


def _write(path: Path, chunks: Iterator[bytes], trailer: bytes = b"") -> int:
    with path.open("wb") as out:
        for block in chunks:
            out.write(block)
        out.write(trailer)
        out.flush()
        os.fsync(out.fileno())
        return out.tell()


def _recovering_commands(incarnation: str, reason: str, moment: float | None = None) -> bytes:
    """Encode the AOF commands that set the guard to recovering. ``moment`` is the restore's target time, if any."""
    guard = (scripts.GUARD, "state", RECOVERING, "incarnation", incarnation, "reason", reason)
    restored: tuple[str, ...] = ("HDEL", scripts.GUARD, "restored_to")
    if moment is not None:
        restored = ("HSET", scripts.GUARD, "restored_to", moments.format_time(moment))
    unconfirm = _command("HDEL", scripts.GUARD, "confirmed")
    return _command("SELECT", "0") + _command("HSET", *guard) + _command(*restored) + unconfirm


def _command(*words: str) -> bytes:
    parts = [f"${len(w.encode())}\r\n{w}\r\n" for w in words]
    return (f"*{len(words)}\r\n" + "".join(parts)).encode()
