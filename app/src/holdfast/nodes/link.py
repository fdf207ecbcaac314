"""The one place that talks to Redis: one connection per node, shared by all threads of the process.

Each node has a thread that takes everything queued, writes it as one batch and reads the answers. Concurrent requests
thus share round trips and (with ``appendfsync always``) disk flushes, and a dead or paused node blocks its own thread
only: callers wait for their quorum, not for it. The queue is bounded, each command has a deadline, a command whose
deadline passed in the queue is never sent. redis-py's own retries are off: a command is sent at most once, except
after NOSCRIPT, which says that it did not run.

Waiting for one batch before sending the next would add half a round trip to each request to a distant node. With
``overlap``, the link to such a node sends further batches while it waits.
"""

from __future__ import annotations

import contextlib
import queue
import select
import socket
import ssl
import threading
import time
from collections import deque
from collections.abc import Callable, Iterable, Iterator
from dataclasses import dataclass, replace
from functools import partial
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
from .command import Answer, Command, Failed, Outcome, plain_command
from .scripts import Script
from .tls import TlsSocket, client_context

#: Limit on the requests queued for one node, counting each member of a group.
MAX_QUEUE = 4096
#: Limit on the bytes of large commands queued for one node, so that a hung node cannot exhaust memory.
MAX_QUEUE_BYTES = 32 * 1024 * 1024
LARGE_COMMAND = 65536
MAX_BATCH_REQUESTS = 256
MAX_BATCH_BYTES = 8 * 1024 * 1024
#: Python allocates this much for every read. From 128 KiB on, malloc would map and unmap memory each time.
RECEIVE_BYTES = 65536
#: A node counts as near for NEAR_FOR_SEC after a reply within NEAR_SEC. Batches to a near node do not overlap, which
#: saves CPU and costs little latency.
NEAR_SEC, NEAR_FOR_SEC = 0.005, 2.0
#: If a reply has been outstanding this long, the node may be hung, so no further batch is sent.
OVERLAP_UNTIL_SEC = 0.25
RECONNECT_MIN_SEC, RECONNECT_MAX_SEC = 0.05, 0.5
#: Errors that Redis returns before executing anything, so the command definitely did not run.
_NOT_EXECUTED: tuple[str, ...] = (
    "LOADING",
    "MISCONF",
    "READONLY",
    "OOM",
    "NOPERM",
    "NOAUTH",
    "WRONGPASS",
    "MASTERDOWN",
)
_NOT_EXECUTED += ("BUSY", "NOSCRIPT", "NOREPLICAS", "TRYAGAIN", "UNVERIFIED")
NO_SCRIPT = Failed("noscript", True)


def classify(problem: Exception) -> Failed:
    """Convert an error reply to a stable reason, noting whether the command definitely did not run."""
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
    if code in _NOT_EXECUTED:
        return Failed(code.lower(), True)
    return Failed("script_error" if isinstance(problem, (ResponseError, hiredis.ReplyError)) else "protocol", False)


def _large_bytes(command: Command) -> int:
    return command.size if command.size > LARGE_COMMAND and command.requests == 1 else 0


def _with_scripts(unknown: list[tuple[Command, Script]]) -> list[Command]:
    """Build a batch that loads the missing scripts and retries each command once.

    If Redis refuses to load a script, the commands fail with that error instead of NOSCRIPT.
    """
    refusals: list[Failed] = []

    def loaded(outcome: Outcome) -> None:
        if isinstance(outcome, Failed) and outcome.certain:
            refusals.append(outcome)

    def repeated(command: Command, outcome: Outcome) -> None:
        command.end(refusals[0] if refusals and outcome == NO_SCRIPT else outcome)

    deadline = max(command.deadline for command, _script in unknown)
    sources = {script.source for _command, script in unknown}
    loads = [plain_command(("SCRIPT", "LOAD", source), deadline, loaded) for source in sources]
    return loads + [replace(one, script=None, watcher=None, done=partial(repeated, one)) for one, _script in unknown]


class TlsConnection(SSLConnection):
    """redis-py's TLS connection on a ``TlsSocket``. ``context`` verifies the node and presents our certificate."""

    def __init__(self, context: ssl.SSLContext, **options: Any) -> None:
        super().__init__(**options)
        self._context = context

    def _wrap_socket_with_ssl(self, sock: socket.socket) -> TlsSocket:
        return TlsSocket(sock, self._context, self.host)


