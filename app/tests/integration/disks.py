"""Helpers for tests that damage a node's files."""

from __future__ import annotations

import os
import subprocess
from collections.abc import Iterator
from contextlib import contextmanager
from pathlib import Path

from tests.support.service.cluster import SRC, App, Cluster, Node
from tests.support.waiting import wait_for

GUARD = "holdfast:guard"
ENTRYPOINT = SRC.parents[1] / "roles/redis_node/files/image/redis-node"
#: Data format 2, and a timeout with which no request fails on a busy machine.
PATIENT = {"DATA_FORMAT": "2", "NETWORK_TIMEOUT_SEC": "10"}
COMPARING = (str(Path(__file__).parent / "scripts/always_comparing.py"),)


def counts(app: App, name: str) -> bool:
    """Whether the node's acknowledgement of a write counts."""
    return name in app.write("probe", "").json.get("acks", ())


def aof(node: Node) -> Path:
    [found] = node.directory.glob("data/appendonlydir/*.incr.aof")
    return found


@contextmanager
def stopped(node: Node) -> Iterator[None]:
    node.kill()
    yield
    node.start()


def start_as_deployed(node: Node) -> bool:
    """Start a stopped node through the image's entrypoint, and again if it exits, as Docker would. Returns success."""
    data = node.directory / "data"
    (data / ".node-id").write_text(node.name)
    script = ENTRYPOINT.read_text().replace("/data", str(data)).replace("/etc/redis", str(node.directory))
    env = os.environ | {"REDIS_NODE_ID": node.name}
    for _start in range(2):
        with (node.directory / "redis.log").open("ab") as log:
            node.process = subprocess.Popen(["sh", "-c", script], env=env, stdout=log, stderr=log, process_group=0)
        wait_for("it answers or exits", lambda: node.process.poll() is not None or node._pings())
        if node.process.poll() is None:
            return True
    return False


def is_trusted(node: Node) -> bool:
    client = node.client()
    return client.hget(GUARD, "verified") == client.info("server")["run_id"].encode()


def contents(node: Node) -> dict[bytes, object]:
    """The node's CP registers, key index and floor."""
    client = node.client()
    found = {key: held for key in client.keys("cp:*") if any(held := client.hmget(key, "t", "k", "v"))}
    return found | {b"index": client.zrange("holdfast:index:cp", 0, -1), b"floor": client.hget("holdfast:cp", "floor")}


def identical(*nodes: Node) -> bool:
    first, *others = map(contents, nodes)
    return all(other == first for other in others)


def put_everywhere(cluster: Cluster, app: App, values: dict[str, bytes]) -> None:
    for key, value in values.items():
        assert app.kv("PUT", key, value).status == 200
    wait_for("all nodes have the values", lambda: identical(*cluster.nodes.values()))


def damaged(cluster: Cluster) -> list[str]:
    return [name for name, node in cluster.nodes.items() if node.client().hexists(GUARD, "damaged")]
