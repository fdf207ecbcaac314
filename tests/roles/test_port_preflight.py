"""Only dockerd and docker-proxy may already listen on the edge and node ports."""

import contextlib
import os
import shutil
import subprocess
import sys
from collections.abc import Iterator
from pathlib import Path

import pytest

from tests.support.plays import entry_point, run_play
from tests.support.role_modules import copy_role

LISTEN = (
    "import socket, sys; s = socket.create_server(('127.0.0.1', 0)); print(s.getsockname()[1], flush=True); "
    "sys.stdin.read()"
)


@contextlib.contextmanager
def listener(place: Path, name: str) -> Iterator[int]:
    """Run a listening process with this name, and yield its port."""
    program = place / name
    shutil.copy(os.path.realpath(sys.executable), program)
    env = {"PYTHONHOME": sys.base_prefix}
    with subprocess.Popen(
        [program, "-c", LISTEN], stdin=subprocess.PIPE, stdout=subprocess.PIPE, text=True, env=env
    ) as process:
        assert process.stdin
        assert process.stdout
        yield int(process.stdout.readline())
        process.stdin.close()


def preflight(place: Path, role: str, **variables: object) -> subprocess.CompletedProcess[str]:
    copy_role(place, role, skip=("compare",))
    variables |= {f"redis_node_{user}_password": user * 8 for user in ("service", "operator", "replica")}
    return run_play(place, {"vars": variables, "tasks": [entry_point(role, "preflight")]}, hosts={"here": {}})


@pytest.mark.parametrize("role", ["edge", "redis_node"])
def test_preflight_refuses_ports_held_by_anything_but_docker(tmp_path, role):
    def check(first: int, second: int) -> subprocess.CompletedProcess[str]:
        if role == "edge":
            return preflight(tmp_path, role, edge_cp_port=first, edge_ap_port=second)
        nodes = [{"name": f"db_g{n}", "address": "127.0.0.1", "port": port} for n, port in ((1, first), (2, second))]
        return preflight(tmp_path, role, redis_node_nodes=nodes, redis_node_peers=[])

    with (
        listener(tmp_path, "dockerd") as engine,
        listener(tmp_path, "docker-proxy") as proxy,
        listener(tmp_path, "nginx") as other,
    ):
        done = check(engine, proxy)
        assert done.returncode == 0, done.stdout
        done = check(engine, other)
        assert done.returncode != 0 and f"Port {other} " in " ".join(done.stdout.split()), done.stdout
