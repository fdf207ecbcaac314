"""Which requests are grouped into one call, and how its reply is split among them."""

from __future__ import annotations

import queue
from dataclasses import replace

import pytest

from holdfast.nodes import scripts
from holdfast.nodes.breaker import Breaker
from holdfast.nodes.command import Answer, Command, Failed
from holdfast.nodes.group import MAX_MEMBER_BYTES, MAX_MEMBERS, Grouper, Member
from holdfast.nodes.guard import Guard

OURS, OLD = ({node: Guard("member", "r", node, epoch, 1, "first") for node in "ab"} for epoch in (2, 1))


def query(key: str, replies: list | None = None, **changes) -> Member:
    def on_reply(node, what):
        if replies is not None:
            replies.append((key, node, what))

    return replace(Member(scripts.CP_QUERY, key, ("value",), 1, ("a",), OURS, 1.0, on_reply, on_reply), **changes)


def sent(*members: Member) -> list[Command]:
    """Queue the requests together, and return the commands sent. Any later resends are appended to the same list."""
    commands: list[Command] = []
    grouper = Grouper(lambda _node, command: commands.append(command))
    for member in members:
        grouper.send(member)
    grouper.stop()
    grouper._run()
    return commands


def sizes(commands: list[Command]) -> list[int]:
    return [command.requests for command in commands]


def test_each_node_gets_one_call_and_each_request_gets_its_part_of_the_reply() -> None:
    replies = []
    calls = sent(query("1", replies, to=("a", "b"), deadline=2.0), query("2", replies, to=("a", "b")))
    for call, guard in zip(calls, OURS.values(), strict=True):
        assert call.args[2:] == (4, scripts.GUARD, scripts.CP_STATE, "1", "2", *guard.expectation(), "value", "value")
        assert (call.deadline, call.last_deadline) == (1.0, 2.0)
    calls[1].done(Answer([b"OK", b"t1", b"v", b"x", b"t2", b"d", b""]))
    assert replies == [("1", "b", [b"t1", b"v", b"x"]), ("2", "b", [b"t2", b"d", b""])]


def test_a_failed_call_counts_as_one_breaker_failure_per_grouped_request() -> None:
    breaker, [call] = Breaker(5, 10, 2, 0), sent(*map(query, "12345"))
    call.watcher = lambda outcome, calls: breaker.record(False, 0, outcome.reason, calls)
    call.end(Failed("reset", False))
    assert (breaker.allows(), breaker.status(0).failures, breaker.status(10).calls) == (False, 5, 0)


def test_a_request_that_a_node_defers_is_resent_alone_to_that_node() -> None:
    replies = []
    calls = sent(*(query(key, replies, to=("a", "b")) for key in "12"))
    calls[1].done(Answer([b"OK", b"t1", b"v", b"large", b"LATER", b"", b""]))
    assert replies == [("1", "b", [b"t1", b"v", b"large"])]
    assert [call.args[5:] for call in calls[2:]] == [("2", *OURS["b"].expectation(), "value")]


@pytest.mark.parametrize("outcome", [Failed("timeout", False), Failed("oom", True), Answer([b"GUARD", b""])])
def test_a_failed_call_fails_all_its_requests_without_a_retry(outcome) -> None:
    replies = []
    calls = sent(query("1", replies), query("2", replies))
    calls[0].done(outcome)
    assert (replies, len(calls)) == ([("1", "a", outcome), ("2", "a", outcome)], 1)


@pytest.mark.parametrize(
    "other", [{"voters": OLD}, {"script": scripts.CP_STORE}, {"size": MAX_MEMBER_BYTES + 1}, {"to": ("b",)}]
)
def test_incompatible_or_large_requests_are_not_grouped(other) -> None:
    assert sorted(sizes(sent(query("1"), query("2", **other), query("3")))) == [1, 2]


def test_group_size_is_limited() -> None:
    assert sizes(sent(*(query(str(n)) for n in range(2 * MAX_MEMBERS + 1)))) == [MAX_MEMBERS, MAX_MEMBERS, 1]


def test_an_unanswered_call_does_not_hold_back_the_next() -> None:
    commands: queue.SimpleQueue[Command] = queue.SimpleQueue()
    grouper = Grouper(lambda _node, command: commands.put(command))
    grouper.start()
    for key in "12":
        grouper.send(query(key))
        assert key in commands.get(timeout=30).args[:6]
    grouper.stop()
