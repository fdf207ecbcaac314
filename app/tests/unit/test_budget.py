"""The memory budget for large values: admission, eviction and sizing."""

from __future__ import annotations

from pathlib import Path

import gevent
import pytest

from holdfast.server.budget import DEFAULT_LIMIT_BYTES, Budget, container_limit


def test_large_reservations_leave_room_for_smaller_ones() -> None:
    budget: Budget[int] = Budget(100)
    assert [budget.take(holder, "a", 25) for holder in range(5)] == [True, True, True, False, False]
    assert budget.take(5, "a", 10)
    assert not budget.wait(3, "a", 25, 0.001)
    for holder in range(6):
        budget.release(holder)
    assert budget.used == 0


def test_a_value_larger_than_the_budget_is_admitted_only_when_alone() -> None:
    budget: Budget[str] = Budget(100)
    assert budget.take("first", "a", 500)
    assert not budget.take("second", "a", 500)
    budget.release("first")
    assert budget.take("second", "a", 500)


def test_reservations_are_evicted_only_when_room_is_needed() -> None:
    evicted: list[str] = []
    budget: Budget[str] = Budget(100, lambda holder: holder == "stalled" and not evicted.append(holder))
    assert budget.take("stalled", "a", 40)
    assert budget.wait("moving", "a", 20, 0)
    assert not evicted
    assert budget.wait("new", "a", 40, 0)
    assert (evicted, budget.used) == (["stalled"], 60)


def test_a_tokens_smaller_values_do_not_starve_another_tokens_large_one() -> None:
    budget: Budget[int] = Budget(100)
    greedy = [gevent.spawn(budget.wait, holder, "greedy", 10, 60) for holder in range(20)]
    quiet = gevent.spawn(budget.wait, 99, "quiet", 30, 60)
    gevent.idle()
    for holder in range(5):
        budget.release(holder)
    gevent.idle()
    assert quiet.value
    for holder in (99, *range(5, 20)):
        budget.release(holder)
    gevent.killall(greedy)
    assert budget.used == 0


def test_requests_that_were_held_back_for_another_token_start_when_it_gives_up() -> None:
    budget: Budget[int] = Budget(100)
    assert budget.take(1, "a", 10)
    too_large, held_back = gevent.spawn(budget.wait, 2, "b", 90, 0.01), gevent.spawn(budget.wait, 3, "a", 10, 5)
    assert (too_large.get(), budget.used, held_back.get()) == (False, 20, True)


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
