"""Hard-links each append-only file of a node as soon as it appears, so that an AOF rewrite loses no history.

Redis deletes the old incremental files when a rewrite finishes. A hard link costs no space or time, and sees later
appends. Redis's manifests give the order of the files. Every observed manifest is logged, and two files are chained
only if one manifest listed both (backup/plan.py). A file that came and went between two polls therefore leaves a known
gap, and is never silently skipped.

A *timeline* (``line`` in stored data) is one unbroken history of a data directory. A new one starts when the directory
shares no file with the held links: it was restored, emptied, resynced, or rewritten while no watcher ran.
"""

from __future__ import annotations

import contextlib
import ctypes
import errno
import fcntl
import json
import os
import secrets
import select
import shutil
import time
from collections.abc import Iterator
from dataclasses import dataclass
from pathlib import Path

from .. import moments
from . import aof_files
from .aof_files import Manifest
from .errors import Refused

TRIES = 200
PAUSE_SEC = 0.01
#: Backups must not fill Redis's disk. Below this fraction of free space, links to files that Redis no longer uses are
#: dropped.
KEEP_FREE = 0.1
_IN_CREATE, _IN_MOVED_TO = 0x100, 0x80


@dataclass(frozen=True, slots=True)
class Held:
    """A snapshot of the AOF files that are hard-linked under held/ in the store.

    ``line``: the current timeline. ``is_new``: this snapshot started it.
    ``names`` and ``seen``: the linked files and the logged manifests of each timeline.
    """

    line: str
    listing: Manifest
    is_new: bool
    names: dict[str, list[str]]
    seen: dict[str, list[tuple[str | None, tuple[str, ...]]]]


class AofLinks:
    """The hard links for one node. ``store`` must be on the same file system as its data directory, ``data``."""

    def __init__(self, data: Path, store: Path) -> None:
        self.source, self.store = data / aof_files.DIRECTORY, store
        self.held = store / "held"
        if not self.source.is_dir():
            raise Refused(f"{self.source} is not a directory", "give the node's data directory, with AOF enabled")
        try:
            self.held.mkdir(parents=True, exist_ok=True, mode=0o700)
        except OSError as error:
            raise Refused(f"{store}: {error.strerror}", "give a writable --store") from None

    @contextlib.contextmanager
    def locked(self) -> Iterator[None]:
        with (self.held / "lock").open("w") as lock:
            fcntl.flock(lock, fcntl.LOCK_EX)
            yield

    def timelines(self) -> list[str]:
        """The timelines, oldest first. The last is the current one."""
        return sorted(p.name for p in self.held.iterdir() if p.is_dir())

    def take(self, force_new: bool = False) -> Held:
        """Link the files in the manifest, and log the manifest. ``force_new`` starts a new timeline."""
        created = ""
        with self.locked():
            for _ in range(TRIES):
                listing = aof_files.parse_manifest(self._manifest())
                timeline = "" if force_new and not created else self._current_timeline(listing)
                if not timeline:
                    timeline = created = self._start_timeline()
                if not self._link(timeline, listing):
                    time.sleep(PAUSE_SEC)
                    continue
                self._log_manifest(timeline, listing)
                if aof_files.parse_manifest(self._manifest()).files == listing.files:
                    timelines = self.timelines()
                    names, seen = {n: self.names(n) for n in timelines}, {n: self.seen(n) for n in timelines}
                    return Held(timeline, listing, timeline == created, names, seen)
        raise Refused(
            f"{self.source} changed {TRIES} times while being read, or lists a missing file",
            "check the node's log; if the node is healthy, run this again",
        )

    def _manifest(self) -> str:
        try:
            return (self.source / aof_files.MANIFEST).read_text(encoding="ascii", errors="replace")
        except OSError as error:
            raise Refused(
                f"{self.source / aof_files.MANIFEST}: {error.strerror}",
                "run the node with appendonly yes, and this command with permission to read its files",
            ) from None

    def _current_timeline(self, listing: Manifest) -> str:
        """Return the timeline that ``listing`` continues, or '' if there is none."""
        timelines = self.timelines()
        if not timelines or not self._read_log(timelines[-1])[1]:
            return ""  # a torn log entry may have held the order of the files, so treat it as a gap
        shared = 0
        for name in listing.files:
            link = self.held / timelines[-1] / name
            if not link.exists():
                continue
            with contextlib.suppress(FileNotFoundError):
                if not link.samefile(self.source / name):
                    return ""  # a different file with the same name
                shared += 1
        return timelines[-1] if shared else ""

    def _start_timeline(self) -> str:
        """Create a timeline whose name sorts last, even if the clock has gone backward."""
        for timeline in self.timelines()[-1:]:
            with contextlib.suppress(OSError):
                # Remove the last timeline if it is empty, so that retries leave no directories behind.
                (self.held / timeline).rmdir()
        files_dir = self.store / "files"
        known = [
            p.name for p in (files_dir.iterdir() if files_dir.is_dir() else ()) if p.name[0].isdigit()
        ] + self.timelines()
        newest = max((moments.from_stamp(timeline) for timeline in known), default=0.0)
        name = f"{moments.stamp(max(time.time(), newest + 0.002))}-{secrets.token_hex(3)}"
        (self.held / name).mkdir(mode=0o700)
        return name

    def _link(self, timeline: str, listing: Manifest) -> bool:
        """Hard-link the listed files. Return False if one is already gone: the manifest must then be read again."""
        for name in (*listing.files, *listing.history):
            target = self.held / timeline / name
            if target.exists():
                continue
            try:
                os.link(self.source / name, target)
            except FileNotFoundError:
                if name not in listing.history:
                    return False
            except OSError as error:
                if error.errno == errno.EXDEV:
                    raise Refused(
                        f"{self.store} is not on the same file system (or mount) as {self.source}",
                        "put the store next to the data directory; in a container, mount their common parent",
                    ) from None
                raise Refused(
                    f"{name} cannot be linked: {error.strerror}", "run this as root or as the owner of the data"
                ) from None
        return True

    def _log_manifest(self, timeline: str, listing: Manifest) -> None:
        entry = (listing.base, listing.incrs)
        seen = self.seen(timeline)
        if not seen or seen[-1] != entry:
            with (self.held / timeline / "seen.jsonl").open("ab", buffering=0) as out:
                before = out.tell()
                row = json.dumps(entry).encode() + b"\n"
                try:
                    if out.write(row) != len(row):
                        raise OSError(errno.ENOSPC, os.strerror(errno.ENOSPC), out.name)
                except OSError:
                    out.truncate(before)  # a partial entry would end the timeline
                    raise

    def seen(self, timeline: str) -> list[tuple[str | None, tuple[str, ...]]]:
        """Return (base, incremental files) for each manifest since the last backup, up to the first torn entry."""
        return self._read_log(timeline)[0]

    def _read_log(self, timeline: str) -> tuple[list[tuple[str | None, tuple[str, ...]]], bool]:
        """Return the logged manifests and whether the log is intact. A power cut or full disk can tear an entry."""
        path = self.held / timeline / "seen.jsonl"
        manifests: list[tuple[str | None, tuple[str, ...]]] = []
        text = path.read_text(encoding="ascii", errors="replace") if path.exists() else ""
        for row in text.splitlines():
            try:
                base, incrs = json.loads(row)
                if not (base is None or isinstance(base, str)) or not all(isinstance(i, str) for i in incrs):
                    return manifests, False
            except (ValueError, TypeError):
                return manifests, False
            manifests.append((base, tuple(incrs)))
        return manifests, not text or text.endswith("\n")

    def names(self, timeline: str) -> list[str]:
        return sorted(p.name for p in (self.held / timeline).iterdir() if not p.name.startswith("seen."))

    def path(self, timeline: str, name: str) -> Path:
        return self.held / timeline / name

    def release(self, held: Held, unread: set[tuple[str, str]]) -> None:
        """Drop the links in ``held`` after they have been backed up.

        Keeps the files that the node still uses, and the (timeline, name) pairs in ``unread``, which were not read to
        the end.
        """
        with self.locked():
            for timeline, names in held.names.items():
                kept_names = {name for owner, name in unread if owner == timeline}
                if timeline != held.line and not kept_names:
                    shutil.rmtree(self.held / timeline)
                    continue
                listed = held.listing.files if timeline == held.line else ()
                for name in set(names) - set(listed) - kept_names:
                    (self.held / timeline / name).unlink(missing_ok=True)
                if timeline != held.line:
                    continue
                # Keep the last manifest, because the next one is compared with it.
                rows = self.seen(timeline)[max(0, len(held.seen[timeline]) - 1) :]
                kept = self.held / timeline / "seen.new"
                kept.write_text("".join(json.dumps(row) + "\n" for row in rows), encoding="ascii")
                kept.replace(self.held / timeline / "seen.jsonl")

    def free_disk_space(self) -> list[str]:
        """If disk space is low, delete files that Redis no longer uses and return their names. This leaves a gap."""
        space = os.statvfs(self.store)
        if space.f_bavail >= space.f_blocks * KEEP_FREE:
            return []
        deleted = []
        with self.locked():
            listed = aof_files.parse_manifest(self._manifest()).files
            for timeline in self.timelines():
                for name in self.names(timeline):
                    if self.path(timeline, name).stat().st_nlink == 1 and name not in listed:
                        self.path(timeline, name).unlink()
                        deleted.append(name)
        return deleted


