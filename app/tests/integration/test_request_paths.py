"""Flask and the fast path produce the same responses, metrics and audit lines."""

from __future__ import annotations

import io
import json
import re
from collections.abc import Iterator
from dataclasses import dataclass
from typing import Any

import pytest
from werkzeug.test import create_environ, run_wsgi_app

from holdfast import settings
from holdfast.server import routes
from holdfast.server.api import create_app
from holdfast.server.connection import Connection
from holdfast.server.fast_path import make_handler, simple
from holdfast.server.openapi import document
from holdfast.server.operations import Operations
from holdfast.server.rate_counts import LimitCounts
from holdfast.server.runtime import Runtime
from holdfast.telemetry import logs

from tests.support.service.cluster import TOKENS, Cluster, quote
from tests.support.waiting import wait_for

BOSS = {"Authorization": f"Bearer {TOKENS['boss']}"}
READER = {"Authorization": f"Bearer {TOKENS['reader']}"}
SLOW = {"Authorization": f"Bearer {TOKENS['slow']}"}
#: Requests as (method, target, headers, body). The order matters: later requests read what earlier ones wrote.
TABLE: list[tuple[str, str, dict[str, str], bytes]] = [
    ("POST", "/write/k", BOSS, b"hello"),
    ("GET", "/read/k", BOSS, b""),
    ("HEAD", "/read/k", BOSS, b""),
    ("GET", "/read/k?query=1", BOSS, b""),
    ("GET", "/read/k", BOSS | {"X-Session-Token": "forged.0"}, b""),
    ("POST", "/write/k/in%20path", BOSS, b""),
    ("POST", "/write/k/in%20path", BOSS, b"and body"),
    ("POST", "/write/a%2Fb", BOSS, "é✓".encode()),
    ("GET", "/read/a%2fb", BOSS, b""),
    ("GET", f"/read/{quote('é✓')}", BOSS, b""),
    ("GET", "/read/a/b", BOSS, b""),
    ("GET", "/read/", BOSS, b""),
    ("GET", "/read/%zz", BOSS, b""),
    ("GET", "/read/%ff", BOSS, b""),
    ("GET", "/read/%00", BOSS, b""),
    ("GET", "/read/" + "k" * 513, BOSS, b""),
    ("POST", "/write/k", BOSS, b"\xff\xfe"),
    ("POST", "/write/k", BOSS, b"x" * 1025),
    ("POST", "/write/k", BOSS, b""),
    ("POST", "/write/a/b/c", BOSS, b""),
    ("POST", "/write/a/", BOSS, b""),
    ("GET", "/read/k", {}, b""),
    ("GET", "/read/k", {"Authorization": "Basic eHg6eHg="}, b""),
    ("GET", "/read/k", {"Authorization": "Bearer wrong-token-00000000"}, b""),
    ("GET", "/read/k", {"Authorization": "bearer  " + TOKENS["boss"] + " "}, b""),
    ("GET", "/read/k", {"X-Forwarded-For": "203.0.113.9"}, b""),
    ("GET", "/read/k", {"X-Forwarded-For": "10.0.0.1, 203.0.113.9"}, b""),
    ("GET", "/read/k", {"X-Forwarded-For": "10.0.0.1,"}, b""),
    ("GET", "/read/k", {"X-Forwarded-For": '"1.2.3.4", x:y'}, b""),
    ("GET", "/read/k", {"X-Forwarded-For": "2001:db8::1"}, b""),
    ("POST", "/write/k", READER, b"x"),
    *[("GET", "/read/k", SLOW, b"")] * 5,
    ("DELETE", "/write/k", BOSS, b""),
    ("DELETE", "/write/k/v", BOSS, b""),
    ("GET", "/read/k", BOSS, b""),
    ("PUT", "/write/k", BOSS, b"x"),
    ("POST", "/read/k", BOSS, b"x"),
    ("OPTIONS", "/read/k", BOSS, b""),
    ("GET", "/write/k", BOSS, b""),
    ("GET", "/readk", BOSS, b""),
    ("GET", "/v1/kv?prefix=a/b", BOSS, b""),
    ("GET", "/v1/kv/", BOSS, b""),
    ("DELETE", "/v1/kv/a//b", BOSS, b""),
]


