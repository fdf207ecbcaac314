"""Access control for a host's metrics: real HAProxy, redis_exporter, node_exporter and Redis, and a fake service."""

import gzip
import http.client
import json
import re
import ssl
import subprocess
from collections.abc import Iterator
from pathlib import Path
from typing import Any

import pytest
import yaml

from tests.support import ROOT
from tests.support.local_servers import Page, certificate, create_ca, free_port, http_server, listens
from tests.support.plays import run_play
from tests.support.redis_tasks import node
from tests.support.waiting import wait_for

DEBIAN = ROOT / ".venv/debian"
ROLE = ROOT / "roles/exporters"
PASSWORD = "of the user that reads counters, 32"
#: Names of client certificates. The private CA signs both.
MONITOR, SERVICE = "monitoring.lab-ops1", "registry.lab-b1"


class Host:
    """A zone host with both metrics ports.

    ``clients`` maps certificate names to TLS contexts; '' has no certificate.
    """

    def __init__(self, place: Path) -> None:
        self.place, self.processes = place, []
        create_ca(place)
        self.clients = {name: certificate(place, name) for name in (MONITOR, SERVICE)}
        self.clients[""] = ssl.create_default_context(cafile=str(place / "ca.pem"))
        self.service = http_server(lambda path: path)
        self.ports = {name: free_port() for name in ("host", "containers", "redis", "redis_exporter", "alive")}

    def start(self) -> None:
        own = self.place / MONITOR
        files = [f"{own}/{name}" for name in ("tls.crt", "tls.key", "ca.pem")]
        tls = [
            "--tls-port",
            str(self.ports["redis"]),
            "--tls-cert-file",
            files[0],
            "--tls-key-file",
            files[1],
            "--tls-ca-cert-file",
            files[2],
        ]
        process, client = node(self.place / "db_g1", *tls)
        self.processes.append(process)
        rights = ["+ping", "+info", "+dbsize", "+latency|latest", "+slowlog|len"]
        client.execute_command("ACL", "SETUSER", "metrics", "on", f">{PASSWORD}", "-@all", *rights)
        self.write()
        self.run(
            DEBIAN / "prometheus-redis-exporter/usr/bin/prometheus-redis-exporter",
            f"-web.listen-address=127.0.0.1:{self.ports['redis_exporter']}",
            *(
                word.replace("/run/secrets", str(self.place)).replace("/etc/holdfast/tls", str(own))
                for word in self.redis_exporter_arguments
            ),
        )
        self.run(ROOT / ".venv/bin/haproxy", "-db", "-f", self.place / "haproxy.cfg")
        self.run(DEBIAN / "prometheus-node-exporter/usr/bin/prometheus-node-exporter", *self.arguments)
        for port in (self.ports["host"], self.ports["containers"], self.ports["redis_exporter"]):
            self.wait_for(port)

    def write(self) -> None:
        """Render the role's templates, with this test's paths and addresses."""
        given = {
            "exporters_monitors": [{"name": "lab-ops1", "address": "127.0.0.1"}],
            "exporters_containers": ["app_cp_1"],
            "exporters_nodes": [{"name": "db_g1", "host": "a", "address": "127.0.0.1", "port": self.ports["redis"]}],
            "exporters_redis_password": PASSWORD,
            "exporters_host_port": self.ports["host"],
            "exporters_image": "edge",
            "exporters_nodes_image": "redis_node",
        }
        tasks: list[dict[str, Any]] = [
            {"ansible.builtin.template": {"src": str(ROLE / f"templates/{name}.j2"), "dest": str(self.place / name)}}
            for name in ("haproxy.cfg", "web.yml", "node-exporter.env", "exporters.yaml")
        ]
        tasks.append(
            {
                "ansible.builtin.copy": {
                    "content": "{{ __exporters_passwords | to_json }}",
                    "dest": str(self.place / "passwords.json"),
                }
            }
        )
        files = [str(ROLE / "defaults/main.yml"), str(ROLE / "vars/main.yml")]
        done = run_play(self.place, {"vars_files": files, "vars": given, "tasks": tasks}, "-e", json.dumps(given))
        assert done.returncode == 0, done.stdout + done.stderr
        service = f"127.0.0.1:{self.service.server_address[1]}"
        self.replace_in("haproxy.cfg", {
            "bind :9101": f"bind 127.0.0.1:{self.ports['containers']}",
            "bind 127.0.0.1:8404": f"bind 127.0.0.1:{self.ports['alive']}",
            "/etc/haproxy/tls": str(self.place / MONITOR),
            "app_cp_1:8000": service,
            "edge:8405": service,
            "node_metrics:9121": f"127.0.0.1:{self.ports['redis_exporter']}",
        })  # fmt: skip
        self.replace_in("web.yml", {"/etc/holdfast/exporters": str(self.place / MONITOR)})
        self.replace_in("node-exporter.env", {"/etc/holdfast/exporters": str(self.place)})
        self.redis_exporter_arguments = yaml.safe_load((self.place / "exporters.yaml").read_text())["services"][
            "node_metrics"
        ]["command"]
        words = (self.place / "node-exporter.env").read_text().partition('ARGS="')[2].rstrip('"\n').split()
        self.arguments = [word for word in words if "systemd" not in word]  # no systemd here

    def replace_in(self, name: str, changes: dict[str, str]) -> None:
        text = (self.place / name).read_text()
        for ours, here in changes.items():
            assert ours in text, (name, ours)
            text = text.replace(ours, here)
        (self.place / name).write_text(text)

    def run(self, *command: str | Path) -> None:
        with (self.place / f"{Path(command[0]).name}.log").open("w") as log:
            self.processes.append(subprocess.Popen([*map(str, command)], stdout=log, stderr=log))

    def wait_for(self, port: int) -> None:
        wait_for("the exporter listens", lambda: listens(port), logs=self.place.glob("*.log"))

    def scrape(self, port: str, path: str, client: str = MONITOR, method: str = "GET") -> tuple[int, str]:
        """Return (status, body), or (0, '') if the connection is rejected."""
        link = http.client.HTTPSConnection("127.0.0.1", self.ports[port], context=self.clients[client], timeout=30)
        try:
            link.request(method, path)
            answer = link.getresponse()
            return answer.status, answer.read().decode()
        except (ssl.SSLError, ConnectionError):
            return 0, ""
        finally:
            link.close()

    def stop(self) -> None:
        for process in self.processes:
            process.kill()
            process.wait()
        self.service.shutdown()


