"""The processes that record, ship and collect a host's log."""

import gzip
import json
import os
import shutil
import signal
import socket
import subprocess
from collections import Counter
from pathlib import Path
from typing import Any

from tests.support import ROOT
from tests.support.live_logs import complete_lines
from tests.support.local_servers import certificate, create_ca, free_port
from tests.support.missing_programs import require
from tests.support.plays import run_play
from tests.support.waiting import wait_for

ROLE = ROOT / "roles/logs"
DEBIAN = ROOT / ".venv/debian/rsyslog-openssl"
WITHIN_SEC = 30
RECORD_SYNCS = Path(__file__).with_name("record_syncs.py")


class Processes:
    def __init__(self, place: Path) -> None:
        self.place, self.running = place, {}

    def start(self, name: str, *command: str | Path) -> None:
        with (self.place / f"{name}.log").open("a") as log:
            self.running[name] = subprocess.Popen([*map(str, command)], stdout=log, stderr=log)

    def end(self, name: str, by: int = signal.SIGTERM) -> None:
        process = self.running.pop(name)
        process.send_signal(by)
        process.wait(10)

    def output(self, name: str) -> str:
        return (self.place / f"{name}.log").read_text()


class Chain:
    """A host with its log, and a collector."""

    def __init__(self, place: Path, processes: Processes) -> None:
        self.place, self.processes, self.port, self.written = place, processes, free_port(), 0
        self.log = place / "log/audit.jsonl"
        for name in ("log/hosts", "state", "send", "collect"):
            (place / name).mkdir(parents=True)
        create_ca(place)
        for name in ("monitoring.a1", "monitoring.ops1", "registry.ops1", "registry.a1"):
            certificate(place, name)
        shutil.copy(ROLE.parent / "_common/module_utils/holdfast_textfile.py", place)
        shutil.copy(RECORD_SYNCS, place)
        for name in ("send", "collect"):
            text = (ROLE / f"files/holdfast-logs-{name}").read_text()
            for original, replacement in {
                "/etc/holdfast/logs": place,
                "/var/log/holdfast": place / "log",
                "/var/lib/holdfast/logs": place / "state",
                "/var/lib/prometheus/node-exporter": place,
                "import os\n": "import os, record_syncs\n",
                "RETRY_SEC, TIMEOUT_SEC = 1, 5,": "RETRY_SEC, TIMEOUT_SEC = 0.1, 0.1,",
            }.items():
                text = text.replace(original, str(replacement))
            (place / f"holdfast-logs-{name}").write_text(text)

    def collect(self, certificate_name: str = "monitoring.ops1", hosts: tuple[str, ...] = ("a1", "b1")) -> None:
        self._start(
            "collect",
            certificate_name,
            {"address": "127.0.0.1", "port": self.port, "hosts": hosts, "days": 90, "max_bytes": 10 << 30},
        )

    def send(self, certificate_name: str = "monitoring.a1", hides_addresses: bool = False) -> None:
        collector = {"name": "ops1", "address": "127.0.0.1", "port": self.port}
        self._start("send", certificate_name, {"collector": collector, "hides_addresses": hides_addresses})

    def _start(self, name: str, certificate_name: str, settings: dict[str, Any]) -> None:
        shutil.copytree(self.place / certificate_name, self.place / name, dirs_exist_ok=True)
        (self.place / name / "settings.json").write_text(json.dumps(settings))
        self.processes.start(name, "python3", "-Es", self.place / f"holdfast-logs-{name}")

    def write(self, count: int, **fields: Any) -> None:
        with self.log.open("a") as file:
            for _ in range(count):
                self.written += 1
                file.write(json.dumps({"source": "service", "number": self.written} | fields) + "\n")

    def rotate(self, number: int) -> None:
        """Rotate the log and compress the previous rotated file, as logrotate does with the role's settings."""
        self.log.rename(f"{self.log}-20260101-{number}")
        self.log.touch()
        before = Path(f"{self.log}-20260101-{number - 1}")
        if before.exists():
            with gzip.open(f"{before}.gz", "wb") as packed:
                packed.write(before.read_bytes())
            before.unlink()

    def cut_power(self) -> None:
        """Kill both programs, and truncate the logs to their last fsync."""
        for name in ("send", "collect"):
            self.processes.end(name, signal.SIGKILL)
        (self.place / "synced").touch()
        synced = dict(line.rsplit(" ", 1) for line in (self.place / "synced").read_text().splitlines())
        for path in self.place.glob("log/**/*.jsonl"):
            os.truncate(path, int(synced.get(str(path), 0)))

    def wait_until_recorded(self) -> None:
        checkpoint = self.place / "state/sent.json"
        wait_for(
            "the position is recorded",
            lambda: checkpoint.exists() and json.loads(checkpoint.read_text())[1] == self.log.stat().st_size,
            WITHIN_SEC,
        )

    def collected(self) -> list[dict[str, Any]]:
        days = sorted(self.place.glob("log/hosts/a1/*.jsonl"))
        return [json.loads(line) for day in days for line in complete_lines(day)]

    def wait_for_all(self) -> Counter[int]:
        wait_for(
            "all lines are collected",
            lambda: len({line["number"] for line in self.collected()}) == self.written,
            WITHIN_SEC,
        )
        return Counter(line["number"] for line in self.collected())


