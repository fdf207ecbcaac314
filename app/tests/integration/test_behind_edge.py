"""Real app instances behind a real HAProxy with the edge's configuration: keep-alive, Unix sockets and rollouts."""

import csv
import os
import signal
import socket
import subprocess
import threading
from collections import Counter
from concurrent.futures import ThreadPoolExecutor
from contextlib import closing, contextmanager
from http.client import HTTPConnection
from pathlib import Path
from urllib.request import urlopen

import pytest

from holdfast.slow import readings

from tests.support.edge_config import haproxy_config, on_loopback
from tests.support.local_servers import free_port
from tests.support.service.cluster import SRC, TOKENS, App
from tests.support.waiting import wait_for

ROOT = SRC.parents[1]
TO_FIRST = {"Cookie": "HOLDFAST_REPLICA=a-cp-1"}


class Zone:
    """An edge without TLS, and its two CP instances. Requests go to the edge."""

    request, read, write, delete = App.request, App.read, App.write, App.delete

    def __init__(self, cluster, directory):
        self.cluster, self.directory, self.apps, self.edge = cluster, directory, {}, None
        self.listen = {number: f"127.0.0.1:{free_port()}" for number in (1, 2)}
        addresses = {name: f"127.0.0.1:{free_port()}" for name in ("app_ap_1:8000", "app_ap_2:8000", "127.0.0.11:53")}
        addresses |= {f"app_cp_{number}:8000": address for number, address in self.listen.items()}
        config, ports = on_loopback(haproxy_config(edge_replicas=2), directory, addresses, free_port)
        (directory / "edge.cfg").write_text(config.replace(f" ssl crt {directory}/tls/tls.crt alpn h2,http/1.1", ""))
        self.port, self.metrics_port = ports[5001], ports[8405]

    def start_edge(self):
        command = [ROOT / ".venv/bin/haproxy", "-db", "-f", self.directory / "edge.cfg"]
        with (self.directory / "edge.log").open("w") as log:
            self.edge = subprocess.Popen(command, stdout=log, stderr=log)

    def replace(self, number, **settings):
        if number in self.apps:
            self.apps[number].stop()
        settings.setdefault("LISTEN_SOCKET", str(self.directory / f"app_cp_{number}.sock"))
        settings |= {"LISTEN": self.listen[number], "AUDIT_PSEUDONYMISE": "off", "NETWORK_TIMEOUT_SEC": "5"}
        self.apps[number] = self.cluster.run("serve", **settings)
        wait_for("the instance is ready", self.apps[number].ready)
        if self.edge:
            wait_for("the edge uses it", lambda: self.stats()["cp_zone", f"app_cp_{number}"]["status"] == "UP")

    def command(self, line):
        """The lines of HAProxy's response, or none if it does not listen yet."""
        with socket.socket(socket.AF_UNIX) as admin:
            if admin.connect_ex(str(self.directory / "admin.sock")):
                return []
            admin.sendall(f"{line}\n".encode())
            return admin.makefile().readlines()

    def stats(self):
        return {(row["# pxname"], row["svname"]): row for row in csv.DictReader(self.command("show stat"))}

    def total(self, field):
        """The sum of one of HAProxy's counters over all backends."""
        return sum(int(row[field]) for (_, server), row in self.stats().items() if server == "BACKEND")

    def uses_sockets(self):
        """Send a write, and return whether it went to a Unix socket."""
        before = self.stats()["cp_writes", "BACKEND"]["stot"]
        assert self.delete("probe").status == 200
        return self.stats()["cp_writes", "BACKEND"]["stot"] != before

    def commits(self):
        return [entry for app in self.cluster.apps for entry in app.entries() if entry["event"] == "CP_COMMIT"]


@contextmanager
def running(cluster, directory, **settings):
    zone = Zone(cluster, directory)
    for number in zone.listen:
        zone.replace(number, **settings)
    zone.start_edge()
    try:
        wait_for("the edge listens", zone.stats)
        yield zone
    finally:
        zone.edge.kill()
        zone.edge.wait()


