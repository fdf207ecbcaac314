"""The lab of the first release is upgraded to this tree with its old inventory, and then switched to data format 2.

To keep the hosts and rerun single steps on them, set RELEASED_LAB to a directory.
"""

import json
import os
import signal
import subprocess
from pathlib import Path

import pytest
import yaml
from holdfast_client import Refused

from tests.support import ROOT
from tests.support.lab.access import Lab
from tests.support.lab.backed_up import take_restore_point, with_nodes
from tests.support.lab.clients import USERS_ENVIRONMENT, kv_client, play, wait_until_ready
from tests.support.lab.measured import measured
from tests.support.lab.stored import Stored
from tests.support.programs import succeeded
from tests.support.releases import OLD_RELEASES_PYTHON, export
from tests.support.waiting import wait_on_lab

#: The commit of the first release. Every later version must accept that release's inventories, data, backups, sessions
#: and tokens.
RELEASED = "f06a5c5"
WANTED = {"backup_wanted": True}  # backups are disabled by default in that release's lab


class Released(Lab):
    """A lab that was deployed by the first release, which is checked out in `root`."""

    def __init__(self, root: Path) -> None:
        super().__init__(root=root)
        self.root, self.inventory = root, root / "inventories/lab"

    def old_play(self, playbook: str, variables: dict[str, object]) -> None:
        """Run a playbook of the released version with its own Ansible."""
        command = [
            self.root / ".venv/bin/ansible-playbook",
            playbook,
            "-i",
            "inventories/lab",
            "-e",
            json.dumps(variables),
        ]
        succeeded(subprocess.run(command, cwd=self.root, env=USERS_ENVIRONMENT, capture_output=True, text=True))

    def new_play(self, playbook: str, **variables: object) -> str:
        """Run a playbook of the current version with the first release's inventory."""
        done = succeeded(play(playbook, variables=WANTED | variables, inventory=self.inventory))
        return done.stdout


@pytest.fixture(scope="module")
def released(tmp_path_factory):
    kept = os.environ.get("RELEASED_LAB")
    root = Path(kept).resolve() if kept else tmp_path_factory.mktemp("released")
    if (root / ".lab").exists():
        yield Released(root)
        return
    export(RELEASED, root)
    subprocess.run([ROOT / "bin/lab", "down"], env=USERS_ENVIRONMENT, check=True, capture_output=True)
    # That release creates its virtualenv with the first python3 on the PATH, whichever Python runs bin/lab.
    old_python_first = USERS_ENVIRONMENT | {"PATH": f"{Path(OLD_RELEASES_PYTHON).parent}:{USERS_ENVIRONMENT['PATH']}"}
    succeeded(subprocess.run([root / "bin/lab"], cwd=root, env=old_python_first, capture_output=True, text=True))
    yield Released(root)
    if not kept:
        subprocess.run([root / "bin/lab", "down"], env=USERS_ENVIRONMENT, check=True, capture_output=True)


