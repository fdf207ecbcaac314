"""An edge that cannot serve ends its clients' connections: a real HAProxy and real HTTP libraries, with a stand-in for
the service.
"""

import http.client
import socket
import ssl
import subprocess
import threading
import time
from contextlib import ExitStack, closing
from http.server import ThreadingHTTPServer

import h2.connection
import h2.events
import httpx
import pytest
import requests

from tests.support import ROOT
from tests.support.authority import Authority, pem
from tests.support.edge_config import VARIABLES, haproxy_config, on_loopback
from tests.support.fake_instance import FakeInstance
from tests.support.local_servers import free_port, listens
from tests.support.waiting import wait_for


class Service(FakeInstance):
    """A fake service.

    /read/<status> returns that status, /read/slow waits for `server.release`, and /read/broken never responds.
    """

    def read(self):
        key = self.path.rpartition("/")[2]
        if key == "broken":
            return
        if key == "slow":
            self.server.release.wait()
        self.send_response(int(key) if key.isdigit() else 200)
        self.send_header("Content-Length", "0")
        if "/empty/" in self.path:
            self.send_header("Holdfast-State", "none")
        self.end_headers()

    do_LOCK = do_UNLOCK = read  # noqa: N815


class Edge:
    def __init__(self, place, ports, release):
        self.place, self.ports, self.port, self.release = place, ports, ports[5001], release
        self.url, self.ca_file = f"https://127.0.0.1:{self.port}", str(place / "ca.pem")

    def command(self, line):
        with socket.socket(socket.AF_UNIX) as admin:
            admin.connect(str(self.place / "admin.sock"))
            admin.sendall(f"{line}\n".encode())
            return admin.makefile().read()

    def set_health(self, state, backend="cp_zone"):
        """Set the instance's health in HAProxy directly, instead of waiting for a health check."""
        assert not self.command(
            f"disable health {backend}/app_cp_1; set server {backend}/app_cp_1 health {state}"
        ).strip()

    def statistic(self, name, proxy="cp 1"):
        """`proxy` is a name, and 1 for a frontend or 2 for a backend."""
        return int(self.command(f"show stat {proxy} -1 typed").partition(f".{name}.")[2].split()[0].rpartition(":")[2])

    def storm(self):
        """Open many connections at once, without TLS, so that even a busy machine reaches the rate."""
        for _ in range(500):
            with socket.socket(socket.AF_UNIX) as client:
                client.connect(str(self.place / "plain.sock"))
        wait_for(
            "the connection rate rises",
            lambda: self.statistic("rate") > 200,
            seconds=30,
            logs=[self.place / "edge.log"],
        )

    def uptime(self):
        return int(self.command("show info").partition("Uptime_sec:")[2].split()[0])

    def connections(self):
        """The number of connections accepted so far."""
        return self.statistic("conn_tot")


@pytest.fixture(scope="module")
def running_edge(tmp_path_factory):
    place, authority = tmp_path_factory.mktemp("edge"), Authority("Test root")
    (place / "tls").mkdir()
    (place / "tls/tls.crt").write_text("".join(map(pem, authority.issue(["127.0.0.1"]))))
    (place / "ca.pem").write_text(pem(authority.certificate))
    service = ThreadingHTTPServer(("127.0.0.1", 0), Service)
    service.socket.listen(100)
    service.release = threading.Event()
    threading.Thread(target=service.serve_forever, args=[0.01], daemon=True).start()
    backends = {f"app_{mode}_1:8000": f"127.0.0.1:{service.server_port}" for mode in ("cp", "ap")}
    config, ports = on_loopback(haproxy_config(edge_server_timeout_seconds=60), place, backends, free_port)
    (place / "edge.cfg").write_text(config.replace("frontend cp\n", f"frontend cp\n    bind {place}/plain.sock\n"))
    command = [ROOT / ".venv/bin/haproxy", "-db", "-f", place / "edge.cfg"]
    with (place / "edge.log").open("w") as log, subprocess.Popen(command, stdout=log, stderr=log) as process:
        try:
            wait_for(
                "the edge listens",
                lambda: listens(ports[5002]) and (place / "admin.sock").exists(),
                seconds=30,
                logs=[place / "edge.log"],
            )
            yield Edge(place, ports, service.release)
        finally:
            process.kill()
            service.shutdown()


