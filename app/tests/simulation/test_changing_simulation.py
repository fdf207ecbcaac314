"""Membership changes over many seeded histories. The negative controls lose a write or resurrect a deleted key."""

from __future__ import annotations

import contextlib
from types import SimpleNamespace

import pytest

from holdfast.cp.contract import NotDone
from holdfast.nodes.guard import MEMBER, Guard, recorded
from holdfast.nodes.guard_book import GuardBook
from holdfast.repair.membership import Goal
from holdfast.repair.plan import SwapGuard

from app.tests.simulation.changing_world import CHANGING, CONTROLS, FIVE, LAST_RESORT, THREE, SimChange, run
from app.tests.simulation.cp_world import REGION
from app.tests.simulation.events import Events
from app.tests.simulation.nodes import SimNode
from app.tests.simulation.seeds import WANTED, explain, find_violation, run_seeds

#: Run at least 150 seeds. About one seed in 500 ends up needing manual repair (LAST_RESORT). With 100 seeds or fewer, a
#: single such seed would exceed the test's limit of 1%.
CHANGING_WANTED = max(150, WANTED * 5 // 100)


def test_a_region_grows_and_shrinks_and_stays_linearizable() -> None:
    total = run_seeds(run, CHANGING_WANTED)
    assert not total.problems, explain("changing", total)
    assert total.busy >= CHANGING_WANTED
    for step in ("3 to 4", "4 to 5", "5 to 4", "4 to 3", "switch refused after a collection"):
        assert total.seen[step] > total.busy / 2, step
    assert total.faults["repair killed"] > total.busy / 10
    assert total.seen[LAST_RESORT] < total.busy / 100
    print(total)


@pytest.mark.parametrize("control", sorted(CONTROLS))
def test_negative_control(control: str) -> None:
    seed, output = find_violation("changing", run, control, *CONTROLS[control])
    print(f"{control}: found by seed {seed}; {output}")


@pytest.mark.parametrize(("controls", "serving"), [((), 1), (("switch without a claim",), 2)])
def test_only_one_of_two_concurrent_membership_switches_gets_a_majority(controls, serving) -> None:
    """Two operators change a four-node region at once, one to five nodes and one to three.

    Each change reaches only a bare majority of its new members.
    """
    events = Events(0, False)
    guards = {n: Guard(MEMBER, REGION, n, 1, 1, n, recorded(FIVE[:4])) for n in FIVE[:4]}
    nodes = {n: SimNode(n, guards.get(n), events, frozenset()) for n in FIVE}
    operator = SimpleNamespace(name="repair", events=events, controls=controls)

    def switch(wanted):
        steps = SimChange(Goal(REGION, FIVE, CHANGING, frozenset(wanted)), operator).steps()
        requests = next(steps)
        while not any(
            n == "n0" and isinstance(one, SwapGuard) and one.new.nodes == recorded(wanted) for n, one in requests
        ):
            requests = steps.send([nodes[n].execute(one, "repair") for n, one in requests])
        return dict(requests)

    shrinking, growing = switch(THREE), switch(FIVE)
    books = []
    for moves, side in ((shrinking, FIVE[:2]), (growing, FIVE[2:])):
        books.append(GuardBook(REGION, FIVE, CHANGING))
        for node in side:
            if node in moves:
                nodes[node].execute(moves[node], "repair")
            books[-1].learn(node, nodes[node].guard)
    assert sum(bool(book.voters()) for book in books) == serving


@pytest.mark.parametrize("reached", [(2, 2), (1, 2), (2, 1, 2)])
def test_a_claim_that_repeatedly_reaches_only_some_nodes_is_completed_later(reached) -> None:
    """If each retry raised the epoch again, two of four nodes would fall too far behind to vote or to be repaired."""
    events = Events(0, False)
    guards = {n: Guard(MEMBER, REGION, n, 1, 1, n, recorded(FIVE[:4])) for n in FIVE[:4]}
    nodes = {n: SimNode(n, guards.get(n), events, frozenset()) for n in FIVE}
    operator = SimpleNamespace(name="repair", events=events, controls=())
    steps = SimChange(Goal(REGION, FIVE, CHANGING, frozenset(FIVE)), operator).steps()
    requests, attempts = next(steps), iter(reached)
    with contextlib.suppress(StopIteration):
        while True:
            up = FIVE[: next(attempts, 5)] if any(isinstance(one, SwapGuard) for _, one in requests) else FIVE
            lost = NotDone("timeout", False)
            requests = steps.send([nodes[n].execute(one, "repair") if n in up else lost for n, one in requests])
    assert {(node.guard.state, node.guard.nodes) for node in nodes.values()} == {(MEMBER, recorded(FIVE))}
