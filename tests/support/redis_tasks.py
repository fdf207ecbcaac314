"""Run tasks of role redis_node against real local Redis processes, with a fake `docker exec`."""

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

from tests.support import ROOT
from tests.support.local_servers import free_port
from tests.support.plays import run_play
from tests.support.programs import write_program

#: A fake `docker exec`: logs the container's name, then runs the command locally with a redis-cli that connects to that node.
DOCKER = """#!/bin/sh
echo "$2" >> {place}/asked
PATH={place}/$2:$PATH
shift 2
exec "$@"
"""


def node(place: Path, *options: str) -> tuple[subprocess.Popen[bytes], redis.Redis]:
    """Start Redis with its data in `place`. Returns the process and a client."""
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
        except redis.ConnectionError:  # includes BusyLoadingError
            time.sleep(0.05)
    process.kill()
    raise AssertionError(f"no Redis at {port}")


@contextlib.contextmanager
def running_node(place: Path, *options: str) -> Iterator[redis.Redis]:
    """Start Redis and yield a client. Redis is killed when the block ends."""
    process, client = node(place, *options)
    try:
        yield client
    finally:
        process.kill()
        process.wait()


def port_of(client: redis.Redis) -> int:
    return int(client.get_connection_kwargs()["port"])


def task(file: str, name: str) -> dict[str, Any]:
    """Return the role's task whose name starts with `name`."""
    found = yaml.safe_load((ROOT / f"roles/redis_node/tasks/{file}.yml").read_text())
    [one] = [each for each in found if each["name"].startswith(name)]
    return dict(one)


def run(
    place: Path, tasks: list[dict[str, Any]], hosts: dict[str, dict[str, int]], engine: str = "", **given: Any
) -> subprocess.CompletedProcess[str]:
    """Run `tasks` with the variables `given`. `hosts` is {host: {node: port}}. The fake `docker` runs the shell code `engine` first."""
    variables = yaml.safe_load((ROOT / "roles/redis_node/vars/main.yml").read_text()) | given
    if not (place / "files").exists():
        (place / "files").symlink_to(ROOT / "roles/redis_node/files")
    inventory: dict[str, Any] = {}
    for host, ports in hosts.items():
        nodes = [{"name": each, "address": "127.0.0.1", "port": port} for each, port in ports.items()]
        inventory[host] = {"redis_node_nodes": nodes, "redis_node_without": []}
        for each, port in ports.items():
            (place / each).mkdir(exist_ok=True)
            write_program(place / each / "redis-cli", f'#!/bin/sh\nexec {shutil.which("redis-cli")} -p {port} "$@"\n')
    write_program(place / "docker", DOCKER.format(place=place).replace("\n", f"\n{engine}", 1))
    play = {"any_errors_fatal": True, "roles": ["_common"], "vars": variables, "tasks": tasks}
    return run_play(place, play, hosts=inventory, PATH=f"{place}:{os.environ['PATH']}")
