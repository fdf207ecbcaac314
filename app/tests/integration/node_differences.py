"""Plants differences between nodes, and runs `holdfast compare`."""

from __future__ import annotations

import json
import subprocess
import time
from collections.abc import Iterable
from typing import Any

from tests.support.service.cluster import COMMAND_TIMEOUT_SEC, Cluster, loaded

HOUR_MS = 3_600_000


def compare(cluster: Cluster, *arguments: str, **extra: str) -> tuple[int, dict[str, Any]]:
    code, text = run_compare(cluster, "--json", *arguments, **extra)
    return code, json.loads(text)


def run_compare(cluster: Cluster, *arguments: str, **extra: str) -> tuple[int, str]:
    done = subprocess.run(
        [loaded(), "-m", "holdfast", "compare", *arguments],
        env=cluster.env("cp", **{"NETWORK_TIMEOUT_SEC": COMMAND_TIMEOUT_SEC, **extra}),
        capture_output=True,
        text=True,
        timeout=120,
    )
    assert done.returncode in (0, 2, 3, 4), done.stderr
    return done.returncode, done.stdout or done.stderr


def tag(number: int = 0, ms: int = HOUR_MS) -> str:
    """The tag (version) of a CP write made ``ms`` milliseconds ago."""
    return f"00000001.{int(time.time() * 1000) - ms:016x}.{number:028x}"


def version(origin: str, number: int = 0, ms: int = HOUR_MS) -> str:
    """The version of an AP write made ``ms`` ago."""
    return f"00000001.{int(time.time() * 1000) - ms:012x}{number:04x}.{origin}"


def put(cluster: Cluster, nodes: Iterable[str], key: str, at: str, value: str = "x", kind: str = "v") -> None:
    """Store an entry with the version ``at`` directly on these nodes."""
    field = "t" if key.startswith("cp:") else "ver"
    for node in nodes:
        cluster.nodes[node].client().hset(key, mapping={field: at, "k": kind, "v": value})


def classes(result: dict[str, Any]) -> dict[str, str]:
    return {one["key"]: one["class"] for one in result["first"]}


def values(cluster: Cluster, key: str) -> list[bytes | None]:
    return [node.client().hget(key, "v") for node in cluster.nodes.values()]
