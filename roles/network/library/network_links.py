#!/usr/bin/python
"""Measures the links to other hosts: their round trips, and whether they carry full-size packets.

Read-only. Round trips are TCP handshakes, because security groups often drop ICMP. A refused connection takes one round
trip too, so no service has to run.

Returns:
    milliseconds (dict): By name. Silent targets are left out.
    packet_limits (dict): By name, the largest packet in bytes, for the links that silently drop larger ones.
"""

import contextlib
import socket
import time
from concurrent.futures import ThreadPoolExecutor
from typing import Any

from ansible.module_utils.basic import AnsibleModule
from ansible.module_utils.network_packets import packet_limit

ARGUMENT_SPEC = {
    "round_trips": {"type": "dict", "required": True},  # name -> [address, port]
    "packets": {"type": "dict", "required": True},  # name -> [address, a TLS port or 0]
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
    zones, hosts = module.params["round_trips"], module.params["packets"]
    with ThreadPoolExecutor(32) as pool:
        times = {name: pool.submit(round_trip_ms, target) for name, target in zones.items()}
        limits = {name: pool.submit(packet_limit, address, int(port)) for name, (address, port) in hosts.items()}
    module.exit_json(
        changed=False,
        milliseconds={name: future.result() for name, future in times.items() if future.result() is not None},
        packet_limits={name: future.result() for name, future in limits.items() if future.result() is not None},
    )


if __name__ == "__main__":
    main()
