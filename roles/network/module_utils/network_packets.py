"""Finds path MTU black holes: links that drop large packets without telling the sender. IPv4 and Linux only.

A small MTU is no fault if the kernel knows it, from an interface, a route, path MTU discovery or a clamped TCP MSS.
"""

import contextlib
import fcntl
import os
import socket
import struct
import termios
import time
from collections.abc import Callable
from functools import partial

#: Sizes of IP packets: what every path must carry, and Docker's default MTU.
SMALL_BYTES, FULL_BYTES = 576, 1500
IP_HEADER_BYTES, TCP_HEADER_BYTES = 20, 20
ECHO_REPLY, ECHO_REQUEST = 0, 8
TIMEOUT_SECONDS, PINGS = 1.2, 3
#: From linux/in.h; Python does not define them.
IP_MTU_DISCOVER, IP_PMTUDISC_DO, IP_MTU = 10, 2, 14
#: The start of a long TLS handshake record. A server waits for the rest, and so keeps the connection open.
TLS_RECORD = b"\x16\x03\x01\x20\x00"


def packet_limit(address: str, port: int) -> int | None:
    """The largest packet that reaches `address`. None if full-size packets do, or if the link cannot be tested.

    Prefers TCP to `port` (0: none), which is what the service uses, and falls back to ping.
    """
    methods = [partial(_segment_arrives, address, port)] if port else []
    for arrives in (*methods, partial(_ping_returns, address)):
        with contextlib.suppress(OSError):
            if arrives(SMALL_BYTES):
                return search(arrives)
    return None


def search(arrives: Callable[[int], bool]) -> int | None:
    """Bisects for the largest size that arrives. A result that does not repeat was packet loss or an outage."""
    if arrives(FULL_BYTES):
        return None
    passed, lost = SMALL_BYTES, FULL_BYTES
    while lost - passed > 1:
        size = (passed + lost) // 2
        passed, lost = (size, lost) if arrives(size) else (passed, size)
    return passed if not arrives(FULL_BYTES) and arrives(passed) else None


def _segment_arrives(address: str, port: int, size: int) -> bool:
    """Whether the peer's kernel acknowledges a full TCP segment. Raises OSError if there is no connection."""
    with socket.socket() as link:
        link.setsockopt(socket.IPPROTO_TCP, socket.TCP_MAXSEG, size - IP_HEADER_BYTES - TCP_HEADER_BYTES)
        # Close with a reset, or the kernel would keep resending a lost segment.
        link.setsockopt(socket.SOL_SOCKET, socket.SO_LINGER, struct.pack("ii", 1, 0))
        link.settimeout(TIMEOUT_SECONDS)
        link.connect((address, port))
        link.sendall(TLS_RECORD.ljust(link.getsockopt(socket.IPPROTO_TCP, socket.TCP_MAXSEG), b"\0"))
        deadline = time.monotonic() + TIMEOUT_SECONDS
        while any(fcntl.ioctl(link, termios.TIOCOUTQ, bytes(4))):  # the count of unacknowledged bytes
            link.getpeername()  # raises after a reset, which says nothing about the size
            if time.monotonic() > deadline:
                return False
            time.sleep(0.01)
        return True


def _ping_returns(address: str, size: int) -> bool:
    """Whether one of several unfragmented pings is answered. Raises OSError without root."""
    token = os.urandom(8)
    with socket.socket(socket.AF_INET, socket.SOCK_RAW, socket.IPPROTO_ICMP) as link:
        link.setsockopt(socket.IPPROTO_IP, IP_MTU_DISCOVER, IP_PMTUDISC_DO)
        for _ in range(PINGS):
            link.connect((address, 0))  # looks up the route again, whose MTU a router may just have lowered
            allowed = min(size, link.getsockopt(socket.IPPROTO_IP, IP_MTU))
            deadline = time.monotonic() + TIMEOUT_SECONDS / PINGS
            with contextlib.suppress(OSError):
                link.send(_echo_request(token).ljust(allowed - IP_HEADER_BYTES, b"\0"))
                while (left := deadline - time.monotonic()) > 0:
                    link.settimeout(left)
                    reply = link.recv(FULL_BYTES)
                    if reply[IP_HEADER_BYTES] == ECHO_REPLY and token in reply:
                        return True
    return False


def _echo_request(token: bytes) -> bytes:
    """Padding with zeros leaves the checksum valid. With one ID, the firewall's rate limit counts only the first."""
    body = struct.pack("!HH", os.getpid() & 0xFFFF, 0) + token
    total = (ECHO_REQUEST << 8) + sum(word for (word,) in struct.iter_unpack("!H", body))
    return struct.pack("!BBH", ECHO_REQUEST, 0, -total % 0xFFFF) + body
