"""The base of the fake app instances behind an edge."""

import json
from abc import ABC, abstractmethod
from http.server import BaseHTTPRequestHandler


class FakeInstance(BaseHTTPRequestHandler, ABC):
    """Passes the edge's readiness checks for both modes."""

    def do_GET(self) -> None:
        mode, _, domain = self.headers.get("Host", "").partition(".")
        if (self.path, domain) != ("/health", "edge"):
            self.read()
            return
        body = json.dumps({"status": "READY", "mode": mode}).encode()
        self.send_response(200)
        self.send_header("Content-Length", str(len(body)))
        self.end_headers()
        self.wfile.write(body)

    @abstractmethod
    def read(self) -> None:
        """Answer any other GET."""

    def log_message(self, *_: object) -> None:
        pass
