"""A planned switchover ends with one region serving and no write lost. Each rule has a negative control."""

from collections import Counter

import pytest

from app.tests.simulation.seeds import WANTED, failure, seeds
from app.tests.simulation.switchover_world import CONTROLS, World

SEEDS = max(300, WANTED // 10)


def test_at_most_one_region_serves_when_an_operator_interferes_with_a_switchover():
    outcomes = Counter()
    for seed in seeds(SEEDS):
        world = World(seed).run()
        assert not world.problem, failure("switchover", seed, world.problem)
        outcomes[world.promoted_by or ("reopened" if world.voters() else "closed")] += 1
    assert min(outcomes[name] for name in ("a worker", "the operator", "reopened")) > SEEDS / 100, outcomes


def test_one_surviving_worker_commits_or_reopens_every_node():
    for seed in seeds(SEEDS // 3):
        world = World(seed, connected=True).run()
        assert not world.problem, failure("switchover-connected", seed, world.problem)
        assert world.promoted_by or world.voters() == world.names, failure("switchover-connected", seed, "closed")


@pytest.mark.parametrize("control", CONTROLS)
def test_negative_control(control):
    seed = next(seed for seed in range(1000) if World(seed, control).run().problem)
    assert not World(seed).run().problem
