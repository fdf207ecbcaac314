"""Instances with a wrongly edited NODES list. Only the membership recorded on the nodes prevents lost writes."""

from __future__ import annotations

import pytest

from app.tests.simulation.edited_world import CONTROLS, run
from app.tests.simulation.seeds import WANTED, explain, find_violation, run_seeds

EDITED_WANTED = WANTED * 2 // 100


def test_an_edited_list_of_nodes_loses_no_write() -> None:
    total = run_seeds(run, EDITED_WANTED)
    assert not total.problems, explain("edited", total)
    assert total.busy >= EDITED_WANTED
    assert total.faults["edited list"] > total.busy * 2
    assert total.operations > total.busy * 40
    print(total)


@pytest.mark.parametrize("control", sorted(CONTROLS))
def test_negative_control(control: str) -> None:
    seed, output = find_violation("edited", run, control, *CONTROLS[control])
    print(f"{control}: found by seed {seed}; {output}")
