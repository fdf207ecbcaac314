"""Bad disks, and the verification of restarted nodes. test_conditional_simulation.py runs the negative controls."""

from __future__ import annotations

from functools import partial

import pytest

from app.tests.simulation.disk_world import DAMAGE, run
from app.tests.simulation.seeds import WANTED, explain, run_seeds

SEEDS = WANTED // 4 if WANTED >= 10_000 else 25
#: Faults and events that must occur more than once per 25 seeds.
EXPECTED = {"disk": (*DAMAGE, "discarded"), "disk-restarts": ("accepted",)}


@pytest.mark.parametrize("world", EXPECTED)
def test_every_history_is_linearizable_and_every_node_votes_again(world: str) -> None:
    total = run_seeds(partial(run, world), SEEDS)
    assert not total.problems, explain(world, total)
    assert total.quiet < total.busy * 2, "too many seeds had too few operations or faults"
    for what in ("verified", "caught up", "collection", "fast ballot success", *EXPECTED[world]):
        assert (total.seen + total.faults)[what] > total.busy / 25, what
    print(total, dict(total.seen))
