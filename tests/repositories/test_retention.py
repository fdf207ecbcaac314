"""What a host that was taken over can do to its old copies: the real restic and its append-only server, and days by the keeper's clock."""

import contextlib
import json
import os
import signal
import subprocess
import time
from collections.abc import Iterator
from datetime import datetime
from pathlib import Path
from types import SimpleNamespace

import pytest
from far import PASSWORD, Host
from servers import free_port

pytestmark = pytest.mark.skipif(os.geteuid() != 0, reason="the files are root's, which needs root")
DAY = 86400
LOCK = "?" * 64  # while restic writes one, its file has a longer name


class Operations:
    """An operations host with restic's server, and the host a1 that can only append."""

    def __init__(self, place: Path, monkeypatch: pytest.MonkeyPatch) -> None:
        self.place, self.port = place, free_port()
        self.repositories, self.files = place / "repositories", place / "files"
        self.host = Host(place / "host", "rest:https://localhost/", {})
        self.repositories.mkdir()
        self.files.mkdir()
        settings = {"repository": "", "directory": str(self.repositories), "hosts": ["a1"], "keep_days": 35, "check_parts": 1}
        self.keep = self.host.program("holdfast-backup-keep", monkeypatch, **settings)
        monkeypatch.setattr(self.keep, "OWNER", None)
        self.now = time.time() - 60 * DAY  # nothing here is in restic's future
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
        with subprocess.Popen(command, env=self.host.env, stderr=subprocess.DEVNULL, stdout=subprocess.DEVNULL) as process:
            try:
                while self.restic("cat", "config", "--no-lock").returncode not in (0, 10):
                    assert process.poll() is None
                yield
            finally:
                process.terminate()

    def restic(self, *arguments: str) -> subprocess.CompletedProcess[str]:
        """As somebody on the host would call it, who has all that the host has."""
        env = self.host.env | {"RESTIC_PASSWORD": PASSWORD, "RESTIC_REPOSITORY": f"rest:http://127.0.0.1:{self.port}/a1"}
        return subprocess.run(["restic", "--no-cache", *arguments], env=env, capture_output=True, text=True)

    def copy(self, content: str, moment: float) -> None:
        """A copy that says it was made then."""
        (self.files / "content").write_text(content)
        claimed = datetime.fromtimestamp(moment).strftime("%Y-%m-%d %H:%M:%S")
        done = self.restic("backup", "--host", "a1", "--tag", "db_g1", "--time", claimed, str(self.files))
        assert done.returncode == 0, done.stderr

    def copies(self) -> dict[str, str]:
        """The ids, and the moments that they claim."""
        return {each["id"]: each["time"] for each in json.loads(self.restic("snapshots", "--json", "--no-lock").stdout)}


@pytest.fixture
def operations(tmp_path, monkeypatch):
    made = Operations(tmp_path, monkeypatch)
    with made.server():
        assert made.restic("init").returncode == 0
        yield made


def test_copies_that_lie_about_their_date_push_no_good_one_out(operations):
    """The good copies are those that retention left before this was noted of each: one a day. The first look keeps them too."""
    midnight = operations.now // DAY * DAY
    for day in range(4, 8):
        operations.copy(f"good {day}", midnight - day * DAY + 6 * 3600)
    good = operations.copies()
    assert operations.keep.main(["retain"]) == 0
    assert operations.copies() == good

    operations.restic("forget", *good)
    assert operations.copies() == good, "the control: a host can only append"
    for day in range(4, 8):
        operations.copy("a lie", midnight - day * DAY + 24 * 3600 - 60)
    for days in (1, 5):
        operations.now += days * DAY
        operations.copy("a lie", operations.now)
        assert operations.keep.main(["retain"]) == 0
        assert good.keys() <= operations.copies().keys()
    oldest = min(good, key=good.__getitem__)
    assert operations.restic("dump", "--no-lock", oldest, str(operations.files / "content")).stdout == "good 7"

    operations.now += 40 * DAY
    operations.copy("a lie", operations.now)
    assert operations.keep.main(["retain"]) == 0
    assert good.keys() <= operations.copies().keys(), "an outage does not age them"
    settings = operations.keep.SETTINGS
    settings.write_text(json.dumps(json.loads(settings.read_text()) | {"keep_days": 3}))
    assert operations.keep.main(["retain"]) == 0
    assert not good.keys() & operations.copies().keys(), "the control: what is too old goes"


def test_a_check_and_a_backup_do_not_wait_for_each_other(operations, monkeypatch):
    """Here the backup is under way from before the check until after it; neither asks a second time."""
    operations.copy("good", operations.now)
    run, locks = operations.keep.run, operations.repositories / "a1/locks"
    env = operations.host.env | {"RESTIC_PASSWORD": PASSWORD}
    command = ["restic", "--no-cache", "-r", str(operations.repositories / "a1"), "backup", "--stdin"]
    with contextlib.ExitStack() as stack:

        def begin_a_backup(_now: float, _parts: int) -> str:
            backup = stack.enter_context(subprocess.Popen(command, env=env, stdin=subprocess.PIPE, stdout=subprocess.DEVNULL))
            while not list(locks.glob(LOCK)):
                assert backup.poll() is None
            return "1/1"

        def run_once(words: list[str], *more: object, **given: object) -> str:
            return str(run([word for word in words if word not in ("--retry-lock", "30m")], *more, **given))

        monkeypatch.setattr(operations.keep, "part", begin_a_backup)  # which is asked for just before the check
        monkeypatch.setattr(operations.keep, "run", run_once)
        assert operations.keep.main(["retain"]) == 0
    assert len(operations.copies()) == 2


def test_the_role_finds_its_repository_while_it_is_pruned(operations):
    """Also check mode, which leaves nothing in it."""
    operations.copy("good", operations.now)
    locks = operations.repositories / "a1/locks"
    host = operations.host
    host.programs.joinpath("holdfast-restic").write_text(
        f"#!/bin/sh\nshift\nexport RESTIC_PASSWORD='{PASSWORD}'\nexec restic --no-cache -r {operations.repositories}/a1 \"$@\"\n"
    )
    host.programs.joinpath("holdfast-restic").chmod(0o755)
    command = ["restic", "--no-cache", "-r", str(operations.repositories / "a1"), "prune"]
    with subprocess.Popen(command, env=host.env | {"RESTIC_PASSWORD": PASSWORD}, stdout=subprocess.DEVNULL) as prune:
        while not list(locks.glob(LOCK)):
            assert prune.poll() is None
        prune.send_signal(signal.SIGSTOP)
        try:
            held = sorted(locks.glob(LOCK))
            for check in (False, True):
                code, said = host.play("repository", check=check)
                assert code == 0 and "changed=0" in said, said
            assert sorted(locks.glob(LOCK)) == held
        finally:
            prune.send_signal(signal.SIGCONT)
