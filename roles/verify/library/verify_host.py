#!/usr/bin/python
"""The checklist's local checks: containers, secrets, nodes, settings and the operating system.

Read-only except for one audit log line. A check that cannot run fails, with the reason as evidence.

Returns:
    items (list): Dictionaries with section, item, passed and evidence.
"""

from __future__ import annotations

import json
import os
import re
import secrets
import socket
import ssl
import subprocess
import time
from datetime import UTC, datetime
from pathlib import Path
from typing import Any

from ansible.module_utils.basic import AnsibleModule

ARGUMENT_SPEC = {
    "keeps_time": {"type": "bool", "required": True},  # whether the host sets its own clock
    "owns_kernel": {"type": "bool", "required": True},  # whether the host has a kernel of its own
    "inspection": {"type": "dict", "required": True},  # the result of role inspection
}

SECRETS = ("/etc/holdfast/app/secrets/*", "/etc/holdfast/redis/*/secrets/*")
PLACEHOLDER = re.compile(r"change.?me|placeholder|example|^secret|^password", re.IGNORECASE)
#: A request's deadline should allow this many round trips between zones, because it may need two phases and an fsync.
ROUND_TRIPS = 4
AUDIT_LOG = Path("/var/log/holdfast/audit.jsonl")
AUDIT_RULES = Path("/etc/audit/rules.d/60-holdfast.rules")
AUDITED_WITHIN_SEC = 10
#: The private CA's certificates, and the edge's custom one, which Holdfast does not renew.
HOLDFAST, CERTIFICATES = Path("/etc/holdfast"), ("tls/*/tls.crt", "edge/given/tls.crt")
ENGINE_PID = Path("/run/docker.pid")
RESTART_ENGINES = (
    "ansible zones:operations -i <inventory> --become --forks 1 -m shell -a 'systemctl restart docker && sleep 5'"
)
SITE = "holdfast-deploy site -i INVENTORY"
#: The maximum age of the authentication failure that verify_network has just caused.
RECENT_SEC = 120


class Unknown(Exception):
    """A check could not run. The message is shown as the item's evidence."""


def output(*command: str) -> str:
    try:
        done = subprocess.run(command, capture_output=True, text=True, timeout=20, check=False)
    except (OSError, subprocess.TimeoutExpired) as error:
        raise Unknown(f"{command[0]}: {error}") from error
    if done.returncode != 0:
        raise Unknown(
            f"{' '.join(command[:3])}: {(done.stderr or done.stdout).strip()[:200] or f'exit code {done.returncode}'}"
        )
    return done.stdout


