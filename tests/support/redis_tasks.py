"""Tasks of role redis_node on real Redis nodes of this machine: what is meant for a node's container is run beside the node."""

import contextlib
import os
import shutil
import subprocess
import time
from collections.abc import Iterator
from pathlib import Path
from typing import Any

import redis
import yaml
from loaded_ansible import ROOT
from local_servers import free_port
from plays import run_play
from programs import write_program

#: Notes whose turn it is. redis-cli without an address is the node's own.
DOCKER = """#!/bin/sh
echo "$2" >> {place}/asked
PATH={place}/$2:$PATH
shift 2
exec "$@"
"""


def node(place: Path, *options: str) -> tuple[subprocess.Popen[bytes], redis.Redis]:
    """A Redis that runs alone or follows; what it holds lies in `place`."""
    port = free_port()
    place.mkdir(exist_ok=True)
    server = shutil.which("redis-server") or str(ROOT / ".venv/bin/redis-server")
    command = [
        server,
        "--port",
        str(port),
        "--bind",
        "127.0.0.1",
        "--dir",
        str(place),
        "--save",
        "",
        "--repl-diskless-sync-delay",
        "0",
        *options,
    ]
    process = subprocess.Popen(command, stdout=subprocess.DEVNULL)
    client = redis.Redis(port=port, retry=None)
    for _ in range(1200):
        try:
            client.ping()
            return process, client
        except redis.ConnectionError:  # BusyLoadingError is one too
            time.sleep(0.05)
    process.kill()
    raise AssertionError(f"no Redis at {port}")


@contextlib.contextmanager
def running_node(place: Path, *options: str) -> Iterator[redis.Redis]:
    """The client of a `node` that is killed when the block ends."""
    process, client = node(place, *options)
    try:
        yield client
    finally:
        process.kill()
        process.wait()


def port_of(client: redis.Redis) -> int:
    return int(client.get_connection_kwargs()["port"])


def task(file: str, name: str) -> dict[str, Any]:
    """That of the role whose name begins so."""
    found = yaml.safe_load((ROOT / f"roles/redis_node/tasks/{file}.yml").read_text())
    [one] = [each for each in found if each["name"].startswith(name)]
    return dict(one)


def run(
    place: Path, tasks: list[dict[str, Any]], hosts: dict[str, dict[str, int]], engine: str = "", **given: Any
) -> subprocess.CompletedProcess[str]:
    """Run them on hosts with nodes of the given ports; `given` are variables, `engine` what `docker` does before all else."""
    variables = yaml.safe_load((ROOT / "roles/redis_node/vars/main.yml").read_text()) | given
    if not (place / "files").exists():
        (place / "files").symlink_to(ROOT / "roles/redis_node/files")
    listed: dict[str, Any] = {}
    for host, ports in hosts.items():
        held = [{"name": each, "address": "127.0.0.1", "port": port} for each, port in ports.items()]
        listed[host] = {"redis_node_nodes": held, "redis_node_without": []}
        for each, port in ports.items():
            (place / each).mkdir(exist_ok=True)
            write_program(place / each / "redis-cli", f'#!/bin/sh\nexec {shutil.which("redis-cli")} -p {port} "$@"\n')
    write_program(place / "docker", DOCKER.format(place=place).replace("\n", f"\n{engine}", 1))
    return run_play(
        place, {"any_errors_fatal": True, "vars": variables, "tasks": tasks}, hosts=listed, PATH=f"{place}:{os.environ['PATH']}"
    )
