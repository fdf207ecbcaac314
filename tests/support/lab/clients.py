"""Shared test helpers: running playbooks, generating load through an edge, and waiting for the zones to be ready."""

import functools
import json
import os
import subprocess
import threading
import time
import uuid
from pathlib import Path

import yaml
from ansible.parsing.vault import VaultLib, VaultSecret
from holdfast_client import Client as KvClient
from holdfast_ops import paths
from holdfast_ops.lab.inventory import VAULT

from tests.support import ROOT
from tests.support.waiting import wait_for, wait_on_lab

# The environment without Molecule's Ansible settings, so that the commands under test run as they would for a user.
USERS_ENVIRONMENT = {
    name: value for name, value in os.environ.items() if not name.startswith(("ANSIBLE_", "MOLECULE_"))
}


def play(
    playbook: str | Path,
    *arguments: str,
    variables: dict[str, object] | None = None,
    inventory: str | Path = "inventories/lab",
    **environment: str,
) -> subprocess.CompletedProcess[str]:
    """Run a playbook on the lab, as a user would."""
    given = ["-e", json.dumps(variables)] if variables else []
    command = [ROOT / ".venv/bin/ansible-playbook", playbook, "-i", inventory, *arguments, *given]
    return subprocess.run(
        command, cwd=ROOT, env=USERS_ENVIRONMENT | environment, stdin=subprocess.DEVNULL, capture_output=True, text=True
    )


def vault() -> dict:
    """Decrypt the lab's vault, and return its current secrets."""
    return yaml.safe_load(
        VaultLib([("default", VaultSecret(paths.VAULT_PASSWORD.read_bytes()))]).decrypt(VAULT.read_bytes())
    )


def kv_client(lab, url: str, token: str = "") -> KvClient:
    return KvClient(url, token or lab.token("write"), lab.ca_file)


def _is_ready(lab, edge, mode) -> bool:
    try:
        response = lab.client(None).get(f"{edge[mode]}/health", timeout=5)
        # An unready zone's edge forwards /health to another zone, so check which zone responded.
        return response.status_code == 200 and response.json()["zone"] == edge["zone"]
    except OSError:
        return False


def wait_until_ready(lab) -> None:
    end = time.monotonic() + 120
    for edge in lab.edges:
        for mode in ("cp", "ap"):
            ready = functools.partial(_is_ready, lab, edge, mode)
            wait_for(f"zone {edge['zone']} is ready in mode {mode}", ready, round(end - time.monotonic()), pause=0.5)


def serving_zone(response) -> str:
    """The zone whose instance answered a request that had no cookie."""
    return response.cookies.get("HOLDFAST_REPLICA", "").rsplit("-", 2)[0]


def wait_until_local(lab, edge, mode) -> None:
    """Wait until the edge's own zone serves its requests. On a busy machine, it may have handed them over."""
    wait_for(
        f"zone {edge['zone']} serves its own {mode} requests",
        lambda: serving_zone(lab.client().get(f"{edge[mode]}/read/nothing", timeout=20)) == edge["zone"],
        180,
        pause=0.5,
    )


def reports_unreplicated(written, read) -> bool:
    """Whether another node than the write's answered the session's read, and admitted that it may lack the write."""
    if (written.status_code, read.status_code) != (200, 404):
        return False
    return read.json().get("read_your_writes") is False and read.json()["source"] not in written.json()["acks"]


class Client(threading.Thread):
    """Writes a key and reads it back through one edge, ten times a second, until `stopping` is set.

    A node that stops right after an AP write has the only copy until it is back. Up to `restarts` reads that report
    this go to `unreplicated` instead of `failed`.
    """

    def __init__(self, lab, edge, mode, restarts: int = 0) -> None:
        super().__init__(daemon=True)
        self.lab, self.edge, self.mode, self.restarts = lab, edge, mode, restarts
        self.unreplicated: dict[str, str] = {}
        self.stopping = threading.Event()
        self.done, self.failed, self.slowest = 0, [], 0.0

    def run(self) -> None:
        client = self.lab.client()
        while not self.stopping.wait(0.1):
            key, value = f"loss-{uuid.uuid4()}", str(self.done)
            started = time.monotonic()
            try:
                written = client.post(f"{self.edge[self.mode]}/write/{key}", data=value, timeout=10)
                session = {name: value for name, value in written.headers.items() if name == "X-Session-Token"}
                read = client.get(f"{self.edge[self.mode]}/read/{key}", headers=session, timeout=10)
                if len(self.unreplicated) < self.restarts and reports_unreplicated(written, read):
                    self.unreplicated[key] = value
                elif written.status_code != 200 or read.status_code != 200 or read.json()["value"] != value:
                    self.failed.append(f"{written.status_code} {written.text} / {read.status_code} {read.text}")
            except OSError as error:
                self.failed.append(repr(error))
            self.slowest = max(self.slowest, time.monotonic() - started)
            self.done += 1

    def assert_replicated(self) -> None:
        """Wait until every zone returns the writes in `unreplicated`."""
        client = self.lab.client()

        def arrived() -> bool:
            return all(
                client.get(f"{edge[self.mode]}/read/{key}", timeout=10).json().get("value") == value
                for key, value in self.unreplicated.items()
                for edge in self.lab.edges
            )

        wait_on_lab(f"every zone has {list(self.unreplicated)}", arrived)


class Disks:
    """Detects disk stalls.

    All of the lab's nodes share one disk, so a stall can fail requests regardless of the network.

    Uses Redis's latency monitor, which records every fsync that takes longer than LONGEST_MS.
    """

    LONGEST_MS = 250

    def __init__(self, lab) -> None:
        self.lab = lab

    def _redis_cli(self, name: str, command: str) -> str:
        node = "$(docker ps --format '{{.Names}}' --filter name=^db_g)"
        return self.lab.host(name).check_output(f"docker exec {node} redis-cli {command}")

    def watch(self) -> None:
        for name in self.lab.serving:
            self._redis_cli(name, f"config set latency-monitor-threshold {self.LONGEST_MS}")
            self._redis_cli(name, "latency reset")

    def stalls(self) -> dict[str, str]:
        """Host -> the disk latency events that its node has recorded since `watch`."""
        events = {name: self._redis_cli(name, "latency latest") for name in self.lab.serving}
        return {name: text for name, text in events.items() if "aof" in text or "fsync" in text}
