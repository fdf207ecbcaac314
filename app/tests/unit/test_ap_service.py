"""When an AP write is retried on another node, and which node's reply a session read returns."""

from __future__ import annotations

from types import SimpleNamespace
from typing import Any

import pytest

from holdfast.ap.service import ApService
from holdfast.ap.sessions import Session
from holdfast.errors import OutcomeUnknown
from holdfast.nodes import scripts
from holdfast.nodes.command import Answer, Failed
from holdfast.nodes.guard import MEMBER, Guard
from holdfast.nodes.pool import Result

NAMES = ("a", "b", "c")
VERSION = "00000001.000000000001" + "0000" + ".b"
LOST, NOT_SENT = Failed("timeout", False), Failed("connect", True)


class Guards:
    def usable(self, node: str) -> Guard:
        return Guard(MEMBER, "r", node, 1, 1, f"inc-{node}")

    known = usable

    def members(self) -> tuple[str, ...]:
        return NAMES

    def withheld(self) -> None:
        return None


class Nodes:
    """Fake nodes that return ``results``, or by default accept the write. ``asked`` records the call order."""

    names = NAMES

    def __init__(self, **results: Result) -> None:
        self.guards, self.results, self.asked = Guards(), results, list[str]()

    def guard_state(self, _node: str) -> str:
        return MEMBER

    def send(self, node: str, _script: Any, _keys: Any, _args: Any, _deadline: float, done: Any) -> None:
        self.asked.append(node)
        done(self.results.get(node, Answer([VERSION.encode(), b"1", b"inc", b"0"])))


def write(nodes: Nodes, *known: str) -> None:
    """Write a key through ApService. Only the nodes in ``known`` have a clock reading, so only they get a deadline."""
    service = ApService(nodes, "a", 1.0, 1000, 500, latest=lambda n, _until: 5 if n in known else None)  # type: ignore[arg-type]
    service.write("k", b"v", Session())


def test_a_write_with_a_deadline_is_retried_on_another_node_after_a_lost_reply() -> None:
    nodes = Nodes(a=LOST)
    write(nodes, *NAMES)
    assert nodes.asked == ["a", "b"]


def test_a_write_without_a_deadline_is_not_retried_after_a_lost_reply() -> None:
    """The first node could execute the write minutes later, overwriting writes that others acknowledged meanwhile."""
    nodes = Nodes(a=LOST)
    with pytest.raises(OutcomeUnknown):
        write(nodes, "b", "c")
    assert nodes.asked == ["a"]
    nodes = Nodes(a=LOST, b=LOST)
    with pytest.raises(OutcomeUnknown):
        write(nodes, "a", "c")
    assert nodes.asked == ["a", "b"]


def test_an_unsent_write_is_always_retried_on_another_node() -> None:
    nodes = Nodes(a=NOT_SENT)
    write(nodes)
    assert nodes.asked == ["a", "b"]
    nodes = Nodes(a=LOST, b=NOT_SENT)
    write(nodes, "a")
    assert nodes.asked == ["a", "b", "c"], "the write never reached b, so it must be retried on c"


def read_reply(node: str, own: int, written_ms: int = 1, kind: bytes = b"v", **others: int) -> Answer:
    """A read reply whose value is the node's name. ``own`` and ``others`` are the sequence numbers it has applied."""
    peers = [p for o, n in others.items() for p in (o.encode(), f"inc-{o} {n} 5".encode())]
    version = f"00000001.{written_ms:012x}0000.b"
    return Answer([version.encode(), kind, node.encode(), b"5", str(own).encode(), peers, b"0", b"", []])


def read(session: Session, **results: Result) -> tuple[str | None, bool | None]:
    got = ApService(Nodes(**results), "a", 1.0, 1000, 500).read("k", session, True)  # type: ignore[arg-type]
    return got.value and got.value.decode(), got.read_your_writes


@pytest.mark.parametrize("newest", NAMES)
def test_a_session_read_returns_the_newest_version_if_no_node_has_all_of_its_writes(newest: str) -> None:
    written = Session({n: (f"inc-{n}", 1) for n in NAMES})
    behind = {"a": read_reply("a", 1), "b": read_reply("b", 1, c=1), "c": read_reply("c", 1, a=1)}
    assert read(written, **(behind | {newest: read_reply(newest, 1, written_ms=2)})) == (newest, False)
    assert read(written, **(behind | {newest: read_reply(newest, 1, written_ms=2, kind=b"d")})) == (None, False)


def test_a_session_read_passes_over_origins_that_are_behind_or_down() -> None:
    written = Session({n: (f"inc-{n}", 1) for n in NAMES})
    for b in (read_reply("b", 1, c=1), LOST):
        assert read(written, a=read_reply("a", 1), b=b, c=read_reply("c", 1, a=1, b=1)) == ("c", True)


def test_a_session_that_wrote_to_a_lost_incarnation_still_reads_its_newer_writes() -> None:
    ended = Session({"a": ("before", 9), "b": ("inc-b", 1)}, frozenset({"b"}))
    origin = read_reply("b", 1, written_ms=2)
    assert read(ended, a=read_reply("a", 1), b=origin) == ("b", False)
    assert read(ended, a=read_reply("a", 1, written_ms=2, b=1), b=origin) == ("a", False)


def test_a_read_returns_to_its_first_node_if_that_resumes_and_the_second_stalls() -> None:
    class Alternating(Nodes):
        def send(self, node: str, script: Any, _keys: Any, _args: Any, _deadline: float, done: Any) -> Any:
            if script is scripts.AP_READ:
                self.asked.append(node)
            if node == ("a" if "b" in self.asked else "b"):
                done(read_reply(node, 1))
            return SimpleNamespace()

    nodes = Alternating()
    assert ApService(nodes, "a", 3.0, 1000, 500).read("k", None, True).source == "a"  # type: ignore[arg-type]
    assert nodes.asked == ["a", "b", "a"]
