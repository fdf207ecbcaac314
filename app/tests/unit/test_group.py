"""Which requests leave as one call, and who hears what of its answer."""

from __future__ import annotations

import hiredis

from holdfast.nodes import scripts
from holdfast.nodes.breaker import Breaker
from holdfast.nodes.command import Answer, Command, Failed, Outcome, plain_command, script_command
from holdfast.nodes.group import LARGE, MOST, grouped
from holdfast.nodes.guard import Guard

OURS, OLD = (Guard("member", "r", "a", epoch, 1, "first") for epoch in (2, 1))


class Asked:
    """A query for ``key``, and what it heard."""

    def __init__(self, key: str, guard: Guard = OURS, deadline: float = 1.0) -> None:
        self.heard: list[Outcome] = []
        keys = [scripts.GUARD, scripts.CP_STATE, key]
        self.command = script_command(
            scripts.CP_QUERY, keys, [*guard.expectation(), "value"], deadline, self.heard.append
        )


def sizes(commands: list[Command]) -> list[int]:
    return [max(1, len(command.members)) for command in grouped(commands, print)]


def test_each_member_hears_its_own_part() -> None:
    one, two = Asked("cp:1", deadline=1.0), Asked("cp:2", deadline=2.0)
    [call] = grouped([one.command, two.command], print)
    assert call.args[2:6] == (4, scripts.GUARD, scripts.CP_STATE, "cp:1")
    assert call.args[6:] == ("cp:2", *OURS.expectation(), "value", "value")
    assert call.deadline == 1.0, "that of its earliest member"
    call.done(Answer([b"OK", b"t1", b"v", b"x", b"t2", b"d", b""]))
    assert (one.heard, two.heard) == ([Answer([b"OK", b"t1", b"v", b"x"])], [Answer([b"OK", b"t2", b"d", b""])])


def test_a_call_that_fails_counts_against_its_node_once_for_each_member() -> None:
    breaker, asked = Breaker(5, 10, 2, 0), [Asked(f"cp:{n}") for n in range(5)]
    for one in asked:
        one.command.watcher = lambda outcome, calls: breaker.record(False, 0, outcome.reason, calls)
    grouped([one.command for one in asked], print)[0].end(Failed("reset", False))
    assert (breaker.allows(), breaker.status(0).failures, breaker.status(10).calls) == (False, 5, 0)


def test_what_the_node_leaves_for_later_goes_alone() -> None:
    first, second, later = Asked("cp:1"), Asked("cp:2"), list[Command]()
    grouped([first.command, second.command], later.append)[0].done(
        Answer([b"OK", b"t1", b"v", b"large", b"LATER", b"", b""])
    )
    assert first.heard == [Answer([b"OK", b"t1", b"v", b"large"])]
    assert (second.heard, later) == ([], [second.command])
    assert sizes([*later, Asked("cp:3").command]) == [1, 1]


def test_what_befalls_the_call_befalls_all() -> None:
    for outcome in (Failed("timeout", False), Failed("oom", True), Answer([b"GUARD", b""])):
        asked = [Asked("cp:1"), Asked("cp:2")]
        grouped([one.command for one in asked], print)[0].done(outcome)
        assert [one.heard for one in asked] == [[outcome]] * 2


def test_who_goes_alone() -> None:
    """Another guard, another script, a large value, and what is no such script."""
    store = [*OURS.expectation(), "t", "v"]
    keys = [scripts.GUARD, scripts.CP_STATE, "cp:1"]
    small, large = (script_command(scripts.CP_STORE, keys, [*store, "v" * size, ""], 1.0, print) for size in (1, LARGE))
    ping = plain_command(("PING",), 1.0, print)
    ours = [Asked(f"cp:{n}").command for n in range(2)]
    commands = [ours[0], Asked("cp:9", OLD).command, small, large, ping, ours[1]]
    assert sizes(commands) == [2, 1, 1, 1, 1]
    assert grouped(commands, print)[1:] == commands[1:5]


def test_a_group_has_a_bound() -> None:
    assert sizes([Asked(f"cp:{n}").command for n in range(2 * MOST + 1)]) == [MOST, MOST, 1]


def test_a_call_can_be_sent() -> None:
    call = grouped([Asked(f"cp:{n}").command for n in range(MOST)], print)[0]
    reader = hiredis.Reader()
    reader.feed(hiredis.pack_command(call.args))
    assert len(reader.gets()) == 3 + 2 + MOST + 6 + MOST
