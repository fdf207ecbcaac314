"""Anna deploys.

Ben has an empty home directory, a fresh clone, the vault password and his own SSH key, and does everything else.

Anna installed Holdfast with pip, and Ben works from this checkout. Their directories stay in .lab/team with the hosts,
so that a step that failed can be run again alone, with -k. `bin/lab down` removes both.
"""

import json
import os
import shutil
import ssl
import subprocess

import pytest
import yaml
from ansible.parsing.vault import VaultLib, VaultSecret
from holdfast_ops import paths

from tests.support import ROOT
from tests.support.git_clones import clone, commit, git
from tests.support.lab.clients import wait_until_ready
from tests.support.lab.own_servers import REGION, SITE, UNCHANGED, Deployer, assert_node_count, make_hosts
from tests.support.lab.regions import health, west
from tests.support.lab.stored import Stored

PLACE = paths.STATE / "team"
ORIGIN, BENS_KEY = PLACE / "origin.git", PLACE / "bens-key"
PASSWORD = ".holdfast-vault-password"
#: The path of Ben's inventory clone. It differs from Anna's, to show that nothing on the hosts depends on the path.
CLONE = "work/kv"


def run(operator: Deployer, runbook: str, variables: str, **options) -> str:
    return operator.run_cli("run", runbook, "-i", CLONE, "-e", f"reason='a test of the lab' {variables}", **options)


def logs_in_as_root(lab: Deployer, key) -> bool:
    options = [
        "-F/dev/null",
        "-oBatchMode=yes",
        "-oIdentitiesOnly=yes",
        f"-oUserKnownHostsFile={paths.KNOWN_HOSTS}",
        "-i",
        key,
    ]
    return subprocess.run(["ssh", *options, f"root@{lab.hosts['lab-b1']['address']}", "true"]).returncode == 0


def served_certificates(lab: Deployer) -> set[str]:
    return {
        ssl.get_server_certificate((lab.hosts[name]["address"], 5001), timeout=10)
        for name in ("lab-a1", "lab-b1", "lab-c1", "lab-dr1")
    }


@pytest.fixture(scope="module")
def anna():
    if not PLACE.exists():
        make_hosts()
    (PLACE / "anna").mkdir(parents=True, exist_ok=True)
    anna = Deployer(PLACE / "anna")
    if not anna.file.exists():
        anna.install()
        anna.init_inventory()
        anna.add_standby()
        # Use ${HOME}, which ssh expands from the environment. By default, ssh would use the real user's home directory.
        anna.set_variables(
            "personal", ansible_ssh_common_args="-o UserKnownHostsFile=${HOME}/known_hosts -o IdentitiesOnly=yes"
        )
    return anna


@pytest.fixture
def ben(anna):
    """The second operator, with a new home directory and clone for each test."""
    shutil.rmtree(PLACE / "ben", ignore_errors=True)
    (PLACE / "ben").mkdir()
    ben = Deployer(PLACE / "ben")
    ben.deploy = ROOT / "bin/holdfast-deploy"
    ben.process_options["env"] |= {
        "HOLDFAST_SSH_KEY": str(BENS_KEY),
        "SSH_AUTH_SOCK": "",
        "SUDO_USER": "ben",
        "TZ": "Asia/Tokyo",
    }
    shutil.copy(anna.home / PASSWORD, ben.home)
    umask = os.umask(0o002)
    clone(ORIGIN, ben.place / CLONE)
    os.umask(umask)
    return ben


def test_the_first_operator_deploys_and_keeps_no_ca_in_her_state_directory(anna):
    assert "18 reads ok" in anna.run_cli(*SITE)
    assert not (anna.state_directory / "pki").exists()


def test_a_second_operator_gets_ssh_access_and_the_pushed_inventory_has_no_plaintext_secrets(anna):
    inventory = anna.file.parent
    if not BENS_KEY.exists():
        subprocess.run(["ssh-keygen", "-q", "-t", "ed25519", "-N", "", "-f", BENS_KEY], check=True)
        assert not logs_in_as_root(anna, BENS_KEY)
    commit(inventory)
    shutil.copy(BENS_KEY.with_suffix(".pub"), inventory / "operators/ben.pub")
    assert "operators/ben.pub" in anna.run_cli("site", "-i", "mine"), "site must warn that the key is uncommitted"
    assert logs_in_as_root(anna, BENS_KEY)
    commit(inventory)
    shutil.rmtree(ORIGIN, ignore_errors=True)
    clone(inventory, ORIGIN, "--bare")
    secrets = [token.read_text() for token in (anna.state_directory / "tokens").iterdir()]
    committed = git(ORIGIN, "log", "--patch")
    assert not any(secret in committed for secret in secrets) and "ENCRYPTED" in (inventory / "pki/ca.key").read_text()