@pytest.fixture
def edge(running_edge):
    running_edge.release.clear()
    for backend in ("cp_zone", "cp_live"):
        running_edge.set_health("up", backend)
    logs = [running_edge.place / "edge.log"]
    wait_for("earlier tests' connection rate falls", lambda: running_edge.statistic("rate") < 4, seconds=30, logs=logs)
    return running_edge


@pytest.fixture
def http1(edge):
    with requests.Session() as session:
        session.trust_env, session.verify = False, edge.ca_file
        yield lambda key: session.get(f"{edge.url}/read/{key}", timeout=30).status_code


@pytest.fixture
def http2(edge):
    tls = ssl.create_default_context(cafile=edge.ca_file)
    with httpx.Client(http1=False, http2=True, verify=tls, trust_env=False, timeout=30) as client:
        yield lambda key: client.get(f"{edge.url}/read/{key}").status_code


class Streams:
    """One HTTP/2 connection, with control over which requests are in flight together."""

    def __init__(self, edge):
        tls = ssl.create_default_context(cafile=edge.ca_file)
        tls.set_alpn_protocols(["h2"])
        self.socket = tls.wrap_socket(
            socket.create_connection(("127.0.0.1", edge.port), 30), server_hostname="127.0.0.1"
        )
        self.protocol, self.statuses, self.ended = h2.connection.H2Connection(), {}, False
        self.protocol.initiate_connection()

    def send(self, *keys):
        streams = []
        for key in keys:
            streams.append(self.protocol.get_next_available_stream_id())
            headers = {":method": "GET", ":scheme": "https", ":authority": "edge", ":path": f"/read/{key}"}
            self.protocol.send_headers(streams[-1], list(headers.items()), end_stream=True)
        self.socket.sendall(self.protocol.data_to_send())
        return streams

    def receive(self, streams):
        """Return each stream's status, or None if the connection ended before its response."""
        while not self.ended and not self.statuses.keys() >= set(streams):
            data = self.socket.recv(65536)
            self.ended = not data
            for event in self.protocol.receive_data(data):
                if isinstance(event, h2.events.ResponseReceived):
                    self.statuses[event.stream_id] = int(dict(event.headers)[b":status"])
        return [self.statuses.get(stream) for stream in streams]


@pytest.mark.parametrize(
    ("down", "key", "status"),
    [([], 503, 503), ([], 504, 504), ([], "broken", 502), (["cp_zone"], 429, 429), (["cp_zone", "cp_live"], 200, 503)],
)
def test_http1_reconnects_after_the_error(edge, http1, down, key, status):
    assert http1(200) == 200
    before = edge.connections()
    for backend in down:
        edge.set_health("down", backend)
    assert [http1(key), http1(key)] == [status, status]
    assert edge.connections() == before + 1


@pytest.mark.parametrize(("down", "status"), [(["cp_zone"], 503), (["cp_zone"], 429), (["cp_zone", "cp_live"], 503)])
def test_http2_gets_the_error_and_then_reconnects(edge, http2, down, status):
    assert http2(200) == 200
    before = edge.connections()
    for backend in down:
        edge.set_health("down", backend)
    assert http2(status) == status
    with pytest.raises(httpx.TransportError):
        http2(status)
    assert http2(status) == status
    assert edge.connections() == before + 1


def test_a_serving_edge_keeps_connections(edge, http1, http2):
    before = edge.connections()
    for get, statuses in ((http1, [200, 404, 412, 429, 200]), (http2, [200, 429, 503, 504, 200])):
        assert [get(status) for status in statuses] == statuses
    assert edge.connections() == before + 2


@pytest.mark.parametrize("health", ["up", "down"])
def test_a_reconnect_storm_is_damped_but_no_client_stays_with_an_edge_that_cannot_serve(edge, health):
    tls = ssl.create_default_context(cafile=edge.ca_file)

    def connection():
        return closing(http.client.HTTPSConnection("127.0.0.1", edge.port, context=tls, timeout=30))

    def closed_after(status, client):
        client.request("GET", f"/read/{status}")
        with client.getresponse() as response:
            assert response.status == status
            return response.will_close

    with connection() as old, connection() as new:
        assert not closed_after(200, old)
        opened = edge.uptime()
        wait_for(
            "a second passes on the edge",
            lambda: edge.uptime() > opened + 1,
            seconds=30,
            logs=[edge.place / "edge.log"],
        )
        edge.set_health(health)
        new.connect()
        edge.storm()
        assert not closed_after(503, new)
        assert closed_after(503, old) == (health == "down")


