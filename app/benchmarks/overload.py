"""Measures a quiet client beside a greedy one that offers three times the peak throughput. Prints a Markdown table.

    .venv/bin/python app/benchmarks/overload.py [--mode ap] [--only large-writes] [--source CHECKOUT]

All servers share one core, and the clients get the others. app/README.md describes the method.

Exit codes: 1 if the run was invalid, 2 for bad arguments or a missing program.
"""

from __future__ import annotations

import argparse
import asyncio
import os
import resource
import ssl
import sys
from collections import defaultdict
from functools import partial
from itertools import product
from pathlib import Path
from statistics import median

from harness import data_directory, run
from overload_clients import LOADS, Connection, Figures, measure_load
from tables import PUBLISH_HELP, Table, show
from targets import ROOT, Holdfast


def benchmark(given: argparse.Namespace) -> None:
    _soft, hard = resource.getrlimit(resource.RLIMIT_NOFILE)
    resource.setrlimit(resource.RLIMIT_NOFILE, (hard, hard))
    sources = {"": ROOT} | ({" (source)": given.source.resolve()} if given.source else {})
    rows: dict[str, list[Figures]] = defaultdict(list)
    for number, label in product(range(1, given.rounds + 1), sources):
        print(f"Round {number} of {given.rounds}{label}", file=sys.stderr)
        with data_directory() as directory:
            for name, figures in _measure(Holdfast(directory, sources[label], None), given).items():
                rows[name + label].append(figures)
    print(f"{given.mode.upper()} mode. Medians of {given.rounds} rounds of {given.seconds:g} s; failures are totals.")
    show([_report(given.mode, rows)], given.publish, given.rounds, given.seconds)


def _measure(system: Holdfast, given: argparse.Namespace) -> dict[str, Figures]:
    cores = sorted(os.sched_getaffinity(0))
    results = {}
    try:
        os.sched_setaffinity(0, cores[:1])  # the servers inherit it
        port = system.start()[f"{given.mode} write"].port
        os.sched_setaffinity(0, cores[1:])
        connect = partial(Connection, port, ssl.create_default_context(cafile=system.ca))
        for name in given.only or LOADS:
            results[name] = asyncio.run(measure_load(LOADS[name], connect, given.seconds))
            print(f"  {name}: {results[name]}", file=sys.stderr)
    finally:
        os.sched_setaffinity(0, cores)
        system.processes.stop()
    return results


def _report(mode: str, loads: dict[str, list[Figures]]) -> Table:
    rows = [
        (
            f"{mode.upper()}, {name}",
            f"{median(each.peak for each in rounds):,.0f}",
            f"{median(each.answered / each.peak for each in rounds):.2f}",
            f"{median(each.served / each.peak for each in rounds):.2f}",
            f"{sum(each.quiet_failures for each in rounds)} of {sum(each.quiet_requests for each in rounds)}",
            f"{median(each.quiet_p50_ms for each in rounds):,.0f} ms",
            f"{median(each.quiet_slowest_ms for each in rounds):,.0f} ms",
        )
        for name, rounds in sorted(loads.items())
    ]
    head = ["greedy load", "peak, requests/s", "answered / peak", "served / peak", "quiet: failures", "p50", "slowest"]
    return Table(head, rows, "overload")


def _arguments() -> argparse.Namespace:
    parser = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter)
    parser.add_argument("--rounds", type=int, default=3, help="default: %(default)s")
    parser.add_argument("--seconds", type=float, default=8, help="duration of each overload (default: %(default)s)")
    parser.add_argument("--mode", choices=("cp", "ap"), default="cp", help="default: %(default)s")
    parser.add_argument("--only", choices=LOADS, action="append", help="measure this load; may be repeated")
    parser.add_argument("--source", type=Path, metavar="CHECKOUT", help="also measure this checkout's code and roles")
    parser.add_argument("--publish", action="store_true", help=PUBLISH_HELP)
    given = parser.parse_args()
    if given.publish and given.source:
        parser.error("only this checkout's results are published: omit --source")
    if given.rounds < 1 or not 1 <= given.seconds <= 600:
        parser.error("--rounds must be at least 1, and --seconds between 1 and 600")
    if given.source and not (given.source / "roles/data_format").is_dir():
        parser.error(f"{given.source} is not a checkout with /v1/kv. Create one: git worktree add DIRECTORY COMMIT")
    if len(os.sched_getaffinity(0)) < 2:
        parser.error("this needs two cores: one for the servers, and one for the clients")
    return given


if __name__ == "__main__":
    sys.exit(run(partial(benchmark, _arguments())))
