from __future__ import annotations

from dataclasses import replace

from holdfast.nodes.guard import (
    FENCED,
    MEMBER,
    PROMOTED,
    RECOVERING,
    Guard,
    membership_mismatch,
    recorded,
    recorded_by,
    replica_of_another,
)
from holdfast.nodes.guard_book import GuardBook

NODES = ("a", "b", "c")


def guard(node: str, region_epoch: int = 1, membership_epoch: int = 1, state: str = MEMBER) -> Guard:
    return Guard(state, "lab", node, region_epoch, membership_epoch, f"inc-{node}")


def book(*guards: Guard | None) -> GuardBook:
    guard_book = GuardBook("lab", NODES)
    for node, g in zip(NODES, guards, strict=False):
        guard_book.learn(node, g)
    return guard_book


def test_members_vote_if_they_form_a_majority() -> None:
    guard_book = book(guard("a"), guard("b"), None)
    assert guard_book.config() == (1, 1)
    assert set(guard_book.voters()) == {"a", "b"}
    assert not guard_book.fenced()


def test_blank_recovering_foreign_and_misnamed_nodes_do_not_vote() -> None:
    other_region = replace(guard("b"), region="elsewhere")
    guard_book = book(guard("a"), other_region, guard("a"))
    assert guard_book.config() is None
    assert guard_book.voters() == {}
    guard_book = book(guard("a"), guard("b"), guard("c", state=RECOVERING))
    assert set(guard_book.voters()) == {"a", "b"}


def test_the_epoch_in_use_is_the_majoritys_not_the_highest() -> None:
    guard_book = book(guard("a", 1, 2), guard("b"), guard("c"))
    assert guard_book.config() == (1, 1)
    assert set(guard_book.voters()) == {"b", "c"}
    guard_book.learn("b", guard("b", 1, 2))
    assert guard_book.config() == (1, 2)
    assert set(guard_book.voters()) == {"a", "b"}


def test_an_epoch_raise_in_progress_is_distinguished_from_a_lost_quorum() -> None:
    guard_book = book(guard("a", 1, 2), guard("b"), guard("c", state=RECOVERING))
    assert guard_book.config() is None
    assert guard_book.raising(lambda _: True)
    guard_book.learn("b", guard("b", 1, 2))
    assert not guard_book.raising(lambda _: True)
    assert not book(guard("a"), None, None).raising(lambda _: True)


def test_an_unreachable_node_does_not_hide_an_epoch_raise() -> None:
    guard_book = book(guard("a", 1, 2), guard("b"), guard("c"))
    assert not guard_book.raising(lambda _: True), "b and c can serve"
    assert guard_book.raising(lambda node: node != "c")
    assert not guard_book.raising(lambda node: node == "a"), "with only a reachable, no epoch raise can give a quorum"


def test_a_recovering_node_is_sent_stores_only_in_the_current_region_epoch() -> None:
    guard_book = book(guard("a"), guard("b"), guard("c", state=RECOVERING))
    assert guard_book.healing("c") == guard("c", state=RECOVERING)
    assert guard_book.healing("a") is None
    guard_book.learn("c", guard("c", 2, 1, RECOVERING))
    assert guard_book.healing("c") is None


def test_a_higher_region_epoch_fences_the_region_until_a_majority_reaches_it() -> None:
    guard_book = book(guard("a"), guard("b"), guard("c"))
    guard_book.learn("c", guard("c", 2, 1, FENCED))
    assert guard_book.fenced()
    guard_book.learn("c", guard("c", 2, 1))
    assert guard_book.fenced()
    guard_book.learn("b", guard("b", 2, 1))
    assert not guard_book.fenced()
    assert set(guard_book.voters()) == {"b", "c"}


def test_a_region_is_fenced_by_fenced_guards_but_not_by_missing_ones() -> None:
    assert book(*(guard(n, 2, 1, FENCED) for n in NODES)).fenced()
    assert not book(None, None, None).fenced()


def test_ap_uses_any_member_of_the_highest_epoch_seen() -> None:
    guard_book = book(guard("a"))
    assert guard_book.usable("a") is not None
    assert guard_book.usable("b") is None
    guard_book.learn("b", guard("b", 2))
    assert guard_book.usable("a") is None
    assert guard_book.usable("b") is not None


def test_learn_returns_whether_the_guard_changed() -> None:
    guard_book = book()
    assert guard_book.learn("a", guard("a"))
    assert not guard_book.learn("a", guard("a"))
    assert guard_book.version == 1


def test_a_guard_is_parsed_from_a_script_reply() -> None:
    assert Guard.from_fields([b"member", b"lab", b"a", b"1", b"2", b"i"]) == Guard("member", "lab", "a", 1, 2, "i")
    assert Guard.from_fields([b""] * 6) is None
    assert Guard.from_fields([b"member", b"lab", b"a", b"x", b"2", b"i"]) is None


def test_promoted_nodes_vote_and_are_unsettled_until_one_is_a_member() -> None:
    guard_book = book(*(guard(n, 2, 1, PROMOTED) for n in NODES))
    assert set(guard_book.voters()) == set(NODES)
    assert guard_book.unsettled_epoch() == 2
    assert guard("a", 2, 1, PROMOTED).expectation()[5] == "promoted"
    guard_book.learn("a", guard("a", 2, 1))
    assert guard_book.unsettled_epoch() == 0
    assert guard_book.usable("b") is not None
    assert book(guard("a"), guard("b"), guard("c")).unsettled_epoch() == 0
    assert book(None, None, None).unsettled_epoch() == 0


