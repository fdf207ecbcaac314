"""Arguments of `holdfast slow`. Every command imports this module, so keep its imports cheap."""

from __future__ import annotations

import argparse
import re

EPILOG = """\
Read-only; takes a few seconds. Measures this host's components and its network path to each node.
runbooks/find_slow.yml measures and compares all hosts, and can take a component out of service.
exit codes: 0 measured, 2 usage or settings error, 3 --out or --back was refused
"""


def add_arguments(slow: argparse.ArgumentParser) -> None:
    slow.epilog, slow.formatter_class = EPILOG, argparse.RawDescriptionHelpFormatter
    slow.add_argument("--json", action="store_true", help="print JSON")
    slow.add_argument("--seconds", type=_seconds, default=3.0, metavar="N", help="measurement time (default: 3)")
    slow.add_argument(
        "--round-trip-ms",
        type=_milliseconds,
        default=0,
        metavar="N",
        help="normal round trip between zones (default: 0)",
    )
    slow.add_argument(
        "--replica",
        action="append",
        type=_replica,
        default=[],
        metavar="NAME=URL",
        help="app instance to measure (default: this host's containers)",
    )
    slow.add_argument(
        "--edge", type=_url, metavar="URL", help="HAProxy metrics URL (default: this host's edge container)"
    )
    slow.add_argument(
        "--combine-hosts",
        "--of-hosts",
        dest="of_hosts",
        action="store_true",
        help="combine per-host results from stdin (used by runbooks/find_slow.yml)",
    )
    part = slow.add_mutually_exclusive_group()
    part.add_argument("--out", metavar="PART", help="with --combine-hosts: plan taking PART out of service")
    part.add_argument("--back", metavar="PART", help="with --combine-hosts: plan returning PART to service")


def _seconds(text: str) -> float:
    if not re.fullmatch(r"[0-9]{1,2}(\.[0-9]+)?", text) or not 0.1 <= float(text) <= 60:
        raise argparse.ArgumentTypeError(f"{text!r} is not a number of seconds from 0.1 to 60")
    return float(text)


def _milliseconds(text: str) -> int:
    if not re.fullmatch(r"[0-9]{1,4}", text):
        raise argparse.ArgumentTypeError(f"{text!r} is not a whole number of milliseconds, such as 80")
    return int(text)


def _replica(text: str) -> tuple[str, str]:
    name, _, url = text.partition("=")
    return name, _url(url)


def _url(text: str) -> str:
    if not re.fullmatch(r"http://[^/?]+(\?.*)?", text):
        raise argparse.ArgumentTypeError(f"{text!r} is not a URL such as http://127.0.0.1:8000")
    return text
