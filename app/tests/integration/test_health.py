"""`holdfast health` on real nodes: it diagnoses each fault in time, and reports nothing when healthy."""

from __future__ import annotations

import contextlib
import http.server
import json
import select
import signal
import socket
import threading
from collections.abc import Iterator
from pathlib import Path

import pytest

from holdfast.health import probe as bare
from holdfast.health.diagnosis import HUNG, REFUSED, SILENT, UNACCEPTED
from holdfast.settings import Address, load_redis

from app.tests.integration.health_command import findings, health
from tests.support.service.backups import moment as shown
from tests.support.service.cluster import Cluster, Tls
from tests.support.service.pki import authority, certificate
from tests.support.service.restored import Restorable
from tests.support.service.two_regions import Regions
from tests.support.waiting import wait_for


def test_each_node_fault_is_reported_with_its_cause_and_fix(regions: Regions) -> None:
    west, east = regions.west, regions.east
    app, standby = west.run("serve"), east.run("serve")
    wait_for("serves", app.ready)
    local, standby_env = {"LISTEN": f"127.0.0.1:{app.port}"}, {"LISTEN": f"127.0.0.1:{standby.port}"}
    code, output = health(west, **local)
    assert (code, output.count("3 of 3")) == (0, 2)
    assert findings(east, **standby_env) == {}

    west.nodes["db_g3"].signal(signal.SIGSTOP)
    found = findings(west, **local)
    assert list(found) == ["NodeDown db_g3", "QuorumAtRisk"]
    assert "hung" in found["NodeDown db_g3"]
    assert "docker restart db_g3" in found["QuorumAtRisk"]
    west.nodes["db_g3"].signal(signal.SIGCONT)

    west.nodes["db_g2"].kill()
    found = findings(west, **local)
    assert "not running" in found["NodeDown db_g2"]
    assert "docker start db_g2" in found["NodeDown db_g2"]

    west.nodes["db_g3"].kill()
    code, output = health(west, **local)
    assert code == 4
    assert output.split("\n\n")[1].startswith("CRITICAL QuorumLost\n  1 of 3 ")

    west.nodes["db_g1"].kill()
    assert "the other region are down" in findings(east, **standby_env)["NoRegionServes"]


def test_an_unconfirmed_region_gets_the_open_region_command(regions: Regions) -> None:
    """A region is unconfirmed after a power cut in both regions, when it restarts while the other is still down."""
    for region in (regions.west, regions.east):
        region.kill_nodes()
    for node in regions.west.nodes.values():
        node.start()
    found = findings(regions.west, HOLDFAST_DEPLOYMENT='{"command": "holdfast-deploy <playbook> -i mine"}')
    assert "holdfast-deploy runbooks/open_region.yml -i mine --check -e to=west" in found["NoRegionServes"]
    assert "docker compose" in found["ZoneNotReady"]


@pytest.fixture
def secured(tmp_path: Path) -> Iterator[Cluster]:
    ca = authority(tmp_path, "ca")
    mine = certificate(tmp_path, ca, "mine", "IP:127.0.0.1")
    with Cluster(tmp_path, Tls(ca.with_suffix(".crt"), *mine)) as cluster:
        yield cluster


@pytest.fixture
def foreign(tmp_path: Path) -> Tls:
    """A CA that the nodes do not trust, and a certificate from it."""
    ca = authority(tmp_path, "other")
    return Tls(ca.with_suffix(".crt"), *certificate(tmp_path, ca, "foreign", "IP:127.0.0.1"))


def test_password_and_certificate_errors_are_distinguished_from_dead_nodes(secured: Cluster, foreign: Tls) -> None:
    assert "password" in findings(secured, REDIS_USERNAME="nobody")["NodeDown db_g1"]
    found = findings(secured, REDIS_TLS_CA_FILE=str(foreign.ca))
    assert "its certificate" in found["NodeDown db_g1"]
    assert "rotate_certificates.yml" in found["NodeDown db_g1"]
    found = findings(secured, REDIS_TLS_CERT_FILE=str(foreign.cert), REDIS_TLS_KEY_FILE=str(foreign.key))
    assert "client certificate" in found["NodeDown db_g1"]


def test_a_rejected_client_certificate_is_named_if_the_node_hangs_up_before_the_request(
    secured: Cluster, foreign: Tls, monkeypatch: pytest.MonkeyPatch
) -> None:
    request = bare._request

    def after_the_reset(connected, *arguments):
        hang_up = select.poll()
        hang_up.register(connected, select.POLLRDHUP)
        assert hang_up.poll(10_000)
        return request(connected, *arguments)

    monkeypatch.setattr(bare, "_request", after_the_reset)
    access = load_redis(secured.env("cp", REDIS_TLS_CERT_FILE=str(foreign.cert), REDIS_TLS_KEY_FILE=str(foreign.key)))
    assert "client certificate" in bare.reach(Address("127.0.0.1", secured.nodes["db_g1"].port), access)


