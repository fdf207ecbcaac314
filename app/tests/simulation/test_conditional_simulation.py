"""Conditional writes, expiry and listings mixed with plain operations. Each protocol rule has a negative control."""

from __future__ import annotations

from functools import partial

import pytest

from app.tests.simulation import conditional_world, disk_world, restart_world
from app.tests.simulation.conditional_scenes import SCENES, play
from app.tests.simulation.seeds import costly, explain, find_violation, run_seeds

#: The number of seeds per world. A short run needs few, because conditional_scenes.py covers the rare races.
SEEDS = costly(0.0125, 0.25)
#: Events that must occur more than once per ten seeds in every world. PER_WORLD adds events for individual worlds.
EVERYWHERE = (
    *("conditional write success", "conditional write precondition_failed", "conditional write outcome_unknown"),
    *("plain write blocked", "read blocked", "expired value met", "listing"),
    *("fast ballot success", "fast read success", "fast read blocked"),
)
PER_WORLD = {
    "conditional": ("collection", "promises copied"),
    "conditional-hot": ("shared read", "shared ballot", "several writes in a ballot", "sent write decided by a read"),
    "conditional-changing": ("collection", "promises copied", "3 to 4", "4 to 5", "5 to 4", "4 to 3"),
    "conditional-promoted": ("collection", "planned move", "failover", "restore", "ballot while unsettled"),
}
#: Each negative control, and the module that defines it and its world.
CONTROLS = {control: module for module in (conditional_world, disk_world, restart_world) for control in module.CONTROLS}


@pytest.mark.parametrize("world", PER_WORLD)
def test_every_history_is_linearizable_with_growing_versions(world: str) -> None:
    total = run_seeds(partial(conditional_world.run, world), SEEDS)
    assert not total.problems, explain(world, total)
    assert total.quiet < total.busy * 2, "too many seeds had too few operations or faults"
    for what in (*EVERYWHERE, *PER_WORLD[world]):
        assert total.seen[what] > total.busy / 10, what
    print(total, dict(total.seen))


@pytest.mark.parametrize("control", sorted(CONTROLS))
def test_negative_control(control: str) -> None:
    module = CONTROLS[control]
    world, known, most = module.CONTROLS[control]
    seed, output = find_violation(world, partial(module.run, world), control, known, most)
    print(f"{control}: found by seed {seed}; {output}")


@pytest.mark.parametrize("control", sorted(SCENES))
def test_a_scripted_race_is_linearizable_unless_its_protocol_rule_is_disabled(control: str) -> None:
    assert play(control, frozenset()) is None
    assert play(control, frozenset({control})) is not None
