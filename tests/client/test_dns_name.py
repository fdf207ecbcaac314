"""The client with one DNS name, against TLS servers on loopback that fail in various ways and never close a connection
after an error.
"""

import contextlib
import os
import socket
import ssl
import struct
import threading
import time
from concurrent.futures import ThreadPoolExecutor
from http.server import BaseHTTPRequestHandler, ThreadingHTTPServer
from types import SimpleNamespace

import pytest
from holdfast_client import Client, OutcomeUnknown, Refused, Unavailable, addresses, endpoint, transport

from tests.support.authority import Authority, pem
from tests.support.waiting import wait_for

NAME = "kv.holdfast.test"
RESPONSES = {
    "serving": (200, "application/json", b'{"version": "1"}'),
    "fenced": (503, "application/json", b'{"error": {"code": "fenced"}}'),
    "timed out": (504, "application/json", b'{"error": {"code": "outcome_unknown"}}'),
    "request timeout": (408, "text/html", b"Request Time-out"),
    "foreign": (404, "text/html", b"Not found"),
}


class Handler(BaseHTTPRequestHandler):
    """A fake edge whose behaviour depends on `server.state`.

    A request for the key `held` waits for `server.release`.
    """

    protocol_version, disable_nagle_algorithm = "HTTP/1.1", True

    def answer(self):
        state = self.server.state
        self.rfile.read(int(self.headers.get("Content-Length", 0)))
        self.server.requests.append(self.client_address)
        if self.path.endswith("/held"):
            self.server.release.wait()
        if state == "reset":
            self.connection.setsockopt(socket.SOL_SOCKET, socket.SO_LINGER, struct.pack("ii", 1, 0))
            self.close_connection = True
        elif state == "garbage":
            self.wfile.write(b"not HTTP\r\n")
        elif state != "silent":
            status, content_type, body = RESPONSES[state]
            self.send_response_only(status)
            for header in (("ETag", '"1"'), ("Content-Type", content_type), ("Content-Length", len(body))):
                self.send_header(*header)
            self.end_headers()
            self.wfile.write(body)

    do_GET = do_PUT = answer  # noqa: N815


class Network:
    """Fake edges and their DNS. NAME resolves to the edges in `records`, and fails to resolve while there are none."""

    def __init__(self, place, cleanup):
        self.place, self.cleanup, self.authority = place, cleanup, Authority("Test root")
        self.records, self.hosts = [], (f"127.0.3.{number}" for number in range(1, 255))
        (place / "ca.pem").write_text(pem(self.authority.certificate))

    def resolve(self, *_):
        if not self.records:
            raise socket.gaierror(socket.EAI_AGAIN, "Temporary failure in name resolution")
        return [(socket.AF_INET, socket.SOCK_STREAM, 0, "", edge.server_address) for edge in self.records]

    def add(self, state="serving"):
        host = next(self.hosts)
        edge = self.cleanup.enter_context(ThreadingHTTPServer((host, 0), Handler, bind_and_activate=False))
        edge.socket.bind((host, 0))
        edge.server_address, edge.state, edge.requests, edge.release = (
            edge.socket.getsockname(),
            state,
            [],
            threading.Event(),
        )
        self.records.append(edge)
        if state == "blackholed":  # Linux drops connection attempts while the backlog is full
            edge.socket.listen(0)
            self.cleanup.enter_context(socket.socket()).connect(edge.server_address)
        elif state == "frozen":
            edge.socket.listen()
        elif state != "refusing":
            certificate, tls = self.place / f"{host}.pem", ssl.SSLContext(ssl.PROTOCOL_TLS_SERVER)
            certificate.write_text("".join(map(pem, self.authority.issue([host if state == "wrong name" else NAME]))))
            tls.load_cert_chain(certificate)
            edge.socket = tls.wrap_socket(edge.socket, server_side=True)
            edge.socket.listen()
            threading.Thread(target=edge.serve_forever, args=[0.01], daemon=True).start()
            self.cleanup.callback(edge.shutdown)
        return edge

    def client(self, urls=NAME, **options):
        return self.cleanup.enter_context(Client(urls, "token", self.place / "ca.pem", **options))


@pytest.fixture
def network(tmp_path, monkeypatch):
    with contextlib.ExitStack() as cleanup:
        made = Network(tmp_path, cleanup)
        monkeypatch.setattr(socket, "getaddrinfo", lambda *query: made.resolve(*query))
        yield made


