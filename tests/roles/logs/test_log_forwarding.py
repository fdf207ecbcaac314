"""Log forwarding, with Debian's rsyslogd and syslog-ng as TLS receivers."""

import json
import signal

import pytest
from holdfast_cli.dev.programs import prepare_syslog_ng
from holdfast_cli.progress import Report

from tests.roles.logs.log_chain import WITHIN_SEC, Recorder, rsyslogd
from tests.support.live_logs import complete_lines
from tests.support.local_servers import listens
from tests.support.plays import run_play
from tests.support.role_modules import load_file
from tests.support.waiting import wait_for

RECEIVER = r"""
global(defaultNetstreamDriverCAFile="{tls}/ca.pem" defaultNetstreamDriverCertFile="{tls}/tls.crt"
       defaultNetstreamDriverKeyFile="{tls}/tls.key")
module(load="imtcp" streamDriver.name="ossl" streamDriver.mode="1" streamDriver.authMode="{authentication}")
input(type="imtcp" address="127.0.0.1" port="{port}")
template(name="line" type="string" string="%msg%\n")
if $hostname == "a1" and $app-name == "holdfast" then action(type="omfile" file="{place}/received" template="line")
"""
SYSLOG_NG = r"""@version: current
log {{
    source {{ {source}(ip(127.0.0.1) port({port}) transport(tls) log-msg-size({limit})
        use-dns(no) flags(store-raw-message)
        tls(key-file("{tls}/tls.key") cert-file("{tls}/tls.crt") peer-verify(optional-untrusted))); }};
    rewrite {{ subst('^[^{{]*|\n', '', value(RAWMSG) flags(global)); }};
    destination {{ file("{place}/received" template("$RAWMSG\n")); }};
}};
"""


class Forwarding:
    def __init__(self, host) -> None:
        self.host, self.place, self.processes = host, host.place, host.processes
        (self.place / "received").touch()

    def start(self, **settings) -> None:
        usual = {"name": "a1", "host": "127.0.0.1", "port": self.host.port, "ca": (self.place / "ca.pem").read_text()}
        (self.place / "forward.json").write_text(json.dumps(usual | {"hides_addresses": True} | settings))
        self.processes.start("forward", "python3", "-Es", self.place / "holdfast-logs-send", "forward")

    def start_receiver(self, authentication="anon") -> None:
        config = RECEIVER.format(
            place=self.place, tls=self.place / "registry.ops1", port=self.host.port, authentication=authentication
        )
        (self.place / "receiver.conf").write_text(config)
        self.processes.start("receiver", *rsyslogd(self.place / "receiver.conf"))
        wait_for(
            "the receiver listens", lambda: listens(self.host.port), WITHIN_SEC, logs=[self.place / "receiver.log"]
        )

    def start_syslog_ng(self, source: str, limit: int) -> None:
        place, port = self.place, self.host.port
        command = prepare_syslog_ng(Report("syslog-ng", 1, place))
        config = SYSLOG_NG.format(place=place, tls=place / "registry.ops1", port=port, source=source, limit=limit)
        (place / "cfgfile").write_text(config)
        files = [f"--{name}={place / name}" for name in ("cfgfile", "persist-file", "pidfile", "control")]
        self.processes.start("receiver", *command, "--foreground", "--stderr", "--no-caps", *files)
        wait_for("the receiver listens", lambda: listens(port), WITHIN_SEC, logs=[place / "receiver.log"])

    def received(self) -> list[dict]:
        return [json.loads(line) for line in complete_lines(self.place / "received")]

    def wait_for_all(self) -> None:
        wait_for(
            "all lines arrive",
            lambda: len({line["number"] for line in self.received()}) == self.host.written,
            WITHIN_SEC,
            logs=[self.place / "forward.log"],
        )

    def wait_for_failure(self) -> None:
        wait_for(
            "the failure is logged",
            lambda: "FORWARDING_FAILED" in self.processes.output("forward"),
            WITHIN_SEC,
            logs=[self.place / "forward.log"],
        )

    def metric(self) -> int:
        return int((self.place / "holdfast_logs_forward.prom").read_text().split()[-1])


@pytest.fixture
def forwarding(chain) -> Forwarding:
    return Forwarding(chain)


