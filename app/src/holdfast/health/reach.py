"""What a bare connection to a node comes to: that tells causes apart which are one to the service."""

from __future__ import annotations

import socket
import ssl
import struct

from ..addresses import Address
from ..nodes.tls import client_context
from ..settings import RedisAccess
from .judge import HUNG, REFUSED, SILENT

#: For each of the three steps: connecting, TLS, an answer.
STEP_SEC = 1.0


def reach(address: Address, access: RedisAccess) -> str:
    """'' if a node answers there, else REFUSED, SILENT, HUNG, or what is wrong with TLS."""
    try:
        connected = socket.create_connection((address.host, address.port), STEP_SEC)
    except ConnectionRefusedError:
        return REFUSED
    except OSError:  # one that hangs takes no more connections after a while
        return HUNG if pings(address.host) else SILENT
    with connected:
        try:
            if not access.tls:
                return _answers(connected)
            context = client_context(access.ca_file, access.cert_file, access.key_file)
            with context.wrap_socket(connected, server_hostname=address.host) as secured:
                return _answers(secured)
        except ssl.SSLCertVerificationError as problem:
            return f"its certificate is invalid ({problem.verify_message})"
        except ssl.SSLError as problem:
            return f"it rejects our client certificate, or does not use TLS ({problem.reason})"
        except OSError:
            return HUNG


def pings(host: str) -> bool:
    """Whether the host itself answers. False also where this user may not ask."""
    try:
        family, _type, _protocol, _name, place = socket.getaddrinfo(host, None)[0]
        protocol, request = (socket.IPPROTO_ICMPV6, 128) if family == socket.AF_INET6 else (socket.IPPROTO_ICMP, 8)
        with socket.socket(family, socket.SOCK_DGRAM, protocol) as asking:
            asking.settimeout(STEP_SEC)
            asking.sendto(struct.pack("!BBHHH", request, 0, 0, 0, 1), place)
            return bool(asking.recv(100))
    except OSError:
        return False


def _answers(connected: socket.socket) -> str:
    """A certificate of ours that the node does not take shows only with its first answer."""
    connected.sendall(b"PING\r\n")
    return "" if connected.recv(1) else HUNG
