"""CP after a promotion of replicas with different lags. Each rule has a negative control."""

from __future__ import annotations

import pytest

from app.tests.simulation.promoted_world import CONTROLS, run
from app.tests.simulation.seeds import WANTED, explain, find_violation, run_seeds

PROMOTED_WANTED = WANTED * 3 // 20


def test_a_write_on_only_one_promoted_replica_is_never_lost_or_missed() -> None:
    total = run_seeds(run, PROMOTED_WANTED)
    assert not total.problems, explain("promoted", total)
    assert total.busy >= PROMOTED_WANTED
    assert total.quiet < total.busy, "too many seeds had too few operations or faults"
    assert total.repairs > total.busy / 2, "most regions must have been settled under load"
    for kind in ("dies before settling", "dies", "crash", "pause", "lag", "partition", "repair killed"):
        assert total.faults[kind] > total.busy / 100, f"{kind} hardly ever took effect"
    print(total)


@pytest.mark.parametrize("control", sorted(CONTROLS))
def test_negative_control(control: str) -> None:
    seed, output = find_violation("promoted", run, control, *CONTROLS[control])
    print(f"{control}: found by seed {seed}; {output}")
