"""All hosts are updated and restarted, one after the other, and clients do not notice. Needs a lab with a witness."""

import subprocess

from tests.support.lab.armed import no_failover
from tests.support.lab.clients import wait_until_ready
from tests.support.lab.measured import measured
from tests.support.lab.regions import region_status, runbook
from tests.support.lab.rotations import killed
from tests.support.waiting import wait_on_lab

ALL = ("lab-a1", "lab-b1", "lab-c1", "lab-dr1", "lab-ops1")


def started(lab) -> dict[str, str]:
    """Each host's boot time."""
    command = ["docker", "inspect", "--format", "{{.Name}} {{.State.StartedAt}}", *ALL]
    lines = subprocess.run(command, check=True, capture_output=True, text=True).stdout.splitlines()
    return {name.lstrip("/"): since for name, since in (line.split() for line in lines)}


def has_booted(host: str) -> bool:
    done = subprocess.run(["docker", "exec", host, "systemctl", "is-system-running"], capture_output=True, text=True)
    return done.stdout.strip() in ("running", "degraded")


def test_every_host_is_restarted_and_no_request_fails(lab, tmp_path):
    before = started(lab)
    with no_failover(lab), measured(lab, tmp_path, figure="rebooting five hosts, with automatic failover armed"):
        done, record = runbook("update_hosts", confirm="update", reboot=True)
        assert done.returncode == 0 and record["verdict"] == "passed", done.stdout[-5000:]
    now = started(lab)
    assert all(now[host] != before[host] for host in ALL), "not every host was rebooted"
    assert {one["state"] for one in region_status(lab, "lab-a1")["nodes"].values()} == {"member"}


def test_killed_update_resumes_when_rerun(lab):
    killed("update_hosts", "Reboot the host from the control machine", confirm="update", reboot="true")
    wait_on_lab("the interrupted run's reboot is over", lambda: has_booted(ALL[0]), 180)
    before = started(lab)
    done, record = runbook("update_hosts", confirm="update", reboot=True)
    assert done.returncode == 0 and record["verdict"] == "passed", done.stdout[-5000:]
    assert all(since != before[host] for host, since in started(lab).items()), (
        "the killed run finished no host, so all must reboot"
    )
    wait_until_ready(lab)
    done, _ = runbook("update_hosts", confirm="update")
    assert "nothing to do" in done.stdout and done.returncode == 0
