"""What a host records, and what of it reaches the collector, with Debian's rsyslogd and the role's own programs and settings."""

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
from local_servers import NEW_CERTIFICATE, certificate, free_port, openssl, until
from plays import run_play
from redis_tasks import ROOT

ROLE = ROOT / "roles/logs"
DEBIAN = ROOT / ".venv/debian/rsyslog-openssl"
WITHIN_SEC = 30
#: Put into the programs: records how much of each file has reached the disk.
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

    def said(self, name: str) -> str:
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
        openssl(place, "req", *NEW_CERTIFICATE, "-subj", "/CN=ca", "-addext", "keyUsage=critical,keyCertSign", "-keyout", "ca.key", "-out", "ca.pem")
        for name in ("monitoring.a1", "monitoring.ops1", "registry.ops1", "registry.a1"):
            certificate(place, name)
        for name in ("send", "collect"):
            text = (ROLE / f"files/holdfast-logs-{name}").read_text()
            for theirs, here in {
                "/etc/holdfast/logs": place,
                "/var/log/holdfast": place / "log",
                "/var/lib/holdfast/logs": place / "state",
                "/var/lib/prometheus/node-exporter": place,
                "import os\n": RECORD_SYNCS.format(place=place),
                "RETRY_SEC, TIMEOUT_SEC = 1, 5,": "RETRY_SEC, TIMEOUT_SEC = 0.1, 0.1,",
            }.items():
                text = text.replace(theirs, str(here))
            (place / f"holdfast-logs-{name}").write_text(text)

    def collect(self, shown: str = "monitoring.ops1", hosts: tuple[str, ...] = ("a1", "b1")) -> None:
        self._start("collect", shown, {"address": "127.0.0.1", "port": self.port, "hosts": hosts, "days": 90, "max_bytes": 10 << 30})

    def send(self, shown: str = "monitoring.a1", hides_addresses: bool = False) -> None:
        collector = {"name": "ops1", "address": "127.0.0.1", "port": self.port}
        self._start("send", shown, {"collector": collector, "hides_addresses": hides_addresses})

    def _start(self, name: str, shown: str, settings: dict[str, Any]) -> None:
        shutil.copytree(self.place / shown, self.place / name, dirs_exist_ok=True)
        (self.place / name / "settings.json").write_text(json.dumps(settings))
        self.processes.start(name, "python3", "-I", self.place / f"holdfast-logs-{name}")

    def write(self, count: int, **fields: Any) -> None:
        with self.log.open("a") as file:
            for _ in range(count):
                self.written += 1
                file.write(json.dumps({"source": "service", "number": self.written} | fields) + "\n")

    def rotate(self, number: int) -> None:
        """As logrotate does with the role's settings: the file before this one is compressed."""
        self.log.rename(f"{self.log}-20260101-{number}")
        self.log.touch()
        before = Path(f"{self.log}-20260101-{number - 1}")
        if before.exists():
            with gzip.open(f"{before}.gz", "wb") as packed:
                packed.write(before.read_bytes())
            before.unlink()

    def cut_power(self) -> None:
        """Both programs end, and the logs lose what was not synced."""
        for name in ("send", "collect"):
            self.processes.end(name, signal.SIGKILL)
        (self.place / "synced").touch()
        synced = dict(line.rsplit(" ", 1) for line in (self.place / "synced").read_text().splitlines())
        for path in self.place.glob("log/**/*.jsonl"):
            os.truncate(path, int(synced.get(str(path), 0)))

    def wait_until_recorded(self) -> None:
        note = self.place / "state/sent.json"
        wait_for(lambda: note.exists() and json.loads(note.read_text())[1] == self.log.stat().st_size, "the position was not recorded")

    def came(self) -> list[dict[str, Any]]:
        return [json.loads(line) for day in sorted(self.place.glob("log/hosts/a1/*.jsonl")) for line in day.read_text().splitlines()]

    def wait_for_all(self) -> Counter[int]:
        wait_for(lambda: len({line["number"] for line in self.came()}) == self.written, "lines are missing")
        return Counter(line["number"] for line in self.came())


@pytest.fixture
def chain(tmp_path, processes) -> Chain:
    return Chain(tmp_path, processes)


def test_nothing_is_lost_before_the_collector_has_ever_answered(chain):
    chain.write(100)
    chain.send()
    wait_for(lambda: "COLLECTOR_AWAY" in chain.processes.said("send"), "the sender noticed nothing")
    chain.processes.end("send", signal.SIGKILL)
    chain.rotate(1)
    chain.write(10)
    chain.collect()
    chain.send()
    assert set(chain.wait_for_all().values()) == {1}


def test_nothing_is_lost_while_the_collector_is_away(chain):
    """And the log is closed and compressed meanwhile, and the sender killed and started again."""
    chain.collect()
    chain.send()
    chain.write(100)
    chain.wait_until_recorded()
    chain.processes.end("collect", signal.SIGKILL)
    chain.write(5000)
    wait_for(lambda: "COLLECTOR_AWAY" in chain.processes.said("send"), "the sender noticed nothing")
    chain.processes.end("send", signal.SIGKILL)
    away = chain.processes.said("send").count("COLLECTOR_AWAY")
    for number in (1, 2, 3):
        chain.rotate(number)
        chain.write(1000)
    chain.send()
    chain.write(10)
    wait_for(lambda: chain.processes.said("send").count("COLLECTOR_AWAY") > away, "the sender noticed nothing")
    assert len(chain.came()) == 100, "somebody else collects, so this test shows nothing"
    chain.collect()
    assert set(chain.wait_for_all().values()) == {1}
    wait_for(lambda: "COLLECTOR_BACK" in chain.processes.said("send"), "it did not say so")


