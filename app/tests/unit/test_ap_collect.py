"""The individual decisions in one batch of AP tombstone collection. tests/simulation covers faults."""

from __future__ import annotations

from collections.abc import Callable
from dataclasses import replace

import pytest

from holdfast.ap import divergence
from holdfast.ap.collect import (
    MAX_POLLS,
    Collected,
    Done,
    Drop,
    Failed,
    Inspect,
    Mark,
    Marks,
    NodeState,
    Reason,
    Send,
    Step,
    StepReply,
    collect,
    highest,
)
from holdfast.ap.positions import Position
from holdfast.nodes.guard import MEMBER, Guard
from holdfast.versions import Version

NODES = ("a", "b", "c")
GUARDS = {n: Guard(MEMBER, "lab", n, 1, 1, f"inc-{n}") for n in NODES}
NOW, GRACE = 1_000_000, 1000
OLDER, OLD, NEWER = (str(Version(1, ms, 0, "a")) for ms in (5000, 6000, 7000))
#: Replication positions in which every node has applied 5 entries from each other node.
KNOWN = {n: {o: Position(f"inc-{o}", 5, None) for o in NODES if o != n} for n in NODES}
FINE = {n: NodeState(NOW, 5, 3, 3, KNOWN[n], ((OLD, "d"),)) for n in NODES}
ROWS = (("k", OLD),)


class Region:
    """Fake nodes that answer each Inspect request from ``looks``, and record all requests in ``asked``."""

    def __init__(
        self, looks: dict[str, NodeState | Failed], other: Callable[[str, Step], StepReply] | None = None
    ) -> None:
        self.looks, self.other = looks, other or (lambda _n, s: Done(len(s.rows) if isinstance(s, Drop) else 0))
        self.asked: list[tuple[str, Step]] = []

    def run(self, members: dict[str, Guard] = GUARDS, rows: tuple[tuple[str, str], ...] = ROWS) -> Collected:
        steps = collect(rows, members, NODES, GRACE)
        try:
            requests = next(steps)
            while True:
                self.asked += requests
                requests = steps.send(
                    [self.looks[n] if isinstance(s, Inspect) else self.other(n, s) for n, s in requests]
                )
        except StopIteration as end:
            result: Collected = end.value
            return result

    def of(self, kind: type[Step]) -> list[Step]:
        return [s for _, s in self.asked if isinstance(s, kind)]


def changed(node: str, **fields: object) -> dict[str, NodeState | Failed]:
    return {**FINE, node: replace(FINE[node], **fields)}  # type: ignore[arg-type]


def test_a_tombstone_on_all_nodes_is_marked_everywhere_and_then_dropped() -> None:
    region = Region(dict(FINE))
    assert region.run() == Collected(1)
    kinds = [type(s) for _, s in region.asked]
    assert kinds == [Inspect] * 3 + [Mark] * 3 + [Drop] * 3
    assert region.of(Mark) == [Mark(GUARDS[n], NOW, OLD) for n in NODES]
    assert region.of(Drop) == [Drop(GUARDS[n], NOW, ROWS, NOW) for n in NODES]


@pytest.mark.parametrize(
    ("inspections", "reason"),
    [
        ({**FINE, "b": Failed("timeout")}, Reason.MEMBER_AWAY),
        (changed("b", held=((NEWER, "v"),)), Reason.NOT_EVERYWHERE),
        (changed("b", held=((OLD, "v"),)), Reason.NOT_EVERYWHERE),
        (changed("b", held=((OLD, f"v e={NOW + 1}"),)), Reason.NOT_EVERYWHERE),
        (changed("b", held=(("", ""),)), Reason.NOT_EVERYWHERE),
        (changed("b", parked=frozenset({"k"})), Reason.PARKED),
        (changed("b", more_parked=True), Reason.PARKED),
        (changed("b", now_ms=6000 + GRACE - 1), Reason.CLOCK),
        (changed("b", mark=2), Reason.OLD_DATA),
        (changed("b", sequence=6), Reason.LAG),
        (changed("b", positions={"a": Position("inc-a", 4, None), "c": Position("inc-c", 5, None)}), Reason.LAG),
        (changed("b", positions={"a": Position("before", 9, None), "c": Position("inc-c", 5, None)}), Reason.LAG),
        (changed("b", positions={"c": Position("inc-c", 5, None)}), Reason.LAG),
    ],
)
def test_a_tombstone_is_kept_if_any_precondition_fails(
    inspections: dict[str, NodeState | Failed], reason: Reason
) -> None:
    region = Region(inspections)
    result = region.run()
    assert (result.count, result.reason) == (0, reason)
    assert result.why
    assert not region.of(Mark)
    assert not region.of(Drop)


