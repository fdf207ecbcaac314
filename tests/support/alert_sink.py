"""Stands in for chat, pagers and a mail server on loopback, and records what Alertmanager sends."""

import email
import email.policy
import json
import socketserver
import threading
from http.server import BaseHTTPRequestHandler, ThreadingHTTPServer

from tests.support import waiting


class Webhook(BaseHTTPRequestHandler):
    def do_POST(self):
        """Record the request. If the path starts with a number, respond with that status and echo the path."""
        self.server.received.append((self.path, json.loads(self.rfile.read(int(self.headers["Content-Length"])))))
        status = self.path.split("/")[1]
        self.send_response(int(status) if status.isdigit() else 200)
        self.end_headers()
        self.wfile.write(f"Cannot POST {self.path}".encode() if status.isdigit() else b"ok")

    def log_message(self, *_):
        pass


class Smtp(socketserver.StreamRequestHandler):
    def handle(self):
        self.wfile.write(b"220 localhost\r\n")
        for line in self.rfile:
            if line.startswith(b"DATA"):
                self.wfile.write(b"354 go on\r\n")
                mail = email.message_from_bytes(
                    b"".join(iter(self.rfile.readline, b".\r\n")), policy=email.policy.default
                )
                self.server.received.append(
                    ("mail", {"subject": str(mail["Subject"]), "html": mail.get_body().get_content()})
                )
            self.wfile.write(b"221 bye\r\n" if line.startswith(b"QUIT") else b"250 ok\r\n")


class Sink:
    def __init__(self, address="127.0.0.1", port=0):
        self.received = []
        self.servers = [
            ThreadingHTTPServer((address, port), Webhook),
            socketserver.ThreadingTCPServer(("127.0.0.1", 0), Smtp),
        ]
        for server in self.servers:
            server.received, server.daemon_threads = self.received, True
            threading.Thread(target=server.serve_forever, args=(0.05,), daemon=True).start()
        self.url = f"http://{address}:{self.servers[0].server_address[1]}"
        self.smarthost = f"127.0.0.1:{self.servers[1].server_address[1]}"

    def close(self):
        for server in self.servers:
            server.shutdown()
            server.server_close()

    def wait_for(self, path, containing, seconds=20, count=1):
        """Wait until `count` messages to `path` contain the text `containing`, and return the last of those."""

        def found():
            return [body for at, body in list(self.received) if at == path and containing in str(body)][count - 1 :]

        try:
            return waiting.wait_for(f"a message containing {containing} arrives at {path}", found, seconds)[0]
        except AssertionError as error:
            error.add_note(f"received: {self.received}")
            raise
