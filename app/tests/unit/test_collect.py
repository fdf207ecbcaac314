"""Individual decisions in CP tombstone collection. tests/simulation covers faults.

A node that lacks a key refuses to store it with a tag up to the node's collection floor, because the key may have been
deleted and collected. It accepts the store once a member "vouches" for the tag by showing that it still holds it.
"""

from __future__ import annotations

from collections.abc import Callable
from dataclasses import replace

import pytest

from holdfast.cp.collect import (
    Busy,
    Collected,
    CollectReply,
    CollectStep,
    Drop,
    Dropped,
    Held,
    Hold,
    Lock,
    Locked,
    collect,
)
from holdfast.cp.contract import Floored, NotDone, Query, Register, Reply, Store
from holdfast.cp.registers import EMPTY, RESTARTS, Read, Send, Verdict
from holdfast.nodes.guard import MEMBER, Guard
from holdfast.versions import TOMBSTONE, VALUE, Tag

NODES = ("a", "b", "c")
GUARDS = {n: Guard(MEMBER, "lab", n, 1, 1, f"inc-{n}") for n in NODES}
OLD, NEW = (str(Tag(1, counter, "0" * 28)) for counter in (4, 7))
VALUE_OLD = Register(OLD, VALUE, "x")


def refused(batch: str) -> Floored:
    return Floored("floor", True, NEW, batch)


def reading() -> tuple[Read, int]:
    """Return a read and its phase number. It found OLD on node a and nothing on b, and has sent its write-backs."""
    read = Read(NODES)
    read.start()
    read.on_reply("a", 1, Reply(VALUE_OLD))
    send = read.on_reply("b", 1, Reply(EMPTY))
    assert send is not None
    assert send.to == ("b", "c")
    return read, send.phase


def sent(send: Send | None) -> Send:
    assert send is not None
    return send


def test_a_refused_write_back_succeeds_once_a_member_vouches_for_the_value() -> None:
    read, phase = reading()
    ask = sent(read.on_reply("b", phase, refused("batch 1")))
    assert ask.to == ("a",)
    assert ask.request_to("a") == Query(want_value=False, bare=True)
    store = sent(read.on_reply("a", ask.phase, Reply(replace(VALUE_OLD, value=None))))
    assert store.to == ("b",)
    assert store.request_to("b") == Store(VALUE_OLD, "batch 1")
    read.on_reply("b", store.phase, Reply(VALUE_OLD))
    assert read.decision is not None
    assert (read.decision.verdict, read.decision.register) == (Verdict.SUCCESS, VALUE_OLD)


@pytest.mark.parametrize("now", ["", NEW])
def test_a_read_restarts_when_the_vouching_member_no_longer_holds_the_tag(now: str) -> None:
    read, phase = reading()
    for _ in range(RESTARTS):
        ask = sent(read.on_reply("b", phase, refused("batch 1")))
        again = sent(read.on_reply("a", ask.phase, Reply(Register(now, VALUE, None))))
        assert (again.to, again.request) == (NODES, Query(want_value=True))
        read.on_reply("a", again.phase, Reply(VALUE_OLD))
        phase = sent(read.on_reply("b", again.phase, Reply(EMPTY))).phase
    ask = sent(read.on_reply("b", phase, refused("batch 1")))
    assert read.on_reply("a", ask.phase, Reply(Register(now, VALUE, None))) is None
    assert read.decision is not None
    assert read.decision.verdict is Verdict.NO_QUORUM


def test_a_tombstone_refused_below_the_floor_does_not_count_as_acknowledged() -> None:
    read = Read(NODES)
    read.start()
    read.on_reply("a", 1, Reply(Register(OLD, TOMBSTONE, None)))
    phase = sent(read.on_reply("b", 1, Reply(EMPTY))).phase
    ask = sent(read.on_reply("b", phase, refused("batch 1")))
    read.on_reply("c", phase, refused("batch 1"))
    read.on_reply("a", ask.phase, NotDone("timeout", False))
    assert read.decision is not None
    assert read.decision.verdict is Verdict.NO_QUORUM


