"""Finds the runs whose keys have not been removed, and tracks their removal in a file beside the probe's log.

``probe.<run>.pending`` lists the remaining keys. It is written before the first delete, and outlives a log that a retry
replaces. The empty ``probe.<run>.removed`` takes its place at the end. Logs and records are never changed.
"""

from __future__ import annotations

import contextlib
import fcntl
import json
import os
from pathlib import Path
from typing import TextIO

from .acks import Acks
from .arguments import DEFAULT_PREFIX
from .records import decode
from .written_keys import KeyLog, RunKeys, check_run_id, expand

PENDING, REMOVED = ".pending", ".removed"
DRILL_LOG, DRILL_RECORD = "probe.jsonl", "record.json"


class Unusable(Exception):
    """A file's keys cannot be removed now; the message says why."""


def mark_in_use(log: TextIO) -> None:
    """Protect a run's keys from removal until ``log`` is closed, if its file system has locks."""
    with contextlib.suppress(OSError):
        fcntl.flock(log, fcntl.LOCK_EX | fcntl.LOCK_NB)


def removal_started(directory: Path, run: str) -> bool:
    return any(_state_file(directory, run, state).exists() for state in (PENDING, REMOVED))


def pending(directory: Path) -> list[Path]:
    return sorted(directory.glob(f"probe.*{PENDING}"))


def sources(path: Path) -> list[Path]:
    """The files to ``load`` for a probe log, or for the evidence directory of one run."""
    if not path.is_dir():
        return [path]
    drill = [path / name for name in (DRILL_LOG, DRILL_RECORD) if os.access(path / name, os.F_OK)]
    return drill[:1] + pending(path)


def load(file: Path) -> RunKeys | None:
    """The remaining keys of a log, record or pending file; None if there are none. Raises Unusable."""
    try:
        with file.open(encoding="utf-8", errors="replace") as content:
            if file.suffix == PENDING:
                return RunKeys(**json.load(content))
            return (_from_record if file.name == DRILL_RECORD else _from_log)(content, file.parent)
    except FileNotFoundError:
        return None
    except OSError as error:
        raise Unusable(f"{file}: cannot be read ({error.strerror})") from None
    except (LookupError, TypeError, ValueError, AttributeError, ArithmeticError):
        raise Unusable(f"{file}: damaged, or not written by a probe or a drill") from None


def save(directory: Path, keys: RunKeys) -> None:
    """Record which keys remain. Raises Unusable."""
    file = _state_file(directory, keys.run, PENDING)
    try:
        if keys.count:
            new = file.with_suffix(".new")
            fields = {"prefix": keys.prefix, "run": keys.run, "names": keys.names, "sentinel": keys.sentinel}
            new.write_text(json.dumps(fields), encoding="utf-8")
            new.replace(file)
        else:
            file.with_suffix(REMOVED).touch()
            file.unlink(missing_ok=True)
    except OSError as error:
        raise Unusable(f"{file}: cannot be written ({error.strerror})") from None


def _state_file(directory: Path, run: str, state: str) -> Path:
    return directory / f"probe.{run}{state}"


def _from_record(content: TextIO, directory: Path) -> RunKeys | None:
    try:
        manifest = json.load(content).get("probe_keys")
    except ValueError:  # `holdfast evidence` reports broken records; a warning here would recur forever
        return None
    if manifest is None:
        return None
    if manifest["prefix"] != DEFAULT_PREFIX:  # records come from other machines
        raise ValueError("not a drill's prefix")
    if removal_started(directory, check_run_id(manifest["run"])):
        return load(_state_file(directory, manifest["run"], PENDING))
    return expand(manifest)


def _from_log(log: TextIO, directory: Path) -> RunKeys | None:
    with contextlib.suppress(OSError):  # the file system has no locks
        try:
            fcntl.flock(log, fcntl.LOCK_SH | fcntl.LOCK_NB)
        except BlockingIOError:
            raise Unusable(f"{log.name}: a probe is still using it") from None
    if not (first := log.readline()):
        return None
    run = check_run_id(json.loads(first)["run"])
    if removal_started(directory, run):
        return load(_state_file(directory, run, PENDING))
    log.seek(0)
    acks = Acks()
    keys = KeyLog(acks)
    for record in filter(None, decode(log)):
        acks.add(record)
        keys.add(record)
    return expand(keys.manifest())
