"""The benchmark of the deployed path reports every operation, and fails rather than report an invalid figure."""

from __future__ import annotations

import re
import shutil
import socket
import ssl
import subprocess
import sys
import threading
import time
from collections.abc import Iterator
from contextlib import closing, nullcontext, suppress
from pathlib import Path
from unittest import mock

import contention
import load
import pytest
from ratios import median_interval, paired_ratio

from tests.support import ROOT
from tests.support.service import pki

OK = b"HTTP/1.1 200 OK\r\nContent-Length: 5\r\n\r\nvalue"
RESPONSES = {
    b"/ok": [OK],
    b"/stall": [OK],
    b"/chunked": [b"HTTP/1.1 200 OK\r\nTransfer-Encoding: chunked\r\n\r\n", b"5\r\nvalue\r\n", b"0\r\nA: b\r\n\r\n"],
    b"/refused": [OK.replace(b"200 OK", b"503 Service Unavailable")],
    b"/wrong": [OK.replace(b"value", b"other")],
}
STALL_SEC = 0.1


@pytest.fixture(scope="module")
def tls(tmp_path_factory: pytest.TempPathFactory) -> tuple[Path, ssl.SSLContext]:
    directory = tmp_path_factory.mktemp("tls")
    context = ssl.SSLContext(ssl.PROTOCOL_TLS_SERVER)
    context.load_cert_chain(*pki.certificate(directory, pki.authority(directory, "ca"), "server", "DNS:localhost"))
    return directory / "ca.crt", context


@pytest.fixture
def send(tls: tuple[Path, ssl.SSLContext], monkeypatch: pytest.MonkeyPatch) -> Iterator:
    """Yield a function that requests the given paths from a fake server, over a single connection.

    The server closes the connection on an unknown path.
    """
    monkeypatch.setattr(load, "CONNECTIONS", 1)
    ca, context = tls

    def serve() -> None:
        with context.wrap_socket(listener.accept()[0], server_side=True) as connection, suppress(OSError, LookupError):
            while path := connection.recv(4096).split()[1]:
                time.sleep(STALL_SEC if path == b"/stall" else 0)
                for part in RESPONSES[path]:
                    connection.sendall(part)

    def run(paths: list[str], rate: float | None = None, successor=None, rounds: int = 1) -> load.Result:
        requests = [load.request("GET", path, {}) for path in paths]
        operation = load.Operation(listener.getsockname()[1], requests, b"value", successor)
        with closing(load.Client(operation, ca)) as client:
            return client.run(count=len(paths) * rounds, rate=rate)

    with socket.create_server(("127.0.0.1", 0)) as listener:
        threading.Thread(target=serve, daemon=True).start()
        yield run


def test_a_stall_counts_against_every_request_that_it_delays(send) -> None:
    result = send(["/stall", *["/ok"] * 9], rate=200)
    assert result.percentile_ms(50) >= STALL_SEC / 2 * 1000


def test_requests_are_paced_and_each_is_counted(send) -> None:
    result = send(["/chunked", *["/ok"] * 10], rate=100)
    assert len(result.latencies) == 11
    assert result.seconds >= 0.1


def test_a_response_decides_the_next_request_for_its_key(send) -> None:
    seen = []

    def successor(number: int, response: bytes) -> bytes:
        seen.append((number, response == OK))
        return load.request("GET", "/chunked", {})

    send(["/ok", "/ok"], successor=successor, rounds=2)
    assert seen == [(0, True), (1, True), (0, False), (1, False)]


@pytest.mark.parametrize("path", ["/refused", "/wrong", "/closed"])
def test_one_failed_request_fails_the_load(send, path: str) -> None:
    with pytest.raises(load.BenchmarkError):
        send(["/ok", path, "/ok"])


@pytest.mark.parametrize("step", [0, 1, 2])
def test_the_contention_benchmark_fails_if_increments_are_lost_or_duplicated(tls, step: int) -> None:
    class InMemory(contention.HoldfastCounter):
        count = 0

        def get(self, key):
            if self is writer and self.statuses[200] == 3:
                raise contention._TimeUp
            return contention.Entry(key, b"%d" % InMemory.count, "version")

        def _swap(self, *_arguments):
            InMemory.count += step
            self.statuses[200] += 1
            return True

    with mock.patch.object(contention.http.client, "HTTPSConnection"):
        reader, writer = (InMemory(1, tls[0], "token") for _ in range(2))
    with nullcontext() if step == 1 else pytest.raises(load.BenchmarkError):
        assert contention.contend(reader, [writer], "key", 0.01).updates == 3


