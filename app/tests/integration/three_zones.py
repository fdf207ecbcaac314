"""Three zones on loopback, each with a real edge, app instance and node, and the means to slow them down."""

from __future__ import annotations

import csv
import os
import signal
import socket
import subprocess
import threading
import time
from collections.abc import Callable, Iterator
from concurrent.futures import ThreadPoolExecutor
from contextlib import ExitStack, closing, contextmanager
from http.client import HTTPSConnection
from pathlib import Path
from typing import Any

from tests.support.delay_proxy import Proxies
from tests.support.edge_config import haproxy_config, on_loopback
from tests.support.local_servers import certificate, create_ca, free_port
from tests.support.service.cluster import SRC, TOKENS, Cluster, Reply
from tests.support.waiting import wait_for

NODES = {"a": "db_g1", "b": "db_g2", "c": "db_g3"}


class Zone:
    """One mode of a zone. ``to_nodes`` are its instance's network paths; ``to_app`` and ``to_peers`` its edge's."""

    def __init__(self, name: str, mode: str, directory: Path) -> None:
        self.name, self.mode, self.directory, self.port = name, mode, directory / name, free_port()
        self.directory.mkdir()
        self._tls = certificate(directory, f"edge.{name}")
        (directory / f"edge.{name}").rename(self.directory / "tls")

    def start_instance(self, cluster: Cluster, proxies: Proxies, settings: dict[str, Any]) -> None:
        self.node = cluster.nodes[NODES[self.name]]
        self.to_nodes = {zone: proxies.path(cluster.nodes[node].port) for zone, node in NODES.items()}
        self.app = cluster.run(
            "serve",
            self.mode,
            self.node.name,
            ZONE=self.name,
            NODES=",".join(f"{NODES[zone]}=127.0.0.1:{path.port}" for zone, path in self.to_nodes.items()),
            LISTEN_SOCKET=str(self.directory / f"app_{self.mode}_1.sock"),
            CIRCUIT_BREAKER_PROBE_SEC="2",
            DATA_FORMAT="2",
            **settings,
        )
        wait_for("the instance is ready", self.app.ready)

    def start_edge(self, peers: list[Zone], proxies: Proxies) -> subprocess.Popen[bytes]:
        self.to_peers = {peer.name: proxies.path(peer.port) for peer in peers}
        self.to_app = proxies.path(self.app.port)
        used, unused = (5001, 5002) if self.mode == "cp" else (5002, 5001)
        closed = f"127.0.0.1:{free_port()}"
        addresses = dict.fromkeys(("127.0.0.11:53", "app_cp_1:8000", "app_ap_1:8000"), closed)
        addresses[f"app_{self.mode}_1:8000"] = f"127.0.0.1:{self.to_app.port}"
        listed = [{"zone": peer.name, "host": peer.name, "address": "127.0.0.1"} for peer in peers]
        config = haproxy_config(edge_zone=self.name, edge_peers=listed)
        for name, path in self.to_peers.items():
            config = config.replace(f"edge_{name} 127.0.0.1:{used} ", f"edge_{name} 127.0.0.1:{path.port} ")
            config = config.replace(f"edge_{name} 127.0.0.1:{unused} ", f"edge_{name} {closed} ")
        config, ports = on_loopback(config, self.directory, addresses, free_port)
        (self.directory / "edge.cfg").write_text(config.replace(f":{ports[used]} ", f":{self.port} "))
        command = [SRC.parents[1] / ".venv/bin/haproxy", "-db", "-f", self.directory / "edge.cfg"]
        with (self.directory / "edge.log").open("w") as log:
            self.edge = subprocess.Popen(command, stdout=log, stderr=log)
        return self.edge

    def request(self, method: str, path: str, headers: dict[str, str] | None = None) -> Reply:
        headers = {"Authorization": f"Bearer {TOKENS['boss']}", **(headers or {})}
        with closing(HTTPSConnection("127.0.0.1", self.port, context=self._tls, timeout=30)) as connection:
            started = time.monotonic()
            connection.request(method, path, headers=headers)
            response = connection.getresponse()
            return Reply(response.status, response.headers, response.read(), time.monotonic() - started)

    def admin(self, command: str) -> list[str]:
        with socket.socket(socket.AF_UNIX) as admin:
            if admin.connect_ex(str(self.directory / "admin.sock")):
                return []
            admin.sendall(f"{command}\n".encode())
            return list(admin.makefile())

    def servers(self, backend: str) -> list[dict[str, str]]:
        return list(csv.DictReader(self.admin(f"show stat {self.mode}_{backend} 4 -1")))

    def sees_peers(self) -> bool:
        return [row["check_status"] for row in self.servers("peer_checks")] == ["L7OK", "L7OK"]

    def chosen(self) -> set[str]:
        """The zones to which the edge is handing over."""
        return {row["svname"].removeprefix("edge_") for row in self.servers("faster_zones") if row["weight"] != "0"}

    def handover_log(self) -> list[str]:
        return [line for line in (self.directory / "edge.log").read_text().splitlines() if "Handover" in line]

    def pids(self) -> list[int]:
        """The instance's worker, and the node."""
        assert self.node.process is not None
        master = self.app.process.pid
        return [int(Path(f"/proc/{master}/task/{master}/children").read_text()), self.node.process.pid]


