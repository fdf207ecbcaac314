"""Empty servers, and somebody who has an inventory of one file for them. They are the lab's hosts and one more."""

import os
import re
import shutil
import subprocess
import sys
import time
from dataclasses import replace
from pathlib import Path

import pytest
import yaml
from clients import ROOT, USERS_ENVIRONMENT
from conftest import PORTS, Lab
from holdfast_cli import paths
from holdfast_cli.lab import hosts, inventory, machine
from holdfast_cli.progress import Report
from regions import region_status

SERVERS, MORE = {"lab-a1": "1", "lab-b1": "2", "lab-c1": "3"}, {"lab-ops1": "4", "lab-e1": "5"}
REGION = "eu-central-1"
SITE = ("site", "-i", "mine", "--accept-host-keys")
CHANGE = ("run", "change_zones", "-i", "mine", "-e", f"reason='a test of the lab' confirm={REGION}")
UNCHANGED = re.compile(r"Run playbooks/site.yml +changed=0 ")


def make_hosts() -> None:
    for command in ("down", "create"):
        subprocess.run([ROOT / "bin/lab", command], env=USERS_ENVIRONMENT, check=True, capture_output=True)
    _have_all()


def _have_all() -> None:
    report = Report("servers", 1)
    hosts.make(report, with_one_more(), machine.host_image(report)[0])
    for host in with_one_more().hosts:  # as providers hand servers out
        subprocess.run(["docker", "exec", host.name, "sh", "-c", "install -D -m 600 -t ~root/.ssh ~admin/.ssh/authorized_keys"], check=True)


def with_one_more() -> hosts.Lab:
    lab = hosts.read_inventory()
    return replace(lab, hosts=[*lab.hosts, hosts.Host("lab-e1", f"{inventory.address_prefix()}.16", "", "", False)])


class Own(Lab):
    """Types commands in a folder of their own, with a home of their own; and looks at the result as at the lab."""

    watchers = ("lab-a1", "lab-dr1")

    def __init__(self, place: Path) -> None:
        self.place, self.home, self.file = place, place / "home", place / "mine/hosts.yml"
        self.deploy = self.home / "holdfast/bin/holdfast-deploy"
        self.home.mkdir(exist_ok=True)
        self.kept, self.ssh_options = self.home / "holdfast-mine", ""
        self.where = {"cwd": place, "env": USERS_ENVIRONMENT | {"HOME": str(self.home), "PATH": os.environ["PATH"]}}
        self.hosts = {host.name: {"address": host.address} for host in with_one_more().hosts}
        self.ca_file = str(place / "mine/pki/ca.pem")
        self.data = {
            "ssh": {"known_hosts_file": paths.KNOWN_HOSTS, "user": "admin", "key_file": str(paths.SSH_KEY)},
            "token_files": {"write": str(self.kept / "tokens/write")},
        }

    @property
    def edges(self) -> list[dict[str, str]]:
        """Of the first region, as the inventory is now."""
        first, *_ = yaml.safe_load(self.file.read_text())["all"]["children"]["zones"]["children"].values()
        east = first["hosts"].values()
        return [{"zone": one["zone"]} | {face: f"https://{one['ansible_host']}:{port}" for face, port in PORTS.items()} for one in east]

    def installs(self, commit: str = "HEAD") -> None:
        """From the Git URL, with an Ansible of its own."""
        subprocess.run([sys.executable, "-m", "venv", self.deploy.parents[1]], check=True)
        source = f"git+{ROOT.as_uri()}@" + subprocess.check_output(["git", "rev-parse", commit], cwd=ROOT, text=True).strip()
        subprocess.run([self.deploy.with_name("pip"), "install", "--upgrade", "--quiet", "--no-compile", source], check=True)

    def types(self, *arguments: str, fails: bool = False) -> str:
        started = time.monotonic()
        with (self.place / "said").open("w") as out:
            code = subprocess.run([self.deploy, *arguments], stdout=out, stderr=out, stdin=subprocess.DEVNULL, **self.where).returncode
        said = (self.place / "said").read_text()
        print(f"{' '.join(arguments[:2])}: {time.monotonic() - started:.0f} s")
        assert bool(code) == fails, said[-5000:]
        return said

    def says(self, name: str, **variables: object) -> None:
        (self.place / f"mine/group_vars/all/{name}.yml").write_text(yaml.safe_dump(variables))

    def says_that_hosts_are_containers(self, **more: object) -> None:
        (self.place / "mine/group_vars/all").mkdir(parents=True, exist_ok=True)
        settings = yaml.safe_load(inventory.CONTAINERS.read_text())
        for name in ("drills_allowed", "drill_power_off_command", "accept_stale_checkout"):  # this user decides these
            del settings[name]
        settings["ansible_ssh_common_args"] = f"-o UserKnownHostsFile={self.home}/known_hosts -o IdentitiesOnly=yes"
        settings["extra_ca_certificates"] = str(next(paths.STATE.glob("extra_ca.pem"), ""))
        self.says("containers", **settings, **more)

    def gets_empty(self, name: str) -> None:
        """Another machine at that host's address, whose key is known."""
        subprocess.run(["docker", "rm", "--force", "--volumes", name], check=True, capture_output=True)
        _have_all()
        shutil.copy(paths.KNOWN_HOSTS, self.home / "known_hosts")

    def edits(self, pattern: str, new: str) -> None:
        text, count = re.subn(pattern, new, self.file.read_text(), flags=re.M)
        assert count, pattern
        self.file.write_text(text)

    def line(self, name: str, zone: str) -> str:
        return f"            {name}: {{ansible_host: {self.hosts[name]['address']}, zone: '{zone}'}}\n"

    def inits(self) -> None:
        given = [f"--host={name},{self.hosts[name]['address']},{REGION},{zone}" for name, zone in SERVERS.items()]
        given += ["--user=root", f"--key={paths.SSH_KEY}", f"--admins={inventory.address_prefix()}.1"]
        self.types("init", "mine", *given, "--domain=none", "--clients=any", "--backups=operations")
        assert len(self.file.read_text().splitlines()) <= 30
        self.says_that_hosts_are_containers()

    def adds_standby(self) -> None:
        self.edits("^(?=    operations:)", f"        region_west:\n          hosts:\n{self.line('lab-dr1', '1')}")
        both = "{hosts: {lab-a1: {}, lab-dr1: {}}}"
        self.edits("monitors: .*", f"monitors: {both}\n    name_servers: {both}")
        self.edits("public_domain: .*", "public_domain: holdfast.test")
        self.says("small", app_replicas=1)  # six zones with two of each face keep two processors busy before any client comes

    def adds_zones(self) -> None:
        self.edits("^(?=        region_west:)", "".join(self.line(name, zone) for name, zone in MORE.items()))


def has_nodes(user, count: int) -> None:
    """So many vote, and their copies follow."""
    names, status = [f"db_g{number + 1}" for number in range(count)], region_status(user, "lab-a1")
    assert "changing" not in status
    assert {name: (one["state"], one["recorded_nodes"]) for name, one in status["nodes"].items()} == dict.fromkeys(names, ("member", names))
    assert {name: one["link"] for name, one in status["peers"].items()} == dict.fromkeys(names, "up")


@pytest.fixture(scope="module")
def user(tmp_path_factory):
    make_hosts()
    own = Own(tmp_path_factory.mktemp("user"))
    own.installs()
    yield own
    subprocess.run([ROOT / "bin/lab", "down"], env=USERS_ENVIRONMENT, check=True, capture_output=True)
