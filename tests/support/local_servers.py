"""Ports, certificates and readiness checks for servers that tests start on loopback."""

import contextlib
import os
import random
import shutil
import socket
import ssl
import subprocess
import threading
from collections.abc import Callable
from http.server import BaseHTTPRequestHandler, ThreadingHTTPServer
from pathlib import Path

NEW_CERTIFICATE = ["-x509", "-newkey", "ec", "-pkeyopt", "ec_paramgen_curve:P-256", "-nodes", "-days", "2"]

#: Ports come from below the kernel's ephemeral range, so that no proxy or client can take one before its server starts
#: or while it is down.
_HANDED_OUT: set[int] = set()
_FIRST_EPHEMERAL = int(Path("/proc/sys/net/ipv4/ip_local_port_range").read_text().split()[0])
_PORTS = range(10_000, _FIRST_EPHEMERAL) or range(10_000, 65_536)
#: Each pytest-xdist worker gets its own share of the ports.
_PROCESSES = int(os.environ.get("PYTEST_XDIST_WORKER_COUNT", "1"))
_OURS = _PORTS[int(os.environ.get("PYTEST_XDIST_WORKER", "gw0")[2:]) % _PROCESSES :: _PROCESSES]


class Page(BaseHTTPRequestHandler):
    def do_GET(self) -> None:
        self.send_response(200)
        self.send_header("Content-Type", self.server.content_type)
        body = self.server.body(self.path).encode()
        self.send_header("Content-Length", str(len(body)))
        self.end_headers()
        self.wfile.write(body)

    def log_message(self, *_: object) -> None:
        pass


def http_server(body: Callable[[str], str], content_type: str = "text/plain") -> ThreadingHTTPServer:
    """Start a server that answers every GET with `body(path)`. The caller shuts it down."""
    server = ThreadingHTTPServer(("127.0.0.1", 0), Page)
    server.body, server.content_type = body, content_type
    threading.Thread(target=server.serve_forever, daemon=True).start()
    return server


def free_port() -> int:
    """An unused port that is never handed out twice, nor to a parallel test worker."""
    while True:
        port = random.choice(_OURS)
        with socket.socket() as s, contextlib.suppress(OSError):
            s.bind(("127.0.0.1", port))
            if port not in _HANDED_OUT:
                _HANDED_OUT.add(port)
                return port


def openssl(place: Path, *arguments: str) -> None:
    subprocess.run(["openssl", *arguments], cwd=place, check=True, capture_output=True)


def create_ca(place: Path) -> None:
    """Write the ca.pem and ca.key that `certificate` signs with."""
    subject = ["-subj", "/CN=ca", "-addext", "keyUsage=critical,keyCertSign"]
    openssl(place, "req", *NEW_CERTIFICATE, *subject, "-keyout", "ca.key", "-out", "ca.pem")


def certificate(place: Path, name: str) -> ssl.SSLContext:
    """Issue a certificate like role pki's into `place`/`name`, and return a client context that presents it."""
    own = place / name
    own.mkdir()
    shutil.copy(place / "ca.pem", own / "ca.pem")
    names = f"subjectAltName=DNS:{name.partition('.')[2]},DNS:localhost,IP:127.0.0.1"
    signed = ["-CA", "ca.pem", "-CAkey", "ca.key", "-addext", names, "-addext", "basicConstraints=critical,CA:FALSE"]
    openssl(
        place,
        "req",
        *NEW_CERTIFICATE,
        *signed,
        "-subj",
        f"/CN={name}",
        "-keyout",
        f"{name}/tls.key",
        "-out",
        f"{name}/tls.crt",
    )
    client = ssl.create_default_context(cafile=str(place / "ca.pem"))
    client.load_cert_chain(own / "tls.crt", own / "tls.key")
    return client


def listens(port: int, address: str = "127.0.0.1") -> bool:
    with socket.socket() as client:
        client.settimeout(1)
        return client.connect_ex((address, port)) == 0
