"""Runs `holdfast health` on a cluster."""

from __future__ import annotations

import json
import subprocess
import time

from tests.support.service.cluster import Cluster, program

WITHIN_SECONDS = 5


def health(cluster: Cluster, *arguments: str, **extra: str) -> tuple[int, str]:
    command, env = [*program(None), "health", *arguments], cluster.env("cp", **extra)
    started = time.monotonic()
    done = subprocess.run(command, env=env, capture_output=True, text=True, timeout=60)
    assert time.monotonic() - started < WITHIN_SECONDS
    assert done.returncode in (0, 3, 4), done.stderr
    return done.returncode, done.stdout


def findings(cluster: Cluster, **extra: str) -> dict[str, str]:
    """Return "CODE node" -> the finding's summary and suggested command."""
    found = json.loads(health(cluster, "--json", **extra)[1])["findings"]
    return {" ".join([f["code"], f["labels"].get("node", "")]).strip(): f"{f['what']} {f['next']}" for f in found}
