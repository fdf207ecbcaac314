"""The server stops reading a rejected body, whether the client sends it quickly or slowly."""

from __future__ import annotations

import contextlib
import socket
import time
from collections.abc import Callable
from pathlib import Path

import pytest

from tests.support.service.cluster import TOKENS, App, Cluster

MIB = 1024 * 1024
#: The most bytes that a client can send before it is cut off. This covers twice the largest value, the 8 MiB that the
#: server discards before closing, and the kernel's buffers.
BOUND = 24 * MIB
OFFERED = 64 * MIB

_BOUNDLESS = str(Path(__file__).parent / "scripts/unbounded_discard.py")
AUTHORIZED = f"Authorization: Bearer {TOKENS['writer']}\r\n"
LENGTH = f"Content-Length: {1024 * MIB}\r\n"
CHUNKED = "Transfer-Encoding: chunked\r\n"
REFUSED = {
    "no token": ("", LENGTH, b"401"),
    "no token, chunked": ("", CHUNKED, b"401"),
    "too large": (AUTHORIZED, LENGTH, b"413"),
    "too large, chunked": (AUTHORIZED, CHUNKED, b"413"),
}


@pytest.fixture(scope="module")
def app(shared: Cluster) -> App:
    return shared.run("serve", "cp")


@pytest.fixture(scope="module")
def boundless(shared: Cluster) -> App:
    return shared.run("serve", "cp", launch=(_BOUNDLESS,))


def send(app: App, case: str, goes_on: Callable[[int, float], bool], size: int, pause: float) -> tuple[int, float]:
    """Send body chunks until the server closes or ``goes_on(sent, seconds)`` is false. Returns (bytes, seconds)."""
    token, kind, status = REFUSED[case]
    head = f"POST /write/refused HTTP/1.1\r\nHost: x\r\n{token}{kind}\r\n".encode()
    piece = b"%x\r\n%b\r\n" % (size, b"x" * size) if kind == CHUNKED else b"x" * size
    sent, started, answer = 0, time.monotonic(), b""
    with socket.create_connection(("127.0.0.1", app.port), timeout=15) as connection:
        connection.sendall(head)
        try:
            while goes_on(sent, time.monotonic() - started):
                connection.sendall(piece)
                sent += size
                time.sleep(pause)
                if not answer:
                    connection.setblocking(False)
                    with contextlib.suppress(BlockingIOError):
                        answer = connection.recv(64)
                    connection.settimeout(15)
        except OSError:  # the server closed the connection
            assert answer.startswith(b"HTTP/1.1 " + status), answer
        return sent, time.monotonic() - started


def fast(app: App, case: str) -> int:
    return send(app, case, lambda sent, _seconds: sent < OFFERED, 65536, 0.0)[0]


def dripping(app: App, case: str, seconds: float) -> float:
    return send(app, case, lambda _sent, so_far: so_far < seconds, 100, 0.05)[1]


@pytest.mark.parametrize("case", ["no token", "no token, chunked", "too large"])
def test_a_fast_sender_is_cut_off(app: App, case: str) -> None:
    assert fast(app, case) < BOUND
    assert app.write("after", "v").status == 200


def test_a_chunked_upload_is_cut_off_once_it_exceeds_the_value_size_limit(app: App) -> None:
    assert fast(app, "too large, chunked") < BOUND


@pytest.mark.parametrize("case", ["no token", "no token, chunked", "too large"])
def test_a_slow_sender_is_cut_off(app: App, case: str) -> None:
    assert dripping(app, case, 15) < 10


@pytest.mark.long
def test_negative_control_without_the_limit_the_whole_body_is_read(boundless: App) -> None:
    assert fast(boundless, "no token") >= OFFERED
    assert dripping(boundless, "too large", 10) >= 10