def test_replicas_and_copies_of_another_region_are_a_standby() -> None:
    assert book(*(replica_of_another(n) for n in NODES)).withheld() == "standby"
    assert book(*(replace(guard(n), region="elsewhere") for n in NODES)).withheld() == "standby"
    assert book(replica_of_another("a"), guard("b"), guard("c")).withheld() is None
    assert book(replica_of_another("a"), replica_of_another("b"), guard("c")).withheld() is None
    assert book(None, None, None).withheld() is None


def test_a_region_is_fenced_when_the_other_region_has_a_higher_epoch() -> None:
    guard_book = book(*(guard(n, 2) for n in NODES))
    assert not guard_book.learn_peer_epoch(0)
    guard_book.learn_peer_epoch(2)
    assert guard_book.withheld() is None
    assert guard_book.learn_peer_epoch(3)
    assert guard_book.withheld() == "fenced"
    assert guard_book.usable("a") is None
    for node in NODES:
        guard_book.learn(node, guard(node, 4, 1, PROMOTED))
    assert guard_book.withheld() is None
    assert guard_book.usable("a") is not None


def test_a_split_brain_closes_both_regions_until_one_has_a_higher_epoch() -> None:
    guard_book = book(*(guard(n, 2) for n in NODES))
    assert guard_book.served_epoch() == 2
    assert not guard_book.learn_shared_epoch(0)
    assert guard_book.learn_shared_epoch(2)
    assert (guard_book.withheld(), guard_book.usable("a")) == ("two_regions", None)
    for node in NODES:
        guard_book.learn(node, guard(node, 2, 1, FENCED))
    assert (guard_book.withheld(), guard_book.served_epoch()) == ("two_regions", 0)
    other = book(*(guard(n, 2) for n in NODES))
    other.learn_shared_epoch(2)
    other.learn_peer_epoch(3)
    assert (other.withheld(), other.usable("a")) == ("fenced", None), "the region with the lower epoch must be fenced"
    for node in NODES:
        guard_book.learn(node, guard(node, 3, 1, FENCED))
    assert guard_book.withheld() == "fenced"
    for node in NODES:
        guard_book.learn(node, guard(node, 3))
    assert guard_book.withheld() is None
    assert guard_book.usable("a") is not None
    for node in NODES:
        guard_book.learn(node, replica_of_another(node))
    assert guard_book.withheld() == "standby"


def test_an_unconfirmed_node_does_not_vote() -> None:
    guard_book = book(*(guard(n) for n in NODES))
    assert guard_book.hold_back("a", True)
    assert not guard_book.hold_back("a", True)
    assert set(guard_book.voters()) == {"b", "c"}
    assert guard_book.withheld() is None
    guard_book.hold_back("b", True)
    assert (guard_book.voters(), guard_book.withheld(), guard_book.usable("a")) == ({}, "unconfirmed", None)
    guard_book.hold_back("b", False)
    assert guard_book.withheld() is None


def listing(node: str, *nodes: str, epoch: int = 1) -> Guard:
    return replace(guard(node, 1, epoch), nodes=recorded(nodes))


def test_a_node_with_a_different_recorded_membership_does_not_vote() -> None:
    guard_book = book(*(listing(n, *NODES) for n in NODES))
    assert set(guard_book.voters()) == set(NODES)
    guard_book = book(*(listing(n, *NODES, "d", "e") for n in NODES))
    assert (guard_book.config(), guard_book.withheld(), guard_book.usable("a")) == (None, "other_nodes", None)
    assert "omits d, e" in guard_book.differing()
    guard_book.learn("a", listing("a", *NODES))
    assert guard_book.voters() == {}
    guard_book = book(*(replace(listing(n, "a", "b"), state=FENCED) for n in NODES))
    assert guard_book.withheld() == "fenced"


def test_nodes_without_a_recorded_membership_vote_unless_another_node_records_a_different_one() -> None:
    guard_book = book(*(guard(n) for n in NODES))
    assert set(guard_book.voters()) == set(NODES)
    assert not guard_book.lacks_record("a"), "no voter has a membership to copy"
    guard_book.learn("c", listing("c", *NODES))
    assert set(guard_book.voters()) == set(NODES)
    assert guard_book.lacks_record("a")
    assert not guard_book.lacks_record("c")
    guard_book.learn("c", listing("c", *NODES, "d", "e"))
    assert (guard_book.voters(), guard_book.lacks_record("a")) == ({}, False)


def test_a_newly_recorded_membership_counts_as_a_change() -> None:
    guard_book = book(guard("a"))
    assert guard_book.learn("a", listing("a", *NODES))
    assert not guard_book.learn("a", listing("a", *NODES))


def test_the_nodes_setting_is_compared_with_the_latest_recorded_membership() -> None:
    old, new = listing("a", *NODES), listing("b", *NODES, "d", epoch=2)
    assert recorded_by([old, None, new, guard("c", 9)]) == "a,b,c,d"
    assert membership_mismatch([old, new], ("d", "c", "b", "a")) == ""
    assert "NODES adds e and omits d" in membership_mismatch([old, new], ("a", "b", "c", "e"))
    assert membership_mismatch([guard("a"), None], NODES) == ""
