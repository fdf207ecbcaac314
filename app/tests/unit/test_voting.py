"""Which nodes vote, and how an old server is told from its replacement."""

from dataclasses import replace

import pytest

from holdfast.nodes import joins
from holdfast.nodes.guard import MEMBER, Guard
from holdfast.nodes.trust import preferred
from holdfast.nodes.voting import EXPLANATIONS, WhyNot, polled_votes

from tests.support.service.statuses import AWAY, NAMES, copy, primary

JOINED = (("c", 5),)


def node(name, **fields):
    return primary(name, guard=replace(Guard(MEMBER, "west", name, 1, 5, "x", "a,b,c", JOINED), **fields))


def votes(**nodes):
    return polled_votes("west", {name: node(name) for name in NAMES} | nodes, single_region=False)


NOT_VOTING = {
    "unreachable": AWAY,
    "no_guard": primary("c", guard=None),
    "replica": copy("c"),
    "foreign": node("b"),
    "recovering": node("c", state="recovering"),
    "fenced": node("c", state="fenced"),
    "not_member": node("c", nodes="a,b,c,d"),
    "replaced": node("c", joined=()),
    "unconfirmed": replace(node("c"), confirmed="earlier"),
    "unverified": replace(node("c"), verified="earlier"),
    "other_epoch": node("c", membership_epoch=6),
}


@pytest.mark.parametrize("why", WhyNot)
def test_only_the_node_that_does_not_vote_may_stop(why):
    counted = votes(c=NOT_VOTING[why])
    assert counted.why_not == {"c": why}
    assert counted.explain(NAMES) == [f"c {EXPLANATIONS[why]}"]
    assert [name for name in NAMES if counted.may_stop([name])] == ["c"]


def test_the_fallback_counts_an_unverified_node_but_never_a_replaced_one():
    assert votes(b=AWAY, c=NOT_VOTING["unverified"]).has_quorum
    assert not votes(b=AWAY, c=replace(NOT_VOTING["replaced"], verified="earlier")).has_quorum


@pytest.mark.parametrize(
    ("fields", "replaced"),
    [
        ({"joined": (("c", 3),), "membership_epoch": 4}, True),
        ({"joined": (), "membership_epoch": 6}, False),  # repaired by an earlier release
        ({"joined": (), "region_epoch": 2, "membership_epoch": 1}, False),
    ],
)
def test_a_server_is_replaced_only_by_a_later_join_in_its_region_epoch(fields, replaced):
    assert joins.is_replaced(node("c", **fields).guard, [node("a").guard]) is replaced


def test_join_epochs_are_void_if_damaged_or_from_another_incarnation():
    field = joins.encode(JOINED, "x")
    assert joins.decode(field, "x") == JOINED
    assert joins.decode(field, "y") == ()
    assert {joins.decode(f"{field[:at]}{chr(ord(c) ^ 1)}{field[at + 1 :]}", "x") for at, c in enumerate(field)} == {()}


def test_an_impaired_node_is_avoided_only_if_the_others_are_a_quorum():
    assert preferred(NAMES, ["a", "b", "c"], {"a"}) == ["b", "c"]
    assert preferred(NAMES, ["a", "b"], {"a"}) == ["a", "b"]
