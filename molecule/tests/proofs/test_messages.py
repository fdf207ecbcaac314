"""Whom the monitors tell, and of what: messages as a pager outside the lab gets them."""

import http.server
import json
import re
import threading
import time
from collections.abc import Iterator

import pytest
from clients import play, wait_until_ready
from programs import succeeded
from regions import until
from watched import MONITORS, alerts


class Pager(http.server.ThreadingHTTPServer):
    """Takes messages at /critical and /warning, and heartbeats at /alive."""

    daemon_threads = True

    def __init__(self, address: str) -> None:
        super().__init__((address, 0), Call)
        self.told: list[tuple[str, str, dict]] = []
        self.alive = 0.0
        self.url = f"http://{address}:{self.server_port}"
        receivers = [{"name": name, "webhook_configs": [{"url": f"{self.url}/{name}"}]} for name in ("critical", "warning")]
        self.variables = {"monitoring_receivers": receivers, "monitoring_heartbeat_url": f"{self.url}/alive"}

    def of(self, status: str) -> dict[str, dict]:
        """By the alert's name, what was told last of those in that state."""
        return {alert["labels"]["alertname"]: alert for _, state, alert in list(self.told) if state == status}


class Call(http.server.BaseHTTPRequestHandler):
    server: Pager

    def do_POST(self) -> None:
        message = json.loads(self.rfile.read(int(self.headers["Content-Length"])))
        if self.path == "/alive":
            self.server.alive = time.monotonic()
        else:
            self.server.told += [(self.path[1:], alert["status"], alert) for alert in message["alerts"]]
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


def test_a_dead_node_is_one_message_with_its_page_and_is_taken_back(lab, pager):
    until("a heartbeat", 120, lambda: pager.alive)
    host = lab.host("lab-b1")
    host.check_output("docker stop db_g2")
    try:
        until("the message", 360, lambda: "NodeDown" in pager.of("firing"))
        told = pager.of("firing")["NodeDown"]
        assert told["labels"]["node"] == "db_g2" and told["annotations"]["first"]
        assert re.fullmatch(r"https://[\d.]+:9090/consoles/alerts\.html#NodeDown", told["annotations"]["runbook_url"])
        until("what follows from it is held back", 180, lambda: "CircuitBreakerOpen" in alerts(lab, MONITORS[0], "--inhibited"))
    finally:
        host.check_output("docker start db_g2")
    until("that it is over", 600, lambda: "NodeDown" in pager.of("resolved"))
    # The second is news as well: the next node's end would be an outage.
    assert pager.of("firing").keys() <= {"NodeDown", "QuorumAtRisk"}


def test_one_monitor_tells_when_the_other_is_gone_and_both_are_missed_outside(lab, pager):
    units = "prometheus prometheus-alertmanager"
    [first, second] = [lab.host(name) for name in MONITORS]
    first.check_output(f"systemctl stop {units}")
    try:
        until("the message", 900, lambda: pager.of("firing").keys() & {"MonitoringBroken", "TargetDown"})
        assert time.monotonic() - pager.alive < 120, "one is enough to be alive"
        second.check_output(f"systemctl stop {units}")
        stopped = time.monotonic()
        until("silence", 300, lambda: time.monotonic() - max(pager.alive, stopped) > 90)
    finally:
        for host in (first, second):
            host.check_output(f"systemctl start {units}")
    until("heartbeats again", 300, lambda: time.monotonic() - pager.alive < 30)


def test_each_monitor_sends_a_test_alert_through_each_receiver(pager):
    succeeded(play("playbooks/test_alert.yml", variables=pager.variables))
    sent = {(name, alert["labels"]["region"]) for name, _, alert in pager.told if alert["labels"]["alertname"] == "TestAlert"}
    assert sorted(name for name, _ in sent) == ["critical", "critical", "warning", "warning"]
