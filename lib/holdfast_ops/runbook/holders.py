"""Who holds a lock, and whether their run is still alive."""

import getpass
import os
import socket
from collections.abc import Mapping, Sequence
from typing import Any

from holdfast.region.lock_json import LockHolder

from ..results import error_text
from .guardian import guardian_pid


def operator() -> str:
    return f"{os.environ.get('SUDO_USER') or getpass.getuser()}@{socket.gethostname()}"


def dead_runs(lock: LockHolder, holder: str, runbook: str = "") -> list[str]:
    """The lock's run, if `holder` started it on this machine and its process is gone.

    With `runbook`, only a run of that.
    """
    if lock.get("holder") != holder or runbook not in ("", lock["runbook"]):
        return []
    try:
        os.kill(lock["pid"], 0)
    except ProcessLookupError:
        return [lock["run"]]
    except PermissionError:
        pass  # it runs under sudo
    return []


def rollback_pid(lock: LockHolder, evidence_directory: str) -> int:
    """The process on this machine that is rolling back the lock's run, a killed drill; 0 if there is none."""
    pid = guardian_pid(f"{evidence_directory}/{lock['run']}") if lock.get("run") else 0
    return pid if pid and dead_runs(lock, lock["holder"]) else 0


def lock_errors(results: Sequence[Mapping[str, Any]]) -> list[str]:
    """Why the module runbook_lock failed, in a loop over hosts or over its own earlier results."""
    failed = (one for one in results if "lock" not in one and not one.get("skipped"))
    return [
        f"{one['item'] if isinstance(one['item'], str) else one['item']['item']}: {error_text(one, 'no reply')[-200:]}"
        for one in failed
    ]


FILTERS = {"dead_runs": dead_runs, "rollback_pid": rollback_pid, "lock_errors": lock_errors}
