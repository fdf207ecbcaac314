"""Probes hosts over SSH before any change: reachability, login, root access, OS and Python."""

import concurrent.futures
import re
import shlex
import shutil
import subprocess
from collections.abc import Sequence
from dataclasses import dataclass, replace
from typing import Any

from holdfast_ops.errors import Problem

from . import ssh_failures

#: Timeouts for connecting, and for the whole command.
CONNECT_TIMEOUT_SECONDS, COMMAND_TIMEOUT_SECONDS = 10, 40
#: The probe, which runs under sh whatever the login shell is. It detects a host with data by a node's `role` file,
#: which is visible without root.
PROBE_SCRIPT = """. /etc/os-release; echo "system ${ID:-unknown} ${VERSION_ID:-}"
command -v python3 > /dev/null && echo python
ls /etc/holdfast/redis/*/role > /dev/null 2>&1 && echo used
[ -d /etc/holdfast ] || echo new
if [ "$(id -u)" = 0 ] || sudo -n true 2> /dev/null; then echo root; elif command -v sudo > /dev/null; then echo sudo; fi
"""


@dataclass(frozen=True)
class Way:
    """The SSH connection settings that Ansible uses for a host."""

    name: str
    address: str
    port: int  # 0: use ssh's configured port
    user: str
    key: str
    arguments: str
    over_ssh: bool  # uses key-based SSH; other connection types are not probed
    by_sudo: bool  # uses sudo, and the inventory has no password for it
    checks_key: bool  # the inventory may turn Ansible's host key checking off
    aliased: str = ""  # the variables, such as ansible_port, that are overridden by their ansible_ssh_ form

    def with_names_in_force(self, fix: str) -> str:
        for name in self.aliased.split():
            fix = fix.replace(name, name.replace("ansible_", "ansible_ssh_"))
        return fix

    def ssh(self, *options: str) -> list[str]:
        """The ssh command without its target.

        Our options precede the inventory's, because ssh uses the first value of each.
        """
        checking = f"StrictHostKeyChecking={'yes' if self.checks_key else 'no'}"
        given = [f"-o{option}" for option in ("LogLevel=ERROR", "BatchMode=yes", *options, checking)]
        given += ["-p", str(self.port)] if self.port else []
        given += ["-l", self.user] if self.user else []
        given += ["-i", self.key] if self.key else []
        return ["ssh", f"-oConnectTimeout={CONNECT_TIMEOUT_SECONDS}", *given, *shlex.split(self.arguments)]


@dataclass(frozen=True)
class Seen:
    """The result of probing a host. `wrong` is the problem and `fix` its fix; both are empty if the host passed."""

    connection: Way
    wrong: str = ""
    fix: str = ""
    unreachable: bool = False  # the login failed, so Ansible would skip the host
    used: bool = False  # a Redis node has run on it
    new: bool = False  # it has Python, and Holdfast is not installed
    wants_password: bool = False


def look(connections: Sequence[Way]) -> list[Seen]:
    """Probe all hosts in parallel. Changes nothing."""
    if any(connection.over_ssh for connection in connections) and not shutil.which("ssh"):
        raise Problem("ssh is not installed on this machine", "sudo apt-get install openssh-client")
    with concurrent.futures.ThreadPoolExecutor(max_workers=32) as pool:
        probes = pool.map(_probe, connections)
    return [replace(host, fix=host.connection.with_names_in_force(host.fix)) for host in probes]


def _probe(connection: Way) -> Seen:
    if not connection.over_ssh:
        return Seen(connection)
    code, stdout, stderr = run(connection, "sh", PROBE_SCRIPT)
    if code == 255:
        return Seen(
            connection,
            *ssh_failures.explain(connection.ssh(), connection.name, connection.address, stderr),
            unreachable=True,
        )
    if "system " not in stdout:
        cause = f"cannot run commands as {connection.user or 'the SSH user'}: {ssh_failures.summary(stdout + stderr)}"
        return Seen(
            connection,
            cause,
            "set ansible_user to a user with a shell and a password that has not expired",
            unreachable=True,
        )
    lines = stdout.splitlines()
    system = next(line.removeprefix("system ") for line in lines if line.startswith("system "))
    flags: dict[str, Any] = {"used": "used" in lines, "new": "new" in lines and "python" in lines}
    if not re.match(r"debian 13\b", system):
        return Seen(
            connection, f"runs {system.strip()}", "install Debian 13, or remove the host from the inventory", **flags
        )
    if "python" not in lines:
        return Seen(connection, "has no Python", "as root on the host: apt-get install python3", **flags)
    if "root" not in lines and "sudo" not in lines:
        return Seen(
            connection,
            f"{connection.user or 'the SSH user'} cannot become root",
            "install sudo, and allow that user in sudoers",
            **flags,
        )
    return Seen(connection, wants_password="root" not in lines and connection.by_sudo, **flags)


def run(connection: Way, command: str, stdin: str) -> tuple[int, str, str]:
    """Run a command on the host, and return (exit code, stdout, stderr). Exit code 255 means that ssh itself failed."""
    try:
        done = subprocess.run(
            [*connection.ssh(), connection.address, command],
            input=stdin,
            capture_output=True,
            text=True,
            errors="replace",
            timeout=COMMAND_TIMEOUT_SECONDS,
            start_new_session=True,  # no terminal, so a jump host cannot prompt
        )
    except subprocess.TimeoutExpired:
        return 255, "", f"no answer within {COMMAND_TIMEOUT_SECONDS} s"
    except OSError as error:
        raise Problem(
            f"cannot run ssh: {error.strerror}", "check that the OpenSSH client is installed and on PATH"
        ) from None
    return done.returncode, done.stdout, done.stderr


def try_password(probes: Sequence[Seen], password: str) -> list[Seen]:
    """Test the sudo password on these hosts. The results have `wrong` set where sudo failed."""

    def attempt(probe: Seen) -> Seen:
        code, _, stderr = run(probe.connection, "env LC_ALL=C sudo -S -k -p '' true", f"{password}\n")
        if code == 0:
            return probe
        if code == 255:
            cause, fix = ssh_failures.explain(
                probe.connection.ssh(), probe.connection.name, probe.connection.address, stderr
            )
        elif re.search("incorrect password|try again", stderr, re.I):
            cause, fix = (
                "rejected the sudo password",
                "type it again, or set the host's ansible_become_password in the vault",
            )
        else:
            cause, fix = (
                f"sudo failed: {ssh_failures.summary(stderr)}",
                "check the user's account and sudoers entry on the host",
            )
        return replace(probe, wrong=cause, fix=fix)

    with concurrent.futures.ThreadPoolExecutor(max_workers=32) as pool:
        return list(pool.map(attempt, probes))
