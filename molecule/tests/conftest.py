"""Shared fixtures: the lab as `bin/lab status --json` describes it, with SSH access to its hosts and TLS clients for its edges."""

import functools
import json
import re
import ssl
import subprocess
from pathlib import Path

import pytest
import requests
import testinfra

ROOT = Path(__file__).resolve().parents[2]
PORTS = {"cp": 5001, "ap": 5002}


class Lab:
    """SSH and HTTPS access to a running lab. `root` is the checkout that created the lab."""

    #: The hosts that are name servers and monitors.
    watchers = ("lab-ops1", "lab-dr1")

    def __init__(self, ssh_options: str = "", root: Path = ROOT) -> None:
        self.ssh_options = ssh_options
        done = subprocess.run([root / "bin" / "lab", "status", "--json"], capture_output=True, text=True, check=True)
        self.data = json.loads(done.stdout)
        self.hosts: dict[str, dict[str, str]] = self.data["hosts"]
        self.edges: list[dict[str, str]] = self.data["edges"]
        self.ca_file: str = self.data["ca_file"]

    def host(self, name: str):
        """A testinfra host that runs commands over SSH as root."""
        ssh = self.data["ssh"]
        extra = f"-o UserKnownHostsFile={ssh['known_hosts_file']} -o IdentitiesOnly=yes -o StrictHostKeyChecking=yes {self.ssh_options}"
        url = f"ssh://{ssh['user']}@{self.hosts[name]['address']}"
        return testinfra.get_host(url, sudo=ssh["user"] != "root", ssh_identity_file=ssh["key_file"], ssh_extra_args=extra)

    def token(self, role: str) -> str:
        return Path(self.data["token_files"][role]).read_text().strip()

    def client(self, role: str | None = "write") -> requests.Session:
        """An HTTP client that verifies the edge's certificate against the lab's CA."""
        session = requests.Session()
        session.verify = self.ca_file
        session.trust_env = False
        if role:
            session.headers["Authorization"] = f"Bearer {self.token(role)}"
        return session

    def tls_context(self) -> ssl.SSLContext:
        return ssl.create_default_context(cafile=self.ca_file)

    @property
    def serving(self) -> list[str]:
        zones = {edge["zone"] for edge in self.edges}
        return [name for name, host in self.hosts.items() if host["zone"] in zones]


@pytest.fixture(scope="session")
def ssh_options() -> str:
    """Extra options for the tests' SSH connections. A scenario can override this fixture."""
    return ""


@pytest.fixture(scope="session")
def lab(ssh_options) -> Lab:
    return Lab(ssh_options)


@pytest.fixture(scope="module")
def registry(lab):
    """Open the registry's firewall to this machine temporarily, and yield the registry's address and port."""
    host, address = lab.host("lab-ops1"), lab.hosts["lab-ops1"]["address"]
    rule = f"ip saddr {address.rpartition('.')[0]}.1 tcp dport 5000 accept"
    handle = re.search(r"# handle (\d+)", host.check_output(f"nft --echo --handle insert rule inet holdfast arriving {rule}"))[1]
    yield address, 5000
    host.check_output(f"nft delete rule inet holdfast arriving handle {handle}")


@functools.cache
def _lab_at_collection() -> Lab:
    return Lab()


def pytest_generate_tests(metafunc: pytest.Metafunc) -> None:
    """Parametrize `host_name` (all hosts), `serving_name` (the active region's hosts), `edge` (its edges) and `mode` (CP and AP)."""
    later_marks = [pytest.mark.long] if metafunc.definition.get_closest_marker("first_is_enough") else []

    def each(argument: str, cases: dict[str, object]) -> None:
        if argument in metafunc.fixturenames:
            marked = [pytest.param(case, id=name, marks=later_marks if number else []) for number, (name, case) in enumerate(cases.items())]
            metafunc.parametrize(argument, marked)

    if {"host_name", "serving_name", "edge"} & set(metafunc.fixturenames):
        lab = _lab_at_collection()
        each("host_name", {name: name for name in sorted(lab.hosts)})
        each("serving_name", {name: name for name in lab.serving})
        each("edge", {edge["zone"]: edge for edge in lab.edges})
    each("mode", {mode: mode for mode in PORTS})
