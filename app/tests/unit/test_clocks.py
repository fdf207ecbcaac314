"""Detection of bad node clocks, and the write deadlines derived from clock readings."""

from __future__ import annotations

import time
from typing import Any

import pytest

from holdfast.ap import clocks
from holdfast.ap.clock_watch import ClockWatch
from holdfast.ap.clocks import Reading, good, offset, reading
from holdfast.nodes.command import Answer

DRIFT = 500


def at(**ahead: float) -> dict[str, Reading]:
    return {n: Reading(a, 2) for n, a in ahead.items()}


@pytest.mark.parametrize("asker", [-5000, 0, 12345])
def test_the_offset_of_a_node_does_not_depend_on_the_callers_clock(asker: int) -> None:
    assert offset("n1", at(n1=1000 - asker, n2=-asker, n3=-asker), DRIFT) == 1000
    assert offset("n2", at(n1=1000 - asker, n2=-asker, n3=10 - asker), DRIFT) is None, "the reference clocks disagree"


def test_a_reading_is_taken_in_the_middle_of_the_round_trip() -> None:
    assert reading(100, 110, 1105) == Reading(1000, 10)


@pytest.mark.parametrize(("request_ms", "reply_ms"), [(0, 0), (300, 0), (0, 300), (150, 150)])
def test_a_deadline_is_never_late_and_early_only_by_the_reply_latency(request_ms: int, reply_ms: int) -> None:
    taken = reading(100, 100 + request_ms + reply_ms, 5100 + request_ms)
    assert clocks.deadline(taken, taken, 1000) == 6000 - reply_ms - 1


def test_one_slow_reply_does_not_shorten_deadlines_unless_the_clock_was_set_back() -> None:
    quick = reading(0, 2, 5001)
    assert clocks.deadline(reading(1000, 1900, 6001), quick, 2000) == clocks.deadline(quick, quick, 2000)
    set_back = reading(1000, 1002, 4001)
    assert clocks.deadline(set_back, quick, 2000) < 5000


def test_the_offset_is_unknown_without_two_precise_and_agreeing_references() -> None:
    assert offset("n1", at(n1=9000, n2=0), DRIFT) is None, "one reference clock is not enough"
    assert offset("n1", at(n2=0, n3=0), DRIFT) is None, "n1 has no clock reading"
    slow = at(n1=9000, n2=0) | {"n3": Reading(0, 400)}
    assert offset("n1", slow, DRIFT) is None, "a slow reading is too imprecise"
    assert offset("n1", at(n1=0, n2=-4000, n3=4000), DRIFT) is None
    assert offset("n1", at(n1=0, n2=0, n3=1, n4=4000, n5=4001), DRIFT) is None, "the references are split evenly"


def test_one_bad_reference_clock_does_not_affect_the_offset() -> None:
    assert offset("n1", at(n1=3, n2=0, n3=0, n4=0, n5=9000), DRIFT) == 3
    assert offset("n5", at(n1=3, n2=0, n3=0, n4=0, n5=9000), DRIFT) == 9000


def test_the_clock_state_has_hysteresis_and_unknown_counts_as_good() -> None:
    assert good(True, 400, DRIFT)
    assert not good(True, 401, DRIFT)
    assert not good(True, -401, DRIFT)
    assert not good(False, 300, DRIFT)
    assert good(False, 250, DRIFT)
    assert good(False, None, DRIFT)
    assert clocks.RECOVERY_THRESHOLD < clocks.BAD_THRESHOLD < 1


class Nodes:
    names = ("n1", "n2", "n3")

    def send(self, node: str, _script: Any, _keys: Any, _args: Any, _deadline: float, done: Any) -> None:
        if node != "n1":
            done(Answer([b"1000"]))


def test_a_node_that_hangs_does_not_delay_the_readings_of_the_others() -> None:
    """This matters because a write to a node whose clock was never read has no deadline."""
    watch = ClockWatch(Nodes(), 1.0, DRIFT, lambda _name, _fields: None)  # type: ignore[arg-type]
    watch.poll()
    assert [watch.latest(n, time.monotonic()) is None for n in Nodes.names] == [True, False, False]
