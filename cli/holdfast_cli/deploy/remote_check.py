"""Gathers a host's facts for host_checks.py. It runs on that host, unprivileged, with only the standard library."""

import errno
import os
import re
import shutil
import socket
from pathlib import Path


def port_in_use(address: str, port: int) -> bool:
    with socket.socket(socket.AF_INET6 if ":" in address else socket.AF_INET) as probe:
        probe.setsockopt(socket.SOL_SOCKET, socket.SO_REUSEADDR, 1)
        try:
            probe.bind((address, port))
        except OSError as error:
            return error.errno == errno.EADDRINUSE
    return False


def addresses() -> list[str]:
    """The host's IPv4 addresses, except loopback.

    A test bind would prove nothing: ip_nonlocal_bind allows any address.
    """
    return sorted(
        set(re.findall(r"-- (?!127\.)(\S+)\n(?: +/.*\n)*? +/32 host LOCAL", Path("/proc/net/fib_trie").read_text()))
    )


def facts(address: str, ports: list[int], directory: str) -> dict[str, object]:
    nearest = next(path for path in (Path(directory), *Path(directory).parents) if os.access(path, os.F_OK))
    return {
        "addresses": addresses(),
        "has_iproute2": bool(shutil.which("ss")),
        "taken": [port for port in ports if port_in_use(address, port)],
        "memory": os.sysconf("SC_PAGE_SIZE") * os.sysconf("SC_PHYS_PAGES"),
        "disk": shutil.disk_usage(nearest).free,
    }
