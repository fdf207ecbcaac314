"""When unverified nodes vote, and how operations treat damaged replies."""

from __future__ import annotations

from dataclasses import replace

from holdfast.cp.contract import Register, Reply
from holdfast.cp.registers import Read, Verdict
from holdfast.nodes.guard import FENCED, MEMBER, Guard
from holdfast.nodes.guard_book import GuardBook
from holdfast.nodes.trust import FALLBACK_SEC, Trust

NODES = ("a", "b", "c")
OLD, NEW = (f"00000001.{n:016x}.{0:028x}" for n in (1, 2))


def restarted(*nodes: str) -> Trust:
    trust = Trust()
    for at, node in enumerate(nodes):
        trust.observe(node, True, at, at + 0.1)
    return trust


def test_the_fallback_begins_after_a_delay_and_ends_with_the_return_of_a_verified_quorum() -> None:
    trust = restarted("a")
    assert trust.distrusted(NODES, NODES, 1) == trust.distrusted(NODES, "ab", 100) == {"a"}
    assert not trust.distrusted(NODES, "ab", 100 + FALLBACK_SEC)
    assert trust.distrusted(NODES, NODES, 200) == {"a"}


def test_time_spent_in_isolation_does_not_count_towards_the_fallback() -> None:
    trust = restarted("a")
    assert trust.distrusted(NODES, "a", 1) == trust.distrusted(NODES, "a", 100) == {"a"}
    assert trust.distrusted(NODES, "ab", 101) == {"a"}


def test_two_restarted_nodes_vote_at_once_if_both_are_still_unverified() -> None:
    trust = restarted("a", "b")
    trust.observe("b", True, 1.2, 1.3)
    assert trust.distrusted(NODES, NODES, 1.3) == {"a", "b"}
    trust.observe("a", True, 1.2, 1.3)
    assert not trust.distrusted(NODES, NODES, 1.3)


def book_with(**guards: dict[str, object]) -> GuardBook:
    book = GuardBook("east", NODES)
    for node in NODES:
        book.learn(node, replace(Guard(MEMBER, "east", node, 1, 1, ""), **guards.get(node, {})))
    book.distrust(frozenset("a"), frozenset())
    return book


def test_an_unverified_guard_closes_the_region_only_if_it_is_fenced() -> None:
    book = book_with(a={"region_epoch": 9})
    assert (book.withheld(), [node for node in NODES if book.usable(node)]) == (None, ["b", "c"])
    assert book_with(a={"region_epoch": 9, "state": FENCED}).withheld() == "fenced"


def test_raising_the_epoch_beside_an_unconfirmed_node_does_not_close_the_region() -> None:
    book = book_with(b={"membership_epoch": 2})
    book.hold_back("a", True)
    assert book.withheld() is None


def read(*registers: tuple[str, bytes]) -> Read:
    operation = Read(NODES)
    for node, (tag, value) in zip(NODES, registers, strict=False):
        assert operation.on_reply(node, 1, Reply(Register(tag, "v", value))) is None
    return operation


def test_a_third_node_decides_between_two_contents_and_a_tie_fails() -> None:
    assert read((NEW, b"bad"), (NEW, b"good")).decision is None
    outvoted = read((NEW, b"bad"), (NEW, b"good"), (NEW, b"good"))
    assert (outvoted.decision.register.value, outvoted.damaged) == (b"good", ("a",))
    assert read((NEW, b"bad"), (NEW, b"good"), (OLD, b"old")).decision.verdict is Verdict.NO_QUORUM
