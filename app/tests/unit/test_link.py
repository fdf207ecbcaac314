"""NodeLink against a minimal fake node: per-batch deadlines and the bounded queue."""

from __future__ import annotations

import queue
import socket
import threading
import time
from collections.abc import Iterator

import hiredis
import pytest

from holdfast.nodes.command import Answer, Failed, plain_command
from holdfast.nodes.link import MAX_QUEUE_BYTES, NodeLink
from holdfast.settings import Address, RedisAccess

from tests.support.waiting import wait_for

ACCESS = RedisAccess("service", "a" * 32, False, "", "", "")
LARGE = b"v" * 8_000_000


class Node:
    """Replies OK to every command. ``busy``: seconds to stall before reading, once data has arrived."""

    def __init__(self) -> None:
        self.listener = socket.create_server(("127.0.0.1", 0))
        self.busy = 0.0
        threading.Thread(target=self._serve, daemon=True).start()

    def _serve(self) -> None:
        while True:
            try:
                accepted, _addr = self.listener.accept()
            except OSError:
                return
            reader = hiredis.Reader()
            while data := accepted.recv(65536):
                time.sleep(self.busy)
                self.busy = 0.0
                reader.feed(data)
                while reader.gets() is not False:
                    accepted.sendall(b"+OK\r\n")


@pytest.fixture
def node() -> Iterator[Node]:
    made = Node()
    yield made
    made.listener.close()


def link_to(node: Node) -> NodeLink:
    return NodeLink("n", Address(*node.listener.getsockname()), ACCESS, 10.0)


def ask(link: NodeLink, seconds: float, *args: str | bytes) -> Answer | Failed:
    box: queue.SimpleQueue[Answer | Failed] = queue.SimpleQueue()
    link.submit(plain_command(args, time.monotonic() + seconds, box.put))
    return box.get(timeout=60)


def test_a_batch_does_not_inherit_the_timeout_of_the_previous_one(node: Node) -> None:
    link = link_to(node)
    link.start()
    assert ask(link, 30.0, "PING") == Answer(b"OK")
    assert ask(link, 0.5, "PING") == Answer(b"OK")  # leaves a short timeout on the socket
    node.busy = 1.5
    assert ask(link, 30.0, "SET", "k", LARGE) == Answer(b"OK")
    link.stop()


def test_queued_large_commands_are_limited_by_size(node: Node) -> None:
    link = link_to(node)  # not started, so the queue never drains
    outcomes: list[Answer | Failed] = []
    for _ in range(MAX_QUEUE_BYTES // len(LARGE) + 2):
        link.submit(plain_command(("SET", "k", LARGE), time.monotonic() + 60, outcomes.append))
    assert outcomes == [Failed("queue_full", True)] * 2
    link.submit(plain_command(("PING",), time.monotonic() + 60, outcomes.append))
    assert len(outcomes) == 2, "a small command must still be queued"
    link.start()
    wait_for("the queue drains", lambda: len(outcomes) >= MAX_QUEUE_BYTES // len(LARGE) + 3)
    assert ask(link, 30.0, "SET", "k", LARGE) == Answer(b"OK"), "the drained queue must accept large commands"
    link.stop()
