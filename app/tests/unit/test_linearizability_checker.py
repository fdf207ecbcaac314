"""Tests the linearizability checker on histories with known verdicts, and against a brute-force search."""

from itertools import permutations
from random import Random

import pytest

from tests.support.service.linearizability import ANY_VALUE, ANYTHING, INFINITY, Op, expiry, linearizable

FIRST = Op(0, 1, "write", "a", None, "1")


@pytest.mark.parametrize(
    ("rest", "expected"),
    [
        ([Op(2, 5, "write", "b", "a", "2"), Op(2, 5, "rejected", "c", "a")], True),
        ([Op(2, 5, "write", "b", "a", "2"), Op(2, 5, "write", "c", "a", "3")], False),
        ([Op(2, 3, "rejected", "b", "a")], False),
        ([Op(2, 3, "rejected", "b", None), Op(4, 5, "read", "b")], False),
        ([Op(2, 3, "write", "b", ANYTHING, "0")], False),
        ([Op(2, 3, "read", "a", version="2")], False),
        ([expiry("a", 5), Op(6, 7, "read", None)], True),
        ([expiry("a", 5), Op(2, 3, "read", None)], False),
        ([expiry("a", 5), Op(6, 7, "read", None), Op(8, 9, "read", "a")], False),
    ],
)
def test_known_histories_get_the_expected_verdict(rest, expected):
    assert linearizable([FIRST, *rest]) == expected


def test_the_checker_agrees_with_a_brute_force_search():
    rnd, found = Random(1), []
    for _ in range(400):
        history = [_random_op(rnd, f"v{number}") for number in range(5)]
        found.append(linearizable(history))
        assert found[-1] == any(map(_explains, permutations(history))), history
    assert 40 < sum(found) < 360


def _random_op(rnd, value):
    start, end = sorted(rnd.sample(range(12), 2))
    kind, other = rnd.choice(("read", "rejected", "write", "write", "write")), rnd.choice((None, "v0", "v1"))
    if kind == "read":
        return Op(start, end, kind, other)
    end = INFINITY if kind == "write" and rnd.random() < 0.5 else end
    return Op(start, end, kind, rnd.choice((value, value, None)), rnd.choice((ANYTHING, ANY_VALUE, other)))


def _explains(order):
    held = None
    for at, op in enumerate(order):
        if all(later.end == INFINITY for later in order[at:]):
            break
        if not op.fits(held) or any(later.end < op.start for later in order[at:]):
            return False
        held = op.value if op.kind == "write" else held
    return True
