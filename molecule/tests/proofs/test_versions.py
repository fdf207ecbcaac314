"""Clients judge a new version on its way to all zones. A worse one goes back by itself, and an older one comes back at once."""

import hashlib
import re
import shlex
import subprocess
import time
from concurrent.futures import ThreadPoolExecutor

import pytest
import yaml
from clients import ROOT, wait_until_ready
from measured import measured
from regions import runbook, start_hosts, until
from rotations import load

BUILDS, FIRST = "lab-ops1", "lab-a1"
#: Made of the image that runs.
BETTER = "LABEL io.holdfast.test=better"
SILENT = 'ENTRYPOINT ["sh", "-c", "echo this version does not start; exit 1"]'
WRONG = r"""USER root
RUN file=$(find /opt/holdfast -path '*/holdfast/cp/service.py') \
 && sed -i 's/^    def read(self, key: str.*) -> CpAnswer:$/&\n        if hash(key) % 3 == 0: raise RuntimeError/' $file \
 && grep -q RuntimeError $file
USER 10001:10001"""


class Versions:
    """Images as playbooks/images.yml would have recorded them, and what runs."""

    def __init__(self, lab) -> None:
        self.lab = lab
        self.lock = ROOT / ".lab/images.lock.yml"
        self.before = self.lock.read_text()

    def build(self, change: str) -> None:
        """An image of the service with that change is in the registry, and the next one to run."""
        recorded = yaml.safe_load(self.before)
        name = recorded["app"].partition("@")[0]
        host = self.lab.host(BUILDS)
        host.check_output(f"printf '%s\\n' 'FROM {recorded['app']}' {shlex.quote(change)} | docker build --quiet --tag {name}:test -")
        pushed = host.check_output(f"docker push {name}:test")
        digest = re.search(r"digest: (sha256:[0-9a-f]{64})", pushed)[1]
        recorded["app"], recorded["sources"]["app"] = f"{name}@{digest}", hashlib.sha256(change.encode()).hexdigest()
        self.lock.write_text(yaml.safe_dump(recorded))

    def run(self) -> set[str]:
        """What all zones say that they run."""
        client = self.lab.client(None)
        return {client.get(f"{edge[mode]}/health", timeout=5).json()["version"] for edge in self.lab.edges for mode in ("cp", "ap")}


@pytest.fixture
def versions(lab):
    """What ran before runs again afterwards."""
    wait_until_ready(lab)
    had = Versions(lab)
    [version] = had.run()
    yield had
    had.lock.write_text(had.before)
    if had.run() != {version}:
        done, _ = runbook("deploy", to=version)
        assert done.returncode == 0, done.stdout[-3000:]
    wait_until_ready(lab)


def test_a_new_version_comes_and_goes_and_no_request_fails(lab, versions, tmp_path):
    before = versions.run()
    versions.build(BETTER)
    with measured(lab, tmp_path):
        started = time.monotonic()
        done, record = runbook("deploy")
        assert done.returncode == 0 and record["verdict"] == "passed", done.stdout[-5000:]
        print(f"deploy.yml: {time.monotonic() - started:.0f} s")
        [now] = versions.run()
        assert now not in before
        lab.host(BUILDS).check_output("systemctl stop docker-registry")
        try:
            started = time.monotonic()
            done, record = runbook("roll_back", to="previous")
            took = time.monotonic() - started
        finally:
            lab.host(BUILDS).check_output("systemctl start docker-registry")
        assert done.returncode == 0 and record["verdict"] == "passed", done.stdout[-5000:]
        print(f"roll_back.yml, without a registry: {took:.0f} s")
        assert versions.run() == before
    assert took < 120
    assert "changed=0" in runbook("deploy", "--check")[0].stdout


def test_a_version_that_does_not_start_goes_back_and_no_request_fails(lab, versions):
    before = versions.run()
    versions.build(SILENT)
    with load(lab):
        done, record = runbook("deploy")
    assert done.returncode != 0 and record["verdict"] == "failed"
    assert "this version does not start" in done.stdout, "the cause"
    assert versions.run() == before
    assert versions.lock.read_text() == versions.before, "no other playbook brings it again"


def test_a_version_that_answers_wrongly_goes_back_and_says_why(lab, versions):
    before = versions.run()
    versions.build(WRONG)
    done, record = runbook("deploy")
    assert done.returncode != 0 and record["verdict"] == "failed"
    assert "regression in zone a" in " ".join(done.stdout.split()), done.stdout[-5000:]
    assert versions.run() == before


def test_without_the_registry_nothing_is_touched(lab, versions):
    before = versions.run()
    versions.build("LABEL io.holdfast.test=never-pulled")
    lab.host(BUILDS).check_output("systemctl stop docker-registry")
    try:
        done, _ = runbook("deploy")
    finally:
        lab.host(BUILDS).check_output("systemctl start docker-registry")
    assert done.returncode != 0 and "If the registry is down, start it" in " ".join(done.stdout.split()), done.stdout[-3000:]
    assert versions.run() == before


def test_a_second_operator_is_refused_and_a_host_that_dies_sends_the_others_back(lab, versions):
    before = versions.run()
    versions.build("LABEL io.holdfast.test=interrupted")
    first = "docker ps --quiet --filter label=io.holdfast.test=interrupted"
    with ThreadPoolExecutor() as pool:
        running = pool.submit(runbook, "deploy")
        until("the first zone gets it", 600, lambda: running.done() or lab.host(FIRST).check_output(first))
        second, _ = runbook("roll_back", to="previous")
        subprocess.run(["docker", "kill", "lab-c1"], check=True, capture_output=True)
        done, record = running.result()
    start_hosts(lab)
    assert second.returncode != 0 and "ended in phase 1 Open" in second.stdout, second.stdout[-3000:]
    assert done.returncode != 0 and record["verdict"] == "failed", done.stdout[-3000:]
    wait_until_ready(lab)
    assert versions.run() == before, done.stdout[-3000:]
    assert runbook("deploy")[0].returncode == 0, "the same command frees the lock of the host that was away"
