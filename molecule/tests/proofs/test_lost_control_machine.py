"""The control machine dies at each stage of a switchover, with 80 ms between the regions and no witness."""

import json
import os
import signal
import subprocess
import time

import pytest

from tests.support import ROOT
from tests.support.figures import publish
from tests.support.lab.applications import running
from tests.support.lab.clients import USERS_ENVIRONMENT, play, wait_until_ready
from tests.support.lab.faults import ANSIBLE
from tests.support.lab.regions import assert_passed, region_status, runbook, set_delay
from tests.support.programs import succeeded
from tests.support.waiting import wait_on_lab

HOST = {"east": "lab-a1", "west": "lab-dr1"}
GUARD = "docker exec db_g1 redis-cli --raw -r -1 -i 0.05 hget holdfast:guard"
#: Stage -> a command that blocks until the switchover reaches that stage. It runs on a host of the target region.
STAGES = {
    "fenced": f"grep -qx fenced < <(timeout 300 {GUARD} state 2>&1)",
    "first worker created": (
        "grep -q . < <(timeout 300 docker events --filter container=switchover --filter event=create 2>&1)"
    ),
    "promoted": f"grep -qx REGION < <(timeout 300 {GUARD} region 2>&1)",
}


@pytest.fixture(scope="module")
def applications(lab):
    set_delay(80)
    wait_until_ready(lab)
    with running(lab) as started:
        yield started
    set_delay(0)


def active_and_standby(lab):
    return ("east", "west") if region_status(lab, "lab-a1")["serving_epoch"] else ("west", "east")


def assert_served_without_loss(lab, applications, since):
    now = time.time()
    wait_on_lab("every application is served", lambda: all(one.acknowledged(now) for one in applications), 60)
    address = lab.hosts[HOST[active_and_standby(lab)[0]]]["address"]
    assert not [write for one in applications for write in one.missing(lab, address, since)]
    downtime = max(one.downtime(since) for one in applications)
    assert downtime < 60
    return f"{downtime:.1f} s"


@pytest.mark.parametrize("run", range(2))
def test_uninterrupted_switchover_loses_no_write(lab, applications, run):
    since, to = time.time(), active_and_standby(lab)[1]
    assert_passed(*runbook("dr_failback", to=to, drill=True, drill_writes_per_second=20, drill_reads_per_second=5))
    downtime = assert_served_without_loss(lab, applications, since)
    publish("switchover", {"control machine": f"undisturbed, switching to {to}", "downtime": downtime})


@pytest.mark.parametrize("stage", STAGES)
def test_killed_switchover_leaves_one_region_serving_and_can_be_finished(lab, applications, stage):
    since, (old, new) = time.time(), active_and_standby(lab)
    host, environment = lab.host(HOST[new]), USERS_ENVIRONMENT | ANSIBLE
    command = [
        "ansible-playbook",
        "runbooks/dr_failback.yml",
        "-e",
        json.dumps({"to": new, "confirm": new, "reason": "a lost laptop"}),
    ]
    with subprocess.Popen(command, cwd=ROOT, env=environment, stdin=subprocess.DEVNULL, start_new_session=True) as run:
        try:
            host.check_output("bash -c %s", STAGES[stage].replace("REGION", new))
        finally:
            os.killpg(run.pid, signal.SIGKILL)
    host.run("docker wait switchover")
    downtime = assert_served_without_loss(lab, applications, since)
    if active_and_standby(lab)[0] == old:
        assert stage == "first worker created"
        succeeded(runbook("dr_failback", to=new, confirm=new)[0])
    else:
        findings = json.loads(host.run("holdfast health --json").stdout)["findings"]
        [finish] = [finding["next"] for finding in findings if finding["code"] == "RunbookAtWork"]
        succeeded(
            subprocess.run(
                ["sh", "-c", f"{finish} -e confirm={old}"], cwd=ROOT, env=environment, capture_output=True, text=True
            )
        )
    assert {node["link"] for node in region_status(lab, HOST[new])["peers"].values()} == {"up"}
    succeeded(play("playbooks/names.yml"))
    assert_served_without_loss(lab, applications, since)
    publish("switchover", {"control machine": f"killed at the stage *{stage}*", "downtime": downtime})
