"""The base of the fake app instances behind an edge."""

import json
from http.server import BaseHTTPRequestHandler


class FakeInstance(BaseHTTPRequestHandler):
    """Passes the edge's readiness checks for both modes. A subclass answers every other GET in `read`."""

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

    def read(self) -> None:
        raise NotImplementedError

    def log_message(self, *_: object) -> None:
        pass
