"""Arguments of `holdfast probe`. Every command imports this module, so keep its imports cheap."""

from __future__ import annotations

import argparse
from pathlib import Path

DEFAULT_PREFIX = "__drill:"
EXAMPLES = """\
examples:
  holdfast probe run --target a=https://kv.example:5001 --ca-file ca.crt --token-file token --duration 600 \\
      --out probe.jsonl
  holdfast probe run --target a/cp=http://10.0.1.1:5001 --target a/ap=http://10.0.1.1:5002 --rate 50 --out probe.jsonl
  holdfast probe verify probe.jsonl --ca-file ca.crt --token-file token
  holdfast probe report probe.jsonl --fault-at 2026-03-01T10:00:00Z --json
  holdfast probe canary probe.jsonl --changed a --before earlier.jsonl
  holdfast probe remove-keys probe.jsonl --target a=https://kv.example:5001 --ca-file ca.crt --token-file token
exit codes: 0 finished (regardless of results), 2 usage or settings error; verify: 3 some writes could not be read back;
canary: 3 the updated zones are worse, 4 they are slower or staler, which may be transient: measure again;
remove-keys: 3 some keys may be left
"""


def add_arguments(probe: argparse.ArgumentParser) -> None:
    probe.epilog, probe.formatter_class = EXAMPLES, argparse.RawDescriptionHelpFormatter
    commands = probe.add_subparsers(dest="probe_command", required=True)
    run = commands.add_parser("run", help="write and read at a fixed rate, logging each request as JSON")
    _add_connection_arguments(run)
    run.add_argument("--rate", type=float, default=10.0, metavar="N", help="writes/s per target (default: 10)")
    run.add_argument("--read-rate", type=float, metavar="N", help="reads/s per target (default: --rate)")
    run.add_argument("--duration", type=float, default=0.0, metavar="SEC", help="run time (default: until stopped)")
    run.add_argument("--prefix", default=DEFAULT_PREFIX, help=f"key prefix (default: {DEFAULT_PREFIX})")
    run.add_argument("--value-bytes", type=int, default=0, metavar="N", help="pad values to N bytes")
    run.add_argument("--realtime", action="store_true", help="use real-time scheduling (requires root)")
    run.add_argument("--lock-and-counter", action="store_true", help="also run these on the first CP target (format 2)")
    run.add_argument("--keep-alive", action="store_true", help="add a writer per target that keeps its one connection")
    run.add_argument("--no-handover", action="store_true", help="measure a slow zone even if its edge would avoid it")
    run.add_argument("--lost-zone", metavar="ZONE", help="the zone that a drill will take down; verify skips it")
    run.add_argument(
        "--fallback",
        action="append",
        default=[],
        metavar="MODE=URL",
        help="where the lost zone's keep-alive client reconnects (default: another zone's target)",
    )
    run.add_argument(
        "--remove-keys",
        action="store_true",
        help="delete the run's keys when it ends, which rules out `verify`",
    )
    run.add_argument(
        "--defer-removal", action="store_true", help="with --remove-keys: only list them for `remove-keys`"
    )
    run.add_argument("--out", type=Path, required=True, metavar="FILE", help="log file; must not exist")
    verify = commands.add_parser("verify", help="read back every acknowledged write and log the results")
    verify.add_argument("file", type=Path, help="log file from `run`")
    _add_connection_arguments(verify)
    verify.add_argument("--rate", type=float, default=200.0, metavar="N", help="maximum reads/s (default: 200)")
    verify.add_argument("--rounds", type=int, default=3, help="attempts to find a missing write (default: 3)")
    verify.add_argument("--pause", type=float, default=2.0, metavar="SEC", help="pause between rounds (default: 2)")
    verify.add_argument("--wait", type=float, default=0.0, metavar="SEC", help="wait for down or stale zones")
    remove = commands.add_parser("remove-keys", help="delete the keys of finished runs, which rules out `verify`")
    remove.add_argument("paths", type=Path, nargs="+", metavar="PATH", help="log file, or a run's evidence directory")
    _add_connection_arguments(remove)
    remove.add_argument("--duration", type=float, default=120.0, metavar="SEC", help="time limit (default: 120)")
    report = commands.add_parser("report", help="compute availability, RTO, RPO, violations and latency")
    report.add_argument("file", type=Path, help="log file from `run` and `verify`")
    report.add_argument("--fault-at", metavar="TIME", help="time of the fault: ISO 8601 with time zone, or Unix time")
    report.add_argument("--json", action="store_true", help="print JSON, including per-second data")
    canary = commands.add_parser("canary", aliases=["judge"], help="compare updated zones with the rest or a baseline")
    canary.set_defaults(probe_command="canary")  # also when invoked by the alias `judge`
    canary.add_argument("file", type=Path, help="log file from `run`, after the change")
    canary.add_argument("--changed", action="append", required=True, metavar="ZONE", help="updated zone (repeatable)")
    canary.add_argument("--before", type=Path, metavar="FILE", help="baseline log file from before the change")
    canary.add_argument("--json", action="store_true", help="print JSON")


def _add_connection_arguments(parser: argparse.ArgumentParser) -> None:
    parser.add_argument(
        "--target",
        action="append",
        default=[],
        metavar="ZONE[/MODE]=URL",
        help="endpoint to probe (repeatable; verify defaults to the run's targets)",
    )
    parser.add_argument("--targets", type=Path, metavar="FILE", help='JSON list of {"zone", "mode", "url"}')
    parser.add_argument("--mode", choices=("cp", "ap"), default="cp", help="mode for targets without one (default: cp)")
    parser.add_argument("--ca-file", type=Path, metavar="FILE", help="CA certificate, PEM (default: system CAs)")
    parser.add_argument("--token-file", type=Path, metavar="FILE", help="bearer token with no rate limit")
    parser.add_argument(
        "--resolver",
        action="append",
        default=[],
        metavar="ADDRESS[:PORT]",
        help="DNS server to use instead of the system resolver (repeatable, tried in order)",
    )
    parser.add_argument("--timeout", type=float, default=3.0, metavar="SEC", help="request timeout (default: 3)")
