"""Runs seeds on all cores until enough were *busy* (had enough operations and faults), or one finds a violation."""

from __future__ import annotations

import os
from collections import Counter
from collections.abc import Callable, Iterator
from concurrent.futures import ProcessPoolExecutor
from dataclasses import dataclass, field
from typing import Protocol

BATCH = 50
#: The base number of busy seeds. Each simulation runs a fraction of this number, such as 60% for CP and 25% for AP. For
#: a quick run during development, set SIMULATION_SEEDS=300.
WANTED = int(os.environ.get("SIMULATION_SEEDS", "2000"))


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
    """Run seeds from 0 until ``wanted`` were busy, ``limit`` have run, or one has failed."""
    total = Total()
    workers = os.cpu_count() or 1
    with ProcessPoolExecutor(workers) as pool:
        starts: Iterator[int] = iter(range(0, limit, BATCH))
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
    seed, problem = min(total.problems)
    arguments = " ".join(f"'{c}'" for c in sorted(controls))
    command = f"PYTHONPATH=app/src python -m app.tests.simulation.replay {world} {seed} {arguments}"
    return f"seed {seed}: {problem}\nreplay with a trace: {command}"
