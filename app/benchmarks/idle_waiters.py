"""Measures the servers' CPU while many clients each follow a key that does not change.

Sends ``holdfast_client``'s requests from one event loop. With a thread for each client, the load generator would need
more CPU than the servers.
"""

from __future__ import annotations

import asyncio
import contextlib
import ssl
import time

from load import BenchmarkError, request
from targets import TOKEN, System

#: Clients connect at even intervals over two long polls of average length.
RAMP_SEC = 18.0


async def idle_cores(
    system: System, port: int, versions: dict[str, str], interval: float | None, seconds: float
) -> float:
    """The cores that all server processes use. Clients read every ``interval`` seconds, or else use long polls."""
    tls, measured = ssl.create_default_context(cafile=system.ca), asyncio.Event()

    async def follow(key: str, delay: float) -> None:
        headers = {"Authorization": f"Bearer {TOKEN}", "If-None-Match": f'"{versions[key]}"'}
        read = request("GET", f"/v1/kv/{key}", headers if interval else headers | {"Prefer": "wait=10"})
        await asyncio.sleep(delay)
        reader, writer = await asyncio.open_connection("127.0.0.1", port, ssl=tls, server_hostname="localhost")
        with contextlib.closing(writer):
            while not measured.is_set():
                writer.write(read)
                head = await reader.readuntil(b"\r\n\r\n")
                if not head.startswith(b"HTTP/1.1 304 ") or not (interval or b"preference-applied" in head.lower()):
                    raise BenchmarkError(f"an idle client's request failed or was not held: {head.decode()}")
                if interval:
                    await asyncio.sleep((delay - time.monotonic()) % interval)

    clients = asyncio.gather(*(follow(key, RAMP_SEC * at / len(versions)) for at, key in enumerate(versions)))
    await asyncio.sleep(RAMP_SEC + 1)
    started, before = time.monotonic(), sum(system.processes.cpu_seconds().values())
    await asyncio.sleep(seconds)
    cores = (sum(system.processes.cpu_seconds().values()) - before) / (time.monotonic() - started)
    measured.set()
    await clients
    return cores
