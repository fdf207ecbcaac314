"""A repair merges no AP data that could resurrect deleted keys, and never records a partial merge as complete."""

from __future__ import annotations

import json
from collections.abc import Callable, Iterator
from itertools import count
from typing import Any

import pytest

from holdfast import settings
from holdfast.nodes import scripts
from holdfast.nodes.command import Answer, Failed, Outcome
from holdfast.nodes.guard import MEMBER, RECOVERING, Guard
from holdfast.nodes.links import Call
from holdfast.repair.command import EventPrinter, merge_all
from holdfast.repair.driver import RepairNodes
from holdfast.repair.merge_ap import ApMerge
from holdfast.repair.plan import Code, Stopped

from tests.support.service.cluster import Cluster

TARGET, ORIGIN = Guard(RECOVERING, "lab", "db_g1", 2, 1, "new"), Guard(MEMBER, "lab", "db_g2", 2, 1, "old")
STORED = ("state", "region", "node", "region_epoch", "membership_epoch", "incarnation")
VERSION = "00000001.0000000000010000.db_g2"
COLLECTED = {"mark": 9, "done": 9, "floor": VERSION}
Fault = Callable[[Call, list[Any]], Outcome]


class Pair(RepairNodes):
    """An empty target, and an origin with one key. ``faults`` maps a script to a function that alters its replies."""

    def __init__(self, cluster: Cluster) -> None:
        super().__init__(settings.load_nodes(cluster.env("ap", NETWORK_TIMEOUT_SEC="10")))
        self.faults: dict[scripts.Script, Fault] = {}
        self.target, self.origin = (cluster.nodes[guard.node].client() for guard in (TARGET, ORIGIN))
        for client, guard in ((self.target, TARGET), (self.origin, ORIGIN)):
            client.flushdb()
            client.hset(scripts.GUARD, mapping={field: getattr(guard, field) for field in STORED})
        self.origin.hset("ap:k", mapping={"ver": VERSION, "k": "v", "v": "value"})

    def ask_all(self, calls: list[Call]) -> list[Outcome]:
        return [
            fault(call, outcome.value) if (fault := self.faults.get(call[1])) else outcome
            for call, outcome in zip(calls, super().ask_all(calls), strict=True)
        ]

    def merge(self) -> None:
        merge_all(ApMerge(self, TARGET.node, TARGET, 500), TARGET.node, [ORIGIN.node], EventPrinter())


@pytest.fixture
def pair(shared: Cluster) -> Iterator[Pair]:
    with Pair(shared) as made:
        yield made


def restart_after_first_page(cursor_index: int) -> Fault:
    """Make a scan's first reply announce another page, and carry a different run ID than the later ones."""
    pages = count()

    def fault(_call: Call, reply: list[Any]) -> Outcome:
        if next(pages) == 0:
            reply[cursor_index], reply[-1] = b"1", b"an earlier run"
        return Answer(reply)

    return fault


def test_control_a_healthy_origin_is_merged(pair: Pair) -> None:
    pair.merge()
    assert pair.target.hget("ap:k", "v") == b"value"
    assert pair.target.hexists(scripts.PEERS, ORIGIN.node)


UNUSABLE: dict[str, Callable[[Pair], object]] = {
    "tombstone collection": lambda pair: pair.target.hset(scripts.AP_STATE, mapping=COLLECTED),
    "region epoch": lambda pair: pair.origin.hset(scripts.GUARD, "region_epoch", 1),
    "timeout": lambda pair: pair.faults.update({scripts.AP_SCAN: lambda *_: Failed("timeout", False)}),
    "restarted": lambda pair: pair.faults.update({scripts.AP_SCAN: restart_after_first_page(2)}),
    "position": lambda pair: pair.faults.update({scripts.AP_APPLY: lambda *_: Answer([b"CURSOR", b"moved"])}),
}


@pytest.mark.parametrize("cause", UNUSABLE)
def test_an_unusable_origin_is_left_to_the_replicator(
    pair: Pair, cause: str, capsys: pytest.CaptureFixture[str]
) -> None:
    UNUSABLE[cause](pair)
    pair.merge()
    event = json.loads(capsys.readouterr().out.splitlines()[-1])
    assert (event["event"], event["origin"]) == ("REPAIR_AP_LEFT", ORIGIN.node)
    assert cause in event["why"]
    assert not pair.target.exists("ap:k", scripts.PEERS)


@pytest.mark.parametrize("cause", ["restarted", "guard changed"])
def test_a_target_whose_purge_is_interrupted_does_not_look_up_to_date(pair: Pair, cause: str) -> None:
    pair.origin.hset(scripts.AP_STATE, mapping=COLLECTED)
    if cause == "restarted":
        pair.faults[scripts.REPAIR_AP_PURGE] = restart_after_first_page(1)
    else:
        pair.target.hset(scripts.GUARD, "incarnation", "another")
    with pytest.raises(Stopped, match=cause) as stopped:
        pair.merge()
    assert stopped.value.code is Code.UNREACHABLE
    assert not pair.target.hexists(scripts.AP_STATE, "mark")
