"""The keep-alive client follows a change of region only when an application's HTTP library would."""

from __future__ import annotations

from collections.abc import Iterator
from pathlib import Path

import pytest

from app.tests.integration.fakes import FakeService
from app.tests.integration.live_drill import LiveDrill
from tests.support.local_servers import free_port
from tests.support.service.fake_dns import Server

KEEP_ALIVE, POOLED = "a-cp-keepalive", "a-cp"
OLD, NEW = "127.0.0.1", "127.0.0.2"
FENCED = (503, b'{"status": "FAILURE", "error": {"code": "fenced"}}')


class Switchover:
    """Two edges with the same data, and a DNS name that points at the old one."""

    def __init__(self, directory: Path) -> None:
        port = free_port()
        self.old, self.new, self.dns = FakeService(OLD, port), FakeService(NEW, port), Server([OLD], ttl=1)
        self.new.values, self.new.written = self.old.values, 10_000
        self.drill = LiveDrill(directory, f"--resolver=127.0.0.1:{self.dns.at.port}")
        self.options = (f"--target=a=http://cp.kv.example:{port}", "--rate=5")

    def change_dns(self) -> None:
        self.drill.wait_for_writes(KEEP_ALIVE, 2)
        self.drill.record_fault("none")
        self.dns.addresses = [NEW]


@pytest.fixture
def move(tmp_path: Path) -> Iterator[Switchover]:
    made = Switchover(tmp_path)
    yield made
    made.old.stop()
    made.new.stop()
    made.dns.link.close()


@pytest.mark.parametrize("closes", [True, False])
def test_the_drill_passes_only_if_the_fenced_edge_closes_the_connection(move: Switchover, closes: bool) -> None:
    move.old.close_after_error = closes
    with move.drill.running(*move.options, "--timeout=0.5"):
        move.change_dns()
        move.old.refuse = FENCED
        move.drill.wait_for_writes(POOLED, 3)
    code, record = move.drill.evaluate()
    assert code == (0 if closes else 3), record["reasons"]
    clients = record["measurement"]["faces"]["cp"]["clients"]
    assert (clients[POOLED]["recovered"], clients[KEEP_ALIVE]["recovered"]) == (True, closes)
    if not closes:
        assert record["rto_seconds"] == clients[KEEP_ALIVE]["rto_seconds"]
        assert clients[KEEP_ALIVE]["stuck"]["outcome"] == "fenced"
        assert OLD in record["reasons"][0]


@pytest.mark.long
def test_a_slow_response_from_the_fenced_edge_does_not_make_the_client_reconnect(move: Switchover) -> None:
    with move.drill.running(*move.options, "--timeout=1.5"):
        move.change_dns()
        move.old.hang, move.old.refuse = True, FENCED
        move.drill.wait_for_writes(POOLED, outcome="no_answer")
        move.drill.wait_for_writes(POOLED, 4)
        move.old.hang = False
    assert move.drill.evaluate()[0] == 3
    assert {write["connection"] for write in move.drill.writes(KEEP_ALIVE, "fenced")} == {1}


@pytest.mark.long
def test_the_probe_waits_for_a_client_that_is_blocked_on_a_dead_edge(move: Switchover) -> None:
    with move.drill.running(*move.options, "--timeout=1.5"):
        move.change_dns()
        move.old.hang = True
    code, record = move.drill.evaluate()
    assert code == 0, record["reasons"]
    assert move.drill.writes(KEEP_ALIVE)[-1]["address"] == NEW
    assert len(move.drill.writes(KEEP_ALIVE, "no_answer")) == 1
    assert not move.drill.writes(KEEP_ALIVE, "unsent")