class Host:
    """The checks of one host.

    Each public method returns (passed, evidence), where passed is ``None`` if the check does not apply.
    """

    def __init__(self, keeps_time: bool, owns_kernel: bool, inspection: dict[str, Any]) -> None:
        self.keeps_time, self.owns_kernel, self.inspection = keeps_time, owns_kernel, inspection
        self.containers: list[dict[str, Any]] = []
        self.inspected = "[]"
        if Path("/usr/bin/docker").exists() and (names := output("docker", "ps", "--quiet").split()):
            self.inspected = output("docker", "inspect", *names)
            self.containers = json.loads(self.inspected)

    def _each(self, wrong: dict[str, list[str]], what: str) -> tuple[bool | None, str]:
        if not self.containers:
            return None, "no containers"
        if wrong:
            return False, "; ".join(f"{name}: {', '.join(faults)}" for name, faults in sorted(wrong.items()))
        return True, f"{len(self.containers)} containers, {what}"

    def _faults(self, find: Any) -> dict[str, list[str]]:
        found = {container["Name"].lstrip("/"): find(container) for container in self.containers}
        return {name: faults for name, faults in found.items() if faults}

    def privileges(self) -> tuple[bool | None, str]:
        def find(container: dict[str, Any]) -> list[str]:
            user, given = container["Config"]["User"].partition(":")[0], container["HostConfig"]
            return [
                fault
                for fault, applies in {
                    "runs as root": user in ("", "0", "root"),
                    "has a writable root file system": not given["ReadonlyRootfs"],
                    "keeps capabilities": "ALL" not in (given["CapDrop"] or []),
                    "may gain privileges": not any(
                        option.startswith("no-new-privileges") for option in given["SecurityOpt"] or []
                    ),
                    "is privileged": given["Privileged"],
                    "mounts the Docker socket": any("docker.sock" in mount["Source"] for mount in container["Mounts"]),
                }.items()
                if applies
            ]

        return self._each(self._faults(find), "non-root, read-only, no capabilities, no socket")

    def limits(self) -> tuple[bool | None, str]:
        def find(container: dict[str, Any]) -> list[str]:
            given = container["HostConfig"]
            return [
                f"no {name} limit"
                for name, key in {"memory": "Memory", "cpu": "NanoCpus", "processes": "PidsLimit"}.items()
                if not given[key]
            ]

        return self._each(self._faults(find), "each with memory, CPU and process limits")

    def secrets_hidden(self) -> tuple[bool | None, str]:
        values = {path: path.read_text().strip() for pattern in SECRETS for path in Path("/").glob(pattern[1:])}
        if not values:
            return None, "no secrets"
        open_to_others = [str(path) for path in values if path.stat().st_mode & 0o077]
        shown = [
            str(path) for path, value in values.items() if len(value) >= 8 and json.dumps(value)[1:-1] in self.inspected
        ]
        if open_to_others or shown:
            return (
                False,
                (
                    f"readable by others: {', '.join(open_to_others) or 'none'}; in docker inspect: "
                    f"{', '.join(shown) or 'none'}"
                ),
            )
        return True, f"{len(values)} files, readable by one user each, none in docker inspect"

    def secret_key(self) -> tuple[bool | None, str]:
        path = Path("/etc/holdfast/app/secrets/secret_key")
        if not path.exists():
            return None, "no service"
        value = path.read_text().strip()
        if len(value) < 32 or len(set(value)) < 10 or PLACEHOLDER.search(value):
            return False, f"{path} is too short, too repetitive or a placeholder"
        return True, f"{len(value)} characters, no placeholder"

    def _setting(self, name: str) -> str | None:
        for container in self.containers:
            if container["Name"].startswith("/app_"):
                for line in container["Config"]["Env"]:
                    if line.startswith(f"{name}="):
                        return str(line.partition("=")[2])
        return None

    def network_timeout(self) -> tuple[bool | None, str]:
        given, nodes = self._setting("NETWORK_TIMEOUT_SEC"), self._setting("NODES")
        if given is None or nodes is None:
            return None, "no service"
        slowest = 0.0
        for node in nodes.split(","):
            address, _colon, port = node.partition("=")[2].rpartition(":")
            times = []
            for _ in range(5):
                started = time.monotonic()
                try:
                    socket.create_connection((address, int(port)), timeout=3).close()
                except OSError as error:
                    return False, f"{node}: {error}"
                times.append(time.monotonic() - started)
            slowest = max(slowest, sorted(times)[2])
        evidence = f"{given} s, slowest round trip to a node {slowest * 1000:.1f} ms"
        return float(given) >= ROUND_TRIPS * slowest, evidence

    def staleness(self) -> tuple[bool | None, str]:
        given = self._setting("MAX_STALENESS_MS")
        return (None, "no service") if given is None else (int(given) > 0, f"MAX_STALENESS_MS={given}")

    def log_level(self) -> tuple[bool | None, str]:
        given = self._setting("LOG_LEVEL")
        return (None, "no service") if given is None else (given in ("WARNING", "ERROR"), f"LOG_LEVEL={given}")

    def _nodes(self) -> list[dict[str, Any]]:
        return [
            container
            for container in self.containers
            if container["Config"]["Cmd"] is None and "REDIS_NODE_ID" in str(container["Config"]["Env"])
        ]

    def _inspected(self, areas: tuple[str, ...], evidence: str) -> tuple[bool | None, str]:
        """Judges these areas of role inspection's result."""
        faults = [
            f"{one['what']} Run: {one['fix'] or SITE}" for one in self.inspection["differences"] if one["area"] in areas
        ]
        reasons = dict.fromkeys(reason for area, reason in self.inspection["unchecked"].items() if area in areas)
        faults += [f"could not be checked: {reason}" for reason in reasons]
        return not faults, "; ".join(faults) or evidence

    def as_deployed(self) -> tuple[bool | None, str]:
        areas = ("kernel", "units", "docker", "containers", "redis")
        return self._inspected(areas, "kernel, units, Docker, containers and Redis settings")

    def persistence(self) -> tuple[bool | None, str]:
        if not self._nodes():
            return None, "no node"
        return self._inspected(("durability",), "AOF on, fsynced before each reply")

    def volumes(self) -> tuple[bool | None, str]:
        nodes = self._nodes()
        for node in nodes:
            mounts = [mount for mount in node["Mounts"] if mount["Destination"] == "/data"]
            if not mounts or mounts[0]["Type"] != "bind" or not any(Path(mounts[0]["Source"]).glob("appendonlydir/*")):
                return False, f"{node['Name'].lstrip('/')}: no AOF in a bind-mounted host directory"
        return (
            (True, ", ".join(m["Source"] for n in nodes for m in n["Mounts"] if m["Destination"] == "/data"))
            if nodes
            else (None, "no node")
        )

    def redis_users(self) -> tuple[bool | None, str]:
        if not self._nodes():
            return None, "no node"
        return self._inspected(("redis_users",), "default user off, every other has a password")

    def votes(self) -> tuple[bool | None, str]:
        # The witness runs the nodes' image, but has no vote.
        nodes = [node for node in self._nodes() if "REDIS_NODE_ID=witness" not in node["Config"]["Env"]]
        states = {}
        for node in nodes:
            name = node["Name"].lstrip("/")
            role, *rest = output("docker", "exec", name, "redis-cli", "--raw", "role").split()
            if role == "slave":
                states[name] = "a replica" if "connected" in rest else "a disconnected replica"
            else:
                states[name] = (
                    output("docker", "exec", name, "redis-cli", "hget", "holdfast:guard", "state").strip() or "blank"
                )
        evidence = ", ".join(f"{name} is {state}" for name, state in states.items())
        return (set(states.values()) <= {"member", "a replica"}, evidence) if nodes else (None, "no node")

    def firewall(self) -> tuple[bool | None, str]:
        return self._inspected(("firewall",), "the deployed rules are loaded, and drop by default")

    def ssh(self) -> tuple[bool | None, str]:
        settings = dict(line.split(" ", 1) for line in output("sshd", "-T").splitlines() if " " in line)
        # Accept root login by key only if role baseline configured it. `sshd -T` may print prohibit-password as
        # without-password.
        ours = Path("/etc/ssh/sshd_config.d/10-holdfast.conf")
        keeps_root = ours.is_file() and "PermitRootLogin prohibit-password" in ours.read_text().splitlines()
        root = settings.get("permitrootlogin", "")
        root = root if keeps_root and root in ("prohibit-password", "without-password") else "no"
        wanted = {"passwordauthentication": "no", "permitrootlogin": root, "kbdinteractiveauthentication": "no"}
        wrong = [f"{name} {settings.get(name)}" for name, value in wanted.items() if settings.get(name) != value]
        return not wrong, "; ".join(wrong) or (
            "keys only, no root login" if root == "no" else "keys only; root is exempt (baseline_root_login)"
        )

    def updates(self) -> tuple[bool | None, str]:
        for timer in ("apt-daily.timer", "apt-daily-upgrade.timer"):
            if output("systemctl", "is-enabled", timer).strip() != "enabled":
                return False, f"{timer} is off"
        return True, "unattended upgrades are enabled"

    def engine_current(self) -> tuple[bool | None, str]:
        """Checks that the running Docker daemon is the installed one, because Debian upgrades Docker without restarting
        it.

        Looks at the binary, because a Debian patch does not change Docker's version.
        """
        if not ENGINE_PID.exists():
            return None, "no engine runs"
        program = os.readlink(f"/proc/{int(ENGINE_PID.read_text())}/exe")
        if program.endswith(" (deleted)"):
            return (
                False,
                (
                    "Docker was upgraded but the old binary is still running. Restart it one host at a time: "
                    f"{RESTART_ENGINES}"
                ),
            )
        return True, f"{program} is the installed version"

    def time_kept(self) -> tuple[bool | None, str]:
        if not self.keeps_time:
            return None, "shares the clock of another system"
        tracking = output("chronyc", "-n", "tracking")
        found = re.search(r"System time\s*: ([\d.]+) seconds", tracking)
        if not found or re.search(r"Leap status\s*: Not synchronised", tracking):  # chrony then reports an offset of 0
            return False, "chrony is not synchronized; run chronyc sources"
        return float(found[1]) < 0.1, f"off by {found[1]} s"

    def certificates(self) -> tuple[bool | None, str]:
        found = {path: 0 for pattern in CERTIFICATES for path in HOLDFAST.glob(pattern)}
        for path in found:
            end = output("openssl", "x509", "-in", str(path), "-noout", "-enddate").strip().partition("=")[2]
            found[path] = int((ssl.cert_time_to_seconds(end) - time.time()) / 86400)
        if not found:
            return None, "no certificates"
        path, days = min(found.items(), key=lambda entry: entry[1])
        fix = (
            "; renew edge_certificate_file, then run holdfast-deploy zones -i INVENTORY"
            if days < 7 and path.parent.name == "given"
            else ""
        )
        return days >= 7, f"{path} expires first, in {days} days{fix}"

    def audit_log(self) -> tuple[bool | None, str]:
        """Runs a sudo command with a unique marker, and waits for it to appear in the audit log."""
        mark = f"holdfast-verify-{secrets.token_hex(8)}"
        output("sudo", "--non-interactive", "--user", "nobody", "/bin/true", mark)
        started = time.monotonic()
        while time.monotonic() - started < AUDITED_WITHIN_SEC:
            if any(mark in line for line in _tail(AUDIT_LOG)):
                mode = AUDIT_LOG.stat().st_mode & 0o777
                if mode != 0o640:
                    return False, f"{AUDIT_LOG} has mode {mode:o}, not 640"
                return True, f"a sudo command was in {AUDIT_LOG} after {time.monotonic() - started:.1f} s"
            time.sleep(0.2)
        return False, f"a sudo command was not in {AUDIT_LOG} after {AUDITED_WITHIN_SEC} s"

    def audited_refusals(self) -> tuple[bool | None, str]:
        """Checks that the invalid token that verify_network has just sent was recorded in the audit log."""
        if self._setting("NODES") is None:
            return None, "no service"
        started = time.monotonic()
        while time.monotonic() - started < AUDITED_WITHIN_SEC:
            for line in reversed(_tail(AUDIT_LOG)):
                if '"AUTHENTICATION_FAILURE"' in line:
                    age = datetime.now(UTC) - datetime.fromisoformat(json.loads(line)["ts"])
                    if age.total_seconds() < RECENT_SEC:
                        return True, f"an authentication failure is in {AUDIT_LOG}, {age.total_seconds():.0f} s old"
                    break
            time.sleep(0.5)
        return False, f"{AUDIT_LOG} has no authentication failure from the last {RECENT_SEC} s"

    def kernel_audit(self) -> tuple[bool | None, str]:
        wanted = [line for line in AUDIT_RULES.read_text().splitlines() if line.startswith("-a ")]
        if not self.owns_kernel:
            return (
                False,
                (
                    "nothing is recorded: the host shares another system's kernel, "
                    f"so none of its {len(wanted)} rules is loaded"
                ),
            )
        loaded = [line for line in output("auditctl", "-l").splitlines() if "holdfast_" in line]
        if output("systemctl", "is-active", "auditd").strip() != "active" or "enabled 0" in output("auditctl", "-s"):
            return False, "auditd is not running"
        return len(loaded) == len(wanted), f"{len(loaded)} of {len(wanted)} rules are loaded"


