"""The audit log archive keeps every line retrievable, although retention prunes most snapshots.

Uses the real restic and its append-only server, with a fake clock.
"""

import base64
import gzip
import hashlib
import json
import subprocess
import time
from collections.abc import Iterator
from datetime import UTC, datetime
from pathlib import Path
from types import ModuleType, SimpleNamespace

import pytest

from tests.support import ROOT
from tests.support.local_servers import free_port
from tests.support.repositories.backup_host import PASSWORD, Host, load

pytestmark = pytest.mark.root  # the files are root's
DAY, HOUR = 86400, 3600


class Archived:
    """Host a1 with its audit log, and a restic server with the options that the role uses on the operations host."""

    def __init__(self, place: Path, monkeypatch: pytest.MonkeyPatch) -> None:
        self.place, self.port, self.written = place, free_port(), 0
        self.now = time.time() // DAY * DAY - 60 * DAY
        self.host = Host(place / "host", "rest:https://localhost/", {})
        self.log, access = place / "log/audit.jsonl", place / "access"
        for name in ("log", "state", "access", "repositories"):
            (place / name).mkdir()
        (access / "repository").write_text(f"rest:http://a1:own@127.0.0.1:{self.port}/a1/logs/")
        (access / "password").write_text(PASSWORD)
        (place / "users").write_text("a1:{SHA}" + base64.b64encode(hashlib.sha1(b"own").digest()).decode() + "\n")
        (place / "restic").symlink_to(Path(__file__).parent / "scripts/dated_restic.sh")
        (place / "holdfast-restic").symlink_to(ROOT / "roles/backup/files/holdfast-restic")
        settings = {
            "repository": "",
            "directory": str(place / "repositories"),
            "hosts": [],
            "keep_days": 35,
            "check_parts": 1,
        }
        self.keep = self.host.program("holdfast-backup-keep", monkeypatch, **settings, log_hosts=["a1"], log_days=6)
        monkeypatch.setattr(self.keep, "OWNER", None)
        monkeypatch.setattr(self.keep, "time", SimpleNamespace(time=lambda: self.now, monotonic=time.monotonic))
        self.program = self._program(monkeypatch)

    def _program(self, monkeypatch: pytest.MonkeyPatch) -> ModuleType:
        module, state = load("holdfast-logs-send", "logs"), self.place / "state"
        for name, value in {
            "LOG": self.log,
            "STATE": state,
            "DAYS": state / "archive",
            "RESTIC": [str(self.place / "restic")],
        }.items():
            monkeypatch.setattr(module, name, value)
        monkeypatch.setattr(
            module, "datetime", SimpleNamespace(now=lambda zone: datetime.fromtimestamp(self.now, zone))
        )
        return module

    def server(self) -> subprocess.Popen[bytes]:
        command = [
            "restic-rest-server",
            "--append-only",
            "--private-repos",
            "--htpasswd-file",
            str(self.place / "users"),
        ]
        command += ["--path", str(self.place / "repositories"), "--listen", f"127.0.0.1:{self.port}"]
        process = subprocess.Popen(command, env=self.host.env, stderr=subprocess.DEVNULL, stdout=subprocess.DEVNULL)
        while self.restic("cat", "config", "--no-lock").returncode not in (0, 10):
            assert process.poll() is None
        return process

    def restic(self, *arguments: str) -> subprocess.CompletedProcess[str]:
        return subprocess.run([self.place / "restic", *arguments], env=self.host.env, capture_output=True, text=True)

    def snapshots(self) -> set[str]:
        return {snapshot["id"] for snapshot in json.loads(self.restic("snapshots", "--json", "--no-lock").stdout)}

    def write(self, text: str = "") -> None:
        self.written += 1
        line = {"source": "sshd-session", "number": self.written, "day": self.today(), "message": text}
        with self.log.open("a") as log:
            log.write(json.dumps(line) + "\n")

    def archive(self, max_bytes: int = 5 << 30) -> int:
        (self.place / "now").write_text(f"{datetime.fromtimestamp(self.now):%Y-%m-%d %H:%M:%S}")
        return int(self.program.archive(max_bytes))

    def today(self) -> str:
        return f"{datetime.fromtimestamp(self.now, UTC):%Y-%m-%d}"

    def fetch(self, day: str) -> tuple[int, list[dict]]:
        """Fetch one day from the archive. Returns (exit code, log lines)."""
        into = self.place / f"found {self.now}" / day
        code = self.keep.main(["logs", day, str(into)])
        lines = [json.loads(line) for file in into.glob("a1/*.jsonl") for line in file.read_text().splitlines()]
        return code, [line for line in lines if line["day"] == day]


