#!/usr/bin/python
"""Opens TCP connections in parallel, to tell reachable ports from filtered ones.

Read-only. A refused connection is an answer, because it proves the route.

Returns:
    answers (dict): By address:port, refused, open, or the host key. Silent targets are left out.
"""

import queue
import socket
import subprocess
import threading
from typing import Any

from ansible.module_utils.basic import AnsibleModule

ARGUMENT_SPEC = {
    # Each is [address, port], or [address, port, 'ssh'] to also read the SSH server's Ed25519 host key.
    "targets": {"type": "list", "elements": "list", "required": True},
    "seconds": {"type": "int", "default": 3},  # how long to wait for a connection
    "first": {"type": "bool", "default": False},  # return as soon as one target has answered
}

KEY_SECONDS = 10


def connect(address: str, port: int, ssh: bool, seconds: int) -> str:
    try:
        socket.create_connection((address, port), seconds).close()
    except OSError as error:
        return "refused" if isinstance(error, ConnectionRefusedError) else ""
    if ssh:
        scan = ["ssh-keyscan", "-t", "ed25519", "-T", str(KEY_SECONDS), "-p", str(port), address]
        for line in subprocess.run(scan, capture_output=True, text=True).stdout.splitlines():
            if not line.startswith("#"):
                return line.split()[2]
    return "open"


def connect_all(targets: list[list[Any]], seconds: int, first: bool) -> dict[str, str]:
    results: queue.Queue[tuple[str, str]] = queue.Queue()

    def attempt(address: str, port: int, kind: str = "") -> None:
        answer = ""
        try:
            answer = connect(address, int(port), kind == "ssh", seconds)
        finally:
            results.put((f"{address}:{port}", answer))

    # Daemon threads, unlike a pool, let the module exit while a dead host is still being waited for.
    for target in targets:
        threading.Thread(target=attempt, args=target, daemon=True).start()
    answers = {}
    for _ in targets:
        name, answer = results.get()
        if answer:
            answers[name] = answer
            if first:
                break
    return answers


def main() -> None:
    module = AnsibleModule(argument_spec=ARGUMENT_SPEC, supports_check_mode=True)
    module.exit_json(changed=False, answers=connect_all(**module.params))


if __name__ == "__main__":
    main()
