"""Clients that stall, idle or all send large values at once: the worker stays within its memory and serves others."""

from __future__ import annotations

import re
import resource
import signal
import socket
from collections import Counter
from collections.abc import Callable, Iterator
from concurrent.futures import ThreadPoolExecutor
from contextlib import ExitStack
from pathlib import Path

import pytest

from holdfast.server.worker import CONNECTIONS, REQUEST_SEC

from tests.support.service.cluster import TOKENS, USUAL, App, Cluster
from tests.support.waiting import wait_for

MIB = 1024 * 1024
#: The default container memory limit of role `app`, and the worker's share of it. The master process and the kernel's
#: buffers need the rest.
LIMIT, WORKER_MAY_USE = 256 * MIB, 200 * MIB
#: A value that takes 1 MiB in UTF-8, and 3 MiB when escaped in JSON.
CYRILLIC = "я" * (MIB // 2)
HEADERS = f"Host: x\r\nAuthorization: Bearer {TOKENS['boss']}\r\n"
Connect = Callable[[App, str], socket.socket]


def serve(cluster: Cluster, mode: str, **more: str) -> App:
    return cluster.run("serve", mode, launch=USUAL, MEMORY_LIMIT_BYTES=str(LIMIT), **more)


def peak_bytes(app: App) -> int:
    pid = app.process.pid
    [worker] = Path(f"/proc/{pid}/task/{pid}/children").read_text().split()
    return int(re.search(r"VmHWM:\s+(\d+) kB", Path(f"/proc/{worker}/status").read_text())[1]) * 1024


def in_use(app: App) -> float:
    return sum(app.metric(f'app_body_budget_used_ratio{{budget="{name}"}}') for name in ("transfers", "work"))


@pytest.fixture
def connect() -> Iterator[Connect]:
    """Yield a function that opens a connection, sends the given text, and leaves the response unread."""
    with ExitStack() as sockets:

        def connected(app: App, sent: str) -> socket.socket:
            client = sockets.enter_context(socket.socket())
            client.setsockopt(socket.SOL_SOCKET, socket.SO_RCVBUF, 4096)
            client.settimeout(60)
            client.connect(("127.0.0.1", app.port))
            client.sendall(sent.encode())
            return client

        yield connected


@pytest.mark.parametrize(("mode", "version"), [("cp", "1.1"), ("ap", "1.0")], ids=["fast path", "flask"])
def test_stalled_readers_do_not_exhaust_memory(shared: Cluster, connect: Connect, mode: str, version: str) -> None:
    # On a busy machine, the nodes need more than the default second to send 120 MiB.
    app = serve(shared, mode, NETWORK_TIMEOUT_SEC="3")
    if mode == "ap":  # store the value on every node: a slow read falls back to another, and no replicator runs
        for node in ("db_g2", "db_g3"):
            other = shared.run("serve", mode, node, NETWORK_TIMEOUT_SEC="20")
            assert other.write("large", CYRILLIC).status == 200
            other.stop()
    wait_for("stored", lambda: app.write("large", CYRILLIC).status == 200)
    readers = [connect(app, f"GET /read/large HTTP/{version}\r\n{HEADERS}\r\n") for _ in range(120)]
    statuses = Counter(reader.recv(12)[9:] for reader in readers)
    assert peak_bytes(app) < WORKER_MAY_USE
    assert set(statuses) == {b"200", b"503"}
    assert app.write("small", "v").status == app.read("small").status == 200
    got = wait_for("stalled clients are evicted", lambda: app.read("large").json.get("value"), REQUEST_SEC / 2)
    assert got == CYRILLIC
    for reader in readers:
        reader.close()
    wait_for("nothing is held any more", lambda: in_use(app) == 0)


@pytest.mark.parametrize("framing", [f"Content-Length: {MIB}\r\n\r\n", "Transfer-Encoding: chunked\r\n\r\n100000\r\n"])
def test_stalled_uploads_are_evicted_to_make_room_for_other_clients(
    shared: Cluster, connect: Connect, framing: str
) -> None:
    app = serve(shared, "cp", NETWORK_TIMEOUT_SEC="0.5")
    uploads = [connect(app, f"POST /write/stalled HTTP/1.1\r\n{HEADERS}{framing}{'x' * 20_000}") for _ in range(60)]
    refusal = uploads[-1].recv(4096)
    assert refusal.startswith(b"HTTP/1.1 503 ")
    assert app.write("other", "x" * 100_000).status == 200
    wait_for("stalled clients are evicted", lambda: app.write("other", CYRILLIC).status == 200, REQUEST_SEC / 2)
    assert app.read("stalled").status == 404


@pytest.mark.long
@pytest.mark.parametrize("mode", ["cp", "ap"])
def test_excess_large_writes_are_rejected_within_the_memory_limit(cluster: Cluster, mode: str) -> None:
    app = serve(cluster, mode)
    with ThreadPoolExecutor(300) as pool:
        replies = list(pool.map(lambda _: try_write(app), range(300)))
    assert peak_bytes(app) < WORKER_MAY_USE
    assert (200, None, None) in replies
    assert (503, "unavailable", "overloaded") in replies
    wait_for("nothing is held any more", lambda: in_use(app) == 0)


def try_write(app: App) -> tuple[int, str | None, str | None] | None:
    try:
        reply = app.write("large", CYRILLIC)
    except ConnectionError:  # the server refused the request and closed the connection during the upload
        return None
    return reply.status, reply.code, reply.json.get("reason")


def test_large_requests_queue_and_a_hung_node_does_not_keep_their_replies_in_memory(cluster: Cluster) -> None:
    app = serve(cluster, "cp", NETWORK_TIMEOUT_SEC="20")
    value = "x" * MIB
    with ThreadPoolExecutor(30) as pool:
        assert set(pool.map(lambda _: app.write("large", value).status, range(30))) == {200}
        cluster.nodes["db_g3"].signal(signal.SIGSTOP)
        assert set(pool.map(lambda _: app.read("large").status, range(120))) == {200}
    assert peak_bytes(app) < WORKER_MAY_USE


@pytest.mark.parametrize("sent", ["", f"POST /write/k HTTP/1.1\r\n{HEADERS}Content-Length: 9\r\n\r\nabc"], ids=len)
def test_idle_connections_do_not_keep_health_checks_out(shared: Cluster, connect: Connect, sent: str) -> None:
    _soft, hard = resource.getrlimit(resource.RLIMIT_NOFILE)
    resource.setrlimit(resource.RLIMIT_NOFILE, (hard, hard))
    app = serve(shared, "cp")
    for _ in range(2 * CONNECTIONS):
        connect(app, sent)
    reply = app.request("GET", "/health/live", token=None)
    assert reply.status == 200
    assert reply.seconds < REQUEST_SEC / 6
