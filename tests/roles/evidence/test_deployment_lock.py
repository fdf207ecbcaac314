"""Deployments exclude each other and voluntary runbooks.

Runs the real lock play, before a play that calls a command.
"""

import json
import os
import shutil
import time

import pytest
import yaml

from tests.support import ROOT
from tests.support.loaded_ansible import playbook
from tests.support.runs import OPERATOR, Runs, runbook_with

DEPLOYMENT = f"""
- ansible.builtin.import_playbook: {ROOT}/playbooks/_lock.yml
- hosts: zones[0]
  tasks:
    - ansible.builtin.raw: >-
        cd {{{{ inventory_dir }}}}; ls locks/*/deployment.lock > locked;
        RUN={{{{ (lookup('env', 'HOLDFAST_PLAYBOOK_RUN') | from_json).pid }}}}; {{{{ command }}}}
    - ansible.builtin.import_role: {{name: evidence, tasks_from: renew_deployment}}
"""
long = pytest.mark.long


class Hosts(Runs):
    def __init__(self, place, port):
        super().__init__(place)
        inventory = yaml.safe_load((place / "hosts.yml").read_text())
        inventory["all"]["vars"] |= {"ansible_host": "127.0.0.1", "ansible_port": port, "ansible_become": False}
        inventory["all"]["children"] |= {
            "zones": {"hosts": {"one": {}, "dead": {}}},
            "operations": {"hosts": {"two": {}}},
        }
        (place / "hosts.yml").write_text(yaml.safe_dump(inventory, sort_keys=False))
        (place / "site.yml").write_text(DEPLOYMENT)
        for host in ("one", "two"):
            (place / "locks" / host).mkdir()

    def deploy(self, *options, command="true"):
        given = json.dumps({"command": command})
        done = playbook(
            self.place / "site.yml", "-i", self.place / "hosts.yml", "-e", given, *options, SUDO_USER="anna"
        )
        print(done.stdout, done.stderr)
        return done.returncode

    def held_by(self, holder, file):
        lock = {
            "holder": holder,
            "runbook": "other",
            "run": "other",
            "pid": os.getpid(),
            "since": "then",
            "heartbeat": time.time(),
        }
        (self.place / "locks" / file).write_text(json.dumps(lock))

    def left(self):
        return sorted(f"{file.parent.name}/{file.name}" for file in self.place.glob("locks/*/*"))


@pytest.fixture
def hosts(tmp_path, ssh):
    return Hosts(tmp_path, ssh)


@pytest.mark.parametrize(
    ("command", "code"),
    [
        ("false", 2),
        *(pytest.param(*case, marks=long) for case in [("true", 0), ("kill -INT $RUN", 99), ("kill $RUN", -15)]),
    ],
)
def test_hosts_outside_the_limit_are_locked_too_and_released_however_the_run_ends(hosts, command, code):
    assert (hosts.deploy("--limit=one", command=command), hosts.left()) == (code, [])
    assert (hosts.place / "locked").read_text().split() == ["locks/one/deployment.lock", "locks/two/deployment.lock"]


@long
def test_the_lock_is_released_if_the_run_is_terminated_while_a_worker_sends_its_result(hosts):
    (hosts.place / "action_plugins").mkdir()
    shutil.copy(ROOT / "tests/roles/evidence/interrupted_worker.py", hosts.place / "action_plugins")
    (hosts.place / "site.yml").write_text(f"{DEPLOYMENT}    - interrupted_worker:\n")
    assert (hosts.deploy("--limit=one"), hosts.left()) == (-15, [])


@long
@pytest.mark.parametrize("file", ["two/deployment.lock", "one/runbook.lock"])
def test_a_deployment_is_refused_while_another_run_is_alive_unless_it_takes_over(hosts, file):
    hosts.held_by(OPERATOR, file)
    assert (hosts.deploy(), hosts.left(), (hosts.place / "locked").exists()) == (2, [file], False)
    assert (hosts.deploy("-e", f"take_over_lock={OPERATOR}"), hosts.left()) == (0, [])


@long
def test_a_killed_deployment_holds_up_neither_its_rerun_nor_its_operators_runbooks(hosts):
    assert (hosts.deploy(command="kill -KILL $RUN"), len(hosts.left())) == (-9, 2)
    assert (hosts.run(user="bert")[0], hosts.run()[0]) == (2, 0)
    assert (hosts.deploy(), hosts.left()) == (0, [])


@long
@pytest.mark.parametrize(("drill", "code"), [(False, 0), (True, 2)])
def test_a_failover_ignores_the_lock_but_its_drill_does_not(hosts, drill, code):
    (hosts.place / "runbooks/dr_failover.yml").write_text(runbook_with(emergency=True))
    hosts.held_by("bert@elsewhere", "two/deployment.lock")
    found, output = hosts.run("-e", f"drill={drill}", "-e", "drills=true", runbook="dr_failover")
    assert (found, "take_over_lock=bert@elsewhere" in output, hosts.left()) == (code, drill, ["two/deployment.lock"]), (
        output
    )


@long
def test_a_deployment_stops_when_a_restore_starts(hosts):
    hosts.held_by("bert@elsewhere", "restore")
    assert (hosts.deploy(command="mv locks/restore locks/one/runbook.lock"), hosts.left()) == (2, ["one/runbook.lock"])


@pytest.mark.parametrize(("broken", "code"), [(["two"], 0), pytest.param(["one", "two"], 2, marks=long)])
def test_a_deployment_needs_the_lock_on_some_host(hosts, broken, code):
    for host in broken:
        (hosts.place / "locks" / host / "deployment.lock").mkdir()
    assert (hosts.deploy("--limit=one"), (hosts.place / "locked").exists()) == (code, code == 0)
