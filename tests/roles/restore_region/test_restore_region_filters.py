"""The plan for a region restore: which run it resumes, its epochs and its refusals."""

import re
from typing import Any

import pytest
from holdfast_ops.restore import region as filters

TO = "2026-05-01T10:14:59Z"
ENDED = {"run": "r1", "to": TO, "undo": "", "fence": 4, "ended": True}
UNFINISHED = {"run": "r2", "to": TO, "undo": "", "fence": 6, "ended": False}
UNDO = {"run": "r3", "to": "", "undo": "r1", "fence": 6, "ended": True}


def node(
    state: str = "member", role: str = "primary", region: str = "east", epoch: int = 5, **more: Any
) -> dict[str, Any]:
    return {
        "reachable": True,
        "role": role,
        "state": state,
        "region": region,
        "region_epoch": epoch,
        "link": "-",
        **more,
    }


NODES = {name: node() for name in ("a", "b", "c")}
STATUS = {"region": "east", "epoch": 5, "nodes": NODES, "peers": {}}
ONE_UNREACHABLE = STATUS | {"nodes": NODES | {"c": {"reachable": False}}}


def plan(
    records: list[dict[str, Any]],
    status: dict[str, Any] = STATUS,
    to: str = TO,
    undo: str = "",
    without: str = "",
    abandon: str = "",
) -> dict[str, Any]:
    result: dict[str, Any] = filters.restore_region_plan(records, status, "mine", to, undo, list(without), abandon)
    return result


def status(epoch: int, *states: str, peers: dict[str, Any] | None = None, **more: Any) -> dict[str, Any]:
    """The status of a region whose nodes a, b and c have these states at `epoch`."""
    nodes = {name: node(state, epoch=epoch, **more) for name, state in zip("abc", states, strict=True)}
    return STATUS | {
        "epoch": max([epoch, *[p["region_epoch"] for p in (peers or {}).values()]]),
        "nodes": nodes,
        "peers": peers or {},
    }


FENCED = status(6, "fenced", "fenced", "fenced")


def test_a_new_restore_gets_epochs_above_every_one_seen() -> None:
    result = plan([ENDED])
    assert (result["refusals"], result["run"], result["fence"], result["adopt"], result["begun"]) == (
        [],
        "mine",
        6,
        7,
        False,
    )
    assert any(TO in line and "LOST" in line for line in result["lines"])
    assert any("undo=mine" in line for line in result["lines"])


def test_an_interrupted_restore_resumes_with_its_own_epochs_and_name() -> None:
    unreachable = STATUS | {"epoch": 6, "nodes": {name: {"reachable": False} for name in NODES}}
    for now in (FENCED, unreachable):
        result = plan([ENDED, UNFINISHED], now)
        assert (result["refusals"], result["run"], result["fence"], result["adopt"], result["begun"]) == (
            [],
            "r2",
            6,
            7,
            True,
        )
        assert not result["adopted"]


def test_the_restores_new_epoch_can_be_raised_until_a_node_has_been_marked_with_it() -> None:
    higher = {"a": node("fenced", epoch=8, region="west")}
    assert plan([UNFINISHED], status(6, "fenced", "fenced", "fenced", peers=higher))["adopt"] == 9
    marked = status(7, "recovering", "recovering", "recovering", history=7)
    assert (plan([UNFINISHED], marked)["adopt"], plan([UNFINISHED | {"adopt": 9}], FENCED)["adopt"]) == (7, 9)
    unfenced = plan([UNFINISHED], status(6, "member", "member", "recovering"))
    assert (unfenced["voting"], unfenced["fence"], unfenced["adopt"]) == (True, 7, 8)


@pytest.mark.parametrize("without", ["", "c"])
def test_no_more_data_is_swapped_once_a_node_votes_at_the_new_epoch(without: str) -> None:
    """An excluded node that has since been repaired is not swapped either: its data is as good as the other nodes'."""
    begun = UNFINISHED | {"adopt": 7, "without": list(without)}
    result = plan([begun], status(7, "member", "member", "member", history=7), without=without)
    assert (result["refusals"], result["adopted"], result["serves"], result["adopt"]) == ([], True, True, 7)
    assert "swap no more data" in result["lines"][0]
    half = plan([begun], status(7, "promoted", "recovering", "recovering", history=7), without=without)
    assert (half["adopted"], half["serves"], half["voting"]) == (True, False, False)
    for third in ("recovering", "promoted"):
        promoted = plan([begun], status(7, "promoted", "promoted", third, history=7), without=without)
        assert (promoted["adopted"], promoted["serves"]) == (True, False), (
            "the region cannot serve until a node is a member"
        )
    other = plan([begun], status(7, "member", "member", "member", history=7), to="2026-05-01T10:15:00Z")
    assert (other["refusals"], other["run"], other["fence"]) == ([], "mine", 8), (
        "the earlier run must count as finished"
    )


