"""Hosts of the first released version are upgraded to this tree with their old inventory, while clients write and read."""

import datetime
import json
import subprocess
import sys
import time
from pathlib import Path

import pytest
from backed_up import WANTED, nodes, with_nodes
from clients import ROOT, USERS_ENVIRONMENT, play, wait_until_ready
from conftest import Lab
from measured import measured
from programs import succeeded
from regions import region_status, until
from stored import Stored

#: Inventories, data, backups, sessions and tokens made by this commit open in every later version.
RELEASED = "f06a5c5"


class Released(Lab):
    """The lab of the released version, made by its own checkout in `root`."""

    def __init__(self, root: Path) -> None:
        super().__init__(root=root)
        self.root, self.inventory = root, root / "inventories/lab"

    def old_play(self, playbook: str, variables: dict[str, object], *options: str) -> None:
        """Run a playbook of the released version with its own Ansible."""
        command = [self.root / ".venv/bin/ansible-playbook", playbook, "-i", "inventories/lab", "-e", json.dumps(variables), *options]
        succeeded(subprocess.run(command, cwd=self.root, env=USERS_ENVIRONMENT, capture_output=True, text=True))

    def new_play(self, playbook: str, **variables: object) -> str:
        """Run a playbook of this tree on the released inventory."""
        done = succeeded(play(playbook, variables=WANTED | variables, inventory=self.inventory))
        return done.stdout


@pytest.fixture(scope="module")
def released(tmp_path_factory):
    packed = subprocess.run(["git", "archive", RELEASED], cwd=ROOT, capture_output=True)
    assert packed.returncode == 0, f"this checkout does not have the commit {RELEASED}: fetch the whole history"
    root = tmp_path_factory.mktemp("released")
    subprocess.run(["tar", "--extract", "--directory", root], input=packed.stdout, check=True)
    subprocess.run([ROOT / "bin/lab", "down"], env=USERS_ENVIRONMENT, check=True, capture_output=True)
    succeeded(subprocess.run([sys.executable, root / "bin/lab"], cwd=root, env=USERS_ENVIRONMENT, capture_output=True, text=True))
    yield Released(root)
    subprocess.run([root / "bin/lab", "down"], env=USERS_ENVIRONMENT, check=True, capture_output=True)


def test_all_that_was_stored_is_there_after_an_upgrade_and_after_a_step_back(released, tmp_path):
    wait_until_ready(released)
    before = Stored(released, "before")
    before.write()
    released.old_play("playbooks/site.yml", WANTED)
    for name in with_nodes(released):
        for node in nodes(released.host(name)):
            released.host(name).check_output(f"systemctl start holdfast-backup@{node}")
    time.sleep(1)  # moments are whole seconds
    moment = datetime.datetime.now(datetime.UTC).strftime("%Y-%m-%dT%H:%M:%SZ")
    time.sleep(1)
    lost = f"{released.edges[0]['cp']}/write/before-1"
    released.client().post(lost, data="overwritten by mistake", timeout=10).raise_for_status()
    before.expected["cp", "before-1"] = "overwritten by mistake"

    with measured(released, tmp_path):
        released.new_play("playbooks/site.yml")
    assert before.missing() == []
    after = Stored(released, "after")
    after.write()
    assert after.missing() == []
    until("the standby follows", 120, lambda: {one["link"] for one in region_status(released, "lab-dr1")["nodes"].values()} == {"up"})

    said = released.new_play("runbooks/restore_key.yml", face="cp", key="before-1", to=moment, reason="a backup of the released version")
    assert "before 1" in said, "its backups open"

    # Not measured: the released playbooks close an edge's ports while they replace it.
    released.old_play("playbooks/hosts.yml", WANTED, "--tags", "docker_engine")
    released.old_play("playbooks/site.yml", WANTED)
    wait_until_ready(released)
    assert before.missing() == []
    assert after.missing() == [], "the released version reads what this one stored"
