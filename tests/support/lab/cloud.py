"""Moves lab hosts into private networks behind 1:1 NAT, as at a cloud provider.

A spare lab host is the router of each network. It takes over the hosts' lab addresses, which become their public
addresses, and filters inbound traffic like a security group. There is no hairpin NAT: hosts cannot reach their own
network's public addresses.

Private addresses come from the unused upper half of the lab's range, so packets for them never leave the lab's bridge.
All configuration is inside the containers' network namespaces, and disappears with the containers.
"""

import os
import subprocess
from dataclasses import dataclass

from tests.support import ROOT
from tests.support.lab.scripts import script_command

#: Router -> host -> last byte of the host's private address. Both networks use .141, to test overlapping addresses.
NETWORKS = {"lab-ops1": {"lab-a1": 141, "lab-b1": 142, "lab-c1": 143}, "lab-e1": {"lab-dr1": 141}}
PATH = ":".join(
    [*map(str, (ROOT / ".venv/debian").glob("nftables/usr/sbin")), os.environ["PATH"], "/usr/sbin", "/sbin"]
)
RULES = """
table ip cloud
delete table ip cloud
table ip cloud {{
    chain inbound {{ type nat hook prerouting priority -110; iifname "eth0" dnat to ip daddr map {{ {inbound} }}; }}
    chain outbound {{ type nat hook postrouting priority 90; oifname "eth0" snat to ip saddr map {{ {outbound} }}; }}
    chain no_hairpin {{ type filter hook input priority 0; ip daddr {{ {public} }} drop; }}
    chain security_groups {{
        type filter hook forward priority 0; policy drop;
        ct state established,related accept
        oifname "eth0" accept
        {rules}
    }}
}}
"""


@dataclass
class Cloud:
    """The simulated cloud networks.

    For each host and router, `pids` has its container's process ID and `public` its lab address.
    """

    pids: dict[str, int]
    public: dict[str, str]

    def __post_init__(self) -> None:
        prefix = self.public["lab-a1"].rpartition(".")[0]
        self.subnet, self.gateway = f"{prefix}.128/25", f"{prefix}.129"
        self.private = {name: f"{prefix}.{number}" for hosts in NETWORKS.values() for name, number in hosts.items()}

    def enter(self, name: str) -> list[str]:
        """Prefix that runs one of this machine's programs in a host's network namespace."""
        return ["nsenter", f"--target={self.pids[name]}", "--net"]

    def run(self, name: str, script: str, text: str = "") -> None:
        command = [*self.enter(name), "sh", "-exc", script]
        done = subprocess.run(command, input=text, env=os.environ | {"PATH": PATH}, capture_output=True, text=True)
        assert done.returncode == 0, f"on {name}: {done.stderr}"

    def reaches(self, name: str, address: str, port: int) -> bool:
        connect = ["timeout", "3", "bash", "-c", f"exec 3<>/dev/tcp/{address}/{port}"]
        return subprocess.run([*(self.enter(name) if name else []), *connect], capture_output=True).returncode == 0

    def build(self) -> None:
        for router, hosts in NETWORKS.items():
            for name, number in hosts.items():
                link, private = f"host{number}", self.private[name]
                addresses = self.gateway, private
                self.run(
                    router, script_command("cloud_router.sh", *addresses, self.public[name], link, self.pids[name])
                )
                self.run(name, script_command("cloud_host.sh", *addresses))
                # The public address has moved to the router, so flush this machine's stale ARP entry for it.
                subprocess.run(
                    ["ip", "neighbour", "flush", "to", self.public[name]], env=os.environ | {"PATH": PATH}, check=True
                )
        self.filter("accept")

    def filter(self, rules: str) -> None:
        """Replace the security groups with these nftables rules, which see private destination addresses."""
        for router in NETWORKS:
            self._load(router, rules)

    def allow(self, printed: str, first: str = "") -> None:
        """Allow only the traffic that `holdfast-deploy ports` printed.

        `first` is an extra nftables rule that takes precedence.
        """
        rows = [row for row in map(str.split, printed.splitlines()) if len(row) == 5 and row[1] in ("tcp", "udp")]
        assert {row[0] for row in rows} == set(self.private), printed
        for router, hosts in NETWORKS.items():
            rules = [
                f"ip daddr {self.private[name]} ip saddr {source} {protocol} dport {{ {ports} }} accept"
                for name, protocol, ports, _, sources in rows
                for source in sources.split(",")
                if name in hosts
            ]
            self._load(router, "\n".join([first, *rules]))

    def _load(self, router: str, rules: str) -> None:
        pairs = [(self.public[name], self.private[name]) for name in NETWORKS[router]]
        text = RULES.format(
            inbound=", ".join(f"{public} : {private}" for public, private in pairs),
            outbound=", ".join(f"{private} : {public}" for public, private in pairs),
            public=", ".join(public for public, _ in pairs),
            rules=rules,
        )
        self.run(router, "nft --file -", text)
