"""The addresses behind a host name, looked up every second or on demand."""

from __future__ import annotations

import asyncio
import ipaddress
import socket
import threading
from collections.abc import Callable

PERIOD_SEC = 1.0
Lookup = Callable[[str, int], list[str]]


def system_lookup(host: str, port: int) -> list[str]:
    """Look up ``host`` with the system resolver. Raises OSError (socket.gaierror) when the name cannot be resolved."""
    found = socket.getaddrinfo(host, port, type=socket.SOCK_STREAM)
    return list(dict.fromkeys(str(entry[4][0]) for entry in found))


class Names:
    """Tracks one host name's addresses in a daemon thread, so that a slow resolver blocks neither the loop nor exit.

    ``moved`` is called in the event loop when a successful lookup returns different addresses. While lookups fail, no
    new connection can be opened, but open ones continue, as in any client.
    """

    def __init__(self, host: str, port: int, moved: Callable[[], None], lookup: Lookup = system_lookup) -> None:
        self._host, self._port, self._moved, self._lookup = host, port, moved, lookup
        self._addresses: list[str] = []
        self._stop = threading.Event()
        self._known: asyncio.Event = asyncio.Event()
        self._pause = 0.0
        self._fixed = _is_address(host)

    def start(self) -> None:
        """Start the lookups. Must be called in the running event loop."""
        if self._fixed:
            self._addresses = [self._host]
            self._known.set()
            return
        loop = asyncio.get_running_loop()
        threading.Thread(target=self._run, args=(loop,), name=f"names {self._host}", daemon=True).start()

    def stop(self) -> None:
        self._stop.set()

    async def addresses(self) -> list[str]:
        """Return the addresses from the latest lookup (at most about a second old), or [] if it failed.

        Waits for the first lookup to finish.
        """
        await self._known.wait()
        return self._addresses

    @property
    def current(self) -> list[str]:
        return self._addresses

    def _run(self, loop: asyncio.AbstractEventLoop) -> None:
        while self._next_lookup():
            try:
                found = self._lookup(self._host, self._port)
            except OSError:
                found = []
            try:
                loop.call_soon_threadsafe(self._learn, found)
            except RuntimeError:  # the loop has ended
                return

    def _next_lookup(self) -> bool:
        """Blocks until a lookup is due; False once stopped."""
        pause, self._pause = self._pause, PERIOD_SEC
        return not self._stop.wait(pause)

    def _learn(self, found: list[str]) -> None:
        before, self._addresses = self._addresses, found
        self._known.set()
        if found and set(found) != set(before):
            self._moved()


class OnDemandNames(Names):
    """Looks the name up only for a new connection, as HTTP libraries do. Any caching is up to ``lookup``."""

    def __init__(self, host: str, port: int, lookup: Lookup) -> None:
        super().__init__(host, port, lambda: None, lookup)
        self._wanted = threading.Event()

    def stop(self) -> None:
        super().stop()
        self._wanted.set()

    async def addresses(self) -> list[str]:
        if not self._fixed:
            self._known.clear()
            self._wanted.set()
        return await super().addresses()

    def _next_lookup(self) -> bool:
        self._wanted.wait()
        self._wanted.clear()
        return not self._stop.is_set()


def _is_address(host: str) -> bool:
    try:
        ipaddress.ip_address(host)
    except ValueError:
        return False
    return True
