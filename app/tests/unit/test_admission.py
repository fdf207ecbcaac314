"""The order in which requests start: turns between tokens, and the window for large values."""

from __future__ import annotations

from collections.abc import Iterator
from types import SimpleNamespace
from unittest import mock

import gevent
import pytest
from gevent.event import Event

from holdfast.errors import NoRoom, ServiceError
from holdfast.server import admission
from holdfast.server.admission import Admission, Claim
from holdfast.server.connection import Connection
from holdfast.server.slots import Slots

MIB = 1 << 20
TIMEOUT_SEC = 600


class Worker:
    """Runs requests that stay on the nodes until ``finish``. The first letter of a request's name is its token."""

    def __init__(self, slots: int = 64, timeout: float = TIMEOUT_SEC) -> None:
        settings = {"mode": "cp", "nodes": "abc", "memory_limit_bytes": 256 * MIB, "workers": 1}
        self.admission = Admission(SimpleNamespace(network_timeout_sec=timeout, requests_at_once=slots, **settings))
        self.running: dict[str, Event] = {}

    def start(self, names: str, sends: int = 0, receives: int = 0) -> list[str]:
        for name in names.split():
            gevent.spawn(self.request, name, sends, receives)
        gevent.idle()
        return list(self.running)

    def finish(self, names: str) -> list[str]:
        for name in names.split():
            self.running.pop(name).set()
            gevent.idle()
        return list(self.running)

    def request(self, name: str, sends: int, receives: int = 0) -> None:
        claim = Claim(Connection(-1, 30), name[0])

        def operation() -> None:
            self.running.setdefault(name, Event()).wait()
            if not self.admission.admit(claim, receives):
                raise NoRoom

        self.admission.run(claim, operation, "key" if receives else None, sends)


@pytest.fixture(autouse=True)
def clock() -> Iterator[mock.Mock]:
    with mock.patch.object(admission, "time") as time:
        time.monotonic.return_value = 0
        yield time.monotonic


def test_tokens_take_turns_for_slots() -> None:
    worker = Worker(slots=1)
    assert worker.start("g1 g2 g3 g4 q1 q2") == ["g1"]
    assert worker.finish("g1 g2") == ["q1"]
    assert worker.finish("q1 g3 q2 g4") == []
    assert worker.admission.slots.held == 0


def test_only_a_request_behind_a_long_queue_of_its_own_token_waits_longer(monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setattr("holdfast.server.slots.LONG_QUEUE_SEC", TIMEOUT_SEC)
    slots = Slots(1)
    assert slots.acquire("greedy", 0)
    ahead = [gevent.spawn(slots.acquire, "greedy", TIMEOUT_SEC) for _ in range(101)]
    last, other = gevent.spawn(slots.acquire, "greedy", 0.001), gevent.spawn(slots.acquire, "quiet", 0.01)
    assert other.get(timeout=60) is False
    for _ in (*ahead, last):
        slots.release()
    assert last.get(timeout=60) is True


def test_a_slot_does_not_go_to_a_request_that_has_given_up() -> None:
    slots = Slots(1)
    assert [slots.acquire("a", 0.001), slots.acquire("b", 0.001)] == [True, False]
    slots.release()
    assert slots.acquire("c", 0.001)


@pytest.mark.parametrize(("name", "code"), [("g2", "unavailable"), ("q1", "no_quorum")], ids=["window", "slot"])
def test_a_request_whose_turn_does_not_come_is_refused_and_holds_nothing(name: str, code: str) -> None:
    worker = Worker(slots=1, timeout=0.001)
    worker.start("g1", MIB)
    with pytest.raises(ServiceError) as refused:
        worker.request(name, MIB)
    assert (refused.value.code, refused.value.details, refused.value.retry_after) == (code, {"reason": "overloaded"}, 1)
    assert worker.finish("g1") == []
    assert worker.admission.work.used == 0


def test_smaller_values_and_other_tokens_pass_a_queue_of_large_values() -> None:
    worker = Worker()
    assert worker.start("g1 g2", MIB) == ["g1"]
    assert worker.start("g3", 100_000) == ["g1", "g3"]
    assert worker.start("q1", MIB) == ["g1", "g3", "q1"]
    assert worker.finish("g1 g3 q1 g2") == []


def test_the_window_grows_while_the_nodes_are_fast_and_shrinks_when_they_are_slow(clock: mock.Mock) -> None:
    worker = Worker()
    assert worker.start("g1 g2 g3 g4 g5", MIB) == ["g1"]
    assert worker.finish("g1") == ["g2", "g3"]
    clock.return_value = TIMEOUT_SEC / 2
    assert worker.finish("g2 g3") == ["g4"]
    assert worker.finish("g4 g5") == []


def test_reads_wait_before_asking_the_nodes_only_while_the_value_is_known_to_be_large() -> None:
    worker = Worker()
    worker.start("g1", receives=MIB)
    worker.finish("g1")
    assert worker.start("g2 g3", receives=1) == ["g2"]
    worker.finish("g2 g3")
    assert worker.start("g4 g5 g6", receives=1) == ["g4", "g5", "g6"]
    worker.finish("g4 g5 g6")


def test_a_reply_after_the_end_of_its_request_reserves_nothing() -> None:
    gate, claim = Worker().admission, Claim(Connection(-1, 30))
    gate.run(claim, lambda: gate.admit(claim, MIB), "key")
    assert not gate.admit(claim, MIB)
    assert gate.work.used == 0


def test_a_client_that_was_kept_waiting_has_not_stalled() -> None:
    connection = Connection(-1, 30)
    connection.progressed -= 600
    Worker().admission.reserve_transfer(Claim(connection), MIB, 1)
    connection.waiting = True
    assert not connection.cut_if_stalled(300)
