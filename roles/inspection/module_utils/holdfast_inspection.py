"""What a serving host must look like while it runs, and how this one differs.

`holdfast health`, the monitors, site.yml and verify.yml all use this inspection. It changes nothing, imports only the
standard library, and needs no container networking. It compares the host with the files that were deployed to it, so
a pending edit of the inventory is no difference.

Neither is a stopped container or a drill's isolation, because runbooks cause both on purpose.
"""

from __future__ import annotations

import json
import re
import shlex
import subprocess
from collections.abc import Callable, Iterator, Sequence
from functools import cached_property
from pathlib import Path
from typing import Any, NamedTuple, TypedDict

#: What was last deployed to the host, as `Expected`.
DEPLOYED = Path("/etc/holdfast/inspection.json")
KERNEL = Path("/proc/sys")
KERNEL_FILES = Path("/etc/sysctl.d")
FIREWALL_RULES = Path("/etc/holdfast/firewall/rules.nft")
#: Exists while role firewall has new rules on trial.
FIREWALL_TRIAL = Path("/run/systemd/transient/holdfast-firewall-revert.timer")
DOCKER_CONFIGURATION = Path("/etc/docker/daemon.json")
COMPOSE_PROJECT = Path("/opt/holdfast")
NODES = Path("/etc/holdfast/redis")
TIMEOUT_SECONDS = 5

#: Kernel settings that must keep the value that role baseline gave them, and what happens otherwise.
KERNEL_SETTINGS = {
    "net.ipv4.ip_nonlocal_bind": "a container that starts before the host has its address stays down",
    "net.ipv6.ip_nonlocal_bind": "a container that starts before the host has its address stays down",
    "vm.overcommit_memory": "a node may be unable to rewrite its AOF",
}
#: Units that do their work at boot, and so need not be active.
BOOT_UNITS = ("holdfast-firewall.service", "holdfast-boot.service")
#: Acknowledged writes depend on these Redis settings, whatever a node's redis.conf says.
DURABILITY = {
    "appendonly": "yes",
    "appendfsync": "always",
    "no-appendfsync-on-rewrite": "no",
    "aof-load-truncated": "no",
    "maxmemory-policy": "noeviction",
    "replica-read-only": "yes",
}
#: Redis settings that must be as in the node's redis.conf, if that has them.
REDIS_SETTINGS = (
    "aof-timestamp-enabled",
    "maxclients",
    "maxmemory",
    "min-replicas-to-write",
    "port",
    "replica-serve-stale-data",
    "timeout",
    "tls-auth-clients",
)
#: A difference in one of these areas risks data, or exposes it.
CRITICAL_AREAS = ("firewall", "durability", "redis_users")


class Expected(TypedDict):
    """What the inventory deploys to the host."""

    units: list[str]
    compose_files: list[str]


class Difference(NamedTuple):
    area: str  # the name of the check in `Host` that found it
    subject: str  # unique on the host
    what: str  # a sentence
    fix: str = ""  # a shell command; empty if only site.yml can repair it
    offline: bool = False  # whether it cuts all containers off from the network
    #: Whether site.yml must not run the fix. It loads firewall rules only on trial, and edits nobody else's file.
    manual: bool = False

    @property
    def critical(self) -> bool:
        return self.area in CRITICAL_AREAS


class Inspection(NamedTuple):
    differences: list[Difference]  # in the order in which to repair them
    unchecked: dict[str, str]  # area -> why it could not be read

    def as_json(self) -> dict[str, Any]:
        differences = [one._asdict() | {"critical": one.critical} for one in self.differences]
        return {"differences": differences, "unchecked": self.unchecked}


class Unreadable(Exception):
    """A check could not read its subject, and so knows nothing about it."""


def output(*command: str, stdin: str = "") -> str:
    try:
        done = subprocess.run(command, input=stdin, capture_output=True, text=True, timeout=TIMEOUT_SECONDS)
    except (OSError, subprocess.TimeoutExpired) as error:
        raise Unreadable(f"{command[0]}: {error}") from error
    if done.returncode != 0:
        cause = (done.stderr or done.stdout).strip()[:200] or f"exit code {done.returncode}"
        raise Unreadable(f"{' '.join(command[:3])}: {cause}")
    return done.stdout


