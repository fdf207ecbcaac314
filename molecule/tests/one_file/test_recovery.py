"""Every host and the control machine's files are destroyed, and the service is recovered from the kit and an SFTP
server.

The standby region is the active one when they are lost. Two hosts come back at other addresses, and the operator has a
new SSH key. By then the repository holds three days of backups, and is 90 ms away.
Each test continues from the one before. Their state is in PLACE, so after a failure the rest can be run again with -k.
"""

import json
import pickle
import re
import shutil
import subprocess
import tempfile
import time
from pathlib import Path

import pytest
from holdfast_cli.deploy import kit_page
from holdfast_cli.dev import figures
from holdfast_ops.lab.inventory import address_prefix

from tests.support import ROOT
from tests.support.lab.access import PORTS
from tests.support.lab.clients import USERS_ENVIRONMENT
from tests.support.lab.own_servers import SITE, UNCHANGED, Deployer, make_hosts, start_all_hosts
from tests.support.lab.regions import region_status
from tests.support.lab.stored import Stored
from tests.support.local_servers import free_port
from tests.support.repositories.history import History
from tests.support.repositories.servers import Sshd, new_key
from tests.support.waiting import wait_on_lab

PLACE = Path(tempfile.gettempdir(), "holdfast-recovery-proof")
#: Hosts that are recovered at a new address: inventory name -> the lab machine that has that address.
#: Moving lab-a1 also moves the registry, because it is the operations host.
MOVED = {"lab-a1": "lab-ops1", "lab-c1": "lab-e1"}
REASON = "reason='a test of the lab'"
RTO_SECONDS, RPO_SECONDS = 900, 300
ROUND_TRIP_SECONDS = 0.09
NODES = ("db_g1", "db_g2", "db_g3")


class Survivor(Deployer):
    """A Deployer that keeps only what survives the disaster: the recovery kit, and the clients' token and CA
    certificate.
    """

    def __init__(self) -> None:
        (PLACE / "control").mkdir(parents=True, exist_ok=True)
        super().__init__(PLACE / "control")
        self.process_options["env"]["PATH"] += f":{ROOT}/.venv/bin"  # restic is installed there
        self.ca_file, self.data["token_files"] = str(PLACE / "ca.pem"), {"write": str(PLACE / "write")}

    @property
    def edges(self) -> list[dict[str, str]]:
        return [
            {"zone": "1"} | {mode: f"https://{self.hosts['lab-dr1']['address']}:{port}" for mode, port in PORTS.items()}
        ]

    def loses_every_host(self) -> None:
        subprocess.run(["docker", "rm", "--force", "--volumes", *self.hosts], check=True, capture_output=True)

    def starts_from_nothing(self) -> None:
        """Recreate the servers empty.

        Wipe the operator's home directory, then create a new SSH key and reinstall Holdfast.
        """
        self.loses_every_host()
        shutil.rmtree(self.place)
        self.home.mkdir(parents=True)
        start_all_hosts()
        public = new_key(self.home / "key")
        for name in self.hosts:
            subprocess.run(
                ["docker", "exec", "-i", name, "tee", "/root/.ssh/authorized_keys"],
                input=f"{public}\n",
                text=True,
                check=True,
            )
        self.install()

    def fetches_the_inventory(self) -> None:
        self.run_cli("fetch-inventory", str(PLACE / "kit.ini"), "mine")
        for name, machine in MOVED.items():
            self.edit_inventory(re.escape(self.hosts[name]["address"]) + r"\b", self.hosts[machine]["address"])
        self.edit_inventory(r"ansible_ssh_private_key_file: [^}]+", f"ansible_ssh_private_key_file: {self.home}/key")
        (self.place / "mine/operators").mkdir(exist_ok=True)
        shutil.copy(self.home / "key.pub", self.place / "mine/operators/survivor.pub")


def remember(name: str, value):
    (PLACE / name).write_bytes(pickle.dumps(value))
    return value


def recall(name: str):
    return pickle.loads((PLACE / name).read_bytes())


def stored_files() -> dict[Path, int]:
    """Return the size of each repository file.

    Contents need no comparison, because restic names files by their checksums.
    """
    found = (
        path for path in recall("server").repositories.rglob("*") if path.is_file() and path.parent.name != "locks"
    )
    return {path: path.stat().st_size for path in found if "-restic-temp-" not in path.name}


def backed_up_until(user) -> list[float]:
    """The time of each active node's last uploaded backup, according to its host."""
    states = [user.host("lab-dr1").run(f"cat /var/lib/holdfast/backup/{node}.json").stdout for node in NODES]
    return [json.loads(state or "{}").get("moment", 0) for state in states]


@pytest.fixture
def link():
    """A relay to the SFTP server. Tests that measure recovery time add latency to it."""
    server = recall("server")
    server.start()
    try:
        with server.proxied(recall("port")) as relay:
            yield relay
    finally:
        server.stop()


@pytest.fixture
def user(link):
    return Survivor()


def test_set_up_empty_servers_and_an_sftp_server():
    assert (ROOT / ".venv/bin/restic").exists(), "restic is missing: run bin/test to install it"
    shutil.rmtree(PLACE, ignore_errors=True)
    PLACE.mkdir(mode=0o700)
    make_hosts()
    remember("server", Sshd(f"{address_prefix()}.1"))
    remember("port", free_port())
    Survivor().install()


