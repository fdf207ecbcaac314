"""The memory budget for large values: admission, eviction and sizing."""

from __future__ import annotations

import time
from pathlib import Path

import pytest

from holdfast.server.budget import DEFAULT_LIMIT_BYTES, Budget, container_limit


def test_large_reservations_leave_room_for_smaller_ones() -> None:
    budget: Budget[int] = Budget(100)
    assert [budget.take(holder, 25) for holder in range(5)] == [True, True, True, False, False]
    assert budget.take(5, 10)
    assert not budget.wait(3, 25, time.monotonic())
    for holder in range(6):
        budget.release(holder)
    assert budget.used == 0


def test_a_value_larger_than_the_budget_is_admitted_only_when_alone() -> None:
    budget: Budget[str] = Budget(100)
    assert budget.take("first", 500)
    assert not budget.take("second", 500)
    budget.release("first")
    assert budget.take("second", 500)


def test_reservations_are_evicted_only_when_room_is_needed() -> None:
    evicted: list[str] = []
    budget: Budget[str] = Budget(100, lambda holder: holder == "stalled" and not evicted.append(holder))
    assert budget.take("stalled", 40)
    assert budget.take("moving", 20)
    assert not evicted
    assert budget.take("new", 40)
    assert (evicted, budget.used) == (["stalled"], 60)


@pytest.mark.parametrize(
    ("name", "text", "limit"),
    [
        ("memory.max", "1073741824\n", 1 << 30),
        ("memory.max", "max\n", DEFAULT_LIMIT_BYTES),
        ("memory/memory.limit_in_bytes", "134217728\n", 1 << 27),
        ("memory/memory.limit_in_bytes", "9223372036854771712\n", DEFAULT_LIMIT_BYTES),
    ],
)
def test_the_memory_limit_is_read_from_the_cgroup(tmp_path: Path, name: str, text: str, limit: int) -> None:
    (tmp_path / "memory").mkdir()
    (tmp_path / name).write_text(text)
    assert container_limit(tmp_path) == limit
