"""An HTTP client for a monitor's Prometheus or Alertmanager, which share the same credentials."""

import base64
import json
import ssl
import urllib.parse
import urllib.request
from typing import Any

SECONDS = 20


class Monitor:
    def __init__(self, url: str, username: str, password: str, ca_file: str) -> None:
        self.url = url
        # Ignore proxy environment variables: the monitors are our own hosts, and Python does not support networks in
        # no_proxy.
        secure = urllib.request.HTTPSHandler(context=ssl.create_default_context(cafile=ca_file or None))
        self.opener = urllib.request.build_opener(urllib.request.ProxyHandler({}), secure)
        self.login = "Basic " + base64.b64encode(f"{username}:{password}".encode()).decode()

    def page(self, path: str, method: str = "GET", body: Any = None) -> str:
        """Returns the response body. Raises OSError, also for an HTTP error status."""
        headers = {"Authorization": self.login, "Content-Type": "application/json"}
        data = None if body is None else json.dumps(body).encode()
        request = urllib.request.Request(self.url + path, data, headers, method=method)  # noqa: S310 - a monitor's URL
        with self.opener.open(request, timeout=SECONDS) as response:
            return str(response.read(), "utf-8")

    def json(self, path: str, method: str = "GET", body: Any = None) -> Any:
        """Returns the parsed response. Raises OSError, or ValueError if it is not JSON."""
        return json.loads(self.page(path, method, body))

    def ask(self, expression: str) -> list[tuple[dict[str, str], float]]:
        """Runs an instant query, and returns the labels and value of each series."""
        body = self.json("/api/v1/query?" + urllib.parse.urlencode({"query": expression}))
        return [(one["metric"], float(one["value"][1])) for one in body["data"]["result"]]
