"""How often the puller reads the local node, how stale its stored position gets, and when it refuses an origin.

Uses fake nodes and a fake clock.
"""

from __future__ import annotations

import threading
from collections import Counter
from types import SimpleNamespace
from typing import Any
from unittest.mock import MagicMock

import pytest

from holdfast.ap import puller
from holdfast.ap.positions import Position
from holdfast.nodes import scripts
from holdfast.nodes.command import Answer

POLL_MS = 50


class Nodes:
    """A fake local node and origin node, which share a clock in ms.

    ``head`` is the origin's last sequence number, and ``position`` is the local node's replication cursor.
    """

    def __init__(self) -> None:
        self.clock, self.head, self.position = 1_000_000, 5, "life 5 1000000"
        self.asked: Counter[str] = Counter()

    def call(self, _node: str, script: Any, _keys: Any, args: list[Any], _deadline: float) -> Answer:
        if script is scripts.AP_STATUS:
            self.asked["look"] += 1
            return Answer([fields("here"), b"%d" % self.clock, b"0", 0, 0, [b"there", self.position.encode()]])
        if args[7] != self.position:
            return Answer([b"CURSOR", self.position.encode()])
        self.position = args[8]
        return Answer([1, 0, 0, self.clock, [], []])

    def send(self, _node: str, _script: Any, _keys: Any, args: list[Any], _deadline: float, done: Any) -> None:
        first, last = args[0] + 1, min(args[0] + 10, self.head)
        ends = (last - first + 1, b"%d" % first, b"%d" % last) if last >= first else (0, b"", b"")
        done(Answer([fields("there"), b"%d" % self.head, b"other 0 -", *ends, b""]))

    def learn(self, *_: Any) -> None:
        pass


def fields(node: str) -> list[bytes]:
    return [b"member", b"east", node.encode(), b"1", b"1", b"life", b""]


@pytest.fixture
def nodes(monkeypatch: pytest.MonkeyPatch) -> Nodes:
    made = Nodes()
    monkeypatch.setattr(puller, "time", SimpleNamespace(monotonic=lambda: made.clock / 1000))
    return made


def pulling(nodes: Nodes) -> puller.Puller:
    settings = SimpleNamespace(local_node="here", region="east", max_clock_drift_ms=500, network_timeout_sec=1.0)
    return puller.Puller("there", settings, nodes, MagicMock(), MagicMock())  # type: ignore[arg-type]


@pytest.mark.parametrize("every_ms", [0, 50, 450, 950])
def test_staleness_stays_within_one_heartbeat_without_rereading_the_local_node(nodes: Nodes, every_ms: int) -> None:
    one, behind = pulling(nodes), 0
    for round_ms in range(0, 10_000, POLL_MS):
        nodes.clock += POLL_MS
        nodes.head += bool(every_ms) and round_ms % every_ms == 0
        one.step(threading.Event())
        held = Position.parse(nodes.position)
        assert held is not None
        assert held.caught_up_ms is not None
        assert held.sequence == nodes.head
        assert held.caught_up_ms <= nodes.clock
        behind = max(behind, nodes.clock - held.caught_up_ms)
    assert behind <= puller.BEAT_MS + POLL_MS
    assert nodes.asked["look"] == 1


def test_a_cursor_changed_by_another_process_is_reread_without_an_error(nodes: Nodes) -> None:
    one = pulling(nodes)
    one.step(threading.Event())
    nodes.position = "life 5 7"
    nodes.clock += puller.BEAT_MS + POLL_MS
    while one.step(threading.Event()):
        pass
    assert nodes.position == f"life 5 {nodes.clock}"


def test_draining_a_backlog_reads_the_local_status_only_once(nodes: Nodes) -> None:
    one = pulling(nodes)
    nodes.head += 1000
    while one.step(threading.Event()):
        nodes.clock += 2 * puller.BEAT_MS
    assert nodes.position.startswith("life 1005 ")
    assert nodes.asked["look"] == 1


class Merging(Nodes):
    """The local node has no position yet, so it needs a full merge. Each scan of the origin has two pages."""

    def __init__(self) -> None:
        super().__init__()
        self.position, self.collections, self.run_ids, self.local = "", b"0", [b"run", b"run"], fields("here")

    def call(self, node: str, script: Any, keys: Any, args: list[Any], deadline: float) -> Answer:
        if script is scripts.AP_STATUS:
            return Answer([self.local, b"%d" % self.clock, b"0", 0, 0, []])
        if script is scripts.AP_MARKS:
            mark = self.collections if node == "here" else b"0"
            return Answer([fields(node), mark, mark, b""])
        if script is scripts.AP_SCAN:
            page = int(args[0])
            return Answer([fields(node), b"0" if page else b"1", 0, b"", self.run_ids[page]])
        return super().call(node, script, keys, args, deadline)


@pytest.mark.parametrize(
    ("fault", "cause"),
    [
        ({"local": [b"member", b"east", b"here", b"2", b"1", b"life", b""]}, "region epoch"),
        ({"collections": b"1"}, "holdfast repair there --suspect"),
        ({"run_ids": [b"run", b"next run"]}, "restarted"),
    ],
)
def test_an_outdated_or_restarted_origin_does_not_count_as_merged(fault: dict[str, object], cause: str) -> None:
    nodes, lease = Merging(), threading.Event()
    lease.set()
    vars(nodes).update(fault)
    with pytest.raises(puller.Skip, match=cause):
        pulling(nodes).step(lease)
    assert nodes.position == ""


def test_a_full_merge_finishes_only_with_the_lease() -> None:
    nodes, lease = Merging(), threading.Event()
    with pytest.raises(puller.Skip, match="lease"):
        pulling(nodes).step(lease)
    assert nodes.position == ""
    lease.set()
    pulling(nodes).step(lease)
    assert nodes.position.startswith("life 5 ")