@contextmanager
def three_zones(directory: Path, mode: str, **settings: dict[str, Any]) -> Iterator[list[Zone]]:
    """``settings``: further arguments of ``Cluster.run``, by zone."""
    create_ca(directory)
    zones = [Zone(name, mode, directory) for name in NODES]
    with ExitStack() as stack:
        cluster, proxies = Cluster(directory), Proxies()
        stack.callback(proxies.stop)
        for node in cluster.nodes.values():
            node.extra = ["enable-debug-command yes"]
        stack.enter_context(cluster)
        for zone in zones:
            zone.start_instance(cluster, proxies, settings.get(zone.name, {}))
            if mode == "ap":
                cluster.run("replicate", mode, zone.node.name, DATA_FORMAT="2")
        for zone in zones:
            edge = stack.enter_context(zone.start_edge([peer for peer in zones if peer is not zone], proxies))
            stack.callback(edge.kill)
        for zone in zones:
            wait_for("the edge sees its peers", zone.sees_peers, pause=0.1)
        yield zones


@contextmanager
def repeating(step: Callable[[], object], threads: int = 1) -> Iterator[None]:
    done = threading.Event()

    def repeat() -> None:
        while not done.is_set():
            step()

    with ThreadPoolExecutor(threads) as pool:
        running = [pool.submit(repeat) for _ in range(threads)]
        try:
            yield
        finally:
            done.set()
        for finished in running:
            finished.result()


@contextmanager
def starved(zone: Zone) -> Iterator[None]:
    """Let the zone's instance and node run only in short bursts, as a CPU limit does."""
    pids = zone.pids()

    def throttle() -> None:
        for number, seconds in ((signal.SIGSTOP, 0.7), (signal.SIGCONT, 0.02)):
            for pid in pids:
                os.kill(pid, number)
            time.sleep(seconds)

    with repeating(throttle):
        yield


@contextmanager
def slow_disk(zone: Zone) -> Iterator[None]:
    """Block the zone's node for 300 ms whenever it writes to its AOF."""
    zone.node.client().execute_command("DEBUG", "AOF-FLUSH-SLEEP", 300_000)
    yield
    zone.node.client().execute_command("DEBUG", "AOF-FLUSH-SLEEP", 0)


@contextmanager
def delayed_nodes(zone: Zone) -> Iterator[None]:
    for path in zone.to_nodes.values():
        path.request_delay = 0.3
    yield
    for path in zone.to_nodes.values():
        path.request_delay = 0


@contextmanager
def delayed_uplink(zone: Zone) -> Iterator[None]:
    """Delay the zone's traffic to the other zones' nodes and edges alike."""
    for name, path in zone.to_peers.items():
        path.request_delay = zone.to_nodes[name].request_delay = 0.3
    yield
    for name, path in zone.to_peers.items():
        path.request_delay = zone.to_nodes[name].request_delay = 0
