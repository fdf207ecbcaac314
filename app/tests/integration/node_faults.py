"""Breaks a node under load, and checks that it rejoins."""

from __future__ import annotations

import resource
import signal
import threading
import time
from collections import Counter
from typing import Any

from tests.support.service.cluster import App, Cluster, Node
from tests.support.waiting import wait_for

#: The network timeout, and a latency bound below it which shows that a request did not wait for the faulty node.
TIMEOUT_SEC, FAST_SEC = 4, 2.0


class Load:
    """A client that writes unique keys sequentially and records the outcomes."""

    def __init__(self, app: App, size: int = 0) -> None:
        self._app, self._size = app, size
        self.codes: Counter[str] = Counter()
        self.acknowledged: list[str] = []
        self.refused: list[str] = []
        self.slowest = 0.0
        self._over = threading.Event()
        self._thread = threading.Thread(target=self._run, daemon=True)
        self._thread.start()

    def _run(self) -> None:
        number = 0
        while not self._over.is_set():
            number += 1
            key = f"load{number}"
            reply = self._app.write(key, key.ljust(self._size, "."))
            self.codes["ok" if reply.status == 200 else str(reply.code)] += 1
            self.slowest = max(self.slowest, reply.seconds)
            if reply.status == 200:
                self.acknowledged.append(key)
            elif reply.code == "no_quorum":
                self.refused.append(key)
            time.sleep(0.005)

    def stop(self) -> None:
        self._over.set()
        self._thread.join(60)
        assert not self._thread.is_alive()

    def check(self) -> None:
        """Assert that every acknowledged write is present and no refused one is."""
        for key in self.acknowledged:
            assert self._app.read(key).json["value"].rstrip(".") == key
        for key in self.refused:
            assert self._app.read(key).status == 404


def breaker(app: App, node: str) -> dict[str, str]:
    return dict(app.request("GET", "/circuit-breaker", token=None).json["nodes"][node])


def assert_rejoins(cluster: Cluster, app: App, node: str) -> None:
    """Assert that the node's breaker closes, and that the node acknowledges a write while another is paused."""
    wait_for(f"{node} is back", lambda: breaker(app, node)["state"] == "CLOSED")
    other = next(n for n in cluster.nodes if n != node)
    cluster.nodes[other].signal(signal.SIGSTOP)
    try:
        acks = wait_for("a write without the other node", lambda: app.write("back", "v").json.get("acks"))
        assert node in acks
    finally:
        cluster.nodes[other].signal(signal.SIGCONT)


def log_size(node: Node) -> int:
    return max(p.stat().st_size for p in (node.directory / "data" / "appendonlydir").glob("*.aof"))


def fill_disk(node: Node, left: int) -> None:
    """Simulate a full disk: let the node's files grow by only ``left`` more bytes. Redis then exits."""
    assert node.process is not None
    limit = log_size(node) + left
    resource.prlimit(node.process.pid, resource.RLIMIT_FSIZE, (limit, limit))


def ended(node: Node) -> bool:
    return node.process is not None and node.process.poll() is not None


def up(node: Any) -> bool:
    return node.process is not None and node.process.poll() is None
