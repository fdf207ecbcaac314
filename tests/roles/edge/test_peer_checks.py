"""Edges check each other over TLS 1.2, but forward over TLS 1.3: a real HAProxy, and a fake edge of another zone."""

import http.client
import socket
import ssl
import subprocess
import threading
from http.server import BaseHTTPRequestHandler, ThreadingHTTPServer
from pathlib import Path

import pytest

from tests.support.edge_config import HAPROXY, haproxy_config, on_loopback
from tests.support.local_servers import certificate, create_ca, free_port, listens
from tests.support.waiting import wait_for


class Peer(BaseHTTPRequestHandler):
    def do_GET(self) -> None:
        self.server.seen.add((self.path, self.connection.version()))
        self.send_response(self.server.health if self.path == "/health" else 200)
        self.send_header("Content-Length", "0")
        self.end_headers()


@pytest.fixture
def edge(tmp_path: Path):
    """Yield a function that sends GET to an edge without ready instances, and the edge's peer."""
    create_ca(tmp_path)
    client = certificate(tmp_path, "edge.b1")
    files = (tmp_path / "edge.b1").rename(tmp_path / "tls")
    tls = ssl.SSLContext(ssl.PROTOCOL_TLS_SERVER)
    tls.load_cert_chain(files / "tls.crt", files / "tls.key")
    peer = ThreadingHTTPServer(("127.0.0.1", 0), Peer)
    peer.socket, peer.seen, peer.health = tls.wrap_socket(peer.socket, server_side=True), set(), 200
    threading.Thread(target=peer.serve_forever, daemon=True).start()

    peers = [{"zone": "b", "host": "b1", "address": "127.0.0.1"}]
    rendered = haproxy_config(
        edge_server_timeout_seconds=10, edge_peers=peers, edge_cp_port=peer.server_port, edge_ap_port=peer.server_port
    )
    down = dict.fromkeys(("127.0.0.11:53", "app_cp_1:8000", "app_ap_1:8000"), f"127.0.0.1:{free_port()}")
    config, ports = on_loopback(rendered, tmp_path, down, free_port)
    (tmp_path / "haproxy.cfg").write_text(config)

    def get(path: str) -> http.client.HTTPResponse:
        connection = http.client.HTTPSConnection("127.0.0.1", ports[5001], context=client, timeout=15)
        connection.request("GET", path, headers={"Connection": "close"})
        return connection.getresponse()

    with peer, subprocess.Popen([HAPROXY, "-db", "-f", tmp_path / "haproxy.cfg"]) as haproxy:
        try:
            wait_for("the edge listens", lambda: listens(ports[5001]))
            assert get("/unknown").status == 404  # HAProxy answers only once it has bound its admin socket too
            yield get, peer
        finally:
            haproxy.kill()
            peer.shutdown()


def test_forwarding_follows_the_checks_and_keeps_tls_1_3(edge) -> None:
    get, peer = edge
    for peer.health in (200, 503, 200):
        wait_for("the edge follows its peer's health", lambda: get("/read/k").status == peer.health)
    assert peer.seen == {("/health", "TLSv1.2"), ("/read/k", "TLSv1.3")}


def test_health_shows_a_handover(edge, tmp_path: Path) -> None:
    get, _ = edge
    for weight, header in ((1, "handover"), (0, None)):
        with socket.socket(socket.AF_UNIX) as admin:
            admin.connect(str(tmp_path / "admin.sock"))
            admin.sendall(f"set weight cp_faster_zones/edge_b {weight}\n".encode())
            assert admin.recv(1000).strip() == b""
        assert get("/health").getheader("Server-Timing") == header