def test_an_acknowledgement_that_arrives_during_vouching_counts() -> None:
    read, phase = reading()
    read.on_reply("b", phase, refused("batch 1"))
    read.on_reply("c", phase, Reply(VALUE_OLD))
    assert read.decision is not None
    assert read.decision.acks == ("a", "c")


class Fake:
    """Fake nodes that hold ``registers``. ``run`` collects one batch, and calls ``change`` before each round."""

    def __init__(self, registers: dict[str, dict[str, tuple[str, str]]], locked: str = "") -> None:
        self.registers, self.batch = registers, dict.fromkeys(NODES, locked)
        self.rounds: list[list[CollectStep]] = []

    def run(self, change: Callable[[int], None] = lambda _round: None, over: str = "", members: int = 3) -> Collected:
        believed = {n: GUARDS[n] for n in NODES[:members]}
        steps = collect((("k", OLD),), believed, NODES, "mine", over)
        try:
            wanted = next(steps)
            while True:
                change(len(self.rounds))
                self.rounds.append([step for _, step in wanted])
                wanted = steps.send([self.answer(node, step) for node, step in wanted])
        except StopIteration as end:
            result: Collected = end.value
            return result

    def answer(self, node: str, step: CollectStep) -> CollectReply:
        held, batch = self.registers.setdefault(node, {}), self.batch[node]
        if isinstance(step, Lock):
            if batch not in ("", step.over):
                return Busy(batch)
            self.batch[node] = step.batch
            return Locked()
        if isinstance(step, Hold):
            if step.batch and step.batch != batch:
                return Busy(batch)
            return Held(tuple(held.get(k, ("", "")) for k in step.keys))
        if isinstance(step, Drop):
            gone = [k for k, tag in step.rows if held.get(k, ("", ""))[0] == tag]
            for key in gone:
                del held[key]
            self.batch[node] = "" if batch == step.batch else batch
            return Dropped(len(gone))
        assert isinstance(step.request, Store)
        held[step.key] = (step.request.register.tag, step.request.register.kind)
        return Reply(step.request.register)


def everywhere() -> dict[str, dict[str, tuple[str, str]]]:
    return {n: {"k": (OLD, TOMBSTONE)} for n in NODES}


def test_a_tombstone_is_collected_when_every_node_has_it_or_lacks_the_key() -> None:
    registers = everywhere()
    del registers["b"]["k"]
    fake = Fake(registers)
    assert fake.run().count == 1
    assert registers == {n: {} for n in NODES}
    assert set(fake.batch.values()) == {""}


def test_a_non_voting_node_blocks_collection() -> None:
    fake = Fake(everywhere())
    assert "not voting: c" in fake.run(members=2).why
    assert not fake.rounds


def test_a_node_that_missed_the_delete_gets_the_tombstone_before_it_is_collected() -> None:
    registers = everywhere()
    registers["c"]["k"] = (str(Tag(1, 2, "0" * 28)), VALUE)
    fake = Fake(registers)
    assert fake.run().count == 0
    assert registers == everywhere()
    assert fake.run().count == 1


def test_a_rewritten_key_is_not_collected() -> None:
    registers = everywhere()
    registers["c"]["k"] = (NEW, VALUE)
    assert Fake(registers).run().count == 0
    assert registers["a"] == {"k": (OLD, TOMBSTONE)}


@pytest.mark.parametrize("at", [2, 3])
def test_losing_a_lock_before_the_second_check_aborts_the_batch(at: int) -> None:
    fake = Fake(everywhere())

    def break_lock(number: int) -> None:
        if number == at:
            fake.batch["b"] = "another"

    assert fake.run(break_lock).count == 0
    assert fake.registers == everywhere()
    assert fake.batch == {"a": "", "b": "another", "c": ""}


def test_the_lock_of_another_batch_blocks_collection_unless_it_is_taken_over() -> None:
    fake = Fake(everywhere(), locked="dead")
    assert fake.run().busy == "dead"
    assert fake.registers == everywhere()
    assert fake.run(over="dead").count == 1
