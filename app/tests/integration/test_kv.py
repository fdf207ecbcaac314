"""/v1/kv and token prefixes in both modes, through the real server, on its fast path and through Flask."""

from __future__ import annotations

import base64
import hashlib
import json
import socket
import time
from collections.abc import Iterator
from dataclasses import dataclass
from typing import Any
from urllib.parse import urlencode

import pytest

from tests.support.service.cluster import TOKENS, App, Cluster
from tests.support.waiting import wait_for

BINARY = bytes(range(256))
BILLING = "billing-token-0000001"
#: A repeated header sends a request through Flask.
PATHS = {"fast path": {}, "flask": {"X-Twice": "1", "x-twice": "2"}}


@dataclass
class Service:
    """Two app instances on the same nodes: ``app`` runs data format 2, and ``old`` is still on format 1."""

    mode: str
    app: App
    old: App


@pytest.fixture(scope="module")
def indexed(shared: Cluster) -> Cluster:
    path = shared.secrets / "api_tokens"
    limited = {"name": "billing", "role": "admin", "sha256": hashlib.sha256(BILLING.encode()).hexdigest()}
    limited |= {"prefixes": ["billing/", "é"], "rate_limit": "unlimited"}
    path.write_text(json.dumps([*json.loads(path.read_text()), limited]))
    for node in shared.nodes:
        shared.run("replicate", "ap", node, DATA_FORMAT="2")
    return shared


@pytest.fixture(scope="module", params=["cp", "ap"])
def service(request: pytest.FixtureRequest, indexed: Cluster) -> Service:
    app = indexed.run("serve", request.param, DATA_FORMAT="2")
    wait_for("the index is built", lambda: app.request("GET", "/v1/kv").status == 200)
    return Service(request.param, app, indexed.run("serve", request.param))


@pytest.fixture(params=PATHS)
def path_headers(request: pytest.FixtureRequest) -> dict[str, str]:
    return PATHS[request.param]


def pages(app: App, **query: Any) -> Iterator[list[dict[str, Any]]]:
    after = ""
    while after is not None:
        reply = app.request("GET", f"/v1/kv?{urlencode({**query, 'after': after})}")
        assert reply.status == 200, reply.body
        yield reply.json["items"]
        after = reply.json["next"]


def keys(app: App, **query: Any) -> list[str]:
    return [item["key"] for page in pages(app, **query) for item in page]


def test_binary_values_support_etags_conditional_reads_and_deletes(
    service: Service, path_headers: dict[str, str]
) -> None:
    app = service.app
    put = app.kv("PUT", "blob", BINARY, headers=path_headers)
    etag = put.headers["ETag"]
    assert (put.status, etag, put.json["expires"]) == (200, f'"{put.json["version"]}"', None)
    got = app.kv("GET", "blob", headers=path_headers)
    assert (got.body, got.headers["ETag"], got.headers["Content-Type"]) == (BINARY, etag, "application/octet-stream")
    assert "Holdfast-Expires" not in got.headers
    head = app.kv("HEAD", "blob", headers=path_headers)
    assert (head.status, head.headers["ETag"], head.headers["Content-Length"]) == (200, etag, "256")
    for given, status in ((etag, 304), (f'"a,b", W/{etag}', 304), ("*", 304), ('"other"', 200)):
        reply = app.kv("GET", "blob", headers=path_headers | {"If-None-Match": given})
        assert (reply.status, reply.headers["ETag"]) == (status, etag)
        assert reply.headers["Content-Length"] == (None if status == 304 else "256")
    statuses = [
        app.kv("GET", "blob", headers=path_headers | {"If-Match": tag}).status for tag in (etag, f"W/{etag}", '"other"')
    ]
    assert statuses == [200, 412, 412]
    assert (app.read("blob").status, app.read("blob").code) == (406, "not_text")
    assert app.kv("PUT", "blob", b"", headers=path_headers).status == 200
    assert (app.kv("GET", "blob", headers=path_headers).body, app.read("blob").json["value"]) == (b"", "")
    assert app.kv("DELETE", "blob", headers=path_headers).status == 200
    gone = app.kv("GET", "blob", headers=path_headers | {"If-None-Match": "*"})
    assert (gone.status, gone.code, gone.json["reason"]) == (404, "not_found", "no_key")


