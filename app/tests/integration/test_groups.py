"""Requests that are batched into one Redis call (a group) each get the same result as they would alone."""

from __future__ import annotations

import queue
import time
from collections.abc import Iterator

import pytest

from holdfast import settings
from holdfast.nodes import group, scripts
from holdfast.nodes.command import Answer, Failed, Outcome
from holdfast.nodes.guard import Guard
from holdfast.nodes.link import NodeLink

from app.tests.integration.guards import guard
from tests.support.service.cluster import Cluster

FLOOR, ABOVE, BALLOT = (f"00000001.{counter:016x}." for counter in (5, 9, 12))


class GroupSender:
    """Sends requests through a Grouper as if they had arrived together."""

    def __init__(self, cluster: Cluster) -> None:
        self.node = cluster.nodes["db_g1"].client()
        self.ours = guard(cluster, "db_g1")
        self.given = settings.load_nodes(cluster.env("cp"))

    def ask(self, script: scripts.Script, requests: list[tuple[Guard, str, tuple[str, ...]]]) -> list[Outcome]:
        """Send the (guard, key, arguments) requests together, and return their outcomes.

        A request for the key "late" is given a deadline that has already passed.
        """
        box: queue.SimpleQueue[tuple[int, Outcome]] = queue.SimpleQueue()
        link = NodeLink("db_g1", self.given.nodes["db_g1"], self.given.redis, 10.0)
        grouper = group.Grouper(lambda _node, command: link.submit(command))
        voters = {expected: {"db_g1": expected} for expected, _key, _own in requests}
        for number, (expected, key, own) in enumerate(requests):

            def on_reply(_node, what, number=number):
                box.put((number, Answer([b"OK", *what]) if isinstance(what, list) else what))

            until = 0 if key == "late" else time.monotonic() + 30
            grouper.send(
                group.Member(script, f"cp:{key}", own, 0, ("db_g1",), voters[expected], until, on_reply, on_reply)
            )
        link.start()
        grouper.start()
        try:
            return [
                outcome for _number, outcome in sorted((box.get(timeout=60) for _ in requests), key=lambda one: one[0])
            ]
        finally:
            grouper.stop()
            link.stop()

    def calls(self) -> int:
        return int(self.node.info("commandstats").get("cmdstat_evalsha", {"calls": 0})["calls"])


@pytest.fixture
def asker(shared: Cluster) -> Iterator[GroupSender]:
    made = GroupSender(shared)
    made.node.hset("holdfast:cp", "floor", FLOOR)
    yield made
    made.node.delete("holdfast:cp")


def old(expected: Guard) -> Guard:
    return Guard(expected.state, expected.region, expected.node, 1, expected.membership_epoch + 1, "another")


