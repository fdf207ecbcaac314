"""How a node's replies and failures affect its circuit breaker."""

from __future__ import annotations

import queue
import time
from pathlib import Path
from typing import Any

import pytest

from holdfast import settings, ticks
from holdfast.nodes import scripts
from holdfast.nodes.breaker import State
from holdfast.nodes.command import Answer, Command, Failed
from holdfast.nodes.guard import Guard
from holdfast.nodes.pool import Nodes


class Link:
    """Answers every command at once with ``outcome``."""

    def __init__(self, outcome: Answer | Failed) -> None:
        self.outcome = outcome

    def submit(self, command: Command) -> None:
        command.end(self.outcome)

    def start(self) -> None:
        pass

    stop = start


@pytest.fixture
def nodes(tmp_path: Path) -> Nodes:
    for name, content in (("secret_key", "0123456789abcdef" * 2), ("redis_password", "a-long-enough-password")):
        (tmp_path / name).write_text(content)
    (tmp_path / "api_tokens").write_text('[{"name": "t", "role": "read", "sha256": "%s"}]' % ("a" * 64))
    env = {"APP_MODE": "cp", "REGION": "r", "ZONE": "z", "NODES": "a=h1:1,b=h2:1,c=h3:1", "REDIS_TLS": "off"}
    return Nodes(settings.load(env | {"SECRETS_DIR": str(tmp_path)}))


def ask(nodes: Nodes, node: str, outcome: Answer | Failed, times: int) -> list[Any]:
    nodes._links[node] = Link(outcome)  # type: ignore[assignment]
    got: list[Any] = []
    for _ in range(times):
        nodes.send(node, scripts.CP_STORE, [], [], time.monotonic() + 1, got.append)
    return got


def test_out_of_memory_errors_do_not_open_the_breaker(nodes: Nodes) -> None:
    """A full node still serves reads, which an open breaker would block."""
    assert ask(nodes, "a", Failed("oom", True), 50) == [Failed("oom", True)] * 50
    status = nodes.breakers["a"].status(time.monotonic())
    assert (status.state, status.calls, status.failures) == (State.CLOSED, 50, 0)
    assert status.last_failure == "oom", "operators see why writes fail"


@pytest.mark.parametrize("reason", ["timeout", "reset", "misconf", "loading", "auth", "protocol"])
def test_failures_other_than_oom_open_the_breaker(nodes: Nodes, reason: str) -> None:
    got = ask(nodes, "a", Failed(reason, True), 50)
    assert nodes.breakers["a"].state is State.OPEN
    assert got[-1] == Failed("breaker_open", True)
    assert nodes.breakers["b"].state is State.CLOSED


def test_a_full_node_that_also_hangs_opens_the_breaker(nodes: Nodes) -> None:
    for _ in range(5):
        ask(nodes, "a", Failed("oom", True), 1)
        ask(nodes, "a", Failed("timeout", False), 1)
    assert nodes.breakers["a"].state is State.OPEN


def test_jobs_run_at_the_start_and_when_a_guard_changes_without_waiting_for_a_tick(
    nodes: Nodes, monkeypatch: pytest.MonkeyPatch
) -> None:
    monkeypatch.setattr(ticks, "after", lambda moment, _period=0: moment + 600)
    for name in nodes.names:
        nodes._links[name] = Link(Failed("readonly", True))  # type: ignore[assignment]
    runs: queue.SimpleQueue[str] = queue.SimpleQueue()
    nodes.every_second(lambda: runs.put(nodes.guard_state("a")))
    nodes.start()
    try:
        assert runs.get(timeout=60) == "replica"
        nodes.learn("a", Guard("member", "r", "a", 1, 1, "life"))
        assert runs.get(timeout=60) == "member"
    finally:
        nodes.stop()
