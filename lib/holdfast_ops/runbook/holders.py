"""Who holds a lock, and whether their run is still alive."""

import getpass
import os
import socket

from holdfast.region.lock_json import LockHolder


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


FILTERS = {"dead_runs": dead_runs}
