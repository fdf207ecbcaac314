"""The checklist (verify.yml) passes on a healthy lab, and detects injected faults."""

import json
import subprocess

import pytest

from tests.support import ROOT
from tests.support.lab.clients import play, wait_until_ready

REPORT = ROOT / ".lab" / "evidence" / "verify.json"
ACCEPTED = {"The kernel records changes of rights and settings"}
#: Checks that must warn, because the lab has no alert receivers, heartbeat URL or vulnerability scanner.
NOT_SET_UP = {
    "Alerts are defined and delivered",
    "Health is watched from outside",
    "Python packages have no known vulnerability",
}
#: Checks that may pass or warn, depending on the lab's age.
NOT_DUE = {"Backups are made and recent", "A restore was proven within a week", "A failover was proven within 90 days"}


def verify() -> tuple[subprocess.CompletedProcess, dict[str, dict]]:
    # a real scanner would access the internet
    done = play("playbooks/verify.yml", variables={"verify_scanner": "/nonexistent"})
    return done, {item["item"]: item for item in json.loads(REPORT.read_text())["items"]}


def with_verdict(verdict: str, items: dict[str, dict]) -> set[str]:
    return {name for name, item in items.items() if item["verdict"] == verdict}


def test_checklist_passes_on_a_healthy_lab(lab):
    wait_until_ready(lab)
    done, items = verify()
    assert done.returncode == 0 and with_verdict("FAIL", items) == set(), done.stdout[-3000:]
    assert with_verdict("ACCEPTED", items) == ACCEPTED and with_verdict("WARN", items) - NOT_DUE == NOT_SET_UP
    assert set(items["Open ports are the declared ones"]["evidence"]) == set(lab.hosts)
    assert set(items["Prometheus scrapes every instance"]["evidence"]) == {"lab-ops1", "lab-dr1"}
    assert "changed=0" in done.stdout.split("PLAY RECAP")[1]


@pytest.fixture
def broken(lab):
    """Open an undeclared port, close the edge's ports, make a secret world-readable, and stop the audit log."""
    zone, standby = lab.serving[0], "lab-dr1"
    key = "/etc/holdfast/app/secrets/secret_key"
    lab.host(standby).check_output("systemd-run --unit=stranger python3 -m http.server 8899")
    lab.host(standby).check_output("nft insert rule inet holdfast arriving tcp dport 8899 accept")
    lab.host(zone).check_output("docker stop edge")
    lab.host(zone).check_output("chmod 0444 %s", key)
    lab.host(zone).check_output("systemctl stop syslog.socket rsyslog")
    yield zone, standby
    lab.host(zone).check_output("systemctl start syslog.socket rsyslog")
    lab.host(zone).check_output("chmod 0400 %s", key)
    lab.host(zone).check_output("docker start edge")
    lab.host(standby).check_output("systemctl stop stranger; systemctl reset-failed stranger || true")
    lab.host(standby).check_output("systemctl restart holdfast-firewall")
    wait_until_ready(lab)


@pytest.mark.long
def test_checklist_reports_each_injected_fault(broken):
    zone, standby = broken
    done, items = verify()
    assert with_verdict("FAIL", items) >= {
        "Open ports are the declared ones",
        "Secrets are files of one user, shown nowhere",
    }
    assert done.returncode == 2
    seen = items["Open ports are the declared ones"]["evidence"]
    assert set(seen) == {zone, standby}
    assert "open but not declared: 8899;" in seen[standby]
    assert "declared but closed: 5001, 5002" in seen[zone]
    assert list(items["Secrets are files of one user, shown nowhere"]["evidence"]) == [zone]
    assert list(items["The zone's edge is ready on both faces"]["evidence"]) == [zone]
    # Do not assert on the checklist item for rejected tokens: log entries from the previous run can still make it pass.
    logins = items["Logins and sudo reach the host's audit log"]
    assert list(logins["evidence"]) == [zone] and logins["verdict"] == "FAIL"
