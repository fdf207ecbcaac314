"""Which backups in the repository are too old for a restore to a point in time, and what to download."""

import contextlib
import shlex
import time
from datetime import datetime
from typing import Any, TypedDict

#: A snapshot is dated by its upload. Its data may be older by up to this much.
UPLOAD_DELAY_SECONDS = 60


class RestoreSource(TypedDict, total=False):
    """The backup that a node will be restored from. The module restore_find fills it in step by step."""

    node: str
    source: str  # host, repository or nothing
    snapshot: str  # restic's ID, for a backup in the repository
    store: str  # the backup's directory, on the host or in the snapshot
    files: list[str]  # patterns below the store that match what the restore reads
    moment: str  # the time that the data is restored to
    region_epoch: int
    fresh_backup: bool  # one had to be taken to cover that time
    bytes: int  # of the restored data
    copied_bytes: int  # of the download, at most
    needed_bytes: int
    free_bytes: int


def restore_outdated(backups: list[dict[str, Any]], to: str) -> list[dict[str, Any]]:
    """Returns the ``backups`` (host, node, at) whose data may end before ``to``.

    The list is empty if ``to`` is `newest`, or is in the future, where a fresh backup would not help.
    """
    if to == "newest" or (wanted := datetime.fromisoformat(to).timestamp()) > time.time():
        return []
    return [backup for backup in backups if _seconds(backup["at"]) < wanted + UPLOAD_DELAY_SECONDS]


def _seconds(stamp: str) -> float:
    """Parses a snapshot's timestamp. Hosts can write any value there, so an invalid one returns 0 and counts as old."""
    with contextlib.suppress(ValueError, OverflowError):
        return datetime.fromisoformat(stamp).timestamp()
    return 0.0


def restore_download(found: RestoreSource, place: str, whole: bool) -> str:
    """restic's arguments for one result of restore_find, quoted for xargs."""
    patterns = [f"--include={found['store']}/{pattern}" for pattern in (["*"] if whole else found["files"])]
    return shlex.join(["restore", found["snapshot"], f"--target={place}/{found['node']}.store", *patterns])


FILTERS = {"restore_outdated": restore_outdated, "restore_download": restore_download}
