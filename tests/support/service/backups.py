"""Runs `holdfast backup` as an operator would, against a node of a test cluster."""

from __future__ import annotations

import contextlib
import io
import json
import os
import subprocess
import sys
import threading
import time
from collections.abc import Iterator
from dataclasses import dataclass
from pathlib import Path
from typing import Any
from unittest import mock

from holdfast import cli, moments
from holdfast.backup.scratch_node import ScratchNode

from tests.support.service.cluster import Cluster
from tests.support.waiting import wait_for

COMMAND = [sys.executable, "-m", "holdfast", "backup"]
MEASURED = str(Path(__file__).parent / "scripts/measured_backup.py")


@dataclass
class Ran:
    code: int
    events: list[dict[str, Any]]

    def event(self, name: str) -> dict[str, Any]:
        return next(e for e in self.events if e["event"] == name)

    def has(self, name: str) -> bool:
        return any(e["event"] == name for e in self.events)

    def refused(self, cause: str, code: int = 4) -> bool:
        """Assert that the refusal mentions ``cause`` and suggests a fix. Return whether the exit code is ``code``."""
        output = self.event("BACKUP_REFUSED")
        assert cause in output["why"], output
        assert output["cure"], output
        return self.code == code


class Backups:
    """The backup store of the node ``name``."""

    def __init__(self, cluster: Cluster, store: Path, name: str = "db_g1") -> None:
        self.cluster, self.store, self.name = cluster, store, name
        self.node = cluster.nodes[name]
        self.data = self.node.directory / "data"

    def run(self, *arguments: object) -> Ran:
        """Run the command in this process, because starting Python would take most of its time."""
        out = io.StringIO()
        quiet = mock.patch("holdfast.telemetry.logs.configure")  # do not reconfigure pytest's logging
        with quiet, contextlib.redirect_stdout(out), mock.patch.dict(os.environ, self.cluster.env("cp")):
            code = cli.main(["backup", *map(str, arguments)])
        return Ran(code, [json.loads(line) for line in out.getvalue().splitlines()])

    def launch(self, *arguments: object) -> Ran:
        """Run the command in a subprocess, as an operator does."""
        done = subprocess.run(
            [sys.executable, MEASURED, *map(str, arguments)],
            env=self.cluster.env("cp"),
            stdout=subprocess.PIPE,
            text=True,
            check=False,
            timeout=300,
        )
        assert done.returncode != 1, done.stdout
        return Ran(done.returncode, [json.loads(line) for line in done.stdout.splitlines()])

    def collect(self, *more: object) -> Ran:
        return self.run(*self.collecting, *more)

    @property
    def collecting(self) -> tuple[object, ...]:
        return ("collect", self.name, "--data", self.data, "--store", self.store)

    def restore(self, to: float | str, into: Path) -> Ran:
        return self.run("restore", "--store", self.store, "--to", moment(to), "--into", into)

    def verify(self, to: float | str, directory: Path) -> Ran:
        return self.run("verify", "--store", self.store, "--to", moment(to), "--directory", directory)

    def keys_at(self, to: float | str, into: Path) -> set[str]:
        done = self.restore(to, into)
        assert done.code == 0, done.events
        return keys_of(into)

    @contextlib.contextmanager
    def watched(self) -> Iterator[None]:
        arguments = ["watch", "--data", str(self.data), "--store", str(self.store)]
        process = subprocess.Popen([*COMMAND, *arguments], env=self.cluster.env("cp"), stdout=subprocess.PIPE)
        try:
            wait_for("the watch holds files", lambda: list(self.store.glob("held/2*/seen.jsonl")))
            yield
        finally:
            process.terminate()
            assert process.wait(60) == 0


def moment(to: float | str) -> str:
    return to if isinstance(to, str) else moments.format_time(to)


def keys_of(directory: Path) -> set[str]:
    """Start a scratch Redis on ``directory`` and return its keys, except the internal ``holdfast:*`` ones."""
    with ScratchNode(directory) as node:
        return {key.decode() for key in node.ask((("KEYS", "*"),))[0] if not key.startswith(b"holdfast:")}


def write(client: Any, number: int, value: bytes = b"x") -> str:
    """Store a CP value directly on a node, in the service's format. Return its Redis key."""
    key = f"cp:key{number}"
    client.hset(key, mapping={"t": f"00000001.{number:016x}.{'0' * 28}", "k": "v", "v": value})
    return key


def rewrite(client: Any) -> None:
    """Run an AOF rewrite and wait for it to finish."""
    wait_for("no rewrite runs", lambda: client.info("persistence")["aof_rewrite_in_progress"] == 0)
    before = client.info("persistence")["aof_rewrites"]
    client.bgrewriteaof()

    def over() -> bool:
        now = client.info("persistence")
        return now["aof_rewrites"] > before and now["aof_rewrite_in_progress"] == 0

    wait_for("the rewrite is through", over)


def next_second(extra: float = 0.05) -> float:
    """Wait for the next second to start, and return it."""
    time.sleep(1 - time.time() % 1 + extra)
    return float(int(time.time()))


class Load:
    """Background load on one node: one thread writes new keys, and another keeps triggering AOF rewrites."""

    def __init__(self, backups: Backups, first: int) -> None:
        self.written: list[tuple[str, float, float]] = []  # (key, time sent, time acknowledged)
        self.rewrites = 0
        self._node, self._first, self._over = backups.node, first, threading.Event()
        self._threads = [threading.Thread(target=self._write), threading.Thread(target=self._rewrite)]

    def __enter__(self) -> Load:
        for thread in self._threads:
            thread.start()
        return self

    def __exit__(self, *_exception: object) -> None:
        self._over.set()
        for thread in self._threads:
            thread.join()

    def _write(self) -> None:
        client, number = self._node.client(), self._first
        while not self._over.is_set():
            begun = time.time()
            key = write(client, number, b"v" * (number % 300))
            self.written.append((key, begun, time.time()))
            number += 1

    def _rewrite(self) -> None:
        client = self._node.client()
        while not self._over.is_set():
            rewrite(client)
            self.rewrites += 1
            # An AOF file survives for two rewrites. This pause gives the backup watcher time to hard-link it, even on a
            # busy machine.
            self._over.wait(0.5)
