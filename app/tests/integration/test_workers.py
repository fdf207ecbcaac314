"""The HTTP server: multiple workers and their metrics, and keep-alive, pipelined, slow and idle connections."""

from __future__ import annotations

import json
import os
import re
import resource
import signal
import socket
import subprocess
import sys
import time
from concurrent.futures import ThreadPoolExecutor
from contextlib import ExitStack
from pathlib import Path

import pytest

from tests.support.service.cluster import TOKENS, App, Cluster
from tests.support.waiting import wait_for

AUTHORIZED = f"Host: x\r\nAuthorization: Bearer {TOKENS['boss']}\r\n".encode()
READ = b"GET /read/k HTTP/1.1\r\n" + AUTHORIZED + b"\r\n"


def workers(app: App) -> list[int]:
    children = Path(f"/proc/{app.process.pid}/task/{app.process.pid}/children").read_text()
    return [int(pid) for pid in children.split()]


def shared_directories(app: App) -> list[Path]:
    return list(Path("/dev/shm").glob(f"holdfast-{app.process.pid}-*"))


def exchange(app: App, sent: bytes, answers: int = 1) -> tuple[bytes, socket.socket]:
    """Send on a new connection and read ``answers`` responses. Returns them and the open connection."""
    connection = socket.create_connection(("127.0.0.1", app.port), timeout=30)
    connection.sendall(sent)
    got = b""
    while got.count(b"HTTP/1.1 ") < answers or not got.endswith(b"\n"):
        part = connection.recv(65536)
        if not part:
            break
        got += part
    return got, connection


def test_metrics_are_summed_over_all_workers_and_survive_a_workers_death(cluster: Cluster) -> None:
    app = cluster.run("serve", "ap", WORKERS="2")
    wait_for("two workers", lambda: len(workers(app)) == 2)
    wait_for("ready", app.ready)
    written = 'app_requests_total{mode="ap",operation="write",status="success"}'
    with ThreadPoolExecutor(8) as pool:
        assert {r.status for r in pool.map(lambda i: app.write(f"k{i}", "v"), range(60))} == {200}
    assert [app.metric(written) for _ in range(6)] == [60.0] * 6, "every worker reports the same total"
    for name in ('data_staleness_ms{node="db_g2"}', 'circuit_breaker_state{node="db_g1"}', "ap_parked_entries"):
        app.metric(name)
    text = app.request("GET", "/metrics", token=None).body.decode()
    series = [line.rpartition(" ")[0] for line in text.splitlines() if not line.startswith("#")]
    assert len(series) == len(set(series)), "/metrics contains a duplicate series"
    assert "pid=" not in text
    victim = workers(app)[0]
    os.kill(victim, signal.SIGKILL)
    wait_for("a new worker", lambda: len(workers(app)) == 2 and victim not in workers(app))
    wait_for("ready again", app.ready)
    wait_for(
        "the dead one's gauges are gone", lambda: not list(shared_directories(app)[0].rglob(f"*live*_{victim}.db"))
    )
    assert app.metric(written) == 60.0
    assert app.write("after", "v").status == 200
    assert app.metric(written) == 61.0


def test_an_open_breaker_shows_whichever_worker_is_asked(cluster: Cluster) -> None:
    app = cluster.run("serve", "cp", WORKERS="2", CIRCUIT_BREAKER_PROBE_SEC="60")
    wait_for("ready", app.ready)
    cluster.nodes["db_g3"].kill()
    state = 'circuit_breaker_state{node="db_g3"}'

    def open_everywhere() -> bool:
        app.write("k", "v")
        return [app.metric(state) for _ in range(4)] == [2.0] * 4

    wait_for("open in all answers", open_everywhere)


def test_the_shared_directory_is_private_and_removed_at_exit(shared: Cluster) -> None:
    app = shared.run("serve", "cp", WORKERS="2")
    assert len(shared_directories(app)) == 1
    made = shared_directories(app)[0]
    assert made.stat().st_mode & 0o077 == 0, "only the owner may access the directory"
    app.process.terminate()
    assert app.process.wait(timeout=60) == 0
    assert shared_directories(app) == []


