"""The lab's hosts: systemd containers on one bridge network, reached over SSH with recorded host keys."""

import concurrent.futures
import json
import os
import subprocess
import time
from dataclasses import dataclass
from pathlib import Path

from control_container import IMAGE_VARIABLE, UNCONFINED
from holdfast_ops import paths
from holdfast_ops.environment import ansible
from holdfast_ops.errors import Problem
from holdfast_ops.lab import inventory
from holdfast_ops.paths import LAB

from ..playbook import playbook_environment
from ..progress import Report
from . import machine

LABEL = "io.holdfast.lab"
NETWORK = "holdfast-lab"
#: Timeouts for a host to start all its services, and then to accept SSH. A busy machine needs most of this time.
BOOT_SECONDS, SSH_SECONDS = 240, 60
TIMED_OUT = 124  # the exit code of timeout(1)
CGROUP_V2 = Path("/sys/fs/cgroup/cgroup.controllers")


@dataclass(frozen=True)
class Host:
    """One host of the inventory. `serves` says whether its zone has an edge."""

    name: str
    address: str
    zone: str
    region: str
    serves: bool


@dataclass(frozen=True)
class Lab:
    """The lab as the inventory describes it."""

    subnet: str
    user: str
    hosts: list[Host]
    active_at_first: str = ""
    monitors: tuple[Host, ...] = ()
    builders: tuple[str, ...] = ()


def read_inventory() -> Lab:
    """Read the lab's hosts with ansible-inventory, so that the inventory stays the only list of them."""
    command = [str(ansible("ansible-inventory")), "-i", str(paths.INVENTORY), "--list"]
    done = subprocess.run(command, capture_output=True, text=True, cwd=paths.ROOT, env=playbook_environment())
    if done.returncode != 0:
        fix = f"undo your changes to inventories/lab or {paths.shown(paths.DEPLOYMENT)}, or start over with {LAB} down"
        raise Problem.of("the lab's inventory cannot be read", done, fix)
    data = json.loads(done.stdout)
    variables = data["_meta"]["hostvars"]
    zones = _members(data, "zones")
    regions = {
        name: group.removeprefix("region_")
        for group in data
        if group.startswith("region_")
        for name in _members(data, group)
    }
    hosts = [
        Host(name, v["ansible_host"], v.get("zone", ""), regions.get(name, ""), name in zones)
        for name, v in sorted(variables.items())
    ]
    settings = next(iter(variables.values()))
    monitor_names = _members(data, "monitors") if settings.get("monitoring_wanted", True) else set()
    monitors = tuple(host for host in hosts if host.name in monitor_names)
    builders = tuple(sorted(_members(data, "operations")))
    return Lab(f"{inventory.address_prefix()}.0/24", inventory.USER, hosts, settings["main_region"], monitors, builders)


def existing() -> Lab:
    """Return this checkout's lab. Raises Problem if there is none."""
    if not machine.docker_is_running() or not owner():
        raise Problem("there is no lab on this machine", f"sudo {LAB} creates one")
    check_owner()
    return read_inventory()


def _members(data: dict[str, dict[str, list[str]]], group: str) -> set[str]:
    found = set(data.get(group, {}).get("hosts", []))
    for child in data.get(group, {}).get("children", []):
        found |= _members(data, child)
    return found


def docker(*arguments: str) -> subprocess.CompletedProcess[str]:
    return subprocess.run(["docker", *arguments], capture_output=True, text=True)


def inspect(name: str) -> dict[str, object] | None:
    done = docker("container", "inspect", name)
    return json.loads(done.stdout)[0] if done.returncode == 0 else None


def running(name: str) -> bool:
    return docker("container", "inspect", "-f", "{{.State.Running}}", name).stdout.strip() == "true"


def owner() -> str:
    """The checkout or state directory that owns this machine's lab; empty if there is no lab."""
    names = docker("ps", "-aq", "--filter", f"label={LABEL}").stdout.split()
    return (
        docker("container", "inspect", "-f", f'{{{{index .Config.Labels "{LABEL}"}}}}', names[0]).stdout.strip()
        if names
        else ""
    )


