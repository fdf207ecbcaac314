"""The HTTP server of `holdfast serve`: a trimmed-down gunicorn gevent worker. See master.py for the master process.

Each connection runs in a greenlet. A simple request for /read, /write, /v1/kv or /health (``fast_path.simple``) goes
straight to ``operations`` or ``readiness``. Any other goes through gunicorn's parser and Flask, after which the
connection can use the fast path again.

Limits: REQUEST_SEC each to send a request and read its response, KEEPALIVE_SEC between requests, and CONNECTIONS per
worker. Stalled clients are disconnected sooner when others need their connection slot or memory (``budget``).

On SIGTERM, /health returns 503 immediately, but requests are served for DRAIN_SEC so that the edge can notice. The
worker then stops accepting, closes idle connections and finishes the requests in flight.

Import nothing here that creates locks, threads or sockets: the worker must monkey-patch the standard library first.
"""

from __future__ import annotations

import gc
import heapq
import json
import logging
import os
import shutil
import socket
import sys
import time
from functools import partial
from http import HTTPStatus
from operator import attrgetter
from pathlib import Path
from typing import Any

import gevent
from gevent import monkey
from gunicorn import util
from gunicorn.app.base import BaseApplication
from gunicorn.http import RequestParser
from gunicorn.http import errors as http_errors
from gunicorn.workers.ggevent import GeventWorker

from .. import ticks
from ..errors import BadRequest, Internal, ServiceError, TooLarge
from ..locks import BriefLock
from ..settings import Settings
from ..telemetry import logs
from ..telemetry.output import Output
from . import bodies, fast_path, shared_state
from .acceptor import Acceptor
from .budget import SMALL_BYTES, Budget
from .connection import Connection
from .master import Master, handle_sigterm_early, listen_on_socket

#: Must exceed the edge's idle timeout, or the edge would reuse connections that are being closed.
KEEPALIVE_SEC = 75
#: How much of a rejected upload is discarded before disconnecting, and for how long.
LINGER_BYTES, LINGER_SEC = 8 << 20, 2.0
#: The time allowed to send one request, and again to read its response. Progress renews it: see ``Connection``.
REQUEST_SEC = 30
#: The longest request line, in bytes. It fits a percent-encoded 512-byte key and a short value. Longer values go in the
#: body.
MAX_REQUEST_LINE = 8190
#: Connections a worker holds at once; more wait in the backlog.
CONNECTIONS = 1000
#: When all CONNECTIONS are in use, clients that have stalled for this long are disconnected, longest-stalled first.
CROWDED_SEC = 0.25
#: Limit on unsent response bytes in the kernel, whose buffers count against the container's memory.
UNSENT_BYTES = 32768
#: A Python that was built with old kernel headers, such as conda's, lacks the name. 25 is Linux's value.
TCP_NOTSENT_LOWAT: int = getattr(socket, "TCP_NOTSENT_LOWAT", 25)
#: Bodies up to this many bytes are read on the fast path; larger ones by gunicorn.
FAST_BODY = 65536
#: The fast path reads a body before it checks the token, so the budget counts all such bodies under this name.
UNKNOWN_TOKEN = ""
SWEEP_SEC = 1.0
#: Requests in flight hold thousands of objects but leave hardly any cycles, so Python's default of 700 would cause
#: constant useless collections.
GC_THRESHOLD = 10_000
#: How long to wait at exit for buffered log lines to be written.
FLUSH_SEC = 2.0
FOREVER = float("inf")


