"""Run tasks of role redis_node against real local Redis processes, with a fake `docker exec`."""

import contextlib
import os
import shutil
import subprocess
from collections.abc import Iterator
from pathlib import Path
from typing import Any

import redis
import yaml

from tests.support import ROOT
from tests.support.local_servers import free_port
from tests.support.plays import entry_point, run_play
from tests.support.programs import write_program
from tests.support.role_modules import copy_role
from tests.support.stubs import Call, Exec, Rules, Stub
from tests.support.waiting import wait_for


def answers(client: redis.Redis) -> bool:
    try:
        return bool(client.ping())
    except redis.ConnectionError:  # includes BusyLoadingError
        return False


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
    process = subprocess.Popen(command)  # pytest shows the log if the test fails
    client = redis.Redis(port=port, retry=None)
    try:
        wait_for(f"Redis answers on port {port}", lambda: answers(client))
    except AssertionError:
        process.kill()
        raise
    return process, client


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


def run(
    place: Path,
    tasks: list[dict[str, Any]],
    hosts: dict[str, dict[str, int]],
    docker: Rules | None = None,
    options: tuple[str, ...] = (),
    **given: Any,
) -> subprocess.CompletedProcess[str]:
    """Run `tasks` with the variables `given`. `hosts` is {host: {node: port}}. `docker` adds rules to the stub."""
    variables = yaml.safe_load((ROOT / "roles/redis_node/vars/main.yml").read_text()) | given
    copy_role(place, "redis_node", skip=("record",))
    inventory: dict[str, Any] = {}

    def in_container(call: Call) -> Exec:
        """Run the command locally, with a redis-cli that connects to the container's node."""
        name, *command = call.args[2 if call.args[1] == "--interactive" else 1 :]
        return Exec(command, PATH=f"{place / name}:{call.env['PATH']}")

    for host, ports in hosts.items():
        nodes = [{"name": each, "address": "127.0.0.1", "port": port} for each, port in ports.items()]
        inventory[host] = {"redis_node_nodes": nodes, "redis_node_without": []}
        for each, port in ports.items():
            (place / each).mkdir(exist_ok=True)
            (place / "etc/holdfast/redis" / each / "secrets").mkdir(parents=True, exist_ok=True)
            write_program(place / each / "redis-cli", f'#!/bin/sh\nexec {shutil.which("redis-cli")} -p {port} "$@"\n')
    patterns = [
        f"exec {option}{name} *" for ports in hosts.values() for name in ports for option in ("", "--interactive ")
    ]
    Stub(place / "docker", dict.fromkeys(patterns, in_container)).add(docker or {})
    play = {"any_errors_fatal": True, "roles": ["_common"], "vars": variables, "tasks": tasks}
    return run_play(place, play, *options, hosts=inventory, PATH=f"{place}:{os.environ['PATH']}")


def set_passwords(
    place: Path,
    port: int,
    replica_password: str,
    *options: str,
    stopped: tuple[str, ...] = (),
) -> subprocess.CompletedProcess[str]:
    """Run users.yml for db_g1 on `port` and for the `stopped` nodes. The node keeps its ACL."""
    ports = {"db_g1": port} | dict.fromkeys(stopped, 1)
    given = {
        "redis_node_replica_password": replica_password,
        "redis_node_operator_password": "o" * 32,
        "redis_node_service_password": "s" * 32,
        "__redis_node_observed": {"nodes": [{"name": name, "running": name not in stopped} for name in ports]},
    }
    docker = {"exec db_g1 sh -c *acl load*": ""}
    return run(place, [entry_point("redis_node", "users")], {"a1": ports}, docker, options, **given)
