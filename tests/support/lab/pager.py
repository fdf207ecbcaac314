"""A pager outside the lab, which receives its alert notifications."""

import http.server
import json
import re
import threading
import time
from collections.abc import Iterator

import pytest

from tests.support.lab.clients import play, wait_until_ready
from tests.support.programs import succeeded


class Pager(http.server.ThreadingHTTPServer):
    """Receives notifications at /critical and /warning, and heartbeats at /alive."""

    daemon_threads = True

    def __init__(self, address: str) -> None:
        super().__init__((address, 0), Call)
        self.received: list[tuple[str, str, dict]] = []
        self.last_heartbeat = 0.0
        self.url = f"http://{address}:{self.server_port}"
        receivers = [
            {"name": name, "webhook_configs": [{"url": f"{self.url}/{name}"}]} for name in ("critical", "warning")
        ]
        self.variables = {"monitoring_receivers": receivers, "monitoring_heartbeat_url": f"{self.url}/alive"}

    def latest(self, status: str) -> dict[str, dict]:
        """The latest notification with this status for each alert name."""
        return {alert["labels"]["alertname"]: alert for _, state, alert in list(self.received) if state == status}


class Call(http.server.BaseHTTPRequestHandler):
    server: Pager

    def do_POST(self) -> None:
        message = json.loads(self.rfile.read(int(self.headers["Content-Length"])))
        if self.path == "/alive":
            self.server.last_heartbeat = time.monotonic()
        else:
            self.server.received += [(self.path[1:], alert["status"], alert) for alert in message["alerts"]]
        self.send_response(200)
        self.end_headers()

    def log_message(self, *_: object) -> None:
        pass


@pytest.fixture(scope="module")
def pager(lab) -> Iterator[Pager]:
    wait_until_ready(lab)
    gateway = re.sub(r"\.\d+$", ".1", lab.hosts["lab-ops1"]["address"])
    with Pager(gateway) as server:
        threading.Thread(target=server.serve_forever, daemon=True).start()
        succeeded(play("playbooks/monitoring.yml", variables=server.variables))
        yield server
        server.shutdown()
    assert play("playbooks/monitoring.yml").returncode == 0
