"""Collecting expired keys early never resurrects an overwritten value. Each safety rule has a negative control."""

from __future__ import annotations

from collections import Counter

import pytest

from app.tests.simulation.expiry_world import CONTROLS, run
from app.tests.simulation.seeds import costly, failure, find_violation, seeds

SEEDS = costly(0.004, 0.025)


def test_no_overwritten_value_reappears_and_every_expired_key_is_collected() -> None:
    seen: Counter[str] = Counter()
    for seed in seeds(SEEDS):
        result = run(seed, frozenset())
        assert not result.problem, failure("expiry", seed, result.problem)
        seen += result.seen
    for what in ("cp collection", "ap collection", "repair", "promotion", "recovery", "adoption", "failover", "replay"):
        assert seen[what] > SEEDS / 10, what


@pytest.mark.parametrize("control", sorted(CONTROLS))
def test_negative_control(control: str) -> None:
    print(find_violation("expiry", run, control, *CONTROLS[control]))
