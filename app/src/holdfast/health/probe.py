"""Probes a node with a raw connection, to distinguish failures that look the same to the service."""

from __future__ import annotations

import contextlib
import socket
import ssl
import struct
import time
from concurrent.futures import ThreadPoolExecutor, wait

from ..addresses import Address
from ..nodes.tls import client_context
from ..settings import RedisAccess
from .diagnosis import HUNG, LARGE_LOST, REFUSED, SILENT, UNACCEPTED

#: The timeout for connecting, and for an ICMP ping.
STEP_SEC = 1.0
#: The timeout for the TLS handshake and the replies together.
EXCHANGE_SEC = 2.0
#: How long to wait for replies in full-size packets before also trying small ones.
HEAD_START_SEC = 0.4
#: The TCP segment size that every IPv4 path must carry.
SMALL_SEGMENT_BYTES = 536
#: This much data needs at least one full-size packet.
LARGE_BYTES = 2000


def reach(address: Address, access: RedisAccess) -> str:
    """Return '' if the node replies, otherwise REFUSED, SILENT, UNACCEPTED, HUNG, LARGE_LOST or the TLS error.

    Redis serves its connections in turn, however slow it is. So if a later connection with small packets overtakes one
    that stays stuck, the fault is in the network.
    """
    try:
        connected = socket.create_connection((address.host, address.port), STEP_SEC)
    except ConnectionRefusedError:
        return REFUSED
    except OSError:
        return UNACCEPTED if pings(address.host) else SILENT
    family, deadline = connected.family, time.monotonic() + EXCHANGE_SEC
    with connected, ThreadPoolExecutor(1) as pool:
        full = pool.submit(_exchange, connected, address, access, LARGE_BYTES, deadline)
        wait([full], HEAD_START_SEC)
        # The earlier deadline keeps a node that wakes up at the last moment from answering only the second connection.
        small = not full.done() and _replies_in_small_packets(family, address, access, deadline - HEAD_START_SEC / 2)
        overtaken = small and not full.done()
        return LARGE_LOST if overtaken and full.result() == HUNG else full.result()


def pings(host: str) -> bool:
    """Whether the host replies to an ICMP ping. Also False if this user may not send one."""
    try:
        family, _type, _protocol, _name, address = socket.getaddrinfo(host, None)[0]
        protocol, request = (socket.IPPROTO_ICMPV6, 128) if family == socket.AF_INET6 else (socket.IPPROTO_ICMP, 8)
        with socket.socket(family, socket.SOCK_DGRAM, protocol) as icmp:
            icmp.settimeout(STEP_SEC)
            icmp.sendto(struct.pack("!BBHHH", request, 0, 0, 0, 1), address)
            return bool(icmp.recv(100))
    except OSError:
        return False


def _replies_in_small_packets(family: int, address: Address, access: RedisAccess, deadline: float) -> bool:
    with socket.socket(family) as small:
        try:
            small.setsockopt(socket.IPPROTO_TCP, socket.TCP_MAXSEG, SMALL_SEGMENT_BYTES)  # limits both directions
            _until(deadline, small).connect((address.host, address.port))
        except OSError:
            return False
        return not _exchange(small, address, access, 0, deadline)


def _exchange(connected: socket.socket, address: Address, access: RedisAccess, size: int, deadline: float) -> str:
    """Return '' if more than ``size`` bytes get to the node and back, otherwise HUNG or the TLS error."""
    try:
        if not access.tls:
            return _request(connected, access, size, deadline)
        context = client_context(access.ca_file, access.cert_file, access.key_file)
        with context.wrap_socket(_until(deadline, connected), server_hostname=address.host) as secured:
            return _request(secured, access, size, deadline)
    except ssl.SSLCertVerificationError as error:
        return f"its certificate is invalid ({error.verify_message})"
    except ssl.SSLError as error:
        return f"it rejects our client certificate, or does not use TLS ({error.reason})"
    except OSError:
        return HUNG


def _request(connected: socket.socket, access: RedisAccess, size: int, deadline: float) -> str:
    """An error counts as a reply. A rejected client certificate only shows up on the first read."""
    # Redis sends no large reply before a login. Without the name, this would count as a process without a lease.
    request = _encode("HELLO", "2", "AUTH", access.username, access.password, "SETNAME", access.client_name)
    if size:
        request += _encode("INFO", "default", "x" * size)  # an unknown section is ignored
    with contextlib.suppress(ConnectionError):  # a node that has already hung up may have left a TLS alert to read
        _until(deadline, connected).sendall(request)
    replies = b""
    while len(replies) <= size and not any(line.startswith(b"-") for line in replies.splitlines()):
        if not (received := _until(deadline, connected).recv(65536)):
            return HUNG
        replies += received
    return ""


def _encode(*words: str) -> bytes:
    return b"*%d\r\n" % len(words) + b"".join(b"$%d\r\n%b\r\n" % (len(word), word) for word in map(str.encode, words))


def _until(deadline: float, connection: socket.socket) -> socket.socket:
    connection.settimeout(max(0.001, deadline - time.monotonic()))
    return connection
