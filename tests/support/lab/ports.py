"""Whether a TCP port accepts connections."""

import socket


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
