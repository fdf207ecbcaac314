"""A write while the membership epoch is being raised, one node after the other."""

from __future__ import annotations

import time
from collections.abc import Callable
from dataclasses import replace
from functools import partial
from types import SimpleNamespace
from typing import Any, cast

import pytest

from holdfast.cp import service
from holdfast.cp.contract import NotDone, Query, Receiver, Reply, Request
from holdfast.cp.registers import EMPTY
from holdfast.errors import OutcomeUnknown
from holdfast.nodes.guard import MEMBER, Guard
from holdfast.nodes.guard_book import GuardBook

NAMES = ("a", "b", "c")


class Nodes:
    """Node a is down. The epoch rises on c during the store, and on b only after ``polls`` guard refreshes."""

    names, nearly_full = NAMES, ()

    def __init__(self, polls: int) -> None:
        self.guards, self.left = GuardBook("east", NAMES), polls
        self.held = {name: Guard(MEMBER, "east", name, 1, 1, "") for name in ("b", "c")}
        for name in NAMES:  # includes node a, whose guard was cached before it went down
            self.guards.learn(name, Guard(MEMBER, "east", name, 1, 1, ""))

    def answering(self, name: str) -> bool:
        return name in self.held

    def short_of_memory(self) -> list[str]:
        return []

    def raise_epoch(self, name: str) -> None:
        self.held[name] = replace(self.held[name], membership_epoch=2)

    def refresh(self, _seconds: float) -> None:
        self.left -= 1
        if self.left == 0:
            self.raise_epoch("b")
        for name, guard in self.held.items():
            self.guards.learn(name, guard)


class Registers:
    def __init__(self, nodes: Nodes, voters: dict[str, Guard], _reading: bool = False) -> None:
        self.nodes, self.voters = nodes, voters

    def send(self, to: tuple[str, ...], request: Request, receiver: Receiver, phase: int) -> None:
        for node in to:
            self.execute(node, request, partial(receiver.receive, node, phase))

    def execute(self, node: str, request: Request, done: Callable[[Reply | NotDone], None]) -> None:
        if node == "c" and not isinstance(request, Query):
            self.nodes.raise_epoch("c")
        held = self.nodes.held.get(node)
        if held is None:
            done(NotDone("connect", certain=True))
        elif held == self.voters.get(node):
            done(Reply(EMPTY if isinstance(request, Query) else request.register))
        else:
            self.nodes.guards.learn(node, held)
            done(NotDone("another guard", certain=True))


def write(polls: int, monkeypatch: pytest.MonkeyPatch) -> Any:
    monkeypatch.setattr(service, "RedisRegisters", Registers)
    return service.CpService(cast(Any, Nodes(polls)), timeout_sec=0.5).write("key", "value")


def test_a_write_waits_until_a_quorum_has_the_new_epoch(monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setattr(
        service, "time", SimpleNamespace(monotonic=lambda: 0.0, sleep=lambda _: None, time_ns=time.time_ns)
    )
    assert write(20, monkeypatch).acks == ("b", "c")


def test_a_write_times_out_if_the_epoch_raise_never_finishes(monkeypatch: pytest.MonkeyPatch) -> None:
    started = time.monotonic()
    with pytest.raises(OutcomeUnknown):
        write(-1, monkeypatch)
    assert time.monotonic() - started < 5