@dataclass(slots=True)
class _Sent:
    """A sent command whose reply is due by ``until``, the latest deadline of its batch.

    ``command`` is set to None when it times out.
    """

    command: Command | None
    at: float
    until: float


class NodeLink:
    """The connection to one node. Thread-safe; ``start`` must be called after any fork."""

    def __init__(
        self,
        name: str,
        address: Address,
        access: RedisAccess,
        timeout_sec: float,
        on_connect: Callable[[str | None], None] = lambda _failure: None,
        overlap: bool = False,
    ) -> None:
        self.name = name
        self._address, self._access, self._timeout = address, access, timeout_sec
        self._on_connect = on_connect
        self._queue: queue.SimpleQueue[Command | None] = queue.SimpleQueue()
        self._queued_requests, self._queued_bytes, self._queued_lock = 0, 0, BriefLock()
        self._stopped = False
        #: Incremented on each reconnect, and therefore whenever the node has restarted.
        self.generation = 0
        self._connection: Connection | None = None
        self._replies = hiredis.Reader()
        self._sent: deque[_Sent] = deque()
        self._overlap, self._near_until = overlap, 0.0
        #: A socket pair that ``submit`` writes to, to wake the link's thread from poll().
        self._wakeup: tuple[socket.socket, ...] = ()
        self._polling = False
        self._retry_at, self._pause, self._last_failure = 0.0, RECONNECT_MIN_SEC, "connect"
        self._thread = threading.Thread(target=self._run, name=f"link-{name}", daemon=True)

    def start(self) -> None:
        if self._overlap:
            self._wakeup = socket.socketpair()
        self._thread.start()

    def stop(self) -> None:
        """Stop the thread after the commands already queued. Later commands fail."""
        self._stopped = True
        self._queue.put(None)

    def submit(self, command: Command) -> None:
        """Queue a command; never blocks. ``done`` is called exactly once, from this link's thread or from here."""
        if self._stopped or not self._has_room(command):
            command.end(Failed("queue_full", True))
            return
        self._queue.put(command)
        if self._polling:
            self._polling = False
            with contextlib.suppress(OSError):  # the link may have stopped and closed the socket
                self._wakeup[1].send(b".")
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

    def _dequeued(self, command: Command) -> None:
        with self._queued_lock:
            self._queued_requests -= command.requests
            self._queued_bytes -= _large_bytes(command)

    def _run(self) -> None:
        running = True
        while running:
            batch, running = self._take()
            if batch:
                self._exchange(batch)
        self._drop()
        self._refuse_queued()
        for end in self._wakeup:
            end.close()

    def _refuse_queued(self) -> None:
        while True:
            try:
                command = self._queue.get_nowait()
            except queue.Empty:
                return
            if command is not None:
                self._dequeued(command)
                command.end(Failed("queue_full", True))

    def _take(self) -> tuple[list[Command], bool]:
        """Wait for a command, then fill a batch from the queue. The flag is False once the link has been stopped."""
        batch: list[Command] = []
        size = requests = 0
        try:
            command = self._queue.get()
            now = time.monotonic()
            while command is not None:
                self._dequeued(command)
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
        """Yield each command with its wire encoding. One that cannot be encoded fails without affecting the others."""
        for command in commands:
            try:
                yield command, hiredis.pack_command(command.args)
            except Exception:  # this thread must survive any error
                LOG.exception("LINK_ERROR", extra={"fields": {"node": self.name}})
                command.reject("protocol")

    def _exchange(self, batch: list[Command]) -> None:
        connection, failure = self._connected()
        if connection is None:
            for command in batch:
                command.end(failure)
            return
        # Read the socket directly, because redis-py's reader would dominate the CPU cost. This is safe: redis-py has
        # read only the handshake.
        wire: Any = connection._sock
        unknown: list[tuple[Command, Script]] = []
        try:
            self._send(wire, batch)
            while self._sent:
                outcome = self._receive(wire, self._overlap and not unknown)
                sent = self._sent.popleft()
                if (now := time.monotonic()) - sent.at < NEAR_SEC:
                    self._near_until = now + NEAR_FOR_SEC
                if answered := sent.command:
                    if isinstance(outcome, Failed) and outcome == NO_SCRIPT and answered.script is not None:
                        unknown.append((answered, answered.script))
                    else:
                        answered.end(outcome)
                if unknown and not self._sent:
                    again, unknown = _with_scripts(unknown), []
                    self._send(wire, again)
        except Exception as error:
            # Replies were lost, so the connection is out of sync. Commands already sent may have run.
            self._drop()
            reason = "timeout" if isinstance(error, (RedisTimeout, TimeoutError)) else "reset"
            if not isinstance(error, (RedisError, OSError)):
                # Log and continue. If this thread died, the process would lose the node for good.
                LOG.exception("LINK_ERROR", extra={"fields": {"node": self.name}})
            for command, _script in unknown:
                command.end(Failed(reason, True))
            while self._sent:
                if lost := self._sent.popleft().command:
                    lost.end(Failed(reason, False))

    def _send(self, wire: Any, batch: list[Command]) -> None:
        now = time.monotonic()
        live: list[Command] = []
        # Check deadlines and generations now, since connecting takes time and changes the generation.
        for command in batch:
            if command.deadline <= now:
                command.reject("timeout")
            elif command.generation not in (None, self.generation):
                command.end(Failed("reconnected", True))
            else:
                live.append(command)
        if packed := list(self._packed(live)):
            latest = max([command.last_deadline or command.deadline for command in live])
            self._sent.extend([_Sent(command, now, latest) for command, _data in packed])
            wire.settimeout(max(0.01, latest - now))
            wire.sendall(b"".join([data for _command, data in packed]))

    def _receive(self, wire: Any, overlap: bool) -> Outcome:
        """The next reply. Error replies are returned as Failed and leave the connection usable."""
        while (reply := self._replies.gets()) is False:  # False means incomplete; RESP2 has no booleans
            if overlap and self._sent[0].at > self._near_until and self._overlap_left() > 0:
                self._read_or_send(wire)
                continue
            until = min([sent.until for sent in self._sent if sent.command], default=0.0)
            if not self._read(wire, max(0.01, until - time.monotonic())):
                self._time_out(until)
        return classify(reply) if isinstance(reply, Exception) else Answer(reply)

    def _read(self, wire: Any, seconds: float) -> bool:
        """Feed data from the socket to the reply parser. Return False if none arrives within ``seconds``."""
        wire.settimeout(seconds)
        try:
            data = wire.recv(RECEIVE_BYTES)
        except BlockingIOError:
            return False
        except TimeoutError as error:
            if error.errno:  # the kernel has given up on the connection
                raise
            return False
        if not data:
            raise RedisConnectionError("the node closed the connection")
        self._replies.feed(data)
        return True

    def _time_out(self, until: float) -> None:
        """Fail the batch that was due by ``until``. Keep the connection if another batch still has time left."""
        if all(sent.until <= until for sent in self._sent if sent.command):
            raise TimeoutError
        for sent in self._sent:
            if sent.command and sent.until <= until:
                command, sent.command = sent.command, None
                command.end(Failed("timeout", False))

    def _overlap_left(self) -> float:
        """Seconds left in which to send another batch. 0 if a large command is queued: writing it would block reads."""
        if self._stopped or self._queued_bytes or len(self._sent) >= MAX_BATCH_REQUESTS:
            return 0.0
        return min(self._sent[0].at + OVERLAP_UNTIL_SEC, self._sent[0].until) - time.monotonic()

    def _read_or_send(self, wire: Any) -> None:
        if not self._queue.empty():
            batch, running = self._take()
            if not running:
                self._queue.put(None)
            self._send(wire, batch)
        elif not self._read(wire, 0.0):  # read before polling: poll misses data buffered by TLS
            self._polling = True  # before the queue is checked, so that no command is missed
            if self._queue.empty():
                poll = select.poll()
                poll.register(wire.fileno(), select.POLLIN)
                poll.register(self._wakeup[0].fileno(), select.POLLIN)
                if self._wakeup[0].fileno() in dict(poll.poll(max(1.0, 1000 * self._overlap_left()))):
                    self._wakeup[0].recv(4096)
            self._polling = False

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
        except Exception as error:  # any error means unreachable, and must not kill this thread
            if connection is not None:
                connection.disconnect()
            known = classify(error)
            hung = isinstance(error, (RedisTimeout, TimeoutError))
            self._last_failure = known.reason if known.certain else "timeout" if hung else "connect"
            self._retry_at = time.monotonic() + self._pause
            self._pause = min(self._pause * 2, RECONNECT_MAX_SEC)
            self._on_connect(f"{type(error).__name__}: {error}")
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
        # Reload for each connection, to pick up renewed certificates.
        context = client_context(self._access.ca_file, self._access.cert_file, self._access.key_file)
        return TlsConnection(context, **options)

    def _drop(self) -> None:
        if self._connection is not None:
            self._connection.disconnect()
            self._connection = None
