"""Removing a probe's keys from the real service. What remains is read from the nodes, not from the probe's log."""

from __future__ import annotations

import json
import shutil
import subprocess
from functools import partial
from pathlib import Path

import pytest

from holdfast.cli import main

from app.tests.integration.probe_command import COMMAND, ENV, target, token
from tests.support.local_servers import free_port
from tests.support.service import drill_files
from tests.support.service.cluster import Cluster
from tests.support.waiting import wait_for


class Service:
    def __init__(self, cluster: Cluster, **settings) -> None:
        self.cluster = cluster
        self.apps = {mode: cluster.run("serve", mode, **settings) for mode in ("cp", "ap")}
        for app in self.apps.values():
            wait_for("ready", app.ready)
        self.token = token(cluster.root)
        self.access = [*target("a", "cp", self.apps["cp"]), *target("a", "ap", self.apps["ap"]), *self.token]

    def start(self, log: Path, *more: str) -> subprocess.Popen:
        options = ["--rate=50", "--duration=60", "--keep-alive", "--lock-and-counter", f"--out={log}", *more]
        return subprocess.Popen([*COMMAND, "run", *self.access, *options], env=ENV)

    def probe(self, log: Path, *more: str) -> str:
        """Run a short probe, and return its ID."""
        assert self.start(log, "--duration=0.4", *more).wait(60) == 0
        return run_id(log)

    def remove(self, *arguments: str | Path) -> int:
        return main(["probe", "remove-keys", *map(str, arguments), *self.access])

    def keys(self, run: str) -> set[str]:
        stored = {key.decode() for node in self.cluster.nodes.values() for key in node.client().keys(f"[ca]p:*{run}*")}
        assert stored, "the probe wrote nothing"
        return {key for key in stored if self.apps[key[:2]].read(key[3:]).status != 404}


def run_id(log: Path) -> str:
    return json.loads(log.read_text().partition("\n")[0])["run"]


@pytest.fixture(scope="module")
def service(shared: Cluster) -> Service:
    return Service(shared, DATA_FORMAT="2")


@pytest.fixture
def log(tmp_path: Path) -> Path:
    return tmp_path / "probe.jsonl"


def test_only_finished_runs_lose_their_keys(service: Service, log: Path) -> None:
    other = log.with_name("other.jsonl")
    running, finished = service.start(other, "--rate=10"), service.start(log, "--rate=10")
    try:
        wait_for("writes", lambda: log.exists() and '"ok"' in log.read_text())
        run = run_id(log)
        node = service.cluster.nodes["db_g1"].client()
        for pattern in (f"cp:__drill:{run}:counter", f"ap:__drill:{run}:a-ap-keepalive:w*"):
            wait_for(pattern, partial(node.keys, pattern))
        finished.terminate()
        assert finished.wait(60) == 0
        wait_for("writes", lambda: other.exists() and '"ok"' in other.read_text())
        assert service.remove(other, log) == 3
    finally:
        finished.terminate()
        running.terminate()
    assert running.wait(60) == 0
    assert not service.keys(run)
    assert main(["probe", "verify", str(other), *service.token]) == 0
    assert json.loads(other.read_text().splitlines()[-1])["lost"] == 0
    assert main(["probe", "verify", str(log), *service.token]) == 2


def test_a_truncated_log_is_enough(service: Service, log: Path) -> None:
    run = service.probe(log)
    log.write_text(log.read_text().partition("\n")[0] + '\n{"type":"requ')
    assert service.remove(log.parent) == 0
    assert not service.keys(run)


def test_a_colleague_removes_the_keys_once_with_only_the_record(service: Service, log: Path, capsys) -> None:
    run, record, colleague = service.probe(log), log.with_name("record.json"), log.with_name("colleague")
    assert main(["probe", "verify", str(log), *service.token]) == 0
    main(["evidence", "report", str(drill_files.write(log.parent, drill_files.record()))])
    evaluated = record.read_text()
    drill_files.write(colleague, evaluated.replace("__drill:", "billing:"))
    assert service.remove(colleague) == 3
    shutil.copy(record, colleague)
    assert service.remove(colleague) == 0
    assert not service.keys(run)
    capsys.readouterr()
    assert service.remove(log.parent) == 0
    assert json.loads(capsys.readouterr().out)["removed"] == 0
    main(["evidence", "report", str(log.parent)])
    assert record.read_text() == evaluated


def test_a_failed_removal_is_finished_by_the_next_attempt(service: Service, log: Path) -> None:
    first, down = service.probe(log), f"--target=b/ap=http://127.0.0.1:{free_port()}"
    assert service.remove(log, "--duration=0.000001") == 3
    assert main(["probe", "remove-keys", str(log), down, *target("a", "cp", service.apps["cp"]), *service.token]) == 3
    assert {key[:2] for key in service.keys(first)} == {"ap"}
    log.unlink()
    second = service.probe(log, "--remove-keys")
    assert not service.keys(first) | service.keys(second)
    assert main(["probe", "remove-keys", str(log), str(log.parent), down]) == 0, "nothing is left to send"


@pytest.mark.long
def test_a_deferred_removal_needs_no_log_and_avoids_a_target_that_is_down(service: Service, log: Path) -> None:
    run = service.probe(log, "--remove-keys", "--defer-removal")
    assert service.keys(run)
    log.write_text("not a log\n")
    assert service.remove(log.parent, f"--target=b/cp=http://127.0.0.1:{free_port()}") == 3
    assert not service.keys(run)


@pytest.mark.long
@pytest.mark.parametrize("release", ["this", "older"])
def test_keys_are_removed_on_data_format_1(cluster: Cluster, log: Path, older, release: str) -> None:
    service = Service(cluster, **older if release == "older" else {"DATA_FORMAT": "1"})
    assert not service.keys(service.probe(log, "--remove-keys"))
