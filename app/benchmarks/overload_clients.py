"""The greedy and the quiet client of overload.py. Unlike load.py's, they count failures and reconnect."""

from __future__ import annotations

import asyncio
import math
import re
import ssl
import time
from collections import Counter
from collections.abc import Callable
from dataclasses import dataclass
from itertools import count, cycle
from statistics import median

from load import TIMEOUT_SEC, BenchmarkError, request
from targets import QUIET_TOKEN, TOKEN

#: The greedy client's rate, as a multiple of the peak.
OVERLOAD = 3
#: Throughput under overload is counted only after this long, once the queues have filled.
RAMP_SEC = 2.0
QUIET_PAUSE_SEC = 0.05
_LENGTH = re.compile(rb"\r\ncontent-length: *(\d+)")


@dataclass(frozen=True)
class Load:
    method: str
    value_bytes: int
    keys: int
    #: Enough connections to keep the service busy without a refusal, and the greedy client's pool.
    peak_connections: int
    connections: int


LOADS = {
    "small-writes": Load("PUT", 100, 1000, 128, 1500),
    "large-writes": Load("PUT", 1_000_000, 16, 4, 256),
    "large-reads": Load("GET", 1_000_000, 16, 4, 256),
}


@dataclass(frozen=True)
class Figures:
    """Rates are requests a second. ``answered`` includes refusals, and ``statuses`` counts the greedy client's."""

    peak: float
    answered: float
    served: float
    statuses: dict[int, int]
    quiet_requests: int
    quiet_failures: int
    quiet_p50_ms: int
    quiet_slowest_ms: int


class Connection:
    """A kept-alive TLS connection to 127.0.0.1, which is reopened when the server has closed it."""

    def __init__(self, port: int, tls: ssl.SSLContext) -> None:
        self._port, self._tls = port, tls
        self._streams: tuple[asyncio.StreamReader, asyncio.StreamWriter] | None = None

    async def send(self, message: bytes) -> int:
        """Send a request once. Returns the response's status, or 0 if there is none."""
        try:
            async with asyncio.timeout(TIMEOUT_SEC):
                if self._streams is None:
                    self._streams = await asyncio.open_connection("127.0.0.1", self._port, ssl=self._tls)
                reader, writer = self._streams
                writer.write(message)
                head = (await reader.readuntil(b"\r\n\r\n")).lower()
                await reader.readexactly(int(_LENGTH.findall(head)[0]))
        except (OSError, EOFError):
            self.close()
            return 0
        if b"\r\nconnection: close" in head:
            self.close()
        return int(head.split()[1])

    def close(self) -> None:
        if self._streams is not None:
            self._streams[1].transport.abort()
            self._streams = None


async def measure_load(load: Load, connect: Callable[[], Connection], seconds: float) -> Figures:
    """Measure the overload for ``seconds``, and the peak before and after it, since a machine's speed drifts."""
    quiet, pool = connect(), [connect() for _ in range(load.connections)]
    keys = [f"greedy-{number}" for number in range(load.keys)]
    messages = [_message(load.method, TOKEN, key, load.value_bytes) for key in keys]

    async def peak() -> float:
        statuses = await _offer(pool[: load.peak_connections], messages, math.inf, RAMP_SEC / 2, seconds / 2)
        if not statuses[200]:
            raise BenchmarkError(f"no request succeeded without overload; the statuses were {dict(statuses)}")
        return statuses[200] / (seconds / 2)

    try:
        for key in keys if load.method == "GET" else ():
            await _prepare(quiet, _message("PUT", TOKEN, key, load.value_bytes))
        for connection in pool:
            await _prepare(connection, request("GET", "/health/live", {}))
        before = await peak()
        statuses, results = await asyncio.gather(
            _offer(pool, messages, OVERLOAD * before, RAMP_SEC, seconds), _be_quiet(quiet, RAMP_SEC + seconds)
        )
        after = await peak()
    finally:
        for connection in (quiet, *pool):
            connection.close()
    latencies = [latency for _status, latency in results]
    return Figures(
        peak=(before + after) / 2,
        answered=statuses.total() / seconds,
        served=statuses[200] / seconds,
        statuses=dict(statuses),
        quiet_requests=len(results),
        quiet_failures=sum(status != 200 for status, _latency in results),
        quiet_p50_ms=round(1000 * median(latencies)),
        quiet_slowest_ms=round(1000 * max(latencies)),
    )


def _message(method: str, token: str, key: str, size: int) -> bytes:
    return request(method, f"/v1/kv/{key}", {"Authorization": f"Bearer {token}"}, "v" * size if method == "PUT" else "")


async def _prepare(connection: Connection, message: bytes) -> None:
    if (status := await connection.send(message)) != 200:
        raise BenchmarkError(f"a request got status {status} before the load began")


async def _offer(
    pool: list[Connection], messages: list[bytes], rate: float, ramp: float, seconds: float
) -> Counter[int]:
    """Send each request when it is due and a connection is free. Counts the statuses of ``seconds`` after ``ramp``."""
    statuses: Counter[int] = Counter()
    numbers, start = count(), time.monotonic()
    end = start + ramp + seconds

    async def use(connection: Connection) -> None:
        for number in numbers:
            due, now = start + number / rate, time.monotonic()
            if max(due, now) >= end:
                return
            if due > now:
                await asyncio.sleep(due - now)
            status = await connection.send(messages[number % len(messages)])
            if start + ramp <= time.monotonic() < end:
                statuses[status] += 1

    await asyncio.gather(*map(use, pool))
    return statuses


async def _be_quiet(connection: Connection, seconds: float) -> list[tuple[int, float]]:
    """Write and read a small and a large value, one request at a time. Returns each one's status and seconds."""
    messages = cycle(
        _message(method, QUIET_TOKEN, f"quiet-{size}", size) for size in (100, 100_000) for method in ("PUT", "GET")
    )
    results, end = [], time.monotonic() + seconds
    while (started := time.monotonic()) < end:
        results.append((await connection.send(next(messages)), time.monotonic() - started))
        await asyncio.sleep(QUIET_PAUSE_SEC)
    return results
