"""Chooses which of a DNS name's addresses to connect to."""

import math
import socket
import time
from collections.abc import Iterator
from typing import Any, NamedTuple

#: How long a failed address ranks behind the others.
AVOID_SECONDS = 300.0


class Address(NamedTuple):
    family: int
    sockaddr: tuple[Any, ...]


class Addresses:
    """Thread-safe without a lock, which a fork could leave held."""

    def __init__(self, host: str, port: int) -> None:
        self._host, self._port = host, port
        self._known: list[Address] = []
        self._failed_at: dict[Address, float] = {}
        self._next_lookup = -math.inf

    def candidates(self) -> Iterator[Address]:
        """Each address once, the most recently failed last. Raises OSError if the name has never resolved.

        The name is resolved again for each, because it may have moved while the previous address timed out.
        """
        for address, failed_at in self._failed_at.copy().items():
            if time.monotonic() - failed_at > AVOID_SECONDS:
                self._failed_at.pop(address, None)
        tried: set[Address] = set()
        while untried := [address for address in self._resolve() if address not in tried]:
            best = min(untried, key=lambda address: self._failed_at.get(address, -math.inf))
            tried.add(best)
            yield best

    def mark_failed(self, address: Address) -> None:
        self._failed_at[address] = time.monotonic()

    def _resolve(self) -> list[Address]:
        """The current addresses, or the last known ones while the resolver fails."""
        started = time.monotonic()
        if started >= self._next_lookup:
            try:
                found = socket.getaddrinfo(self._host, self._port, 0, socket.SOCK_STREAM)
                self._known = [Address(family, sockaddr) for family, _, _, _, sockaddr in found]
            except OSError:
                if not self._known:
                    raise
                # A lookup cannot be interrupted. Give the known addresses as much time as it took to fail.
                took = time.monotonic() - started
                self._next_lookup = time.monotonic() + took
        return self._known
