"""Fixtures that several test directories use."""

import socket
import threading

import pytest


@pytest.fixture
def ssh():
    """Start a fake server that only sends an SSH banner, so that hosts appear reachable. Yields its port."""
    with socket.create_server(("127.0.0.1", 0)) as server:

        def greet():
            while True:
                try:
                    with server.accept()[0] as link:
                        link.sendall(b"SSH-2.0-x\r\n")
                except OSError:
                    return

        threading.Thread(target=greet, daemon=True).start()
        yield server.getsockname()[1]
