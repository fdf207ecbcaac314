"""`holdfast parked restamp` checks the clocks of slow nodes with the fastest of several readings."""

from __future__ import annotations

import time
from collections.abc import Iterator
from typing import Any

import pytest

from holdfast.nodes.command import Answer
from holdfast.repair.parked import MAX_POLLS, ParkedCommand, Stopped
from holdfast.settings import NodeSettings, RedisAccess
from holdfast.telemetry.audit import Audit

NAMES = ("db_g1", "db_g2", "db_g3")
SETTINGS = NodeSettings(
    region="lab",
    nodes=dict.fromkeys(NAMES),  # type: ignore[arg-type]
    network_timeout_sec=1.0,
    max_clock_drift_ms=500,
    redis=RedisAccess("u", "p", False, "", "", ""),
)


class SlowNodes:
    """Fake nodes, of which db_g1 has a clock that is ``ahead_ms`` fast.

    Each request is delayed by the next value of ``took_ms``, or by ``last`` once those run out. Replies are instant.
    """

    names = NAMES

    def __init__(self, monkeypatch: pytest.MonkeyPatch, ahead_ms: int, took_ms: Iterator[int], last: int) -> None:
        self.now, self.ahead, self.took, self.last, self.asked = 1_780_000_000_000, ahead_ms, took_ms, last, 0
        monkeypatch.setattr(time, "time", lambda: self.now / 1000)

    def ask(self, node: str, *_script: Any) -> Answer:
        self.asked += 1
        self.now += next(self.took, self.last)
        clock = self.now + (self.ahead if node == "db_g1" else 0)
        return Answer([b"OK", [b"member", b"lab", node.encode(), b"1", b"1", b"x"], b"%d" % clock])


def command(nodes: SlowNodes) -> ParkedCommand:
    made = ParkedCommand(SETTINGS, Audit("0" * 32, False))
    made._nodes = nodes  # type: ignore[assignment]
    return made


def clock_error(made: ParkedCommand) -> str:
    try:
        made._check_clock("db_g1", made._poll())
    except Stopped as error:
        return str(error)
    return ""


def test_slow_clock_readings_are_retried(monkeypatch: pytest.MonkeyPatch) -> None:
    late = iter([1, 1, 1, 900, 1, 900, 900, 900, 1, 1, 900, 900])
    nodes = SlowNodes(monkeypatch, 0, late, 1)
    assert clock_error(command(nodes)) == ""
    assert nodes.asked == 12, "expected one poll of the 3 nodes, then 3 rounds of clock readings"


@pytest.mark.parametrize(("ahead", "message"), [(600, "is still 600 ms"), (-600, "is still -600 ms"), (400, "")])
def test_the_fastest_reading_determines_the_offset(monkeypatch: pytest.MonkeyPatch, ahead: int, message: str) -> None:
    nodes = SlowNodes(monkeypatch, ahead, iter([0, 0, 0, 0, 800, 0, 1000, 0, 700]), 0)
    result = clock_error(command(nodes))
    assert (message in result, bool(result)) == (True, bool(message)), result


def test_the_clock_check_fails_if_every_reading_is_slow(monkeypatch: pytest.MonkeyPatch) -> None:
    nodes = SlowNodes(monkeypatch, 0, iter(()), 126)
    assert "cannot be checked" in clock_error(command(nodes))
    assert nodes.asked == 3 * MAX_POLLS
