"""Deploys each earlier release as its own manual describes, upgrades it to this checkout under load, and downgrades it
again.
"""

import re
import shutil
import subprocess

import pytest
import yaml
from holdfast_ops import paths
from holdfast_ops.lab.inventory import address_prefix

from tests.support import ROOT
from tests.support.lab.backed_up import take_restore_point
from tests.support.lab.clients import USERS_ENVIRONMENT, wait_until_ready
from tests.support.lab.installed_release import REASON, ZONES, Installed
from tests.support.lab.measured import measured
from tests.support.lab.own_servers import SITE, UNCHANGED, Deployer, make_hosts
from tests.support.lab.regions import region_status
from tests.support.lab.stored import Stored
from tests.support.programs import succeeded
from tests.support.releases import OLD_RELEASES_PYTHON, export
from tests.support.waiting import wait_on_lab


class Checkout(Deployer):
    """Deploys release f06a5c5 the way its users did: from a Git checkout, with an edited copy of the example
    inventory.
    """

    watchers = ("lab-ops1", "lab-dr1")

    def deploys_the_release(self) -> None:
        self.checkout, self.state_directory = self.place / "release", self.home / "holdfast-production"
        export("f06a5c5", self.checkout)
        self.in_checkout(OLD_RELEASES_PYTHON, "-m", "venv", ".venv")
        self.in_checkout(".venv/bin/pip", "install", "--quiet", "--require-hashes", "-r", "requirements.txt")
        self.adapts_the_example()
        self.set_container_variables(app_rate_limits="unlimited")
        released = yaml.safe_load((self.checkout / "inventories/lab/group_vars/all/baseline.yml").read_text())
        # this release cannot read names with wildcards
        self.set_variables("kernel", baseline_sysctl=released["baseline_sysctl"])
        self.set_variables("undelegated", drill_resolvers=[self.hosts[name]["address"] for name in self.watchers])
        shutil.copy(paths.KNOWN_HOSTS, self.home / "known_hosts")
        (self.home / ".holdfast-vault-password").write_text("the vault password\n")
        self.plays("secrets")
        self.plays("site", "-e", "rollout_hosts_at_once=100%")

    def adapts_the_example(self) -> None:
        """Adapt the example inventory to the lab, where one host runs all three standby nodes."""
        prefix = address_prefix()
        edits = {
            r"^ +(- \{zone: [ef],|[ef]1\.west).*\n": "",
            r"e1\.west.*6379": f"lab-dr1, address: {prefix}.14, port: 6380",
            r"f1\.west.*6379": f"lab-dr1, address: {prefix}.14, port: 6381",
            r"ops1\.example\.net(?=:\{\{)": f"{prefix}.15",
            r"d1\.west\.example\.net": "lab-dr1",
            r"(\w+1)(\.east)?\.example\.net": r"lab-\1",
            r"kv\.example\.net": "holdfast.test",
            r"192\.0\.2\.20": f"{prefix}.15",
            r"198\.51\.100\.11": f"{prefix}.14",
            r", 198\.51\.100\.0/24": "",
            r"192\.0\.2\.": f"{prefix}.",
            r"203\.0\.113\.0/24": f"{prefix}.1/32",
            r"^ansible_user: admin": f"ansible_user: admin\nansible_ssh_private_key_file: {paths.SSH_KEY}",
            r"^app_rate_limits: .*": "app_rate_limits: unlimited",
            r"^app_replicas: .*": "app_replicas: 1",
            r"^redis_node_maxmemory_bytes: .*": "redis_node_maxmemory_bytes: 536870912",
        }
        shutil.copytree(self.checkout / "inventories/production", self.file.parent)
        for file in self.file.parent.rglob("*.yml"):
            text = file.read_text()
            for pattern, new in edits.items():
                text = re.sub(pattern, new, text, flags=re.M)
            file.write_text(text)

    def in_checkout(self, *command) -> None:
        password = {"ANSIBLE_VAULT_PASSWORD_FILE": str(self.home / ".holdfast-vault-password")}
        env = (
            self.process_options["env"]
            | password
            | {"PATH": f"{self.checkout}/.venv/bin:{self.process_options['env']['PATH']}"}
        )
        succeeded(
            subprocess.run(
                command, cwd=self.checkout, env=env, stdin=subprocess.DEVNULL, capture_output=True, text=True
            )
        )

    def plays(self, playbook: str, *options: str) -> None:
        self.in_checkout("ansible-playbook", f"playbooks/{playbook}.yml", "-i", self.file.parent, *options)

    def downgrades(self) -> None:
        self.plays("hosts", "--tags", "docker_engine")
        self.plays("site")


@pytest.fixture(params=[Checkout, Installed], ids=["f06a5c5", "78c018f"])
def user(request, tmp_path):
    make_hosts()
    own = request.param(tmp_path)
    own.deploys_the_release()
    own.ca_file, own.data["token_files"]["write"] = (
        str(own.state_directory / "pki/ca.pem"),
        str(own.state_directory / "tokens/write"),
    )
    failed_before = request.session.testsfailed
    yield own
    if request.session.testsfailed == failed_before:  # after a failure, keep the hosts for debugging
        subprocess.run([ROOT / "bin/lab", "down"], env=USERS_ENVIRONMENT, check=True, capture_output=True)


def test_upgrade_fails_no_request_and_data_survives_a_downgrade(user, tmp_path):
    wait_until_ready(user)
    before = Stored(user, "before")
    before.write()
    restore_point = take_restore_point(user, ZONES)
    user.client().post(
        f"{user.edges[0]['cp']}/write/before-1", data="overwritten by mistake", timeout=10
    ).raise_for_status()

    user.install()
    with measured(user, tmp_path):
        user.run_cli(*SITE)
    user.run_cli(
        "run",
        "restore_key",
        "-i",
        "mine",
        "-e",
        f"{REASON} mode=cp key=before-1 to={restore_point} write=true confirm=before-1",
    )
    assert before.missing() == []
    after = Stored(user, "after")
    after.write()
    assert after.missing() == []
    wait_on_lab(
        "the standby follows",
        lambda: {one["link"] for one in region_status(user, "lab-dr1")["nodes"].values()} == {"up"},
        120,
    )
    assert UNCHANGED.search(user.run_cli(*SITE))
    user.run_cli("health", "-i", "mine")

    user.downgrades()  # without load, because the old releases close an edge's ports while they replace it
    wait_until_ready(user)
    assert before.missing() == []
    assert after.missing() == [], "the old release must read data written after the upgrade"
