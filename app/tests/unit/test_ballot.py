"""Edge cases of CP ballots that random histories rarely reach. tests/simulation checks whole histories."""

import pytest

from holdfast import kinds
from holdfast.cp.ballot import LINEAGE, LINEAGE_MS, SEAL_SKEW_MS, Ballot, Change, Proposal
from holdfast.cp.contract import NotDone, Prepare, Register, Reply
from holdfast.cp.proposer import Proposer
from holdfast.cp.registers import EMPTY, Read, Verdict, Write
from holdfast.versions import Tag, sealed

NODES, NOW = ("a", "b", "c"), 100_000


def tag(counter):
    return str(Tag(1, counter, "0" * 28))


def queued(proposal):
    proposer = Proposer()
    proposer.queue.append(proposal)
    return proposer


def begin(proposer):
    proposer.open_round()
    return proposer.begin(NODES, 1, 0, lambda: "1" * 28, NOW)


def prepared(change, held, clocks=(NOW, NOW)):
    """Run a ballot's prepare phase. Returns the proposer, the ballot and the register that it stores."""
    proposer = queued(Proposal(change, held.tag))
    ballot = begin(proposer)
    sends = [ballot.on_reply(n, 1, Reply(held, held.tag, "", clock)) for n, clock in zip("ab", clocks, strict=True)]
    return proposer, ballot, sends[1].request.register


@pytest.mark.parametrize(("apart_ms", "length"), [(1, LINEAGE), (LINEAGE_MS * 2 // 5, 4), (LINEAGE_MS, 2)])
def test_a_lineage_keeps_recent_versions_and_one_older(apart_ms, length):
    past = tuple(tag(NOW - apart_ms * number) for number in range(1, LINEAGE + 1))
    _, _, stored = prepared(Change(b"new"), Register(past[0], str(kinds.Kind("v", None, past)), b"old"))
    assert kinds.parse(stored.kind).lineage == (stored.tag, *past[: length - 1])


@pytest.mark.parametrize(("clocks", "value"), [((49, 9000), b"old"), ((50, 9000), None)])
def test_a_value_expires_by_the_slowest_clock_of_the_majority(clocks, value):
    assert prepared(None, Register(tag(1), "v e=50", b"old"), clocks)[2].value == value


def test_a_ttl_starts_from_the_fastest_clock_of_the_majority():
    assert kinds.parse(prepared(Change(b"new", 10), Register(tag(1), "v", b""), (7, 40))[2].kind).expires_ms == 50


@pytest.mark.parametrize(("certain", "verdict"), [(True, Verdict.NO_QUORUM), (False, Verdict.UNKNOWN)])
def test_a_failed_ballot_is_no_quorum_only_if_every_node_definitely_refused(certain, verdict):
    proposer, ballot, _ = prepared(Change(b"new"), Register(tag(1), "v", b"old"))
    for node in NODES:
        ballot.on_reply(node, 2, NotDone("oom", certain or node != "c"))
    proposer.conclude(ballot.decision)
    assert proposer.queue[0].result.verdict is verdict


@pytest.mark.parametrize("last", [Register(tag(1), "v", b"old"), EMPTY])
def test_a_ballot_asks_again_after_each_node_that_may_have_collected_the_key(last):
    held, collected = Reply(Register(tag(1), "v", b"old"), clock_ms=NOW), Reply(EMPTY, floor=tag(2))
    ballot = Ballot(tuple("abcde"), [tag(3)], [Proposal(None)])
    ballot.on_reply("a", 1, held)
    ballot.on_reply("b", 1, held)
    second = ballot.on_reply("c", 1, collected)
    assert (second.to, second.request) == (tuple("abde"), Prepare(tag(3)))
    assert ballot.on_reply("e", 1, held) is None
    assert ballot.on_reply("a", second.phase, held) is None
    third = ballot.on_reply("d", second.phase, collected)
    assert third.to == tuple("abe")
    assert ballot.on_reply("a", third.phase, Reply(last, floor=tag(2))).request.register.value == last.value


def test_a_ballot_does_not_ask_again_if_the_value_is_above_every_floor():
    ballot = Ballot(NODES, [tag(3)], [Proposal(None)])
    ballot.on_reply("a", 1, Reply(Register(tag(2), "v", b"old"), clock_ms=NOW))
    assert ballot.on_reply("b", 1, Reply(EMPTY, floor=tag(1))).request.register.value == b"old"


def test_a_collection_floor_never_starts_a_ballot_in_data_format_1():
    held = Register(tag(1), "v", b"old")
    write, read = Write(NODES, 1, "1" * 28, "v", b"new"), Read(NODES)
    for operation in (write, read):
        operation.on_reply("a", 1, Reply(held))
        operation.on_reply("b", 1, Reply(Register("", "v", None)))
    for node in "bc":
        write.on_reply(node, 2, Reply(held, floor=tag(9)))
    assert write.decision.verdict is Verdict.UNKNOWN
    assert read.on_reply("b", 2, Reply(held, floor=tag(9))).request == read.start().request


@pytest.mark.parametrize(
    ("found", "clock", "seals"), [(tag(1), NOW, True), (tag(2), NOW, False), (tag(1), NOW + SEAL_SKEW_MS + 1, False)]
)
def test_sealing_an_expired_key_requires_an_unchanged_register_and_an_accurate_clock(found, clock, seals):
    proposer, writer = queued(Proposal(None, tag(1), seal=True)), "1" * 28
    for _attempt in range(2):
        ballot = begin(proposer)
        _, store = (ballot.on_reply(n, 1, Reply(Register(found, "v e=5", b"x"), found, "", clock)) for n in "ab")
        if store:
            break
        proposer.conclude(ballot.decision)
    assert store.request.register.value is None
    assert store.request.register.tag.endswith(sealed(writer)) is seals
