"""A lock and a counter beside the probe's plain writes: two clients contend for each. They need CP and data format 2.

Where the service refuses conditions, they stop without leaving a line. coordination_check.py judges the lines.
"""

from __future__ import annotations

import asyncio
import contextlib
import time
from collections.abc import Callable
from typing import Any
from urllib.parse import quote

from .answers import outcome, parse, text
from .client import Client, NoAnswer, Refused
from .http1 import Answer
from .records import NO_ANSWER, OK, REFUSED_CONNECTION

CLIENTS = 2
LEASE_SEC, HOLD_SEC, PAUSE_SEC = 3, 0.5, 0.25


class Coordination:
    def __init__(self, client: Client, prefix: str, timeout: float, log: Callable[[dict[str, Any]], None]) -> None:
        self._client, self._timeout, self._log = client, timeout, log
        self._path = f"/v1/kv/{quote(prefix, safe=':')}"
        self._stopped = asyncio.Event()

    def stop(self) -> None:
        """``run`` returns when the requests in flight have ended."""
        self._stopped.set()

    async def run(self) -> None:
        self._client.start()
        try:
            await asyncio.gather(*(self._repeat(step) for step in (self._lock, self._count) for _ in range(CLIENTS)))
        finally:
            self._client.close()

    async def _repeat(self, step: Callable[[], Any]) -> None:
        while not self._stopped.is_set():
            await step()
            await self._pause(PAUSE_SEC)

    async def _lock(self) -> None:
        sent = time.monotonic()
        result, version, _ = await self._send("PUT", f"lock?ttl={LEASE_SEC}", {"If-None-Match": "*"})
        if result != OK:
            return
        granted = time.monotonic()
        await self._pause(HOLD_SEC)
        until = min(time.monotonic(), sent + LEASE_SEC)
        self._log({"type": "grant", "version": version, "m0": sent, "m1": granted, "until": until})
        await self._send("DELETE", "lock", {"If-Match": f'"{version}"'})

    async def _count(self) -> None:
        began = time.monotonic()
        _, _, read = await self._send("GET", "counter", {})
        if read is None or read.status not in (200, 404) or self._stopped.is_set():
            return
        seen = 0 if read.status == 404 else int(read.body) if read.body.isdigit() else -1
        condition = {"If-Match": read.headers.get(b"etag", b"").decode("latin-1")} if seen else {"If-None-Match": "*"}
        result, version, _ = await self._send("PUT", "counter", condition, b"%d" % (seen + 1))
        if result != "not_supported":
            line = {"type": "increment", "seen": seen, "outcome": result, "version": version}
            self._log(line | {"m0": began, "m1": time.monotonic()})

    async def _send(
        self, method: str, name: str, headers: dict[str, str], body: bytes = b""
    ) -> tuple[str, str | None, Answer | None]:
        """The outcome, the version that was written, and the response."""
        try:
            answer = await self._client.request(method, self._path + name, headers, body, self._timeout)
        except (Refused, NoAnswer) as failure:
            return REFUSED_CONNECTION if isinstance(failure, Refused) else NO_ANSWER, None, None
        fields = parse(answer.body)
        result = outcome(answer.status, fields)
        if result == "not_supported" or (answer.status == 404 and fields.get("reason") != "no_key"):
            self.stop()  # format 1, or a release without /v1/kv
            return "not_supported", None, None
        return result, text(fields.get("version")), answer

    async def _pause(self, seconds: float) -> None:
        with contextlib.suppress(TimeoutError):
            await asyncio.wait_for(self._stopped.wait(), seconds)
