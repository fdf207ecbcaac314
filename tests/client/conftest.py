"""Fixtures: the real service with data format 2, and a proxy that can drop its responses."""

import contextlib
import hashlib
import http.client
import io
import json
import os
import shlex
import signal
import ssl
import subprocess
import sys
import threading
from http.server import BaseHTTPRequestHandler, ThreadingHTTPServer
from types import SimpleNamespace

import pytest
from holdfast_client import Client
from holdfast_client.command import main

from tests.support import ROOT
from tests.support.service.cluster import TOKENS, Cluster
from tests.support.waiting import wait_for


class Service(Cluster):
    def serve(self) -> None:
        tokens = self.secrets / "api_tokens"
        team = {
            "name": "team",
            "role": "write",
            "sha256": hashlib.sha256(b"team").hexdigest(),
            "prefixes": ["a/", "c/"],
        }
        limited = [
            {
                "name": name,
                "role": "write",
                "sha256": hashlib.sha256(name.encode()).hexdigest(),
                "rate_limit": "20 per day",
            }
            for name in ("locker", "importer", "waiter")
        ]
        tokens.write_text(json.dumps([*json.loads(tokens.read_text()), team, *limited]))
        self.start()
        for name in self.nodes:
            self.run("replicate", "ap", name, DATA_FORMAT="2")
        apps = {mode: self.run("serve", mode, DATA_FORMAT="2", NETWORK_TIMEOUT_SEC="5") for mode in ("cp", "ap")}
        self.cp = apps["cp"]
        self.urls = {mode: f"http://127.0.0.1:{app.port}" for mode, app in apps.items()}
        for app in apps.values():
            wait_for("the index", lambda app=app: app.request("GET", "/v1/kv").status == 200)

    def client(self, url: str = "cp", token: str = "boss", **options) -> Client:
        return Client(self.urls.get(url, url), TOKENS.get(token, token), **options)

    def environment(self, url: str = "cp", token: str = "boss") -> dict[str, str]:
        given = {"HOLDFAST_URL": self.urls.get(url, url), "HOLDFAST_TOKEN": TOKENS.get(token, token)}
        return given | {"PATH": os.environ["PATH"], "PYTHONPATH": str(ROOT / "client/src")}

    def command(self, *words, stdin: bytes = b"", **connection) -> subprocess.CompletedProcess[bytes]:
        command = [sys.executable, "-m", "holdfast_client", *map(str, words)]
        return subprocess.run(command, input=stdin, env=self.environment(**connection), capture_output=True)


@pytest.fixture(scope="session")
def service(tmp_path_factory):
    made = Service(tmp_path_factory.mktemp("service"))
    try:
        made.serve()
        yield made
    finally:
        made.stop()


@pytest.fixture
def command(service, monkeypatch, capfd, tmp_path):
    """Runs a command line in this process, which is much cheaper than `service.command`."""

    def run(typed: str) -> SimpleNamespace:
        try:
            code = main(shlex.split(typed))
        except SystemExit as stopped:
            code = stopped.code
        return SimpleNamespace(code=code, **capfd.readouterr()._asdict())

    for name, value in service.environment().items():
        monkeypatch.setenv(name, value)
    monkeypatch.chdir(tmp_path)
    monkeypatch.setattr(sys, "stdin", io.TextIOWrapper(io.BytesIO()))
    monkeypatch.setattr(signal, "signal", lambda *_: None)
    monkeypatch.setattr(ssl.SSLContext, "load_default_certs", lambda *_: None)
    return run


class Lossy(BaseHTTPRequestHandler):
    """A proxy that calls `server.hook(self)` before forwarding each request.

    The next `server.lose` writes are applied, but their responses are dropped.
    """

    def forward(self) -> None:
        body = self.rfile.read(int(self.headers.get("Content-Length", 0)))
        self.server.hook(self)
        upstream = http.client.HTTPConnection(self.server.target)
        upstream.request(self.command, self.path, body or None, dict(self.headers))
        response = upstream.getresponse()
        if self.command != "GET":
            self.server.writes += 1
            if self.server.lose:
                self.server.lose -= 1
                return
        self.send_response_only(response.status)
        for name, value in response.getheaders():
            self.send_header(name, "close" if name.lower() == "connection" else value)
        with contextlib.suppress(ConnectionError):  # the hook may have stopped the client
            self.end_headers()
            self.wfile.write(response.read())

    do_GET = do_PUT = do_DELETE = forward  # noqa: N815


@pytest.fixture
def lossy(service):
    with ThreadingHTTPServer(("127.0.0.1", 0), Lossy) as proxy:
        proxy.target, proxy.lose, proxy.writes = service.urls["cp"].removeprefix("http://"), 0, 0
        proxy.hook = lambda _: None
        proxy.url = f"http://127.0.0.1:{proxy.server_port}"
        threading.Thread(target=proxy.serve_forever, args=[0.01], daemon=True).start()
        yield proxy
        proxy.shutdown()