class TestSwitch:
    """These tests run in order, and pass data to later ones through the lab's state directory."""

    SWITCH = "runbooks/switch_format.yml"
    ARGUMENTS = WANTED | {"reason": "a test of the switch", "confirm": "switch"}

    @pytest.fixture
    def lab(self, released):
        released.state = released.root / ".lab"
        released.lock = released.state / "versions.lock.yml"
        return released

    def formats(self, lab) -> set[int]:
        """The data formats in use by the app instances and replicators of both regions."""
        command = "docker ps -q --filter name=^app_ | xargs docker inspect --format '{{json .Config.Env}}'"
        return {
            2 if "DATA_FORMAT=2" in line else 1
            for name in with_nodes(lab)
            for line in lab.host(name).check_output(command).splitlines()
        }

    def refused(self, lab, playbook: str, hint: str, *options: str, **variables: object) -> None:
        done = play(playbook, *options, variables=WANTED | variables, inventory=lab.inventory)
        assert done.returncode != 0 and hint in " ".join((done.stdout + done.stderr).split()), done.stdout[-4000:]

    def old_version(self, lab) -> str:
        """Add the first release's image to the version history, as `deploy` would have done.

        Return its version name.
        """
        history, image = yaml.safe_load(lab.lock.read_text()), (lab.state / "old_image").read_text()
        current, name = history["versions"]["vars"]["known"][0], image.split(":")[-1][:8] + "-000000"
        old = current | {"version": name, "images": current["images"] | {"app": image}, "sources": {}}
        history["versions"]["vars"]["known"] = [current, old]
        lab.lock.write_text(yaml.safe_dump(history))
        return name

    def test_the_format_switch_is_refused_while_hosts_run_the_first_release(self, lab):
        wait_until_ready(lab)
        self.refused(lab, self.SWITCH, "app_replicate runs an older image", **self.ARGUMENTS)
        lab.client().post(f"{lab.edges[0]['cp']}/write/old", data="format 1", timeout=10).raise_for_status()
        lab.old_play("playbooks/site.yml", WANTED)
        (lab.state / "moment").write_text(take_restore_point(lab, with_nodes(lab)))
        (lab.state / "old_image").write_text(yaml.safe_load((lab.state / "images.lock.yml").read_text())["app"])

    def test_an_upgrade_stays_on_format_1_and_could_roll_back(self, lab):
        lab.new_play("playbooks/site.yml")
        assert self.formats(lab) == {1}
        client = kv_client(lab, lab.edges[0]["cp"])
        assert client.get("old").value == b"format 1"
        with pytest.raises(Refused) as refused:
            client.put("lock", "v", if_absent=True)
        assert refused.value.code == "not_supported"
        variables = WANTED | {"to": self.old_version(lab), "reason": "the control for the refusals"}
        succeeded(play("runbooks/roll_back.yml", "--check", variables=variables, inventory=lab.inventory))

    def test_an_unreachable_standby_stops_the_switch(self, lab):
        (override := lab.inventory / "host_vars/lab-dr1/away.yml").parent.mkdir(parents=True, exist_ok=True)
        override.write_text("ansible_port: 1\n")
        try:
            self.refused(lab, self.SWITCH, "lab-dr1 cannot be reached", **self.ARGUMENTS)
        finally:
            override.unlink()
        assert not any(lab.host(name).file("/etc/holdfast/data_format").exists for name in with_nodes(lab))

    def test_an_interrupted_switch_resumes_without_a_failed_request(self, lab, tmp_path):
        stored = Stored(lab, "switch")
        stored.write()
        command = [
            ROOT / ".venv/bin/ansible-playbook",
            self.SWITCH,
            "-i",
            lab.inventory,
            "-e",
            json.dumps(self.ARGUMENTS),
        ]
        log = tmp_path / "interrupted.log"
        with measured(lab, tmp_path, figure="the switch to data format 2, interrupted once"), log.open("w") as output:
            run = subprocess.Popen(
                command, cwd=ROOT, env=USERS_ENVIRONMENT | {"PYTHONUNBUFFERED": "1"}, stdout=output, stderr=output
            )
            wait_on_lab(
                "the first zone has switched",
                lambda: run.poll() is not None or "Wait for them to be ready" in log.read_text(),
                600,
            )
            assert run.poll() is None, log.read_text()[-4000:]
            run.send_signal(signal.SIGINT)
            run.wait(timeout=120)
            assert self.formats(lab) == {1, 2}
            lab.new_play(self.SWITCH, **self.ARGUMENTS)
        assert self.formats(lab) == {2} and stored.missing() == []
        assert yaml.safe_load(lab.lock.read_text())["versions"]["vars"]["data_format"] == 2
        for mode in ("cp", "ap"):
            listed = {entry.key for entry in kv_client(lab, lab.edges[0][mode]).list("switch-")}
            assert listed == {
                key for (its_mode, key), value in stored.expected.items() if its_mode == mode and value is not None
            }

    def test_older_images_are_refused_even_without_the_lock_file(self, lab):
        version, image = self.old_version(lab), (lab.state / "old_image").read_text()
        for runbook in ("roll_back", "deploy"):
            self.refused(
                lab, f"runbooks/{runbook}.yml", "is too old", to=version, reason="back to the released version"
            )
        lab.lock.unlink()
        self.refused(lab, "playbooks/zones.yml", "is too old", "--tags=app", app_image=image)
        lab.new_play("playbooks/site.yml")
        assert self.formats(lab) == {2} and yaml.safe_load(lab.lock.read_text())["versions"]["vars"]["data_format"] == 2

    def test_a_backup_of_format_1_restores(self, lab):
        client = kv_client(lab, lab.edges[0]["cp"])
        client.put("old", b"\xff", ttl=3600, if_version=client.get("old").version)
        restore_point = (lab.state / "moment").read_text()
        lab.new_play(
            "runbooks/restore_key.yml",
            face="cp",
            key="old",
            to=restore_point,
            write=True,
            confirm="old",
            reason="a backup of format 1",
        )
        assert (client.get("old").value, client.get("old").expires) == (b"format 1", None)
