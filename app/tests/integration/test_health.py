"""`holdfast health` beside real nodes: it finds the cause of each fault in time, and nothing where there is none."""

from __future__ import annotations

import contextlib
import http.server
import json
import signal
import socket
import subprocess
import threading
import time
from pathlib import Path

import pytest
from backups import moment as shown
from cluster import Cluster, Tls, program, wait_for
from pki import authority, certificate
from restored import Restorable
from two_regions import Regions

from holdfast.health import reach as bare
from holdfast.health.judge import HUNG, REFUSED, SILENT
from holdfast.settings import Address, load_redis

WITHIN_SECONDS = 5


def health(cluster: Cluster, *arguments: str, **extra: str) -> tuple[int, str]:
    command, env = [*program(None), "health", *arguments], cluster.env("cp", **extra)
    began = time.monotonic()
    done = subprocess.run(command, env=env, capture_output=True, text=True, timeout=60)
    assert time.monotonic() - began < WITHIN_SECONDS
    assert done.returncode in (0, 3, 4), done.stderr
    return done.returncode, done.stdout


def findings(cluster: Cluster, **extra: str) -> dict[str, str]:
    """Each, with what is said of it and the command that comes next."""
    found = json.loads(health(cluster, "--json", **extra)[1])["findings"]
    return {" ".join([f["code"], f["labels"].get("node", "")]).strip(): f"{f['what']} {f['next']}" for f in found}


def test_each_fault_has_its_cause_and_cure(regions: Regions) -> None:
    west, east = regions.west, regions.east
    app, standby = west.run("serve"), east.run("serve")
    wait_for("serves", app.ready)
    beside, there = {"LISTEN": f"127.0.0.1:{app.port}"}, {"LISTEN": f"127.0.0.1:{standby.port}"}
    code, said = health(west, **beside)
    assert (code, said.count("3 of 3")) == (0, 2)
    assert findings(east, **there) == {}

    west.nodes["db_g3"].signal(signal.SIGSTOP)
    found = findings(west, **beside)
    assert list(found) == ["NodeDown db_g3", "QuorumAtRisk"]
    assert "hung" in found["NodeDown db_g3"]
    assert "docker restart db_g3" in found["QuorumAtRisk"]
    west.nodes["db_g3"].signal(signal.SIGCONT)

    west.nodes["db_g2"].kill()
    found = findings(west, **beside)
    assert "not running" in found["NodeDown db_g2"]
    assert "docker start db_g2" in found["NodeDown db_g2"]

    west.nodes["db_g3"].kill()
    code, said = health(west, **beside)
    assert code == 4
    assert said.split("\n\n")[1].startswith("CRITICAL QuorumLost\n  1 of 3 ")

    west.nodes["db_g1"].kill()
    assert "the other region are down" in findings(east, **there)["NoRegionServes"]


def test_a_region_that_nobody_has_confirmed_has_the_command_that_does(regions: Regions) -> None:
    """As after a power cut of everything."""
    for region in (regions.west, regions.east):
        region.kill_nodes()
    for node in regions.west.nodes.values():
        node.start()
    found = findings(regions.west, HOLDFAST_DEPLOYMENT='{"command": "holdfast-deploy <playbook> -i mine"}')
    assert "holdfast-deploy runbooks/open_region.yml -i mine --check -e to=west" in found["NoRegionServes"]
    assert "docker compose" in found["ZoneNotReady"]


def test_a_wrong_password_and_a_foreign_certificate_are_told_from_dead_nodes(tmp_path: Path) -> None:
    ca, other = authority(tmp_path, "ca"), authority(tmp_path, "other")
    mine, foreign = (certificate(tmp_path, of, f"of-{of.name}", "IP:127.0.0.1") for of in (ca, other))
    cluster = Cluster(tmp_path, Tls(ca.with_suffix(".crt"), *mine))
    try:
        cluster.start()
        assert "password" in findings(cluster, REDIS_USERNAME="nobody")["NodeDown db_g1"]
        found = findings(cluster, REDIS_TLS_CA_FILE=str(other.with_suffix(".crt")))
        assert "its certificate" in found["NodeDown db_g1"]
        assert "rotate_certificates.yml" in found["NodeDown db_g1"]
        cert, key = map(str, foreign)
        found = findings(cluster, REDIS_TLS_CERT_FILE=cert, REDIS_TLS_KEY_FILE=key)
        assert "client certificate" in found["NodeDown db_g1"]
    finally:
        cluster.stop()


