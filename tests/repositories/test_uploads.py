"""Uploads after an interrupted prune or a change of repository, with the real restic and its append-only server."""

import contextlib
import json
import shutil
import signal
import subprocess
from concurrent.futures import ThreadPoolExecutor

import pytest

from tests.repositories.operations_host import LOCK
from tests.support import ROOT
from tests.support.programs import succeeded, write_program
from tests.support.repositories.backup_host import PASSWORD, load
from tests.support.waiting import wait_for

pytestmark = pytest.mark.long


@pytest.fixture
def host(operations):
    host = operations.host
    host.repository = operations.repositories / "a1"
    host.access.mkdir()
    (host.access / "repository").write_text(f"rest:http://127.0.0.1:{operations.port}/a1")
    (host.access / "password").write_text(PASSWORD)
    shutil.copy(ROOT / "roles/backup/files/holdfast-restic", host.programs)
    return host


@contextlib.contextmanager
def paused_prune(host):
    """Holds the exclusive lock, and leaves it behind."""
    with subprocess.Popen([host.programs / "holdfast-restic", host.access, "prune"], env=host.env) as prune:
        try:
            while not list(host.repository.glob(f"locks/{LOCK}")):
                assert prune.poll() is None
            prune.send_signal(signal.SIGSTOP)
            yield
        finally:
            prune.kill()


def test_a_backup_waits_for_a_live_prune_but_not_for_a_dead_one(host, monkeypatch):
    wrapper, calls = host.programs / "holdfast-restic", host.place / "calls"
    text = wrapper.read_text().replace("round=5m", "round=1s")
    write_program(wrapper, text.replace("set -eu", f'set -eu; echo "$*" >> {calls}'))
    with ThreadPoolExecutor() as pool:
        try:
            with paused_prune(host):
                backup = pool.submit(host.backup, monkeypatch)
                wait_for("a second unlock", lambda: calls.read_text().count(" unlock") >= 2, logs=[calls])
                assert host.snapshots() == []
            assert backup.result(60) == 0 and len(host.snapshots()) == 1
        finally:
            host.restic("unlock", "--remove-all")  # or a failed test would wait for hours


def test_the_log_archive_removes_a_stale_lock(host, monkeypatch):
    program = load("holdfast-logs-send", "logs")
    restic = ["timeout", "60", host.programs / "holdfast-restic", host.access]
    paths = {"LOG": host.place / "audit.jsonl", "STATE": host.place, "DAYS": host.place / "days", "RESTIC": restic}
    for name, value in paths.items():
        monkeypatch.setattr(program, name, value)
    with paused_prune(host):
        program.LOG.write_text("{}\n")
    assert program.archive() == 0 and len(host.snapshots()) == 1


def test_a_backup_succeeds_in_a_new_repository_that_lacks_its_parent(host, monkeypatch):
    assert host.backup(monkeypatch) == host.backup(monkeypatch) == 0
    assert json.loads((host.place / "state/db_g1.json").read_text())["snapshot"][:8] == host.snapshots()[-1]
    shutil.rmtree(host.repository)
    succeeded(host.restic("init"))
    assert host.backup(monkeypatch) == 0 and len(host.snapshots()) == 1
