"""Audit logging on a host and shipping to the collector, with Debian's rsyslogd and the role's programs and configuration."""

import functools
import gzip
import json
import os
import shutil
import signal
import socket
import subprocess
import time
from collections import Counter
from collections.abc import Iterator
from pathlib import Path
from typing import Any

import pytest
from local_servers import certificate, create_ca, free_port, until
from plays import run_play
from redis_tasks import ROOT

ROLE = ROOT / "roles/logs"
DEBIAN = ROOT / ".venv/debian/rsyslog-openssl"
WITHIN_SEC = 30
#: Injected into the programs to record how much of each file has been fsynced.
RECORD_SYNCS = """import os
def fsync(descriptor, real=os.fsync):
    size = os.fstat(descriptor).st_size
    real(descriptor)
    with open("{place}/synced", "a") as record:
        print(os.readlink(f"/proc/self/fd/{{descriptor}}"), size, file=record)
os.fsync = fsync
"""


wait_for = functools.partial(until, seconds=WITHIN_SEC)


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


@pytest.fixture
def processes(tmp_path) -> Iterator[Processes]:
    made = Processes(tmp_path)
    yield made
    for name in list(made.running):
        made.end(name, signal.SIGKILL)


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
        for name in ("send", "collect"):
            text = (ROLE / f"files/holdfast-logs-{name}").read_text()
            for original, replacement in {
                "/etc/holdfast/logs": place,
                "/var/log/holdfast": place / "log",
                "/var/lib/holdfast/logs": place / "state",
                "/var/lib/prometheus/node-exporter": place,
                "import os\n": RECORD_SYNCS.format(place=place),
                "RETRY_SEC, TIMEOUT_SEC = 1, 5,": "RETRY_SEC, TIMEOUT_SEC = 0.1, 0.1,",
            }.items():
                text = text.replace(original, str(replacement))
            (place / f"holdfast-logs-{name}").write_text(text)

    def collect(self, certificate_name: str = "monitoring.ops1", hosts: tuple[str, ...] = ("a1", "b1")) -> None:
        self._start(
            "collect", certificate_name, {"address": "127.0.0.1", "port": self.port, "hosts": hosts, "days": 90, "max_bytes": 10 << 30}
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
            lambda: checkpoint.exists() and json.loads(checkpoint.read_text())[1] == self.log.stat().st_size,
            "the position was not recorded",
        )

    def collected(self) -> list[dict[str, Any]]:
        return [json.loads(line) for day in sorted(self.place.glob("log/hosts/a1/*.jsonl")) for line in day.read_text().splitlines()]

    def wait_for_all(self) -> Counter[int]:
        wait_for(lambda: len({line["number"] for line in self.collected()}) == self.written, "lines are missing")
        return Counter(line["number"] for line in self.collected())


@pytest.fixture
def chain(tmp_path, processes) -> Chain:
    return Chain(tmp_path, processes)


def test_nothing_is_lost_before_the_collector_has_ever_answered(chain):
    chain.write(100)
    chain.send()
    wait_for(lambda: "COLLECTOR_AWAY" in chain.processes.output("send"), "the sender did not report the outage")
    chain.processes.end("send", signal.SIGKILL)
    chain.rotate(1)
    chain.write(10)
    chain.collect()
    chain.send()
    assert set(chain.wait_for_all().values()) == {1}


def test_nothing_is_lost_during_a_collector_outage(chain):
    """During the outage the log is rotated and compressed, and the sender is killed and restarted."""
    chain.collect()
    chain.send()
    chain.write(100)
    chain.wait_until_recorded()
    chain.processes.end("collect", signal.SIGKILL)
    chain.write(5000)
    wait_for(lambda: "COLLECTOR_AWAY" in chain.processes.output("send"), "the sender did not report the outage")
    chain.processes.end("send", signal.SIGKILL)
    outages = chain.processes.output("send").count("COLLECTOR_AWAY")
    for number in (1, 2, 3):
        chain.rotate(number)
        chain.write(1000)
    chain.send()
    chain.write(10)
    wait_for(lambda: chain.processes.output("send").count("COLLECTOR_AWAY") > outages, "the sender did not report the outage")
    assert len(chain.collected()) == 100, "precondition: no collector may run during the outage"
    chain.collect()
    assert set(chain.wait_for_all().values()) == {1}
    wait_for(lambda: "COLLECTOR_BACK" in chain.processes.output("send"), "the sender did not report the recovery")


