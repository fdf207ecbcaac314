"""A temporary redis-server for inspecting a restored directory. It listens only on a private Unix socket.

It neither replicates nor rewrites the AOF. It loads the AOF as a node would, and treats a truncated one as an error.
"""

from __future__ import annotations

import contextlib
import shutil
import signal
import socket
import subprocess
import tempfile
import time
from pathlib import Path
from typing import Any, BinaryIO

from .errors import Refused

_OPTIONS = (
    *("--port", "0", "--daemonize", "no", "--save", "", "--appendonly", "yes", "--appendfsync", "always"),
    *("--aof-load-truncated", "no", "--aof-timestamp-enabled", "yes", "--auto-aof-rewrite-percentage", "0"),
    *("--maxmemory-policy", "noeviction", "--hash-max-listpack-value", "2048", "--unixsocketperm", "700"),
)
START_SEC, STOP_SEC = 600.0, 60.0


class UnixConnection:
    """A minimal Redis client for a Unix socket. Raises Refused."""

    def __init__(self) -> None:
        self._socket: socket.socket | None = None
        self._file: BinaryIO

    def _try_connect(self, path: Path) -> bool:
        sock = socket.socket(socket.AF_UNIX)
        try:
            sock.settimeout(STOP_SEC)
            sock.connect(str(path))
            self._socket, self._file = sock, sock.makefile("rb")
            return bool(self.ask((("PING",),)) == [b"PONG"])
        except (OSError, Refused):
            sock.close()
            return False

    def ask(self, commands: tuple[tuple[Any, ...], ...]) -> list[Any]:
        """Pipeline the commands and return their replies in order. Raises Refused on an error reply."""
        out = bytearray()
        for command in commands:
            words = [w if isinstance(w, bytes) else str(w).encode() for w in command]
            out += b"*%d\r\n" % len(words) + b"".join(b"$%d\r\n%s\r\n" % (len(w), w) for w in words)
        if self._socket is None:
            raise Refused("the temporary Redis is not running", "use it inside `with`")
        self._socket.sendall(out)
        return [self._reply() for _ in commands]

    def _reply(self) -> Any:
        line = self._file.readline()
        if not line.endswith(b"\r\n"):
            raise Refused("the temporary Redis closed its connection", "check for an out-of-memory kill (dmesg)")
        kind, rest = line[:1], line[1:-2]
        if kind == b"$":
            return None if rest == b"-1" else self._file.read(int(rest) + 2)[:-2]
        if kind == b"*":
            return [self._reply() for _ in range(int(rest))]
        if kind == b"-":
            raise Refused(f"the temporary Redis returned {rest.decode('utf-8', 'replace')}", "check the restored data")
        return int(rest) if kind == b":" else rest


class ScratchNode(UnixConnection):
    """A context manager that starts and stops the server. ``load_sec`` is its startup time. Raises Refused."""

    def __init__(self, directory: Path) -> None:
        super().__init__()
        program = shutil.which("redis-server")
        if program is None:
            raise Refused("redis-server is not installed", "install redis-server (Debian), version 7 or later")
        self._program, self._directory = program, directory
        self.load_sec = 0.0

    def __enter__(self) -> ScratchNode:
        self._private = Path(tempfile.mkdtemp(prefix="holdfast-scratch-"))
        path, log = self._private / "redis.sock", self._private / "log"
        started = time.monotonic()
        with log.open("wb") as out:
            command = [self._program, "--dir", str(self._directory.resolve()), "--unixsocket", str(path), *_OPTIONS]
            self._process = subprocess.Popen(command, stdout=out, stderr=out)  # noqa: S603 - no shell, trusted arguments
        with contextlib.suppress(OSError):  # make the OOM killer choose this process over a real node
            Path(f"/proc/{self._process.pid}/oom_score_adj").write_text("1000", encoding="ascii")
        try:
            while True:
                code = self._process.poll()
                if code == -signal.SIGKILL:
                    raise Refused(
                        f"Redis was killed while loading {self._directory}, probably for lack of memory",
                        "free or add memory, or use a larger machine; this does not mean that the backup is damaged",
                    )
                if code is not None:
                    log_tail = log.read_text(errors="replace").strip().splitlines()[-3:]
                    raise Refused(
                        f"Redis cannot load {self._directory}: {' / '.join(log_tail)}",
                        "restore again, to an earlier time",
                    )
                if time.monotonic() - started > START_SEC:
                    raise Refused(f"Redis did not load {self._directory} within {START_SEC:.0f} s", "check the disk")
                if self._try_connect(path):
                    break
                time.sleep(0.02)
        except BaseException:
            self._stop()
            raise
        self.load_sec = time.monotonic() - started
        return self

    def __exit__(self, *_exception: object) -> None:
        self._stop()

    def _stop(self) -> None:
        if self._socket is not None:
            self._socket.close()
        self._process.terminate()
        try:
            self._process.wait(STOP_SEC)
        except subprocess.TimeoutExpired:
            self._process.kill()
            self._process.wait()
        shutil.rmtree(self._private, ignore_errors=True)


class AttachedNode(UnixConnection):
    """Connects to a temporary Redis that the caller has started, for containers whose image has no redis-server."""

    def __init__(self, path: Path) -> None:
        super().__init__()
        self._path = path

    def __enter__(self) -> AttachedNode:
        if not self._try_connect(self._path):
            raise Refused(f"no Redis is listening at {self._path}", "start one on the restored directory first")
        return self

    def __exit__(self, *_exception: object) -> None:
        if self._socket is not None:
            self._socket.close()
