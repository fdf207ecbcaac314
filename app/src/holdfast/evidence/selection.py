"""Decides which directories of an archive are runs of one deployment, so that a report counts each once. Pure."""

from __future__ import annotations

import math
from collections.abc import Collection
from pathlib import PurePath

from .drill import Drill
from .history import Run

SOURCE_SUFFIXES = (".yml", ".yaml", ".ini", ".json", ".toml", ".py", ".sh")


def left_out(
    runs: list[Run], inventories: Collection[str], addresses: Collection[str], keep: Collection[str] = ()
) -> dict[str, str]:
    """The reason for each directory that must not count, by name.

    ``inventories`` are the names or paths of the deployment's inventory, and ``addresses`` those of its zones. Without
    ``inventories``, the runs of every deployment count. The runs in ``keep`` count as this deployment's.
    """
    records = {run.name: run.drill for run in runs if run.drill}
    reasons = {run.name: "not a run" for run in runs if not run.at and not run.has_record}
    if inventories:
        foreign = _foreign(records, {_folder(one) for one in inventories}, set(addresses))
        reasons |= {name: reason for name, reason in foreign.items() if name not in keep}
    originals: dict[tuple[str, float, str], str] = {}
    # File managers add to a copy's name, as in "NAME (1)" or "Copy of NAME".
    for name in sorted(records.keys() - reasons.keys(), key=lambda name: (not name[0].isdigit(), len(name), name)):
        record = records[name]
        if (original := originals.setdefault((record.runbook, record.started, record.operator), name)) != name:
            reasons[name] = f"a copy of {original}"
    return dict(sorted(reasons.items()))


def unattributed(runs: list[Run], inventories: Collection[str], addresses: Collection[str]) -> dict[str, str]:
    """The inventory of each run that differs from ours only in that inventory's name, by the run's name.

    Records up to 0.3.0 have no addresses, and a colleague's clone may have any name. So a name stands for another
    deployment only if a later record shows it with that deployment's addresses.
    """
    records = {run.name: run.drill for run in runs if run.drill}
    foreign = {name: records[name] for name in _foreign(records, set(map(_folder, inventories)), set(addresses))}
    known = {folder for record in foreign.values() if _addresses(record) for folder in _folders(record)}
    return {
        name: record.text("inventory")
        for name, record in foreign.items()
        if not _addresses(record) and not _folders(record) & known
    }


def _foreign(records: dict[str, Drill], folders: set[str], addresses: set[str]) -> dict[str, str]:
    """The runs of other deployments.

    A run on one of today's hosts is ours, whatever its operator calls the inventory. Once there is such a run, later
    ones on other hosts are not. Earlier runs may predate a recovery, so their inventory's name decides, as it does for
    records without addresses. The hosts' own records name no inventory.
    """
    ours = [record for record in records.values() if _addresses(record) & addresses]
    since = min((record.started for record in ours), default=math.inf)
    folders = folders.union(*map(_folders, ours))

    # A colleague's runs from before a recovery are on the same former hosts as ours.
    earlier = [record for record in records.values() if record.started < since]
    former = {address for record in earlier if _folders(record) & folders for address in _addresses(record)}
    folders = folders.union(*(_folders(record) for record in earlier if _addresses(record) & former))

    def is_foreign(record: Drill) -> bool:
        if _addresses(record) and record.started >= since:
            return not _addresses(record) & addresses
        return bool(_folders(record)) and not _folders(record) & folders

    return {
        name: f"a run of another deployment ({record.text('inventory')})"
        for name, record in records.items()
        if is_foreign(record)
    }


def _addresses(record: Drill) -> set[str]:
    found = record.raw.get("addresses")
    return set(map(str, found)) if isinstance(found, list) else set()


def _folders(record: Drill) -> set[str]:
    return {_folder(source) for source in record.text("inventory").split(", ")} - {"", ".."}


def _folder(source: str) -> str:
    """The name of the inventory's directory, from an argument of -i."""
    path = PurePath(source)
    return path.parent.name if path.suffix in SOURCE_SUFFIXES or path.name == "hosts" else path.name
