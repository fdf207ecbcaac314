"""Empty servers, and somebody who has an inventory of one file for them. They are the lab's hosts and one more."""

import os
import re
import shutil
import subprocess
import sys
import time
from dataclasses import replace
from pathlib import Path

import yaml
from clients import ROOT, USERS_ENVIRONMENT
from conftest import PORTS, Lab
from holdfast_cli import paths
from holdfast_cli.lab import hosts, machine
from holdfast_cli.progress import Report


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
    return replace(lab, hosts=[*lab.hosts, hosts.Host("lab-e1", f"{hosts.address_prefix()}.16", "", "", False)])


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
        self.ca_file = str(self.kept / "pki/ca.pem")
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

    def installs(self) -> None:
        """The last commit, from its git URL, with an Ansible of its own."""
        subprocess.run([sys.executable, "-m", "venv", self.deploy.parents[1]], check=True)
        subprocess.run([self.deploy.with_name("pip"), "install", "--quiet", "--no-compile", f"git+{ROOT.as_uri()}"], check=True)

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

    def says_that_hosts_are_containers(self) -> None:
        (self.place / "mine/group_vars/all").mkdir(parents=True)
        shutil.copy(ROOT / "inventories/lab/group_vars/all/baseline.yml", self.place / "mine/group_vars/all")
        self.says(
            "containers",
            ansible_ssh_common_args=f"-o UserKnownHostsFile={self.home}/known_hosts -o IdentitiesOnly=yes",
            app_rate_limits="unlimited",
            audit_owns_kernel=False,
            verify_accepted={"The kernel records changes of rights and settings": "containers share one kernel"},
            redis_node_maxmemory_bytes=536870912,
            lab_state_dir=str(paths.STATE),
        )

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
