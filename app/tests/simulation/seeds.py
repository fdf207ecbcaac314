"""Runs seeds on all cores until enough were *busy* (had enough operations and faults), or one finds a violation."""

from __future__ import annotations

import os
import subprocess
from collections import Counter
from collections.abc import Callable, Iterator
from concurrent.futures import ProcessPoolExecutor
from dataclasses import dataclass, field
from typing import Protocol

from tests.support import ROOT

BATCH = 50
#: The scale of a run. Each simulation runs its own share of this many seeds, from 60% for CP down to 0.4% for expiry.
WANTED = int(os.environ.get("SIMULATION_SEEDS", "2000"))
#: From this scale on, a run is a long one: it starts at new seeds, and gives the costly simulations a larger share.
LONG = WANTED >= 10_000


def first_seed(long: bool) -> int:
    """SIMULATION_FIRST_SEED if it is set. Otherwise 0, or for a long run a number from the commit's hash."""
    if given := os.environ.get("SIMULATION_FIRST_SEED"):
        return int(given)
    if not long or not (ROOT / ".git").exists():
        return 0
    return int(subprocess.check_output(["git", "-c", "safe.directory=*", "rev-parse", "HEAD"], cwd=ROOT)[:10], 16)


FIRST = first_seed(LONG)


def seeds(count: int) -> range:
    return range(FIRST, FIRST + count)


def costly(short_share: float, long_share: float) -> int:
    """The number of seeds for a simulation that is too slow for its full share in a short run."""
    return max(8, int(WANTED * (long_share if LONG else short_share)))


class Result(Protocol):
    problem: str | None
    operations: int
    faults: Counter[str]
    seen: Counter[str]
    repairs: int

    @property
    def large_faults(self) -> int: ...

    @property
    def quiet(self) -> bool: ...


Run = Callable[[int, frozenset[str]], Result]


@dataclass
class Total:
    """Totals over seeds. The ``least_*`` minimums cover only busy seeds."""

    busy: int = 0
    quiet: int = 0
    operations: int = 0
    repairs: int = 0
    faults: Counter[str] = field(default_factory=Counter)
    least_operations: int = 1 << 30
    least_faults: int = 1 << 30
    seen: Counter[str] = field(default_factory=Counter)
    problems: list[tuple[int, str]] = field(default_factory=list)

    def __str__(self) -> str:
        large = {k: n for k, n in sorted(self.faults.items()) if not k.startswith("message")}
        return (
            f"{self.busy} busy seeds (at least {self.least_operations} operations and {self.least_faults} faults that "
            f"took effect in each), {self.quiet} quiet ones not counted, {self.operations} operations, "
            f"{self.repairs} repairs, faults: {large}"
        )


def _batch(run: Run, first: int, controls: frozenset[str]) -> Total:
    total = Total()
    for seed in range(first, first + BATCH):
        result = run(seed, controls)
        total.quiet += result.quiet
        total.busy += not result.quiet
        if not result.quiet:
            total.least_operations = min(total.least_operations, result.operations)
            total.least_faults = min(total.least_faults, result.large_faults)
        total.operations += result.operations
        total.repairs += result.repairs
        total.faults += result.faults
        total.seen += result.seen
        if result.problem:
            total.problems.append((seed, result.problem))
            break
    return total


def run_seeds(run: Run, wanted: int, controls: frozenset[str] = frozenset(), limit: int = 1 << 30) -> Total:
    """Run seeds until ``wanted`` were busy, ``limit`` have run, or one has failed. Negative controls start at 0."""
    total, first = Total(), 0 if controls else FIRST
    workers = os.cpu_count() or 1
    with ProcessPoolExecutor(workers) as pool:
        starts: Iterator[int] = iter(range(first, first + limit, BATCH))
        at_once = min(workers * 2, -(-wanted // BATCH))
        running = [pool.submit(_batch, run, next(starts), controls) for _ in range(at_once)]
        while running:
            part = running.pop(0).result()
            total.busy, total.quiet = total.busy + part.busy, total.quiet + part.quiet
            total.operations, total.repairs = total.operations + part.operations, total.repairs + part.repairs
            total.least_operations = min(total.least_operations, part.least_operations)
            total.least_faults = min(total.least_faults, part.least_faults)
            total.faults += part.faults
            total.seen += part.seen
            total.problems += part.problems
            if total.busy + len(running) * BATCH >= wanted or total.problems:
                continue
            if (following := next(starts, None)) is None:
                continue
            running.append(pool.submit(_batch, run, following, controls))
    return total


def find_violation(world: str, run: Run, control: str, known: int, limit: int) -> tuple[int, str]:
    """Return (seed, report) for a seed that exposes the negative control. Fail if none of ``limit`` seeds does.

    Try the seed ``known`` first, and search only if it no longer produces a violation.
    """
    controls = frozenset({control})
    if problem := run(known, controls).problem:
        total = Total(problems=[(known, problem)])
    else:
        total = run_seeds(run, limit, controls, limit)
    assert total.problems, f"{control}: no violation in {limit} seeds"
    return min(total.problems)[0], explain(world, total, controls)


def explain(world: str, total: Total, controls: frozenset[str] = frozenset()) -> str:
    return failure(world, *min(total.problems), controls)


def failure(world: str, seed: int, problem: str | None, controls: frozenset[str] = frozenset()) -> str:
    arguments = " ".join(f"'{c}'" for c in sorted(controls))
    command = f"PYTHONPATH=app/src python -m app.tests.simulation.replay {world} {seed} {arguments}"
    return f"seed {seed}: {problem}\nreplay with a trace: {command}"
