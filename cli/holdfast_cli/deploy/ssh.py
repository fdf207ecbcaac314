"""One look at all hosts before anything is touched: whether each answers, lets us in, lets us become root, and has what Ansible needs."""

import concurrent.futures
import re
import shlex
import shutil
import subprocess
from collections.abc import Sequence
from dataclasses import dataclass, replace
from typing import Any

from ..progress import Problem
from . import ssh_failures

#: How long a host may take until it answers, and then until it has said everything.
ANSWER_SECONDS, LOOK_SECONDS = 10, 40
#: Given to a shell, whatever the user's own is. The nodes' records are there on hosts that hold data, and everybody may see that.
LOOK = """. /etc/os-release; echo "system ${ID:-unknown} ${VERSION_ID:-}"
command -v python3 > /dev/null && echo python
ls /etc/holdfast/redis/*/role > /dev/null 2>&1 && echo used
[ -d /etc/holdfast ] || echo new
if [ "$(id -u)" = 0 ] || sudo -n true 2> /dev/null; then echo root; elif command -v sudo > /dev/null; then echo sudo; fi
"""


@dataclass(frozen=True)
class Way:
    """How Ansible reaches a host."""

    name: str
    address: str
    port: int  # 0: as ssh has it
    user: str
    key: str
    arguments: str
    over_ssh: bool  # by a key; else only Ansible itself can tell
    by_sudo: bool  # with a password that the inventory does not have, if with one
    checks_key: bool  # the inventory may turn Ansible's host key checking off

    def ssh(self, *options: str) -> list[str]:
        """The command but for the address, with what Ansible puts first: of each option the first counts."""
        checking = f"StrictHostKeyChecking={'yes' if self.checks_key else 'no'}"
        given = [f"-o{option}" for option in ("LogLevel=ERROR", "BatchMode=yes", *options, checking)]
        given += ["-p", str(self.port)] if self.port else []
        given += ["-l", self.user] if self.user else []
        given += ["-i", self.key] if self.key else []
        return ["ssh", f"-oConnectTimeout={ANSWER_SECONDS}", *given, *shlex.split(self.arguments)]


@dataclass(frozen=True)
class Seen:
    """A host, and what is wrong there; nothing if both texts are empty."""

    way: Way
    wrong: str = ""
    cure: str = ""
    away: bool = False  # nobody was let in, so that Ansible would leave it out
    used: bool = False  # a node has run there
    new: bool = False  # it has Python, and nothing of ours
    wants_password: bool = False


def look(ways: Sequence[Way]) -> list[Seen]:
    """All are asked at once. Changes nothing."""
    if any(way.over_ssh for way in ways) and not shutil.which("ssh"):
        raise Problem("ssh is not installed on this machine", "sudo apt-get install openssh-client")
    with concurrent.futures.ThreadPoolExecutor(max_workers=32) as pool:
        return list(pool.map(_look, ways))


def _look(way: Way) -> Seen:
    if not way.over_ssh:
        return Seen(way)
    code, said, problem = run(way, "sh", LOOK)
    if code == 255:
        return Seen(way, *ssh_failures.explain(way.ssh(), way.name, way.address, problem), away=True)
    if "system " not in said:
        wrong = f"cannot run commands as {way.user or 'the SSH user'}: {ssh_failures.summary(said + problem)}"
        return Seen(way, wrong, "set ansible_user to a user with a shell and a password that has not expired", away=True)
    found = said.splitlines()
    system = next(line.removeprefix("system ") for line in found if line.startswith("system "))
    seen: dict[str, Any] = {"used": "used" in found, "new": "new" in found and "python" in found}
    if not re.match(r"debian 13\b", system):
        return Seen(way, f"runs {system.strip()}", "install Debian 13, or remove the host from the inventory", **seen)
    if "python" not in found:
        return Seen(way, "has no Python", "as root on the host: apt-get install python3", **seen)
    if "root" not in found and "sudo" not in found:
        return Seen(way, f"{way.user or 'the SSH user'} cannot become root", "install sudo, and allow that user in sudoers", **seen)
    return Seen(way, wants_password="root" not in found and way.by_sudo, **seen)


def run(way: Way, command: str, given: str) -> tuple[int, str, str]:
    """Exit code, output and errors of a command that reads `given`. 255: ssh did not get there."""
    try:
        done = subprocess.run(
            [*way.ssh(), way.address, command],
            input=given,
            capture_output=True,
            text=True,
            errors="replace",
            timeout=LOOK_SECONDS,
            start_new_session=True,  # without a terminal, so that no jump host asks there
        )
    except subprocess.TimeoutExpired:
        return 255, "", f"no answer within {LOOK_SECONDS} s"
    except OSError as error:
        raise Problem(f"cannot run ssh: {error.strerror}", "check that the OpenSSH client is installed and on PATH") from None
    return done.returncode, done.stdout, done.stderr


def try_password(found: Sequence[Seen], password: str) -> list[Seen]:
    """The hosts that want a password of sudo; wrong where they refuse this one."""

    def attempt(seen: Seen) -> Seen:
        code, _, problem = run(seen.way, "env LC_ALL=C sudo -S -k -p '' true", f"{password}\n")
        if code == 0:
            return seen
        if code == 255:
            wrong, fix = ssh_failures.explain(seen.way.ssh(), seen.way.name, seen.way.address, problem)
        elif re.search("incorrect password|try again", problem, re.I):
            wrong, fix = "rejected the sudo password", "type it again, or set the host's ansible_become_password in the vault"
        else:
            wrong, fix = f"sudo failed: {ssh_failures.summary(problem)}", "check the user's account and sudoers entry on the host"
        return replace(seen, wrong=wrong, cure=fix)

    with concurrent.futures.ThreadPoolExecutor(max_workers=32) as pool:
        return list(pool.map(attempt, found))
