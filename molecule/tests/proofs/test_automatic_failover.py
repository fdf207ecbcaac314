"""Automatic failover on a lab with a witness (`bin/lab up --witness`).

Each test arms failover first, so any can be rerun alone.
"""

import json
import os
import subprocess
import sys
import time

import pytest

from tests.support import ROOT
from tests.support.lab import rotations
from tests.support.lab.applications import running
from tests.support.lab.armed import HOST, arm, auto, no_failover
from tests.support.lab.clients import play, wait_until_ready
from tests.support.lab.period_report import reported_runs
from tests.support.lab.regions import EVIDENCE, measured_drill, region_status, runbook, start_hosts, switch_to
from tests.support.lab.scripts import SCRIPTS
from tests.support.waiting import wait_on_lab

TARGET_SECONDS = 30
#: The number of timed drills. Four cover power loss and partition in both directions. Run up to twelve to measure RTOs
#: for the docs.
DRILLS = int(os.environ.get("AUTO_DRILLS", "4"))


def follow(lab, region: str) -> None:
    start_hosts(lab)
    wait_on_lab(
        f"{region} has booted",
        lambda: lab.host(HOST[region]).run("docker exec app_cp_1 holdfast region status").rc == 0,
        180,
    )
    done, _ = runbook("dr_follow", to=region, confirm=region, replay="none")
    assert done.returncode == 0, done.stdout[-4000:]


# The drills alternate direction, so dr_follow is enough between them and no failback is needed. Each direction gets
# both faults.
@pytest.mark.parametrize(
    ("number", "fault"), list(enumerate((["power", "partition", "partition", "power"] * 3)[:DRILLS], 1))
)
def test_timed_drill_fails_over_within_the_target(lab, number, fault):
    active, standby = arm(lab)

    def undo():
        switch_to(lab, active)
        arm(lab)

    _, record = measured_drill(lambda: runbook("dr_failover", to=standby, drill=True, fault=fault, by="itself"), undo)
    print(f"drill {number}: {fault} in {active}: RTO {record['rto_seconds']} s, RPO {record['loss_window_seconds']} s")
    follow(lab, active)
    assert record["rto_seconds"] < TARGET_SECONDS
    records = [json.loads(path.read_text()) for path in EVIDENCE.glob("*-dr_failover/record.json")]
    assert any(one["operator"].startswith("automatic@") and one["ended"] > record["started"] for one in records)
    assert auto(lab, standby)["state"] == "off"


def test_timed_one_way_partition_fails_over_without_losing_writes(lab, tmp_path):
    """The active region accepts connections, but can open none to the standby or the witness."""
    active, standby = arm(lab)
    inside = {name: host["address"] for name, host in lab.hosts.items() if host["region"] == active}
    outside = [lab.host(name) for name in lab.hosts if name not in inside]
    rule = f"ct original ip saddr {{ {', '.join(inside.values())} }} drop"
    with running(lab) as applications:
        since = time.time()
        try:
            for host in outside:
                host.check_output(
                    "nft %s", f"table inet cut {{ chain in {{ type filter hook prerouting priority -150; {rule}; }}; }}"
                )
            wait_on_lab("the standby takes over", lambda: region_status(lab, HOST[standby])["serving_epoch"], 60)
            opened = time.time()
            wait_on_lab(
                "every application is served", lambda: all(one.acknowledged(opened) for one in applications), 30
            )
        finally:
            for host in outside:
                host.run("nft delete table inet cut")
        print(f"one-way partition: down for {max(one.downtime(since) for one in applications):.1f} s")
        assert not [
            write for one in applications for write in one.missing(lab, lab.hosts[HOST[standby]]["address"], since)
        ]
    # the report must fetch the failover's record itself, so check before dr_follow runs
    run = reported_runs(tmp_path)[-1]
    follow(lab, active)
    assert run["kind"] == "incident" and run["operator"].startswith(f"automatic@{standby}"), run


def test_witness_restart_and_flapping_link_cause_no_failover(lab):
    # First stop the witness. Then cut the standby off from east, so that only the witness prevents a failover.
    cut = (
        "nft 'add table inet cut; add chain inet cut in { type filter hook prerouting priority -400; }; "
        "add rule inet cut in %s drop'"
    )
    east = ", ".join(lab.hosts[name]["address"] for name in ("lab-a1", "lab-b1", "lab-c1"))
    flap = f"for n in 3 12 3; do {cut % f'ip saddr {{ {east} }}'}; sleep $n; nft delete table inet cut; sleep 5; done"
    with no_failover(lab), rotations.load(lab):
        lab.host("lab-ops1").check_output("docker stop witness; sleep 12; docker start witness; sleep 5")
        lab.host("lab-dr1").check_output(flap)


def test_zone_loss_causes_no_failover(lab):
    with no_failover(lab):
        subprocess.run(["docker", "kill", "lab-b1"], check=True, capture_output=True)
        time.sleep(20)  # the fault's duration: three times the detection time
        start_hosts(lab)
        wait_until_ready(lab)


def test_cpu_saturation_causes_no_failover(lab):
    spin = [sys.executable, SCRIPTS / "spin.py"]
    with no_failover(lab):
        for process in [subprocess.Popen(spin, cwd=ROOT) for _ in range(4 * os.cpu_count())]:
            process.wait()


@pytest.mark.parametrize("stage", ["use", "drop"])
def test_rotating_only_the_redis_passwords_causes_no_failover(lab, stage):
    with no_failover(lab):
        rotations.runbook("rotate_secrets", stage=stage, confirm=stage, only="redis")


# Keep this test after the rotation: it leaves the hosts running a version that is not in the inventory.
def test_rollout_without_the_runbook_lock_causes_no_failover(lab):
    with no_failover(lab), rotations.load(lab):
        done = play("playbooks/zones.yml", "--tags", "app", variables={"app_log_level": "INFO"})
        assert done.returncode == 0, done.stdout[-4000:]


def test_manual_failover_needs_no_accept_unfenced_while_armed(lab):
    assert arm(lab) == ("east", "west")
    lab.host("lab-dr1").check_output("docker stop failover")
    subprocess.run(["docker", "kill", "lab-a1", "lab-b1", "lab-c1"], check=True, capture_output=True)
    done, record = runbook("dr_failover", to="west", confirm="west")
    lab.host("lab-dr1").check_output("docker start failover")
    assert done.returncode == 0 and record["verdict"] == "passed", done.stdout[-4000:]