@pytest.fixture
def archived(tmp_path, monkeypatch) -> Iterator[Archived]:
    made = Archived(tmp_path, monkeypatch)
    server = made.server()
    try:
        assert made.restic("init").returncode == 0
        yield made
    finally:
        server.terminate()
        server.wait(30)


@pytest.mark.long
def test_every_line_can_be_fetched_until_its_retention_ends(archived):
    """This includes lines written after the day's last snapshot."""
    days = []
    for day in range(5):
        days.append(archived.today())
        for hours in (4, 5, 14.5):
            archived.now += hours * HOUR
            archived.write("Accepted publickey for anna from 203.0.113.7 port 50000")
            assert archived.archive() == 0
        archived.write()
        archived.now += 0.5 * HOUR
        assert day < 3 or archived.keep.main(["retain"]) == 0
    assert len(archived.snapshots()) < 5 * 3, "control: old snapshots are pruned"
    for day in days[:-1]:
        code, lines = archived.fetch(day)
        assert code == 0 and len(lines) == 4, (day, lines)
        text = json.dumps(lines)
        assert text.count("from p:") == 3 and "203.0.113.7" not in text
    # retention counts each 25-day gap as two days, and the first snapshot after a gap still has the earlier days
    for _ in range(5):
        archived.now += 25 * DAY
        archived.write()
        assert archived.archive() == 0 and archived.keep.main(["retain"]) == 0
    assert archived.fetch(days[0])[0] == 1


def test_lines_logged_during_an_archive_outage_are_in_the_next_snapshot(archived, capfd):
    archived.write()
    assert archived.archive() == 0
    first = archived.snapshots()
    archived.restic("forget", *first)
    password = archived.place / "access/password"
    password.write_text("another one")
    archived.write()
    assert archived.archive() == 1 and "wrong password" in capfd.readouterr().err
    archived.log.rename(f"{archived.log}-20260101-1")
    archived.write()
    assert archived.archive() == 1
    with gzip.open(f"{archived.log}-20260101-1.gz", "wb") as packed:
        packed.write(Path(f"{archived.log}-20260101-1").read_bytes())
    Path(f"{archived.log}-20260101-1").unlink()
    archived.write()
    password.write_text(PASSWORD)
    archived.now += 60
    assert archived.archive() == 0
    code, lines = archived.fetch(archived.today())
    assert code == 0 and [line["number"] for line in lines] == [1, 2, 3, 4]
    assert len(archived.snapshots()) == 2 and archived.snapshots() > first, "the earlier snapshot must be kept"


@pytest.mark.long
def test_an_outage_fills_the_buffer_only_to_its_limit_and_loses_no_line(archived, capfd):
    password, buffer, limit = archived.place / "access/password", archived.place / "state/archive", 2500
    password.write_text("another one")
    for _ in range(6):
        archived.now += DAY
        archived.write("x" * 1000)
        assert archived.archive(limit) == 1
    assert len(list(buffer.iterdir())) == 3 and "ARCHIVE_BEHIND" in capfd.readouterr().out
    password.write_text(PASSWORD)
    codes, numbers = [], set()
    for _ in range(3):
        archived.now += DAY
        codes.append(archived.archive(limit))
        numbers |= {json.loads(line)["number"] for line in dumped(archived)}
    assert codes == [1, 1, 0], "the backlog must clear on the third day after the outage"
    assert numbers == {1, 2, 3, 4, 5, 6}


def dumped(archived: Archived) -> list[str]:
    into = archived.place / f"restored {archived.now}"
    assert archived.restic("restore", "latest", "--no-lock", "--target", str(into)).returncode == 0
    return [line for file in into.rglob("*.jsonl") for line in file.read_text().splitlines()]
