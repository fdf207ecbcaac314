"""Empty servers (the lab's hosts plus one), and an operator who deploys to them from a one-file inventory."""

import os
import re
import shutil
import subprocess
import sys
import time
from dataclasses import replace
from pathlib import Path

import yaml
from holdfast_cli.lab import hosts, machine
from holdfast_cli.progress import Report
from holdfast_ops import paths
from holdfast_ops.lab import inventory
from supported_python import version_of

from tests.support import ROOT
from tests.support.lab.access import PORTS, Lab
from tests.support.lab.clients import USERS_ENVIRONMENT
from tests.support.lab.regions import region_status

SERVERS, MORE = {"lab-a1": "1", "lab-b1": "2", "lab-c1": "3"}, {"lab-ops1": "4", "lab-e1": "5"}
REGION = "eu-central-1"
SITE = ("site", "-i", "mine", "--accept-host-keys")
CHANGE = ("run", "change_zones", "-i", "mine", "-e", f"reason='a test of the lab' confirm={REGION}")
UNCHANGED = re.compile(r"Run playbooks/site.yml +changed=0 ")


def make_hosts() -> None:
    for command in ("down", "create"):
        subprocess.run([ROOT / "bin/lab", command], env=USERS_ENVIRONMENT, check=True, capture_output=True)
    start_all_hosts()


def start_all_hosts() -> None:
    report = Report("servers", 1)
    hosts.make(report, lab_with_extra_host(), machine.host_image(report)[0])
    for host in lab_with_extra_host().hosts:  # allow root logins, as on a provider's new server
        subprocess.run(
            ["docker", "exec", host.name, "sh", "-c", "install -D -m 600 -t ~root/.ssh ~admin/.ssh/authorized_keys"],
            check=True,
        )


def make_minimal(name: str) -> None:
    """Leave only what boots Debian and sets up its network, an SSH server for root, and Python."""
    purge = "SUDO_FORCE_REMOVE=yes apt-get --yes purge --autoremove ca-certificates dbus iputils-ping python3-apt sudo"
    script = f"rm /etc/sudoers.d/admin && {purge} && rm -rf /var/lib/apt/lists/*"
    subprocess.run(["docker", "exec", name, "sh", "-c", script], check=True, capture_output=True)


def lab_with_extra_host() -> hosts.Lab:
    lab = hosts.read_inventory()
    return replace(lab, hosts=[*lab.hosts, hosts.Host("lab-e1", f"{inventory.address_prefix()}.16", "", "", False)])