@dataclass
class Seen:
    status: int
    headers: dict[str, str]
    body: Any
    audit: list[dict[str, Any]]
    counted: str


class Paths:
    def __init__(self, runtime: Runtime, stream: io.StringIO) -> None:
        self.runtime, self.stream = runtime, stream
        runtime.counts.stop()
        self.flask = create_app(runtime, self._operations())
        operations = self._operations()
        self.fallback = create_app(runtime, operations)
        self.fast = make_handler(runtime, operations)

    def _operations(self) -> Operations:
        """Give each path its own in-memory rate limit counters, so that they do not affect each other."""
        runtime = self.runtime
        runtime.counts = LimitCounts(runtime.nodes, runtime.settings.mode, b"s" * 32, 1.0)
        return Operations(runtime)

    def by_wsgi(self, app: Any, method: str, target: str, headers: dict[str, str], body: bytes) -> Seen:
        environ = create_environ(target, method=method, headers=headers, data=body)
        environ |= {"RAW_URI": target, "REMOTE_ADDR": "127.0.0.1", "wsgi.input_terminated": True}
        environ["gunicorn.socket"] = Connection(None, 30)
        environ["CONTENT_LENGTH"] = headers.get("Content-Length", str(len(body)))

        def run() -> tuple[int, dict[str, str], bytes]:
            got, status, sent = run_wsgi_app(app, environ, buffered=True)
            return int(status.split()[0]), dict(sent), b"".join(got)

        return self._seen(run)

    def by_fast(self, method: str, target: str, headers: dict[str, str], body: bytes) -> Seen | None:
        lines = [f"{n}: {v}" for n, v in headers.items()]
        raw = "\r\n".join([f"{method} {target} HTTP/1.1", "Host: x", *lines, f"Content-Length: {len(body)}", "", ""])
        head = simple(raw.encode())
        if head is None:
            return None

        def run() -> tuple[int, dict[str, str], bytes]:
            done = self.fast(head, body, "127.0.0.1", Connection(None, 30))
            return done.status, {**dict(done.headers), "Content-Length": str(len(done.body))}, done.body

        return self._seen(run)

    def _seen(self, run: Any) -> Seen:
        self.stream.seek(0)
        self.stream.truncate()
        before = self._counts()
        status, headers, body = run()
        after = self._counts()
        entries = [json.loads(line) for line in self.stream.getvalue().splitlines()]
        counted = ", ".join(sorted(f"{k} {v - before[k]:g}" for k, v in after.items() if v != before[k]))
        return Seen(
            status,
            _normalized(headers),
            _normalized(json.loads(body)) if body else body,
            [_normalized(e) for e in entries],
            counted,
        )

    def _counts(self) -> dict[str, float]:
        text = self.runtime.metrics.exposition().decode()
        wanted = r"^(app_requests_total\{\S+|app_request_latency_seconds_count\{\S+) (\S+)$"
        return {m[1]: float(m[2]) for m in re.finditer(wanted, text, re.M)}


#: Fields that vary between requests. Only their presence and type are compared.
_VOLATILE = ("version", "ts", "X-Session-Token", "staleness_ms", "acks", "Retry-After", "Set-Cookie")


def _normalized(fields: dict[str, Any]) -> dict[str, Any]:
    known = {n: type(v).__name__ if n in _VOLATILE else v for n, v in fields.items() if n != "Content-Length"}
    if "Server-Timing" in known:  # the nodes' latency can change between two requests
        known["Server-Timing"] = re.sub(r"\d+", "N", known["Server-Timing"])
    return known | {"stale": "?"} if "stale" in known else known


