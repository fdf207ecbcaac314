"""The pure parts of `holdfast compare`: classification, the choice of nodes, and the report."""

from __future__ import annotations

from dataclasses import replace

import pytest

from holdfast.ap.collect import Marks
from holdfast.ap.positions import Position
from holdfast.compare.classify import (
    FULL_REPAIR_KEYS,
    Difference,
    Entry,
    KeyResult,
    NodeState,
    can_heal,
    classify,
    readable,
)
from holdfast.compare.report import Report, key_text
from holdfast.nodes.guard import Guard
from holdfast.nodes.status import Status
from holdfast.repair.command import EventPrinter

NAMES = ("a", "b", "c")
NOW = 1_800_000_000_000
MINUTE = 60_000


def cp(ago: int, content: str = "1", kind: str = "v") -> Entry:
    return Entry(f"00000001.{NOW - ago:016x}.{0:028x}", content, kind)


def ap(ago: int, origin: str = "a", content: str = "1", kind: str = "v", replaced: str = "") -> Entry:
    return Entry(f"00000001.{NOW - ago:012x}0000.{origin}", content, kind, replaced)


def node_states(lag: int | None = 0, floor: str = "", marks: Marks | None = None) -> dict[str, NodeState]:
    """Return node states in which node c lags by ``lag`` ms, or has never caught up if ``lag`` is None."""
    found = {}
    for node in NAMES:
        late = lag if node == "c" else 0
        at = None if late is None else NOW - late
        found[node] = NodeState(NOW, {o: Position("i", 1, at) for o in NAMES if o != node}, Marks(), floor)
    if marks is not None:
        found["a"] = replace(found["a"], marks=marks)
    return found


def cause_of(mode: str, *copies: Entry, **known: object) -> str:
    found = classify(mode, dict(zip(NAMES, copies, strict=False)), node_states(**known), NAMES, 500)  # type: ignore[arg-type]
    return found.cause if found else "alike"


OLD, GONE = cp(9 * MINUTE), Entry()


@pytest.mark.parametrize(
    ("copies", "floor", "message"),
    [
        ((OLD, OLD, OLD), "", "alike"),
        ((OLD, OLD, GONE), "", "missed"),
        ((OLD, OLD, GONE), cp(0).version, "missed"),
        ((cp(MINUTE), OLD, OLD), "", "minority"),
        ((OLD, GONE, GONE), "", "minority"),
        ((OLD, GONE, GONE), OLD.version, "in_doubt"),
        ((cp(MINUTE), OLD, GONE), cp(0).version, "minority"),
        ((OLD, replace(OLD, content="2"), OLD), "", "two_contents"),
        ((cp(9_000), OLD, OLD), "", "alike"),
        ((cp(-MINUTE), OLD, OLD), "", "minority"),
        ((cp(MINUTE, kind="d"), GONE, GONE), "", "alike"),
        ((cp(MINUTE, kind="d"), cp(MINUTE, kind="d"), OLD), "", "missed"),
        ((OLD, GONE), "", "minority"),
        ((OLD, replace(OLD, version="00000001.rot"), OLD), "", "damaged"),
    ],
)
def test_cp_differences_are_classified_by_cause(copies: tuple[Entry, ...], floor: str, message: str) -> None:
    assert cause_of("cp", *copies, floor=floor) == message


@pytest.mark.parametrize(
    ("copies", "known", "message"),
    [
        ((ap(MINUTE), ap(MINUTE), GONE), {}, "missed"),
        ((ap(MINUTE), ap(MINUTE), GONE), {"lag": 3 * MINUTE}, "lag"),
        ((ap(MINUTE), ap(MINUTE), GONE), {"lag": None}, "lag"),
        ((ap(5000), ap(5000), GONE), {}, "alike"),
        ((ap(5000), ap(5000), GONE), {"lag": None}, "alike"),
        # A frequently written key always has a recent version, which must not hide the lag.
        ((ap(5000), ap(5000), ap(9 * MINUTE)), {"lag": 3 * MINUTE}, "lag"),
        ((ap(MINUTE, "c"), ap(MINUTE, "c"), GONE), {"lag": None}, "missed"),
        ((ap(MINUTE, "gone"), GONE, GONE), {}, "missed"),
        ((ap(-MINUTE), GONE, GONE), {}, "parked"),
        ((ap(MINUTE), ap(MINUTE, content="2"), ap(MINUTE)), {}, "two_contents"),
        ((ap(MINUTE, kind="d"), GONE, GONE), {}, "alike"),
        ((GONE, ap(MINUTE), ap(MINUTE)), {"marks": Marks(7, 7)}, "in_doubt"),
        ((ap(MINUTE), ap(MINUTE), GONE), {"marks": Marks(7, 7)}, "missed"),
    ],
)
def test_ap_differences_are_classified_by_cause(
    copies: tuple[Entry, ...], known: dict[str, object], message: str
) -> None:
    assert cause_of("ap", *copies, **known) == message


