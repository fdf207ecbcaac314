"""Lists the runs in a directory, newest first. An unreadable record is listed as broken instead of raising."""

from __future__ import annotations

import hashlib
import os
import re
from dataclasses import dataclass
from datetime import UTC, datetime
from pathlib import Path

from .drill import PAGE, RECORD, BrokenRecord, Drill, load

_STAMP = re.compile(r"(\d{4})-?(\d\d)-?(\d\d)T(\d\d):?(\d\d):?(\d\d)")


@dataclass(frozen=True, slots=True)
class Run:
    """A run directory.

    ``at`` is its Unix start time. If the record is broken, ``drill`` is None, ``problem`` says why, and ``at`` comes
    from the directory's name.
    """

    name: str
    at: float
    page: bool
    drill: Drill | None
    problem: str = ""
    sha256: str = ""
    has_record: bool = True


def runs(root: Path) -> list[Run]:
    """List the runs in ``root``, newest first. Raises OSError if the root cannot be listed."""
    found = [_run(path) for path in root.iterdir() if path.is_dir() and not path.name.startswith(".")]
    return sorted(found, key=lambda run: (run.at, run.name), reverse=True)


def merged(found: list[Run]) -> list[Run]:
    """One run for each name. Of the copies in several directories, a readable and finished one is preferred."""

    def completeness(run: Run) -> tuple[bool, bool]:
        return bool(run.drill), bool(run.drill and run.drill.raw.get("ended"))

    return list({run.name: run for run in sorted(found, key=completeness)}.values())


def cross_checked(found: list[Run]) -> list[Run]:
    """Return the runs, with missing and misdated ones listed as broken.

    A run is missing if another names it as ``previous_run`` but it has no directory. It is misdated if its start time
    is more than a day from the time in its name.
    """
    checked = {run.name: run for run in found}
    for run in found:
        if run.drill and (name := run.drill.text("previous_run")) and name not in checked:
            problem = f"the run is missing, although {run.name} names it as the previous one"
            checked[name] = Run(name, _named_time(name), False, None, problem)
        if (named := _named_time(run.name)) and abs(named - run.at) > 86400:
            problem = f"the start time in {RECORD} does not match the run's name"
            checked[run.name] = Run(run.name, named, run.page, None, problem)
    return sorted(checked.values(), key=lambda run: (run.at, run.name), reverse=True)


def _run(path: Path) -> Run:
    page = os.access(path / PAGE, os.R_OK)
    try:
        drill = load(path)
    except BrokenRecord as error:
        return Run(path.name, _named_time(path.name), page, None, str(error), has_record=os.path.lexists(path / RECORD))
    return Run(path.name, drill.started, page, drill, sha256=hashlib.sha256((path / RECORD).read_bytes()).hexdigest())


def _named_time(name: str) -> float:
    found = _STAMP.match(name)
    try:
        return datetime(*map(int, found.groups()), tzinfo=UTC).timestamp() if found else 0.0  # type: ignore[arg-type,misc]
    except ValueError:
        return 0.0