def test_a_power_cut_loses_no_line_that_was_acknowledged(chain):
    chain.write(50)
    chain.collect()
    chain.send()
    chain.wait_until_recorded()
    chain.cut_power()
    assert len(chain.collected()) == len(chain.log.read_text().splitlines()) == 50


@pytest.mark.parametrize("damage", ["shortened log", "shortened log, note of the last release", "empty note"])
def test_a_checkpoint_damaged_by_a_power_cut_skips_no_line(chain, damage):
    chain.collect()
    chain.write(100)
    chain.send()
    chain.wait_until_recorded()
    chain.processes.end("send")
    checkpoint, lines = chain.place / "state/sent.json", chain.log.read_text().splitlines(keepends=True)
    if damage == "empty note":
        checkpoint.write_text("")
        os.utime(checkpoint, (time.time() - 60,) * 2)
        chain.write(5)
        chain.rotate(1)
    else:
        chain.log.write_text("".join(lines[:70]))
    if "last release" in damage:
        checkpoint.write_text(json.dumps(json.loads(checkpoint.read_text())[:2]))
    chain.write(50)
    chain.send()
    chain.wait_for_all()


def test_the_collector_starts_a_new_line_after_an_incomplete_one(chain):
    day = chain.place / f"log/hosts/a1/{time.strftime('%Y-%m-%d', time.gmtime())}.jsonl"
    day.parent.mkdir()
    day.write_text('{"source": "serv')
    chain.write(1)
    chain.collect()
    chain.send()
    chain.wait_until_recorded()
    assert json.loads(max(day.parent.iterdir()).read_text().splitlines()[-1])["number"] == 1


def test_a_hole_larger_than_a_request_does_not_stop_shipping(chain):
    chain.write(1)
    with chain.log.open("ab") as log:
        log.write(bytes((2 << 20) - 10))
    chain.write(2)
    chain.collect()
    chain.send()
    assert set(chain.wait_for_all().values()) == {1}


@pytest.mark.parametrize("kept", [5, 3000], ids=["header", "middle"])
def test_a_damaged_compressed_log_does_not_stop_shipping(chain, kept):
    (chain.place / "state/sent.json").write_text('["a file that has expired", 0]')
    for number in (1, 2):
        chain.write(2000)
        chain.rotate(number)
    os.truncate(f"{chain.log}-20260101-1.gz", kept)
    chain.write(1)
    chain.collect()
    chain.send()
    chain.wait_until_recorded()
    numbers = {line["number"] for line in chain.collected()}
    assert numbers >= set(range(2001, 4002)) and (500 in numbers) == (kept > 5)
    assert chain.processes.output("send").count("LOG_DAMAGED") == 1


def test_a_line_appended_to_a_rotated_file_is_delivered(chain):
    """rsyslog keeps writing to the old file until it is signalled."""
    chain.collect()
    chain.send()
    chain.write(10)
    chain.wait_for_all()
    with chain.log.open("a") as held:
        chain.rotate(1)
        time.sleep(0.5)  # several of the sender's polls
        chain.written += 1
        held.write(json.dumps({"number": chain.written}) + "\n")
    chain.write(1)
    assert set(chain.wait_for_all().values()) == {1}


