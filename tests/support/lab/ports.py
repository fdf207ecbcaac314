"""Whether a TCP port accepts connections, and access to the registry's."""

import re
import socket
from collections.abc import Iterator
from contextlib import contextmanager


def connects(address: str, port: int, seconds: float = 2.0) -> bool:
    """Whether the control machine (this machine) can open a TCP connection to the port."""
    try:
        with socket.create_connection((address, port), timeout=seconds):
            return True
    except OSError:
        return False


def connects_from(host, address: str, port: int, prefix: str = "") -> bool:
    """Whether a testinfra host can connect. `prefix` goes before the command, such as `ip netns exec x`."""
    return host.run(f"{prefix} timeout 2 bash -c '</dev/tcp/{address}/{port}'").rc == 0


@contextmanager
def open_registry(lab) -> Iterator[tuple[str, int]]:
    """Open the registry's firewall to this machine during the block, and yield the registry's address and port."""
    host, address = lab.host("lab-ops1"), lab.hosts["lab-ops1"]["address"]
    rule = f"ip saddr {address.rpartition('.')[0]}.1 tcp dport 5000 accept"
    inserted = host.check_output(f"nft --echo --handle insert rule inet holdfast arriving {rule}")
    handle = re.search(r"# handle (\d+)", inserted)[1]
    try:
        yield address, 5000
    finally:
        host.check_output(f"nft delete rule inet holdfast arriving handle {handle}")
