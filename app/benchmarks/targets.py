"""The systems under test, on 127.0.0.1: Holdfast as its roles deploy it, and etcd behind the same edge."""

from __future__ import annotations

import hashlib
import http.client
import json
import os
import re
import shutil
import socket
import ssl
import subprocess
import sys
from abc import ABC, abstractmethod
from collections.abc import Mapping
from functools import partial
from itertools import cycle
from pathlib import Path
from typing import Any

import yaml
from contention import EtcdCounter, HoldfastCounter, as_base64, etcd_swap
from load import BenchmarkError, Operation, request
from processes import Processes
from role_templates import render

ROOT = Path(__file__).resolve().parents[2]
sys.path.append(str(ROOT))
from tests.support.edge_config import on_loopback  # noqa: E402
from tests.support.local_servers import free_port  # noqa: E402
from tests.support.service import pki  # noqa: E402
from tests.support.service.cluster import PASSWORD, SECRET_KEY  # noqa: E402

HAPROXY, REDIS, ETCD = (ROOT / ".venv/bin" / name for name in ("haproxy", "redis-server-8", "etcd"))
KEYS = [f"bench-{number:04}" for number in range(1000)]
VALUE = "v" * 100
TOKEN = "benchmark-token-0001"  # noqa: S105
QUIET_TOKEN = "benchmark-token-0002"  # noqa: S105
#: The edge's ports inside its container.
EDGE_PORTS = {"cp": 5001, "ap": 5002}


class System(ABC):
    """One run of a system, with its files in ``directory`` and the roles of the checkout ``source``.

    With ``round_trip_ms`` it has three zones that far apart, and the edge spreads requests over all of them.
    """

    counter = HoldfastCounter

    def __init__(self, directory: Path, source: Path, round_trip_ms: float = 0) -> None:
        self.directory, self.source, self.round_trip_ms = directory, source, round_trip_ms
        self.processes = Processes(directory)
        self.tls = directory / "tls"
        self.tls.mkdir()
        authority = pki.authority(self.tls, "ca")
        self.cert, self.key = pki.certificate(self.tls, authority, "tls", "DNS:localhost,IP:127.0.0.1")
        self.ca = Path(shutil.copy(f"{authority}.crt", self.tls / "ca.pem"))

    @abstractmethod
    def start(self) -> dict[str, Operation]:
        """Start everything and wait until it is ready. Returns the operations by name, each write before its read."""

    def verify(self, sent: Mapping[str, int]) -> None:  # noqa: B027  optional
        """Check the stopped system's records against ``sent``, the number of requests per operation."""

    def _delayed_ports(self, ports: list[int]) -> dict[int, int]:
        """Map each port to a proxy port that adds the latency between zones, or to itself if there is none.

        Sets ``round_trip_ms`` to the measured value.
        """
        if not self.round_trip_ms:
            return {port: port for port in ports}
        command = [sys.executable, Path(__file__).with_name("distance.py"), self.round_trip_ms, *ports]
        self.processes.start("network", "network", [str(word) for word in command])
        log = self.processes.log("network")
        ready = json.loads(self.processes.wait_for("network", lambda: re.findall(r"(?m)^\{.*\}$", log.read_text()))[0])
        self.round_trip_ms = ready["round_trip_ms"]
        return dict(zip(ports, ready["ports"], strict=True))

    def _replicas(self) -> int:
        """Return the number of app instances to run per mode."""
        per_zone = yaml.safe_load((self.source / "roles/app/defaults/main.yml").read_text())["app_replicas"]
        return int(per_zone) * (3 if self.round_trip_ms else 1)

    def _edge_config(self, replicas: int) -> str:
        return render(self.source / "roles/edge", "haproxy.cfg.j2", edge_zone="a", edge_replicas=replicas)

    def _start_edge(self, config: str, addresses: Mapping[str, str]) -> dict[str, int]:
        """Start HAProxy and return the port of each mode.

        Servers are given by IP address, so HAProxy never queries its resolver.
        """
        resolver = {"127.0.0.11:53": f"127.0.0.1:{free_port()}"}
        config, ports = on_loopback(config, self.directory, {**addresses, **resolver}, free_port)
        path = self.directory / "haproxy.cfg"
        path.write_text(config)
        self.processes.start("haproxy", "edge", [HAPROXY, "-db", "-f", path])
        self.processes.wait_for("edge", partial(_listens, ports[EDGE_PORTS["cp"]]))
        return {mode: ports[port] for mode, port in EDGE_PORTS.items()}


