"""Requests may be grouped into one call only if they expect the same guard.

Otherwise a write could reach its quorum by counting the acknowledgement of a node that has since lost its disk.
"""

from __future__ import annotations

from dataclasses import replace

import pytest

from holdfast.cp.contract import GuardedRequest, GuardMismatch, NotDone, Query, Reply, Request
from holdfast.cp.registers import Read, Verdict, Write
from holdfast.nodes.guard import MEMBER, Guard
from holdfast.repair.plan import StepReply
from holdfast.versions import VALUE

from app.tests.simulation.events import Events
from app.tests.simulation.nodes import Group, SimNode

NAMES = ("a", "b", "c")


def guard(node: str, membership: int) -> Guard:
    return Guard(MEMBER, "lab", node, 1, membership, f"{node} at {membership}")


class World:
    """A write is stored only on node ``a``, which is wiped and repaired while the other stores are in flight."""

    def __init__(self) -> None:
        self.events = Events(1)
        self.nodes = {n: SimNode(n, guard(n, 1), self.events, frozenset()) for n in NAMES}
        self.write = Write(NAMES, 1, "0" * 28, VALUE, "new")
        sent = self.write.start()
        for name in ("a", "b"):
            store = self.write.on_reply(name, sent.phase, self.ask(name, 1, sent.request))
        assert store is not None
        self.store = store
        assert self.write.on_reply("a", store.phase, self.ask("a", 1, store.request)) is None
        self.nodes["a"].erase(None)
        for name, node in self.nodes.items():
            node.guard = guard(name, 2)

    def ask(self, name: str, membership: int, request: Request) -> Reply | NotDone:
        return self.call(name, GuardedRequest(guard(name, membership), "x", request))

    def call(self, name: str, step: GuardedRequest | Group) -> Reply | NotDone:
        """Send a request or group to a node, wait for the fsync, and return the reply to the last request."""
        replies: list[StepReply | tuple[StepReply, ...]] = []
        self.nodes[name].receive(step, "i0", replies.append)
        self.events.run(self.events.now + 10)
        [one] = replies
        last = one[-1] if isinstance(one, tuple) else one
        return NotDone("guard", True) if isinstance(last, GuardMismatch) else last

    def late(self, mixed: bool) -> None:
        """Deliver the delayed store to ``b``. If ``mixed``, group it with a query under the new guard."""
        request = GuardedRequest(guard("b", 1), "x", self.store.request)
        if mixed:
            now = guard("b", 2)
            reply = self.call(
                "b", Group(now, (GuardedRequest(now, "y", Query(want_value=True)), replace(request, guard=now)))
            )
        else:
            reply = self.call("b", request)
        self.write.on_reply("b", self.store.phase, reply)
        self.write.on_deadline()

    def read(self) -> str | None:
        """Read the key from nodes ``a`` and ``c``, which form a majority."""
        read = Read(NAMES)
        sent = read.start()
        for name in ("a", "c"):
            read.on_reply(name, sent.phase, self.ask(name, 2, sent.request))
        assert read.decision is not None
        return read.decision.register.value


@pytest.mark.parametrize(("mixed", "verdict"), [(False, Verdict.UNKNOWN), (True, Verdict.SUCCESS)])
def test_a_store_under_an_old_guard_is_refused_unless_wrongly_grouped_under_the_new_one(
    mixed: bool, verdict: Verdict
) -> None:
    world = World()
    world.late(mixed)
    assert world.write.decision is not None
    assert world.write.decision.verdict is verdict
    assert world.read() is None, "the read must miss the write, which shows that acknowledging it is unsafe"
