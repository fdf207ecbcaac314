"""What host_checks.py has a host look at. It runs there as any user, with Python's own library alone."""

import errno
import os
import re
import shutil
import socket
from pathlib import Path


def is_taken(address: str, port: int) -> bool:
    with socket.socket(socket.AF_INET6 if ":" in address else socket.AF_INET) as tried:
        tried.setsockopt(socket.SOL_SOCKET, socket.SO_REUSEADDR, 1)
        try:
            tried.bind((address, port))
        except OSError as problem:
            return problem.errno == errno.EADDRINUSE
    return False


def addresses() -> list[str]:
    """The IPv4 addresses of the host's interfaces, but for loopback. Binding would not tell: ip_nonlocal_bind allows any address."""
    return sorted(set(re.findall(r"-- (?!127\.)(\S+)\n(?: +/.*\n)*? +/32 host LOCAL", Path("/proc/net/fib_trie").read_text())))


def look(address: str, ports: list[int], directory: str) -> dict[str, object]:
    nearest = next(place for place in (Path(directory), *Path(directory).parents) if os.access(place, os.F_OK))
    return {
        "addresses": addresses(),
        "taken": [port for port in ports if is_taken(address, port)],
        "memory": os.sysconf("SC_PAGE_SIZE") * os.sysconf("SC_PHYS_PAGES"),
        "disk": shutil.disk_usage(nearest).free,
    }
