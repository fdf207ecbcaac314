"""The arguments of `holdfast backup`. Every `holdfast` command imports this module, so keep its imports light."""

from __future__ import annotations

import argparse
from pathlib import Path

EXAMPLES = """\
examples:
  holdfast backup watch   --data /srv/holdfast/redis/db_g1 --store /srv/holdfast/backup/db_g1
  holdfast backup collect db_g1 --data /srv/holdfast/redis/db_g1 --store /srv/holdfast/backup/db_g1
  holdfast backup plan    --store /srv/holdfast/backup/db_g1 --to 2026-05-01T10:14:59Z
  holdfast backup restore --store /srv/holdfast/backup/db_g1 --to 2026-05-01T10:14:59Z --into /srv/restored/db_g1
  holdfast backup verify  --store /srv/holdfast/backup/db_g1 --to 2026-05-01T10:14:59Z --directory /srv/restored/db_g1
exit codes: 0 success, 2 usage or settings error, 3 node unreachable, 4 refused (nothing was changed), 5 damaged file,
6 a restored key failed verification
"""


def add_arguments(backup: argparse.ArgumentParser) -> None:
    backup.epilog, backup.formatter_class = EXAMPLES, argparse.RawDescriptionHelpFormatter
    commands = backup.add_subparsers(dest="action", required=True)
    watch = commands.add_parser("watch", help="daemon: hard-link each new AOF file so that rewrites lose no history")
    _add_data_and_store(watch)
    collect = commands.add_parser("collect", help="take an incremental backup of a running node")
    collect.add_argument("node", metavar="NODE", help="node name in NODES")
    _add_data_and_store(collect)
    collect.add_argument("--census", action="store_true", help="also record each key's version and checksum (daily)")
    prune = commands.add_parser("prune", help="delete backups older than the retention period")
    _add_store(prune)
    prune.add_argument("--keep-hours", type=_hours, required=True, help="how far back restores must remain possible")
    _add_store(commands.add_parser("list", help="list backups and restorable time ranges"))
    _add_store(commands.add_parser("check", help="verify the checksum of every backup file"))
    plan = commands.add_parser("plan", help="dry run: show which files a restore would use")
    restore = commands.add_parser("restore", help="point-in-time restore into a new data directory")
    verify = commands.add_parser("verify", help="load a restored directory in a temporary Redis and check every key")
    for command in (plan, restore, verify):
        _add_store(command)
        command.add_argument("--to", required=True, metavar="TIME", help="such as 2026-05-01T10:14:59Z, or newest")
    compare = commands.add_parser("compare", help="compare a restored directory with the running node")
    compare.add_argument("node", metavar="NODE", help="node name in NODES")
    extract = commands.add_parser("extract", help="extract keys and values from a restored directory")
    which = extract.add_mutually_exclusive_group(required=True)
    which.add_argument("--key", help="a single key")
    which.add_argument("--prefix", help="all keys with this prefix")
    extract.add_argument("--mode", "--face", dest="face", choices=("cp", "ap"), required=True, help="keyspace to read")
    extract.add_argument("--max-keys", type=int, default=100, metavar="N", help="fail above N keys (default: 100)")
    for command in (compare, extract):
        place = command.add_mutually_exclusive_group(required=True)
        place.add_argument("--directory", type=Path, metavar="DIR", help="restored directory; starts a temporary Redis")
        place.add_argument("--socket", type=Path, metavar="PATH", help="socket of a Redis already running on it")
    keys = commands.add_parser("compare-keys", aliases=["beside"], help="compare extracted keys with current values")
    keys.set_defaults(action="beside")  # both compare-keys and its alias select the action "beside"
    _beside(keys)
    restore.add_argument("--into", type=Path, required=True, metavar="DIR", help="new or empty directory")
    mark = commands.add_parser("mark", help="mark an old data directory so that its node needs a repair to vote")
    mark.add_argument("--directory", type=Path, required=True, metavar="DIR", help="must not be in use by a node")
    verify.add_argument("--directory", type=Path, required=True, metavar="DIR", help="restored directory")


def _beside(beside: argparse.ArgumentParser) -> None:
    beside.add_argument("files", nargs="+", type=Path, metavar="FILE", help="output of `extract`, one file per node")
    beside.add_argument(
        "--out", required=True, metavar="FILE", help="output file for `holdfast region replay`; - for stdout"
    )
    beside.add_argument("--epoch", type=int, required=True, metavar="N", help="the service's current region epoch")
    beside.add_argument("--region", required=True, help="the active region")
    beside.add_argument("--url", required=True, help="service endpoint for the mode of the extracts")
    beside.add_argument("--ca-file", type=Path, help="CA certificate for an https:// URL")
    beside.add_argument("--token-file", type=Path, help="file containing a token with the read role")
    beside.add_argument(
        "--resolver", metavar="ADDRESS[:PORT]", action="append", default=[], help="DNS server to use (repeatable)"
    )
    beside.add_argument("--timeout", type=float, default=5.0, help="request timeout in seconds (default: 5)")


def _add_data_and_store(command: argparse.ArgumentParser) -> None:
    command.add_argument("--data", type=Path, required=True, metavar="DIR", help="the node's data directory")
    command.add_argument("--store", type=Path, required=True, metavar="DIR", help="store on the same file system")


def _add_store(command: argparse.ArgumentParser) -> None:
    command.add_argument("--store", type=Path, required=True, metavar="DIR", help="the node's backup store")


def _hours(text: str) -> float:
    value = float(text)
    if not 0 < value < 100_000:
        raise ValueError
    return value
