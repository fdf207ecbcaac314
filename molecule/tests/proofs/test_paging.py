"""Alert notifications, as received by a pager outside the lab."""

import http.server
import json
import re
import threading
import time
from collections.abc import Iterator

import pytest
from backed_up import back_up
from clients import play, wait_until_ready
from programs import succeeded
from regions import until
from watched import MONITORS, alerts


class Pager(http.server.ThreadingHTTPServer):
    """Receives notifications at /critical and /warning, and heartbeats at /alive."""

    daemon_threads = True

    def __init__(self, address: str) -> None:
        super().__init__((address, 0), Call)
        self.received: list[tuple[str, str, dict]] = []
        self.last_heartbeat = 0.0
        self.url = f"http://{address}:{self.server_port}"
        receivers = [{"name": name, "webhook_configs": [{"url": f"{self.url}/{name}"}]} for name in ("critical", "warning")]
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


def test_dead_node_sends_one_notification_with_a_runbook_link_and_then_resolves(lab, pager):
    until("a heartbeat", 120, lambda: pager.last_heartbeat)
    back_up(lab, ["lab-b1"])  # restarts the timer: a backup during the outage would fail and raise UnitFailed
    host = lab.host("lab-b1")
    host.check_output("docker stop db_g2")
    try:
        until("the message", 360, lambda: "NodeDown" in pager.latest("firing"))
        alert = pager.latest("firing")["NodeDown"]
        assert alert["labels"]["node"] == "db_g2" and alert["annotations"]["first"]
        assert re.fullmatch(r"https://[\d.]+:9090/consoles/alerts\.html#NodeDown", alert["annotations"]["runbook_url"])
        until("dependent alerts are inhibited", 180, lambda: "CircuitBreakerOpen" in alerts(lab, MONITORS[0], "--inhibited"))
    finally:
        host.check_output("docker start db_g2")
    until("the alert resolves", 600, lambda: "NodeDown" in pager.latest("resolved"))
    # QuorumAtRisk may fire too. It is not a duplicate: it warns that losing one more node would cause an outage.
    assert pager.latest("firing").keys() <= {"NodeDown", "QuorumAtRisk"}


def test_one_lost_monitor_is_reported_and_losing_both_stops_the_heartbeat(lab, pager):
    units = "prometheus prometheus-alertmanager"
    [first, second] = [lab.host(name) for name in MONITORS]
    first.check_output(f"systemctl stop {units}")
    try:
        until("the message", 900, lambda: pager.latest("firing").keys() & {"MonitoringBroken", "TargetDown"})
        assert time.monotonic() - pager.last_heartbeat < 120, "one monitor must keep the heartbeat going"
        second.check_output(f"systemctl stop {units}")
        stopped = time.monotonic()
        until("silence", 300, lambda: time.monotonic() - max(pager.last_heartbeat, stopped) > 90)
    finally:
        for host in (first, second):
            host.check_output(f"systemctl start {units}")
    until("heartbeats again", 300, lambda: time.monotonic() - pager.last_heartbeat < 30)


def test_each_monitor_sends_a_test_alert_through_each_receiver(pager):
    succeeded(play("playbooks/test_alert.yml", variables=pager.variables))
    sent = {(name, alert["labels"]["region"]) for name, _, alert in pager.received if alert["labels"]["alertname"] == "TestAlert"}
    assert sorted(name for name, _ in sent) == ["critical", "critical", "warning", "warning"]