def test_a_client_without_backoff_costs_a_standby_few_handshakes(edge, http1):
    edge.set_health("down")
    before, started = edge.connections(), time.monotonic()
    assert {http1(503) for _ in range(100)} == {503}
    assert edge.connections() - before <= 12 * (time.monotonic() - started + 1.5)


def test_an_edge_with_a_long_queue_keeps_the_connections_that_it_refuses(edge, http1):
    clients = [Streams(edge), Streams(edge)]
    with clients[0].socket, clients[1].socket:
        queued = [client.send(*["slow"] * 60) for client in clients]
        wait_for("the queue", lambda: edge.statistic("scur", "cp_reads 2") == 120)
        before = edge.connections()
        assert [http1(503), http1(503)] == [503, 503]
        opened = edge.connections() - before
        edge.release.set()
        for client, streams in zip(clients, queued, strict=True):
            assert set(client.receive(streams)) == {200}
    assert opened == 1


def test_a_stream_in_flight_gets_its_response_before_the_connection_ends(edge):
    client = Streams(edge)
    with client.socket:
        slow = client.send("slow")
        edge.set_health("down")
        for _ in range(3):
            assert client.receive(client.send(503)) == [503]
        edge.release.set()
        assert client.receive(slow) == [200]
        assert client.receive(client.send(503)) == [None]


def test_an_unhealthy_edge_closes_an_http2_connection_that_is_never_idle(edge):
    client = Streams(edge)
    with client.socket:
        edge.set_health("down")
        assert client.receive(client.send(*[503] * 10)) == [503] * 10
        assert client.receive(client.send(*[503] * 10)) == [503] * 9 + [None]


@pytest.mark.parametrize(("agent", "connections"), [("holdfast-dns", 1), ("an application", 2)])
def test_only_the_name_servers_health_checks_keep_their_connection_to_a_standby(edge, agent, connections):
    edge.set_health("down")
    before = edge.connections()
    with requests.Session() as session:
        session.trust_env, session.verify = False, edge.ca_file
        for _ in range(2):
            session.get(f"{edge.url}/health", headers={"User-Agent": agent}, timeout=30)
    assert edge.connections() == before + connections


def test_tfstate_requests_close_their_connection_and_an_older_apps_404_becomes_400(edge):
    with requests.Session() as session:
        session.trust_env, session.verify = False, edge.ca_file
        before = edge.connections()
        empty, older = (session.get(f"{edge.url}/v1/tfstate/{key}/404", timeout=30) for key in ("empty", "older"))
        assert (empty.status_code, edge.connections() - before) == (404, 2)
        assert (older.status_code, older.json()["error"]["code"]) == (400, "not_supported")
        for method in ("LOCK", "UNLOCK"):
            assert (
                session.request(method, f"{edge.url}/v1/tfstate/broken", timeout=30).json()["error"]["code"]
                == "outcome_unknown"
            )


def test_pooled_connections_do_not_fill_the_edge(edge):
    tls, limit = ssl.create_default_context(cafile=edge.ca_file), VARIABLES["edge_maxconn"]
    with ExitStack() as pool:

        def is_kept(port):
            client = pool.enter_context(
                closing(http.client.HTTPSConnection("127.0.0.1", port, context=tls, timeout=20))
            )
            client.request("GET", "/read/200")
            with client.getresponse() as response:
                assert response.status == 200
                return not response.will_close

        assert 0.8 * limit < sum(is_kept(edge.port) for _ in range(limit + 5)) < limit
        assert is_kept(edge.ports[5002])


def test_a_full_port_blocks_neither_the_other_mode_nor_liveness_and_metrics(edge):
    limit = VARIABLES["edge_maxconn"]
    with ExitStack() as silent, requests.Session() as session:
        session.trust_env, session.verify = False, edge.ca_file
        for _ in range(limit + 5):
            silent.enter_context(socket.create_connection(("127.0.0.1", edge.port), 30))
        wait_for(
            "the connection limit is reached",
            lambda: edge.statistic("scur") >= limit,
            seconds=30,
            logs=[edge.place / "edge.log"],
        )
        for scheme, port, path in (("https", 5002, "read/200"), ("http", 8404, "alive"), ("http", 8405, "metrics")):
            response = session.get(f"{scheme}://127.0.0.1:{edge.ports[port]}/{path}", timeout=20)
            assert response.status_code == 200
        for metric in ("current", "limit"):  # EdgeNearlyFull compares them
            assert f'haproxy_frontend_{metric}_sessions{{proxy="cp"}} {limit}\n' in response.text
