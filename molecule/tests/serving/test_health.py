"""What `holdfast health` says of the lab: nothing while it is sound, and of each fault the command that cures it."""

import pytest
from backed_up import back_up
from clients import ROOT, play, wait_until_ready
from faults import FAULTS, cure, found, well
from regions import until


@pytest.mark.parametrize("fault", [fault for fault in FAULTS if fault.short], ids=lambda fault: fault.name)
def test_a_fault_is_found_and_cured_by_what_is_said(lab, fault):
    wait_until_ready(lab)
    until("nothing is wrong", 60, lambda: well(lab, fault.host))
    fault.inject(lab)
    cure(lab, fault, found(lab, fault))
    until("nothing is wrong again", 60, lambda: well(lab, fault.host))


def test_the_repaired_node_is_backed_up_again(lab):
    """This also clears a backup that failed during a fault, which would raise UnitFailed in later tests."""
    back_up(lab, ["lab-b1"])
    metrics = lab.host("lab-b1").file("/var/lib/prometheus/node-exporter/holdfast_backup_db_g2.prom").content_string
    assert 'holdfast_backup_last_run_success{node="db_g2"} 1' in metrics


def test_all_hosts_are_asked_at_once(lab):
    """The monitors may still tell of what other tests did, and of drills that nobody has made: then it ends with exit code 2."""
    wait_until_ready(lab)
    page = ROOT / ".lab" / "evidence" / "health.html"
    page.unlink(missing_ok=True)
    done = play("playbooks/health.yml")
    said = " ".join(done.stdout.split())
    assert done.returncode in (0, 2) and "east is active with 3 of 3 nodes; 3 of 3 standby" in said, done.stdout[-3000:]
    assert "disks, clocks" not in said and "HostDown" not in said
    assert "east is active with 3 of 3 nodes" in page.read_text()


def test_a_host_without_a_node_says_what_the_monitors_see(lab):
    said = lab.host("lab-ops1").run("holdfast health")
    assert said.rc in (0, 3, 4) and "active region is unknown" in said.stdout, said.stderr
    refused = lab.host("lab-ops1").run("holdfast repair --all")
    assert refused.rc == 2 and "lab-a1" in refused.stderr
