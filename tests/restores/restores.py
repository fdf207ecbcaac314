"""A harness for role restore: three real nodes from the service's test cluster, one of them managed by a fake `docker`.

The fake runs holdfast from this checkout, and starts the node through its image's entrypoint checks.
"""

import contextlib
import json
import os
import re
import shutil
import subprocess
from collections.abc import Iterator
from pathlib import Path
from typing import Any

from tests.restores.engine import IMAGE, Engine
from tests.support import ROOT
from tests.support.loaded_ansible import playbook
from tests.support.repositories.backup_host import PASSWORD as REPOSITORY_PASSWORD
from tests.support.repositories.backup_host import Host
from tests.support.repositories.servers import S3, Sshd, served
from tests.support.service.backups import Backups
from tests.support.service.cluster import COMMAND_TIMEOUT_SEC, TOKENS, App, Cluster, Node

PLAY = """
- hosts: zones
  gather_facts: false
  tasks:
"""


class Restores:
    """A cluster whose node db_g1 is managed by the fake `docker`. The other nodes are plain processes."""

    def __init__(self, cluster: Cluster) -> None:
        self.cluster, self.node = cluster, cluster.nodes["db_g1"]
        self.place, self.data = cluster.root / "docker", cluster.root / "redis"
        self.store, self.own = cluster.root / "backup", cluster.root / "redis/db_g1"
        self.place.mkdir()
        self.data.mkdir()
        self.node.kill()
        shutil.move(self.node.directory / "data", self.own)
        (self.own / ".node-id").write_text("db_g1\n")
        self.backups = Backups(cluster, self.store / "db_g1")
        self.backups.data = self.own
        settings = cluster.env("cp", NETWORK_TIMEOUT_SEC=COMMAND_TIMEOUT_SEC)
        self.docker = Engine(self.place, [self.node], self.data, settings, entrypoint=True)
        self.docker("start", "db_g1")
        self.node.wait()

    def stop(self) -> None:
        self.docker("stop", "db_g1")

    def lose_data(self) -> None:
        """Stop the node and delete its data directory."""
        self.stop()
        shutil.rmtree(self.own)

    def state(self) -> str | None:
        return self.cluster.bootstrap("--check")[1]["nodes"]["db_g1"]["state"]

    def kept(self) -> list[str]:
        return sorted(path.name for path in self.data.iterdir() if ".before-" in path.name)

    def tree(self) -> dict[str, Any]:
        """Return {path: inode} for the host's files, to detect changes while ignoring appends to the AOF."""
        return {str(path): path.stat().st_ino for place in (self.data, self.store) for path in sorted(place.rglob("*"))}

    def play(self, *task_files: str, check: bool = False, **variables: Any) -> tuple[int, str]:
        """Run these task files of the role, one after the other."""
        tasks = "".join(
            f"    - ansible.builtin.import_role: {{name: restore, tasks_from: {verb}}}\n" for verb in task_files
        )
        path = self.cluster.root / "play.yml"
        path.write_text(PLAY + tasks)
        given = {"restore_nodes": ["db_g1"], **variables}
        return self._ansible(path, *(["--check"] if check else []), **given)

    def runbook(self, apps: dict[str, App], *arguments: str, **variables: Any) -> tuple[int, str]:
        """Run restore_node.yml on the single host.

        `apps` maps each mode to the app instance that the runbook's client uses.
        """
        (self.cluster.root / "token").write_text(TOKENS["boss"])
        settings = {
            "ansible_become": False,
            "evidence_directory": str(self.cluster.root / "evidence"),
            "evidence_lock_file": str(self.cluster.root / "locks/runbook.lock"),
            "drill_directory": str(self.cluster.root),
            "drill_zones": [],
            "drill_replay_urls": {},
            "evidence_metrics_hosts": [],
            "drill_urls": {mode: f"http://127.0.0.1:{app.port}" for mode, app in apps.items()},
            # No TLS here, so no CA option.
            "__drill_client_arguments": ["--token-file", str(self.cluster.root / "token")],
            "drill_ca_file": str(self.cluster.root / "token"),
            "drill_authorization_file": str(self.cluster.root / "token"),
        }
        given = {
            "host": "here",
            "node": "db_g1",
            "confirm": "db_g1",
            "reason": "a try of the runbook",
            **settings,
            **variables,
        }
        # Stub out a task file that writes to /etc. The node is already a primary.
        stand_in = self.cluster.root / "roles/redis_node/tasks/primaries.yml"
        stand_in.parent.mkdir(parents=True, exist_ok=True)
        stand_in.write_text("[]\n")
        roles = {"ANSIBLE_ROLES_PATH": f"{self.cluster.root}/roles:{ROOT}/roles"}
        return self._ansible(ROOT / "runbooks/restore_node.yml", *arguments, env=roles, **given)

    def _ansible(
        self, file: Path, *arguments: str, env: dict[str, str] | None = None, **variables: Any
    ) -> tuple[int, str]:
        given = {
            "restore_host_nodes": [self.address("db_g1")],
            "restore_peers": [self.address("db_g2"), self.address("db_g3")],
            "restore_image": IMAGE,
            "restore_data_directory": str(self.data),
            "restore_store_directory": str(self.store),
            "restore_start_timeout_seconds": 60,
            "__restore_log": str(self.cluster.root / "repair.log"),
            "ansible_python_interpreter": "{{ ansible_playbook_python }}",
            **variables,
        }
        hosts = self.cluster.root / "hosts.yml"
        hosts.write_text("all: {children: {zones: {hosts: {here: {ansible_connection: local}}}}}\n")
        path = f"{self.place}:{os.environ['PATH']}"
        done = playbook(file, "-i", hosts, "-e", json.dumps(given), *arguments, PATH=path, **env or {})
        return done.returncode, re.sub(r"\s+", " ", done.stdout + done.stderr)

    def records(self) -> list[dict[str, Any]]:
        return [json.loads(path.read_text()) for path in sorted(self.cluster.root.glob("evidence/*/record.json"))]

    def address(self, name: str) -> dict[str, Any]:
        return {"name": name, "host": "localhost", "address": "127.0.0.1", "port": self.cluster.nodes[name].port}


