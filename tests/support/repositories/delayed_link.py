"""A TCP relay that adds a round-trip time. It does not model TCP's slow start, packet loss or limited bandwidth."""

import contextlib
import math
import queue
import socket
import socketserver
import threading
import time
from collections.abc import Iterator


class Relay(socketserver.BaseRequestHandler):
    def handle(self) -> None:
        time.sleep(self.server.round_trip)  # TCP's handshake
        with contextlib.suppress(OSError), socket.create_connection(self.server.target) as upstream:
            threading.Thread(target=self.forward, args=(self.request, upstream), daemon=True).start()
            self.forward(upstream, self.request)

    def forward(self, source: socket.socket, sink: socket.socket) -> None:
        in_flight: queue.SimpleQueue = queue.SimpleQueue()
        threading.Thread(target=self.receive, args=(source, in_flight), daemon=True).start()
        with contextlib.suppress(OSError):
            sink.setsockopt(socket.IPPROTO_TCP, socket.TCP_NODELAY, 1)
            for due, data in iter(in_flight.get, None):
                time.sleep(max(0, due - time.monotonic()))
                sink.sendall(data)
            sink.shutdown(socket.SHUT_RDWR)

    def receive(self, source: socket.socket, in_flight: queue.SimpleQueue) -> None:
        received = 0
        with contextlib.suppress(OSError):
            while received < self.server.cut_after_bytes and (data := source.recv(1 << 16)):
                if received < self.server.silent_after_bytes:
                    in_flight.put((time.monotonic() + self.server.round_trip / 2, data))
                received += len(data)
        in_flight.put(None)


class DelayedLink(socketserver.ThreadingTCPServer):
    allow_reuse_address = daemon_threads = True
    request_queue_size = 1024
    #: Fault injection: close or stall each connection after it has carried this many bytes.
    cut_after_bytes = silent_after_bytes = math.inf


@contextlib.contextmanager
def delayed(server, milliseconds: float, port: int = 0) -> Iterator[DelayedLink]:
    """Start a delaying relay in front of a server from servers.py. Connect to the relay's `url` instead of the server's."""
    with DelayedLink((server.address, port), Relay) as link:
        link.target, link.round_trip = (server.address, server.port), milliseconds / 1000
        link.url = server.url.replace(f":{server.port}/", f":{link.server_address[1]}/")
        threading.Thread(target=link.serve_forever, args=(0.05,), daemon=True).start()
        try:
            yield link
        finally:
            link.shutdown()