@pytest.mark.parametrize("most", [1, 4, group.MAX_MEMBERS])
def test_each_request_in_a_group_gets_its_own_reply_or_refusal(
    asker: GroupSender, most: int, monkeypatch: pytest.MonkeyPatch
) -> None:
    monkeypatch.setattr(group, "MAX_MEMBERS", most)
    stores = [(asker.ours, f"{most}-{n}", (ABOVE, "v", f"value {n}", "")) for n in range(20)]
    stores[7] = (old(asker.ours), f"{most}-7", (ABOVE, "v", "stale", ""))
    stores[9] = (asker.ours, f"{most}-9", (FLOOR, "v", "collected", ""))
    asker.ask(scripts.CP_STORE, stores[:1])  # load the script before counting calls
    before = asker.calls()
    outcomes = asker.ask(scripts.CP_STORE, stores)
    assert asker.calls() - before == -(-19 // most) + 1
    for number, outcome in enumerate(outcomes):
        assert isinstance(outcome, Answer)
        wanted = {7: b"GUARD", 9: b"FLOOR"}.get(number, ABOVE.encode())
        assert wanted in outcome.value[:2], (number, outcome)
    queries = [(asker.ours, f"{most}-{n}", ("value",)) for n in range(20)]
    held = [outcome.value[1:] for outcome in asker.ask(scripts.CP_QUERY, queries) if isinstance(outcome, Answer)]
    expected = [[ABOVE.encode(), b"v", f"value {n}".encode()] for n in range(20)]
    expected[7] = expected[9] = [b"", b"", b""]
    assert held == expected
    [tag] = asker.ask(scripts.CP_QUERY, [(asker.ours, "never", ("tag",))])
    assert tag == Answer([b"OK", FLOOR.encode(), b"", b""])


def test_negative_control_mixing_guards_in_a_group_admits_a_stale_store(
    asker: GroupSender, monkeypatch: pytest.MonkeyPatch
) -> None:
    monkeypatch.setattr(group, "_group_key", lambda member: member.script)
    stores = [(asker.ours, "new", (ABOVE, "v", "", "")), (old(asker.ours), "old", (ABOVE, "v", "stale", ""))]
    asker.ask(scripts.CP_STORE, stores)
    assert asker.node.hget("cp:old", "v") == b"stale"


def test_a_full_node_fails_every_request_in_the_group(asker: GroupSender) -> None:
    asker.node.config_set("maxmemory", 1)
    try:
        outcomes = asker.ask(scripts.CP_STORE, [(asker.ours, f"full-{n}", (ABOVE, "v", "", "")) for n in range(3)])
    finally:
        asker.node.config_set("maxmemory", 0)
    assert outcomes == [Failed("oom", True)] * 3


def test_a_group_with_large_values_is_split_into_several_calls(asker: GroupSender) -> None:
    """The node limits the size of its reply, and the remaining keys are requested singly."""
    value = "v" * 200_000
    for number in range(6):
        asker.node.hset(f"cp:large-{number}", mapping={"t": ABOVE, "k": "v", "v": value})
    queries = [(asker.ours, f"large-{n}", ("value",)) for n in range(6)]
    asker.ask(scripts.CP_QUERY, queries[:1])
    before = asker.calls()
    assert asker.ask(scripts.CP_QUERY, queries) == [Answer([b"OK", ABOVE.encode(), b"v", value.encode()])] * 6
    assert asker.calls() - before == 1 + 4
    prepares = [(asker.ours, f"large-{n}", (BALLOT,)) for n in range(6)]
    asker.ask(scripts.CP_PREPARE, [(asker.ours, "large-0", (FLOOR,))])
    before = asker.calls()
    assert [one.value[3:5] for one in asker.ask(scripts.CP_PREPARE, prepares)] == [[value.encode(), ABOVE.encode()]] * 6
    assert asker.calls() - before == 1 + 4


@pytest.mark.parametrize(("key", "value", "reason"), [("late", "", "timeout"), ("unpackable", None, "protocol")])
def test_an_unsendable_request_does_not_fail_the_rest_of_its_group(
    asker: GroupSender, key: str, value: str, reason: str
) -> None:
    stores = [(asker.ours, key, (ABOVE, "v", value, "")), (asker.ours, f"with-{key}", (ABOVE, "v", "", ""))]
    assert asker.ask(scripts.CP_STORE, stores) == [Failed(reason, True), Answer([b"OK", ABOVE.encode(), b"", b""])]
    assert not asker.node.exists(f"cp:{key}")


def test_each_prepare_in_a_group_gets_its_own_result_even_on_a_full_node(asker: GroupSender) -> None:
    for key in ("promised", "too-low"):
        asker.node.hset(f"cp:{key}", mapping={"t": ABOVE, "k": "v", "v": key})
    ballots = {"no-room": BALLOT, "promised": BALLOT, "too-low": FLOOR}
    asker.node.config_set("maxmemory", 1)
    try:
        full, *outcomes = asker.ask(scripts.CP_PREPARE, [(asker.ours, key, (tag,)) for key, tag in ballots.items()])
    finally:
        asker.node.config_set("maxmemory", 0)
    assert (full, [outcome.value[3] for outcome in outcomes]) == (Failed("oom", True), [b"promised", b""])
    assert [asker.node.hget(f"cp:{key}", "p") for key in ballots] == [None, BALLOT.encode(), None]


def test_a_fast_prepare_is_promised_only_on_its_version_without_an_open_promise(asker: GroupSender) -> None:
    first, second, between = (f"00000001.{counter:016x}." for counter in (1, 2, 10))
    value, again = {"t": ABOVE, "k": "v", "v": "x"}, {"t": ABOVE, "k": f"v e=1 l={second},{first}", "v": "x"}
    cases = {  # the key's fields, the ballot, the expected version, and the promise afterwards
        "plain": (value, BALLOT, ABOVE, BALLOT),
        "stored-again": (again | {"p": ABOVE}, BALLOT, second, BALLOT),
        "earlier-version": (again, BALLOT, first, ""),
        "tag-is-no-version": (again, BALLOT, ABOVE, ""),
        "open-promise": (value | {"p": between}, BALLOT, ABOVE, between),
        "below-the-tag": (value | {"t": BALLOT}, between, BALLOT, ""),
        "below-the-floor": (value | {"t": first}, second, first, ""),
        "deleted": (value | {"k": "d"}, BALLOT, ABOVE, ""),
        "large": (value | {"v": "x" * 300_000}, BALLOT, first, ""),
        "deferred": (value, BALLOT, ABOVE, BALLOT),
    }
    for key, (fields, *_) in cases.items():
        asker.node.hset(f"cp:if-{key}", mapping=fields)
    outcomes = asker.ask(scripts.CP_PREPARE_IF, [(asker.ours, f"if-{key}", case[1:3]) for key, case in cases.items()])
    for (key, (fields, *_, promise)), outcome in zip(cases.items(), outcomes, strict=True):
        assert [field.decode() for field in outcome.value[1:6]] == [*map(fields.get, "tkv"), promise, FLOOR], key
        assert (asker.node.hget(f"cp:if-{key}", "p") or b"").decode() == promise, key
