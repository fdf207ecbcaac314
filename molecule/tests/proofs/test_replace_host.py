"""replace_host.yml replaces the standby and the operations host under load. The release journey replaces a zone's."""

import subprocess
import uuid

import pytest
import yaml

from tests.support import ROOT
from tests.support.lab.clients import wait_until_ready
from tests.support.lab.measured import measured
from tests.support.lab.regions import region_status, runbook

HOST, NODE, OTHER = "lab-b1", "db_g2", "lab-a1"


def replace(host: str) -> None:
    done, record = runbook("replace_host", host=host, confirm=host)
    assert done.returncode == 0 and record["verdict"] == "passed", done.stdout[-5000:]


def empty(host: str) -> None:
    """Destroy the host with its disk, and start an empty one at the same address."""
    subprocess.run(["docker", "rm", "--force", "--volumes", host], check=True, capture_output=True)
    subprocess.run([ROOT / "bin/lab", "create"], check=True, capture_output=True)


@pytest.fixture
def key(lab) -> str:
    """Write a key that must survive the host's replacement, and return its name."""
    name = f"replace-{uuid.uuid4()}"
    assert lab.client().post(f"{lab.edges[0]['cp']}/write/{name}", data="kept", timeout=10).status_code == 200
    return name


def test_replacement_is_refused_if_it_would_lose_the_quorum(lab):
    subprocess.run(["docker", "stop", "lab-c1"], check=True, capture_output=True)
    try:
        done, record = runbook("replace_host", host=HOST, confirm=HOST)
        assert done.returncode != 0 and record["failed_phase"] == "phase 2 Preflight", done.stdout[-3000:]
        assert f"quorum without {NODE}" in " ".join(done.stdout.split()), done.stdout[-3000:]
        assert region_status(lab, OTHER)["nodes"][NODE]["state"] == "member"
    finally:
        subprocess.run(["docker", "start", "lab-c1"], check=True, capture_output=True)
        wait_until_ready(lab)


def test_replaced_standby_host_replicates_again(lab, tmp_path, key):
    empty("lab-dr1")
    with measured(lab, tmp_path, figure="replacing the standby"):
        replace("lab-dr1")
    assert {(one["role"], one["link"]) for one in region_status(lab, OTHER)["peers"].values()} == {("replica", "up")}
    values = [
        lab.host("lab-dr1").check_output(f"docker exec db_g{number} redis-cli --raw hget cp:{key} v")
        for number in (1, 2, 3)
    ]
    assert values.count("kept") >= 2


def test_replaced_operations_host_serves_the_same_images(lab, tmp_path):
    lock = ROOT / ".lab/images.lock.yml"
    before = yaml.safe_load(lock.read_text())
    empty("lab-ops1")
    with measured(lab, tmp_path, figure="replacing the operations host"):
        replace("lab-ops1")
    assert yaml.safe_load(lock.read_text()) == before, "images were rebuilt, which would restart the service"
    for image in ("app", "edge", "redis_node"):
        lab.host(OTHER).check_output(f"docker pull {before[image]}")