class Deployer(Lab):
    """Runs holdfast-deploy as an operator with separate working and home directories, and accesses the deployment like
    `Lab`.
    """

    watchers = ("lab-a1", "lab-dr1")

    def __init__(self, place: Path) -> None:
        self.place, self.home, self.file = place, place / "home", place / "mine/hosts.yml"
        self.deploy = self.home / "holdfast/bin/holdfast-deploy"
        self.home.mkdir(exist_ok=True)
        self.state_directory, self.ssh_options = self.home / "holdfast-mine", ""
        self.process_options = {
            "cwd": place,
            "env": USERS_ENVIRONMENT | {"HOME": str(self.home), "PATH": os.environ["PATH"]},
        }
        self.hosts = {host.name: {"address": host.address} for host in lab_with_extra_host().hosts}
        self.ca_file = str(place / "mine/pki/ca.pem")
        self.data = {
            "ssh": {"known_hosts_file": paths.KNOWN_HOSTS, "user": "admin", "key_file": str(paths.SSH_KEY)},
            "token_files": {"write": str(self.state_directory / "tokens/write")},
        }

    @property
    def edges(self) -> list[dict[str, str]]:
        """The first region's edges, according to the current inventory."""
        first, *_ = yaml.safe_load(self.file.read_text())["all"]["children"]["zones"]["children"].values()
        east = first["hosts"].values()
        return [
            {"zone": one["zone"]} | {mode: f"https://{one['ansible_host']}:{port}" for mode, port in PORTS.items()}
            for one in east
        ]

    def install(self, commit: str = "HEAD", python: str = sys.executable) -> None:
        """Install Holdfast from its Git URL into a separate virtual environment, which a change of Python empties."""
        clear = [] if version_of(str(self.deploy.with_name("python"))) == version_of(python) else ["--clear"]
        subprocess.run([python, "-m", "venv", *clear, self.deploy.parents[1]], check=True)
        source = (
            f"git+{ROOT.as_uri()}@" + subprocess.check_output(["git", "rev-parse", commit], cwd=ROOT, text=True).strip()
        )
        subprocess.run(
            [self.deploy.with_name("pip"), "install", "--upgrade", "--quiet", "--no-compile", source], check=True
        )

    def run_cli(self, *arguments: str, fails: bool = False) -> str:
        started = time.monotonic()
        with (self.place / "said").open("w") as out:
            code = subprocess.run(
                [self.deploy, *arguments], stdout=out, stderr=out, stdin=subprocess.DEVNULL, **self.process_options
            ).returncode
        output = (self.place / "said").read_text()
        print(f"{' '.join(arguments[:2])}: {time.monotonic() - started:.0f} s")
        assert bool(code) == fails, output[-5000:]
        return output

    def set_variables(self, name: str, **variables: object) -> None:
        (self.place / f"mine/group_vars/all/{name}.yml").write_text(yaml.safe_dump(variables))

    def set_container_variables(self, **more: object) -> None:
        (self.place / "mine/group_vars/all").mkdir(parents=True, exist_ok=True)
        settings = yaml.safe_load(inventory.CONTAINERS.read_text())
        # each test sets these itself
        for name in ("drills_allowed", "drill_power_off_command", "accept_stale_checkout"):
            del settings[name]
        settings["ansible_ssh_common_args"] = f"-o UserKnownHostsFile={self.home}/known_hosts -o IdentitiesOnly=yes"
        settings["extra_ca_certificates"] = str(next(paths.STATE.glob("extra_ca.pem"), ""))
        self.set_variables("containers", **settings, **more)

    def replace_with_empty_host(self, name: str) -> None:
        """Replace the host with an empty machine at the same address, and trust its SSH key."""
        subprocess.run(["docker", "rm", "--force", "--volumes", name], check=True, capture_output=True)
        start_all_hosts()
        shutil.copy(paths.KNOWN_HOSTS, self.home / "known_hosts")

    def edit_inventory(self, pattern: str, new: str) -> None:
        text, count = re.subn(pattern, new, self.file.read_text(), flags=re.M)
        assert count, pattern
        self.file.write_text(text)

    def line(self, name: str, zone: str) -> str:
        return f"            {name}: {{ansible_host: {self.hosts[name]['address']}, zone: '{zone}'}}\n"

    def init_inventory(self) -> None:
        given = [f"--host={name},{self.hosts[name]['address']},{REGION},{zone}" for name, zone in SERVERS.items()]
        given += ["--user=root", f"--key={paths.SSH_KEY}", f"--admins={inventory.address_prefix()}.1"]
        self.run_cli("init", "mine", *given, "--domain=none", "--clients=any", "--backups=operations")
        assert len(self.file.read_text().splitlines()) <= 30
        self.set_container_variables()

    def add_standby(self) -> None:
        self.edit_inventory(
            "^(?=    operations:)", f"        region_west:\n          hosts:\n{self.line('lab-dr1', '1')}"
        )
        both = "{hosts: {lab-a1: {}, lab-dr1: {}}}"
        self.edit_inventory("monitors: .*", f"monitors: {both}\n    name_servers: {both}")
        self.edit_inventory("public_domain: .*", "public_domain: holdfast.test")
        # with two instances per mode, six zones saturate two cores even when idle
        self.set_variables("small", app_replicas=1)

    def add_zones(self) -> None:
        self.edit_inventory("^(?=        region_west:)", "".join(self.line(name, zone) for name, zone in MORE.items()))


def assert_node_count(user, count: int) -> None:
    """Assert that the active region has `count` voting nodes, each with a connected replica."""
    names, status = [f"db_g{number + 1}" for number in range(count)], region_status(user, "lab-a1")
    assert "changing" not in status
    assert {name: (one["state"], one["recorded_nodes"]) for name, one in status["nodes"].items()} == dict.fromkeys(
        names, ("member", names)
    )
    assert {name: one["link"] for name, one in status["peers"].items()} == dict.fromkeys(names, "up")
