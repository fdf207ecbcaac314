"""Runs a lock and a counter alongside the probe's writes, with two clients contending for each.

In a zone drill one client goes through the zone that will be lost, and also holds a second lock for the whole run. Both
need CP and data format 2; otherwise they stop without logging. coordination_check.py evaluates their records.
"""

from __future__ import annotations

import asyncio
import contextlib
import itertools
import time
from collections.abc import Callable
from typing import Any
from urllib.parse import quote

from .client import Client, NoResponse, Refused
from .http1 import Response
from .records import NO_ANSWER, OK, REFUSED_CONNECTION
from .responses import outcome, parse, text

LEASE_SEC, HOLD_SEC, PAUSE_SEC = 3, 0.5, 0.25
LONG_LEASE_SEC = 3600


class Coordination:
    def __init__(
        self,
        client: Client,
        prefix: str,
        timeout: float,
        log: Callable[[dict[str, Any]], None],
        lost_zone: Client | None = None,
    ) -> None:
        self._client, self._lost_zone, self._timeout, self._log = client, lost_zone, timeout, log
        self._path = f"/v1/kv/{quote(prefix, safe=':')}"
        self._stopped = asyncio.Event()

    def stop(self) -> None:
        """Make ``run`` return once the requests in flight have ended."""
        self._stopped.set()

    async def run(self) -> None:
        clients = [self._client, self._lost_zone or self._client]
        for client in set(clients):
            client.start()
        loops = [self._repeat(step, client) for step in (self._lock, self._count) for client in clients]
        try:
            await asyncio.gather(*loops, *([self._hold(self._lost_zone)] if self._lost_zone else []))
        finally:
            for client in set(clients):
                client.close()

    async def _repeat(self, step: Callable[[Client], Any], client: Client) -> None:
        while not self._stopped.is_set():
            await step(client)
            await self._pause(PAUSE_SEC)

    async def _hold(self, holder: Client) -> None:
        """Take a long-lived lock through ``holder``, then keep trying to take it through a surviving zone.

        This ensures that some lock is held at the instant of the fault, when the short-lived lock may be free.
        """
        for attempt in itertools.count():
            # Use a new key each time: an attempt that reported failure may still have taken the lock.
            name = f"held{attempt}"
            if self._stopped.is_set() or await self._take(holder, name):
                break
            await self._pause(PAUSE_SEC)
        await self._repeat(lambda client: self._take(client, name), self._client)

    async def _take(self, client: Client, name: str) -> bool:
        sent = time.monotonic()
        result, version, _ = await self._send(client, "PUT", f"{name}?ttl={LONG_LEASE_SEC}", {"If-None-Match": "*"})
        if result == OK:
            times = {"m0": sent, "m1": time.monotonic(), "until": sent + LONG_LEASE_SEC}
            self._log({"type": "grant", "lock": name, "version": version, **times})
        return result == OK

    async def _lock(self, client: Client) -> None:
        sent = time.monotonic()
        result, version, _ = await self._send(client, "PUT", f"lock?ttl={LEASE_SEC}", {"If-None-Match": "*"})
        if result != OK:
            return
        granted = time.monotonic()
        await self._pause(HOLD_SEC)
        until = min(time.monotonic(), sent + LEASE_SEC)
        self._log({"type": "grant", "version": version, "m0": sent, "m1": granted, "until": until})
        await self._send(client, "DELETE", "lock", {"If-Match": f'"{version}"'})

    async def _count(self, client: Client) -> None:
        started = time.monotonic()
        _, _, read = await self._send(client, "GET", "counter", {})
        if read is None or read.status not in (200, 404) or self._stopped.is_set():
            return
        seen = 0 if read.status == 404 else int(read.body) if read.body.isdigit() else -1
        condition = {"If-Match": read.headers.get(b"etag", b"").decode("latin-1")} if seen else {"If-None-Match": "*"}
        result, version, _ = await self._send(client, "PUT", "counter", condition, b"%d" % (seen + 1))
        if result != "not_supported":
            line = {"type": "increment", "seen": seen, "outcome": result, "version": version}
            self._log(line | {"m0": started, "m1": time.monotonic()})

    async def _send(
        self, client: Client, method: str, name: str, headers: dict[str, str], body: bytes = b""
    ) -> tuple[str, str | None, Response | None]:
        """Send one request. Return (outcome, version written, response)."""
        try:
            response = await client.request(method, self._path + name, headers, body, self._timeout)
        except (Refused, NoResponse) as failure:
            return REFUSED_CONNECTION if isinstance(failure, Refused) else NO_ANSWER, None, None
        fields = parse(response.body)
        result = outcome(response.status, fields)
        if result == "not_supported" or (response.status == 404 and fields.get("reason") != "no_key"):
            self.stop()  # the service uses data format 1, or its release has no /v1/kv
            return "not_supported", None, None
        return result, text(fields.get("version")), response

    async def _pause(self, seconds: float) -> None:
        with contextlib.suppress(TimeoutError):
            await asyncio.wait_for(self._stopped.wait(), seconds)
