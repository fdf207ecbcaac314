"""Reads from a host that may be new or broken. What cannot be read in time counts as absent."""

from __future__ import annotations

import json
import subprocess
from pathlib import Path
from typing import Any

TIMEOUT_SECONDS = 10


def output(*command: str) -> str:
    """The command's standard output, whatever its exit code."""
    try:
        done = subprocess.run(command, stdin=subprocess.DEVNULL, capture_output=True, timeout=TIMEOUT_SECONDS)
    except (OSError, subprocess.TimeoutExpired):
        return ""
    return done.stdout.decode(errors="replace")


def text(path: str | Path) -> str:
    try:
        return Path(path).read_text(errors="replace")
    except OSError:
        return ""


def containers(*names: str) -> dict[str, Any]:
    """`docker inspect` of those that exist, by name."""
    found = json.loads(output("docker", "container", "inspect", *names) or "[]")
    return {container["Name"].lstrip("/"): container for container in found}


def edge_ports() -> list[int]:
    """The CP and AP ports that the deployed edge publishes, even if it is stopped."""
    edge = containers("edge").get("edge")
    return (
        [int(edge["HostConfig"]["PortBindings"][f"{port}/tcp"][0]["HostPort"]) for port in (5001, 5002)] if edge else []
    )


def redis(node: str, *command: str) -> str:
    """Runs redis-cli in a node's container, over a new connection."""
    return output("docker", "exec", node, "timeout", "3", "redis-cli", "--raw", *command)


def redis_info(node: str, *options: str) -> dict[str, str]:
    return dict(line.split(":", 1) for line in redis(node, *options, "info").splitlines() if ":" in line)


def guard(node: str) -> dict[str, str]:
    lines = redis(node, "hgetall", "holdfast:guard").splitlines()
    fields = dict(zip(lines[::2], lines[1::2], strict=False))
    return fields if "state" in fields else {}