def rsyslogd(config: Path) -> list[str | Path]:
    """The command that runs rsyslogd with its bundled C library, because this machine's may be older."""
    require(DEBIAN)
    [loader] = (DEBIAN / "usr").glob("lib*/ld-linux-*.so.*")
    [found] = (DEBIAN / "usr/lib").glob("*/libc.so.6")
    program = [loader, "--library-path", found.parent, DEBIAN / "usr/sbin/rsyslogd", "-M", found.parent / "rsyslog"]
    return [*program, "-n", "-iNONE", "-f", config]


class Recorder:
    """rsyslogd with the role's settings, and a socket in place of the journal."""

    def __init__(self, place: Path, processes: Processes, *arguments: str) -> None:
        self.place, self.processes = place, processes
        self.docker, self.record = place / "containers/c1/c1-json.log", place / "log/audit.jsonl"
        for path in (self.docker.parent, self.record.parent, place / "spool"):
            path.mkdir(parents=True, exist_ok=True)
        task = {
            "ansible.builtin.template": {
                "src": str(ROLE / "templates/rsyslog.conf.j2"),
                "dest": str(place / "rsyslog.conf"),
            },
            "vars": {"__logs_docker": {"directory": str(place)}},
        }
        done = run_play(place, {"vars_files": [str(ROLE / "defaults/main.yml")], "tasks": [task]}, *arguments)
        assert done.returncode == 0, done.stdout + done.stderr
        text = (place / "rsyslog.conf").read_text()
        for original, replacement in {
            "/var/spool/rsyslog": str(place / "spool"),
            "/var/log/holdfast": str(place / "log"),
            "/var/log/audit": str(place),
            'module(load="imjournal"': f'module(load="imuxsock" SysSock.Name="{place}/socket") #',
        }.items():
            assert original in text, original
            text = text.replace(original, replacement)
        (place / "rsyslog.conf").write_text(text)

    def start(self) -> None:
        self.processes.start("rsyslogd", *rsyslogd(self.place / "rsyslog.conf"))

    def journal(self, program: str, message: str, priority: int = 86) -> None:
        wait_for("rsyslogd listens", (self.place / "socket").exists, WITHIN_SEC)
        with socket.socket(socket.AF_UNIX, socket.SOCK_DGRAM) as link:
            link.sendto(f"<{priority}>{program}[1]: {message}".encode(), str(self.place / "socket"))

    def log(self, event: str, **fields: Any) -> None:
        self.output(json.dumps({"ts": "2026-05-01T10:14:59.000+00:00", "stream": "audit", "event": event} | fields))

    def output(self, line: str) -> None:
        with self.docker.open("a") as file:
            file.write(
                json.dumps(
                    {"log": line + "\n", "stream": "stdout", "time": "2026-05-01T10:14:59Z"}, separators=(",", ":")
                )
                + "\n"
            )

    def events(self) -> list[str]:
        return [json.loads(line)["event"] for line in complete_lines(self.record)] if self.record.exists() else []
