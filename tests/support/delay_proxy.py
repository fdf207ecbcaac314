"""A TCP proxy between a process and a server, whose delay, bandwidth and connectivity can change at run time.

It does not model TCP's slow start or packet loss.
"""

from __future__ import annotations

import asyncio
import math
import threading
from dataclasses import dataclass


@dataclass
class NetworkPath:
    """The network path from one process to one server.

    ``delay``: seconds in each direction, preserving order. ``request_delay``: extra seconds towards the server.
    ``connect_delay``: seconds before a new connection reaches the server.
    ``cut``: hold all data without closing. It arrives late when the path is restored, as with TCP.
    ``rate``: bytes per second from the server, with backpressure; 0 for no limit.
    ``close_after_bytes``, ``stall_after_bytes``: each connection fails once it has carried this much in one direction.
    ``delayed`` and ``held`` count the affected chunks. ``last_request``: the last chunk sent to the server.
    """

    target: int
    delay: float = 0.0
    request_delay: float = 0.0
    connect_delay: float = 0.0
    cut: bool = False
    rate: float = 0.0
    close_after_bytes: float = math.inf
    stall_after_bytes: float = math.inf
    address: str = "127.0.0.1"
    port: int = 0
    delayed: int = 0
    held: int = 0
    last_request: bytes = b""

    def set_round_trip(self, seconds: float) -> None:
        """Delay both the data and TCP's handshake."""
        self.delay, self.connect_delay = seconds / 2, seconds


class Proxies:
    """Runs all of a test's proxies in one background thread. ``stop`` closes their listeners and connections."""

    def __init__(self) -> None:
        self._loop = asyncio.new_event_loop()
        self._thread = threading.Thread(target=self._loop.run_forever, name="proxies", daemon=True)
        self._thread.start()
        self._servers: list[asyncio.Server] = []
        self._tasks: set[asyncio.Task[None]] = set()

    def path(self, target: int, address: str = "127.0.0.1", port: int = 0) -> NetworkPath:
        """Start a proxy to ``address``:``target``. Clients connect to the returned path's ``port``."""
        path = NetworkPath(target, address=address, port=port)
        asyncio.run_coroutine_threadsafe(self._listen(path), self._loop).result(5)
        return path

    def stop(self) -> None:
        asyncio.run_coroutine_threadsafe(self._close(), self._loop).result(5)
        self._loop.call_soon_threadsafe(self._loop.stop)
        self._thread.join(5)
        self._loop.close()

    async def _close(self) -> None:
        for server in self._servers:
            server.close()
        for task in self._tasks:
            task.cancel()
        await asyncio.gather(*self._tasks, return_exceptions=True)

    async def _listen(self, path: NetworkPath) -> None:
        server = await asyncio.start_server(
            lambda r, w: self._client(path, r, w), path.address, path.port, backlog=1024
        )
        path.port = server.sockets[0].getsockname()[1]
        self._servers.append(server)

    async def _client(self, path: NetworkPath, reader: asyncio.StreamReader, writer: asyncio.StreamWriter) -> None:
        task = asyncio.current_task()
        assert task is not None
        self._tasks.add(task)
        try:
            if path.connect_delay:
                await asyncio.sleep(path.connect_delay)
            far_reader, far_writer = await asyncio.open_connection(path.address, path.target)
        except (OSError, asyncio.CancelledError):
            writer.transport.abort()
            self._tasks.discard(task)
            return
        try:
            await asyncio.gather(
                self._carry(path, reader, far_writer), self._carry(path, far_reader, writer, from_server=True)
            )
        except (OSError, asyncio.CancelledError):
            pass  # one side is gone, or the test is over
        finally:
            self._tasks.discard(task)
            writer.transport.abort()
            far_writer.transport.abort()

    async def _carry(
        self, path: NetworkPath, reader: asyncio.StreamReader, writer: asyncio.StreamWriter, from_server: bool = False
    ) -> None:
        loop = asyncio.get_running_loop()
        queue: asyncio.Queue[tuple[float, bytes]] = asyncio.Queue()

        async def deliver() -> None:
            while True:
                due, data = await queue.get()
                if due > loop.time():
                    path.delayed += 1
                    await asyncio.sleep(due - loop.time())
                path.held += path.cut
                while path.cut:
                    await asyncio.sleep(0.01)
                if not data:
                    writer.close()
                    return
                writer.write(data)

        def send(data: bytes) -> None:
            queue.put_nowait((loop.time() + path.delay + (0.0 if from_server else path.request_delay), data))

        task, received = loop.create_task(deliver()), 0
        try:
            while received < path.close_after_bytes:
                try:
                    data = await reader.read(1024 if from_server and path.rate else 65536)
                except OSError:
                    break
                if not data:
                    break
                if not from_server:
                    path.last_request = data
                elif path.rate:
                    await asyncio.sleep(len(data) / path.rate)
                if received < path.stall_after_bytes:
                    send(data)
                received += len(data)
            send(b"")
            await task
        finally:
            task.cancel()
