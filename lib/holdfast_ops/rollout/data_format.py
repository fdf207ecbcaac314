"""The filter `data_format_of`: which data format a deployment has."""

from collections.abc import Mapping, Sequence
from typing import Any

NEWEST = 2


def data_format_of(hosts: Sequence[Mapping[str, Any]], complete: bool, recorded: int) -> int:
    """Returns the deployment's data format, according to the hosts and their data.

    `hosts` has the results of data_format_host, and `complete` says whether they cover every zone.
    `recorded` is the format in versions.lock.yml. That file may be missing, stale or copied from another deployment, so
    it is used only during a recovery, or if only empty hosts were queried.
    """
    stored = max((int(host["stored"]) for host in hosts), default=1)
    if any(host["recovering"] for host in hosts):
        return max(stored, recorded)
    if any(host["deployed"] for host in hosts):
        return stored
    return NEWEST if complete else max(stored, recorded)


FILTERS = {"data_format_of": data_format_of}
