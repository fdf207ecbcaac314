"""Every host and the control machine's files are destroyed, and the service is recovered from the kit and an SFTP
server.

The standby region is the active one when they are lost. Two hosts come back at other addresses, and the operator logs
in as root with a new SSH key. By then the repository holds three days of backups, and is 90 ms away.
The kit is the one that the earlier release printed.
"""

import json
import re
import shutil
import subprocess
import time
from pathlib import Path

import pytest
from holdfast_cli.deploy import kit_page

from tests.support.figures import publish
from tests.support.lab.access import PORTS
from tests.support.lab.background_load import assert_no_write_lost, writing
from tests.support.lab.installed_release import REASON, ZONES
from tests.support.lab.journey import PLACE, Operator, assert_data_intact, recall, remember
from tests.support.lab.own_servers import SITE, UNCHANGED, start_all_hosts
from tests.support.lab.regions import region_status
from tests.support.repositories.history import History
from tests.support.repositories.servers import new_key
from tests.support.waiting import wait_on_lab

#: Hosts that are recovered at a new address, in order: inventory name -> the lab machine that has that address.
#: Moving the operations host also moves the registry.
MOVED = {"lab-ops1": "lab-e1", "lab-c1": "lab-ops1"}
RTO_SECONDS, RPO_SECONDS = 900, 300
ROUND_TRIP_SECONDS = 0.09
NODES = ("db_g1", "db_g2", "db_g3")


class Survivor(Operator):
    """Keeps only what survives the disaster: the recovery kit, and the clients' token and CA certificate."""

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
        self.edit_inventory("ansible_user: admin", "ansible_user: root")
        (self.place / "mine/operators").mkdir(exist_ok=True)
        shutil.copy(self.home / "key.pub", self.place / "mine/operators/survivor.pub")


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
def user(link):
    return Survivor()


def test_the_service_moves_to_the_standby(user):
    with writing(user):
        user.runbook("dr_failback", to="west", confirm="west")


def test_everything_is_destroyed_while_a_client_writes(user):
    """The test triggers no backup itself, so the data loss depends on the real backup schedule."""
    client, acknowledged, started = user.client(), [], time.time()

    def writes_until_backed_up() -> bool:
        for mode in PORTS:
            key = f"stream-{len(acknowledged)}"
            client.post(f"{user.edges[0][mode]}/write/{key}", data=key, timeout=10).raise_for_status()
            acknowledged.append((time.time(), mode, key))
        return min(backed_up_until(user)) > started + 5

    wait_on_lab("every node has uploaded a backup", writes_until_backed_up, 600)
    last = {"epoch": region_status(user, "lab-dr1")["epoch"], "backup": max(backed_up_until(user)), "lost": time.time()}
    user.loses_every_host()
    remember("disaster", last | {"acknowledged": acknowledged})
    start_all_hosts()


def test_the_repository_gets_three_days_of_earlier_backups():
    kit = kit_page.parse((PLACE / "kit.ini").read_text(), "kit.ini")
    for host in ZONES:
        History(recall("server").repositories / host, kit["repository_password"]).prepend(PLACE / "history" / host)
    recall("server").own_files()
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
    seconds = time.monotonic() - started
    link.set_round_trip(0)
    assert seconds < RTO_SECONDS
    publish("recovery", {"figure": "RTO, from `fetch-inventory` to the runbook's end", "s": f"{seconds:.0f}"})


def test_every_key_of_the_last_backup_is_read_with_the_old_token_and_ca(user):
    before, client = recall("disaster"), user.client()
    assert_data_intact(user, "before", sessions=False)
    assert_no_write_lost(user)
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
    wait_on_lab("backups have resumed", lambda: min(backed_up_until(user)) > recall("disaster")["lost"], 600)
    user.host(MOVED["lab-ops1"]).check_output("systemctl start holdfast-backup-keep")
    assert recall("files").items() <= stored_files().items()
    assert "has data" in user.run_cli("run", "recover", "-i", "mine", "-e", f"{REASON} confirm=west", fails=True)
    assert UNCHANGED.search(user.run_cli("site", "-i", "mine"))
    assert "PASS  The inventory is backed up off-site" in user.run_cli("verify", "-i", "mine")
