"""Fixtures for runbook tests on real Redis nodes in two regions. Also re-exports helpers from the service's test cluster."""

import socket
import threading

import pytest

from tests.support.service.cluster import PASSWORD, program
from tests.support.service.two_regions import NAMES, Regions
from tests.support.waiting import wait_for

__all__ = ["NAMES", "PASSWORD", "program", "regions", "ssh", "wait_for"]


@pytest.fixture
def regions(tmp_path):
    with Regions(tmp_path) as made:
        yield made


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
