"""Benchmarks the deployed request path on loopback, and etcd behind the same edge. Prints Markdown tables.

    .venv/bin/python app/benchmarks/run.py [--only cp,ap,etcd] [--source CHECKOUT] [--rtt 2,30] [--waiting]

The path is a TLS client, HAProxy, the service and three Redis nodes, configured by the roles' templates and defaults.
The systems take turns, and only one is under load at a time. app/README.md describes the method.
The first run unpacks HAProxy, Redis and etcd from Debian 13 into .venv. Data goes to $TMPDIR, or else to /var/tmp.

Exit codes: 1 if a request failed or the audit log is incomplete, 2 for bad arguments or a missing program.
"""

from __future__ import annotations

import argparse
import os
import sys
from collections import defaultdict
from collections.abc import Callable
from contextlib import ExitStack, suppress
from functools import partial
from itertools import product
from pathlib import Path

from harness import data_directory, run
from load import CONNECTIONS
from measure import TURN_SEC, TURNS, DistantRound, Round, blaming, measure, measure_distant
from report import ETCD, HOLDFAST, SOURCE, report, report_distant
from tables import PUBLISH_HELP, show
from targets import KEYS, ROOT, VALUE, Etcd, Holdfast, System
from waiting import WaitingRound, measure_waiting, report_waiting

MODES = ("cp", "ap", "etcd")


def benchmark(given: argparse.Namespace) -> None:
    systems: dict[str, Callable[..., System]] = {}
    if {"cp", "ap"} & set(given.only):
        systems[HOLDFAST] = partial(Holdfast, source=ROOT, workers=given.workers, v1=given.v1)
        if given.source:
            systems[SOURCE] = partial(Holdfast, source=given.source, workers=given.workers)
    if "etcd" in given.only:
        systems[ETCD] = partial(Etcd, source=ROOT)

    rounds: dict[str, list[Round]] = defaultdict(list)
    distant: dict[tuple[str, float], list[DistantRound]] = defaultdict(list)
    waiting: list[WaitingRound] = []
    turns = 1 if given.quick else TURNS
    for number in range(1, given.rounds + 1):
        print(f"Round {number} of {given.rounds}", file=sys.stderr)
        if given.waiting:
            with data_directory() as directory:
                waiting.append(measure_waiting(systems[HOLDFAST](directory), given.seconds))
        elif given.rtt:
            for rtt, name in product(given.rtt, systems):
                with data_directory() as directory, blaming(f"{name}, {rtt:g} ms"):
                    system = systems[name](directory, round_trip_ms=rtt)
                    distant[name, rtt].append(measure_distant(system, given.seconds))
        else:
            with ExitStack() as directories:
                fresh = {name: new(directories.enter_context(data_directory())) for name, new in systems.items()}
                for name, measured in measure(fresh, given.only, given.seconds, turns).items():
                    rounds[name].append(measured)
    cores = len(os.sched_getaffinity(0))
    if waiting:
        print(f"{cores} cores. Medians of {given.rounds} rounds.")
        tables = [report_waiting(waiting)]
    else:
        print(
            f"{cores} cores, {CONNECTIONS} connections, {len(KEYS)} keys, {len(VALUE)}-byte values.",
            f"Medians of {given.rounds} alternating rounds, {given.seconds:g} s per load.",
        )
        if not distant:
            print(
                f"Peaks and their ratios are from {given.rounds * turns} turns of {min(given.seconds, TURN_SEC):g} s."
            )
        tables = report_distant(distant) if distant else report(rounds)
    show(tables, given.publish, given.rounds, given.seconds)


def _round_trips(text: str) -> list[float]:
    with suppress(ValueError):
        if all(1 <= float(part) <= 100 for part in text.split(",")):
            return [float(part) for part in text.split(",")]
    raise argparse.ArgumentTypeError(f"{text!r} is not a list of milliseconds from 1 to 100, such as 2,30")


def _arguments() -> argparse.Namespace:
    parser = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter)
    parser.add_argument("--quick", action="store_true", help="one round with loads of half a second, as a smoke test")
    parser.add_argument("--rounds", type=int, default=3, help="default: %(default)s")
    parser.add_argument("--seconds", type=float, default=3, help="of each fixed-rate load (default: %(default)s)")
    parser.add_argument("--workers", type=int, help="per app instance (default: as the role deploys it)")
    parser.add_argument("--only", default=",".join(MODES), help="what to measure (default: %(default)s)")
    parser.add_argument("--source", type=Path, metavar="CHECKOUT", help="also measure this checkout's code and roles")
    parser.add_argument("--v1", action="store_true", help="also measure plain writes and reads through /v1/kv")
    parser.add_argument(
        "--rtt", type=_round_trips, metavar="MS,...", help="instead measure latency and contention across three zones"
    )
    parser.add_argument("--waiting", action="store_true", help="instead compare long polls with polling")
    parser.add_argument("--publish", action="store_true", help=PUBLISH_HELP)
    given = parser.parse_args()
    if given.publish and (given.quick or given.source or given.workers or given.v1):
        parser.error("only the defaults are published: omit --quick, --source, --workers and --v1")
    if given.quick:
        given.rounds, given.seconds = 1, 0.5
    given.only = given.only.split(",")
    if unknown := [name for name in given.only if name not in MODES]:
        parser.error(f"--only has no {unknown[0]!r}: choose from {', '.join(MODES)}")
    if given.rounds < 1 or not 0.1 <= given.seconds <= 600 or (given.workers is not None and given.workers < 1):
        parser.error("--rounds and --workers must be at least 1, and --seconds between 0.1 and 600")
    if given.rtt and (given.v1 or ("ap" in given.only and "cp" not in given.only)):
        parser.error("--rtt measures only CP mode and etcd: omit --v1, and ap from --only")
    if given.waiting:
        if given.rtt or given.v1 or given.source or "cp" not in given.only:
            parser.error("--waiting measures only this checkout's CP mode: omit --rtt, --v1, --source and --only")
        given.only = ["cp"]
    if given.source:
        given.source = given.source.resolve()
        if not all((given.source / part).is_dir() for part in ("app/src/holdfast", "roles/edge")):
            parser.error(f"{given.source} is not a checkout of Holdfast. Create one: git worktree add DIRECTORY COMMIT")
    return given


if __name__ == "__main__":
    sys.exit(run(partial(benchmark, _arguments())))
