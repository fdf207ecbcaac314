"""Collecting expired keys early never resurrects an overwritten value. Each safety rule has a negative control."""

from __future__ import annotations

from collections import Counter

import pytest

from app.tests.simulation.expiry_world import CONTROLS, run
from app.tests.simulation.seeds import WANTED, find_violation

SEEDS = WANTED // 40 if WANTED >= 10_000 else 8


def test_no_overwritten_value_reappears_and_every_expired_key_is_collected() -> None:
    seen: Counter[str] = Counter()
    for seed in range(SEEDS):
        result = run(seed, frozenset())
        assert not result.problem, f"PYTHONPATH=app/src python -m app.tests.simulation.replay expiry {seed}"
        seen += result.seen
    for what in ("cp collection", "ap collection", "repair", "promotion", "recovery", "adoption", "failover", "replay"):
        assert seen[what] > SEEDS / 10, what


@pytest.mark.parametrize("control", sorted(CONTROLS))
def test_negative_control(control: str) -> None:
    print(find_violation("expiry", run, control, *CONTROLS[control]))
