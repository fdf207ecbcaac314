"""The one place that talks to Redis: one connection per node, shared by all threads of the process.

Each node has a thread that takes everything queued, writes it as one batch and reads the answers. Concurrent requests
thus share round trips and (with ``appendfsync always``) disk flushes, and a dead or paused node blocks its own thread
only: callers wait for their quorum, not for it. The queue is bounded, each command has a deadline, a command whose
deadline passed in the queue is never sent. redis-py's own retries are off: a command is sent at most once, except
after NOSCRIPT, which says that it did not run.
"""

from __future__ import annotations

import queue
import socket
import ssl
import threading
import time
from collections.abc import Callable, Iterable, Iterator
from typing import Any

import hiredis
from redis.backoff import NoBackoff
from redis.connection import Connection, SSLConnection
from redis.exceptions import AuthenticationError, RedisError, ResponseError
from redis.exceptions import ConnectionError as RedisConnectionError
from redis.exceptions import TimeoutError as RedisTimeout
from redis.retry import Retry

from ..locks import BriefLock
from ..settings import Address, RedisAccess
from ..telemetry.logs import LOG
from .command import Answer, Command, Failed, Outcome
from .scripts import Script
from .tls import TlsSocket, client_context

#: Requests that may wait for one node, whether in groups or not.
MAX_QUEUE = 4096
#: Bytes of large commands that may wait for one node; a node that hangs must not fill the process's memory.
MAX_QUEUE_BYTES = 32 * 1024 * 1024
LARGE_COMMAND = 65536
MAX_BATCH_REQUESTS = 256
MAX_BATCH_BYTES = 8 * 1024 * 1024
#: Python allocates this much for every read. From 128 KiB on, malloc would map and unmap memory each time.
RECEIVE_BYTES = 65536
RECONNECT_MIN_SEC, RECONNECT_MAX_SEC = 0.05, 0.5
#: Error replies that Redis gives before it runs anything: the command was surely not executed.
_CERTAIN: tuple[str, ...] = ("LOADING", "MISCONF", "READONLY", "OOM", "NOPERM", "NOAUTH", "WRONGPASS", "MASTERDOWN")
_CERTAIN += ("BUSY", "NOSCRIPT", "NOREPLICAS", "TRYAGAIN")
NO_SCRIPT = Failed("noscript", True)


def classify(problem: Exception) -> Failed:
    """An error reply as (class, certainty)."""
    if isinstance(problem, AuthenticationError):
        return Failed("auth", True)
    # redis-py turns the code into a class for some errors and leaves it in the text for others.
    name = {
        "BusyLoadingError": "LOADING",
        "ReadOnlyError": "READONLY",
        "OutOfMemoryError": "OOM",
        "NoPermissionError": "NOPERM",
        "NoScriptError": "NOSCRIPT",
        "MasterDownError": "MASTERDOWN",
        "TryAgainError": "TRYAGAIN",
    }.get(type(problem).__name__)
    code = name or str(problem).partition(" ")[0]
    if code in _CERTAIN:
        return Failed(code.lower(), True)
    return Failed("script_error" if isinstance(problem, (ResponseError, hiredis.ReplyError)) else "protocol", False)


def _large_bytes(command: Command) -> int:
    return command.size if command.size > LARGE_COMMAND and command.requests == 1 else 0


class TlsConnection(SSLConnection):
    """redis-py's TLS connection on a ``TlsSocket``. ``context`` verifies the node and presents our certificate."""

    def __init__(self, context: ssl.SSLContext, **options: Any) -> None:
        super().__init__(**options)
        self._context = context

    def _wrap_socket_with_ssl(self, sock: socket.socket) -> TlsSocket:
        return TlsSocket(sock, self._context, self.host)


