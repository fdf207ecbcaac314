"""Bad disks, and the verification of restarted nodes. test_conditional_simulation.py runs the negative controls."""

from __future__ import annotations

from collections import Counter
from functools import partial

import pytest

from app.tests.simulation import restart_world
from app.tests.simulation.disk_world import DAMAGE, run
from app.tests.simulation.seeds import costly, explain, failure, run_seeds, seeds

SEEDS = costly(0.0125, 0.25)
#: Faults and events that must occur more than once per 25 seeds.
EXPECTED = {
    "disk": (*DAMAGE, "discarded"),
    "disk-restarts": ("accepted",),
    "disk-replaced": ("replaced", "old server recognized"),
}
EXPECTED_IN_RESTARTS = {
    "restart-impaired": ("slow", "full", "lost", "accepted"),
    "restart-turnover": ("skipped for lack of room", "verified", "restored from a backup"),
    "restart-power-cut": ("accepted", "verified"),
}


@pytest.mark.parametrize("world", EXPECTED)
def test_every_history_is_linearizable_and_every_node_votes_again(world: str) -> None:
    total = run_seeds(partial(run, world), SEEDS)
    assert not total.problems, explain(world, total)
    assert total.quiet < total.busy * 2, "too many seeds had too few operations or faults"
    for what in ("verified", "caught up", "collection", "fast ballot success", *EXPECTED[world]):
        assert (total.seen + total.faults)[what] > total.busy / 25, what
    print(total, dict(total.seen))


@pytest.mark.parametrize("world", EXPECTED_IN_RESTARTS)
def test_a_restart_costs_neither_availability_nor_data(world: str) -> None:
    seen: Counter[str] = Counter()
    for seed in seeds(costly(0.0125, 0.05)):
        result = restart_world.run(world, seed, frozenset())
        assert not result.problem, failure(world, seed, result.problem)
        seen += result.seen
    assert set(EXPECTED_IN_RESTARTS[world]) <= set(seen)
