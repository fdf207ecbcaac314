"""A writer that behaves like an application's HTTP library in a loop: one connection, one request at a time.

It keeps the connection through errors and DNS changes, until the server closes it, it breaks, or a request times out.
The probe's other clients follow DNS by themselves, so they cannot show that applications are stuck on a fenced edge.
"""

from __future__ import annotations

import asyncio
import time
from typing import Any

from .client import Client, Connection, Done, Refused, Url
from .ledger import Written
from .names import OnDemandNames
from .options import Access, RunOptions, Target
from .records import OK, Layout
from .workload import Sink, Workload

#: Writes per second, at most. During an outage each costs a TLS handshake.
RATE = 5.0
#: The response timeout, as a multiple of --timeout. With a shorter one, this client would reconnect after one slow
#: response, and escape an edge that real applications stay stuck on. After a silent power loss, the measured RTO is at
#: least this timeout.
RESPONSE_TIMEOUTS = 3
#: How long the probe waits at the end of a run for this client to recover, as a multiple of --timeout. By default it
#: covers a response timeout, a failed connect and the DNS TTL.
GRACE_TIMEOUTS = 6
#: The response timeout of a client that has a fallback, as in holdfast_client.
FAILOVER_RESPONSE_SEC = 5.0


class KeepAliveClient(Client):
    """A client with a single connection.

    The caller must wait for each request to end. ``connections`` counts the connections opened so far.
    """

    def __init__(self, url: Url, access: Access, response_sec: float | None = None) -> None:
        super().__init__(url, access.token, access.tls)
        self._response_sec = response_sec
        self._names = OnDemandNames(url.host, url.port, access.lookup())
        self._task: asyncio.Task[None] | None = None
        self.connection: Connection | None = None
        self.connections = 0

    def close(self) -> None:
        super().close()
        if self._task is not None:
            self._task.cancel()
        if self.connection is not None:
            self.connection.close()

    def _request(self, request: bytes, timeout: float, done: Done) -> None:
        self._task = asyncio.create_task(self._exchange(request, timeout, done))

    async def _exchange(self, request: bytes, timeout: float, done: Done) -> None:
        if self.connection is not None and not self.connection.usable:
            self.connection.close()
            self.connection = None
        if self.connection is None:
            try:
                self.connection = await self._connect(time.monotonic() + timeout)
            except Refused as refused:
                done(refused)
                return
            self.connections += 1
        self.connection.send(request, time.monotonic() + (self._response_sec or RESPONSE_TIMEOUTS * timeout), done)


class KeepAliveWriter:
    """Writes to one target through a KeepAliveClient.

    ``served_at`` is the monotonic start time of the latest completed write, or 0 if that write failed.

    The writer of a lost zone moves to the fallback URL at its first failure.
    """

    def __init__(self, options: RunOptions, target: Target, layout: Layout, sink: Sink) -> None:
        self.target = Target(target.zone, target.mode, target.url, keep_alive=True)
        self.served_at = 0.0
        self._sink: Sink | None = sink
        urls, response_sec = [target.url], None
        if target.zone == options.lost_zone:
            urls, response_sec = [target.url, options.fallback_url(target.mode)], FAILOVER_RESPONSE_SEC
        self._client, *self._fallbacks = (KeepAliveClient(Url.parse(url), options.access, response_sec) for url in urls)
        written = {self.target.writer: Written(layout, self.target.writer)}
        self._workload = Workload(options, self.target, layout, written, self, self._client)

    def start(self) -> None:
        self._client.start()

    def stop(self) -> None:
        """Abandons a write in flight without logging it: it was neither acknowledged nor failed by the service."""
        self._sink = None
        self._client.close()

    def due_write(self, _due: float, _late: bool) -> None:
        """Start a write, unless one is in flight.

        A write skipped for that reason is not logged as unsent: the service caused the delay, not the probe.
        """
        if not self._workload.in_flight:
            self._workload.due_write(time.monotonic(), late=False)

    def record(self, record: dict[str, Any]) -> None:
        self.served_at = record["m0"] if record["outcome"] == OK else 0.0
        if self._client.connection is not None:
            record |= {"address": self._client.connection.address, "connection": self._client.connections}
        if self._sink is not None:
            self._sink.record(record)
            if record["outcome"] != OK and self._fallbacks:
                self._client.close()
                self._client = self._workload.client = self._fallbacks.pop()
                self._client.start()