@pytest.fixture(scope="module")
def shared_zone(shared, tmp_path_factory):
    with running(shared, tmp_path_factory.mktemp("edge")) as zone:
        yield zone


@pytest.fixture
def zone(shared_zone):
    wait_for("writes use the sockets", shared_zone.uses_sockets, pause=0.2)
    return shared_zone


@pytest.mark.parametrize("size", [1, 1_000_000], ids=["fast path", "full parser"])
def test_a_write_on_the_socket_is_audited_with_the_address_that_the_edge_saw(zone, size):
    headers = {"Authorization": f"Bearer {TOKENS['boss']}", "X-Forwarded-For": "127.0.0.9"}
    with closing(HTTPConnection("127.0.0.1", zone.port, source_address=("127.0.0.7", 0))) as connection:
        connection.request("POST", f"/write/size{size}", b"v" * size, headers)
        assert connection.getresponse().status == 200
    assert [entry["client"] for entry in zone.commits() if entry["key"] == f"size{size}"] == ["127.0.0.7"]


@pytest.mark.parametrize(("token", "status"), [("boss", 413), ("wrong", 401)])
def test_a_client_that_is_still_uploading_gets_its_rejection(zone, token, status):
    for _ in range(3):
        assert zone.request("POST", "/write/large", b"v" * (8 << 20), token).status == status


def test_an_ap_instance_at_a_cp_instances_address_gets_no_requests(shared, tmp_path_factory):
    with running(shared, tmp_path_factory.mktemp("edge")) as zone:
        zone.apps[1].stop()
        wait_for("the edge notices", lambda: zone.stats()["cp_zone", "app_cp_1"]["status"] == "DOWN")
        ap = shared.run("serve", "ap", LISTEN=zone.listen[1])
        wait_for("the AP instance is ready", ap.ready)

        def answered_check():  # a check times out if it arrives while the worker starts
            status = zone.stats()["cp_zone", "app_cp_1"]["check_status"]
            return status.startswith("L7") and status != "L7TOUT" and status

        assert wait_for("the instance answers a check", answered_check) == "L7RSP"
        assert zone.request("POST", "/write/swapped", b"v", headers=TO_FIRST).json["mode"] == "cp"


@pytest.mark.parametrize(("mode", "other"), [("cp", "ap"), ("ap", "cp")])
def test_an_instance_fails_an_older_edges_check_for_the_other_mode(shared, mode, other):
    app = shared.run("serve", mode)
    wait_for("the instance is ready", app.ready)
    assert app.request("GET", "/health", headers={"Host": f"{mode}.edge"}).status == 200
    refused = app.request("GET", "/health", headers={"Host": f"{other}.edge"})
    assert (refused.status, refused.json["reason"]) == (503, "wrong_mode")


@pytest.mark.parametrize("size", [1, 1_000_000], ids=["fast path", "full parser"])
def test_an_ap_instance_refuses_a_cp_write_that_arrives_before_the_next_check(shared, tmp_path_factory, size):
    with running(shared, tmp_path_factory.mktemp("edge"), LISTEN_SOCKET="") as zone:
        ap = shared.run("serve", "ap")
        wait_for("the AP instance is ready", ap.ready)
        zone.command(f"disable health cp_zone/app_cp_1; set server cp_zone/app_cp_1 addr 127.0.0.1 port {ap.port}")
        refused = zone.request("POST", "/write/misrouted", b"v" * size, headers=TO_FIRST)
        assert (refused.status, refused.json["mode"], refused.code) == (503, "ap", "unavailable")
        assert ap.read("misrouted").status == 404


def test_a_draining_instance_still_accepts_on_its_socket(shared, tmp_path):
    app = shared.run("serve", LISTEN_SOCKET=str(tmp_path / "s"), DRAIN_SEC="20")
    wait_for("the instance is ready", app.ready)
    app.process.terminate()
    wait_for("it drains", lambda: not app.ready())
    with socket.socket(socket.AF_UNIX) as client:
        client.connect(str(tmp_path / "s"))
        client.sendall(b"GET /health/live HTTP/1.0\r\n\r\n")
        assert client.recv(1000).split()[1] == b"200"
    os.kill(app.process.pid, signal.SIGQUIT)


