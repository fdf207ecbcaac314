"""A name server for the probe's resolver."""

from __future__ import annotations

import socket
import struct
import threading

from holdfast.probe.resolver import NameServer


class Server(threading.Thread):
    """A DNS server that answers A queries with ``addresses`` and AAAA queries with ``addresses6``.

    ``code`` and ``flags`` set the header. ``stray``: first send a response with the wrong id.
    """

    def __init__(self, addresses: list[str], ttl: int = 0) -> None:
        super().__init__(daemon=True)
        self.addresses, self.addresses6, self.ttl = addresses, list[str](), ttl
        self.code, self.flags, self.cut, self.stray, self.silent = 0, 0x8400, 0, False, False
        self.asked = 0
        self.link = socket.socket(socket.AF_INET, socket.SOCK_DGRAM)
        self.link.bind(("127.0.0.1", 0))
        self.at = NameServer("127.0.0.1", self.link.getsockname()[1])
        self.start()

    def run(self) -> None:
        while True:
            try:
                packet, peer = self.link.recvfrom(512)
            except OSError:
                return
            self.asked += 1
            if self.silent:
                continue
            kind = struct.unpack(">H", packet[-4:-2])[0]
            if self.stray:
                other = bytes([packet[0] ^ 1]) + packet[1:]
                self.link.sendto(self.answer(other, ["127.9.9.9"] if kind == 1 else ["::9"]), peer)
            self.link.sendto(self.answer(packet, self.addresses if kind == 1 else self.addresses6), peer)

    def answer(self, packet: bytes, addresses: list[str]) -> bytes:
        kind = struct.unpack(">H", packet[-4:-2])[0]
        # Start with a CNAME, which the resolver must skip.
        records = [struct.pack(">3HIH", 0xC00C, 5, 1, self.ttl, 2) + b"\xc0\x0c"] if addresses else []
        for address in addresses:
            data = socket.inet_pton(socket.AF_INET if kind == 1 else socket.AF_INET6, address)
            records.append(struct.pack(">3HIH", 0xC00C, kind, 1, self.ttl, len(data)) + data)
        head = packet[:2] + struct.pack(">5H", self.flags | self.code, 1, len(records), 0, 0)
        whole = head + packet[12:] + b"".join(records)
        return whole[: len(whole) - self.cut]
