"""Zone drills under ansible-runner: one runs unattended, and one is cancelled after its fault."""

import json
import subprocess

import pytest
from holdfast_ops.runbook import guardian

from tests.support import ROOT
from tests.support.lab.clients import USERS_ENVIRONMENT, wait_until_ready
from tests.support.lab.regions import EVIDENCE
from tests.support.waiting import wait_on_lab

HOST, DRILL_SECONDS = "lab-b1", 600
#: Without `confirm`.
ARGUMENTS = {"drill": True, "drill_zone": "b", "drill_outage_seconds": 15, "reason": "a scheduled drill"}
#: The table outlasts the isolation's time limit, so only the drill or its rollback removes it.
TRACES = {"isolation": "nft list table inet holdfast_isolation", "lock": "test -e /etc/holdfast/runbook.lock"}


def traces():
    return [
        name
        for name, command in TRACES.items()
        if subprocess.run(["docker", "exec", HOST, *command.split()], capture_output=True).returncode == 0
    ]


def verdict():
    """Wait until the latest drill's guardian has ended, and return the drill's verdict."""
    run = max(EVIDENCE.glob("*-zone_drill"))
    wait_on_lab("the guardian ends", lambda: not guardian.guardian_pid(run), DRILL_SECONDS)
    record = json.loads((run / "record.json").read_text())
    print(run, record.get("reasons"), record["stopped"], *(log.read_text() for log in run.glob(guardian.LOG)))
    assert "INCOMPLETE" not in str(record["stopped"])
    return record["verdict"]


@pytest.fixture
def runner(lab, tmp_path):
    wait_until_ready(lab)
    (tmp_path / "env").mkdir()
    (tmp_path / "env/extravars").write_text(json.dumps(ARGUMENTS))
    where = [f"--project-dir={ROOT}", f"--inventory={ROOT}/inventories/lab", "--playbook=runbooks/zone_drill.yml"]
    env = {"PATH": f"{ROOT}/.venv/bin:{USERS_ENVIRONMENT['PATH']}", "ANSIBLE_HOST_KEY_CHECKING": "True"}
    command, log = [ROOT / ".venv/bin/ansible-runner", "run", tmp_path, *where], tmp_path / "output"
    with log.open("w") as output:
        streams = {"stdin": subprocess.DEVNULL, "stdout": output, "stderr": output}
        with subprocess.Popen(command, env=USERS_ENVIRONMENT | env, **streams) as process:
            yield process
            process.terminate()
    print(log.read_text()[-3000:])
    wait_until_ready(lab)


def test_a_drill_runs_unattended(runner):
    assert runner.wait(DRILL_SECONDS) == 0
    assert verdict() == "passed"
    assert traces() == []


def test_a_drill_that_is_cancelled_after_its_fault_is_rolled_back(runner):
    wait_on_lab("the zone is isolated", lambda: runner.poll() is not None or "isolation" in traces(), DRILL_SECONDS)
    assert runner.poll() is None
    runner.terminate()
    runner.wait(DRILL_SECONDS)
    assert verdict() == "interrupted"
    assert traces() == []