@pytest.mark.parametrize("history", [{}, {"history": 5}])
def test_nodes_voting_at_the_planned_epoch_do_not_prove_that_the_restore_finished(history: dict[str, int]) -> None:
    """The restore's fence was lifted. Then an aborted switchover took the epoch that the restore had planned to use."""
    now = status(7, *["member"] * 3, **history)
    result = plan([UNFINISHED], now)
    assert (result["refusals"], result["run"], result["adopted"], result["serves"], result["voting"]) == (
        [],
        "r2",
        False,
        False,
        True,
    )
    assert (result["fence"], result["adopt"]) == (8, 9)
    assert "restore all its nodes" in result["lines"][0]
    assert "Run r2 started" in plan([UNFINISHED], now, to="2026-05-01T10:15:00Z")["refusals"][0]
    assert plan([UNFINISHED], now, to="", abandon="r2")["refusals"] == []


def test_a_run_is_finished_if_any_host_recorded_its_end_or_it_was_superseded() -> None:
    for records, now in {
        "one host was away": ([UNFINISHED, UNFINISHED | {"ended": True}], FENCED),
        "the other region took over": (
            [UNFINISHED],
            status(6, *["fenced"] * 3, peers={"a": node("promoted", region="west", epoch=6)}),
        ),
        "its nodes follow the other one": ([UNFINISHED], status(9, *["member"] * 3, role="replica", region="west")),
        "they follow it while it is being restored": (
            [UNFINISHED],
            status(9, *["fenced"] * 3, role="replica", region="west"),
        ),
        "it serves under a later epoch": ([UNFINISHED], status(8, *["member"] * 3)),
    }.values():
        assert filters.restore_region_unfinished(records, now) == {}, now
    for records, now in (
        ([UNFINISHED], FENCED),
        ([UNFINISHED], status(6, *["fenced"] * 3, peers={"a": node("promoted", region="west", epoch=5)})),
    ):
        assert filters.restore_region_unfinished(records, now) == UNFINISHED


def test_a_resumed_run_may_exclude_more_nodes_but_not_fewer() -> None:
    begun = UNFINISHED | {"without": ["c"]}
    assert plan([begun], FENCED, without="c")["refusals"] == []
    assert plan([UNFINISHED], FENCED, without="c")["refusals"] == []
    [reason] = plan([begun], FENCED)["refusals"]
    assert f"-e to={TO} -e without=c" in reason, reason


def test_a_restore_can_be_abandoned_until_nodes_vote_with_the_restored_data() -> None:
    result = plan([UNFINISHED], FENCED, to="", abandon="r2")
    assert (result["refusals"], result["run"], result["abandon"], result["fence"], result["followers"]) == (
        [],
        "r2",
        "r2",
        6,
        [],
    )
    assert "lift its fence" in result["lines"][0]
    half = plan([UNFINISHED], status(6, "member", "fenced", "fenced"), to="", abandon="r2")
    assert (half["voting"], half["fence"]) == (True, 6), "the epoch of the remaining fences must be used"
    assert "-e undo=r2" in plan([UNFINISHED], status(7, *["member"] * 3, history=7), to="", abandon="r2")["refusals"][0]
    assert "run is: none" in plan([ENDED], to="", abandon="r1")["refusals"][0]
    abandoned = {"run": "r2", "to": "", "undo": "", "fence": 6, "ended": True, "abandoned": True}
    assert "no such restore is recorded" in plan([UNFINISHED, abandoned], to="", undo="r2")["refusals"][0]


def test_undo_knows_the_epoch_at_which_the_saved_data_was_fenced() -> None:
    result = plan([ENDED], to="", undo="r1")
    assert (result["refusals"], result["fenced_at"], result["fence"], result["adopt"]) == ([], 4, 6, 7)


@pytest.mark.parametrize(
    ("given", "reason"),
    [
        ({"records": [], "to": ""}, "-e to=<time>"),
        ({"records": [ENDED], "undo": "r1"}, "exactly one"),
        ({"records": [], "to": "newest"}, "one UTC time"),
        ({"records": [], "to": "2026-05-01T10:14:59"}, "one UTC time"),
        ({"records": [UNFINISHED], "to": "2026-05-01T10:15:00Z"}, f"Run r2 started.*with -e to={TO}"),
        ({"records": [UNFINISHED, ENDED], "to": "", "undo": "r1"}, "Run r2 started"),
        ({"records": [ENDED], "to": "", "undo": "r9"}, "no such restore is recorded. Recorded: r1"),
        ({"records": [ENDED, UNDO], "to": "", "undo": "r1"}, "already rolled back r1.*-e undo=r3"),
        (
            {"records": [], "status": STATUS | {"nodes": NODES | {"c": node(epoch=4)}}},
            "older region epoch.*-e without=c",
        ),
        ({"records": [], "status": ONE_UNREACHABLE}, "c is unreachable.*-e without=c"),
        (
            {"records": [], "status": STATUS | {"peers": {name: {"reachable": False} for name in "abc"}}},
            "0 of 3 nodes.*accept_unseen=east",
        ),
        ({"records": [], "without": "bc"}, "no quorum"),
        ({"records": [], "status": STATUS | {"epoch": 0}}, "epoch is unknown"),
    ],
)
def test_each_refusal_names_its_cause_or_fix(given: dict[str, Any], reason: str) -> None:
    refusals = " ".join(plan(**given)["refusals"])
    assert refusals
    assert re.search(reason, refusals), refusals