class Holdfast(System):
    """One zone's edge and app instances, and the region's three nodes with their replicators."""

    def __init__(
        self, directory: Path, source: Path, workers: int | None, v1: bool = False, round_trip_ms: float = 0
    ) -> None:
        super().__init__(directory, source, round_trip_ms)
        self._workers, self._v1 = workers, v1
        self._instances: list[str] = []

    def start(self) -> dict[str, Operation]:
        nodes = {f"db_g{number}": free_port() for number in (1, 2, 3)}
        self._start_nodes(nodes)
        config = self._edge_config(self._replicas())
        ports = self._start_edge(config, self._start_service(nodes))
        if "backend cp_writes" in config:  # older checkouts have no Unix sockets
            self.processes.wait_for("edge", partial(self._uses_sockets, ports["cp"]))
        headers = {"Authorization": f"Bearer {TOKEN}"}
        writes = [request("POST", f"/write/{key}", headers, VALUE) for key in KEYS]
        reads = [request("GET", f"/read/{key}", headers) for key in KEYS]
        operations = {}
        for mode, port in ports.items():
            operations[f"{mode} write"] = Operation(port, writes)
            operations[f"{mode} read"] = Operation(port, reads, VALUE.encode())
            if self._v1:
                puts = [request("PUT", f"/v1/kv/{key}", headers, VALUE) for key in KEYS]
                gets = [request("GET", f"/v1/kv/{key}", headers) for key in KEYS]
                operations[f"{mode} v1 write"] = Operation(port, puts)
                operations[f"{mode} v1 read"] = Operation(port, gets, VALUE.encode())

        def swap(number: int, response: bytes = b"") -> bytes:
            condition = {"If-Match": f'"{_field("version", response)}"'} if response else {"If-None-Match": "*"}
            return request("PUT", f"/v1/kv/cas-{KEYS[number]}", headers | condition, VALUE)

        if (self.source / "roles/data_format").is_dir():  # older checkouts have no conditional writes
            operations["cp cas"] = Operation(ports["cp"], [swap(n) for n in range(len(KEYS))], successor=swap)
        return operations

    def verify(self, sent: Mapping[str, int]) -> None:
        audited = 0
        for name in self._instances:
            with self.processes.log(name).open() as log:
                entries = (json.loads(line) for line in log if '_COMMIT"' in line)
                audited += sum(entry["stream"] == "audit" and entry["operation"] == "write" for entry in entries)
        writes = sum(count for name, count in sent.items() if not name.endswith("read"))
        if audited != writes:
            raise BenchmarkError(f"{writes} writes were acknowledged, but the audit log has {audited}")

    def _uses_sockets(self, port: int) -> bool:
        """Whether the edge has switched writes from TCP to the Unix sockets. Probes with a write without a token."""
        _json(port, "POST", "/write/probe", ssl.create_default_context(cafile=self.ca))
        return '"backend":"cp_writes"' in self.processes.log("edge").read_text()

    def _start_nodes(self, nodes: Mapping[str, int]) -> None:
        role = self.source / "roles/redis_node"
        passwords = {f"redis_node_{user}_password": PASSWORD for user in ("operator", "replica", "service")}
        (self.directory / "users.acl").write_text(render(role, "users.acl.j2", **passwords))
        primary = {"item": {"name": "node"}, "redis_node_roles": {"node": "primary"}}
        primary["__redis_node_roles"] = primary["redis_node_roles"]  # its name in older checkouts
        (self.directory / "replication.conf").write_text(render(role, "replication.conf.j2", **primary, **passwords))
        shipped = render(role, "redis.conf.j2").replace("/etc/redis", str(self.directory))
        for name, port in nodes.items():
            data = self.directory / name
            data.mkdir()
            config = shipped
            for setting, value in {"tls-port": port, "bind": "127.0.0.1", "dir": data}.items():
                config = re.sub(rf"(?m)^{setting} .*", f"{setting} {value}", config)
            (data / "redis.conf").write_text(config)
            self.processes.start("redis", name, [REDIS, data / "redis.conf"])
        for name, port in nodes.items():
            self.processes.wait_for(name, partial(_listens, port))

    def _start_service(self, nodes: Mapping[str, int]) -> dict[str, str]:
        """Start the containers of the role's Compose file as processes. Returns the instances' addresses."""
        services = self._services(nodes)
        shutil.copytree(self.source / "app/src", self.directory / "src")  # keep bytecode out of the checkout
        holdfast = [sys.executable, "-m", "holdfast"]
        env = self._environment(services["app_cp_1"])
        done = subprocess.run([*holdfast, "bootstrap"], env=env, capture_output=True, text=True)  # noqa: S603
        if done.returncode != 0:
            raise BenchmarkError(f"holdfast bootstrap failed:\n{done.stdout}{done.stderr}")
        ports = {name: free_port() for name in services}
        serving = [name for name, service in services.items() if service["command"] == ["serve"]]
        addresses = {f"{name}:8000": f"127.0.0.1:{ports[name]}" for name in serving}
        if self.round_trip_ms:
            services = self._in_zones(services, nodes)
        for name, service in services.items():
            env = self._environment(service) | {"LISTEN": f"127.0.0.1:{ports[name]}"}
            self.processes.start(service["command"][0], name, [*holdfast, *service["command"]], env)
        self._instances = [name for name in serving if name in services]
        for name in services:
            path = "/health" if name in self._instances else "/health/live"
            self.processes.wait_for(name, partial(_json, ports[name], "GET", path))
        return addresses

    def _in_zones(self, services: Mapping[str, Any], nodes: Mapping[str, int]) -> dict[str, Any]:
        """Spread the CP instances over the zones: each reaches one node directly, and the others with added latency.

        AP instances are left out, because AP requests stay within a zone.
        """
        distant = self._delayed_ports(list(nodes.values()))
        for name, local in zip([name for name in services if name.startswith("app_cp_")], cycle(nodes)):
            listed = (f"{node}=127.0.0.1:{port if node == local else distant[port]}" for node, port in nodes.items())
            services[name]["environment"] |= {"NODES": ",".join(listed), "LOCAL_NODE": local}
        return {name: service for name, service in services.items() if not name.startswith("app_ap_")}

    def _services(self, nodes: Mapping[str, int]) -> dict[str, Any]:
        # Set a rate limit that is never reached, so that the benchmark still includes the cost of counting requests.
        token = {"name": "bench", "role": "write", "rate_limit": "1000000000 per hour;100000000 per minute"}
        tokens = [token | {"sha256": hashlib.sha256(TOKEN.encode()).hexdigest()}]
        tokens.append(token | {"name": "quiet", "sha256": hashlib.sha256(QUIET_TOKEN.encode()).hexdigest()})
        secrets = {"secret_key": SECRET_KEY, "redis_password": PASSWORD, "api_tokens": json.dumps(tokens)}
        (self.directory / "secrets").mkdir()
        for name, content in secrets.items():
            (self.directory / "secrets" / name).write_text(content)
        compose = render(
            self.source / "roles/app",
            "app.yaml.j2",
            app_image="holdfast:benchmark",
            app_region="bench",
            app_zone="a",
            app_replicas=self._replicas(),
            app_nodes=[{"name": name, "address": "127.0.0.1", "port": port} for name, port in nodes.items()],
            # List all nodes, so that each gets a replicator; the app instances use the first.
            app_local_nodes=list(nodes),
            app_secret_key=SECRET_KEY,
            app_redis_password=PASSWORD,
            app_api_tokens=tokens,
            app_drain_seconds=0,  # draining would only delay the shutdown
            __app_host={"format": 2},  # as in a new deployment
        )
        return dict(yaml.safe_load(compose)["services"])

    def _environment(self, service: Mapping[str, Any]) -> dict[str, str]:
        settings = service["environment"].items()
        env = {name: str(value).replace("/etc/holdfast/tls", str(self.tls)) for name, value in settings}
        env = {name: value.replace("/run/holdfast", str(self.directory)) for name, value in env.items()}
        if self._workers:
            env["WORKERS"] = str(self._workers)
        return env | {
            "PATH": os.environ["PATH"],
            "PYTHONPATH": str(self.directory / "src"),
            "PYTHONUNBUFFERED": "1",  # as in the image
            "SECRETS_DIR": str(self.directory / "secrets"),
        }