def test_the_whole_path_after_v1_kv_is_the_key_including_slashes(
    service: Service, path_headers: dict[str, str]
) -> None:
    for path, key in (("a/b%2Fc", "a/b/c"), ("/a//", "/a//"), ("a/../b", "a/../b"), ("%2541+%C3%A9", "%41+é")):
        assert service.app.request("PUT", f"/v1/kv/{path}", path.encode(), headers=path_headers).json["key"] == key
        assert service.app.read(key).json["value"] == path


def test_a_304_leaves_the_connection_usable(service: Service) -> None:
    service.app.kv("PUT", "polled", b"value")
    head = f"GET /v1/kv/polled HTTP/1.1\r\nHost: x\r\nAuthorization: Bearer {TOKENS['boss']}\r\n"
    with socket.create_connection(("127.0.0.1", service.app.port), timeout=30) as connection:
        connection.sendall(f"{head}If-None-Match: *\r\n\r\n{head}Connection: close\r\n\r\n".encode())
        first, second, body = connection.makefile("rb").read().split(b"\r\n\r\n")
    assert (first[:12], second[:12], body) == (b"HTTP/1.1 304", b"HTTP/1.1 200", b"value")


def test_a_ttl_expires_the_key_unless_a_later_write_removes_it(service: Service) -> None:
    app, sent = service.app, time.time() * 1000
    expires = app.kv("PUT", "ttl/long", b"x", "?ttl=3600.5").json["expires"]
    assert int(sent) <= expires - 3_600_500 <= time.time() * 1000
    assert app.kv("GET", "ttl/long").headers["Holdfast-Expires"] == str(expires)
    assert [item["expires"] for item in next(pages(app, prefix="ttl/"))] == [expires]
    for key in ("ttl/put", "ttl/post"):
        app.kv("PUT", key, b"x", "?ttl=3600")
    app.kv("PUT", "ttl/put", b"y")
    app.write("ttl/post", "y")
    assert [item["expires"] for item in next(pages(app, prefix="ttl/p"))] == [None, None]
    app.kv("PUT", "ttl/short", b"older")
    app.kv("PUT", "ttl/short", b"x", "?ttl=0.05")
    wait_for("expired", lambda: service.old.read("ttl/short").status == 404)
    assert app.kv("GET", "ttl/short").status == 404
    assert keys(app, prefix="ttl/") == ["ttl/long", "ttl/post", "ttl/put"]


def test_conditional_writes_work_in_cp_and_are_rejected_in_ap(service: Service, path_headers: dict[str, str]) -> None:
    def send(method: str, name: str, value: str) -> Any:
        return service.app.kv(
            method, "lock", b"mine" if method == "PUT" else None, headers=path_headers | {name: value}
        )

    if service.mode == "ap":
        etag = service.app.kv("PUT", "lock", b"first").headers["ETag"]
        for reply in (send("PUT", "If-None-Match", "*"), send("DELETE", "If-Match", etag)):
            assert (reply.status, reply.code, reply.json["reason"]) == (400, "not_supported", "mode")
        assert service.app.kv("GET", "lock").headers["ETag"] == etag
        return
    assert send("PUT", "If-Match", "*").code == "precondition_failed"
    first = send("PUT", "If-None-Match", "*").headers["ETag"]
    assert send("PUT", "If-None-Match", "*").status == 412
    second = send("PUT", "If-Match", first).headers["ETag"]
    assert send("DELETE", "If-Match", first).status == 412
    for malformed in ("", second.strip('"'), f"W/{second}", f"{first}, {second}", '"1"'):
        assert send("PUT", "If-Match", malformed).code == "bad_request"
    assert send("PUT", "If-None-Match", second).code == "bad_request"
    assert service.app.kv("PUT", "lock", headers={"If-Match": second, "If-None-Match": "*"}).code == "bad_request"
    assert send("DELETE", "If-Match", second).status == 200
    assert service.app.kv("GET", "lock").status == 404