def _may_exist(path: Path) -> bool:
    """Whether the path may exist. Always true in the control container, which cannot see other checkouts."""
    return IMAGE_VARIABLE in os.environ or path.exists()


def check_owner() -> None:
    """Raise a Problem if the lab belongs to another checkout or installation."""
    if (other := owner()) and other != str(paths.OWNER):
        theirs = f"{other}/bin/lab" if _may_exist(Path(other, "bin/lab")) else "holdfast-deploy lab"
        raise Problem(
            f"another lab is on this machine, created from {other}",
            f"use that one, or remove it: {theirs} down (or {LAB} down --any here)",
        )


def make(report: Report, lab: Lab, image: str) -> str:
    """Start every host, install our SSH key, record the host keys and wait for SSH.

    Returns a note for the progress line.
    """
    if (other := owner()) and not _may_exist(Path(other)):
        remove(report, any_owner=True)  # the existing lab is unusable: its checkout was deleted, along with its keys
    check_owner()
    _make_key(report)
    make_network(report, lab)
    with concurrent.futures.ThreadPoolExecutor() as pool:
        started = sum(pool.map(lambda host: _make_host(report, host, image), lab.hosts))
        keys = list(pool.map(lambda host: _prepare_ssh(lab, host), lab.hosts))
        paths.KNOWN_HOSTS.write_text("".join(keys))
        list(pool.map(lambda host: _wait_until_usable(lab, host), lab.hosts))
    return f"{started} started" if started else "running"


def _make_key(report: Report) -> None:
    paths.SSH_KEY.parent.mkdir(mode=0o700, exist_ok=True)
    (operators := paths.DEPLOYMENT / "operators").mkdir(exist_ok=True)
    for name, key in (("lab", paths.SSH_KEY), ("colleague", paths.SSH_KEY.with_name("colleague"))):  # a team of two
        if not key.exists():
            report.command(
                ["ssh-keygen", "-q", "-t", "ed25519", "-N", "", "-C", f"holdfast-{name}", "-f", str(key)],
                cause=f"the SSH key {paths.shown(key)} could not be created",
            )
        (operators / f"{name}.pub").write_text(key.with_suffix(".pub").read_text())


def make_network(report: Report, lab: Lab) -> None:
    done = docker("network", "inspect", "-f", "{{(index .IPAM.Config 0).Subnet}}", NETWORK)
    if done.returncode == 0 and done.stdout.strip() == lab.subnet:
        return
    if done.returncode == 0:
        raise Problem(
            f"the lab's network has the range {done.stdout.strip()}, not {lab.subnet}", f"{LAB} down, then {LAB}"
        )
    try:
        report.command(
            ["docker", "network", "create", "--label", LABEL, "--subnet", lab.subnet, NETWORK],
            cause=f"the network {lab.subnet} could not be created",
        )
    except Problem as problem:
        if "overlap" in problem.cause:
            problem.fix = f"choose another range: sudo HOLDFAST_LAB_PREFIX=172.30.99 {LAB}"
        inventory.forget_addresses()
        raise


def create_host(report: Report, host: Host, image: str) -> None:
    report.command(
        ["docker", "create", "--name", host.name, "--hostname", host.name, "--network", NETWORK, "--ip", host.address,
         "--label", f"{LABEL}={paths.OWNER}", *systemd_options(), image],
        cause=f"the host {host.name} could not be created", fix=f"{LAB} down, then {LAB}",
    )  # fmt: skip


def _make_host(report: Report, host: Host, image: str) -> bool:
    if running(host.name):
        return False
    if inspect(host.name) is None:
        create_host(report, host, image)
    report.command(
        ["docker", "start", host.name], cause=f"the host {host.name} did not start", fix=f"{LAB} down, then {LAB}"
    )
    return True


def systemd_options() -> list[str]:
    """The Docker options needed to run systemd as PID 1 and a nested Docker Engine."""
    options = ["--volume", "/var/lib/docker", "--tmpfs", "/run", "--tmpfs", "/tmp:exec", *UNCONFINED]  # noqa: S108 - the container's own
    if CGROUP_V2.exists():
        # runc builds a container's cgroup path from the root of the tree, so each host needs its own root. See also
        # host/boot.sh.
        return [*options, "--cgroupns", "private"]
    legacy = "SYSTEMD_PROC_CMDLINE=systemd.unified_cgroup_hierarchy=0 SYSTEMD_CGROUP_ENABLE_LEGACY_FORCE=1"
    return [*options, "--cgroupns", "host", "--volume", "/sys/fs/cgroup:/sys/fs/cgroup:rw", "--env", legacy]