@pytest.fixture(scope="module")
def app(shared: Cluster) -> App:
    made = shared.run("serve", "cp")
    assert made.write("k", "v").status == 200
    return made


def test_a_connection_stays_open_across_fast_path_and_flask_requests(app: App) -> None:
    health = b"GET /health HTTP/1.1\r\nHost: x\r\n\r\n"
    post = b"POST /write/p HTTP/1.1\r\n" + AUTHORIZED + b"Content-Length: 3\r\n\r\nabc"
    chunked = b"POST /write/p HTTP/1.1\r\n" + AUTHORIZED + b"Transfer-Encoding: chunked\r\n\r\n3\r\nxyz\r\n0\r\n\r\n"
    got, connection = exchange(app, READ + health + post + chunked + READ, answers=5)
    with connection:
        assert re.findall(rb"HTTP/1\.1 (\d+)", got) == [b"200"] * 5, got
        assert got.count(b"Connection: keep-alive") == 5
    assert app.read("p").json["value"] == "xyz"


def test_a_refused_body_is_not_taken_for_the_next_request(app: App) -> None:
    inner = b"GET /read/smuggled HTTP/1.1\r\n" + AUTHORIZED + b"\r\n"
    post = b"POST /write/p HTTP/1.1\r\nHost: x\r\nContent-Length: %d\r\n\r\n" % len(inner)
    got, connection = exchange(app, post + inner + READ, answers=2)
    with connection:
        assert re.findall(rb"HTTP/1\.1 (\d+)", got) == [b"401", b"200"]
        assert json.loads(got.rpartition(b"\r\n\r\n")[2])["key"] == "k"


def test_a_worker_out_of_descriptors_accepts_again_once_clients_leave(app: App) -> None:
    [worker] = workers(app)
    descriptors = Path(f"/proc/{worker}/fd")
    before = len(list(descriptors.iterdir()))
    limits = resource.prlimit(worker, resource.RLIMIT_NOFILE)
    resource.prlimit(worker, resource.RLIMIT_NOFILE, (before + 5, limits[1]))
    try:
        with ExitStack() as clients:
            for _ in range(20):
                clients.enter_context(socket.create_connection(("127.0.0.1", app.port)))
            wait_for("accept fails", lambda: any(entry["event"] == "ACCEPT_FAILED" for entry in app.entries()))
        for _ in range(20):  # enough requests to hit the limit again if each leaked a descriptor
            assert app.read("k").status == 200
    finally:
        resource.prlimit(worker, resource.RLIMIT_NOFILE, limits)


def test_connection_close_is_honoured(app: App) -> None:
    got, connection = exchange(app, READ.replace(b"Host: x", b"Host: x\r\nConnection: close"))
    with connection:
        assert b"Connection: close" in got
        assert connection.recv(1) == b""


def test_a_fragmented_body_is_stored_only_when_complete(app: App) -> None:
    with socket.create_connection(("127.0.0.1", app.port), timeout=30) as connection:
        for part in (b"POST /write/pieces HTTP/1.1\r\n", AUTHORIZED, b"Content-Length: 4\r\n\r\n", b"ab", b"cd"):
            connection.sendall(part)
            time.sleep(0.05)
        assert connection.recv(65536).startswith(b"HTTP/1.1 200 ")
        connection.sendall(b"POST /write/pieces HTTP/1.1\r\n" + AUTHORIZED + b"Content-Length: 4\r\n\r\n12")
        time.sleep(0.05)
    assert app.read("pieces").json["value"] == "abcd", "an incomplete body must not be stored"


