"""What clients see when a backend fails: a real HAProxy with the role's configuration, a fake service and a fake DNS
server.
"""

import contextlib
import http.client
import http.server
import json
import socketserver
import subprocess
import sys
import threading
import time
from collections.abc import Iterator

import pytest

from tests.support import ROOT
from tests.support.edge_config import HAPROXY, haproxy_config, on_loopback
from tests.support.fake_instance import FakeInstance
from tests.support.local_servers import free_port
from tests.support.programs import succeeded
from tests.support.waiting import wait_for

#: How long HAProxy by default keeps an address after its name stops resolving.
DNS_HOLD_SECONDS = 30


class Service(FakeInstance):
    """A fake service that passes health checks, but closes the connection instead of responding to a write."""

    protocol_version = "HTTP/1.1"

    def read(self) -> None:
        self.send_response(200)
        self.send_header("Content-Length", "2")
        self.end_headers()
        self.wfile.write(b"ok")

    def do_POST(self) -> None:  # noqa: N802
        self.close_connection = True


class Resolver(socketserver.BaseRequestHandler):
    """A DNS server that resolves every name to 127.0.0.1, or returns NXDOMAIN while `server.gone` is set."""

    def handle(self) -> None:
        query, sender = self.request
        end = query.index(b"\0", 12) + 5
        if getattr(self.server, "gone", False):
            sender.sendto(query[:2] + b"\x81\x83\0\1\0\0\0\0\0\0" + query[12:end], self.client_address)
            return
        wants_ipv4 = query[end - 4 : end - 2] == b"\0\1"
        response = b"\xc0\x0c\0\1\0\1\0\0\0\1\0\4\x7f\0\0\1" if wants_ipv4 else b""
        sender.sendto(
            query[:2] + b"\x81\x80\0\1\0" + bytes([wants_ipv4]) + b"\0\0\0\0" + query[12:end] + response,
            self.client_address,
        )


class Edge:
    def __init__(self, place, names: int, service: int) -> None:
        addresses = {"127.0.0.11:53": f"127.0.0.1:{names}"} | {
            f"{name}:8000": f"{name}:{service}" for name in ("app_cp_1", "app_ap_1")
        }
        settings, ports = on_loopback(haproxy_config(edge_server_timeout_seconds=10), place, addresses, free_port)
        settings = settings.replace(f" ssl crt {place}/tls/tls.crt alpn h2,http/1.1", "")
        self.port, self.metrics_port, self.log = ports[5001], ports[8405], place / "log"
        (place / "haproxy.cfg").write_text(settings)
        with self.log.open("w") as log:
            self.process = subprocess.Popen([HAPROXY, "-db", "-f", place / "haproxy.cfg"], stdout=log, stderr=log)

    def client(self) -> http.client.HTTPConnection:
        return http.client.HTTPConnection("127.0.0.1", self.port, timeout=15)

    def get(self, client: http.client.HTTPConnection, **headers: str) -> http.client.HTTPResponse:
        client.request("GET", "/health", headers=headers)
        response = client.getresponse()
        response.read()
        return response

    def logged(self, method: str) -> dict:
        """Wait for the single log entry with this method. HAProxy logs after it responds."""

        def lines() -> list[dict]:
            whole = [
                line
                for line in self.log.read_text().splitlines(keepends=True)
                if line.startswith("{") and line.endswith("\n")
            ]
            return [line for line in map(json.loads, whole) if line["method"] == method]

        [found] = wait_for("the request is logged", lines, seconds=30, logs=[self.log])
        return found

    def wait_until_ready(self) -> None:
        def ready() -> bool | None:
            assert self.process.poll() is None, self.log.read_text()
            with contextlib.suppress(OSError):
                return self.get(self.client()).status == 200

        wait_for("the edge is ready", ready, seconds=30, logs=[self.log])


@pytest.fixture
def edge(tmp_path) -> Iterator[tuple[Edge, socketserver.UDPServer]]:
    with (
        http.server.ThreadingHTTPServer(("127.0.0.1", 0), Service) as service,
        socketserver.ThreadingUDPServer(("127.0.0.1", 0), Resolver) as names,
        contextlib.ExitStack() as running,
    ):
        for server in (service, names):
            threading.Thread(target=server.serve_forever, daemon=True).start()
            running.callback(server.shutdown)  # or the thread spins on its closed socket
        made = Edge(tmp_path, names.server_address[1], service.server_address[1])
        try:
            made.wait_until_ready()
            yield made, names
        finally:
            made.process.kill()
            made.process.wait()


def test_the_edge_serves_without_dockers_dns_and_reports_a_dropped_write_as_outcome_unknown(edge):
    edge, names = edge
    names.shutdown()
    names.server_close()
    gone = time.monotonic()

    client = edge.client()
    cookie = edge.get(client).getheader("Set-Cookie").partition(";")[0]
    assert edge.get(client, Cookie=cookie).status == 200
    client.request("POST", "/write/key", body=b"value", headers={"Cookie": cookie})  # on a reused connection
    broken = client.getresponse()
    assert broken.status == 502 and json.loads(broken.read())["error"]["code"] == "outcome_unknown"
    assert edge.logged("POST")["status"] == 502

    # Keep requesting beyond HAProxy's DNS hold time, to show that the backend's address does not expire.
    while time.monotonic() < gone + DNS_HOLD_SECONDS + 4:
        assert edge.get(edge.client()).status == 200, edge.log.read_text()
        time.sleep(1)


def test_reads_use_keep_alive_again_after_a_container_was_recreated(edge):
    edge, names = edge
    names.gone = True
    wait_for("the edge answers 503", lambda: edge.get(edge.client()).status == 503, seconds=30, logs=[edge.log])
    names.gone = False
    edge.wait_until_ready()
    client = edge.client()
    client.request("HEAD", "/read/key")
    client.getresponse()
    assert edge.logged("HEAD")["backend"] == "cp_reads"


def test_metrics_report_ready_instances_and_request_timings(edge):
    """Uses the parser of `holdfast slow`."""
    edge, _ = edge
    program = (
        "import sys; from holdfast.slow.readings import edge; seen, ready = edge(sys.stdin.read()); "
        "print(*sorted(ready), *seen)"
    )

    def parsed() -> list[str]:
        metrics = http.client.HTTPConnection("127.0.0.1", edge.metrics_port, timeout=15)
        metrics.request("GET", "/metrics?scope=server")
        text = metrics.getresponse().read()
        done = subprocess.run(
            [sys.executable, "-c", program], input=text, capture_output=True, env={"PYTHONPATH": str(ROOT / "app/src")}
        )
        return succeeded(done).stdout.decode().split()

    expected = ["app_ap_1", "app_cp_1", "queue", "connect", "response", "total"]
    wait_for(f"the metrics have {expected}", lambda: parsed() == expected, seconds=30)


def test_only_public_paths_are_forwarded(edge):
    client = edge[0].client()
    for path, status in {"/v1/kv/a/b": 200, "/v1/kv?prefix=a": 200, "/v1/kvx": 404, "/metrics": 404}.items():
        client.request("GET", path)
        response = client.getresponse()
        response.read()
        assert response.status == status, path
