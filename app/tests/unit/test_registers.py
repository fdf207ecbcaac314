"""Individual decisions of CP reads and writes. tests/simulation checks whole histories over many seeds."""

from __future__ import annotations

from itertools import product

import pytest

from holdfast.cp.contract import NotDone, Query, Register, Reply, Store
from holdfast.cp.registers import EMPTY, Read, Verdict, Write
from holdfast.versions import TOMBSTONE, VALUE, Tag

from tests.support.service.linearizability import INFINITY, Op, linearizable

NODES = ("a", "b", "c")
SURE = NotDone("refused", True)
LOST = NotDone("timeout", False)


def tag(counter: int, writer: str = "0" * 28, epoch: int = 1) -> str:
    return str(Tag(epoch, counter, writer))


def reg(counter: int, value: str = "x") -> Reply:
    return Reply(Register(tag(counter), VALUE, value))


def write() -> Write:
    operation = Write(NODES, 1, "1" * 28, VALUE, "new")
    send = operation.start()
    assert send.to == NODES
    assert send.request == Query(want_value=False)
    return operation


def test_a_write_increments_the_highest_tag_seen_by_a_majority() -> None:
    operation = write()
    assert operation.on_reply("a", 1, reg(4)) is None
    send = operation.on_reply("b", 1, reg(7))
    assert send is not None
    assert isinstance(send.request, Store)
    assert send.to == NODES
    assert send.request.register == Register(tag(8, "1" * 28), VALUE, "new")
    operation.on_reply("c", 2, reg(8))
    assert operation.decision is None
    operation.on_reply("a", 2, reg(8))
    assert operation.decision is not None
    assert operation.decision.verdict is Verdict.SUCCESS
    assert operation.decision.acks == ("c", "a")


def test_the_first_write_of_a_key_gets_tag_counter_one() -> None:
    operation = write()
    operation.on_reply("a", 1, Reply(EMPTY))
    send = operation.on_reply("b", 1, Reply(EMPTY))
    assert send is not None
    assert isinstance(send.request, Store)
    assert send.request.register.tag == tag(1, "1" * 28)


def test_a_write_fails_immediately_with_no_quorum_if_a_majority_of_queries_fail() -> None:
    operation = write()
    operation.on_reply("a", 1, LOST)
    assert operation.decision is None
    operation.on_reply("b", 1, LOST)
    assert operation.decision is not None
    assert operation.decision.verdict is Verdict.NO_QUORUM


def test_a_timeout_is_no_quorum_in_the_query_phase_and_unknown_in_the_store_phase() -> None:
    first = write()
    first.on_reply("a", 1, reg(1))
    first.on_deadline()
    assert first.decision is not None
    assert first.decision.verdict is Verdict.NO_QUORUM
    second = write()
    second.on_reply("a", 1, reg(1))
    second.on_reply("b", 1, reg(1))
    second.on_deadline()
    assert second.decision is not None
    assert second.decision.verdict is Verdict.UNKNOWN


@pytest.mark.parametrize(
    ("replies", "verdict"),
    [
        ((SURE, SURE, SURE), Verdict.NO_QUORUM),
        ((SURE, SURE, LOST), Verdict.UNKNOWN),
        ((SURE, LOST), Verdict.UNKNOWN),
        ((reg(2), SURE, SURE), Verdict.UNKNOWN),
        ((SURE, reg(2), SURE), Verdict.UNKNOWN),
        ((SURE, SURE, reg(2)), Verdict.UNKNOWN),
        ((SURE, reg(2), reg(2)), Verdict.SUCCESS),
    ],
)
def test_a_failed_store_is_no_quorum_only_if_every_node_definitely_refused(
    replies: tuple[Reply | NotDone, ...], verdict: Verdict
) -> None:
    operation = write()
    operation.on_reply("a", 1, reg(1))
    operation.on_reply("b", 1, reg(1))
    for node, reply in zip(NODES, replies, strict=False):
        assert operation.decision is None
        operation.on_reply(node, 2, reply)
    assert operation.decision is not None
    assert operation.decision.verdict is verdict