@pytest.fixture(scope="module")
def host(tmp_path_factory) -> Iterator[Host]:
    made = Host(tmp_path_factory.mktemp("host"))
    try:
        made.start()
        yield made
    finally:
        made.stop()


def test_a_monitor_can_scrape_the_service_the_edge_and_the_nodes(host):
    assert host.scrape("containers", "/app_cp_1/metrics") == (200, "/metrics")
    assert host.scrape("containers", "/edge/metrics?metrics=haproxy_up") == (200, "/metrics?metrics=haproxy_up")
    status, text = host.scrape("containers", "/db_g1/metrics")
    assert status == 200 and "redis_up 1\n" in text and "redis_memory_used_bytes" in text, text[:500]
    assert 'redis_exporter_last_scrape_error{err=""} 0' in text


@pytest.mark.parametrize("container", ["app_cp_1", "edge", "db_g1"])
def test_metrics_are_compressed_once_for_a_monitor_that_accepts_it(host, container, monkeypatch):
    monkeypatch.setattr(Page, "protocol_version", "HTTP/1.1")  # HAProxy compresses no HTTP/1.0 response
    monkeypatch.setattr(
        host.service, "body", lambda _path: "".join(f"# HELP requests_{n}\nrequests_{n} 0\n" for n in range(2000))
    )
    link = http.client.HTTPSConnection("127.0.0.1", host.ports["containers"], context=host.clients[MONITOR], timeout=30)
    link.request("GET", f"/{container}/metrics", headers={"Accept-Encoding": "gzip"})
    sent = link.getresponse().read()
    link.close()
    text = gzip.decompress(sent)
    assert text.startswith(b"# HELP") and len(sent) < len(text) / 2


def test_a_monitor_can_scrape_the_host(host):
    status, text = host.scrape("host", "/metrics")
    assert status == 200 and "node_memory_MemAvailable_bytes" in text


@pytest.mark.parametrize(
    ("method", "path"),
    [
        ("GET", "/metrics"),
        ("GET", "/app_cp_1/circuit-breaker"),
        ("GET", "/app_cp_1/metrics/"),
        ("GET", "/app_cp_1/metrics/../circuit-breaker"),
        ("GET", "/app_cp_9/metrics"),
        ("GET", "/scrape?target=rediss://127.0.0.1:1"),
        ("GET", "/node_metrics/metrics"),
        ("POST", "/app_cp_1/metrics"),
    ],
)
def test_other_paths_and_methods_are_rejected(host, method, path):
    status, text = host.scrape("containers", path, method=method)
    assert status in (404, 405) and "/" not in text


def test_the_client_cannot_choose_the_redis_target(host):
    """redis_exporter sends the password to whatever address it is given."""
    status, text = host.scrape("containers", "/db_g1/metrics?target=rediss://metrics@127.0.0.1:1")
    assert status == 200 and "redis_up 1\n" in text


@pytest.mark.parametrize(
    ("port", "path", "refused"), [("containers", "/app_cp_1/metrics", 403), ("host", "/metrics", 0)]
)
def test_clients_without_a_monitor_certificate_are_rejected(host, port, path, refused):
    assert host.scrape(port, path)[0] == 200
    assert host.scrape(port, path, SERVICE)[0] == refused
    assert host.scrape(port, path, "") == (0, "")


def test_attached_volumes_are_measured(host, tmp_path):
    """Uses a fake mount table, with plain directories as mount points."""
    mounts = ["/mnt/volume-1", "/media/data", "/var/lib/docker", "/var/lib/docker/plugins", "/run/lock"]
    (tmp_path / "proc/1").mkdir(parents=True)
    for mount in mounts:
        (tmp_path / "root" / mount[1:]).mkdir(parents=True)
    (tmp_path / "proc/1/mounts").write_text("".join(f"/dev/sdb {mount} ext4 rw 0 0\n" for mount in mounts))
    (tmp_path / "proc/1/mountinfo").write_text(
        "".join(f"2 1 8:16 / {mount} rw - ext4 /dev/sdb rw\n" for mount in mounts)
    )
    port = free_port()
    host.run(
        DEBIAN / "prometheus-node-exporter/usr/bin/prometheus-node-exporter",
        *(word for word in host.arguments if not word.startswith("--web.")),
        *(f"--web.listen-address=127.0.0.1:{port}", f"--path.procfs={tmp_path}/proc", f"--path.rootfs={tmp_path}/root"),
        *("--collector.disable-defaults", "--collector.filesystem"),
    )
    host.wait_for(port)
    link = http.client.HTTPConnection("127.0.0.1", port, timeout=30)
    link.request("GET", "/metrics")
    measured = re.findall(r'^node_filesystem_avail_bytes.*mountpoint="(.*?)"', link.getresponse().read().decode(), re.M)
    link.close()
    assert sorted(measured) == sorted(mounts[:3])
