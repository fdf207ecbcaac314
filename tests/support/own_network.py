"""Moves a test, and the processes that it starts, into a network namespace whose loopback is like an Ethernet link."""

import contextlib
import ctypes
import shutil
import subprocess
from collections.abc import Callable, Iterator
from pathlib import Path

from tests.support.missing_programs import UNPACKED, require, unavailable

CLONE_NEWNET = 0x40000000
NFT = shutil.which("nft") or UNPACKED / "nftables/usr/sbin/nft"


@contextlib.contextmanager
def own_network() -> Iterator[Callable[..., None]]:
    """Yields a function that adds packet filter rules.

    Preloaded interpreters (loaded_python.py) stay in the namespace where they began, so do not use them inside.
    """
    require("ip", NFT)
    libc = ctypes.CDLL(None)
    with Path("/proc/thread-self/ns/net").open() as original:
        if libc.unshare(CLONE_NEWNET):
            unavailable("this user cannot create a network namespace")
        try:
            subprocess.run(["ip", "link", "set", "lo", "up", "mtu", "1500"], check=True)
            yield _filter_packets
        finally:
            assert libc.setns(original.fileno(), CLONE_NEWNET) == 0


def _filter_packets(*rules: str) -> None:
    """Apply nftables rules to arriving packets, so that the sender does not learn of a drop."""
    chain = "\n".join(["type filter hook prerouting priority -400", *rules])
    table = f"table ip faults {{\nchain arriving {{\n{chain}\n}}\n}}\n"
    subprocess.run([NFT, "--file", "-"], input=table, text=True, check=True)
