"""Packet delay between the lab's regions and zones.

A delayed host is plugged into a bridge of its own, which reaches the lab's bridge through vde's wirefilter. That works
on kernels without netem. The network is a star with this machine and the operations host at its centre, so Ansible and
clients see the distance too.

    host -- hf-far-N -- tap hf-in-N -- vde_switch -- wirefilter -- tap hf-out-N -- the lab's bridge
"""

import contextlib
import json
import os
import shutil
import signal
import socket
import subprocess
from dataclasses import asdict, dataclass
from pathlib import Path

import control_container
from holdfast_ops import paths
from holdfast_ops.errors import Problem

from ..progress import Report
from . import hosts, machine

MAX_MS = 1000
SETTING = paths.STATE / "delay.json"
#: A directory for each delayed link. Not in the state directory: socket paths must be short, and a reboot removes the
#: links.
LINKS = Path("/run/holdfast-lab")
DEVICES = Path("/sys/class/net")
PACKAGES = {"vde_switch": "vde-switch", "wirefilter": "vde-wirefilter", "ip": "iproute2", "iptables": "iptables"}
#: The iptables rules for the delay bridges, by table. Without them, Docker would drop or masquerade traffic on a bridge
#: that is not its own. NAT is decided where a connection is first tracked. That must be on the lab's bridge, or a
#: delayed host could not reach the package mirrors.
RULES = {"filter": "FORWARD -i hf-far-+ -o hf-far-+ -j ACCEPT", "raw": "PREROUTING -i hf-far-+ -j CT --notrack"}


@dataclass(frozen=True)
class Delay:
    """Round-trip times in milliseconds: between the regions, and between the zones of the main region."""

    regions_ms: int = 0
    zones_ms: int = 0

    def one_way_ms(self, lab: hosts.Lab, host: hosts.Host) -> float:
        """The delay of this host's link. A round trip between two hosts crosses each one's link twice."""
        if not host.serves:
            return 0
        return self.zones_ms / 4 if host.region == lab.active_at_first else self.regions_ms / 2 - self.zones_ms / 4


def configured() -> Delay:
    return Delay(**json.loads(SETTING.read_text())) if SETTING.exists() else Delay()


def configure(delay: Delay) -> None:
    SETTING.write_text(json.dumps(asdict(delay)))


def apply(report: Report, lab: hosts.Lab) -> None:
    """Give each running host its configured delay. A restarted host has a new, undelayed link until this runs again."""
    delay = configured()
    if delay == Delay() and not LINKS.exists():
        return
    set_links(report, {host: delay.one_way_ms(lab, host) for host in lab.hosts})
    if delay == Delay():
        remove()


def set_links(report: Report, one_way_ms: dict[hosts.Host, float]) -> None:
    """Set each host's link delay to its value in `one_way_ms`. Skips stopped hosts."""
    bridge = "br-" + hosts.docker("network", "inspect", "-f", "{{.Id}}", hosts.NETWORK).stdout[:12]
    for host in filter(lambda host: hosts.running(host.name), one_way_ms):
        link, milliseconds = _link(host), one_way_ms[host]
        port = socket.if_indextoname(int(_run(report, f"docker exec {host.name} cat /sys/class/net/eth0/iflink")))
        if not milliseconds or link.one_way_ms() != milliseconds:
            _run(report, f"ip link set {port} master {bridge}")
            link.remove()
            if milliseconds:
                link.create(report, bridge, milliseconds)
        if milliseconds:
            _run(report, f"ip link set {port} master {link.bridge}")


def missing(lab: hosts.Lab) -> list[str]:
    """The running hosts whose configured delay is not in effect."""
    delay = configured()
    return [
        host.name
        for host in lab.hosts
        if delay.one_way_ms(lab, host) and hosts.running(host.name) and not _link(host).in_use()
    ]


def remove() -> None:
    """Remove every delayed link and the firewall rules."""
    if not LINKS.exists():
        return
    for directory in LINKS.iterdir():
        Link(directory.name).remove()
    for table, rule in RULES.items():
        subprocess.run(f"iptables -t {table} -D {rule}".split(), capture_output=True)
    control_container.stop_daemons()
    LINKS.rmdir()


class Link:
    """The devices and processes that delay one host's packets. `number` is the last octet of its address."""

    def __init__(self, number: str) -> None:
        self.directory = LINKS / number
        self.bridge, self.inner, self.outer = (f"hf-{part}-{number}" for part in ("far", "in", "out"))

    def create(self, report: Report, lab_bridge: str, milliseconds: float) -> None:
        if packages := [package for program, package in PACKAGES.items() if not shutil.which(program)]:
            machine.install(report, packages)
        self.directory.mkdir(parents=True)
        for table, rule in RULES.items():
            if subprocess.run(f"iptables -t {table} -C {rule}".split(), capture_output=True).returncode != 0:
                _run(report, f"iptables -t {table} -I {rule}")
        _run(report, f"ip link add {self.bridge} up type bridge")
        for tap, bridge in ((self.inner, self.bridge), (self.outer, lab_bridge)):
            _run(report, f"ip tuntap add {tap} mode tap")
            _run(report, f"ip link set {tap} up master {bridge}")
        hub = self.directory / "hub"
        self._start(report, "vde_switch", f"--hub --tap {self.inner} --sock {hub}")
        self._start(report, "wirefilter", f"-v {hub}:tap://{self.outer} -d {milliseconds}")
        (self.directory / "milliseconds").write_text(str(milliseconds))

    def one_way_ms(self) -> float:
        """The link's current one-way delay, or 0 unless the link is fully set up and its daemons are running."""
        file = self.directory / "milliseconds"
        return float(file.read_text()) if file.exists() and len(self._processes()) == 2 else 0

    def in_use(self) -> bool:
        return self.one_way_ms() > 0 and any(port.name != self.inner for port in DEVICES.glob(f"{self.bridge}/brif/*"))

    def remove(self) -> None:
        for pid in self._processes():
            with contextlib.suppress(ProcessLookupError):
                os.kill(pid, signal.SIGKILL)
        for device in (self.bridge, self.inner, self.outer):
            if (DEVICES / device).exists():
                done = subprocess.run(["ip", "link", "delete", device], capture_output=True, text=True)
                if done.returncode != 0:
                    raise Problem.of(f"the device {device} could not be removed", done)
        shutil.rmtree(self.directory, ignore_errors=True)

    def _start(self, report: Report, program: str, options: str) -> None:
        """Start a daemon at high priority, so that a busy machine does not add to the delay."""
        prefix = " ".join(control_container.daemon_prefix())
        _run(report, f"{prefix} nice -n -10 {program} --daemon --pidfile {self.directory}/{program}.pid {options}")

    def _processes(self) -> list[int]:
        """The PIDs of this link's daemons. Checks each command line, because a PID may have been reused."""
        found = []
        for file in self.directory.glob("*.pid"):
            with contextlib.suppress(OSError, ValueError):
                if bytes(file) in Path(f"/proc/{(pid := int(file.read_text()))}/cmdline").read_bytes():
                    found.append(pid)
        return found


def _link(host: hosts.Host) -> Link:
    return Link(host.address.rpartition(".")[2])


def _run(report: Report, command: str) -> str:
    fix = f"fix the error above and run the same command again, or remove the delay: {paths.LAB} delay --regions 0"
    return report.command(command.split(), cause="the packet delay could not be set up", fix=fix)
