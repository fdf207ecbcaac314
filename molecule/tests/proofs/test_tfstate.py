"""The real OpenTofu keeps its state in the lab, through its DNS name and edges.

TFSTATE_PROGRAM=terraform runs Terraform instead.

Each test can be run again, or alone with -k. The backend stays on until the next playbook run.
"""

import contextlib
import os
import socket
import subprocess
from concurrent.futures import ThreadPoolExecutor

import pytest

from tests.support.conda_forge import installed
from tests.support.lab.access import PORTS, Lab
from tests.support.lab.applications import lab_dns
from tests.support.lab.backed_up import back_up, take_restore_point
from tests.support.lab.clients import play, wait_until_ready
from tests.support.lab.regions import runbook, start_hosts, switch_to
from tests.support.programs import succeeded
from tests.support.tfstate_project import NAME
from tests.support.tfstate_steps import Steps
from tests.support.waiting import wait_on_lab


class LabSite:
    def __init__(self, lab) -> None:
        self.lab, self.token, self.ca_file = lab, lab.token("write"), lab.ca_file

    def connect(self) -> socket.socket:
        return socket.create_connection((NAME, PORTS["cp"]), 3)

    @contextlib.contextmanager
    def zone_killed(self, edge):
        [host] = [name for name in self.lab.serving if self.lab.hosts[name]["address"] == edge[0]]
        subprocess.run(["docker", "kill", host], check=True, capture_output=True)
        try:
            yield
        finally:
            start_hosts(self.lab)
            wait_until_ready(self.lab)

    @contextlib.contextmanager
    def switching_over(self):
        def east_serves() -> bool:
            with contextlib.suppress(OSError):
                return client.get(f"{self.lab.edges[0]['cp']}/health", timeout=5).ok
            return False

        with self.lab.client(None) as client, ThreadPoolExecutor(1) as pool:
            switch = pool.submit(switch_to, self.lab, "west")
            wait_on_lab("east is fenced", lambda: switch.done() or not east_serves(), 600)
            yield
            switch.result()
        switch_to(self.lab, "east")
        wait_until_ready(self.lab)

    def backed_up_time(self) -> str:
        time = take_restore_point(self.lab, self.lab.serving)
        back_up(self.lab, self.lab.serving)
        return time

    def restore(self, key: str, to: str) -> tuple[int, str]:
        done, _ = runbook("restore_key", mode="cp", key=key, to=to, write="yes", confirm=key)
        return done.returncode, done.stdout + done.stderr


@pytest.fixture(scope="module")
def program(tmp_path_factory):
    return installed(os.environ.get("TFSTATE_PROGRAM", "tofu"), tmp_path_factory.mktemp("programs"))


@pytest.fixture(scope="module")
def site(lab):
    if lab.edges[0]["region"] != "east":
        switch_to(lab, "east")
        lab = Lab()
    wait_until_ready(lab)
    if any(lab.host(name).run("docker exec app_cp_2 printenv TFSTATE").rc for name in [*lab.serving, "lab-dr1"]):
        succeeded(
            play("playbooks/zones.yml", "--tags=app,edge", variables={"app_tfstate": True, "rollout_hosts_at_once": 4})
        )
        wait_until_ready(lab)
    with lab_dns(lab):
        yield LabSite(lab)


class TestOnTheLab(Steps):
    pass