class NodeLink:
    """The connection to one node. Thread-safe; ``start`` must be called after any fork."""

    def __init__(
        self,
        name: str,
        address: Address,
        access: RedisAccess,
        timeout_sec: float,
        on_connect: Callable[[str | None], None] = lambda _failure: None,
    ) -> None:
        self.name = name
        self._address, self._access, self._timeout = address, access, timeout_sec
        self._on_connect = on_connect
        self._queue: queue.SimpleQueue[Command | None] = queue.SimpleQueue()
        self._queued_requests, self._queued_bytes, self._queued_lock = 0, 0, BriefLock()
        self._stopped = False
        #: Grows with each new connection. A node that was restarted is on another connection: none outlives its
        #: process.
        self.generation = 0
        self._connection: Connection | None = None
        self._replies = hiredis.Reader()
        self._retry_at, self._pause, self._last_failure = 0.0, RECONNECT_MIN_SEC, "connect"
        self._thread = threading.Thread(target=self._run, name=f"link-{name}", daemon=True)

    def start(self) -> None:
        self._thread.start()

    def stop(self) -> None:
        """Ends the thread once what is queued now is through; what comes later fails."""
        self._stopped = True
        self._queue.put(None)

    def submit(self, command: Command) -> None:
        """Queue a command; never blocks. ``done`` is called exactly once, from this link's thread or from here."""
        if self._stopped or not self._has_room(command):
            command.end(Failed("queue_full", True))
            return
        self._queue.put(command)
        if self._stopped and not self._thread.is_alive():
            self._refuse_queued()

    def _has_room(self, command: Command) -> bool:
        size = _large_bytes(command)
        with self._queued_lock:
            if self._queued_requests >= MAX_QUEUE or self._queued_bytes + size > MAX_QUEUE_BYTES:
                return False
            self._queued_requests += command.requests
            self._queued_bytes += size
        return True

    def _leaves(self, command: Command) -> None:
        with self._queued_lock:
            self._queued_requests -= command.requests
            self._queued_bytes -= _large_bytes(command)

    def _run(self) -> None:
        going = True
        while going:
            batch, going = self._take()
            if batch:
                self._exchange(batch)
        self._drop()
        self._refuse_queued()

    def _refuse_queued(self) -> None:
        while True:
            try:
                command = self._queue.get_nowait()
            except queue.Empty:
                return
            if command is not None:
                self._leaves(command)
                command.end(Failed("queue_full", True))

    def _take(self) -> tuple[list[Command], bool]:
        """Wait for a command; take what else is queued within the bounds of a batch. False: the end was reached."""
        batch: list[Command] = []
        size = requests = 0
        try:
            command = self._queue.get()
            now = time.monotonic()
            while command is not None:
                self._leaves(command)
                if command.deadline <= now:
                    command.reject("timeout")
                else:
                    batch.append(command)
                    size, requests = size + command.size, requests + command.requests
                if requests >= MAX_BATCH_REQUESTS or size >= MAX_BATCH_BYTES:
                    break
                command = self._queue.get_nowait()
        except queue.Empty:
            return batch, True
        return batch, command is not None

    def _packed(self, commands: Iterable[Command]) -> Iterator[tuple[Command, bytes]]:
        """With what is sent. One that cannot be packed has failed, and no other with it."""
        for command in commands:
            try:
                yield command, hiredis.pack_command(command.args)
            except Exception:  # this thread must live on whatever happens
                LOG.exception("LINK_ERROR", extra={"fields": {"node": self.name}})
                command.reject("protocol")

    def _exchange(self, batch: list[Command]) -> None:
        connection, failure = self._connected()
        if connection is None:
            for command in batch:
                command.end(failure)
            return
        now = time.monotonic()
        live: list[Command] = []
        for command in batch:  # connecting took its time, or the connection is another one
            if command.deadline <= now:
                command.reject("timeout")
            elif command.generation not in (None, self.generation):
                command.end(Failed("reconnected", True))
            else:
                live.append(command)
        sent = list(self._packed(live))
        if not sent:
            return
        # Answers are read while anybody waits for one.
        latest = max([command.last_deadline or command.deadline for command in live])
        live = [command for command, _data in sent]
        answered = 0
        unknown: list[tuple[Command, Script]] = []
        try:
            # Before, the socket has what was left of the time of the batch before this one.
            wire: Any = connection._sock
            wire.settimeout(max(0.01, latest - time.monotonic()))
            wire.sendall(b"".join([data for _command, data in sent]))
            for command in live:
                outcome = self._receive(connection, latest)
                answered += 1
                if isinstance(outcome, Failed) and outcome == NO_SCRIPT and command.script is not None:
                    unknown.append((command, command.script))
                else:
                    command.end(outcome)
            again, unknown = unknown, []
            live, answered = [command for command, _script in again], 0
            for command, script in again:
                self._load_and_repeat(connection, command, script, latest)
                answered += 1
        except Exception as problem:
            # Replies are lost, so the connection is out of step: drop it. What was sent may have been executed.
            self._drop()
            reason = "timeout" if isinstance(problem, (RedisTimeout, TimeoutError)) else "reset"
            if not isinstance(problem, (RedisError, OSError)):
                # This thread must live on whatever happens: without it the node is lost to the process.
                LOG.exception("LINK_ERROR", extra={"fields": {"node": self.name}})
            for command, _script in unknown:
                command.end(Failed(reason, True))
            for command in live[answered:]:
                command.end(Failed(reason, False))

    def _receive(self, connection: Connection, deadline: float) -> Outcome:
        """The next reply. An error reply leaves the connection in step; only lost replies make us drop it."""
        reply = self._replies.gets()
        while reply is False:  # not whole yet: no reply of RESP 2 is a boolean
            # redis-py's own reader costs more than the rest of the exchange; what it has read so far is the hello.
            wire: Any = connection._sock
            wire.settimeout(max(0.01, deadline - time.monotonic()))
            data = wire.recv(RECEIVE_BYTES)
            if not data:
                raise RedisConnectionError("the node closed the connection")
            self._replies.feed(data)
            reply = self._replies.gets()
        return classify(reply) if isinstance(reply, Exception) else Answer(reply)

    def _load_and_repeat(self, connection: Connection, command: Command, script: Script, latest: float) -> None:
        if command.split and command.deadline <= time.monotonic():  # those that still have time go on without it
            command.split()
            return
        load = hiredis.pack_command(("SCRIPT", "LOAD", script.source))
        connection.send_packed_command([load + hiredis.pack_command(command.args)], check_health=False)
        loaded = self._receive(connection, latest)
        outcome = self._receive(connection, latest)
        command.end(loaded if isinstance(loaded, Failed) and loaded.certain else outcome)

    def _connected(self) -> tuple[Connection | None, Failed]:
        if self._connection is not None:
            return self._connection, Failed("connect", True)
        if time.monotonic() < self._retry_at:
            return None, Failed(self._last_failure, True)
        connection = None
        try:
            connection = self._new_connection()
            connection.connect()
            if self._access.client_name:  # unlike CLIENT SETNAME, HELLO needs no permission
                connection.send_command("HELLO", 2, "SETNAME", self._access.client_name)
                connection.read_response()
        except Exception as problem:  # whatever it is, the node is not reached and this thread goes on
            if connection is not None:
                connection.disconnect()
            known = classify(problem)
            hung = isinstance(problem, (RedisTimeout, TimeoutError))
            self._last_failure = known.reason if known.certain else "timeout" if hung else "connect"
            self._retry_at = time.monotonic() + self._pause
            self._pause = min(self._pause * 2, RECONNECT_MAX_SEC)
            self._on_connect(f"{type(problem).__name__}: {problem}")
            return None, Failed(self._last_failure, True)
        self._connection, self._pause, self._replies = connection, RECONNECT_MIN_SEC, hiredis.Reader()
        self.generation += 1
        self._on_connect(None)
        return connection, Failed("connect", True)

    def _new_connection(self) -> Connection:
        options: dict[str, Any] = {
            "host": self._address.host,
            "port": self._address.port,
            "username": self._access.username,
            "password": self._access.password,
            "socket_timeout": self._timeout,
            "socket_connect_timeout": self._timeout,
            "retry": Retry(NoBackoff(), 0),
            "protocol": 2,
            "driver_info": None,
            "socket_keepalive": True,
        }
        if not self._access.tls:
            return Connection(**options)
        # Read anew for each connection: certificates are renewed while we run.
        context = client_context(self._access.ca_file, self._access.cert_file, self._access.key_file)
        return TlsConnection(context, **options)

    def _drop(self) -> None:
        if self._connection is not None:
            self._connection.disconnect()
            self._connection = None
