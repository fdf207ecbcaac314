"""Probes a node with a raw connection, to distinguish failures that look the same to the service."""

from __future__ import annotations

import socket
import ssl
import struct

from ..addresses import Address
from ..nodes.tls import client_context
from ..settings import RedisAccess
from .diagnosis import HUNG, REFUSED, SILENT

#: The timeout for each step: connect, TLS handshake and reply.
STEP_SEC = 1.0


def reach(address: Address, access: RedisAccess) -> str:
    """Return '' if the node replies, otherwise REFUSED, SILENT, HUNG or a description of the TLS error."""
    try:
        connected = socket.create_connection((address.host, address.port), STEP_SEC)
    except ConnectionRefusedError:
        return REFUSED
    except OSError:  # a hung node eventually stops accepting connections
        return HUNG if pings(address.host) else SILENT
    with connected:
        try:
            if not access.tls:
                return _ping_redis(connected)
            context = client_context(access.ca_file, access.cert_file, access.key_file)
            with context.wrap_socket(connected, server_hostname=address.host) as secured:
                return _ping_redis(secured)
        except ssl.SSLCertVerificationError as error:
            return f"its certificate is invalid ({error.verify_message})"
        except ssl.SSLError as error:
            return f"it rejects our client certificate, or does not use TLS ({error.reason})"
        except OSError:
            return HUNG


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


def _ping_redis(connected: socket.socket) -> str:
    """Send PING. A rejected client certificate only shows up on the first read."""
    connected.sendall(b"PING\r\n")
    return "" if connected.recv(1) else HUNG
