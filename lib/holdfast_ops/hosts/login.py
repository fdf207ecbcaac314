"""Verifies SSH logins with a separate ssh process that has the options of an Ansible connection."""

import os
import re
import shlex
import subprocess
import tempfile
from typing import Any

from ansible.errors import AnsibleActionFail

#: ssh uses the first value given for each -o option, so these must precede the user's options.
KEY_ONLY = [
    "-oBatchMode=yes",
    "-oPreferredAuthentications=publickey",
    "-oControlMaster=no",
    "-oClearAllForwardings=yes",
]
#: Disables connection sharing. This must follow the user's options, because the last -S wins.
NOT_SHARED = ["-S", "none"]
GREETING = "holdfast-login"


def ssh_command(connection: Any) -> list[str]:
    """ssh and its options, without the destination."""
    option = connection.get_option
    command = [option("ssh_executable"), *KEY_ONLY]
    if option("remote_user"):
        command += ["-l", option("remote_user")]
    if option("port"):
        command += ["-p", str(option("port"))]
    # Private_key holds the key itself, not a path; mitogen does not support that.
    if option("private_key") and hasattr(connection, "_populate_agent"):
        command += ["-i", connection._populate_agent()]
    elif option("private_key_file"):
        command += ["-i", os.path.expanduser(option("private_key_file"))]
    if not option("host_key_checking"):
        command += ["-oStrictHostKeyChecking=no", "-oUserKnownHostsFile=/dev/null"]
    for name in ("ssh_args", "ssh_common_args", "ssh_extra_args"):
        command += shlex.split(option(name) or "")
    return [*command, f"-oConnectTimeout={option('timeout')}", *NOT_SHARED]


def run(command: list[str], timeout_seconds: float) -> tuple[list[str], str]:
    """Returns the lines of stdout, and stderr."""
    # Capture the output in files: a persistent connection to a jump host would keep pipes open.
    with (
        tempfile.TemporaryFile("w+", errors="replace") as stdout,
        tempfile.TemporaryFile("w+", errors="replace") as stderr,
    ):
        try:
            subprocess.run(
                command, stdin=subprocess.DEVNULL, stdout=stdout, stderr=stderr, timeout=timeout_seconds, check=False
            )
        except subprocess.TimeoutExpired:
            return [], f"no response within {timeout_seconds} s"
        stdout.seek(0)
        stderr.seek(0)
        return stdout.read().splitlines(), " ".join(stderr.read().split())


def known_as(settings: list[str]) -> str:
    """The name under which ssh looks up the host's key, from the output of `ssh -G`."""
    value = dict(line.partition(" ")[::2] for line in settings)
    return value.get("hostkeyalias") or (
        value["hostname"] if value["port"] == "22" else f"[{value['hostname']}]:{value['port']}"
    )


def check_key_stays(command: list[str], removed: dict[str, str], timeout_seconds: float) -> None:
    """Fails if the login uses one of the `removed` keys.

    Reads ssh's debug log to find the key, because it may come from an agent or from the user's configuration.
    """
    _, log = run([command[0], "-oLogLevel=DEBUG1", *command[1:], "true"], timeout_seconds)
    # the key that a jump host accepted is listed first
    accepted = re.findall(r"Server accepts key: .*? (SHA256:\S+)", log)
    if not accepted:
        raise AnsibleActionFail(
            f"Cannot remove the key of {', '.join(removed.values())}, because ssh does not report which key logs in "
            f"to {command[-1]}. Remove -q and -E from the SSH options, and use a key that needs no prompt, "
            "such as one in an agent."
        )
    if name := removed.get(accepted[-1]):
        raise AnsibleActionFail(
            f"You log in to {command[-1]} with the key of {name} ({accepted[-1]}), which is no longer among the "
            f"operators. Restore operators/{name}.pub, or log in with a key that stays: "
            "HOLDFAST_SSH_KEY=<private key file>."
        )


def check(connection: Any, verify: bool, removed: dict[str, str]) -> dict[str, str]:
    """Returns `user` and `known_as`. With `verify`, fails unless that user can open a new connection with a key."""
    option = connection.get_option
    command, host, timeout_seconds = ssh_command(connection), option("host"), 2 * option("timeout")
    settings, error = run([*command, "-G", host], timeout_seconds)
    user = next((line.removeprefix("user ") for line in settings if line.startswith("user ")), None)
    if user is None:
        raise AnsibleActionFail(
            f"`ssh -G {host}` does not report the login user: {error}. Fix the SSH options of this host."
        )

    # a smart card needs its PIN; Ansible's own reconnect verifies that login
    if verify and not option("pkcs11_provider"):
        output, error = run([*command, host, "echo", GREETING], timeout_seconds)
        if GREETING not in output:
            raise AnsibleActionFail(
                f"{user} cannot open a new SSH connection to {host} with a key: {error or ' '.join(output)} Holdfast "
                f"turns password logins off. If {user} has no key there, install one: ssh-copy-id {user}@{host}. "
                "Otherwise `journalctl -u ssh` on the host shows the reason."
            )
    if removed:
        check_key_stays([*command, host], removed, timeout_seconds)
    return {"user": user, "known_as": known_as(settings)}