def test_a_listing_pages_through_live_keys_in_byte_order(service: Service) -> None:
    app = service.app
    names = ["l s/", "l s/A", "l s/a", "l s/a+b&c", "l s/z", "l s/é", "l s/\uffff", "l s/😀"]
    for key in ("l s", "l s0", "l s/deleted", *reversed(names)):
        assert service.old.kv("PUT", key, key.encode()).status == 200, "format 1 instances keep the index complete"
    app.kv("DELETE", "l s/deleted")
    assert keys(app, prefix="l s/") == names
    assert keys(app, prefix="l s/", limit=1) == names
    assert max(map(len, pages(app, prefix="l s/", limit=3))) == 3
    assert set(keys(app)) > set(names)
    assert keys(app, prefix="nothing") == []
    assert set(next(pages(app, prefix="l s/"))[0]) == {"key", "version", "expires"}
    large = BINARY * 2400
    versions = [app.kv("PUT", f"large/{i}", large).json["version"] for i in range(3)]
    listed = list(pages(app, prefix="large/", values="true"))
    assert max(map(len, listed)) == 2, "a page ends at 1 MiB"
    items = [item for page in listed for item in page]
    assert [(i["version"], base64.b64decode(i["value_base64"])) for i in items] == [(v, large) for v in versions]
    wait_for("audited", lambda: any(e["event"].endswith("_LIST") and e["key"] == "large/" for e in app.entries()))


def test_ap_reports_staleness_and_sessions_in_headers(service: Service) -> None:
    app = service.app
    token = app.kv("PUT", "session", b"x", headers={"X-Session-Token": ""}).headers["X-Session-Token"] or ""
    for key in ("session", "missing"):
        headers = app.kv("GET", key, headers={"X-Session-Token": token}).headers
        result = [headers[f"Holdfast-{name}"] for name in ("Source", "Read-Your-Writes")]
        assert result == (["db_g1", "true"] if service.mode == "ap" else [None, None])
        assert (headers["Holdfast-Stale"] in ("true", "false")) == (service.mode == "ap")


BAD: list[tuple[str, str, dict[str, str], int, str]] = [
    *(("PUT", f"/v1/kv/kept?ttl={ttl}", {}, 400, "bad_request")
      for ttl in ("", "0", "0.0001", "-1", "1e3", "nan", "1s", "%20", "%D9%A1", "315360001", "9" * 5000, "1&ttl=1")),
    *((method, f"/v1/kv/kept{rest}", {}, 400, "bad_request")
      for method in ("GET", "PUT", "DELETE") for rest in ("?", "#x", "?TTL=1", "?ttl", "?_=1", "?prefix=a")),
    ("DELETE", "/v1/kv/kept?ttl=1", {}, 400, "bad_request"),
    *(("PUT", "/v1/kv/kept", {name: "1"}, 400, "bad_request")
      for name in ("X-TTL", "Content-Range", "Content-Encoding", "If-Unmodified-Since")),
    *(("GET", "/v1/kv/kept", {"If-None-Match": tag}, 400, "bad_request") for tag in ("", "a", '"a" "b"', '*, "a"')),
    *(("GET", f"/v1/kv?{query}", {}, 400, "bad_request") for query in (
        "limit=0", "limit=201", "limit=", "limit=1.0", "values=1", "values", "prefix=a&prefix=a", "cursor=a",
        "after=%ff", "after=%zz", "after=%00", "after=" + "k" * 513, "prefix=a&after=b", "prefix=%C3",
    )),
    *(("PUT", f"/v1/kv/{key}", {}, 400, "bad_key") for key in ("", "%", "%zz", "%ff", "%C0%AF", "a%0Ab", "k/" * 257)),
    *(("GET", path, {}, 404, "not_found")
      for path in ("/v1/%6bv/key", "/v1%2Fkv", "/v1//kv", "//v1/kv/key", "/v1/kvkey", "/v1", "/%72ead")),
    *((method, path, {}, 405, "method_not_allowed")
      for method, path in (("POST", "/v1/kv/kept"), ("PUT", "/v1/kv"), ("DELETE", "/v1/kv?prefix=k"))),
]  # fmt: skip


