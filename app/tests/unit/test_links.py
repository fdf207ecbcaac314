"""``gather`` and ``drive``: concurrent requests and multi-round procedures."""

from __future__ import annotations

import threading
import time
from collections.abc import Callable, Generator

import pytest

from holdfast.nodes.links import drive, gather


def test_gather_keeps_request_order_and_marks_late_results() -> None:
    timers: list[threading.Timer] = []

    def ask(seconds: float, done: Callable[[str], None]) -> None:
        timers.append(threading.Timer(seconds, done, [f"after {seconds}"]))
        timers[-1].start()

    started = time.monotonic()
    assert gather(ask, [0.2, 60, 0.0], started + 0.1, "late") == ["after 0.2", "late", "after 0.0"]
    assert time.monotonic() - started < 30
    timers[1].cancel()


def test_gather_without_requests_returns_immediately() -> None:
    assert gather(lambda _question, _done: None, [], time.monotonic() + 60, "late") == []


def test_drive_returns_the_generators_result_and_propagates_its_errors() -> None:
    def doubled_until(limit: int) -> Generator[int, int, str]:
        value = 1
        while value < limit:
            value = yield value
        if value > limit:
            raise ValueError(value)
        return f"reached {value}"

    assert drive(doubled_until(8), lambda value: value * 2) == "reached 8"
    assert drive(doubled_until(1), lambda value: value * 2) == "reached 1"
    with pytest.raises(ValueError, match="8"):
        drive(doubled_until(5), lambda value: value * 2)