@pytest.fixture(autouse=True)
def clock(monkeypatch):
    """The client's clock, which skips ahead instead of sleeping."""

    def sleep(seconds):
        made.skipped += seconds

    made = SimpleNamespace(skipped=0, sleep=sleep, monotonic=lambda: time.monotonic() + made.skipped)
    for module in (addresses, endpoint, transport):
        monkeypatch.setattr(module, "time", made)
    return made


@pytest.mark.parametrize("fault", ["fenced", "refusing", "blackholed", "frozen", "wrong name", "request timeout"])
def test_a_write_that_was_not_applied_goes_to_the_next_address(network, monkeypatch, fault):
    monkeypatch.setattr(endpoint, "CONNECT_SECONDS", 0.2)
    _, healthy = network.add(fault), network.add()
    network.client().put("k", "v")
    assert len(healthy.requests) == 1


@pytest.mark.parametrize(
    "fault", ["timed out", "reset", "garbage", "foreign", pytest.param("silent", marks=pytest.mark.long)]
)
def test_a_write_that_was_sent_is_not_repeated_and_the_next_one_avoids_the_address(network, fault):
    faulty, healthy, client = network.add(fault), network.add(), network.client()
    with pytest.raises(Refused if fault == "foreign" else OutcomeUnknown):
        client.put("k", "v")
    client.put("k", "v")
    assert len(faulty.requests) == len(healthy.requests) == 1


def test_a_non_holdfast_server_in_the_url_list_fails_only_one_request(network):
    network.add("foreign"), network.add()
    records = network.resolve()
    network.resolve = lambda _, port, *__: [records[port - 1]]
    client = network.client([f"{NAME}:1", f"{NAME}:2"])
    with pytest.raises(Refused):
        client.get("k")
    assert client.get("k")


def test_the_default_timeout_outlasts_a_slow_switchover(network, clock):
    old, new, client = network.add(), network.add("fenced"), network.client()
    client.put("k", "v")
    old.state, resolve = "fenced", network.resolve

    def switching(*_):
        network.records = [old if clock.skipped < 10 else new]
        new.state = "fenced" if clock.skipped < 30 else "serving"
        return resolve()

    network.resolve = switching
    client.put("k", "v")
    assert clock.skipped < 32
    assert len(old.requests + new.requests) < 100, "retries must stay below the default rate limit"


@pytest.mark.parametrize("idle", [True, False], ids=["idle", "returned later"])
def test_one_failure_discards_all_connections(network, idle):
    old, client = network.add(), network.client()
    with ThreadPoolExecutor(4) as threads:
        try:
            reads = threads.map(client.get, ["held"] * 4)
            wait_for("the reads arrive", lambda: len(old.requests) == 4)
            if idle:
                old.release.set()
                assert all(reads)
            old.state = "garbage"
            with pytest.raises(OutcomeUnknown):
                client.put("k", "v")
        finally:
            old.release.set()
    network.records = [network.add()]
    client.put("k", "v")
    assert len(old.requests) == 5


def test_a_connection_is_reused_until_it_has_been_idle_too_long(network, clock):
    old, client = network.add(), network.client()
    client.get("k")
    network.records = [new := network.add()]
    for seconds in (11, 11, 30):
        clock.sleep(seconds)
        client.get("k")
    assert (len(old.requests), len(new.requests)) == (3, 1)


def test_known_addresses_are_used_while_the_resolver_times_out(network, clock):
    edges, client = [network.add() for _ in range(3)], network.client()
    client.get("k")
    edges[0].state = edges[1].state = "fenced"
    network.records, resolve = [], network.resolve
    network.resolve = lambda *_: clock.sleep(10) or resolve()
    client.put("k", "v")
    assert clock.skipped < 20, "the client waited for the resolver more than once"
    with pytest.raises(Unavailable):
        network.client().put("k", "v")


def test_a_certificate_for_the_address_instead_of_the_name_is_refused(network):
    network.add("wrong name"), network.add("wrong name")
    with pytest.raises(Refused) as refused:
        network.client().get("k")
    assert refused.value.code == "certificate"


def test_another_process_does_not_use_inherited_connections(network, monkeypatch):
    edge, client = network.add(), network.client()
    client.get("k")
    monkeypatch.setattr(endpoint, "os", SimpleNamespace(getpid=os.getppid))
    client.get("k")
    assert len(set(edge.requests)) == 2