def test_a_power_cut_loses_no_line_that_was_acknowledged(chain):
    chain.write(50)
    chain.collect()
    chain.send()
    chain.wait_until_recorded()
    chain.cut_power()
    assert len(chain.came()) == len(chain.log.read_text().splitlines()) == 50


@pytest.mark.parametrize("damage", ["shortened log", "shortened log, note of the last release", "empty note"])
def test_a_position_that_a_power_cut_has_damaged_skips_no_line(chain, damage):
    chain.collect()
    chain.write(100)
    chain.send()
    chain.wait_until_recorded()
    chain.processes.end("send")
    note, lines = chain.place / "state/sent.json", chain.log.read_text().splitlines(keepends=True)
    if damage == "empty note":
        note.write_text("")
        os.utime(note, (time.time() - 60,) * 2)
        chain.write(5)
        chain.rotate(1)
    else:
        chain.log.write_text("".join(lines[:70]))
    if "last release" in damage:
        note.write_text(json.dumps(json.loads(note.read_text())[:2]))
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


def test_a_line_that_is_written_after_its_file_was_closed_arrives(chain):
    """rsyslog goes on with the old file until it is told."""
    chain.collect()
    chain.send()
    chain.write(10)
    chain.wait_for_all()
    with chain.log.open("a") as held:
        chain.rotate(1)
        time.sleep(0.5)  # several looks of the sender
        chain.written += 1
        held.write(json.dumps({"number": chain.written}) + "\n")
    chain.write(1)
    assert set(chain.wait_for_all().values()) == {1}


@pytest.mark.parametrize(
    ("sender", "collector", "said"),
    [("registry.a1", "monitoring.ops1", "403"), ("monitoring.a1", "registry.ops1", "its certificate is for registry.ops1")],
)
def test_another_certificate_of_the_same_ca_is_refused(chain, sender, collector, said):
    """On either side; and with the right ones the same lines arrive, without a restart of the other side."""
    chain.write(3)
    chain.collect(collector)
    chain.send(sender)
    wait_for(lambda: said in chain.processes.said("send"), "nobody refused")
    assert not chain.came()
    for name, shown in (("send", sender), ("collect", collector)):
        if shown.startswith("registry"):
            chain.processes.end(name)
            getattr(chain, name)()
    chain.wait_for_all()


def test_lines_of_a_host_that_is_not_in_the_inventory_are_refused(chain):
    chain.write(1)
    chain.collect(hosts=("b1",))
    chain.send()
    wait_for(lambda: "no lines are taken from monitoring.a1" in chain.processes.said("send"), "nobody refused")
    assert not chain.came()


def test_the_monitor_is_told_when_each_host_was_heard_of_and_old_days_go(chain):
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
    assert 'holdfast_logs_last_line_timestamp_seconds{host="b1"} 0\n' in metric.read_text(), "a host that never sent is not told of"
    packed = young.with_suffix(".jsonl.gz")
    wait_for(lambda: packed.exists() and not young.exists(), "a day that is over was not compressed")
    assert gzip.decompress(packed.read_bytes()) == b"{}\n"
    wait_for(lambda: not old.exists(), "an old day was kept")


@pytest.mark.parametrize("address", ["192.0.2.7", "2001:db8::7"])
def test_addresses_of_ssh_lines_stay_in_their_region(chain, address):
    (chain.place / "state/pseudonyms.key").touch()  # as a power cut could leave it
    chain.collect()
    chain.send(hides_addresses=True)
    for message in (f"Accepted publickey for admin from {address} port 4711 ssh2", f"authentication failure; rhost={address}  user=root"):
        chain.write(1, source="sshd-session", ts="2026-05-01T10:14:59.000Z", message=message)
    chain.write(1, key="sshd", message=f"from {address} port 1")
    chain.wait_for_all()
    accepted, failed, other = chain.came()
    pseudonym = accepted["message"].split()[5]
    assert pseudonym.startswith("p:") and f"rhost={pseudonym} " in failed["message"] and accepted["ts"] == "2026-05-01T10:14:59.000Z"
    assert address in other["message"], "lines of the service have pseudonyms already, where the inventory says so"


def rsyslogd(config: Path) -> list[str | Path]:
    """With the C library that it was built with: this machine's may be older."""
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
        for theirs, here in {
            "/var/spool/rsyslog": str(place / "spool"),
            "/var/lib/docker/containers": str(place / "containers"),
            "/var/log/holdfast": str(place / "log"),
            "/var/log/audit": str(place),
            'module(load="imjournal"': f'module(load="imuxsock" SysSock.Name="{place}/socket") #',
        }.items():
            assert theirs in text, theirs
            text = text.replace(theirs, here)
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


def test_writes_and_breaker_changes_are_on_record_and_reads_are_not(recorder):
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
    wait_for(lambda: "BREAKER_FORCED" in recorder.events(), "not on record")
    assert recorder.events() == [*wanted, "BREAKER_FORCED"]


def test_commands_and_user_names_do_not_decide_the_event(recorder):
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
    wait_for(lambda: len(recorder.events()) >= len(cases), "not on record")
    assert recorder.events() == [event for *_, event in cases]


def test_what_was_closed_while_rsyslog_was_stopped_is_read(recorder):
    recorder.start()
    recorder.log("CP_COMMIT")
    wait_for(recorder.events, "not on record")
    recorder.processes.end("rsyslogd")
    recorder.log("CP_ABORTED")
    recorder.docker.rename(f"{recorder.docker}.1")
    recorder.log("AP_COMMIT")
    recorder.start()
    wait_for(lambda: {"CP_ABORTED", "AP_COMMIT"} <= set(recorder.events()), "what was closed is missing")
