"""The envelope benchmark's nodes and data: a region with the shipped Redis settings, and keys that can be verified."""

from __future__ import annotations

import base64
import os
import random
import re
import sys
from pathlib import Path

sys.path.append(str(Path(__file__).resolve().parents[2]))

import redis

from tests.support.service.cluster import Node, Tls
from tests.support.service.pki import authority, certificate
from tests.support.service.two_regions import Region
from tests.support.waiting import wait_for

TEMPLATE = Path(__file__).resolve().parents[2] / "roles/redis_node/templates/redis.conf.j2"
#: Matches the lines of redis.conf.j2 to skip: comments, templated lines, and the container's addresses and paths. The
#: test cluster sets its own.
NOT_PORTABLE = re.compile(r"#|.*\{\{|.* /|(port|tls-port|bind) ")
#: The timeout for steps whose duration grows with the data set.
PATIENCE_SEC = 3600.0
MODES = ("cp", "ap")
SCRIPT = Path(__file__).with_name("envelope_keys.lua").read_text()
KEYS_PER_CALL = 20_000


def shipped_settings() -> list[str]:
    return [line for line in TEMPLATE.read_text().splitlines() if line and not NOT_PORTABLE.match(line)]


def new_region(root: Path) -> Region:
    """Three nodes with mutual TLS, not started."""
    ca = authority(root, "ca")
    tls = Tls(ca.with_suffix(".crt"), *certificate(root, ca, "node", "IP:127.0.0.1"))
    region = Region(root / "nodes", "west", tls)
    for node in region.nodes.values():
        node.extra = shipped_settings()
    return region


def client_of(node: Node) -> redis.Redis:
    client = node.client()
    client.connection_pool.connection_kwargs["socket_timeout"] = PATIENCE_SEC
    return client


def start(node: Node) -> None:
    """Start the node, and wait until it has loaded its data."""
    node.start(wait=False)
    client = client_of(node)

    def loaded() -> bool:
        if node.process is not None and node.process.poll() is not None:
            raise RuntimeError(f"{node.name} exited: {(node.directory / 'redis.log').read_text()[-500:]}")
        try:
            return bool(client.ping())
        except redis.ConnectionError:  # not listening yet, or LOADING
            return False

    wait_for(f"{node.name} has loaded its data", loaded, PATIENCE_SEC)


def rewriting(client: redis.Redis) -> bool:
    state = client.info("persistence")
    if state["aof_last_bgrewrite_status"] != "ok":
        raise RuntimeError("an AOF rewrite failed; check the free disk space and memory")
    return bool(state["aof_rewrite_in_progress"] or state["aof_rewrite_scheduled"])


def peak_mib(pid: int) -> float:
    """The peak RSS of a running process."""
    return int(Path(f"/proc/{pid}/status").read_text().partition("VmHWM:")[2].split()[0]) / 1024


def cpu_seconds(nodes: list[Node]) -> float:
    """Return the CPU seconds used so far by the running ``nodes``, our finished child processes, and their children."""
    running = [node.process.pid for node in nodes if node.process is not None and node.process.poll() is None]
    ticks = sum(int(n) for pid in running for n in Path(f"/proc/{pid}/stat").read_text().split(")")[-1].split()[11:15])
    times = os.times()
    return ticks / os.sysconf("SC_CLK_TCK") + times.children_user + times.children_system


class DataSet:
    """The benchmark's data set, half CP and half AP, in the service's storage format.

    It has ``keys`` keys of 25 bytes each. Values are incompressible text.
    """

    def __init__(self, keys: int, value_bytes: int) -> None:
        self.keys, self.value_bytes = keys, value_bytes
        self.numbers = range(keys // len(MODES))
        self._text = base64.b64encode(random.Random(0).randbytes(value_bytes + 4096))  # noqa: S311

    def run(self, client: redis.Redis, action: str, numbers: range, modes: tuple[str, ...] = MODES) -> int:
        """Runs envelope_keys.lua for the keys ``numbers`` of each mode."""
        parts = [numbers[at : at + KEYS_PER_CALL] for at in range(0, len(numbers), KEYS_PER_CALL)]
        return sum(
            int(client.eval(SCRIPT, 0, action, mode, part[0], part[-1], part.step, self.value_bytes, self._text))
            for mode in modes
            for part in parts
        )

    def check(self, node: Node, numbers: range, modes: tuple[str, ...] = MODES) -> None:
        """Raises RuntimeError unless the node has each of these keys with its version and value."""
        if wrong := self.run(client_of(node), "check", numbers, modes):
            raise RuntimeError(f"{node.name} has {wrong} missing or wrong keys")

    def bytes_per_key(self, client: redis.Redis, mode: str) -> float:
        """Loads the keys of one mode into a node, and returns the memory that each took."""
        # Warm up before measuring: Redis allocates memory for the first script and on each command's first call.
        self.run(client, "check", range(1))
        before = client.info("memory")["used_memory"]
        self.run(client, "load", self.numbers, (mode,))
        return float(client.info("memory")["used_memory"] - before) / len(self.numbers)
