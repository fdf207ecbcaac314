"""`holdfast health` reports no fault on a healthy lab, and suggests a working fix for each injected one."""

import pytest

from tests.support import ROOT
from tests.support.lab.backed_up import back_up
from tests.support.lab.clients import play, wait_until_ready
from tests.support.lab.faults import FAULTS, apply_fix, is_healthy, wait_for_finding
from tests.support.waiting import wait_on_lab


@pytest.mark.parametrize("fault", [fault for fault in FAULTS if fault.short], ids=lambda fault: fault.name)
def test_fault_is_reported_and_the_suggested_command_fixes_it(lab, fault):
    wait_until_ready(lab)
    wait_on_lab("nothing is wrong", lambda: is_healthy(lab, fault.host), 60)
    fault.inject(lab)
    apply_fix(lab, fault, wait_for_finding(lab, fault))
    wait_on_lab("nothing is wrong again", lambda: is_healthy(lab, fault.host), 60)


def test_the_repaired_node_is_backed_up_again(lab):
    """Also serves as cleanup: a backup unit that failed during an injected fault would otherwise raise UnitFailed in
    later tests.
    """
    back_up(lab, ["lab-b1"])
    metrics = lab.host("lab-b1").file("/var/lib/prometheus/node-exporter/holdfast_backup_db_g2.prom").content_string
    assert 'holdfast_backup_last_run_success{node="db_g2"} 1' in metrics


def test_health_playbook_combines_the_reports_of_all_hosts(lab):
    """Exit code 2 is allowed: alerts from earlier tests, or about overdue drills, may still be firing."""
    wait_until_ready(lab)
    page = ROOT / ".lab" / "evidence" / "health.html"
    page.unlink(missing_ok=True)
    done = play("playbooks/health.yml")
    output = " ".join(done.stdout.split())
    assert done.returncode in (0, 2) and "east is active with 3 of 3 nodes; 3 of 3 standby" in output, done.stdout[
        -3000:
    ]
    assert "disks, clocks" not in output and "HostDown" not in output
    assert "east is active with 3 of 3 nodes" in page.read_text()


def test_health_works_on_a_host_without_a_node_but_repair_is_refused(lab):
    output = lab.host("lab-ops1").run("holdfast health")
    assert output.rc in (0, 3, 4) and "active region is unknown" in output.stdout, output.stderr
    refused = lab.host("lab-ops1").run("holdfast repair --all")
    assert refused.rc == 2 and "lab-a1" in refused.stderr
