"""Empties nodes and runs `holdfast repair`, with data and under load."""

from __future__ import annotations

import json
import subprocess
import sys
import threading
from collections.abc import Iterator
from contextlib import contextmanager
from typing import Any

from tests.support.service.cluster import App, Cluster, loaded

ARGUMENTS = [sys.executable, "-m", "holdfast", "repair"]


def repair(cluster: Cluster, *arguments: str, **extra: str) -> tuple[int, list[dict[str, Any]]]:
    env = cluster.env("cp", **extra)
    done = subprocess.run([loaded(), *ARGUMENTS[1:], *arguments], env=env, capture_output=True, text=True, timeout=60)
    assert done.returncode != 1, done.stderr
    return done.returncode, [json.loads(line) for line in done.stdout.splitlines()]


def empty(cluster: Cluster, name: str) -> None:
    node = cluster.nodes[name]
    node.kill()
    node.wipe()
    node.start()


@contextmanager
def load(app: App, keys: int = 20) -> Iterator[dict[str, Any]]:
    """Run two writers on distinct keys. Yields each key's last acknowledged value, and all response codes."""
    seen: dict[str, Any] = {"acknowledged": {}, "codes": []}
    over = threading.Event()

    def work(writer: int) -> None:
        count = 0
        while not over.is_set():
            count += 1
            key = f"load{writer}-{count % keys}"
            reply = app.write(key, str(count))
            seen["codes"].append(reply.code or "success")
            if reply.status == 200:
                seen["acknowledged"][key] = count
            over.wait(0.004)

    threads = [threading.Thread(target=work, args=(i,)) for i in range(2)]
    for thread in threads:
        thread.start()
    try:
        yield seen
    finally:
        over.set()
        for thread in threads:
            thread.join()


def fill(cluster: Cluster, count: int) -> None:
    """Store each register directly on two of the three nodes, as a majority write might."""
    names = list(cluster.nodes)
    for absent in range(3):
        for name in names[:absent] + names[absent + 1 :]:
            pipe = cluster.nodes[name].client().pipeline(transaction=False)
            for i in range(absent, count, 3):
                pipe.hset(f"cp:old{i}", mapping={"t": f"00000001.{1:016x}.{i:028x}", "k": "v", "v": f"value {i}"})
            pipe.execute()
