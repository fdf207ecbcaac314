"""Shared rate limit counters, on fake nodes that keep the larger count as limit_count.lua does."""

from __future__ import annotations

import time
from typing import Any

import pytest

from holdfast.nodes.command import Answer, Failed
from holdfast.nodes.guard import Guard
from holdfast.server import rate_counts
from holdfast.server.rate_counts import LimitCounts, choose

GUARD = Guard("member", "lab", "n", 1, 1, "i")


class FakeNodes:
    """Three fake nodes that reply immediately. With ``lose_answers``, they update the counter but the reply is lost."""

    def __init__(self) -> None:
        self.names = ("a", "b", "c")
        self.guards = self
        self.down: set[str] = set()
        self.lose_answers = False
        self.longest = 0
        self.held: dict[str, dict[str, dict[str, int]]] = {n: {} for n in self.names}

    def usable(self, node: str) -> Guard | None:
        return GUARD

    def answering(self, node: str) -> bool:
        return node not in self.down

    def send(self, node: str, script: Any, keys: list[str], args: list[str], deadline: float, done: Any) -> None:
        out = []
        for key, field, mine, ttl in zip(keys[1:], args[6::3], args[7::3], args[8::3], strict=True):
            fields = self.held[node].setdefault(key, {})
            fields[field] = max(fields.get(field, 0), int(mine))
            out.append(sum(v for f, v in fields.items() if f != field))
            self.longest = max(self.longest, int(ttl))
        done(Failed("timeout", False) if self.lose_answers else Answer(out))


def known(counts: LimitCounts, name: str) -> int:
    """The counter's current total, without incrementing it."""
    count = counts._counts.get(name)
    return 0 if count is None or count.over(time.monotonic()) else count.mine + count.others


def make(nodes: FakeNodes, secret: bytes = b"s" * 32) -> LimitCounts:
    return LimitCounts(nodes, "cp", secret, 0.2)  # type: ignore[arg-type]


def test_processes_agree_on_a_node_and_removing_one_moves_only_its_counters() -> None:
    keys = [f"k{i}" for i in range(300)]
    before = {k: choose(k, ["a", "b", "c"]) for k in keys}
    assert {k: choose(k, ["c", "b", "a"]) for k in keys} == before
    assert min(list(before.values()).count(n) for n in "abc") > 50
    after = {k: choose(k, ["a", "c"]) for k in keys}
    assert all(after[k] == before[k] for k in keys if before[k] != "b")
    assert choose("k", []) is None


def test_two_processes_see_each_others_counts() -> None:
    nodes = FakeNodes()
    one, two = make(nodes), make(nodes)
    assert [one.add("x", 3600) for _ in range(3)] == [1, 2, 3]
    assert one.sync()
    assert two.add("x", 3600) == 1, "a process knows only its own count before its first sync"
    assert two.sync()
    assert two.add("x", 3600) == 5
    assert two.add("y", 3600) == 1


def test_a_lost_answer_counts_nothing_twice_and_another_node_takes_over() -> None:
    nodes = FakeNodes()
    one, two = make(nodes), make(nodes)
    one.add("x", 3600, 10)
    nodes.lose_answers = True
    assert not one.sync()
    nodes.lose_answers = False
    assert one.sync(), "the retry must succeed on another node"
    two.add("x", 3600)
    two.sync()
    assert known(two, "x") in (1, 11), "the first process's 10 requests must not be counted twice"
    first = choose(two._counts["x"].key, list(nodes.names))
    assert first is not None
    nodes.down = {first}
    for counts in (one, two):
        counts.add("x", 3600)
        assert counts.sync()
    two.add("x", 3600)
    assert two.sync()
    assert known(two, "x") == 14


def test_counting_continues_locally_while_all_nodes_are_down() -> None:
    nodes = FakeNodes()
    nodes.down = set(nodes.names)
    one = make(nodes)
    assert one.add("x", 3600) == 1
    assert not one.sync()
    assert one.add("x", 3600) == 2
    nodes.down = set()
    one.add("x", 3600)
    assert one.sync()
    assert sum(v for held in nodes.held.values() for fields in held.values() for v in fields.values()) == 3


class Clocks:
    """Fake wall and monotonic clocks. ``advance`` moves both, and ``step`` moves only the wall clock."""

    def __init__(self, monkeypatch: pytest.MonkeyPatch) -> None:
        self.wall, self.monotonic = 1_000_000.0, 500.0
        monkeypatch.setattr(time, "time", lambda: self.wall)
        monkeypatch.setattr(time, "monotonic", lambda: self.monotonic)

    def advance(self, seconds: float) -> None:
        self.wall += seconds
        self.monotonic += seconds

    def step(self, seconds: float) -> None:
        self.wall += seconds


