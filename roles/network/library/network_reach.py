#!/usr/bin/python
"""Probes the SSH servers of many hosts in parallel, by the same route that Ansible uses.

Changes nothing. Hosts are probed in parallel, so any number of dead ones cost one timeout.
Addresses come from ssh's configuration. A host behind ProxyJump or ProxyCommand is probed with ssh itself.

Returns:
    answering (list): Names of those that answer.
"""

from __future__ import annotations

import os
import shlex
import signal
import socket
import subprocess
import threading
from collections.abc import Sequence
from concurrent.futures import ThreadPoolExecutor

from ansible.module_utils.basic import AnsibleModule

ARGUMENT_SPEC = {
    # name of each host: its address, its port (0: as ssh has it), ssh's arguments
    "hosts": {"type": "dict", "required": True},
    "seconds": {"type": "float", "default": 2.0},  # how long a host may take to send the first bytes
    # the same for hosts that are reached through another one
    "seconds_through_others": {"type": "float", "default": 8.0},
}

#: ssh logs one of these on the server's first line, even if that is a refusal such as "Not allowed at this time".
GREETED = (b"Remote protocol version", b"banner line")


def resolve_route(address: str, port: int, arguments: Sequence[str]) -> tuple[str, int, bool]:
    """The address and port that ssh would use, and whether it uses a proxy.

    Falls back to the arguments if ssh cannot run.
    """
    given = ["-p", str(port)] if port else []
    try:
        done = subprocess.run(
            ["ssh", *arguments, *given, "-G", address],
            capture_output=True,
            text=True,
            timeout=5,
            stdin=subprocess.DEVNULL,
        )
    except (OSError, subprocess.TimeoutExpired):
        return address, port or 22, False
    found = dict(line.split(" ", 1) for line in done.stdout.splitlines() if " " in line)
    proxied = any(found.get(name, "none") != "none" for name in ("proxycommand", "proxyjump"))
    return found.get("hostname", address), int(found.get("port", port or 22)), proxied


def greets(address: str, port: int, seconds: float) -> bool:
    """Whether the server sends anything. One that is throttling us sends no `SSH-` banner, but is still up."""
    try:
        with socket.create_connection((address, port), timeout=seconds) as connection:
            return bool(connection.recv(4))
    except OSError:
        return False


def greets_ssh(address: str, port: int, arguments: Sequence[str], seconds: float) -> bool:
    """Like ``greets``, but over a new ssh connection through the proxy. Disconnects before authentication."""
    # Use LogLevel instead of -v: ssh passes -v on to the jump connection, and the jump host's banner would then match.
    # These options come first, because ssh uses an option's first value.
    options = [
        "LogLevel=DEBUG1",
        "BatchMode=yes",
        "ControlMaster=no",
        "ControlPath=none",
        "PreferredAuthentications=none",
    ]
    command = [
        "ssh",
        *(f"-o{option}" for option in options),
        *arguments,
        *(["-p", str(port)] if port else []),
        address,
        "true",
    ]
    process = subprocess.Popen(
        command, stdin=subprocess.DEVNULL, stdout=subprocess.DEVNULL, stderr=subprocess.PIPE, start_new_session=True
    )
    assert process.stderr  # noqa: S101 - narrows the type

    def stop() -> None:
        try:
            os.killpg(process.pid, signal.SIGKILL)
        except ProcessLookupError:
            return

    timer = threading.Timer(seconds, stop)
    timer.start()
    try:
        return any(sign in line for line in process.stderr for sign in GREETED)
    finally:
        timer.cancel()
        stop()
        process.wait()
        process.stderr.close()


def answers(
    address: str, port: int = 0, arguments: Sequence[str] = (), *, seconds: float = 2, seconds_through_others: float = 8
) -> bool:
    real, real_port, proxied = resolve_route(address, port, arguments)
    return greets_ssh(address, port, arguments, seconds_through_others) if proxied else greets(real, real_port, seconds)


def main() -> None:
    module = AnsibleModule(argument_spec=ARGUMENT_SPEC, supports_check_mode=True)
    hosts = module.params["hosts"]
    timeouts = {name: module.params[name] for name in ("seconds", "seconds_through_others")}

    def ask(where: list[str]) -> bool:
        address, port, *arguments = where
        return answers(address, int(port), shlex.split(" ".join(arguments)), **timeouts)

    with ThreadPoolExecutor(max_workers=max(1, min(64, len(hosts)))) as pool:
        results = pool.map(ask, hosts.values())
        module.exit_json(changed=False, answering=[name for name, yes in zip(hosts, results, strict=True) if yes])


if __name__ == "__main__":
    main()
