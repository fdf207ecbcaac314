"""The lab as `bin/lab status --json` describes it, with SSH access to its hosts and TLS clients for its edges."""

import json
import ssl
import subprocess
from pathlib import Path

import requests
import testinfra

from tests.support import ROOT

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
        extra = (
            f"-o UserKnownHostsFile={ssh['known_hosts_file']} -o IdentitiesOnly=yes -o StrictHostKeyChecking=yes "
            f"{self.ssh_options}"
        )
        url = f"ssh://{ssh['user']}@{self.hosts[name]['address']}"
        return testinfra.get_host(
            url, sudo=ssh["user"] != "root", ssh_identity_file=ssh["key_file"], ssh_extra_args=extra
        )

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
