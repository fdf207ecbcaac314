"""Arguments of `holdfast evidence`. Every command imports this module, so keep its imports cheap."""

from __future__ import annotations

import argparse
from datetime import date
from pathlib import Path

EXAMPLES = """\
examples:
  holdfast evidence report evidence/20260301T100000Z-dr_failover
  holdfast evidence report --running evidence/20260301T100000Z-dr_failover
  holdfast evidence index evidence
  holdfast evidence period evidence --from 2026-01-01 --to 2026-12-31
  holdfast evidence metrics evidence --out /var/lib/prometheus/node-exporter/holdfast_drills.prom
exit codes: 0 success, 2 usage error or unreadable record; report: 0 passed, 3 failed, 4 not measured; period: 3 gaps
"""


def add_arguments(evidence: argparse.ArgumentParser) -> None:
    evidence.epilog, evidence.formatter_class = EXAMPLES, argparse.RawDescriptionHelpFormatter
    commands = evidence.add_subparsers(dest="evidence_command", required=True)
    report = commands.add_parser("report", help="evaluate a run; update record.json and write report.html")
    report.add_argument("directory", type=Path, metavar="DIR", help="run directory (record.json, probe.jsonl)")
    report.add_argument(
        "--running",
        action="store_true",
        help="for a runbook in progress: evaluate the measurements only, write no files",
    )
    index = commands.add_parser("index", help="write index.html with all runs and RTO/RPO trends")
    index.add_argument("root", type=Path, metavar="ROOT", help="directory containing the run directories")
    metrics = commands.add_parser("metrics", help="export the latest drills for node_exporter's textfile collector")
    metrics.add_argument("root", type=Path, metavar="ROOT", help="directory containing the run directories")
    metrics.add_argument("--out", type=Path, metavar="FILE", help="file to replace atomically (default: stdout)")
    period = commands.add_parser("period", help="write the evidence of a period as a printable page and as JSON")
    period.add_argument("roots", type=Path, nargs="+", metavar="ROOT", help="directory containing the run directories")
    period.add_argument("--from", dest="first", type=date.fromisoformat, required=True, help="first day, YYYY-MM-DD")
    period.add_argument(
        "--to", dest="last", type=date.fromisoformat, default=date.max, help="last day (default: today)"
    )
    period.add_argument("--out", type=Path, default=Path(), metavar="DIR", help="default: the current directory")
    period.add_argument("--inventory", metavar="NAME", help="the inventory whose records were just collected")
    period.add_argument("--unreachable", action="append", default=[], metavar="HOST", help="a host that was left out")
    period.add_argument("--alias", action="append", default=[], metavar="NAME", help="another name of the inventory")
    period.add_argument("--address", action="append", default=[], help="the public address of one of its zones")