def test_a_deployment_prints_its_kit_and_moves_to_the_standby(user, link):
    server = recall("server")
    user.init_inventory()
    user.add_standby()
    user.set_variables("backup", backup_repository=server.url_through(link), backup_access=server.authorize(user.home))
    user.run_cli(*SITE)
    (PLACE / "kit.ini").write_text(user.run_cli("kit", "-i", "mine"))
    for kept in (user.state_directory / "tokens/write", user.place / "mine/pki/ca.pem"):
        shutil.copy(kept, PLACE)
    user.run_cli("run", "dr_failback", "-i", "mine", "-e", f"{REASON} to=west confirm=west")


def test_everything_is_destroyed_while_a_client_writes(user):
    """The test triggers no backup itself, so the data loss depends on the real backup schedule."""
    stored, client, acknowledged = Stored(user, "before"), user.client(), []
    stored.write()
    started = time.time()

    def writes_until_backed_up() -> bool:
        for mode in PORTS:
            key = f"stream-{len(acknowledged)}"
            client.post(f"{user.edges[0][mode]}/write/{key}", data=key, timeout=10).raise_for_status()
            acknowledged.append((time.time(), mode, key))
        return min(backed_up_until(user)) > started + 5

    wait_on_lab("every node has uploaded a backup", writes_until_backed_up, 600)
    last = {"epoch": region_status(user, "lab-dr1")["epoch"], "backup": max(backed_up_until(user)), "lost": time.time()}
    user.loses_every_host()
    remember("before", last | {"expected": stored.expected, "acknowledged": acknowledged})
    start_all_hosts()


def test_the_repository_gets_three_days_of_earlier_backups():
    kit = kit_page.parse((PLACE / "kit.ini").read_text(), "kit.ini")
    for host in kit["hosts"].split(", "):
        History(recall("server").repositories / host, kit["repository_password"]).prepend(PLACE / "history" / host)
    remember("files", stored_files())


def test_wrong_passwords_an_empty_repository_and_running_site_instead_of_recover_are_refused(user):
    user.starts_from_nothing()
    kit = (PLACE / "kit.ini").read_text()
    for field in ("vault_password", "repository_password"):
        (user.place / "wrong.ini").write_text(re.sub(rf"(?m)^{field} = .*", f"{field} = of another deployment", kit))
        assert field in user.run_cli("fetch-inventory", "wrong.ini", "mine", fails=True)
    user.fetches_the_inventory()
    empty = ("-e", f"{REASON} confirm=west", "-e", f"backup_repository={recall('server').url}/empty")
    assert "Nothing was changed" in user.run_cli(
        "run", "recover", "-i", "mine", "--accept-host-keys", *empty, fails=True
    )
    assert user.host("lab-b1").run("find /etc/holdfast /opt/holdfast -type f").stdout == ""
    assert "run recover" in user.run_cli(*SITE, fails=True)
    assert user.host("lab-b1").check_output("docker ps --all --quiet") == ""
    assert stored_files() == recall("files")


def test_the_service_is_recovered_in_time(user, link):
    link.set_round_trip(ROUND_TRIP_SECONDS)
    user.starts_from_nothing()
    started = time.monotonic()
    user.fetches_the_inventory()
    print(user.run_cli("run", "recover", "-i", "mine", "--accept-host-keys", "-e", f"{REASON} confirm=west"))
    print(f"RTO: {(seconds := time.monotonic() - started):.0f} s")
    figures.publish("recovery", {"figure": "RTO, from `fetch-inventory` to the runbook's end", "s": f"{seconds:.0f}"})
    assert seconds < RTO_SECONDS


def test_every_key_of_the_last_backup_is_read_with_the_old_token_and_ca(user):
    before, stored, client = recall("before"), Stored(user, "before"), user.client()
    stored.expected, stored.sessions = before["expected"], {mode: {} for mode in PORTS}
    assert stored.missing() == []
    read = {key: client.get(f"{user.edges[0][mode]}/read/{key}", timeout=10) for _, mode, key in before["acknowledged"]}
    assert {response.status_code for response in read.values()} <= {200, 404}
    lost = [when for when, _, key in before["acknowledged"] if read[key].json().get("value") != key]
    rpo = before["lost"] - min(lost, default=before["lost"])
    print(f"RPO: {rpo:.0f} s; {len(lost)} of {len(read)} writes of the last minutes were lost")
    assert before["acknowledged"][0][0] < before["backup"] - 2 < min(lost, default=before["lost"]) and rpo < RPO_SECONDS
    status = region_status(user, "lab-dr1")
    assert status["serving_epoch"] > before["epoch"] > 1
    assert [peer["link"] for peer in status["peers"].values()] == ["up"] * 3


def test_recovered_deployment_works_normally_and_old_backups_are_intact(user):
    wait_on_lab("backups have resumed", lambda: min(backed_up_until(user)) > recall("before")["lost"], 600)
    user.host(MOVED["lab-a1"]).check_output("systemctl start holdfast-backup-keep")
    assert recall("files").items() <= stored_files().items()
    assert "has data" in user.run_cli("run", "recover", "-i", "mine", "-e", f"{REASON} confirm=west", fails=True)
    assert UNCHANGED.search(user.run_cli("site", "-i", "mine"))
    assert "PASS  The inventory is backed up off-site" in user.run_cli("verify", "-i", "mine")
    subprocess.run([ROOT / "bin/lab", "down"], env=USERS_ENVIRONMENT, check=True, capture_output=True)
    for place in (recall("server").place, PLACE):
        shutil.rmtree(place)