class Repository:
    """A real restic repository in a local directory. Only the transport differs from a deployment."""

    def __init__(self, place: Path) -> None:
        self.place = place
        place.mkdir()
        (place / "repository").write_text(str(place / "kept"))
        for name in ("right", "wrong"):
            (place / name).write_text(name)
        subprocess.run([*self.restic()[:-1], "init"], check=True, capture_output=True)

    def restic(self, password: str = "right") -> list[str]:
        given = {
            "repository-file": self.place / "repository",
            "password-file": self.place / password,
            "cache-dir": self.place / "cache",
        }
        return ["restic", *[f"--{name}={value}" for name, value in given.items()], "--quiet", "--no-lock"]

    def upload(self, store: Path) -> None:
        subprocess.run(
            [*self.restic()[:-1], "backup", "--tag", store.name, f"{store}/sets", f"{store}/files"],
            check=True,
            capture_output=True,
        )


class RemoteRepository(Repository):
    """A repository on an SFTP or S3 server, accessed with role backup's credential files and wrapper."""

    def __init__(self, place: Path, server: Sshd | S3) -> None:
        place.mkdir()
        self.host = Host(place, server.url, server.authorize(place), server.ca)
        code, output = self.host.play("access", "repository")
        assert code == 0, output

    def restic(self, password: str = "right") -> list[str]:
        (self.host.access / "password").write_text(REPOSITORY_PASSWORD if password == "right" else password)
        return [str(self.host.programs / "holdfast-restic"), str(self.host.access), "--quiet", "--no-lock"]


@contextlib.contextmanager
def repository(kind: str, place: Path) -> Iterator[Repository]:
    if kind == "here":
        yield Repository(place)
    else:
        with served(kind) as server:
            yield RemoteRepository(place, server)


@contextlib.contextmanager
def running(place: Path) -> Iterator[Restores]:
    """Run three nodes with AOF timestamps enabled."""
    cluster = Cluster(place)
    for node in cluster.nodes.values():
        node.extra = ["aof-timestamp-enabled yes"]
    with cluster:
        made = Restores(cluster)
        yield made
        made.stop()


@contextlib.contextmanager
def west_fenced(place: Path, docker: Engine, epoch: int) -> Iterator[None]:
    """Add a peer region whose nodes are fenced at `epoch`, for the duration of the block."""
    nodes = [Node(name, place / name) for name in ("db_g1", "db_g2", "db_g3")]
    settings = docker.settings
    peers = ",".join(f"{node.name}=127.0.0.1:{node.port}" for node in nodes)
    docker.settings = settings | {"PEER_NODES": peers}
    try:
        for node in nodes:
            node.start()
            guard = {
                "state": "fenced",
                "region": "west",
                "node": node.name,
                "region_epoch": epoch,
                "membership_epoch": 1,
            }
            node.client().hset("holdfast:guard", mapping=guard | {"incarnation": "f" * 32})
        yield
    finally:
        for node in nodes:
            node.kill()
        docker.settings = settings
