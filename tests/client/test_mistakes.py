"""Arguments of another type, a wrong scheme and a missing value either work or are reported promptly."""

import contextlib
import enum
import io
import re
import socket
import ssl
import sys
import time
from datetime import timedelta
from decimal import Decimal
from pathlib import PurePosixPath

import pytest
from holdfast_client import Client, OutcomeUnknown, Refused, Unavailable

from tests.support.local_servers import certificate, create_ca


def test_keys_and_versions_can_be_bytes(service):
    client, key = service.client(), "bytes/é".encode()
    version = client.put(key, "v")
    assert client.get(key).version == client.get("bytes/é").version == version
    client.delete(key, if_version=version.encode())
    with client.lock(key, ttl=60, wait=0) as lock:
        lock.renew()
    assert client.get(key) is None


def test_a_listing_starts_at_none_and_takes_a_prefix_by_its_text(service):
    client = service.client()
    client.put("2026/report", "v")
    for prefix in (
        "2026",
        b"2026",
        bytearray(b"2026"),
        2026,
        PurePosixPath("2026"),
        enum.Enum("Year", {"A": "2026"}, type=str).A,
    ):
        assert [entry.key for entry in client.page(prefix, None)[0]] == ["2026/report"]


@pytest.mark.parametrize("duration", [timedelta(days=1), Decimal(86400)])
def test_a_duration_need_not_be_a_float(service, duration):
    client = service.client(timeout=duration)
    client.put("duration/put", "v", ttl=duration)
    client.update("duration/update", lambda _: "v", ttl=duration)
    with client.lock("duration/lock", duration, duration, poll=duration):
        assert [entry.expires / 1000 - time.time() for entry in client.list("duration/")] == pytest.approx(
            [86400] * 3, abs=60
        )


def test_true_as_a_duration_logs_a_warning(service, caplog):
    with service.client().lock("true-lock", ttl=60, wait=True):
        assert "wait" in caplog.text


def test_other_types_are_refused_by_name_before_any_request(service, lossy):
    client, requests = service.client(lossy.url), []
    lossy.hook = requests.append
    for name, call in [
        ("key", lambda: client.get(None)),
        ("key", lambda: client.lock(17, 60)),
        ("value", lambda: client.put("k", None)),
        ("prefix", lambda: list(client.list(None))),
        ("prefix", lambda: client.page(("a/", "b/"))),
        ("after", lambda: client.page("", ([], None))),
        ("ttl", lambda: client.put("k", "v", ttl="60")),
        ("ttl", lambda: client.update("k", str, ttl="60")),
        ("change", lambda: client.update("k", "v")),
        ("wait", lambda: client.lock("k", 60, "5")),
        ("timeout", lambda: service.client(timeout=None)),
        ("token", lambda: Client(lossy.url, None)),
        ("edges", lambda: Client(None, "token")),
    ]:
        with pytest.raises(TypeError, match=name):
            call()
    assert not requests


def test_put_warns_only_if_an_empty_value_comes_from_standard_input(service, command, monkeypatch):
    done = command("put unset")
    assert done.code == 0 and "''" in done.err and service.client().get("unset").value == b""
    assert not command("put unset ''").err
    monkeypatch.setattr(sys, "stdin", io.TextIOWrapper(io.BytesIO(b"v")))
    assert not command("put unset").err


@pytest.mark.parametrize(("stream", "named"), [("stdin", "standard input"), ("stdout", "standard output")])
def test_put_with_a_closed_stream_writes_nothing(service, command, monkeypatch, stream, named):
    with monkeypatch.context() as patch:
        patch.setattr(sys, stream, None)
        done = command("put closed-stream")
    assert done.code == 2 and named in done.err and service.client().get("closed-stream") is None


def test_a_missing_address_or_redis_library_is_named(command, monkeypatch):
    monkeypatch.setitem(sys.modules, "redis", None)
    done = command("import redis://127.0.0.1:1")
    assert done.code == 2 and "pip install redis" in done.err
    monkeypatch.delenv("HOLDFAST_URL")
    done = command("get k")
    assert done.code == 2 and "HOLDFAST_URL" in done.err


def test_a_token_of_two_lines_or_a_zero_poll_interval_is_refused(service):
    with pytest.raises(ValueError, match="token"):
        service.client(token="one\ntwo")
    with pytest.raises(ValueError, match="poll"):
        service.client().lock("k", 60, poll=0)


def suggested_url(message) -> str:
    return re.findall(r"https?://[\d.]+:\d+", str(message))[-1]


def test_https_to_a_plain_service_fails_promptly_and_suggests_the_url(service, command):
    address, started = service.urls["cp"].removeprefix("http://"), time.monotonic()
    done = command(f"put scheme v --url {address}")
    assert done.code == 4 and time.monotonic() - started < 30
    assert command(f"put scheme v --url {suggested_url(done.err)}").code == 0
    assert command(f"get scheme --url {address},http://{address}").out == "v"


@pytest.fixture
def start_tls(lossy, tmp_path):
    """Makes the proxy require TLS, and returns its CA file.

    Plain requests get `refusal`: nothing from an edge, a 400 from nginx.
    """

    def start(refusal=b""):
        def finish_request(connection, address):
            if connection.recv(1, socket.MSG_PEEK) == b"\x16":  # a TLS handshake
                with contextlib.suppress(OSError), tls.wrap_socket(connection, server_side=True) as encrypted:
                    serve(encrypted, address)
            else:
                connection.recv(65536)
                connection.sendall(refusal)

        create_ca(tmp_path)
        certificate(tmp_path, "edge.test")
        tls = ssl.SSLContext(ssl.PROTOCOL_TLS_SERVER)
        tls.load_cert_chain(tmp_path / "edge.test/tls.crt", tmp_path / "edge.test/tls.key")
        serve, lossy.finish_request = lossy.finish_request, finish_request
        return tmp_path / "ca.pem"

    return start


@pytest.mark.parametrize(
    ("refusal", "read_error", "write_error"),
    [(b"", Unavailable, OutcomeUnknown), (b"HTTP/1.1 400 Bad Request\r\nContent-Length: 0\r\n\r\n", Refused, Refused)],
    ids=["closed", "400"],
)
def test_http_to_a_tls_server_fails_promptly_and_suggests_the_url(
    service, lossy, start_tls, refusal, read_error, write_error
):
    ca_file, client, started = start_tls(refusal), service.client(lossy.url), time.monotonic()
    for call, error in [
        (client.delete, write_error),
        (client.get, read_error),
        (lambda key: client.lock(key, 60).acquire(), write_error),
    ]:
        with pytest.raises(error) as failed:
            call("scheme")
        assert failed.value.code == "scheme" and time.monotonic() - started < 30
        service.client(suggested_url(failed.value), ca_file=ca_file).put("scheme", "v")


def test_the_scheme_is_not_blamed_for_a_lost_response_or_once_it_has_worked(service, lossy, start_tls):
    client, lossy.lose = service.client(lossy.url), 1
    with pytest.raises(OutcomeUnknown) as lost:
        client.put("scheme", "v")
    client.get("scheme")
    start_tls()
    with pytest.raises(OutcomeUnknown) as later:
        client.put("scheme", "v")
    assert lost.value.code == later.value.code == ""
