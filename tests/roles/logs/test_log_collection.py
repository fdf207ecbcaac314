"""Audit logging on a host and shipping to the collector, with Debian's rsyslogd and the role's programs and
configuration.
"""

import gzip
import json
import os
import signal
import time

import pytest

from tests.roles.logs.log_chain import WITHIN_SEC, Recorder
from tests.support.waiting import wait_for


def test_nothing_is_lost_before_the_collector_has_ever_answered(chain):
    chain.write(100)
    chain.send()
    wait_for("the outage is reported", lambda: "COLLECTOR_AWAY" in chain.processes.output("send"), WITHIN_SEC)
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
    wait_for("the outage is reported", lambda: "COLLECTOR_AWAY" in chain.processes.output("send"), WITHIN_SEC)
    chain.processes.end("send", signal.SIGKILL)
    outages = chain.processes.output("send").count("COLLECTOR_AWAY")
    for number in (1, 2, 3):
        chain.rotate(number)
        chain.write(1000)
    chain.send()
    chain.write(10)
    wait_for(
        "the outage is reported", lambda: chain.processes.output("send").count("COLLECTOR_AWAY") > outages, WITHIN_SEC
    )
    assert len(chain.collected()) == 100, "precondition: no collector may run during the outage"
    chain.collect()
    assert set(chain.wait_for_all().values()) == {1}
    wait_for("the recovery is reported", lambda: "COLLECTOR_BACK" in chain.processes.output("send"), WITHIN_SEC)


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
    [
        ("registry.a1", "monitoring.ops1", "403"),
        ("monitoring.a1", "registry.ops1", "its certificate is for registry.ops1"),
    ],
)
def test_another_certificate_of_the_same_ca_is_refused(chain, sender, collector, expected):
    """Covers a wrong certificate on the sender and on the collector.

    Once it is corrected, the lines arrive without a restart of the other side.
    """
    chain.write(3)
    chain.collect(collector)
    chain.send(sender)
    wait_for("the rejection is logged", lambda: expected in chain.processes.output("send"), WITHIN_SEC)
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
    wait_for(
        "the rejection is logged",
        lambda: "no lines are taken from monitoring.a1" in chain.processes.output("send"),
        WITHIN_SEC,
    )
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
    wait_for("the metric is written", metric.exists, WITHIN_SEC)
    assert f'holdfast_logs_last_line_timestamp_seconds{{host="a1"}} {heard:.0f}\n' in metric.read_text()
    assert 'holdfast_logs_last_line_timestamp_seconds{host="b1"} 0\n' in metric.read_text(), (
        "a host that never sent a line must still have a series"
    )
    packed = young.with_suffix(".jsonl.gz")
    wait_for("the past day is compressed", lambda: packed.exists() and not young.exists(), WITHIN_SEC)
    assert gzip.decompress(packed.read_bytes()) == b"{}\n"
    wait_for("the old day is removed", lambda: not old.exists(), WITHIN_SEC)


@pytest.mark.parametrize("address", ["192.0.2.7", "2001:db8::7"])
def test_addresses_in_ssh_lines_are_pseudonymized_before_shipping(chain, address):
    (chain.place / "state/pseudonyms.key").touch()  # an empty key file, as after a power cut
    chain.collect()
    chain.send(hides_addresses=True)
    for message in (
        f"Accepted publickey for admin from {address} port 4711 ssh2",
        f"authentication failure; rhost={address}  user=root",
    ):
        chain.write(1, source="sshd-session", ts="2026-05-01T10:14:59.000Z", message=message)
    chain.write(1, key="sshd", message=f"from {address} port 1")
    chain.wait_for_all()
    accepted, failed, other = chain.collected()
    pseudonym = accepted["message"].split()[5]
    assert (
        pseudonym.startswith("p:")
        and f"rhost={pseudonym} " in failed["message"]
        and accepted["ts"] == "2026-05-01T10:14:59.000Z"
    )
    assert address in other["message"], "the service's lines must be shipped unchanged"


@pytest.fixture
def recorder(tmp_path, processes) -> Recorder:
    return Recorder(tmp_path, processes)


def test_writes_and_breaker_changes_are_audited_but_reads_are_not(recorder):
    recorder.start()
    wanted = [
        "CP_COMMIT",
        "CP_ABORTED",
        "AP_COMMIT",
        "BREAKER_CHANGE",
        "AUTHORIZATION_FAILURE",
        "TWO_VALUES_ONE_VERSION",
    ]
    recorder.log("CP_READ", key="CP_COMMIT")
    recorder.log("BREAKER_CHANGE", stream="log")  # the same change in the operational log
    for event in wanted:
        recorder.log(event, key='x_READ"')
    for text in ("mail:MARK_AS_READ", "CP_READ", '"event": "CP_READ"', "nul\0 line\n \U0001f600 \\"):
        recorder.log("CP_COMMIT", key=text)
        recorder.log("AUTHORIZATION_FAILURE", actor=text)
        wanted += ["CP_COMMIT", "AUTHORIZATION_FAILURE"]
    recorder.log("BREAKER_FORCED")
    wait_for("the event is logged", lambda: "BREAKER_FORCED" in recorder.events(), WITHIN_SEC)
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
    wait_for("all events are logged", lambda: len(recorder.events()) >= len(cases), WITHIN_SEC)
    assert recorder.events() == [event for *_, event in cases]


def test_a_log_rotated_while_rsyslog_was_stopped_is_still_read(recorder):
    recorder.start()
    recorder.log("CP_COMMIT")
    wait_for("the event is logged", recorder.events, WITHIN_SEC)
    recorder.processes.end("rsyslogd")
    recorder.log("CP_ABORTED")
    recorder.docker.rename(f"{recorder.docker}.1")
    recorder.log("AP_COMMIT")
    recorder.start()
    wait_for("the rotated file is read", lambda: {"CP_ABORTED", "AP_COMMIT"} <= set(recorder.events()), WITHIN_SEC)
