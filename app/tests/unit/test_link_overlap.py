"""Several batches in flight on one connection. Each test plays the Redis node, and controls when replies are sent."""

import queue
import socket
import time

import hiredis
import pytest

from holdfast.nodes import link, scripts
from holdfast.nodes.command import Answer, Failed, plain_command
from holdfast.settings import Address, RedisAccess

from tests.support.waiting import wait_for

LOST = Failed("timeout", False)


class Wire:
    def __init__(self, listener):
        self.listener, self.outcomes = listener, queue.SimpleQueue()
        access = RedisAccess("service", "a" * 32, False, "", "", "")
        self.link = link.NodeLink("n", Address(*listener.getsockname()), access, 30.0, overlap=True)
        self.link.start()
        self.submit("hello")
        self.accept("hello")
        self.node.sendall(b"+OK\r\n")
        self.results(1)

    def accept(self, first):
        self.node, self.reader = self.listener.accept()[0], hiredis.Reader()
        self.node.settimeout(20)
        while self.received() != first:
            self.node.sendall(b"+OK\r\n")

    def submit(self, name, seconds=60.0, script=None):
        deadline = time.monotonic() + seconds
        self.link.submit(plain_command((name,), deadline, lambda outcome: self.outcomes.put((name, outcome)), script))

    def send(self, name, *more):
        self.submit(name, *more)
        assert self.received() == name

    def received(self):
        """The next command's name, or None once the link has closed the connection."""
        while (command := self.reader.gets()) is False:
            if not (data := self.node.recv(65536)):
                return None
            self.reader.feed(data)
        return command[0].decode()

    def results(self, count):
        return dict(self.outcomes.get(timeout=20) for _ in range(count))


@pytest.fixture
def wire(monkeypatch):
    monkeypatch.setattr(link, "OVERLAP_UNTIL_SEC", 60.0)
    monkeypatch.setattr(link, "NEAR_SEC", 0.0)
    with socket.create_server(("127.0.0.1", 0)) as listener:
        made = Wire(listener)
        yield made
        made.link.stop()
        made.node.close()
        made.link._thread.join(20)
        assert not made.link._thread.is_alive()
        assert made.outcomes.empty(), "a command completed twice"


def test_a_command_does_not_wait_for_earlier_replies(wire):
    for name in "abc":
        wire.send(name)
        wait_for("the link polls", lambda: wire.link._polling, pause=0.001)
    wire.node.sendall(b":1\r\n:2\r\n:3\r\n")
    assert wire.results(3) == {"a": Answer(1), "b": Answer(2), "c": Answer(3)}


def test_one_batch_can_time_out_alone_and_its_late_reply_is_discarded(wire):
    wire.send("a", 1.5)
    wire.send("b")
    assert wire.results(1) == {"a": LOST}
    wire.node.sendall(b":1\r\n:2\r\n")
    assert wire.results(1) == {"b": Answer(2)}


def test_a_broken_connection_fails_all_batches_with_an_unknown_outcome_and_no_retry(wire):
    wire.send("a")
    wire.send("b")
    wire.node.close()
    assert wire.results(2) == dict.fromkeys("ab", Failed("reset", False))


def test_a_hung_connection_gets_no_more_commands_and_is_replaced(wire, monkeypatch):
    monkeypatch.setattr(link, "OVERLAP_UNTIL_SEC", 0.0)
    wire.send("a", 1.0)
    wire.submit("b")
    assert (wire.received(), wire.results(1)) == (None, {"a": LOST})
    wire.node.close()
    wire.accept("b")
    wire.node.sendall(b":2\r\n")
    assert wire.results(1) == {"b": Answer(2)}


def test_an_unknown_script_is_loaded_once_and_all_its_calls_are_repeated_together(wire):
    for name in "abc":
        wire.send(name, 60.0, scripts.CP_STORE)
    wire.node.sendall(b"-NOSCRIPT\r\n-NOSCRIPT\r\n:3\r\n")
    assert [wire.received() for _ in range(3)] == ["SCRIPT", "a", "b"]
    wire.node.sendall(b"+sha\r\n:1\r\n-NOSCRIPT\r\n")
    assert wire.results(3) == {"a": Answer(1), "b": link.NO_SCRIPT, "c": Answer(3)}
