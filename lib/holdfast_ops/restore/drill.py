"""Chooses the backups that a restore drill tests."""

from collections.abc import Iterable
from typing import TypedDict


class Backup(TypedDict):
    host: str
    node: str


def backups_of(backups: Iterable[Backup], host: str, node: str) -> list[Backup]:
    """`host` and `node` are each a name or `all`."""
    return [backup for backup in backups if host in ("all", backup["host"]) and node in ("all", backup["node"])]


FILTERS = {"backups_of": backups_of}