@pytest.mark.parametrize(
    ("sender", "collector", "expected"),
    [("registry.a1", "monitoring.ops1", "403"), ("monitoring.a1", "registry.ops1", "its certificate is for registry.ops1")],
)
def test_another_certificate_of_the_same_ca_is_refused(chain, sender, collector, expected):
    """Covers a wrong certificate on the sender and on the collector.

    Once it is corrected, the lines arrive without a restart of the other side.
    """
    chain.write(3)
    chain.collect(collector)
    chain.send(sender)
    wait_for(lambda: expected in chain.processes.output("send"), "no rejection was logged")
    assert not chain.collected()
    for name, certificate_name in (("send", sender), ("collect", collector)):
        if certificate_name.startswith("registry"):
            chain.processes.end(name)
            getattr(chain, name)()
    chain.wait_for_all()


def test_lines_of_a_host_that_is_not_in_the_inventory_are_refused(chain):
    chain.write(1)
    chain.collect(hosts=("b1",))
    chain.send()
    wait_for(lambda: "no lines are taken from monitoring.a1" in chain.processes.output("send"), "no rejection was logged")
    assert not chain.collected()


def test_the_collector_exports_last_line_times_and_expires_old_logs(chain):
    old, young = (chain.place / f"log/hosts/a1/{day}.jsonl" for day in ("2026-01-01", "2026-03-01"))
    old.parent.mkdir()
    for path, days in ((old, 91), (young, 89)):
        path.write_text("{}\n")
        os.utime(path, (time.time() - days * 86400,) * 2)
    heard = young.stat().st_mtime
    chain.collect()
    metric = chain.place / "holdfast_logs.prom"
    wait_for(metric.exists, "no metric")
    assert f'holdfast_logs_last_line_timestamp_seconds{{host="a1"}} {heard:.0f}\n' in metric.read_text()
    assert 'holdfast_logs_last_line_timestamp_seconds{host="b1"} 0\n' in metric.read_text(), (
        "a host that never sent a line must still have a series"
    )
    packed = young.with_suffix(".jsonl.gz")
    wait_for(lambda: packed.exists() and not young.exists(), "a day that is over was not compressed")
    assert gzip.decompress(packed.read_bytes()) == b"{}\n"
    wait_for(lambda: not old.exists(), "an old day was kept")


@pytest.mark.parametrize("address", ["192.0.2.7", "2001:db8::7"])
def test_addresses_in_ssh_lines_are_pseudonymized_before_shipping(chain, address):
    (chain.place / "state/pseudonyms.key").touch()  # an empty key file, as after a power cut
    chain.collect()
    chain.send(hides_addresses=True)
    for message in (f"Accepted publickey for admin from {address} port 4711 ssh2", f"authentication failure; rhost={address}  user=root"):
        chain.write(1, source="sshd-session", ts="2026-05-01T10:14:59.000Z", message=message)
    chain.write(1, key="sshd", message=f"from {address} port 1")
    chain.wait_for_all()
    accepted, failed, other = chain.collected()
    pseudonym = accepted["message"].split()[5]
    assert pseudonym.startswith("p:") and f"rhost={pseudonym} " in failed["message"] and accepted["ts"] == "2026-05-01T10:14:59.000Z"
    assert address in other["message"], "the service's lines must be shipped unchanged"