@pytest.fixture
def clocks(monkeypatch: pytest.MonkeyPatch) -> Clocks:
    return Clocks(monkeypatch)


def test_a_counter_resets_when_its_window_ends(clocks: Clocks) -> None:
    one = make(FakeNodes())
    one.add("x", 60)
    left = one.ends("x") - clocks.wall
    assert 0 < left <= 60
    clocks.advance(left - 0.001)
    assert one.add("x", 60) == 2
    clocks.advance(0.001)
    assert known(one, "x") == 0
    assert one.add("x", 60) == 1
    assert one.ends("x") == pytest.approx(clocks.wall + 60, abs=0.01)


def test_a_backward_clock_step_does_not_extend_a_window(clocks: Clocks) -> None:
    nodes = FakeNodes()
    one, two = make(nodes), make(nodes)
    for counts in (one, two):
        counts.add("x", 3600, 50)
        counts.sync()
    left = one.ends("x") - clocks.wall
    clocks.step(-7 * 3600)
    assert one.ends("x") - clocks.wall == pytest.approx(left), "a clock step must not change Retry-After"
    assert one.add("x", 3600) == 51, "the window continues"
    clocks.advance(left)
    for counts in (one, two):
        assert known(counts, "x") == 0
        assert counts.add("x", 3600) == 1
        assert 0 < counts.ends("x") - clocks.wall <= 3600
    assert one.sync()
    assert two.sync()
    assert two.add("x", 3600) == 3
    assert nodes.longest <= 3600_000 + rate_counts.LINGER_MS


def test_a_window_repeated_after_a_clock_step_starts_from_zero(clocks: Clocks) -> None:
    nodes = FakeNodes()
    one, two = make(nodes), make(nodes)
    for counts in (one, two):
        counts.add("x", 3600, 50)
        counts.sync()
    clocks.advance(one.ends("x") - clocks.wall - 1)
    clocks.step(-600)
    clocks.advance(1)
    for _ in range(2):
        for counts in (one, two):
            counts.add("x", 3600)
            counts.sync()
    assert (known(one, "x"), known(two, "x")) == (3, 4), "the new window must not include the earlier 100 requests"
    assert one.ends("x") - clocks.wall == pytest.approx(600, abs=1)


def test_counter_keys_hide_the_client_address_and_depend_on_the_secret() -> None:
    nodes = FakeNodes()
    for secret in (b"s" * 32, b"t" * 32):
        counts = make(nodes, secret)
        counts.add("LIMITER/address:203.0.113.9/global/1/1/minute", 60)
        counts.sync()
    keys = [k for held in nodes.held.values() for k in held]
    assert len(set(keys)) == 2
    assert not any("203.0.113.9" in k for k in keys)


def flood(counts: LimitCounts, addresses: range) -> None:
    for i in addresses:
        counts.add(f"{rate_counts.ADDRESS}{i}/global/1/1/hour", 3600)
        counts.sync()


@pytest.fixture
def small(monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setattr(rate_counts, "MAX_KEPT", 50)
    monkeypatch.setattr(rate_counts, "MAX_SHARED", 20)


@pytest.mark.usefixtures("small")
def test_local_and_shared_counters_stay_bounded_under_a_flood_of_addresses() -> None:
    one = make(FakeNodes())
    flood(one, range(200))
    assert len(one._counts) == len(one._addresses) == 50
    assert one._shared_kept <= 20
    for name in list(one._counts):
        one._drop(name)
    assert (one._shared_kept, len(one._addresses)) == (0, 0)


@pytest.mark.usefixtures("small")
def test_many_addresses_do_not_reset_the_limit_of_a_token() -> None:
    nodes = FakeNodes()
    one, two = make(nodes), make(nodes)
    token = "LIMITER/token:t/global/100/1/hour"
    flood(one, range(30))
    assert one.add(token, 3600, 90) == 90
    flood(one, range(30, 300))
    assert one.add(token, 3600) == 91
    one.sync()
    two.add(token, 3600)
    two.sync()
    assert known(two, token) == 92, "a token's count must be shared even when addresses fill the table"


@pytest.mark.usefixtures("small")
def test_an_evicted_address_recovers_its_count_from_the_node() -> None:
    nodes = FakeNodes()
    one = make(nodes)
    address = f"{rate_counts.ADDRESS}203.0.113.9/global/100/1/hour"
    one.add(address, 3600, 90)
    one.sync()
    flood(one, range(50))
    assert known(one, address) == 0, "control: the flood must evict the address"
    nodes.lose_answers = True
    one.add(address, 3600)
    one.sync()
    nodes.lose_answers = False
    one._avoid.clear()
    one.add(address, 3600)
    one.sync()
    assert known(one, address) == 92, "a lost reply must not cause double counting"
