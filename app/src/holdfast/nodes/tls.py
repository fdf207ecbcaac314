"""TLS to a node, over memory buffers instead of OpenSSL's own socket I/O.

OpenSSL keeps an error queue per thread, and Python's ssl module does not clear it before reading or writing
(python/cpython#148594; seen with Python 3.13 and OpenSSL 3.5). Greenlets share a thread, so one broken connection would
make all the others fail. With memory buffers OpenSSL does no I/O and so queues no I/O errors; asyncio works the same
way.
"""

from __future__ import annotations

import socket
import ssl
import time
from collections.abc import Callable
from typing import Any

RECEIVE_BYTES = 65536
#: How much to encrypt at a time. A TLS record holds only 16 KiB, so larger chunks would just mean larger copies.
SEND_BYTES = 65536
SMALL_BYTES = 8192


class TlsSocket:
    """A TLS client on a connected socket, with the few methods redis-py and our link need.

    The socket's timeout applies and raises TimeoutError. A broken connection raises OSError. End of stream reads as
    ``b""``, with or without a TLS close_notify. Not thread-safe.
    """

    def __init__(self, connected: socket.socket, context: ssl.SSLContext, host: str) -> None:
        self._socket = connected
        self._incoming, self._outgoing = ssl.MemoryBIO(), ssl.MemoryBIO()
        self._tls = context.wrap_bio(self._incoming, self._outgoing, server_hostname=host)
        self._complete(self._tls.do_handshake)

    def settimeout(self, seconds: float | None) -> None:
        self._socket.settimeout(seconds)

    def gettimeout(self) -> float | None:
        return self._socket.gettimeout()

    def recv(self, size: int) -> bytes:
        try:
            if not self._incoming.pending and not self._tls.pending():  # saves raising and catching SSLWantReadError
                self._fill()
            return self._complete(self._tls.read, size)
        except (ssl.SSLZeroReturnError, ssl.SSLEOFError):
            return b""

    def recv_into(self, buffer: Any) -> int:
        data = self.recv(len(buffer))
        buffer[: len(data)] = data
        return len(data)

    def sendall(self, data: bytes) -> None:
        """The timeout applies to the whole of ``data``, however slowly the peer reads."""
        if len(data) <= SEND_BYTES:
            self._write(memoryview(data))
            return
        view, seconds = memoryview(data), self._socket.gettimeout()
        end = None if seconds is None else time.monotonic() + seconds
        for start in range(0, len(view), SEND_BYTES):
            if end is not None and start:
                self._socket.settimeout(max(0.001, end - time.monotonic()))
            self._write(view[start : start + SEND_BYTES])
        self._socket.settimeout(seconds)

    def _write(self, part: memoryview) -> None:
        while part:
            part = part[self._complete(self._tls.write, part) :]

    def shutdown(self, how: int) -> None:
        self._socket.shutdown(how)

    def close(self) -> None:
        self._socket.close()

    def fileno(self) -> int:
        return self._socket.fileno()

    def _complete[Result](self, step: Callable[..., Result], *arguments: Any) -> Result:
        """Run ``step``, carrying bytes between OpenSSL and the socket until it needs no more of them."""
        while True:
            try:
                result = step(*arguments)
            except ssl.SSLWantReadError:
                self._flush()
                self._fill()
            else:
                self._flush()
                return result

    def _fill(self) -> None:
        if data := self._socket.recv(RECEIVE_BYTES):
            self._incoming.write(data)
        else:
            self._incoming.write_eof()

    def _flush(self) -> None:
        if self._outgoing.pending:
            data = self._outgoing.read()
            # gevent's sendall costs several times its send, and a small message nearly always goes out whole.
            sent = self._socket.send(data) if len(data) <= SMALL_BYTES else 0
            if sent < len(data):
                self._socket.sendall(data[sent:])


def client_context(ca_file: str | None, cert_file: str | None, key_file: str | None) -> ssl.SSLContext:
    """Build a context that requires TLS 1.2 or newer, trusts only the given CA and checks host names.

    Raises OSError if a file cannot be used.
    """
    context = ssl.create_default_context(cafile=ca_file)
    context.minimum_version = ssl.TLSVersion.TLSv1_2
    if cert_file:
        context.load_cert_chain(cert_file, key_file)
    return context