@pytest.mark.parametrize(("count", "ranks"), [(5, None), (6, (1, 6)), (10, (2, 9)), (30, (10, 21)), (100, (40, 61))])
def test_the_interval_of_a_median_has_the_ranks_of_the_sign_test(count: int, ranks: tuple[int, int] | None) -> None:
    assert median_interval(range(count, 0, -1)) == ranks


def test_a_ratio_is_not_affected_by_the_machines_drift_or_by_one_stall() -> None:
    baseline = [1000 + 200 * turn for turn in range(10)]
    assert paired_ratio([*(0.9 * rate for rate in baseline[:-1]), 1], baseline) == "0.90 (0.90 to 0.90)"


def benchmark(*arguments: str) -> subprocess.CompletedProcess[str]:
    command = [sys.executable, str(ROOT / "app/benchmarks/run.py"), *arguments]
    return subprocess.run(command, capture_output=True, text=True, timeout=600)


@pytest.mark.long
def test_a_quick_run_reports_every_operation() -> None:
    done = benchmark("--quick")
    assert done.returncode == 0, done.stderr
    peaks = {name: int(rate) for name, rate in re.findall(r"(?m)^\| (\w+ \w+) \| (\d+) \|", done.stdout)}
    plain = {f"{mode} {kind}" for mode in ("cp", "ap", "etcd") for kind in ("write", "read")}
    assert set(peaks) == plain | {"cp cas", "etcd cas"}
    ratios = dict(re.findall(r"(?m)^\| (\w+ \w+) \|.* ([\d.]+) x etcd ", done.stdout))
    assert float(ratios["cp read"]) == pytest.approx(peaks["cp read"] / peaks["etcd read"], abs=0.01)
    assert float(ratios["cp cas"]) == pytest.approx(peaks["cp cas"] / peaks["etcd cas"], abs=0.01)
    idle = dict(re.findall(r"(?m)^\| (holdfast|etcd) \| ([\d.]+) ", done.stdout))
    assert float(idle["holdfast"]) > 0
    assert float(idle["etcd"]) > 0


@pytest.mark.long
def test_a_quiet_client_sees_no_failure_beside_a_greedy_one() -> None:
    command = [sys.executable, str(ROOT / "app/benchmarks/overload.py"), "--rounds", "1", "--seconds", "3"]
    done = subprocess.run(command, capture_output=True, text=True, timeout=600)
    assert done.returncode == 0, done.stderr
    assert re.findall(r"\| (\d+) of \d+ \|", done.stdout) == ["0", "0", "0"], done.stdout


@pytest.mark.long
def test_a_quick_run_compares_long_polls_with_polling() -> None:
    done = benchmark("--quick", "--waiting")
    assert done.returncode == 0, done.stderr
    ratios = dict(re.findall(r"(?m)^\| ([^|]+) \|.* ([\d.]+) \|$", done.stdout))
    assert len(ratios) == 5
    assert float(ratios["lock handover, median (ms)"]) < 1


@pytest.mark.long
def test_a_quick_run_with_rtt_includes_the_round_trips_in_its_latencies() -> None:
    done = benchmark("--quick", "--rtt", "30")
    assert done.returncode == 0, done.stderr
    for system, round_trips in {"holdfast": 2, "etcd": 1}.items():
        latency, counter = (row.split(" | ") for row in re.findall(rf"(?m)^\| {system}, 30 ms \| (.*)", done.stdout))
        assert float(latency[1].split()[0]) >= 30 * round_trips
        assert float(counter[1]) > 0


@pytest.mark.long
def test_the_benchmark_fails_if_writes_are_acknowledged_without_an_audit_line(tmp_path: Path) -> None:
    for part in ("app/src", "lib", "roles"):
        shutil.copytree(ROOT / part, tmp_path / part)
    template = tmp_path / "roles/edge/templates/haproxy.cfg.j2"
    one_key = "{ path_end 0007 } !{ path_beg /v1/ }"
    shortcut = f"    http-request return status 200 content-type text/plain string {'v' * 100} if {one_key}\n"
    template.write_text(template.read_text().replace("\nfrontend {{ mode }}\n", "\nfrontend {{ mode }}\n" + shortcut))
    done = benchmark("--only", "cp", "--rounds", "1", "--seconds", "0.1", "--source", str(tmp_path))
    assert (done.returncode, done.stdout) == (1, "")
    assert re.search("source.*audit", done.stderr), done.stderr


@pytest.mark.long
@pytest.mark.parametrize(
    "arguments", [("--only", "webdis"), ("--rounds", "0"), ("--rtt", "2,"), ("--source", str(ROOT / "docs"))]
)
def test_bad_arguments_are_refused(arguments: tuple[str, str]) -> None:
    done = benchmark(*arguments)
    assert (done.returncode, done.stdout) == (2, "")
