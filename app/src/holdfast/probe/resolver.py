"""A minimal DNS client that queries given servers and caches answers for their TTL, like a caching resolver.

It asks for A and AAAA records over UDP. Unlike dns.resolver, it uses connected sockets, so a closed port fails at once
and adds no timeout to a measured outage.
"""

from __future__ import annotations

import ipaddress
import socket
import time
from collections.abc import Callable
from dataclasses import dataclass

import dns.exception
import dns.flags
import dns.message
import dns.rcode
from dns.rdatatype import AAAA, A, RdataType

#: The timeout per server, for the A and AAAA queries together.
TIMEOUT_SEC = 1.0


class BadReply(Exception):
    """The name or the response is invalid, or the server returned an error."""


@dataclass(frozen=True, slots=True)
class NameServer:
    address: str
    port: int

    @staticmethod
    def parse(text: str) -> NameServer:
        """Parse ``192.0.2.1``, ``192.0.2.1:5353``, ``2001:db8::1`` or ``[2001:db8::1]:5353``. Raises ValueError."""
        address, port = text, "53"
        if text.startswith("["):
            address, _, rest = text[1:].partition("]")
            port = rest.removeprefix(":") if rest else port
        elif text.count(":") == 1:
            address, _, port = text.partition(":")
        ipaddress.ip_address(address)
        if not port.isascii() or not port.isdigit() or not 0 < int(port) < 65536:
            raise ValueError("the port must be a number from 1 to 65535")
        return NameServer(address, int(port))


class Resolver:
    """A lookup function for ``Names``. Not thread-safe.

    It starts with the server that last responded, so a dead server costs one timeout instead of one per lookup.
    """

    def __init__(self, servers: tuple[NameServer, ...], clock: Callable[[], float] = time.monotonic) -> None:
        self._servers, self._clock = list(servers), clock
        self._cache: dict[str, tuple[float, list[str]]] = {}

    def __call__(self, host: str, _port: int) -> list[str]:
        """Return the addresses of ``host``. Raises OSError when no server has an address for the name."""
        until, addresses = self._cache.get(host, (0.0, []))
        if addresses and self._clock() < until:
            return addresses
        problem: OSError = socket.gaierror(socket.EAI_AGAIN, "no DNS server responded")
        for server in list(self._servers):
            try:
                addresses, ttl = ask(server, host)
            except BadReply as bad:
                problem = socket.gaierror(socket.EAI_FAIL, str(bad))
            except OSError as error:
                problem = error
            else:
                self._servers.remove(server)
                self._servers.insert(0, server)
                if not addresses:
                    raise socket.gaierror(socket.EAI_NONAME, "no such name, or it has no address")
                self._cache[host] = (self._clock() + ttl, addresses)
                return addresses
        raise problem


def ask(server: NameServer, host: str) -> tuple[list[str], int]:
    """Return (IPv4 then IPv6 addresses, TTL in seconds). Raises BadReply, OSError."""
    deadline = time.monotonic() + TIMEOUT_SEC
    found: list[str] = []
    ttls: list[int] = []
    with socket.socket(socket.AF_INET6 if ":" in server.address else socket.AF_INET, socket.SOCK_DGRAM) as link:
        link.connect((server.address, server.port))  # ignore packets from other senders
        for kind in (A, AAAA):
            request = query(host, kind)
            link.send(request)
            while True:
                left = deadline - time.monotonic()
                if left <= 0:
                    raise TimeoutError("timed out")
                link.settimeout(left)
                packet = link.recv(65535)
                if packet[:2] == request[:2]:
                    break
            for address, ttl in reply(packet, kind):
                found.append(address)
                ttls.append(ttl)
    return found, min(ttls, default=0)


def query(host: str, kind: RdataType) -> bytes:
    """Build a query packet. Raises BadReply if the name is invalid."""
    if not host or not host.isascii():
        raise BadReply("the name is empty or not in ASCII")
    try:
        return dns.message.make_query(host, kind).to_wire()
    except dns.exception.DNSException as error:
        raise BadReply(str(error)) from None


def reply(packet: bytes, kind: RdataType) -> list[tuple[str, int]]:
    """Parse a DNS response into (address, TTL) for each record of type ``kind``; [] for NXDOMAIN. Raises BadReply."""
    try:
        response = dns.message.from_wire(packet)
    except dns.exception.DNSException:
        raise BadReply("malformed DNS response") from None
    if not response.flags & dns.flags.QR or response.flags & dns.flags.TC:
        raise BadReply("the DNS response is invalid or truncated")
    if response.rcode() == dns.rcode.NXDOMAIN:
        return []
    if response.rcode():
        raise BadReply(f"the DNS server returned {dns.rcode.to_text(response.rcode())}")
    return [(record.address, rrset.ttl) for rrset in response.answer if rrset.rdtype == kind for record in rrset]