def text(path: Path) -> str:
    """The file's content, or '' if it does not exist."""
    return path.read_text(errors="replace") if path.is_file() else ""


def kernel_settings(file: Path) -> dict[str, str]:
    lines = re.findall(r"(?m)^\s*-?([\w./-]+)\s*=\s*(.*?)\s*$", text(file))
    return {name.replace("/", "."): value for name, value in lines}


def kernel_difference(name: str, wanted: str, impact: str, offline: bool = False) -> Iterator[Difference]:
    found = text(KERNEL / name.replace(".", "/")).strip()
    if found in ("", wanted):  # the kernel may lack the setting
        return
    files = [*sorted(KERNEL_FILES.glob("*.conf")), KERNEL_FILES.with_name("sysctl.conf")]
    sources = [f" Remove it from {file}, or it returns." for file in files if kernel_settings(file).get(name) == found]
    what = f"The kernel has {name} = {found}, so {impact}.{''.join(sources)}"
    yield Difference("kernel", name, what, f"sysctl -w {name}={wanted}", offline)


def unit_states(names: Sequence[str]) -> dict[str, dict[str, str]]:
    shown = output("systemctl", "show", "--property=LoadState,ActiveState,UnitFileState", "--", *names)
    units = (dict(line.split("=", 1) for line in unit.splitlines()) for unit in shown.strip().split("\n\n"))
    return dict(zip(names, units, strict=True))


def unit_difference(name: str, unit: dict[str, str]) -> Iterator[Difference]:
    start = "" if name in BOOT_UNITS else " --now"
    if unit["LoadState"] == "masked":
        fix = f"systemctl unmask {name} && systemctl enable{start} {name}"
        yield Difference("units", name, f"{name} is masked.", fix)
    elif unit["LoadState"] == "not-found":
        return  # a first deployment has not installed it yet
    elif start and unit["ActiveState"] in ("inactive", "failed"):
        yield Difference("units", name, f"{name} is not running.", f"systemctl enable --now {name}")
    elif unit["UnitFileState"] == "disabled":
        yield Difference("units", name, f"{name} would not start at the next boot.", f"systemctl enable {name}")


def read_containers() -> dict[str, Any]:
    labels = ["--filter=label=com.docker.compose.project=holdfast", "--filter=label=com.docker.compose.oneoff=False"]
    names = output("docker", "ps", "--all", "--quiet", *labels).split()
    found = json.loads(output("docker", "container", "inspect", *names)) if names else []
    return {container["Name"].lstrip("/"): container for container in found}


def missing_docker_rules(rules: str, containers: Sequence[dict[str, Any]]) -> bool:
    """Whether the output of iptables-save lacks a rule that the running containers need."""
    needed = [r"-A PREROUTING .*-j DOCKER", r"-A FORWARD .*-j DOCKER"]
    for settings in (container["NetworkSettings"] for container in containers):
        for network in (one for one in settings["Networks"].values() if one["IPAddress"]):
            bridge = f"br-{network['NetworkID'][:12]}"
            needed += [f"-A POSTROUTING .*-o {bridge} -j MASQUERADE", f"-i {bridge} .*-j ACCEPT"]
            published = (port.partition("/")[0] for port, bindings in settings["Ports"].items() if bindings)
            needed += [re.escape(f"--to-destination {network['IPAddress']}:{port}") for port in published]
    return bool(needed[2:]) and not all(re.search(rule, rules) for rule in needed)


class Node(NamedTuple):
    name: str
    live: dict[str, str]  # its settings
    saved: dict[str, str]  # those in its redis.conf
    users: list[str]  # as ACL LIST prints them

    @staticmethod
    def read(name: str) -> Node:
        commands = f"config get {' '.join([*DURABILITY, *REDIS_SETTINGS])}\nacl list\n"
        cli = ["docker", "exec", "--interactive", name, "timeout", "2", "redis-cli", "--json"]
        replies = output(*cli, stdin=commands)
        try:
            live, users = map(json.loads, replies.splitlines())
        except ValueError:
            raise Unreadable(f"{name} answers: {replies.strip()[:200]}") from None
        saved = re.findall(r"(?m)^\s*([\w-]+)\s+\"?(.*?)\"?\s*$", text(NODES / name / "redis.conf"))
        return Node(name, live, dict(saved), users)

    def difference(self, area: str, setting: str, wanted: str, impact: str = "") -> Iterator[Difference]:
        if (found := self.live.get(setting, wanted)) != wanted:
            what = f"{self.name} runs with {setting} {found} instead of {wanted}{impact}."
            fix = shlex.join(["docker", "exec", self.name, "redis-cli", "-e", "config", "set", setting, wanted])
            # Only site.yml checks that the data fits a lower limit.
            yield Difference(area, f"{self.name} {setting}", what, "" if setting == "maxmemory" else fix)