def test_an_unreachable_host_is_distinguished_from_a_hung_node(
    cluster: Cluster, monkeypatch: pytest.MonkeyPatch
) -> None:
    """Simulates an unreachable host by filling a server's accept queue, so that the kernel ignores new connections."""
    access = load_redis(cluster.env("cp"))
    with socket.create_server(("127.0.0.1", 0), backlog=0) as server, contextlib.ExitStack() as waiting:
        address = Address(*server.getsockname())
        assert bare.reach(address, access) == HUNG
        for _ in range(3):
            client = waiting.enter_context(socket.socket())
            client.setblocking(False)
            client.connect_ex((address.host, address.port))
        for answers, expected in ((True, UNACCEPTED), (False, SILENT)):
            monkeypatch.setattr(bare, "pings", lambda _host, answers=answers: answers)
            assert bare.reach(address, access) == expected
    assert bare.reach(address, access) == REFUSED


ALERT = {
    "labels": {"alertname": "DiskFills", "severity": "warning", "instance": "a1", "mountpoint": "/"},
    "annotations": {"summary": "/ of a1 fills.", "notice": "Nothing yet.", "first": "df -h"},
    "state": "firing",
    "activeAt": "2026-01-01T00:00:00.123456789Z",
}
HEARTBEAT = {**ALERT, "labels": {"alertname": "Watchdog"}, "annotations": {"receivers": "0"}}


class Monitor(http.server.BaseHTTPRequestHandler):
    """A fake Prometheus. The lab tests use a real one."""

    def do_GET(self) -> None:
        allowed = self.headers["Authorization"] == "Basic aG9zdHM6cHc=" and self.path == "/api/v1/alerts"
        pending = {**ALERT, "labels": {"alertname": "NodeDown"}, "state": "pending"}
        self.send_response(200 if allowed else 401)
        self.end_headers()
        self.wfile.write(json.dumps({"data": {"alerts": [HEARTBEAT, ALERT, pending]}}).encode())

    def log_message(self, *_: object) -> None:
        pass


@pytest.mark.parametrize(("password", "found"), [("pw", ["DiskFills"]), ("old", ["MonitoringBroken"])])
def test_the_report_includes_monitor_alerts_or_the_failure_to_read_them(
    cluster: Cluster, password: str, found: list[str]
) -> None:
    app = cluster.run("serve")
    with http.server.ThreadingHTTPServer(("127.0.0.1", 0), Monitor) as server:
        threading.Thread(target=server.serve_forever, daemon=True).start()
        given = {"addresses": [f"http://127.0.0.1:{server.server_port}"], "username": "hosts", "password": password}
        (cluster.secrets / "monitors.json").write_text(json.dumps(given))
        proxies = dict.fromkeys(("http_proxy", "https_proxy"), "http://127.0.0.1:1") | {"no_proxy": ""}
        code, output = health(cluster, LISTEN=f"127.0.0.1:{app.port}", **proxies)
        server.shutdown()
    assert code == 3
    assert [block.split()[1] for block in output.split("\n\n")[1:]] == found
    assert ("disks, clocks" in output) == (password == "old")
    assert ("monitoring_receivers" in output) == (password == "pw")


def test_an_outage_is_reported_throughout_a_region_restore_and_clears_afterwards(east: Restorable) -> None:
    app = east.run("serve")
    wait_for("serves", app.ready)
    east.collect()
    app.write("k", "first")
    moment = east.moment_between()
    app.write("k", "second")
    east.collect()
    local = {"LISTEN": f"127.0.0.1:{app.port}"}
    east.fence(2)
    assert "east was fenced at region epoch 2" in findings(east, **local)["NoRegionServes"]
    for name in east.nodes:
        east.restore_to(name, moment)
        assert list(findings(east, **local)) == ["NoRegionServes"]
    east.adopt(3, "--to", shown(moment))
    wait_for("serves", lambda: app.read("k").status == 200)
    wait_for("no findings", lambda: findings(east, **local) == {})


def test_a_node_with_a_corrupt_guard_is_reported_as_not_voting(cluster: Cluster) -> None:
    cluster.nodes["db_g2"].client().hset("holdfast:guard", "region_epoch", "three")
    assert "holdfast bootstrap" in findings(cluster)["NodeNotVoting db_g2"]