class Etcd(System):
    """Three members with mutual TLS for clients and peers, behind the edge's CP frontend."""

    counter = EtcdCounter

    def start(self) -> dict[str, Operation]:
        members = {f"etcd{number}": (free_port(), free_port(), free_port()) for number in (1, 2, 3)}
        distant = self._delayed_ports([peer for _, _, peer in members.values()])
        peers = ",".join(f"{name}=https://127.0.0.1:{distant[peer]}" for name, (_, _, peer) in members.items())
        for name, ports in members.items():
            gateway, grpc, peer = (f"https://127.0.0.1:{port}" for port in ports)
            command = [str(ETCD), f"--name={name}", f"--data-dir={self.directory / name}", f"--initial-cluster={peers}"]
            command += [f"--listen-peer-urls={peer}"]
            command += [f"--initial-advertise-peer-urls=https://127.0.0.1:{distant[ports[2]]}"]
            # With a port of its own, gRPC is served by grpc-go instead of the slower net/http.
            command += [f"--listen-client-http-urls={gateway}", f"--listen-client-urls={grpc}"]
            command += [f"--advertise-client-urls={grpc}"]
            for side in ("--", "--peer-"):
                command += [f"{side}cert-file={self.cert}", f"{side}key-file={self.key}"]
                command += [f"{side}trusted-ca-file={self.ca}", f"{side}client-cert-auth"]
            self.processes.start("etcd", name, command)
        gateways = [gateway for gateway, _, _ in members.values()]
        leader = self.processes.wait_for("etcd1", partial(self._leader, gateways))
        port = self._start_edge(self._routed_to(gateways if self.round_trip_ms else [leader]), {})["cp"]

        headers, value = {"Content-Type": "application/json"}, as_base64(VALUE)
        bodies = {key: {"key": as_base64(key)} for key in KEYS}
        writes = [request("POST", f"/write/{k}", headers, json.dumps(b | {"value": value})) for k, b in bodies.items()]
        reads = [request("POST", f"/read/{key}", headers, json.dumps(body)) for key, body in bodies.items()]

        def swap(number: int, response: bytes = b"") -> bytes:
            key, revision = f"cas-{KEYS[number]}", _field("revision", response) if response else None
            return request("POST", f"/v1/kv/{key}", headers, etcd_swap(key, VALUE, revision))

        return {
            "etcd write": Operation(port, writes),
            "etcd read": Operation(port, reads, value.encode()),
            "etcd cas": Operation(port, [swap(n) for n in range(len(KEYS))], b'"succeeded":true', swap),
        }

    def _leader(self, ports: list[int]) -> int | None:
        """The leader's port, once all members know a leader."""
        context = ssl.create_default_context(cafile=self.ca)
        context.load_cert_chain(self.cert, self.key)
        statuses = {port: _json(port, "POST", "/v3/maintenance/status", context) for port in ports}
        if not all(status and "leader" in status for status in statuses.values()):
            return None
        return next((port for port, s in statuses.items() if s["leader"] == s["header"]["member_id"]), None)

    def _routed_to(self, gateways: list[Any]) -> str:
        """The shipped configuration without Holdfast's instances, and with a first routing rule that selects etcd.

        In one zone requests go to the leader, which saves etcd a hop. Its connections are always reused, even if the
        edge closes those to Holdfast, as each would cost a TLS handshake.
        """
        config = self._edge_config(replicas=0)
        # Make the edge count etcd's servers: if it finds no servers, it closes every client's connection.
        config = config.replace("acl serving nbsrv(cp_zone)", "acl serving nbsrv(etcd)")
        config = config.replace("option http-server-close", "option http-keep-alive")
        config = re.sub(r"(?ms)^(frontend cp\n.*?)^( +(?:use|default)_backend )", r"\1    use_backend etcd\n\2", config)
        options = f"pool-purge-delay 1h check ssl verify required ca-file {self.ca} crt {self.cert}"
        servers = "\n".join(f"    server etcd_{port} 127.0.0.1:{port} {options}" for port in gateways)
        return f"""{config}
backend etcd
    balance leastconn
    http-reuse always
    http-request set-path /v3/kv/put if {{ path_beg /write/ }}
    http-request set-path /v3/kv/range if {{ path_beg /read/ }}
    http-request set-path /v3/kv/txn if {{ path_beg /v1/kv/ }}
    option httpchk GET /health
{servers}
"""


def _field(name: str, response: bytes) -> str:
    """Return the first JSON string field called ``name``. Uses a regex, because the body may be chunked."""
    if found := re.search(rf'"{name}": ?"([^"]+)"'.encode(), response):
        return found[1].decode()
    raise BenchmarkError(f"a response has no {name}: {response.decode(errors='replace')}")


def _listens(port: int) -> bool:
    with socket.socket() as client:
        return client.connect_ex(("127.0.0.1", port)) == 0


def _json(port: int, method: str, path: str, tls: ssl.SSLContext | None = None) -> Any:
    """The body of a 200 response, else None."""
    connect = partial(http.client.HTTPSConnection, context=tls) if tls else http.client.HTTPConnection
    connection = connect("127.0.0.1", port, timeout=5)
    try:
        connection.request(method, path, b"{}" if method == "POST" else None)
        response = connection.getresponse()
        return json.load(response) if response.status == 200 else None
    except OSError:
        return None
    finally:
        connection.close()
