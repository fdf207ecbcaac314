"""State shared by an instance's workers: a directory of small, atomically replaced files.

``worker-<pid>-<random>.json`` is one worker's view; ``forced.json`` holds the breaker overrides. The directory is on
tmpfs and lasts for one run of the instance, across worker restarts. Dead workers' files are ignored and removed.
"""

from __future__ import annotations

import contextlib
import fcntl
import json
import os
import secrets
import shutil
import tempfile
import time
from collections.abc import Iterator
from dataclasses import asdict, dataclass
from pathlib import Path
from typing import Any

#: A view older than this is ignored: its worker is hung, or its process id has been reused.
STALE_SEC = 10.0
#: What ``SharedState.changed`` returns until the first breaker is forced.
NEVER_FORCED = (0, 0)
MEMORY = Path("/dev/shm")  # noqa: S108


def make_directory() -> Path:
    """Create a private directory, on tmpfs if available."""
    on_memory = MEMORY if os.access(MEMORY, os.W_OK | os.X_OK) else None
    return Path(tempfile.mkdtemp(prefix="holdfast-", dir=on_memory))


def shared_directory() -> Path:
    """Create the workers' shared directory, removing any left by an earlier process with the same id."""
    parent = MEMORY if os.access(MEMORY, os.W_OK) else Path(tempfile.gettempdir())
    prefix = f"holdfast-{os.getpid()}-"
    for old in parent.glob(prefix + "*"):
        if old.is_dir() and not old.is_symlink() and old.stat().st_uid == os.getuid():
            shutil.rmtree(old, ignore_errors=True)
    made = Path(tempfile.mkdtemp(prefix=prefix, dir=parent))
    (made / "metrics").mkdir()
    return made


@dataclass(frozen=True, slots=True)
class Force:
    """A breaker override. ``state`` is OPEN or CLOSED. ``until`` is a Unix time, which all workers agree on."""

    state: str
    until: float
    actor: str


class SharedState:
    """Reads and writes the files that the workers share.

    Thread-safe. Their contents are trusted, because only the directory's owner can write to it.
    """

    def __init__(self, directory: Path) -> None:
        self._directory = directory
        self._own_file = directory / f"worker-{os.getpid()}-{secrets.token_hex(4)}.json"
        self._forced_file = directory / "forced.json"

    def publish(self, view: dict[str, Any]) -> None:
        _replace(self._own_file, {"pid": os.getpid(), "at": time.time(), **view})

    def leave(self) -> None:
        self._own_file.unlink(missing_ok=True)

    def workers(self) -> list[dict[str, Any]]:
        """Return the breaker states published by all live workers, including this one."""
        views = []
        for path in sorted(self._directory.glob("worker-*.json")):
            pid = path.name.split("-")[1]
            if not pid.isdecimal() or not _alive(int(pid)):
                path.unlink(missing_ok=True)
                continue
            view = _read(path)
            if view is not None and abs(time.time() - view["at"]) < STALE_SEC:
                views.append(view)
        return views

    def changed(self) -> tuple[int, int]:
        """A fingerprint of the overrides file, which changes whenever the file is rewritten."""
        try:
            found = self._forced_file.stat()
        except OSError:
            return NEVER_FORCED
        return (found.st_ino, found.st_mtime_ns)

    def forced(self) -> dict[str, Force]:
        """The active overrides, by node."""
        now = time.time()
        return {n: f for n, f in self._all_forced().items() if f.until > now}

    def force(self, node: str, force: Force | None) -> Force | None:
        """Set the override for ``node``, or clear it with None. Returns the previously active one."""
        with self._locked():
            forced = self._all_forced()
            before = forced.pop(node, None)
            if force is not None:
                forced[node] = force
            if force is not None or before is not None:
                self._write(forced)
        return before if before is not None and before.until > time.time() else None

    def drop_expired(self) -> dict[str, Force]:
        """Remove and return expired overrides. Exactly one worker gets each, and should log it."""
        if all(f.until > time.time() for f in self._all_forced().values()):
            return {}
        with self._locked():
            now, forced = time.time(), self._all_forced()
            ended = {n: f for n, f in forced.items() if f.until <= now}
            if ended:
                self._write({n: f for n, f in forced.items() if n not in ended})
        return ended

    def _all_forced(self) -> dict[str, Force]:
        return {n: Force(**fields) for n, fields in (_read(self._forced_file) or {}).items()}

    def _write(self, forced: dict[str, Force]) -> None:
        _replace(self._forced_file, {n: asdict(f) for n, f in forced.items()})

    @contextlib.contextmanager
    def _locked(self) -> Iterator[None]:
        """An exclusive lock across workers, held only while one small file is replaced."""
        with (self._directory / "forced.lock").open("w") as lock:
            fcntl.flock(lock, fcntl.LOCK_EX)
            yield


def _replace(path: Path, content: dict[str, Any]) -> None:
    part = path.with_name(f".{path.name}.{secrets.token_hex(4)}")
    part.write_text(json.dumps(content), encoding="utf-8")
    part.replace(path)


def _read(path: Path) -> dict[str, Any] | None:
    try:
        content = json.loads(path.read_text(encoding="utf-8"))
    except (OSError, ValueError):
        return None
    return content if isinstance(content, dict) else None


def _alive(pid: int) -> bool:
    try:
        os.kill(pid, 0)
    except ProcessLookupError:
        return False
    except PermissionError:
        return True
    return True
