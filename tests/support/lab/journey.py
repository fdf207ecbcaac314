"""The deployment of the release journey (molecule/tests/journey), and what its parts hand on to each other."""

import json
import os
import pickle
import shutil
import tempfile
from pathlib import Path

import yaml
from ansible.parsing.vault import VaultLib, VaultSecret

from tests.support import ROOT
from tests.support.lab.access import PORTS
from tests.support.lab.armed import auto
from tests.support.lab.clients import kv_client
from tests.support.lab.installed_release import ZONES, Installed
from tests.support.lab.own_servers import SERVERS
from tests.support.lab.regions import region_status
from tests.support.lab.stored import Stored
from tests.support.releases import LAST_RELEASE
from tests.support.waiting import last_answer, wait_on_lab

RELEASE = os.environ.get("UPGRADE_FROM", LAST_RELEASE)
#: 0.2.0 has no state backend, and its default rate limit is too low for the load.
FROM_0_2 = RELEASE == "76714929"
#: The control machine's files are in `control`. The rest belongs to the clients and the tests, and survives a disaster.
PLACE = Path(tempfile.gettempdir(), "holdfast-journey")
BINARY, TTL_SECONDS = bytes(range(256)), 86400


class Operator(Installed):
    """Its clients use copies of the token and the CA certificate, so they fail if a step replaces either."""

    watchers = ("lab-ops1", "lab-dr1")
    serving = tuple(SERVERS)

    def __init__(self) -> None:
        (PLACE / "control").mkdir(exist_ok=True)
        super().__init__(PLACE / "control")
        self.process_options["env"]["PATH"] += f":{ROOT}/.venv/bin"  # restic is installed there
        self.ca_file = str(PLACE / "ca.pem")
        tokens = self.state_directory / "tokens"  # after the rollback, `successor` replaces the token `read`
        files = {"read": tokens / "successor", "write": PLACE / "write", "admin": tokens / "admin"}
        self.data["token_files"] = {role: str(file) for role, file in files.items()}

    def hands_out_the_token(self) -> None:
        shutil.copy(self.state_directory / "tokens/write", PLACE)

    def runbook_command(self, name: str, **variables: object) -> list[str]:
        return ["run", name, "-i", "mine", "-e", json.dumps({"reason": "the release journey", **variables})]

    def runbook(self, name: str, fails: bool = False, **variables: object) -> str:
        return self.run_cli(*self.runbook_command(name, **variables), fails=fails)

    def last_record(self, runbook: str) -> dict:
        return json.loads(max(self.state_directory.glob(f"evidence/*-{runbook}/record.json")).read_text())

    def vault(self) -> dict:
        password = VaultSecret((self.home / ".holdfast-vault-password").read_bytes().strip())
        encrypted = (self.file.parent / "group_vars/all/vault.yml").read_bytes()
        return yaml.safe_load(VaultLib([("default", password)]).decrypt(encrypted))

    def recorded_version(self) -> dict:
        return yaml.safe_load((self.file.parent / "versions.lock.yml").read_text())["versions"]["vars"]["known"][0]

    def running_images(self) -> set[str]:
        """The images of the app instances, replicators and failover agents in both regions."""
        command = "docker ps --no-trunc --format '{{.Image}}' --filter name=^app_ --filter name=^failover"
        return {image for name in ZONES for image in self.host(name).check_output(command).split()}

    def wait_until_armed(self, action: str = "status") -> None:
        status = last_answer(120, lambda: auto(self, "east", action), lambda one: one.get("state") == "armed", pause=1)
        assert status.get("state") == "armed", status

    def arms(self) -> None:
        self.wait_until_armed("on")
        remember("epoch", region_status(self, "lab-a1")["serving_epoch"])


def remember(name: str, value: object) -> None:
    (PLACE / name).write_bytes(pickle.dumps(value))


def recall(name: str):
    return pickle.loads((PLACE / name).read_bytes())


def write_data(user: Operator, name: str) -> None:
    """Write plain keys, tombstones, and binary values with a TTL, which need data format 2."""
    stored, entries = Stored(user, name), {}
    stored.write()
    for mode in PORTS:
        client = kv_client(user, user.edges[0][mode]).session()
        client.put(f"{name}/binary", BINARY, ttl=TTL_SECONDS)
        entry = client.get(f"{name}/binary")
        assert entry.expires
        entries[mode] = (BINARY, entry.version, entry.expires)
    remember(name, (stored.expected, stored.sessions, entries))


def assert_data_intact(user: Operator, name: str, sessions: bool = True) -> None:
    """`sessions` also sends the writer's session tokens, which are valid until SECRET_KEY is rotated."""
    stored = Stored(user, name)
    stored.expected, stored.sessions, entries = recall(name)
    if not sessions:
        stored.sessions = {mode: {} for mode in PORTS}
    assert stored.missing() == []
    for edge in user.edges:
        for mode in PORTS:
            listed = kv_client(user, edge[mode]).list(f"{name}/", values=True)
            assert [(entry.value, entry.version, entry.expires) for entry in listed] == [entries[mode]]


def assert_no_failover(user: Operator) -> None:
    """A failover raises the region epoch, and leaves automatic failover disarmed."""
    status = region_status(user, "lab-a1")
    assert status["serving_epoch"] == status["epoch"] == recall("epoch")
    wait_on_lab(
        "the standby replicates",
        lambda: {one.get("link") for one in region_status(user, "lab-dr1")["nodes"].values()} == {"up"},
        120,
    )
    user.wait_until_armed()