@pytest.mark.parametrize("count", [3, 4, 5])
def test_a_write_that_all_nodes_have_answered_does_not_wait_for_its_deadline(count: int) -> None:
    nodes = tuple("abcde"[:count])
    for replies in product((SURE, LOST, reg(2)), repeat=count):
        operation = Write(nodes, 1, "1" * 28, VALUE, "new")
        for node in nodes:
            operation.on_reply(node, 1, reg(1))
        for node, reply in zip(nodes, replies, strict=True):
            operation.on_reply(node, 2, reply)
        assert operation.decision is not None, replies
        assert (operation.decision.verdict is Verdict.SUCCESS) == (replies.count(reg(2)) > count // 2), replies
        assert (operation.decision.verdict is Verdict.NO_QUORUM) == (replies.count(SURE) == count), replies


def test_read_answers_when_the_majority_agrees_and_writes_back_when_not() -> None:
    agreed = Read(NODES)
    agreed.on_reply("a", 1, reg(3))
    assert agreed.on_reply("c", 1, reg(3)) is None
    assert agreed.decision is not None
    assert agreed.decision.register.value == "x"
    split = Read(NODES)
    split.on_reply("a", 1, reg(3, "old"))
    send = split.on_reply("b", 1, reg(4, "new"))
    assert send is not None
    assert send.to == ("a", "c")
    assert split.decision is None
    split.on_reply("c", 2, reg(4))
    assert split.decision is not None
    assert split.decision.register.value == "new"


def test_a_read_that_times_out_is_no_quorum_rather_than_unknown() -> None:
    operation = Read(NODES)
    operation.on_reply("a", 1, reg(3))
    operation.on_reply("b", 1, reg(4))
    operation.on_deadline()
    assert operation.decision is not None
    assert operation.decision.verdict is Verdict.NO_QUORUM


def test_a_read_of_a_deleted_key_returns_the_tombstone() -> None:
    operation = Read(NODES)
    for node in ("a", "b"):
        operation.on_reply(node, 1, Reply(Register(tag(2), TOMBSTONE, None)))
    assert operation.decision is not None
    assert operation.decision.register.kind == TOMBSTONE


def test_late_duplicate_and_foreign_replies_do_not_count() -> None:
    operation = write()
    operation.on_reply("a", 1, reg(1))
    assert operation.on_reply("a", 1, reg(1)) is None
    assert operation.on_reply("zz", 1, reg(1)) is None
    assert operation.on_reply("b", 2, reg(1)) is None
    operation.on_reply("b", 1, reg(1))
    operation.on_reply("c", 1, reg(1))  # phase 1 is over: not an acknowledgement
    operation.on_reply("a", 2, reg(2))
    operation.on_reply("a", 2, reg(2))
    assert operation.decision is None


def test_the_quorum_of_five_nodes_is_three() -> None:
    operation = Read(("a", "b", "c", "d", "e"))
    operation.on_reply("a", 1, reg(1))
    operation.on_reply("b", 1, reg(1))
    assert operation.decision is None
    operation.on_reply("e", 1, reg(1))
    assert operation.decision is not None


def test_the_checker_sees_a_stale_read_and_accepts_a_pending_write() -> None:
    stale = [Op(0, 1, "write", "a"), Op(2, 3, "write", "b"), Op(4, 5, "read", "a")]
    assert not linearizable(stale)
    pending = [Op(0, 1, "write", "a"), Op(2, INFINITY, "write", "b"), Op(4, 5, "read", "a"), Op(6, 7, "read", "b")]
    assert linearizable(pending)
    inversion = [Op(0, 9, "write", "a"), Op(1, 2, "read", "a"), Op(3, 4, "read", None)]
    assert not linearizable(inversion)


def test_a_repeated_store_can_succeed_but_never_ends_in_no_quorum() -> None:
    operation = write()
    operation.on_reply("a", 1, reg(1))
    operation.on_reply("b", 1, reg(1))
    operation.on_reply("a", 2, reg(2))
    assert operation.again() is None, "a store must not be repeated while the write is still running"
    operation.on_reply("b", 2, SURE)
    operation.on_reply("c", 2, SURE)
    assert operation.decision is not None
    assert operation.decision.verdict is Verdict.UNKNOWN
    send = operation.again()
    assert send is not None
    assert isinstance(send.request, Store)
    assert send.request.register == Register(tag(2, "1" * 28), VALUE, "new")
    operation.on_reply("b", 2, reg(2))  # a late reply to the first attempt
    operation.on_reply("b", send.phase, reg(2))
    assert operation.decision is None
    operation.on_reply("c", send.phase, reg(2))
    assert operation.decision is not None
    assert operation.decision.verdict is Verdict.SUCCESS
    refused = write()
    refused.on_reply("a", 1, reg(1))
    refused.on_reply("b", 1, reg(1))
    refused.on_deadline()
    send = refused.again()
    assert send is not None
    for node in NODES:
        refused.on_reply(node, send.phase, SURE)
    assert refused.decision is not None
    assert refused.decision.verdict is Verdict.UNKNOWN