def rsyslogd(config: Path) -> list[str | Path]:
    """The command that runs rsyslogd with its bundled C library, because this machine's may be older."""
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
        task = {"ansible.builtin.template": {"src": str(ROLE / "templates/rsyslog.conf.j2"), "dest": str(place / "rsyslog.conf")}}
        done = run_play(place, {"vars_files": [str(ROLE / "defaults/main.yml")], "tasks": [task]}, *arguments)
        assert done.returncode == 0, done.stdout + done.stderr
        text = (place / "rsyslog.conf").read_text()
        for original, replacement in {
            "/var/spool/rsyslog": str(place / "spool"),
            "/var/lib/docker/containers": str(place / "containers"),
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
        wait_for((self.place / "socket").exists, "rsyslogd does not start")
        with socket.socket(socket.AF_UNIX, socket.SOCK_DGRAM) as link:
            link.sendto(f"<{priority}>{program}[1]: {message}".encode(), str(self.place / "socket"))

    def log(self, event: str, **fields: Any) -> None:
        self.output(json.dumps({"ts": "2026-05-01T10:14:59.000+00:00", "stream": "audit", "event": event} | fields))

    def output(self, line: str) -> None:
        with self.docker.open("a") as file:
            file.write(json.dumps({"log": line + "\n", "stream": "stdout", "time": "2026-05-01T10:14:59Z"}, separators=(",", ":")) + "\n")

    def events(self) -> list[str]:
        return [json.loads(line)["event"] for line in self.record.read_text().splitlines()] if self.record.exists() else []


@pytest.fixture
def recorder(tmp_path, processes) -> Recorder:
    return Recorder(tmp_path, processes)


def test_writes_and_breaker_changes_are_audited_but_reads_are_not(recorder):
    recorder.start()
    wanted = ["CP_COMMIT", "CP_ABORTED", "AP_COMMIT", "BREAKER_CHANGE", "AUTHORIZATION_FAILURE", "TWO_VALUES_ONE_VERSION"]
    recorder.log("CP_READ", key="CP_COMMIT")
    recorder.log("BREAKER_CHANGE", stream="log")  # the same change in the operational log
    for event in wanted:
        recorder.log(event, key='x_READ"')
    for text in ("mail:MARK_AS_READ", "CP_READ", '"event": "CP_READ"', "nul\0 line\n \U0001f600 \\"):
        recorder.log("CP_COMMIT", key=text)
        recorder.log("AUTHORIZATION_FAILURE", actor=text)
        wanted += ["CP_COMMIT", "AUTHORIZATION_FAILURE"]
    recorder.log("BREAKER_FORCED")
    wait_for(lambda: "BREAKER_FORCED" in recorder.events(), "the event was not logged")
    assert recorder.events() == [*wanted, "BREAKER_FORCED"]


def test_command_text_and_user_names_cannot_spoof_the_event_type(recorder):
    command = "TTY=pts/0 ; PWD=/ ; USER=root ; COMMAND=/usr/bin/grep"
    cases = [
        ("sudo", f"   admin : {command} 'x : 3 incorrect password attempts'", "SUDO_COMMAND"),
        ("sudo", f"   admin : {command} 'user NOT in sudoers'", "SUDO_COMMAND"),
        ("sudo", f"     bob : user NOT in sudoers ; {command}", "SUDO_REFUSED"),
        ("sudo", f"     bob : 1 incorrect password attempt ; {command}", "SUDO_REFUSED"),
        ("sudo", f"     bob : command not allowed ; {command}", "SUDO_REFUSED"),
        ("sudo", f"     bob : a password is required ; {command}", "SUDO_REFUSED"),
        ("sshd-session", "Accepted publickey for admin from 192.0.2.7 port 4711 ssh2", "SSH_ACCEPTED"),
        ("sshd-session", 'Accepted certificate ID "key from bob" (serial 1) signed by ED25519 CA', "AUTH"),
        ("sshd-session", "Invalid user bob from 192.0.2.7 port 4711", "SSH_REFUSED"),
        ("sshd-session", "User bob from 192.0.2.7 not allowed because not listed in AllowUsers", "SSH_REFUSED"),
    ]
    recorder.start()
    for program, message, _ in cases:
        recorder.journal(program, message)
    wait_for(lambda: len(recorder.events()) >= len(cases), "the event was not logged")
    assert recorder.events() == [event for *_, event in cases]


def test_a_log_rotated_while_rsyslog_was_stopped_is_still_read(recorder):
    recorder.start()
    recorder.log("CP_COMMIT")
    wait_for(recorder.events, "the event was not logged")
    recorder.processes.end("rsyslogd")
    recorder.log("CP_ABORTED")
    recorder.docker.rename(f"{recorder.docker}.1")
    recorder.log("AP_COMMIT")
    recorder.start()
    wait_for(lambda: {"CP_ABORTED", "AP_COMMIT"} <= set(recorder.events()), "the rotated file was not read")