def test_bad_input_changes_nothing(service: Service, path_headers: dict[str, str]) -> None:
    etag = service.app.kv("PUT", "kept", b"x").headers["ETag"]
    for method, target, headers, status, code in BAD:
        reply = service.app.request(method, target, b"new" if method == "PUT" else None, headers=headers | path_headers)
        assert (reply.status, reply.code, reply.json.get("reason")) == (status, code, None), (method, target, headers)
    assert service.app.kv("PUT", "kept", b"x" * 1048577, headers=path_headers).code == "too_large"
    assert service.app.kv("GET", "kept").headers["ETag"] == etag


def test_a_token_reaches_only_its_prefixes_on_every_route(service: Service, path_headers: dict[str, str]) -> None:
    app = service.app
    routes = ("PUT /v1/kv/", "GET /v1/kv/", "GET /read/", "GET /v1/kv?prefix=", "POST /write/", "DELETE /write/")
    outside = ("billing", "Billing%2Fa", "billing%252Fa", "x%2Fbilling%2Fa", "e%CC%81")
    etag = app.kv("PUT", "billing", b"theirs").headers["ETag"]
    for method, route in (route.split() for route in (*routes, "DELETE /v1/kv/")):
        for key in ("billing%2Fa", "%62illing%2F..%2Fx", "%C3%A9"):
            assert app.request(method, route + key, token=BILLING, headers=path_headers).status == 200, (route, key)
        for key in outside:
            reply = app.request(method, route + key, token=BILLING, headers=path_headers)
            assert (reply.status, reply.code, reply.json["reason"]) == (403, "forbidden", "prefix"), (route, key)
    for method, target in (("POST", "/write/billing/a"), ("HEAD", "/v1/kv/billing"), ("GET", "/v1/kv")):
        assert app.request(method, target, token=BILLING, headers=path_headers).status == 403, target
    assert app.request("POST", "/circuit-breaker/db_g1", b'{"state": "AUTO"}', token=BILLING).status == 403
    assert app.kv("GET", "billing").headers["ETag"] == etag
    assert app.kv("PUT", "billing/a", token="reader", headers=path_headers).status == 403
    assert app.request("GET", "/v1/kv?limit=1", token=None, headers=path_headers).status == 401


@pytest.mark.parametrize("mode", ["cp", "ap"])
def test_format_1_stores_only_what_older_releases_understand(cluster: Cluster, mode: str) -> None:
    app, replicator = cluster.run("serve", mode), cluster.run("replicate", "ap", "db_g2")
    for process in (app, replicator):
        assert process.request("GET", "/health/live").json == {"status": "LIVE", "data_format": 1, "max_data_format": 2}
        assert (process.metric("holdfast_data_format"), process.metric("holdfast_max_data_format")) == (1, 2)
    assert app.request("GET", "/health").json["data_format"] == 1
    etag = app.kv("PUT", "k", "é".encode()).headers["ETag"]
    refused = [app.kv("PUT", "k", BINARY), app.kv("PUT", "k", b"x", "?ttl=1"), app.request("GET", "/v1/kv")]
    if mode == "cp":
        refused += [app.kv(method, "k", headers={"If-Match": etag}) for method in ("PUT", "DELETE")]
    assert {(r.status, r.code, r.json["reason"]) for r in refused} == {(400, "not_supported", "data_format")}
    assert app.kv("GET", "k", headers={"If-None-Match": etag}).status == 304
    node = cluster.nodes["db_g2"].client()
    stored = wait_for("on the second node", lambda: node.hgetall(f"{mode}:k"))
    assert stored == {b"t" if mode == "cp" else b"ver": etag.strip('"').encode(), b"k": b"v", b"v": "é".encode()}
    assert not node.keys("holdfast:index:*")
    early = cluster.run("serve", mode, DATA_FORMAT="2").request("GET", "/v1/kv")
    assert (early.status, early.json["reason"]) == (503, "indexing"), "a listing must fail until the index is built"