def test_a_host_that_is_silent_is_told_from_a_node_that_is(cluster: Cluster, monkeypatch: pytest.MonkeyPatch) -> None:
    """The kernel answers no further connection to a server whose queue is full."""
    access = load_redis(cluster.env("cp"))
    with socket.create_server(("127.0.0.1", 0), backlog=0) as server, contextlib.ExitStack() as waiting:
        address = Address(*server.getsockname())
        assert bare.reach(address, access) == HUNG
        for _ in range(3):
            client = waiting.enter_context(socket.socket())
            client.setblocking(False)
            client.connect_ex((address.host, address.port))
        for answers, said in ((True, HUNG), (False, SILENT)):
            monkeypatch.setattr(bare, "pings", lambda _host, answers=answers: answers)
            assert bare.reach(address, access) == said
    assert bare.reach(address, access) == REFUSED


ALERT = {
    "labels": {"alertname": "DiskFills", "severity": "warning", "instance": "a1", "mountpoint": "/"},
    "annotations": {"summary": "/ of a1 fills.", "notice": "Nothing yet.", "first": "df -h"},
    "state": "firing",
    "activeAt": "2026-01-01T00:00:00.123456789Z",
}
HEARTBEAT = {**ALERT, "labels": {"alertname": "Watchdog"}, "annotations": {"receivers": "0"}}


class Monitor(http.server.BaseHTTPRequestHandler):
    """Answers as Prometheus does. A real one is asked on the lab."""

    def do_GET(self) -> None:
        allowed = self.headers["Authorization"] == "Basic aG9zdHM6cHc=" and self.path == "/api/v1/alerts"
        pending = {**ALERT, "labels": {"alertname": "NodeDown"}, "state": "pending"}
        self.send_response(200 if allowed else 401)
        self.end_headers()
        self.wfile.write(json.dumps({"data": {"alerts": [HEARTBEAT, ALERT, pending]}}).encode())

    def log_message(self, *_: object) -> None:
        pass


@pytest.mark.parametrize(("password", "found"), [("pw", ["DiskFills"]), ("old", ["MonitoringBroken"])])
def test_what_monitors_say_is_there_too(cluster: Cluster, password: str, found: list[str]) -> None:
    app = cluster.run("serve")
    with http.server.ThreadingHTTPServer(("127.0.0.1", 0), Monitor) as server:
        threading.Thread(target=server.serve_forever, daemon=True).start()
        given = {"addresses": [f"http://127.0.0.1:{server.server_port}"], "username": "hosts", "password": password}
        (cluster.secrets / "monitors.json").write_text(json.dumps(given))
        proxies = dict.fromkeys(("http_proxy", "https_proxy"), "http://127.0.0.1:1") | {"no_proxy": ""}
        code, said = health(cluster, LISTEN=f"127.0.0.1:{app.port}", **proxies)
        server.shutdown()
    assert code == 3
    assert [block.split()[1] for block in said.split("\n\n")[1:]] == found
    assert ("disks, clocks" in said) == (password == "old")
    assert ("monitoring_receivers" in said) == (password == "pw")


def test_while_a_region_is_put_back_to_a_moment(east: Restorable) -> None:
    """Nobody is served meanwhile, and it says so at each step; afterwards nothing is wrong."""
    app = east.run("serve")
    wait_for("serves", app.ready)
    east.collect()
    app.write("k", "first")
    moment = east.moment_between()
    app.write("k", "second")
    east.collect()
    beside = {"LISTEN": f"127.0.0.1:{app.port}"}
    east.fence(2)
    assert "east was fenced at region epoch 2" in findings(east, **beside)["NoRegionServes"]
    for name in east.nodes:
        east.put_back(name, moment)
        assert list(findings(east, **beside)) == ["NoRegionServes"]
    east.adopt(3, "--to", shown(moment))
    wait_for("serves", lambda: app.read("k").status == 200)
    wait_for("nothing is wrong", lambda: findings(east, **beside) == {})


def test_a_node_whose_record_is_damaged(cluster: Cluster) -> None:
    cluster.nodes["db_g2"].client().hset("holdfast:guard", "region_epoch", "three")
    assert "holdfast bootstrap" in findings(cluster)["NodeNotVoting db_g2"]
