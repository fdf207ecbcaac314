"""Runbooks under the real ansible-runner, which provides a terminal that nobody types at, and cancels with SIGKILL."""

import json
import os
import signal
import subprocess

import pytest
from holdfast_ops.runbook import guardian, runners

from tests.support.operator_setup import LIFT, VAULT_PASSWORD, FailingRunbook
from tests.support.waiting import wait_for

SLOW_SECONDS = 180
RUNBOOK = """# Options: drill=true
- name: 1 Open
  hosts: one
  tasks:
    - ansible.builtin.import_role: {name: evidence, tasks_from: open}
- name: 3 Confirm
  hosts: one
  tasks:
    - ansible.builtin.import_role: {name: evidence, tasks_from: confirm}
      vars: {evidence_name: west, evidence_plan: [Fence east]}
- name: 4 Prepare
  hosts: one
  tasks:
    - ansible.builtin.import_role: {name: evidence, tasks_from: undo}
      vars: {evidence_undo: [{role: "{{ playbook_dir }}/fence", tasks_from: lift}]}
- name: PHASE
  hosts: one
  tasks:
    - ansible.builtin.shell: cd {{ inventory_dir }}; touch fenced; while [ -e hold ]; do sleep 0.1; done; [ ! -e fail ]
- name: 8 Close
  hosts: one
  tasks:
    - ansible.builtin.import_role: {name: evidence, tasks_from: close}
"""
SLOW_LIFT = """
- ansible.builtin.shell: >-
    cd {{ inventory_dir }}; echo begin >> lifting; while [ -e hold_lift ]; do sleep 0.1; done; echo end >> lifting
"""


class Job:
    """A run that stays in its fault while the file `hold` exists, and in its rollback while `hold_lift` does."""

    def __init__(self, place):
        self.place, self.log, self.lock = place, place / "output", place / "host/runbook.lock"
        self.runbook = FailingRunbook(place, drills_allowed=True)
        (place / "runbooks/fence/tasks/lift.yml").write_text(SLOW_LIFT + LIFT)
        for variable in runners.ENDS_ALL_PROCESSES:
            self.runbook.env.pop(variable, None)

    def start(self, *files, options="-e drill=true", phase="4 Prepare", **env):
        self.runbook.file.write_text(RUNBOOK.replace("PHASE", phase))
        for name in files:
            (self.place / name).touch()
        command = self.runbook.runner(f"--ask-vault-pass {options}", {"Vault password:": VAULT_PASSWORD})
        (self.place / "runner/env/settings").write_text("{job_timeout: 300, pexpect_timeout: 0.2}")
        if (key := self.place / "ssh_key").exists():
            key.rename(self.place / "runner/env/ssh_key")
        with self.log.open("w") as log:
            streams = {"stdin": subprocess.DEVNULL, "stdout": log, "stderr": log}
            self.process = subprocess.Popen(command, env=self.runbook.env | env, **streams)

    def reaches(self, file):
        wait_for(f"the run creates {file}", (self.place / file).exists, SLOW_SECONDS, logs=[self.log])

    def cancel(self):
        self.process.terminate()
        self.process.wait(SLOW_SECONDS)

    @property
    def directory(self):
        return min(self.place.glob("evidence/*/record.json")).parent

    def outcome(self):
        """Wait for the job and its guardian. Returns the verdict, and which traces there are."""
        self.process.wait(SLOW_SECONDS)
        wait_for("the guardian ends", lambda: not guardian.guardian_pid(self.directory), SLOW_SECONDS)
        print(*(log.read_text() for log in (self.log, *self.directory.glob("*.log"))))
        traces = (self.place / "fenced", self.place / "lifted", self.lock)
        verdict = json.loads((self.directory / "record.json").read_text())["verdict"]
        return verdict, [path.name for path in traces if path.exists()]


@pytest.fixture
def job(tmp_path):
    made = Job(tmp_path)
    yield made
    for file in tmp_path.glob("hold*"):
        file.unlink()
    made.cancel()


@pytest.mark.parametrize("strategy", ["mitogen_linear", pytest.param("linear", marks=pytest.mark.long)])
def test_a_drill_starts_without_a_prompt_and_is_rolled_back_when_cancelled(job, strategy):
    job.start("hold", ANSIBLE_STRATEGY=strategy)
    job.reaches("fenced")
    job.cancel()
    assert job.outcome() == ("interrupted", ["fenced", "lifted"])
    assert "docs/drills.md" not in job.log.read_text()


@pytest.mark.long
@pytest.mark.parametrize("obstacle", ["awx", "agent"])
def test_a_drill_warns_before_its_fault_if_nothing_could_roll_it_back(job, obstacle):
    if obstacle == "agent":
        subprocess.run(["ssh-keygen", "-q", "-t", "ed25519", "-N", "", "-f", job.place / "ssh_key"], check=True)
    job.start(AWX_PRIVATE_DATA_DIR="/runner" if obstacle == "awx" else "")
    assert job.outcome()[1] == ["fenced"]
    assert job.process.returncode == 0
    assert "docs/drills.md" in job.log.read_text().partition("4 Prepare")[0]
    assert not (job.directory / guardian.LOG).exists()


def test_an_unanswered_prompt_cancels_the_run_and_releases_the_lock(job):
    job.start(options="-e evidence_lock_stale_seconds=1")
    assert job.outcome() == ("failed", [])
    assert "-e confirm=west" in job.log.read_text()


@pytest.mark.long
def test_sigterm_at_the_prompt_releases_the_lock(job):
    job.start(options="")
    wait_for("the prompt", lambda: "Type west" in job.log.read_text(), SLOW_SECONDS, logs=[job.log])
    os.kill(json.loads(job.lock.read_text())["pid"], signal.SIGTERM)
    assert job.outcome() == ("interrupted", [])


@pytest.mark.long
def test_a_drill_is_not_rolled_back_after_its_switch(job):
    job.start("hold", phase="5 Switch")
    job.reaches("fenced")
    job.cancel()
    assert job.outcome() == ("interrupted", ["fenced", "runbook.lock"])


@pytest.mark.long
def test_a_drill_whose_lock_was_taken_over_is_not_rolled_back(job):
    job.start("hold")
    job.reaches("fenced")
    job.lock.write_text(json.dumps(json.loads(job.lock.read_text()) | {"run": "a real failover"}))
    job.cancel()
    assert job.outcome() == ("interrupted", ["fenced", "runbook.lock"])


@pytest.mark.long
def test_a_cancelled_rollback_overlaps_neither_the_guardians_nor_the_next_run(job):
    job.start("fail", "hold_lift")
    job.reaches("lifting")
    job.cancel()
    (job.place / "password").write_text(VAULT_PASSWORD)
    options = [f"-i{job.place}/hosts.yml", f"--vault-password-file={job.place}/password", "-ereason=impatience"]
    again = job.runbook.run(["ansible-playbook", str(job.runbook.file), *options])
    assert f"kill {guardian.guardian_pid(job.directory)}" in again.stdout
    (job.place / "hold_lift").unlink()
    assert job.outcome() == ("interrupted", ["fenced", "lifted"])
    assert (job.place / "lifting").read_text().split() == ["begin", "end", "begin", "end"]


@pytest.mark.long
def test_an_abandoned_rollback_leaves_the_lock_to_the_next_run(job):
    job.start("hold", "hold_lift")
    job.reaches("fenced")
    job.cancel()
    job.reaches("lifting")
    os.kill(guardian.guardian_pid(job.directory), signal.SIGTERM)
    assert job.outcome() == ("interrupted", ["fenced", "runbook.lock"])
