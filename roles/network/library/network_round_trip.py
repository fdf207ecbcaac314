#!/usr/bin/python
"""Measures round trips by TCP handshakes, because security groups often drop ICMP.

Read-only. A refused connection takes one round trip too, so no service has to run.

Returns:
    milliseconds (dict): By name. Silent targets are left out.
"""

import contextlib
import socket
import time
from concurrent.futures import ThreadPoolExecutor
from typing import Any

from ansible.module_utils.basic import AnsibleModule

ARGUMENT_SPEC = {
    "targets": {"type": "dict", "required": True},  # name -> [address, port]
}

SAMPLES, TIMEOUT_SECONDS = 5, 2


def round_trip_ms(target: list[Any]) -> int | None:
    """Returns the fastest of several TCP handshakes, because load and packet loss only ever add time."""
    samples = []
    with contextlib.suppress(OSError):
        for _ in range(SAMPLES):
            began = time.monotonic()
            with contextlib.suppress(ConnectionRefusedError):
                socket.create_connection((target[0], int(target[1])), TIMEOUT_SECONDS).close()
            samples.append(round((time.monotonic() - began) * 1000))
    return min(samples, default=None)


def main() -> None:
    module = AnsibleModule(argument_spec=ARGUMENT_SPEC, supports_check_mode=True)
    targets = module.params["targets"]
    with ThreadPoolExecutor() as pool:
        measured = dict(zip(targets, pool.map(round_trip_ms, targets.values()), strict=True))
    module.exit_json(changed=False, milliseconds={name: value for name, value in measured.items() if value is not None})


if __name__ == "__main__":
    main()