@pytest.fixture(params=["cp", "ap"])
def paths(request: pytest.FixtureRequest, shared: Cluster) -> Iterator[Paths]:
    stream = io.StringIO()
    env = shared.env(request.param, MAX_VALUE_BYTES="1024", RATE_LIMITS="10 per day")
    runtime = Runtime(settings.load(env))
    runtime.start()
    logs.configure("ERROR", {}, stream)
    try:
        yield Paths(runtime, stream)
    finally:
        runtime.stop()


def test_flask_and_the_fast_path_behave_identically(paths: Paths) -> None:
    fast, limited = 0, 0
    for method, target, headers, body in TABLE:
        through_flask = paths.by_wsgi(paths.flask, method, target, headers, body)
        by_server = paths.by_fast(method, target, headers, body)
        if by_server is None:
            # Fall back to Flask as the server does, which keeps both sets of counters in step.
            paths.by_wsgi(paths.fallback, method, target, headers, body)
        else:
            fast += 1
            assert by_server == through_flask, (method, target)
        if (method, target[:5]) in (("GET", "/read"), ("POST", "/writ")) and target != "/readk":
            assert len(through_flask.audit) == 1, (method, target)
            assert through_flask.counted, (method, target)
        limited += through_flask.status == 429
    assert fast > 30, "most test requests must take the fast path"
    assert limited >= 2, "the test requests must hit a rate limit"


def test_both_paths_report_the_same_health(paths: Paths) -> None:
    def status(target: str) -> int:
        through_flask = paths.by_wsgi(paths.flask, "GET", target, {}, b"")
        assert paths.by_fast("GET", target, {}, b"") == through_flask
        assert not through_flask.audit
        return through_flask.status

    wait_for("it is ready", lambda: paths.runtime.not_ready() is None)
    assert (status("/health"), status("/health/live")) == (200, 200)
    paths.runtime.drain()
    assert (status("/health"), status("/health/live")) == (503, 200)


def test_both_paths_share_rate_limit_counters(paths: Paths) -> None:
    for _ in range(3):
        seen = paths.by_fast("GET", "/read/none", SLOW, b"")
        assert seen is not None
        assert seen.status == 404
    assert paths.by_wsgi(paths.fallback, "GET", "/openapi.json", SLOW, b"").status == 429
    assert paths.by_wsgi(paths.fallback, "GET", "/read/none", SLOW, b"").status == 429
    assert paths.by_wsgi(paths.flask, "GET", "/openapi.json", SLOW, b"").status == 200, "each app has its own counters"


def test_a_plain_flask_route_requires_an_admin_token(paths: Paths) -> None:
    paths.flask.get("/new")(lambda: {"served": True})
    paths.flask.post("/health", endpoint="shares_a_public_path")(lambda: {"served": True})
    for method, target in (("GET", "/new"), ("POST", "/health")):
        statuses = [paths.by_wsgi(paths.flask, method, target, token, b"").status for token in ({}, READER, BOSS)]
        assert statuses == [401, 403, 200]


def test_flask_and_the_openapi_document_have_exactly_the_declared_routes(paths: Paths) -> None:
    declared = sorted(route.path for route in routes.ALL)
    assert sorted(re.sub(r"<(\w+)>", r"{\1}", rule.rule) for rule in paths.flask.url_map.iter_rules()) == declared
    assert set(document("cp", 2, tfstate=True)["paths"]) == {*declared, "/write/{key}/{value}"}


def test_a_body_that_was_cut_off_is_not_stored(paths: Paths) -> None:
    whole = paths.by_wsgi(paths.flask, "POST", "/write/cut", BOSS, b"whole")
    assert whole.status == 200
    cut = paths.by_wsgi(paths.flask, "POST", "/write/cut", BOSS | {"Content-Length": "9"}, b"half")
    assert (cut.status, cut.body["error"]["code"]) == (400, "bad_request")
    assert paths.by_wsgi(paths.flask, "GET", "/read/cut", BOSS, b"").body["value"] == "whole"
