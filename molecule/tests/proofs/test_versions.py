"""Rollouts under load: a good version deploys, a bad one rolls back automatically, and a manual rollback is fast."""

import hashlib
import re
import shlex
import subprocess
import time
from concurrent.futures import ThreadPoolExecutor

import pytest
import yaml

from tests.support import ROOT
from tests.support.lab.clients import wait_until_ready
from tests.support.lab.machine_speed import time_limit
from tests.support.lab.measured import measured
from tests.support.lab.regions import runbook, start_hosts
from tests.support.lab.rotations import load
from tests.support.waiting import wait_on_lab

BUILDS, FIRST = "lab-ops1", "lab-a1"
#: Dockerfile lines that derive test versions from the running image.
GOOD_VERSION = "LABEL io.holdfast.test=better"
FAILS_TO_START = 'ENTRYPOINT ["sh", "-c", "echo this version does not start; exit 1"]'
FAILS_READS = r"""USER root
RUN file=$(find /opt/holdfast -path '*/holdfast/cp/service.py') \
 && sed -i 's/^    def read(self, key: str.*) -> CpAnswer:$/&\n        if hash(key) % 3 == 0: raise RuntimeError/' \
    $file \
 && grep -q RuntimeError $file
USER 10001:10001"""


class Versions:
    """Builds test images, records them as playbooks/images.yml would, and reports the running version."""

    def __init__(self, lab) -> None:
        self.lab = lab
        self.lock = ROOT / ".lab/images.lock.yml"
        self.before = self.lock.read_text()

    def build(self, change: str) -> None:
        """Build and push an app image with these extra Dockerfile lines, and record it as the next to deploy."""
        recorded = yaml.safe_load(self.before)
        name = recorded["app"].partition("@")[0]
        host = self.lab.host(BUILDS)
        host.check_output(
            f"printf '%s\\n' 'FROM {recorded['app']}' {shlex.quote(change)} | docker build --quiet --tag {name}:test -"
        )
        pushed = host.check_output(f"docker push {name}:test")
        digest = re.search(r"digest: (sha256:[0-9a-f]{64})", pushed)[1]
        recorded["app"], recorded["sources"]["app"] = f"{name}@{digest}", hashlib.sha256(change.encode()).hexdigest()
        self.lock.write_text(yaml.safe_dump(recorded))

    def run(self) -> set[str]:
        """The versions that the zones report."""
        client = self.lab.client(None)
        return {
            client.get(f"{edge[mode]}/health", timeout=5).json()["version"]
            for edge in self.lab.edges
            for mode in ("cp", "ap")
        }


@pytest.fixture
def versions(lab):
    """Yield a `Versions` helper, and redeploy the original version after the test."""
    wait_until_ready(lab)
    helper = Versions(lab)
    [version] = helper.run()
    yield helper
    helper.lock.write_text(helper.before)
    if helper.run() != {version}:
        done, _ = runbook("deploy", to=version)
        assert done.returncode == 0, done.stdout[-3000:]
    wait_until_ready(lab)


def test_deploy_and_rollback_fail_no_request(lab, versions, tmp_path, tmp_path_factory):
    before = versions.run()
    versions.build(GOOD_VERSION)
    with measured(lab, tmp_path, figure="rollout"):
        done, record = runbook("deploy")
        assert done.returncode == 0 and record["verdict"] == "passed", done.stdout[-5000:]
    [now] = versions.run()
    assert now not in before
    lab.host(BUILDS).check_output("systemctl stop docker-registry")
    try:
        with measured(lab, tmp_path_factory.mktemp("rollback"), figure="rollback, without the registry"):
            started = time.monotonic()
            done, record = runbook("roll_back", to="previous")
            took = time.monotonic() - started
            assert done.returncode == 0 and record["verdict"] == "passed", done.stdout[-5000:]
    finally:
        lab.host(BUILDS).check_output("systemctl start docker-registry")
    assert versions.run() == before
    assert took < time_limit(120)
    assert "changed=0" in runbook("deploy", "--check")[0].stdout


def test_version_that_does_not_start_is_rolled_back_without_a_failed_request(lab, versions):
    before = versions.run()
    versions.build(FAILS_TO_START)
    with load(lab):
        done, record = runbook("deploy")
    assert done.returncode != 0 and record["verdict"] == "failed"
    assert "this version does not start" in done.stdout, "the output must show the cause"
    assert versions.run() == before
    assert versions.lock.read_text() == versions.before, (
        "the lock file must be reverted, or the bad version would be redeployed"
    )


def test_version_that_fails_reads_is_rolled_back_with_the_reason(lab, versions):
    before = versions.run()
    versions.build(FAILS_READS)
    done, record = runbook("deploy")
    assert done.returncode != 0 and record["verdict"] == "failed"
    assert "regression in zone a" in " ".join(done.stdout.split()), done.stdout[-5000:]
    assert versions.run() == before


def test_deploy_changes_nothing_when_the_registry_is_down(lab, versions):
    before = versions.run()
    versions.build("LABEL io.holdfast.test=never-pulled")
    lab.host(BUILDS).check_output("systemctl stop docker-registry")
    try:
        done, _ = runbook("deploy")
    finally:
        lab.host(BUILDS).check_output("systemctl start docker-registry")
    assert done.returncode != 0 and "If the registry is down, start it" in " ".join(done.stdout.split()), done.stdout[
        -3000:
    ]
    assert versions.run() == before


def test_deploy_locks_out_a_second_operator_and_rolls_back_when_a_host_dies(lab, versions):
    before = versions.run()
    versions.build("LABEL io.holdfast.test=interrupted")
    first = "docker ps --quiet --filter label=io.holdfast.test=interrupted"
    with ThreadPoolExecutor() as pool:
        running = pool.submit(runbook, "deploy")
        wait_on_lab("the first zone gets it", lambda: running.done() or lab.host(FIRST).check_output(first), 600)
        second, _ = runbook("roll_back", to="previous")
        subprocess.run(["docker", "kill", "lab-c1"], check=True, capture_output=True)
        done, record = running.result()
    start_hosts(lab)
    assert second.returncode != 0 and "ended in phase 1 Open" in second.stdout, second.stdout[-3000:]
    assert done.returncode != 0 and record["verdict"] == "failed", done.stdout[-3000:]
    wait_until_ready(lab)
    assert versions.run() == before, done.stdout[-3000:]
    assert runbook("deploy")[0].returncode == 0, "a rerun must release the lock on the host that was down"