def test_an_excluded_node_may_be_unreachable_or_stale() -> None:
    assert plan([], ONE_UNREACHABLE, without="c")["refusals"] == []
    assert plan([], STATUS | {"nodes": NODES | {"c": node(epoch=4)}}, without="c")["refusals"] == []


def test_an_unreachable_standby_needs_accept_unseen() -> None:
    unseen = STATUS | {"peers": {"a": node(role="replica"), **{name: {"reachable": False} for name in "bc"}}}
    assert len(plan([], unseen)["refusals"]) == 1
    assert plan([], unseen | {"peers": unseen["peers"] | {"b": node("fenced", region="west")}})["refusals"] == []
    for typed, refused in (("east", 0), ("west", 1)):
        assert len(filters.restore_region_plan([], unseen, "mine", TO, "", [], "", typed)["refusals"]) == refused
    assert plan([UNFINISHED], unseen, to="", abandon="r2")["refusals"] == []


def test_a_region_is_active_only_if_its_nodes_are_voting_primaries_with_its_own_guards() -> None:
    assert filters.region_has_quorum(STATUS)
    for state, role, region in (
        ("fenced", "primary", "east"),
        ("member", "replica", "east"),
        ("member", "primary", "west"),
    ):
        assert not filters.region_has_quorum(STATUS | {"nodes": {name: node(state, role, region) for name in NODES}})


def test_the_standby_has_caught_up_when_every_replica_has_the_new_epoch() -> None:
    replicas = {name: node("promoted", "replica", epoch=7, link="up") for name in NODES}
    assert filters.restore_region_followed({"peers": replicas}, 7, ["a", "b", "c"])
    for wrong in (
        node("fenced", "replica", epoch=6, link="up"),
        node("promoted", "replica", epoch=7, link="down"),
        {"reachable": False},
    ):
        assert not filters.restore_region_followed({"peers": replicas | {"c": wrong}}, 7, ["a", "b", "c"])
        assert filters.restore_region_followed({"peers": replicas | {"c": wrong}}, 7, ["a", "b"]), (
            "unlisted replicas must be ignored"
        )


def test_only_replicas_connected_at_the_start_are_awaited() -> None:
    follows = node("member", "replica", link="up")
    peers = {"a": follows, "b": {"reachable": False}, "c": follows, "d": node("fenced", region="west", epoch=3)}
    result = plan([], STATUS | {"peers": peers}, without="c")
    assert (result["followers"], result["others"]) == (["a"], ["b", "c", "d"])


def test_a_node_counts_as_fenced_if_any_host_sees_it_fenced_at_the_epoch() -> None:
    missed = {"nodes": FENCED["nodes"] | {"b": node("member", epoch=5), "c": {"reachable": False}}}
    assert filters.restore_region_fenced([missed], 6) == ["a"]
    assert filters.restore_region_fenced([missed], 7) == []
    assert filters.restore_region_fenced([missed, FENCED], 6) == ["a", "b", "c"], "all hosts' reports must be combined"


def test_a_partly_lifted_fence_is_detected() -> None:
    assert filters.restore_region_lifted([status(6, "member", "fenced", "fenced"), FENCED], 6) == ["a"]
    missed = {"region": "east", "nodes": FENCED["nodes"] | {"b": node(epoch=5), "c": {"reachable": False}}}
    assert filters.restore_region_lifted([missed, FENCED], 6) == []
    assert filters.restore_region_lifted([missed], 5) == ["b"]


def test_the_preview_counts_changes_per_node_and_mode() -> None:
    counts = {"same": 1, "changed": 2, "gone": 3, "back": 4, "newest_write_undone": TO}
    quiet = {"same": 9, "changed": 0, "gone": 0, "back": 0, "newest_write_undone": None}
    lines = filters.restore_region_preview(
        [{"node": "a", "cp": counts, "ap": quiet, "examples": [{"face": "cp", "key": "k", "what": "gone"}]}]
    )
    assert lines[0] == f"a CP: 2 keys get an older value, 3 disappear, 4 come back, 1 stay; newest write undone: {TO}"
    assert lines[1].startswith("a AP: 0 keys")
    assert lines[2:] == [], "the preview is recorded, so it must not list user keys"
    reports = [{"node": "a", "cp": counts, "ap": quiet, "examples": [{"face": "cp", "key": "k", "what": "gone"}]}]
    assert filters.restore_region_examples(reports) == ["for example: cp:k (gone)"]
    assert filters.restore_region_examples([]) == []