def test_a_version_replaced_by_a_restamp_does_not_count_as_the_newest() -> None:
    future = ap(-MINUTE)
    now = ap(MINUTE, replaced=future.version)
    found = classify("ap", {"a": now, "b": now, "c": future}, node_states(), NAMES, 500)
    assert found == Difference("missed", ("a", "b"), ("c",), ("c",))


def test_the_merge_source_is_not_a_node_that_missed_a_collection() -> None:
    known = node_states(marks=Marks(7, 7))
    known["c"] = replace(known["c"], marks=Marks(7, 7))
    found = classify("ap", {"a": GONE, "b": ap(MINUTE), "c": ap(MINUTE)}, known, NAMES, 500)
    assert found is not None
    assert found.holders == ("c", "b")


def status(node: str, **more: object) -> Status:
    guard = Guard("member", "east", node, 3, 5, f"inc-{node}")
    return replace(Status(True, guard=guard, run_id=node), **more)  # type: ignore[arg-type]


def test_only_voting_nodes_are_read_and_each_other_node_gets_a_fix() -> None:
    guard = status("c").guard
    assert guard is not None
    for third, fix in (
        (Status(False, "timeout"), "(timeout). Next: holdfast health"),
        (status("c", guard=None), "Next: holdfast repair c"),
        (status("c", guard=replace(guard, state="recovering")), "Next: holdfast repair c"),
        (status("c", guard=replace(guard, membership_epoch=4)), "Next: holdfast repair c"),
        (status("c", guard=replace(guard, state="fenced")), "Next: holdfast region status"),
        (status("c", guard=replace(guard, state="promoted")), "not settled"),
        (status("c", guard=replace(guard, region="west")), "region west"),
        (status("c", role="replica"), "active region"),
        (status("c", reason="loading"), "loading. Next: holdfast health"),
    ):
        nodes, unread = readable({"a": status("a"), "b": status("b"), "c": third}, "east")
        assert (nodes, list(unread)) == (("a", "b"), ["c"])
        assert fix in unread["c"]


def test_a_node_that_lacks_many_keys_needs_a_full_repair() -> None:
    report = Report("east", dict.fromkeys(NAMES, "192.0.2.1"), keys=FULL_REPAIR_KEYS)
    lost = KeyResult(b"cp:k", {"a": OLD, "b": OLD, "c": GONE}, Difference("missed", ("a", "b"), ("c",), ("c",)))
    for _ in range(FULL_REPAIR_KEYS - 1):
        report.add(lost)
    assert can_heal(lost, report.need_repair)
    assert "Next: holdfast compare --heal\n" in report.text(str)
    report.add(lost)
    assert not can_heal(lost, report.need_repair)
    assert "Next: holdfast repair c --suspect" in report.text(str)
    assert report.text(str).count("cp k") == 20


def test_a_timestamp_beyond_the_year_9999_is_clamped() -> None:
    far = Entry(f"00000001.{(1 << 62):016x}.{0:028x}", "1", "v")
    report = Report("east", dict.fromkeys(NAMES, "192.0.2.1"), keys=1)
    report.add(KeyResult(b"cp:k", {"a": far, "b": GONE}, Difference("minority", ("a",), ("b",), ("a",))))
    assert "written 9999-12-31T23:59:59Z" in report.text(str)


def test_invisible_characters_in_a_key_are_escaped(capsys, monkeypatch) -> None:
    key = "ключ\u202e\u2028\x1b\\"
    found = KeyResult(f"cp:{key}".encode(), {"a": OLD, "b": GONE}, Difference("minority", ("a",), ("b",), ("a",)))
    report = Report("east", dict.fromkeys(NAMES, "192.0.2.1"), keys=1)
    report.add(found)
    monkeypatch.setattr("sys.stdout.isatty", lambda: True)
    EventPrinter().emit("PARKED", key=key)
    for text in (report.text(str), key_text(found, "east", str), capsys.readouterr().out):
        assert r"ключ\u202e\u2028\x1b\\" in text
    assert report.as_json(str)["first"][0]["key"] == key