def test_audit_and_operational_logs_are_buffered_until_the_receiver_starts(forwarding):
    recorder = Recorder(forwarding.place, forwarding.processes, "-e", "logs_forward_host=127.0.0.1")
    recorder.start()
    forwarding.start()
    forwarding.wait_for_failure()
    messages = [
        '{"stream":"edge","status":503}',
        'Redis: "é"',
        json.dumps({"event": "CP_COMMIT", "why": '"stream": "audit"'}),
    ]
    for line in ['{"stream":"edge","status":200}', *messages]:
        recorder.output(line)
    recorder.log("CP_READ")
    recorder.log("CP_COMMIT")
    recorder.journal("kernel", "holdfast-drop: SRC=2001:db8::7 LEN=60", priority=4)
    recorder.journal("sshd", "Accepted publickey for ada from 192.0.2.7 port 1")
    wait_for(
        "both events are recorded",
        lambda: sorted(recorder.events()) == ["CP_COMMIT", "SSH_ACCEPTED"],
        WITHIN_SEC,
        logs=[forwarding.place / "rsyslogd.log"],
    )
    forwarding.start_receiver()
    wait_for(
        "every source arrives",
        lambda: {line["source"] for line in forwarding.received()} >= {"service", "sshd", "kernel", "container"},
        WITHIN_SEC,
    )
    lines = forwarding.received()
    assert [line["message"] for line in lines if line.get("container") == "c1"] == messages
    assert "192.0.2.7" not in str(lines) and "2001:db8" not in str(lines)


def test_an_outage_with_rotations_and_a_restart_loses_nothing(forwarding):
    forwarding.start_receiver()
    forwarding.host.write(10)
    forwarding.start()
    forwarding.wait_for_all()
    wait_for("the metric is set", forwarding.metric, WITHIN_SEC)
    forwarding.processes.end("receiver", signal.SIGKILL)
    for number in (1, 2):
        forwarding.host.write(1000, message="x" * 300)
        forwarding.host.rotate(number)
    forwarding.wait_for_failure()
    forwarding.processes.end("forward", signal.SIGKILL)
    forwarding.start()
    forwarding.start_receiver()
    forwarding.wait_for_all()


@pytest.mark.parametrize(
    ("authentication", "settings"), [("anon", {"ca": ""}), ("x509/certvalid", {})], ids=["untrusted", "rejecting"]
)
def test_logs_do_not_count_as_delivered_after_a_tls_failure(forwarding, authentication, settings):
    forwarding.host.write(1)
    forwarding.start_receiver(authentication)
    forwarding.start(**settings)
    forwarding.wait_for_failure()
    assert forwarding.metric() == 0 and forwarding.received() == []


@pytest.mark.long
@pytest.mark.parametrize(
    ("source", "limit"), [("network", 65536), ("network", 8192), ("syslog", 8192), ("syslog", 2048)]
)
def test_syslog_ng_receives_every_line_around_a_long_one(forwarding, source, limit):
    """network() splits at newlines. syslog() counts octets, and disconnects on a message over its limit."""
    forwarding.start_syslog_ng(source, limit)
    forwarding.host.write(100)
    forwarding.host.write(1, message="x" * 9000)
    forwarding.host.write(1)
    forwarding.start()
    forwarding.wait_for_all()
    assert [line["number"] for line in forwarding.received() if line.get("truncated")] == [101]


AWKWARD = {
    "long message": json.dumps({"event": "E", "message": 'é"\U0001f600\x01' * 3000}).encode(),
    "other long fields": json.dumps({"event": "E", "key": "k" * 9000, "nodes": ["n"] * 3000}).encode(),
    "malformed time": b'{"event": "E", "ts": "2026-05Z"}',
    "invalid text": b'{"event": "E", "message": "\xff \\ud800"}',
    "torn": b'{"ts": "2026-05-01T1',
    "not an object": b"[" * 9000,
}


@pytest.mark.parametrize("case", AWKWARD)
def test_any_line_becomes_one_valid_frame(case):
    [frame] = load_file("roles/logs/files/holdfast-logs-send").syslog_frames(AWKWARD[case], "a1", "audit", 8192)
    length, message = frame.split(b" ", 1)
    assert len(frame) <= 8192 and int(length) == len(message) == message.index(b"\n") + 1
    entry = json.loads(message.removeprefix(b"<134>1 - a1 holdfast - audit - ").decode())
    assert entry.get("event") == "E" or AWKWARD[case].decode().startswith(entry["message"])
    assert entry.get("truncated", False) == (len(AWKWARD[case]) > 8192)


def test_preflight_refuses_bad_settings(tmp_path):
    bad = {"host": "tls://localhost:6514", "port": "syslog", "ca_file": str(tmp_path / "missing.pem")}
    hosts = {name: {f"logs_forward_{name}": value} for name, value in bad.items()} | {"good": {}}
    tasks = [
        {"import_role": {"name": "logs", "tasks_from": "preflight"}},
        {"debug": {"msg": "accepted:{{ inventory_hostname }}"}},
    ]
    done = run_play(tmp_path, {"tasks": tasks}, hosts=hosts, variables={"logs_forward_host": "localhost"})
    assert [name for name in hosts if f"accepted:{name}" in done.stdout] == ["good"]
