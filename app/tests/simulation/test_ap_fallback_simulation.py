"""An AP write that falls back to another node never overwrites a later write, even over asymmetric slow links."""

from __future__ import annotations

import pytest

from app.tests.simulation.ap_fallback_world import CONTROLS, FAULTS, WRITES, run
from app.tests.simulation.seeds import WANTED, explain, find_violation, run_seeds


def test_an_abandoned_request_never_overwrites_a_later_write() -> None:
    total = run_seeds(run, WANTED // 10)
    assert not total.problems, explain("ap-fallback", total)
    assert total.quiet < total.busy / 10
    assert total.operations > total.busy * WRITES * 0.9, "slow links must not make writes fail"
    for kind in FAULTS:
        assert total.faults[kind] > total.busy, f"{kind} hardly ever took effect"
    for what in ("late request refused", "written twice"):
        assert total.seen[what] > total.busy, f"{what}: too rare in these seeds"
    print(total, dict(total.seen))


@pytest.mark.parametrize("control", sorted(CONTROLS))
def test_negative_control(control: str) -> None:
    seed, report = find_violation("ap-fallback", run, control, CONTROLS[control], 200)
    print(f"{control}: found by seed {seed}; {report}")