class Host:
    """Each public method is the check of one area. It raises Unreadable if it cannot finish."""

    def __init__(self, expected: Expected) -> None:
        self._expected = expected

    @cached_property
    def _units(self) -> dict[str, dict[str, str]]:
        return unit_states(list(dict.fromkeys(["docker.service", "nftables.service", *self._expected["units"]])))

    @cached_property
    def _docker_reply(self) -> dict[str, Any] | Unreadable:
        """Keeps an error too, so that a hung Docker costs one timeout."""
        docker = self._units["docker.service"]
        if docker["LoadState"] == "not-found":
            return {}
        if docker["ActiveState"] != "active":  # any docker command would start it, through its socket
            return Unreadable("Docker is not running")
        try:
            return read_containers()
        except Unreadable as error:
            return error

    @property
    def _containers(self) -> dict[str, Any]:
        if isinstance(self._docker_reply, Unreadable):
            raise self._docker_reply
        return self._docker_reply

    @cached_property
    def _running(self) -> dict[str, Any]:
        return {name: one for name, one in self._containers.items() if one["State"]["Status"] == "running"}

    @cached_property
    def _readings(self) -> list[Node | Unreadable]:
        readings: list[Node | Unreadable] = []
        for name in sorted(name for name in self._running if (NODES / name).is_dir()):
            try:
                readings.append(Node.read(name))
            except Unreadable as error:
                readings.append(error)
        return readings

    def _nodes(self) -> Iterator[Node]:
        """The running nodes and the witness. One that does not answer raises only after the others."""
        yield from (node for node in self._readings if isinstance(node, Node))
        if errors := [error for error in self._readings if isinstance(error, Unreadable)]:
            raise errors[0]

    def _docker_settings(self) -> dict[str, Any] | None:
        """None if the file is invalid."""
        try:
            return dict(json.loads(text(DOCKER_CONFIGURATION).strip() or "{}"))
        except (ValueError, TypeError):
            return None

    def kernel(self) -> Iterator[Difference]:
        if self._units["docker.service"]["LoadState"] != "not-found":
            yield from kernel_difference("net.ipv4.ip_forward", "1", "no container reaches another host", offline=True)
        deployed = kernel_settings(KERNEL_FILES / "60-holdfast.conf")
        if (self._docker_settings() or {}).get("userland-proxy") is False:
            name = "net.bridge.bridge-nf-call-iptables"
            yield from kernel_difference(name, "1", "the containers cannot reach this host's own nodes")
        for name in (name for name in KERNEL_SETTINGS if name in deployed):
            yield from kernel_difference(name, deployed[name], KERNEL_SETTINGS[name])

    def firewall(self) -> Iterator[Difference]:
        if FIREWALL_TRIAL.exists():
            return
        reload = f"nft --file {FIREWALL_RULES}"
        show = "nft --stateless list table inet holdfast"
        if not FIREWALL_RULES.is_file():
            yield Difference("firewall", "rules", f"{FIREWALL_RULES} is missing, so a boot would open every port.")
        elif "table inet holdfast" not in output("nft", "list", "tables").splitlines():
            what = "The firewall's rules are not loaded, so every port is open."
            yield Difference("firewall", "rules", what, reload, manual=True)
        # nft prints rules in its own form, so load the saved ones in an empty network namespace, and print them too.
        elif output(*show.split()) != output("unshare", "--net", "sh", "-c", f"{reload} && {show}"):
            what = f"The firewall's loaded rules differ from {FIREWALL_RULES}."
            yield Difference("firewall", "rules", what, reload, manual=True)

    def units(self) -> Iterator[Difference]:
        for name in self._expected["units"]:
            yield from unit_difference(name, self._units[name])
        if self._units["nftables.service"]["UnitFileState"] == "enabled":
            what = "nftables.service is enabled. It deletes all other rules whenever it starts, reloads or stops."
            fix = "systemctl disable nftables.service && systemctl mask nftables.service"
            yield Difference("units", "nftables.service", what, fix)

    def docker(self) -> Iterator[Difference]:
        settings, edit = self._docker_settings(), f"editor {DOCKER_CONFIGURATION}"
        if settings is None:
            what = f"{DOCKER_CONFIGURATION} is not valid JSON, so Docker would not start again."
            yield Difference("docker", "configuration", what, edit, manual=True)
        elif settings.get("iptables") is False or settings.get("userns-remap"):
            what = f"{DOCKER_CONFIGURATION} turns iptables off or sets userns-remap. Holdfast cannot run with either."
            yield Difference("docker", "configuration", what, f"{edit} && systemctl restart docker", manual=True)
            return
        elif self._containers and not settings.get("live-restore"):
            what = f"{DOCKER_CONFIGURATION} lacks live-restore, so restarting Docker would stop all containers."
            yield Difference("docker", "configuration", what)
        if self._running and missing_docker_rules(output("iptables-save"), list(self._running.values())):
            what = "Docker's packet rules are missing, so the containers are cut off from the network."
            # With an invalid configuration, a restart would also leave Docker down.
            yield Difference("docker", "rules", what, "systemctl restart docker", True, manual=settings is None)

    def containers(self) -> Iterator[Difference]:
        files = "".join(text(COMPOSE_PROJECT / file) for file in self._expected["compose_files"])
        for name in re.findall(r"(?m)^ +container_name: (\S+)", files):
            if not (container := self._containers.get(name)):
                yield Difference("containers", name, f"Container {name} does not exist.")
                continue
            if container["State"]["Paused"]:
                fix = f"docker unpause {name}"
                yield Difference("containers", f"{name} state", f"Container {name} is paused.", fix)
            if not container["NetworkSettings"]["Networks"]:
                fix = f"docker network connect --alias {name} holdfast_default {name}"
                yield Difference("containers", f"{name} network", f"Container {name} has no network.", fix)
            # holdfast-drain uses `always` from a shutdown until the end of the next boot.
            if container["HostConfig"]["RestartPolicy"]["Name"] not in ("unless-stopped", "always"):
                fix = f"docker update --restart unless-stopped {name}"
                yield Difference("containers", f"{name} restart", f"Container {name} would not start at boot.", fix)

    def durability(self) -> Iterator[Difference]:
        for node in self._nodes():
            for setting, wanted in DURABILITY.items():
                yield from node.difference("durability", setting, wanted, ", so it can lose acknowledged writes")
                if (saved := node.saved.get(setting, wanted)) != wanted:
                    what = f"The redis.conf of {node.name} has {setting} {saved}, which applies at its next start."
                    yield Difference("durability", f"{node.name} saved {setting}", what)

    def redis_users(self) -> Iterator[Difference]:
        for node in self._nodes():
            for _, user, *rules in map(str.split, node.users):
                if "on" in rules and ("nopass" in rules or user == "default"):
                    fault = "needs no password" if "nopass" in rules else "is enabled"
                    fix = f"docker exec {node.name} redis-cli -e acl load"
                    what = f"The Redis user {user} of {node.name} {fault}."
                    yield Difference("redis_users", f"{node.name} {user}", what, fix)

    def redis(self) -> Iterator[Difference]:
        for node in self._nodes():
            for setting in (setting for setting in REDIS_SETTINGS if setting in node.saved):
                yield from node.difference("redis", setting, node.saved[setting])


#: In the order of repair. For example, the containers can be read only once Docker's unit runs.
CHECKS: tuple[Callable[[Host], Iterator[Difference]], ...] = (
    Host.kernel,
    Host.firewall,
    Host.units,
    Host.docker,
    Host.containers,
    Host.durability,
    Host.redis_users,
    Host.redis,
)


def inspect(expected: Expected) -> Inspection:
    host, found = Host(expected), Inspection([], {})
    for check in CHECKS:
        try:
            for difference in check(host):
                found.differences.append(difference)
        except (Unreadable, OSError, ValueError, KeyError) as error:
            found.unchecked[check.__name__] = str(error)
    return found
