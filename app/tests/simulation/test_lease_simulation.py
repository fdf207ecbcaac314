"""Automatic failover leaves one region serving, and never two at once. Each rule has a negative control."""

from __future__ import annotations

from collections import Counter

import pytest

from app.tests.simulation.lease_world import CONTROLS, World
from app.tests.simulation.partition_world import CONTROLS as DETECTION_CONTROLS
from app.tests.simulation.partition_world import PartitionWorld
from app.tests.simulation.seeds import WANTED, failure, seeds

SEEDS = max(100, WANTED // 20)


def test_the_old_region_stops_before_the_new_one_starts() -> None:
    seen: Counter[str] = Counter()
    for seed in seeds(SEEDS):
        world = World(seed).run()
        assert not world.problem, failure("lease", seed, world.problem)
        seen.update(set(+world.seen))
    faults = ("witness wiped", "node restore", "dr_follow")
    for event in ("acknowledged", "opened", "off", "armed", "switch spread", *faults):
        assert seen[event] > SEEDS / 10, f"an event is too rare in these seeds: {seen}"


@pytest.mark.parametrize("control", CONTROLS)
def test_negative_control(control: str) -> None:
    seed = next((seed for seed in range(1000) if World(seed, control).run().problem), None)
    assert seed is not None
    assert not World(seed).run().problem
    print(f"{control}: found by seed {seed}")


def test_one_region_serves_under_one_way_partitions() -> None:
    seen: Counter[str] = Counter()
    for seed in seeds(SEEDS):
        world = PartitionWorld(seed).run()
        assert not world.problem, failure("partition", seed, world.problem)
        seen.update(set(+world.seen))
    for event in ("no_lease", "no_heartbeat", "opened", "east serves", "fenced", "nodes restarted"):
        assert seen[event] > SEEDS / 20, f"an event is too rare in these seeds: {seen}"


@pytest.mark.parametrize("control", DETECTION_CONTROLS)
def test_negative_control_of_detection(control: str) -> None:
    check, known = DETECTION_CONTROLS[control]
    tried = (known, *range(3000))
    seed = next((seed for seed in tried if PartitionWorld(seed, control).run().problem.startswith(check)), None)
    assert seed is not None
    assert not PartitionWorld(seed).run().problem
    print(f"{control}: found by seed {seed}")
