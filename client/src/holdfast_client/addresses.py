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
    """Tracks a DNS name's addresses and their recent failures.

    Thread-safe without a lock, because a fork could leave a lock held.
    """

    def __init__(self, host: str, port: int) -> None:
        self._host, self._port = host, port
        self._known: list[Address] = []
        self._failed_at: dict[Address, float] = {}
        self._next_lookup = -math.inf

    def candidates(self) -> Iterator[Address]:
        """Yield each address once, the most recently failed last. Raises OSError if the name has never resolved.

        The name is resolved again before each address, because DNS may have changed while the previous address timed
        out.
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
                # A lookup cannot be interrupted, so a slow resolver could use up the whole timeout. Skip lookups for as
                # long as this one took to fail, and try the known addresses meanwhile.
                took = time.monotonic() - started
                self._next_lookup = time.monotonic() + took
        return self._known