def test_idle_connections_do_not_delay_shutdown(shared: Cluster) -> None:
    app = shared.run("serve", "cp", NETWORK_TIMEOUT_SEC="20")  # this raises the graceful timeout to at least 25 s
    _got, idle = exchange(app, READ.replace(b"/read/k", b"/read/none"))
    with idle:
        app.process.terminate()
        started = time.monotonic()
        assert app.process.wait(timeout=60) == 0
        assert time.monotonic() - started < 15
        assert idle.recv(1) == b""


def test_no_audit_line_is_lost_on_sigterm(shared: Cluster) -> None:
    app = shared.run("serve", "cp", WORKERS="2", DRAIN_SEC="1")
    wait_for("ready", app.ready)
    wait_for("both workers", lambda: sum(e["event"] == "DB_CONNECTED" for e in app.entries()) >= 6)
    answered = 0

    def write(i: int) -> bool:
        try:
            return app.write(f"audited-{i}", "v").status == 200
        except OSError:
            return False

    with ThreadPoolExecutor(8) as pool:
        results = pool.map(write, range(300))
        time.sleep(0.1)
        app.process.terminate()
        answered = sum(results)
    assert app.process.wait(timeout=60) == 0
    lines = [e for e in app.entries() if e.get("event") == "CP_COMMIT"]
    assert answered > 10
    assert len({e["key"] for e in lines}) >= answered


_SHORT_TIMES = str(Path(__file__).parent / "scripts/short_timeouts.py")


def test_slow_and_idle_clients_are_cut_off(shared: Cluster) -> None:
    env = shared.env("cp")
    process = subprocess.Popen([sys.executable, _SHORT_TIMES], env=env, stdout=subprocess.DEVNULL)
    try:
        port = int(env["LISTEN"].rpartition(":")[2])

        def seconds_until_closed(sent: bytes) -> float:
            started = time.monotonic()
            with socket.create_connection(("127.0.0.1", port), timeout=60) as connection:
                connection.sendall(sent)
                while connection.recv(65536):
                    pass
                return time.monotonic() - started

        def up() -> bool:
            try:
                seconds_until_closed(b"GET /health/live HTTP/1.1\r\nHost: x\r\nConnection: close\r\n\r\n")
            except OSError:
                return False
            return True

        wait_for("it is up", up)
        unfinished = b"POST /write/k HTTP/1.1\r\n" + AUTHORIZED + b"Content-Length: 9\r\n\r\nabc"
        for slow in (b"", b"GET /read/k HT", unfinished):
            assert 0.9 < seconds_until_closed(slow) < 15, slow
        assert 1.9 < seconds_until_closed(READ) < 15, "an idle connection must stay open for KEEPALIVE_SEC"
    finally:
        process.terminate()
        process.wait(timeout=60)


_SLOW_START = str(Path(__file__).parent / "scripts/slow_start.py")


@pytest.mark.parametrize("where", ["patch", "load", "fails"])
def test_sigterm_during_worker_startup_exits_cleanly(shared: Cluster, where: str) -> None:
    env = shared.env("cp", WORKERS="2", NETWORK_TIMEOUT_SEC="20")
    command = [sys.executable, _SLOW_START, where]
    process = subprocess.Popen(command, env=env, stdout=subprocess.PIPE, stderr=subprocess.STDOUT, text=True)
    assert process.stdout is not None
    for _ in range(2):
        while process.stdout.readline() != "SLOW\n":
            assert process.poll() is None
    directories = list(Path("/dev/shm").glob(f"holdfast-{process.pid}-*"))
    assert directories
    process.terminate()
    output, _ = process.communicate(timeout=20)  # shorter than the graceful timeout
    assert process.returncode == 0, output
    assert output.count("Worker exiting") == 2, output
    assert not any(d.exists() for d in directories)


def test_workers_that_cannot_start_end_the_server_with_an_error(shared: Cluster) -> None:
    env = shared.env("cp", WORKERS="2")
    command = [sys.executable, _SLOW_START, "fails"]
    done = subprocess.run(command, env=env, stdout=subprocess.PIPE, stderr=subprocess.STDOUT, text=True, timeout=60)
    assert done.returncode == 3, done.stdout
