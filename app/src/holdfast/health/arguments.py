"""The arguments of `holdfast health`. Every `holdfast` command imports this module, so keep its imports light."""

from __future__ import annotations

import argparse
from pathlib import Path

EPILOG = """\
Read-only. Takes a few seconds, even while hosts are down. Each finding has a page in docs/alerts.
exit codes: 0 healthy, 2 invalid usage or settings, 3 warnings only, 4 at least one critical finding
"""


def add_arguments(health: argparse.ArgumentParser) -> None:
    health.epilog, health.formatter_class = EPILOG, argparse.RawDescriptionHelpFormatter
    health.add_argument("--json", action="store_true", help="print the report as JSON")
    health.add_argument(
        "--combine-hosts",
        "--of-hosts",
        dest="of_hosts",
        action="store_true",
        help="merge several hosts' reports from standard input (used by playbooks/health.yml)",
    )
    health.add_argument(
        "--page", type=Path, metavar="FILE", help="also write the report as HTML; - prints only the HTML"
    )