def _tail(path: Path) -> list[str]:
    """The lines in the file's last 256 KiB."""
    with path.open("rb") as file:
        file.seek(max(0, path.stat().st_size - 262144))
        return file.read().decode(errors="replace").splitlines()


#: (section, item ID, check), in the order of the printed checklist.
CHECKS = [
    ("Security", "The secret key is not a default", Host.secret_key),
    ("Security", "No Redis user without a password", Host.redis_users),
    ("Security", "Secrets are files of one user, shown nowhere", Host.secrets_hidden),
    ("Security", "Containers have no privileges", Host.privileges),
    ("Security", "The firewall denies by default", Host.firewall),
    # do not reword: verify_accepted refers to items by this text
    ("Security", "SSH takes keys only, not root's", Host.ssh),
    ("Security", "Security updates install themselves", Host.updates),
    ("Security", "Docker runs with its updates", Host.engine_current),
    ("Security", "Certificates are in time", Host.certificates),
    ("Security", "Logins and sudo reach the host's audit log", Host.audit_log),
    ("Security", "Refused tokens reach the host's audit log", Host.audited_refusals),
    ("Security", "The kernel records changes of rights and settings", Host.kernel_audit),
    ("Configuration", "NETWORK_TIMEOUT_SEC fits the network", Host.network_timeout),
    ("Configuration", "MAX_STALENESS_MS is decided", Host.staleness),
    ("Configuration", "LOG_LEVEL is WARNING or ERROR", Host.log_level),
    ("Configuration", "The running host is as deployed", Host.as_deployed),
    ("Configuration", "Containers have limits", Host.limits),
    ("Configuration", "The clock is kept", Host.time_kept),
    ("Data persistence", "Nodes keep their data on the host's disk", Host.volumes),
    ("Data persistence", "Nodes flush before they answer (AOF)", Host.persistence),
    ("High availability", "Every node votes, or follows one that does", Host.votes),
]


def run(host: Host) -> list[dict[str, Any]]:
    items = []
    for section, item, check in CHECKS:
        try:
            passed, evidence = check(host)
        except (Unknown, OSError, ValueError, KeyError) as error:
            passed, evidence = False, f"could not be checked: {error}"
        if passed is not None:
            items.append({"section": section, "item": item, "passed": passed, "evidence": evidence})
    return items


def main() -> None:
    module = AnsibleModule(argument_spec=ARGUMENT_SPEC, supports_check_mode=True)
    try:
        host = Host(**module.params)
    except (Unknown, ValueError) as error:
        module.fail_json(msg=f"Cannot inspect the host's containers: {error}")
        return
    module.exit_json(changed=False, items=run(host))


if __name__ == "__main__":
    main()
