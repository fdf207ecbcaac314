"""The edge behind a second real HAProxy, configured as in docs/networks.md.

Each party connects from its own loopback address.
"""

import contextlib
import http.client
import http.server
import re
import socket
import ssl
import subprocess
import threading

import pytest

from tests.support import ROOT
from tests.support.authority import Authority, pem
from tests.support.edge_config import haproxy_config, on_loopback
from tests.support.fake_instance import FakeInstance
from tests.support.local_servers import free_port
from tests.support.waiting import wait_for

HAPROXY = ROOT / ".venv/bin/haproxy"
BALANCER, PEER, CLIENT = "127.0.1.1", "127.0.1.2", "127.0.2.1"
VARIABLES = {
    "edge_server_timeout_seconds": 10,
    "edge_cp_port": 1,
    "edge_ap_port": 1,
    "edge_peers": [{"zone": "b", "host": "b1", "address": PEER}],
    "edge_proxy_networks": ["127.0.1.0/24"],
    "edge_direct_addresses": [PEER],
}
FORGED = {"X-Forwarded-For": "127.9.9.9", "X-Holdfast-Forwarded-By": "b"}


class Service(FakeInstance):
    """A fake service that responds with the client address that the real one would rate-limit and audit."""

    def read(self):
        # the real service has no /health/zone; the edge must handle it
        self.send_response(404 if self.path == "/health/zone" else 200)
        self.end_headers()
        self.wfile.write(self.headers.get("X-Forwarded-For", "").encode())


@pytest.fixture(scope="module")
def place(tmp_path_factory):
    return tmp_path_factory.mktemp("edge")


@pytest.fixture(scope="module")
def stack(place):
    """Start both proxies.

    Yields a function that sends a request and returns the client address that the service saw.
    """
    authority = Authority("Test root")
    (place / "tls").mkdir()
    (place / "tls/tls.crt").write_text("".join(map(pem, authority.issue(["kv.example.net", "b1"]))))
    (place / "tls/ca.pem").write_text(pem(authority.certificate))
    service = http.server.ThreadingHTTPServer(("127.0.0.1", 0), Service)
    peer = http.server.ThreadingHTTPServer((PEER, 0), Service)
    tls = ssl.SSLContext(ssl.PROTOCOL_TLS_SERVER)
    tls.load_cert_chain(place / "tls/tls.crt")
    peer.socket = tls.wrap_socket(peer.socket, server_side=True)
    for server in (service, peer):
        server.handle_error = lambda *_: None  # health checks reset their connections
        threading.Thread(target=server.serve_forever, kwargs={"poll_interval": 0.05}, daemon=True).start()

    backends = {f"app_{mode}_1:8000": f"127.0.0.1:{service.server_port}" for mode in ("cp", "ap")}
    backends[f"{PEER}:1"] = f"{PEER}:{peer.server_port}"
    edge, mapped = on_loopback(haproxy_config(**VARIABLES), place, backends, free_port)
    ports = {"edge": mapped[5001], "balancer": free_port()}
    balancer = re.search(r"(?s)```\n(listen cp.*?)```", (ROOT / "docs/networks.md").read_text())[1]
    balancer = balancer.replace("bind :5001", f"bind 127.0.0.1:{ports['balancer']}").replace(
        "ca.pem", f"{place}/tls/ca.pem"
    )
    balancer = balancer.replace("10.0.1.11:5001", f"127.0.0.1:{ports['edge']} source {BALANCER} inter 100")
    balancer += "    option log-health-checks\n    log stdout format raw daemon\n"

    def client_seen(through, source, first=b"", headers=None):
        connection = http.client.HTTPConnection("kv.example.net")
        with socket.create_connection(("127.0.0.1", ports[through]), 10, (source, 0)) as plain:
            plain.sendall(first)
            connection.sock = ssl.create_default_context(cafile=place / "tls/ca.pem").wrap_socket(
                plain, server_hostname="kv.example.net"
            )
        with contextlib.closing(connection):
            connection.request("GET", "/read/key", headers=headers or {})
            return connection.getresponse().read().decode()

    with contextlib.ExitStack() as running:
        running.callback(service.shutdown)
        running.callback(peer.shutdown)
        for name, text in (("edge", edge), ("balancer", balancer)):
            (place / f"{name}.cfg").write_text(text)
            log = running.enter_context((place / f"{name}.log").open("w"))
            process = running.enter_context(
                subprocess.Popen([HAPROXY, "-db", "-f", place / f"{name}.cfg"], stdout=log, stderr=log)
            )
            running.callback(process.kill)
        logs = place / "edge.log", place / "balancer.log"
        wait_for(
            "the health check passes",
            lambda: re.search("succeeded, reason: Layer7 check passed.* UP", logs[1].read_text()),
            seconds=30,
            logs=logs,
        )
        yield client_seen


def header(address):
    return f"PROXY TCP4 {address} 127.0.0.1 1234 5001\r\n".encode()


def test_the_service_sees_the_real_client_address_behind_a_load_balancer(stack):
    assert stack("balancer", CLIENT) == CLIENT
    assert stack("edge", BALANCER, header(CLIENT)) == CLIENT, "PROXY protocol v1 must be accepted too"


def test_clients_and_hosts_still_connect_directly(stack):
    assert stack("edge", CLIENT) == CLIENT
    assert stack("edge", PEER, headers=FORGED) == "127.9.9.9", (
        "the client address forwarded by a peer edge must be trusted"
    )


@pytest.mark.parametrize(
    ("source", "first"), [(CLIENT, header("127.9.9.9")), (PEER, header("127.9.9.9")), (BALANCER, b"")]
)
def test_the_proxy_header_is_required_from_load_balancers_and_refused_from_others(stack, source, first):
    with pytest.raises((ssl.SSLError, ConnectionError)):
        stack("edge", source, first)


def test_a_client_with_a_peers_address_is_not_trusted_as_a_peer(stack):
    assert stack("balancer", PEER, headers=FORGED) == PEER


def test_the_load_balancer_drops_a_drained_zone_while_its_edge_still_serves(stack, place):
    log = place / "balancer.log"

    def set_instances(state, expected):
        start = len(log.read_text())
        with socket.socket(socket.AF_UNIX) as admin:
            admin.connect(str(place / "admin.sock"))
            admin.sendall(
                f"set server cp_zone/app_cp_1 state {state}; set server cp_live/app_cp_1 state {state}\n".encode()
            )
            assert not admin.makefile().read().strip()
        wait_for(
            "the balancer sees the change",
            lambda: f"cp/a1 is {expected}" in log.read_text()[start:],
            seconds=30,
            logs=[log],
        )

    set_instances("maint", "DOWN")
    try:
        assert stack("edge", BALANCER, header(CLIENT)) == CLIENT
    finally:
        set_instances("ready", "UP")