def _prepare_ssh(lab: Lab, host: Host) -> str:
    """Install our public key and return the host's known_hosts line.

    Uses `docker exec`, so the network need not be trusted.
    """
    public = paths.SSH_KEY.with_suffix(".pub").read_text()
    authorized_keys = f"/home/{lab.user}/.ssh/authorized_keys"
    script = (
        f"until systemctl is-active --quiet ssh; do sleep 0.2; done; "
        f"grep -qsF '{public.split()[1]}' {authorized_keys} || printf %s '{public}' >> {authorized_keys}; "
        f"chown {lab.user}: {authorized_keys}; chmod 0600 {authorized_keys}; cat /etc/ssh/ssh_host_ed25519_key.pub"
    )
    for _ in range(3):
        done = docker("exec", host.name, "timeout", "60", "bash", "-c", script)
        if done.returncode == 0 and done.stdout.startswith("ssh-ed25519"):
            kind, key = done.stdout.split()[:2]
            return f"{host.name},{host.address} {kind} {key}\n"
        time.sleep(1)
    raise Problem.of(
        f"SSH could not be set up on {host.name}", done, f"docker logs {host.name}; or {LAB} down, then {LAB}"
    )


def _wait_until_usable(lab: Lab, host: Host) -> None:
    """Wait until the host has booted and can run a command over SSH."""
    # Blocks until the boot in progress completes. Failed services do not delay it.
    booted = docker("exec", host.name, "timeout", str(BOOT_SECONDS), "systemctl", "start", "multi-user.target")
    if booted.returncode not in (0, TIMED_OUT):
        raise Problem.of(
            f"the host {host.name} did not boot", booted, f"docker logs {host.name}; or {LAB} down, then {LAB}"
        )
    if booted.returncode == TIMED_OUT:
        waiting = docker("exec", host.name, "systemctl", "list-jobs", "--no-pager").stdout
        raise Problem(
            f"the host {host.name} has not started all its services after {BOOT_SECONDS} s",
            (
                f"docker exec {host.name} systemctl list-jobs shows what it is waiting for; "
                "fix that, then run the same command again"
            ),
            f"{booted.stderr}{waiting}".strip(),
        )
    *command, target = ssh_command(lab, host)
    command += ["-o", "BatchMode=yes", "-o", "ConnectTimeout=5", target, "true"]
    end = time.monotonic() + SSH_SECONDS
    while (login := subprocess.run(command, capture_output=True, text=True, stdin=subprocess.DEVNULL)).returncode != 0:
        if time.monotonic() > end:
            raise Problem(
                f"the host {host.name} is running, but SSH to {host.address} still fails after {SSH_SECONDS} s",
                f"docker exec {host.name} journalctl -u ssh shows why; fix that, then run the same command again",
                login.stderr.strip(),
            )
        time.sleep(0.5)


def ssh_command(lab: Lab, host: Host) -> list[str]:
    return [
        "ssh",
        "-i",
        str(paths.SSH_KEY),
        "-o",
        f"UserKnownHostsFile={paths.KNOWN_HOSTS}",
        "-o",
        "IdentitiesOnly=yes",
        f"{lab.user}@{host.address}",
    ]


def remove(report: Report, any_owner: bool) -> str:
    """Remove every host, volume and network with the lab's label. Returns a note for the progress line."""
    if not any_owner:
        check_owner()
    names = docker("ps", "-aq", "--filter", f"label={LABEL}").stdout.split()
    if names:
        report.command(["docker", "rm", "-f", "-v", *names], fix=f"run {LAB} down again")
    if docker("network", "inspect", NETWORK).returncode == 0:
        report.command(
            ["docker", "network", "rm", NETWORK],
            fix=f"docker network inspect shows what still uses it; run {LAB} down again",
        )
    return f"{len(names)} removed"
