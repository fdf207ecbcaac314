"""CP requests on unsettled nodes, which have been promoted but not yet synced with each other.

A read needs replies from all nodes, or from a majority whose highest tag is from the current region epoch.
"""

from __future__ import annotations

import pytest

from holdfast.cp.contract import NotDone, Register, Reply, Store
from holdfast.cp.registers import Read, Send, Verdict, Write
from holdfast.versions import VALUE, Tag, epoch_of

NODES = ("a", "b", "c")
SURE = NotDone("refused", True)


def reg(epoch: int, counter: int) -> Reply:
    return Reply(Register(str(Tag(epoch, counter, "0" * 28)), VALUE, f"{epoch}.{counter}"))


def read(*replies: Reply | NotDone, nodes: tuple[str, ...] = NODES, unsettled: int = 2) -> tuple[Read, Send | None]:
    operation = Read(nodes, unsettled_epoch=unsettled)
    operation.start()
    send = None
    for node, reply in zip(nodes, replies, strict=False):
        send = operation.on_reply(node, 1, reply) or send
    return operation, send


def test_an_unsettled_read_waits_for_all_nodes() -> None:
    operation, send = read(reg(1, 1), reg(1, 1))
    assert (operation.decision, send) == (None, None)
    send = operation.on_reply("c", 1, reg(1, 2))
    assert send is not None
    assert isinstance(send.request, Store)
    assert send.request.register.value == "1.2"
    assert set(send.to) == {"a", "b"}
    operation.on_reply("a", send.phase, reg(1, 2))
    assert operation.decision is not None
    assert operation.decision.register.value == "1.2"


def test_a_settled_read_needs_only_a_majority() -> None:
    operation, _ = read(reg(1, 1), reg(1, 1), unsettled=0)
    assert operation.decision is not None
    assert operation.decision.register.value == "1.1"


def test_a_majority_suffices_if_its_tag_has_the_current_epoch() -> None:
    operation, _ = read(reg(2, 1), reg(2, 1))
    assert operation.decision is not None
    assert operation.decision.verdict is Verdict.SUCCESS
    operation, send = read(reg(1, 9), reg(2, 1))
    assert operation.decision is None
    assert send is not None
    assert send.to == ("a", "c")


@pytest.mark.parametrize("first", [0, 1, 2])
def test_one_refusal_fails_an_unsettled_read_immediately(first: int) -> None:
    replies: list[Reply | NotDone] = [reg(1, 1), reg(1, 1)]
    replies.insert(first, SURE)
    operation, _ = read(*replies)
    assert operation.decision is not None
    assert operation.decision.verdict is Verdict.NO_QUORUM
    assert "all nodes" in operation.decision.reasons[-1]


def test_one_silent_node_fails_an_unsettled_read_at_the_deadline() -> None:
    operation, _ = read(reg(1, 1), reg(1, 1))
    operation.on_deadline()
    assert operation.decision is not None
    assert operation.decision.verdict is Verdict.NO_QUORUM


def test_with_five_nodes_a_read_waits_past_the_majority_for_a_current_tag() -> None:
    nodes = ("a", "b", "c", "d", "e")
    operation, send = read(reg(1, 1), SURE, reg(1, 1), reg(1, 1), nodes=nodes)
    assert (operation.decision, send) == (None, None)
    send = operation.on_reply("e", 1, reg(2, 1))
    assert send is not None
    assert isinstance(send.request, Store)


def test_a_write_needs_only_a_majority_and_gets_the_new_epoch() -> None:
    operation = Write(NODES, 2, "1" * 28, VALUE, "new")
    operation.start()
    operation.on_reply("a", 1, reg(1, 7))
    send = operation.on_reply("b", 1, SURE) or operation.on_reply("c", 1, reg(1, 3))
    assert send is not None
    assert isinstance(send.request, Store)
    assert epoch_of(send.request.register.tag) == 2