def test_a_wrong_vault_password_is_refused_before_anything_changes(anna, ben):
    (ben.home / PASSWORD).write_text("another team's password\n")
    before = anna.host("lab-dr1").check_output("cat /etc/holdfast/deployed.json")
    for output in (
        ben.run_cli("site", "-i", CLONE, fails=True),
        run(ben, "dr_failover", "to=west confirm=west", fails=True),
    ):
        assert PASSWORD in output, output
    assert anna.host("lab-dr1").check_output("cat /etc/holdfast/deployed.json") == before
    assert {health(anna, edge["cp"]) for edge in anna.edges} == {"ready"}


def test_site_from_a_fresh_clone_changes_nothing(ben):
    output = ben.run_cli("site", "-i", CLONE)
    log = "".join(file.read_text() for file in (ben.state_directory / "log").iterdir())
    changed = [task.partition("\n")[0] for task in log.split("\nTASK ") if "\nchanged: " in task]
    assert UNCHANGED.search(output) and "18 reads ok" in output, (changed, output)
    assert git(ben.place / CLONE, "status", "--porcelain") == ""


def test_ben_can_restore_a_node(anna, ben):
    stored = Stored(anna, "restored")
    stored.write()
    anna.host("lab-b1").check_output("systemctl start holdfast-backup@db_g2")
    run(ben, "restore_node", "host=lab-b1 node=db_g2 to=newest confirm=db_g2")
    assert stored.missing() == []


def test_ben_can_fail_over(anna, ben):
    anna.client().post(f"{anna.edges[0]['cp']}/write/before", data="the failover", timeout=10).raise_for_status()
    assert "checkout is stale" not in run(ben, "dr_failover", "to=west confirm=west")
    assert anna.client().get(f"{west(anna, 'cp')}/read/before", timeout=10).json()["value"] == "the failover"


def test_ben_can_fail_back_and_receives_earlier_records(anna, ben):
    run(ben, "dr_failback", f"to={REGION} confirm={REGION} replay=safe")
    wait_until_ready(anna)
    assert_node_count(anna, 3)
    assert list(ben.state_directory.glob("evidence/*-restore_node/record.json")), (
        "earlier records must be fetched from the monitors"
    )


def test_certificates_are_renewed_and_rotated(anna, ben):
    first = served_certificates(anna)
    ben.run_cli("site", "-i", CLONE, "-e", "pki_certificate_days=120 pki_renew_before_days=100")
    second = served_certificates(anna)
    assert not first & second
    run(ben, "rotate_certificates", "renew=leaves confirm=leaves")
    assert not second & served_certificates(anna)
    wait_until_ready(anna)  # this client still trusts only Anna's original CA


def test_both_monitors_show_bens_runs(anna):
    opener = VaultLib([("default", VaultSecret((anna.home / PASSWORD).read_bytes().strip()))])
    vault = yaml.safe_load(opener.decrypt((anna.file.parent / "group_vars/all/vault.yml").read_bytes()))
    client = anna.client(None)
    for name in anna.watchers:
        url = f"https://{anna.hosts[name]['address']}:9090/user/"
        assert client.get(url, timeout=10).status_code == 401
        page = client.get(url, auth=("holdfast", vault["vault_monitoring_password"]), timeout=10).text
        assert all(
            runbook in page for runbook in ("restore_node", "dr_failover", "dr_failback", "rotate_certificates")
        ), page
        record = anna.host(name).check_output("cat $(ls /var/lib/holdfast-records/*-dr_failover/record.json | tail -1)")
        assert json.loads(record)["operator"].startswith("ben@")


def test_ben_removes_anna_but_not_himself_and_a_stale_clone_cannot_undo_it(anna, ben):
    inventory, stale = ben.place / CLONE, clone(ORIGIN, ben.place / "stale")
    hosts = ("-i", CLONE, "--tags", "baseline")
    (inventory / "operators/ben.pub").unlink()
    assert "operators/ben.pub" in ben.run_cli("site", *hosts, fails=True) and logs_in_as_root(anna, BENS_KEY)
    git(inventory, "checkout", "--quiet", "operators")

    [annas] = set((inventory / "operators").iterdir()) - {inventory / "operators/ben.pub"}
    annas.unlink()
    commit(inventory)
    ben.run_cli("site", *hosts)
    git(inventory, "push", "--quiet")
    assert not logs_in_as_root(anna, paths.SSH_KEY)

    assert "accept_stale_checkout" in ben.run_cli("site", "-i", "stale", fails=True) and not logs_in_as_root(
        anna, paths.SSH_KEY
    )
    git(stale, "pull", "--quiet")
    ben.run_cli("preflight", "-i", "stale")
