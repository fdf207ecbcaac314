"""Diagnoses a failed SSH login and suggests a fix, from ssh's error message, its effective configuration and the key
file.
"""

import os
import re
import shlex
import subprocess
from collections.abc import Sequence
from pathlib import Path

UNKNOWN = "unknown SSH host key"
#: The settings of a `Host` block that affect whether a login succeeds.
ROUTE = ("hostname", "port", "user", "proxyjump", "proxycommand", "identityfile", "certificatefile", "identityagent")
NO_ANSWER = re.compile(
    "Connection (refused|timed out)|No route to host|Network is unreachable|Could not resolve|no answer within"
)


def settings(ssh: Sequence[str], target: str) -> dict[str, list[str]]:
    """The configuration that this ssh command would use for `target`."""
    found: dict[str, list[str]] = {}
    for line in _run(*ssh, "-G", target).stdout.splitlines():
        name, _, value = line.partition(" ")
        found.setdefault(name, []).append(value)
    return found


def explain(ssh: Sequence[str], name: str, address: str, errors: str) -> tuple[str, str]:
    """Diagnose a failed login, and return (cause, fix).

    `ssh` is the command without its target, and `errors` its stderr.
    """
    used = settings(ssh, address)
    if "HOST IDENTIFICATION HAS CHANGED" in errors:
        forget = re.search("ssh-keygen -f .*", errors)  # Debian's ssh prints the complete command
        return (
            "its SSH host key has changed",
            f"only if it was reinstalled: {forget[0] if forget else 'remove the old key'}",
        )
    if "host key is known for" in errors:
        if used.get("userknownhostsfile", [""])[0].split(" ")[0] in ("/dev/null", "none"):
            fix = (
                "remove that setting for these hosts, or set ansible_ssh_common_args: "
                "-o UserKnownHostsFile=~/.ssh/known_hosts"
            )
            return "its host key cannot be saved: your SSH configuration discards it (UserKnownHostsFile)", fix
        return UNKNOWN, "answer yes in a terminal, or add --accept-host-keys"
    reason = summary(errors)
    if unused := _only_for_name(used, settings(ssh, name), name):
        cause = (
            f"your SSH configuration sets {', '.join(unused)} for {name}, but Ansible connects to {address}: {reason}"
        )
        return cause, f"add the address to that block of ~/.ssh/config: Host {name} {address}"
    if "Too many authentication failures" in errors:
        fix = "set ansible_ssh_private_key_file to the right key, and ansible_ssh_common_args: -o IdentitiesOnly=yes"
        return "disconnected because the SSH agent offered too many keys", fix
    if denied := re.search(r"Permission denied \((.*)\)", errors):
        return _login_refused(used, address, reason, denied[1])
    if NO_ANSWER.search(errors) and not used.keys() & {"proxyjump", "proxycommand"}:
        return (
            f"does not answer: {reason}",
            f"start it, or correct its ansible_host ({address}) or ansible_port in the inventory",
        )
    return f"ssh failed: {reason}", f"for details, run {shlex.join([*ssh, '-v', address, 'true'])}"


def summary(output: str) -> str:
    """Join the last three lines. Behind a jump host, the very last one says only that the connection was closed."""
    lines = [line.strip() for line in output.splitlines() if line.strip(" @\r")]
    return "".join(each if each.isprintable() else "?" for each in "; ".join(lines[-3:])) or "no message"


def _only_for_name(used: dict[str, list[str]], named: dict[str, list[str]], name: str) -> list[str]:
    """Settings that `ssh NAME` would have, and `ssh ADDRESS` does not."""
    if named.get("hostname") == [name.lower()]:  # no HostName: ssh would look the name up
        named = named | {"hostname": used.get("hostname", [])}
    return [
        setting for setting in ROUTE if named.get(setting) and not set(named[setting]) <= set(used.get(setting, []))
    ]


def _login_refused(used: dict[str, list[str]], address: str, reason: str, methods: str) -> tuple[str, str]:
    login = f"{used.get('user', ['USER'])[0]}@{address}"
    if "publickey" not in methods:
        return f"does not accept SSH keys, only {methods}", "set PubkeyAuthentication yes in its sshd_config"
    named = [Path(each).expanduser() for each in used.get("identityfile", [])]
    keys = [key for key in named if key.is_file()]
    in_agent = _run("ssh-add", "-L")
    for key in keys:
        if problem := _unusable(key, in_agent.stdout):
            return problem
    if not keys and in_agent.returncode != 0:
        return (
            "ssh has no key to offer: no key file, and none in an agent",
            "ssh-add your key, or correct ansible_ssh_private_key_file",
        )
    copy = shlex.join(
        ["ssh-copy-id", *(["-i", str(keys[0])] if keys else []), "-p", used.get("port", ["22"])[0], login]
    )
    return f"rejected the login: {reason}", f"check ansible_user, or authorize your key there: {copy}"


def _unusable(key: Path, in_agent: str) -> tuple[str, str] | None:
    """Why ssh cannot sign with this key file, if it cannot."""
    quoted = shlex.quote(str(key))
    if not os.access(key, os.R_OK):
        return f"{key} cannot be read", "run this as the owner of the key"
    read = _run("ssh-keygen", "-y", "-P", "", "-f", str(key))
    fingerprint = _run("ssh-keygen", "-lf", str(key)).stdout.split()[1:2]
    if read.returncode == 0 or (
        fingerprint and fingerprint[0] in _run("ssh-keygen", "-lf", "-", given=in_agent).stdout
    ):
        return None
    if key.suffix == ".pub":
        return f"the SSH agent does not hold the private key of {key}", "ssh-add that private key"
    if key.stat().st_mode & 0o077:
        return f"ssh ignores {key}, because others can read it", f"chmod 600 {quoted}"
    if "passphrase" in read.stderr:
        return f"{key} has a passphrase, and is not in an SSH agent", f"ssh-add {quoted}"
    return (
        f"ssh cannot load {key}: {summary(read.stderr)}",
        "correct ansible_ssh_private_key_file; the file needs Unix line endings",
    )


def _run(*command: str, given: str = "") -> subprocess.CompletedProcess[str]:
    return subprocess.run(
        command, input=given, capture_output=True, text=True, errors="replace", start_new_session=True
    )
