"""Logins, sudo commands and rejected requests appear in the host's audit log within seconds."""

import json
import subprocess
import time
import uuid
from datetime import UTC, datetime

import pytest

from tests.support.lab.clients import wait_until_local
from tests.support.waiting import wait_on_lab

FILE = "/var/log/holdfast/audit.jsonl"


def entries(lab, host_name: str, word: str = "", **wanted: str) -> list[dict]:
    """The entries that contain `word` and have these fields.

    Also asserts that every line is JSON with the required fields.

    Filters locally: a search on the host would be logged as a sudo command, and match itself.
    """
    lines = lab.host(host_name).file(FILE).content_string.splitlines()
    found = [json.loads(line) for line in lines]
    assert all(
        {"ts", "host", "stream", "source", "event"} <= set(entry) and entry["stream"] == "audit" for entry in found
    )
    return [entry for entry, line in zip(found, lines, strict=True) if word in line and wanted.items() <= entry.items()]


def now() -> str:
    return datetime.now(UTC).isoformat()


def since(started: str, found: list[dict]) -> list[dict]:
    """The entries logged since `started`.

    Uses timestamps rather than a file position, because the log may have been rotated.
    """
    return [entry for entry in found if datetime.fromisoformat(entry["ts"]) >= datetime.fromisoformat(started)]


def sudo(lab, host_name: str) -> str:
    """Run a unique sudo command, and return the text that its log entry must end with."""
    mark = f"mark-{uuid.uuid4()}"
    lab.host(host_name).check_output("sudo -u nobody /bin/true %s", mark)
    return f"USER=nobody ; COMMAND=/bin/true {mark}"


def sudo_entries(lab, host_name: str, suffix: str) -> list[dict]:
    return [
        entry
        for entry in entries(lab, host_name, event="SUDO_COMMAND", source="sudo")
        if entry["message"].endswith(suffix)
    ]


def ssh_login(lab, host_name: str, user: str, key: str) -> int:
    """Log in over SSH from this machine, and return the exit code."""
    data = lab.data["ssh"]
    options = [
        f"UserKnownHostsFile={data['known_hosts_file']}",
        "BatchMode=yes",
        "IdentitiesOnly=yes",
        "ControlPath=none",
        "ConnectTimeout=5",
    ]
    given = [word for option in options for word in ("-o", option)]
    done = subprocess.run(
        ["ssh", *given, "-i", key, f"{user}@{lab.hosts[host_name]['address']}", "true"], capture_output=True
    )
    return done.returncode


@pytest.mark.first_is_enough
def test_accepted_and_refused_logins_are_logged(lab, host_name, tmp_path):
    stranger = f"stranger-{uuid.uuid4().hex[:8]}"
    subprocess.run(["ssh-keygen", "-q", "-t", "ed25519", "-N", "", "-f", tmp_path / "key"], check=True)
    assert ssh_login(lab, host_name, stranger, str(tmp_path / "key")) == 255
    (entry, *_) = wait_on_lab(
        "the audit entry", lambda: entries(lab, host_name, stranger, event="SSH_REFUSED", host=host_name), 10
    )
    assert entry["source"].startswith("sshd")
    started = now()
    assert ssh_login(lab, host_name, "admin", lab.data["ssh"]["key_file"]) == 0
    wait_on_lab(
        "the audit entry",
        lambda: since(started, entries(lab, host_name, "publickey for admin", event="SSH_ACCEPTED")),
        10,
    )


def test_sudo_commands_are_logged(lab, host_name):
    suffix = sudo(lab, host_name)
    assert len(wait_on_lab("the audit entry", lambda: sudo_entries(lab, host_name, suffix), 10)) == 1


