"""Runs role backup's real tasks and programs locally, with their files under a temporary directory instead of /."""

import json
import os
import re
import subprocess
from pathlib import Path
from types import ModuleType
from typing import Any

from tests.support import ROOT
from tests.support.plays import run_play
from tests.support.programs import succeeded
from tests.support.role_modules import load_file
from tests.support.stubs import Call, Exec, Stub

PASSWORD = "the password of the repositories, 32 and more"

COLLECTED = {"event": "BACKUP_COLLECTED", "moment": "2026-05-01T10:14:59Z"}
RESTORED = COLLECTED | {"event": "BACKUP_RESTORED", "bytes": 5, "seconds": 0.1}
VERIFIED = {"event": "BACKUP_VERIFIED", "keys": 3, "same": 3, "younger": 0, "census": "c", "load_sec": [0.1, 0.1, 0.1]}


def load(name: str, role: str = "backup") -> ModuleType:
    return load_file(f"roles/{role}/files/{name}")


class Host:
    """A zone host or the operations host, with role backup's files under `place` and a fake `docker`."""

    def __init__(self, place: Path, repository: str, access: dict[str, Any], ca: str = "") -> None:
        self.place, self.access, self.programs = place, place / "access", place / "programs"
        self.variables = {
            "backup_repository": repository,
            "backup_access": access,
            "backup_ca_file": ca,
            "backup_repository_password": PASSWORD,
            "backup_server_secret": "a secret that only the control machine has, 32",
            "__backup_programs": str(self.programs),
            "__backup_access_directory": str(self.access),
            "__backup_packages": {"changed": False},
            "ansible_python_interpreter": "{{ ansible_playbook_python }}",
        }
        for directory in (
            self.programs,
            place / "bin",
            place / "metrics",
            place / "store/db_g1/sets",
            place / "store/db_g1/files",
        ):
            directory.mkdir(parents=True)
        rules = {
            "exec backup_* holdfast backup collect *": json.dumps(COLLECTED),
            "exec backup_* holdfast backup prune *": "",
            "exec --interactive backup_* tee *": lambda call: Exec(call.args[3:]),
            "run * restore * --into *": self._restore,
            "run * verify *": json.dumps(VERIFIED),
        }
        Stub(place / "bin/docker", rules)
        self.env = {
            name: value for name, value in os.environ.items() if not name.startswith(("ANSIBLE_", "RESTIC_", "AWS_"))
        }
        self.env |= {"PATH": f"{place}/bin:{ROOT}/.venv/bin:{os.environ['PATH']}", "CACHE_DIRECTORY": f"{place}/cache"}

    def _restore(self, call: Call) -> str:
        """Save a drill's input for the test to inspect."""
        [scratch] = [word.removesuffix(":/scratch") for word in call.args if word.endswith(":/scratch")]
        subprocess.run(["cp", "-a", f"{scratch}/store", self.place / "bin/docker.drilled"])
        return json.dumps(RESTORED)

    def play(self, *task_files: str, check: bool = False, **variables: Any) -> tuple[int, str]:
        """Run these task files of the role, one after the other, on a host `a1`."""
        tasks = [{"ansible.builtin.import_role": {"name": "backup", "tasks_from": name}} for name in task_files]
        given = ["-e", json.dumps(self.variables | variables), *(["--check"] if check else [])]
        done = run_play(self.place, {"tasks": tasks}, *given, hosts={"a1": {}}, **self.env)
        return done.returncode, re.sub(r"\s+", " ", done.stdout + done.stderr)

    def restic(self, *arguments: str) -> subprocess.CompletedProcess[str]:
        """Run restic through the host's holdfast-restic wrapper."""
        command = [str(self.programs / "holdfast-restic"), str(self.access), *arguments]
        return subprocess.run(command, env=self.env, capture_output=True, text=True)

    def snapshots(self) -> list[str]:
        done = succeeded(self.restic("snapshots", "--json", "--no-lock"))
        return [snapshot["short_id"] for snapshot in json.loads(done.stdout)]

    def program(self, name: str, monkeypatch: Any, **settings: Any) -> ModuleType:
        """Import holdfast-backup or holdfast-backup-keep, with its paths redirected to this host's files."""
        module = load(name)
        for variable in ("PATH", "CACHE_DIRECTORY"):
            monkeypatch.setenv(variable, self.env[variable])
        settings = {"log_hosts": [], "metrics_directory": f"{self.place}/metrics"} | settings
        (self.place / "settings.json").write_text(json.dumps(settings))
        (self.place / "password").write_text(PASSWORD)
        places = {
            "SETTINGS": "settings.json",
            "STATE": "state",
            "PASSWORD": "password",
            "LOCK": "lock",
            "SCRATCH": "scratch",
        }
        for constant, file in (places | {"PUBLIC": "public.pem", "RECORDS": "records"}).items():
            monkeypatch.setattr(module, constant, self.place / file, raising=False)
        monkeypatch.setattr(module, "ACCESS", str(self.access), raising=False)
        monkeypatch.setattr(module, "RESTIC", str(self.programs / "holdfast-restic"), raising=False)
        monkeypatch.setattr(
            module, "ELSEWHERE", [str(self.programs / "holdfast-restic"), str(self.access)], raising=False
        )
        return module

    def backup(self, monkeypatch: Any) -> int:
        """Run the timer's backup job for db_g1, and return its exit code."""
        settings = {
            "host": "a1",
            "data": "/nowhere",
            "store": f"{self.place}/store",
            "census_hours": 20,
            "local_hours": 72,
        }
        return int(self.program("holdfast-backup", monkeypatch, **settings).main("db_g1"))
