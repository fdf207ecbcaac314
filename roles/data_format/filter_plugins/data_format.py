"""The filter `data_format_of`: which data format a deployment has."""

from __future__ import annotations

from collections.abc import Mapping, Sequence
from typing import Any

NEWEST = 2


def data_format_of(hosts: Sequence[Mapping[str, Any]], complete: bool, recorded: int) -> int:
    """`hosts`: results of data_format_host. `complete`: no zone is missing among them. `recorded`: what versions.lock.yml says.

    The hosts and their data decide. The lock file may be missing, stale or copied from another deployment, so it counts only where they
    cannot tell: during a recovery, or if only empty hosts were asked.
    """
    stored = max((int(host["stored"]) for host in hosts), default=1)
    if any(host["recovering"] for host in hosts):
        return max(stored, recorded)
    if any(host["deployed"] for host in hosts):
        return stored
    return NEWEST if complete else max(stored, recorded)


class FilterModule:
    def filters(self) -> dict[str, object]:
        return {"data_format_of": data_format_of}