def test_instances_without_a_socket_get_their_writes_over_tcp(shared, tmp_path_factory):
    directory = tmp_path_factory.mktemp("edge")
    with running(shared, directory, LISTEN_SOCKET=str(directory / "missing/socket")) as zone:
        assert not zone.uses_sockets()  # before the first health check
        assert "SOCKET_UNAVAILABLE" in {entry["event"] for entry in zone.apps[1].entries()}
        zone.replace(2)
        wait_for("one socket is up", lambda: zone.stats()["cp_writes", "app_cp_2"]["check_status"] == "L7OK")
        served = {zone.write("mixed", "v").headers["Set-Cookie"] for _ in range(6)}
        assert len(served) == 2


def test_only_reads_without_a_body_reuse_connections(zone):
    for _ in range(10):
        assert zone.read("absent").status == 404
    reused = zone.total("reuse")
    assert reused >= 5
    for method in ("POST", "PUT", "DELETE", "LOCK", "UNLOCK") * 2:
        assert zone.request(method, "/v1/kv/reuse").status < 500
    assert zone.request("GET", "/read/absent", b"body").status == 404
    assert zone.total("reuse") == reused


def test_slow_reports_the_timings_of_reads_until_they_are_outdated(zone, monkeypatch):
    with ThreadPoolExecutor() as pool:
        list(pool.map(zone.read, ["absent"] * 20))
    with urlopen(f"http://127.0.0.1:{zone.metrics_port}/metrics?scope=server") as response:
        text = "".join(line for line in map(bytes.decode, response) if "cp_reads" in line or "_status" in line)
    timings, ready = readings.edge(text)
    assert timings["total"] > 0
    assert ready >= {"app_cp_1", "app_cp_2"}
    monkeypatch.setattr(readings, "UNUSED_SEC", -1)
    assert readings.edge(text)[0]["total"] == 0


def test_when_an_instance_dies_a_read_is_retried_and_a_write_is_not(zone):
    assert zone.write("crash", "before").status == zone.read("crash", headers=TO_FIRST).status == 200
    master = zone.apps[1].process.pid
    worker = int(Path(f"/proc/{master}/task/{master}/children").read_text())
    os.kill(worker, signal.SIGSTOP)
    with ThreadPoolExecutor() as pool:
        try:
            read = pool.submit(zone.read, "crash", headers=TO_FIRST)
            # No body, because HAProxy can retry only a request that arrived in one piece.
            write = pool.submit(zone.request, "POST", "/write/crash/after", headers=TO_FIRST)
            wait_for("both are in flight", lambda: zone.total("scur") == 2)
        finally:
            for pid in (master, worker):
                os.kill(pid, signal.SIGKILL)
    zone.replace(1)
    assert (write.result().status, write.result().code) == (502, "outcome_unknown")
    assert read.result().json["value"] == zone.read("crash").json["value"] == "before"


@pytest.mark.long
def test_a_rollout_from_76714929_and_its_rollback_fail_no_request(cluster, older, tmp_path_factory):
    done, written = threading.Event(), Counter()

    def client(key, headers):
        while not done.wait(0.02):
            written[key] += 1
            assert zone.write(key, str(written[key]), headers=headers).status == 200
            assert zone.read(key, headers=headers).json["value"] == str(written[key])

    with (
        running(cluster, tmp_path_factory.mktemp("edge"), DRAIN_SEC="5", **older) as zone,
        ThreadPoolExecutor() as pool,
    ):
        clients = [pool.submit(client, "free", {}), pool.submit(client, "sticky", TO_FIRST)]
        try:
            for number, release in [(1, {}), (2, {}), (1, older), (2, older)]:
                zone.replace(number, DRAIN_SEC="5", **release)
                if (number, release) == (2, {}):
                    wait_for("writes use the sockets", zone.uses_sockets, pause=0.2)
        finally:
            done.set()
        for finished in clients:
            finished.result()
    assert Counter(entry["key"] for entry in zone.commits() if entry["key"] != "probe") == written
