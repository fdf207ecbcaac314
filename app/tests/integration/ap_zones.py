"""Starts the AP zones of a cluster, and reads or alters what their nodes hold."""

from __future__ import annotations

import json
import subprocess
import time
from typing import Any

import redis

from holdfast.ap import divergence
from holdfast.nodes import scripts
from holdfast.versions import Version

from tests.support.service.cluster import App, Cluster, loaded

ZONES = ("db_g1", "db_g2", "db_g3")
#: The anti-entropy interval, and the time allowed for a repair, in seconds. A difference is repaired only after two
#: checks have seen it and the entry is older than divergence.LAG_MS.
PERIOD = "1"
BOUND = divergence.LAG_MS / 1000 + 45
HOUR_MS = 3_600_000


def start(cluster: Cluster, **extra: str) -> tuple[list[App], list[App]]:
    """Start all zones, with a longer timeout than the default so that a stall sends no write to another zone."""
    apps = [cluster.run("serve", "ap", z, NETWORK_TIMEOUT_SEC="5") for z in ZONES]
    return apps, [cluster.run("replicate", "ap", z, **extra) for z in ZONES]


def contents(cluster: Cluster, node: str) -> dict[bytes, dict[bytes, bytes]]:
    client = cluster.nodes[node].client()
    return {key: client.hgetall(key) for key in client.scan_iter("ap:*", count=1000)}


def converged(cluster: Cluster) -> bool:
    first, *others = (contents(cluster, z) for z in ZONES)
    return all(o == first for o in others)


def repaired(replicators: list[App]) -> float:
    names = [f'ap_divergence_repaired_total{{node="{z}"}}' for z in ZONES]
    return sum(r.metric(n) for r, z in zip(replicators, ZONES, strict=True) for n in names if z not in n)


def checks(replicators: list[App]) -> float:
    pairs = [(r, o) for r, z in zip(replicators, ZONES, strict=True) for o in ZONES if o != z]
    return min(r.metric(f'ap_divergence_checks_total{{node="{o}"}}') for r, o in pairs)


def plant(cluster: Cluster, nodes: tuple[str, ...], key: str, written_ms: int, kind: str, value: bytes = b"x") -> None:
    """Store an AP entry on these nodes, bypassing the outbox.

    Only anti-entropy or the tombstone collector can then spread it.
    """
    for node in nodes:
        entry = {"ver": str(Version(1, written_ms, 0, "db_g1")), "k": kind, "v": value}
        cluster.nodes[node].client().hset(f"ap:{key}", mapping=entry)


def run(cluster: Cluster, node: str, script: scripts.Script, keys: list[Any], args: list[Any]) -> list[Any]:
    reply: list[Any] = cluster.nodes[node].client().eval(script.source.decode(), len(keys), *keys, *args)
    return reply


def rot(client: redis.Redis, key: str, kind: bytes, value: bytes) -> tuple[bytes, bytes]:
    """Replace the kind and value without changing the version, and return the previous ones."""
    before = client.hmget(f"ap:{key}", "k", "v")
    client.hset(f"ap:{key}", mapping={"k": kind, "v": value})
    return before[0], before[1]


def told(replicators: list[App]) -> set[str]:
    lines = [e for r in replicators for e in r.entries() if e["event"] == "TWO_VALUES_ONE_VERSION"]
    return {e["key"] for e in lines if "key" in e}


def parked(cluster: Cluster, *arguments: str) -> tuple[int, list[dict[str, Any]]]:
    done = subprocess.run(
        [loaded(), "-m", "holdfast", "parked", *arguments],
        env=cluster.env("cp"),
        capture_output=True,
        text=True,
        timeout=90,
    )
    return done.returncode, [json.loads(line) for line in done.stdout.splitlines()] or [{"error": done.stderr}]


def far_ahead(cluster: Cluster) -> str:
    return f"{int(time.time() * 1000) + HOUR_MS:012x}0000"