class Worker(GeventWorker):  # type: ignore[misc]
    sockets: list[Any]
    _draining = _shedding = False

    def patch(self) -> None:
        """Apply gevent's monkey-patches. Runs in the new worker before the application is imported."""
        monkey.patch_all()
        inherited: list[Any] = self.sockets
        # The listeners can be unpatched sockets: only ``Acceptor`` uses them, and it never blocks on them.
        plain = monkey.get_original("socket", "socket")
        self.sockets = [plain(s.FAMILY, socket.SOCK_STREAM, fileno=s.sock.detach()) for s in inherited]

    def run(self) -> None:
        self._connections: set[Connection] = set()
        self._second, self._date = 0, b""
        gc.collect()
        gc.freeze()  # exclude startup objects from GC
        gc.set_threshold(GC_THRESHOLD)
        tcp = self.sockets[0]  # connections inherit its options
        tcp.setsockopt(socket.IPPROTO_TCP, socket.TCP_NODELAY, 1)
        tcp.setsockopt(socket.IPPROTO_TCP, TCP_NOTSENT_LOWAT, UNSENT_BYTES)
        batch = 100 if self.cfg.workers == 1 else 1  # spread pending connections over the workers
        acceptor = Acceptor(self.sockets, partial(self._serve, tcp.getsockname()), CONNECTIONS, batch)
        while self.alive:
            self.notify()
            gevent.sleep(ticks.until_next(SWEEP_SEC) if not self._draining else 0.05)
            self._sweep()
        acceptor.close()
        until = time.monotonic() + self.cfg.graceful_timeout
        while self._connections and time.monotonic() < until:
            self.notify()
            for connection in list(self._connections):
                if connection.idle:
                    connection.cut()
            gevent.sleep(0.02)
        self.app.runtime.stop()
        self.app.output.finish(FLUSH_SEC)

    def _sweep(self) -> None:
        now = time.monotonic()
        for connection in list(self._connections):
            if connection.until < now:
                connection.cut()

    def _shed(self) -> None:
        """Disconnect stalled clients to make room for waiting connections, which include the edge's health checks."""
        try:
            while len(self._connections) >= CONNECTIONS:
                waited_for = [connection for connection in self._connections if connection.waiting]
                for connection in heapq.nsmallest(CONNECTIONS // 10, waited_for, key=attrgetter("progressed")):
                    connection.cut_if_stalled(CROWDED_SEC)
                gevent.sleep(0.02)
        finally:
            self._shedding = False

    def _serve(self, name: Any, descriptor: int, addr: Any) -> None:
        if not isinstance(addr, tuple):  # gunicorn would trust a Unix socket's peer with headers such as SCRIPT_NAME
            addr = ("127.0.0.1", 0)
        connection = Connection(descriptor, REQUEST_SEC)
        self._connections.add(connection)
        if len(self._connections) >= CONNECTIONS and not self._shedding:
            self._shedding = True
            gevent.spawn(self._shed)
        try:
            os.set_blocking(descriptor, False)
            self._serve_requests(name, connection, addr)
        except OSError as error:
            logs.event(logs.LOG, logging.DEBUG, "CLIENT_GONE", problem=type(error).__name__)
        except Exception as error:
            self.handle_error(None, connection, addr, error)
        finally:
            self.app.transfers.release(connection)
            self._connections.discard(connection)
            util.close(connection)

    def _serve_requests(self, name: Any, connection: Connection, addr: Any) -> None:
        """Serve a connection's requests in turn, each on the fast path or the full one."""
        data = b""
        keep_alive, transfers = True, self.app.transfers
        while keep_alive:
            if not data:
                data = connection.recv(16384)
                if not data:
                    return
            connection.idle = False
            connection.allow(REQUEST_SEC)
            head = fast_path.simple(data)
            if head is not None and (
                head.length <= SMALL_BYTES
                or (head.length <= FAST_BODY and transfers.wait(connection, UNKNOWN_TOKEN, head.length, 0))
            ):
                data, keep_alive = self._fast(connection, addr, head, data)
            else:
                data, keep_alive = self._full(name, connection, addr, data)
            transfers.release(connection)
            connection.idle = True
            connection.allow(KEEPALIVE_SEC)
            if keep_alive and not data:
                connection.wait_readable()

    def _fast(self, connection: Connection, addr: Any, head: fast_path.Head, data: bytes) -> tuple[bytes, bool]:
        """Serve one request on the fast path. Returns any bytes received after it, and whether to keep alive."""
        end = head.size + head.length
        if len(data) < end:
            parts, missing = [data], end - len(data)
            while missing > 0:
                part = connection.recv(missing)
                if not part:
                    return b"", False
                parts.append(part)
                missing -= len(part)
            data = b"".join(parts)
        connection.until = FOREVER  # ``operations`` enforces its own deadline
        response = self.app.fast(head, data[head.size : end], addr[0], connection)
        keep = head.keep and self.alive
        connection.until = time.monotonic() + REQUEST_SEC
        if len(response.body) <= SMALL_BYTES:
            connection.sendall(self._head(response, keep) + response.body)
        else:  # send head and body separately, to avoid holding a second copy of the body while a slow client reads
            connection.sendall(self._head(response, keep))
            connection.sendall(response.body)
        return data[end:], keep

    def _head(self, response: Any, keep: bool) -> bytes:
        """Build the same response head as gunicorn would."""
        second = int(time.time())
        if second != self._second:
            self._second, self._date = second, f"Server: gunicorn\r\nDate: {util.http_date()}\r\n".encode()
        headers = "".join([f"{name}: {value}\r\n" for name, value in response.headers])
        return b"%b%bConnection: %b\r\n%b%b\r\n" % (
            _STATUS_LINES[response.status],
            self._date,
            b"keep-alive" if keep else b"close",
            headers.encode("latin-1"),
            b"" if response.status == 304 else b"Content-Length: %d\r\n" % len(response.body),
        )

    def _full(self, name: Any, connection: Connection, addr: Any, data: bytes) -> tuple[bytes, bool]:
        """Serve one request with gunicorn's parser and Flask. Returns the same as ``_fast``."""
        parser = RequestParser(self.cfg, connection, addr)
        parser.unreader.unread(data)
        request, keep_alive = None, True
        try:
            request = next(parser)
            request.body = bodies.unbuffered(request.body)
            # Allow time to receive the body, query the nodes and send the response.
            connection.until = time.monotonic() + 2 * REQUEST_SEC + self.app.settings.network_timeout_sec
            try:
                self.handle_request(name, request, connection, addr)
            except StopIteration:  # gunicorn's signal to close the connection, as after every write from the edge
                keep_alive = False
            # Discard the unread body of a rejected request. Disconnect if it is too large or too slow.
            # Do so even before closing: if HAProxy fails to send the body, it leaves its client's upload hanging.
            if not bodies.discard(request.body, 2 * self.app.settings.max_value_bytes):
                _linger(connection)
                return b"", False
        except (StopIteration, http_errors.NoMoreData):
            return b"", False
        except OSError:
            raise
        except Exception as error:
            self.handle_error(request, connection.socket, addr, error)
            return b"", False
        return parser.unreader.take_buffered(), keep_alive

    def handle_exit(self, sig: int, frame: Any) -> None:
        if self._draining:
            return
        self._draining = True
        if (
            self.app.runtime is None
        ):  # still starting: nothing to drain, and an error here would look like a failed start
            self.alive = False
            return
        self.app.runtime.drain()
        gevent.spawn_later(self.app.settings.drain_sec, setattr, self, "alive", False)

    def handle_error(self, req: Any, client: Any, addr: Any, exc: Exception) -> None:
        """Use the service's JSON error format also for requests that gunicorn rejects before they reach Flask."""
        error = _as_service_error(exc)
        if error.status >= 500:
            logs.LOG.error("SERVER_ERROR", exc_info=exc)
        else:
            logs.event(logs.LOG, logging.INFO, "BAD_REQUEST", problem=type(exc).__name__)
        body = json.dumps(self.app.failure(error)).encode()
        head = (
            f"HTTP/1.1 {error.status} {type(error).__name__}\r\nConnection: close\r\n"
            f"Content-Type: application/json\r\nContent-Length: {len(body)}\r\n\r\n"
        )
        try:
            client.sendall(head.encode() + body)
            _linger(client)
        except OSError:
            logs.event(logs.LOG, logging.DEBUG, "CLIENT_GONE")


def _cheapen_metrics() -> None:
    """Spare each metric update gevent's lock and a getpid() call. An update never blocks, and a worker never forks."""
    from prometheus_client import values

    pid = os.getpid()
    values.Lock = BriefLock  # type: ignore[attr-defined, assignment]
    values.ValueClass = values.MultiProcessValue(lambda: pid)  # type: ignore[no-untyped-call]


def _linger(client: Any) -> None:
    """Briefly drain a client that is still sending, so that it sees the response instead of a TCP reset."""
    client.shutdown(socket.SHUT_WR)
    left = LINGER_BYTES
    with gevent.Timeout(LINGER_SEC, False):
        while left > 0 and (data := client.recv(65536)):
            left -= len(data)


_STATUS_LINES = {s.value: f"HTTP/1.1 {s.value} {s.phrase.upper()}\r\n".encode() for s in HTTPStatus}


def _as_service_error(exc: Exception) -> ServiceError:
    if isinstance(exc, (http_errors.LimitRequestLine, http_errors.LimitRequestHeaders)):
        return TooLarge("the request line or the headers are too long; send long values in the body")
    if isinstance(exc, (http_errors.ParseException, UnicodeError, ValueError)):
        return BadRequest("malformed HTTP request")
    return Internal("unexpected error")


class Server(BaseApplication):  # type: ignore[misc]
    """The gunicorn application, created in the master process.

    ``load`` runs in each worker after monkey-patching, so it may start greenlets.
    """

    def __init__(self, settings: Settings, shared: Path) -> None:
        self.settings = settings
        self.shared = shared
        self.output = Output(sys.stdout.fileno())
        self.runtime: Any = None
        self.transfers: Budget[Connection] = Budget(0)  # ``load`` replaces it
        super().__init__()

    def load_config(self) -> None:
        s = self.settings
        for name, value in {
            "bind": str(s.listen),
            "workers": s.workers,
            "worker_class": "holdfast.server.worker.Worker",
            "worker_connections": CONNECTIONS,
            "keepalive": KEEPALIVE_SEC,
            "graceful_timeout": int(s.drain_sec + s.network_timeout_sec + 5),
            "timeout": 30,
            "worker_tmp_dir": "/dev/shm",  # noqa: S108  a disk could block the heartbeat
            "control_socket_disable": True,
            "limit_request_line": MAX_REQUEST_LINE,
            "logger_class": "holdfast.server.master.Logger",
            "forwarded_allow_ips": "",
            "proc_name": "holdfast",
            "when_ready": listen_on_socket,
            "post_fork": handle_sigterm_early,
            "child_exit": self._worker_ended,
            "on_exit": self._ended,
        }.items():
            self.cfg.set(name, value)

    def run(self) -> None:
        Master(self).run()

    def load(self) -> Any:
        from .api import create_app
        from .mailbox import Mailbox
        from .operations import Operations
        from .responses import failure
        from .runtime import Runtime

        self.configure_logs()
        self.output.start(lambda report: logs.event(logs.AUDIT, logging.WARNING, "LOG_RESUMED", **report))
        _cheapen_metrics()
        self.runtime = Runtime(self.settings, self.shared)
        if self.runtime.cp is not None:
            self.runtime.cp.mailbox = Mailbox
        operations = Operations(self.runtime)
        app = create_app(self.runtime, operations)
        self.fast = fast_path.make_handler(self.runtime, operations)
        self.transfers = operations.admission.transfers
        self.failure = partial(failure, self.settings.mode)
        self.runtime.start()
        return app

    def configure_logs(self) -> None:
        logs.configure(self.settings.log_level, {"mode": self.settings.mode, "zone": self.settings.zone}, self.output)

    def _worker_ended(self, _arbiter: Any, worker: Any) -> None:
        """Remove a dead worker's gauges, but keep its counters."""
        for path in (self.shared / "metrics").glob(f"gauge_live*_{worker.pid}.db"):
            path.unlink(missing_ok=True)

    def _ended(self, _arbiter: Any) -> None:
        shutil.rmtree(self.shared, ignore_errors=True)
        self.output.finish(FLUSH_SEC)


def run(settings: Settings, kind: type[Server] = Server) -> None:
    """Blocks until the server has ended; exits the process."""
    shared = shared_state.shared_directory()
    os.environ["PROMETHEUS_MULTIPROC_DIR"] = str(shared / "metrics")
    server = kind(settings, shared)
    server.configure_logs()
    server.run()