def test_rejected_requests_are_logged_without_token_or_value(lab, edge, mode):
    """Each rejection is logged in the zone that received the request. An authorized read is not logged."""
    name = next(name for name in lab.serving if lab.hosts[name]["zone"] == edge["zone"])
    key, token, value = f"audited-{uuid.uuid4()}", f"made-up-{uuid.uuid4()}", f"value-{uuid.uuid4()}"
    wait_until_local(lab, edge, mode)
    started = now()
    refused = lab.client(None).get(f"{edge[mode]}/read/{key}", headers={"Authorization": f"Bearer {token}"}, timeout=5)
    forbidden = lab.client("read").post(f"{edge[mode]}/write/{key}", data=value, timeout=5)
    assert (refused.status_code, forbidden.status_code) == (401, 403)
    assert lab.client().get(f"{edge[mode]}/read/{key}", timeout=5).status_code == 404

    def new() -> list[dict]:
        return since(started, entries(lab, name, source="service", mode=mode))

    found = wait_on_lab("the audit entry", lambda: seen if len(seen := new()) >= 2 else [], 10)
    assert {(entry["event"], entry["http_status"]) for entry in found} == {
        ("AUTHENTICATION_FAILURE", 401),
        ("AUTHORIZATION_FAILURE", 403),
    }
    text = lab.host(name).file(FILE).content_string
    assert token not in text and value not in text
    logged = "".join(lab.host(name).run(f"docker logs --since 2m app_{mode}_{number} 2>&1").stdout for number in (1, 2))
    assert "AUTHENTICATION_FAILURE" in logged, "the rejection must also appear in `docker logs`"


@pytest.mark.first_is_enough
def test_audit_log_is_readable_only_by_root_and_adm_and_survives_rotation_and_an_rsyslog_outage(lab, serving_name):
    host = lab.host(serving_name)
    file = host.file(FILE)
    assert (file.user, file.group, file.mode) == ("root", "adm", 0o640)
    assert host.file("/var/log/holdfast").mode == 0o750
    first = sudo(lab, serving_name)
    wait_on_lab("the audit entry", lambda: sudo_entries(lab, serving_name, first), 10)
    host.check_output("systemctl stop syslog.socket rsyslog")
    try:
        missed = sudo(lab, serving_name)
        time.sleep(2)
        assert not sudo_entries(lab, serving_name, missed), "precondition: nothing may be logged while rsyslog is down"
    finally:
        host.check_output("systemctl start syslog.socket rsyslog")
    wait_on_lab("the audit entry", lambda: sudo_entries(lab, serving_name, missed), 10)
    host.check_output("logrotate --force /etc/logrotate.d/holdfast")
    later = sudo(lab, serving_name)
    wait_on_lab("the audit entry", lambda: sudo_entries(lab, serving_name, later), 10)
    assert not sudo_entries(lab, serving_name, missed), "the file was not rotated"
    kept = host.check_output("ls -t /var/log/holdfast | grep -v 'audit.jsonl$' | head -1")
    assert missed.split()[-1] in host.check_output(f"zcat -f /var/log/holdfast/{kept}")
    assert host.file(FILE).mode == 0o640
    assert "maxage 90" in host.check_output("cat /etc/logrotate.d/holdfast")


@pytest.mark.parametrize(("field", "refused"), [("path=/etc/passwd", False), ("pathh=/etc/passwd", True)])
def test_auditctl_parses_the_rules_and_rejects_a_typo(lab, field, refused):
    """The lab's kernel cannot load audit rules, but auditctl still reports syntax errors.

    The misspelled field is the negative control.
    """
    host = lab.host(lab.serving[0])
    rules = host.file("/etc/audit/rules.d/60-holdfast.rules").content_string
    assert rules.count("\n-a ") > 20
    # -c makes auditctl continue after an error.
    host.check_output("printf '%%s' %s > /run/tried.rules", "-c\n" + rules.replace("path=/etc/passwd", field))
    errors = host.run("auditctl -R /run/tried.rules || true").stderr.splitlines()
    assert errors, "this kernel accepts audit rules, so the lab should load them"
    wrong = [
        line
        for line in errors
        if not line.startswith(("Error sending add rule data request (Operation not permitted)", "There was an error"))
    ]
    assert bool(wrong) == refused, wrong
    host.check_output("rm /run/tried.rules")
