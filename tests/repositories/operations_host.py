"""An operations host with a backup repository."""

import contextlib
import json
import subprocess
import time
from collections.abc import Iterator
from datetime import datetime
from pathlib import Path
from types import SimpleNamespace

import pytest

from tests.support.local_servers import free_port
from tests.support.repositories.backup_host import PASSWORD, Host

DAY = 86400
LOCK = "?" * 64  # matches only complete locks: restic's temporary files have longer names


class Operations:
    """An operations host that runs restic's REST server, and its client a1, which has append-only access."""

    def __init__(self, place: Path, monkeypatch: pytest.MonkeyPatch) -> None:
        self.place, self.port = place, free_port()
        self.repositories, self.files = place / "repositories", place / "files"
        self.host = Host(place / "host", "rest:https://localhost/", {})
        self.repositories.mkdir()
        self.files.mkdir()
        settings = {
            "repository": "",
            "directory": str(self.repositories),
            "hosts": ["a1"],
            "keep_days": 35,
            "check_parts": 1,
        }
        self.keep = self.host.program("holdfast-backup-keep", monkeypatch, **settings)
        monkeypatch.setattr(self.keep, "OWNER", None)
        self.now = time.time() - 60 * DAY  # keeps the fake clock behind restic's real one
        monkeypatch.setattr(self.keep, "time", SimpleNamespace(time=lambda: self.now, monotonic=time.monotonic))

    @contextlib.contextmanager
    def server(self) -> Iterator[None]:
        command = [
            "restic-rest-server",
            "--append-only",
            "--no-auth",
            "--path",
            str(self.repositories),
            "--listen",
            f"127.0.0.1:{self.port}",
        ]
        with subprocess.Popen(
            command, env=self.host.env, stderr=subprocess.DEVNULL, stdout=subprocess.DEVNULL
        ) as process:
            try:
                while self.restic("cat", "config", "--no-lock").returncode not in (0, 10):
                    assert process.poll() is None
                yield
            finally:
                process.terminate()

    def restic(self, *arguments: str) -> subprocess.CompletedProcess[str]:
        """Run restic with the credentials of host a1."""
        env = self.host.env | {
            "RESTIC_PASSWORD": PASSWORD,
            "RESTIC_REPOSITORY": f"rest:http://127.0.0.1:{self.port}/a1",
        }
        return subprocess.run(["restic", "--no-cache", *arguments], env=env, capture_output=True, text=True)

    def snapshot(self, content: str, timestamp: float) -> None:
        """Create a snapshot that claims the given time."""
        (self.files / "content").write_text(content)
        claimed = datetime.fromtimestamp(timestamp).strftime("%Y-%m-%d %H:%M:%S")
        done = self.restic("backup", "--host", "a1", "--tag", "db_g1", "--time", claimed, str(self.files))
        assert done.returncode == 0, done.stderr

    def snapshots(self) -> dict[str, str]:
        """Return {snapshot ID: claimed time}."""
        return {each["id"]: each["time"] for each in json.loads(self.restic("snapshots", "--json", "--no-lock").stdout)}