class Watch:
    """An inotify watch for new AOF files, so that each is linked long before a rewrite can delete it."""

    def __init__(self, hold: AofLinks) -> None:
        self._hold, self._fd = hold, -1
        self._libc = ctypes.CDLL(None, use_errno=True)
        self._descriptor = -1
        self._add_watch()

    def _add_watch(self) -> bool:
        """Watch the AOF directory.

        Return True if it was replaced since the last call, even under the same name and inode. Raises Refused.
        """
        if self._fd < 0:
            self._fd = self._libc.inotify_init1(os.O_CLOEXEC | os.O_NONBLOCK)
        path = os.fsencode(self._hold.source)
        # The kernel returns the same descriptor for a directory that is already watched, and a new one otherwise.
        descriptor = self._libc.inotify_add_watch(self._fd, path, _IN_CREATE | _IN_MOVED_TO) if self._fd >= 0 else -1
        if descriptor < 0:
            code = ctypes.get_errno()
            fix = "raise fs.inotify.max_user_instances and max_user_watches"
            if code in (errno.ENOENT, errno.ENOTDIR, errno.EACCES):
                fix = "bring the node's data directory back, or stop this watcher"
            raise Refused(f"{self._hold.source} cannot be watched: {os.strerror(code)}", fix)
        replaced, self._descriptor = descriptor != self._descriptor, descriptor
        return replaced

    def wait(self, seconds: float) -> bool:
        """Wait up to ``seconds``, and return True if a file appeared or the directory was replaced.

        Raises Refused if the directory is missing.
        """
        if self._add_watch():
            return True
        ready, _, _ = select.select([self._fd], [], [], seconds)
        if ready:
            with contextlib.suppress(BlockingIOError):
                os.read(self._fd, 65536)
        return bool(ready)