def test_an_absent_node_or_an_epoch_mismatch_stops_collection_before_any_request() -> None:
    for members in (
        {n: g for n, g in GUARDS.items() if n != "c"},
        {**GUARDS, "c": replace(GUARDS["c"], membership_epoch=2)},
    ):
        region = Region(dict(FINE))
        assert region.run(members).reason is Reason.MEMBER_AWAY
        assert not region.asked


def test_collection_waits_for_replication_and_tolerates_a_failed_poll() -> None:
    region = Region(changed("a", sequence=6))
    seen = 0

    def run() -> Collected:
        nonlocal seen
        steps = collect(ROWS, GUARDS, NODES, GRACE)
        replies: list[StepReply] = []
        requests = next(steps)
        try:
            while True:
                if isinstance(requests[0][1], Inspect):
                    seen += 1
                    late = {n: replace(FINE[n], positions=KNOWN[n] | {"a": Position("inc-a", 6, None)}) for n in "bc"}
                    replies = [region.looks[n] for n, _ in requests]
                    if seen == 2:
                        replies = [region.looks["a"], Failed("timeout"), late["c"]]
                    if seen == 3:
                        replies = [region.looks["a"], late["b"], Failed("timeout")]
                else:
                    replies = [region.other(n, s) for n, s in requests]
                requests = steps.send(replies)
        except StopIteration as end:
            result: Collected = end.value
            return result

    assert run() == Collected(1)
    assert seen == 3 < MAX_POLLS


def test_a_missing_tombstone_is_resent_unless_the_node_has_a_newer_write() -> None:
    looks = changed("b", held=((OLDER, "v"),), mark=4) | {"c": replace(FINE["c"], held=((NEWER, "v"),))}
    region = Region(looks)
    assert region.run().reason is Reason.NOT_EVERYWHERE
    assert region.of(Send) == [Send(GUARDS["b"], 4, ROWS)]


def test_nothing_is_dropped_if_a_node_refuses_the_collection_mark() -> None:
    region = Region(dict(FINE), lambda n, s: Failed("late") if n == "c" and isinstance(s, Mark) else Done())
    assert region.run().reason is Reason.OVERTAKEN
    assert not region.of(Drop)


def test_a_new_collection_mark_exceeds_all_existing_marks_even_if_clocks_are_behind() -> None:
    region = Region(changed("b", mark=NOW + 7))
    assert region.run() == Collected(1)
    assert {s.mark for s in region.of(Mark) if isinstance(s, Mark)} == {NOW + 8}


def test_marks_identify_data_from_before_a_collection() -> None:
    collected, marked, old = Marks(9, 9, OLD), Marks(9, 5, NEWER), Marks(8, 5, OLDER)
    assert old.before(collected)
    assert not marked.before(collected)
    assert not collected.before(old)
    assert highest([old, collected, marked]) == Marks(9, 9, NEWER)
    assert highest([]) == Marks.parse([b"0", b"0", b""])


def test_digests_leave_out_tombstones_before_they_can_be_collected() -> None:
    period, grace = 60_000, 86_400_000
    start = 100 * period
    assert divergence.collected_ms(100, period, grace) == start - grace + divergence.COLLECTION_SLACK_MS
    assert divergence.collected_ms(100, period, 2000) == start - 1000
