"""How a monitor is asked: Prometheus and Alertmanager want the same name and password."""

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
        # Never through a proxy of the environment: these are our own hosts, and Python ignores networks in no_proxy.
        secure = urllib.request.HTTPSHandler(context=ssl.create_default_context(cafile=ca_file or None))
        self.opener = urllib.request.build_opener(urllib.request.ProxyHandler({}), secure)
        self.login = "Basic " + base64.b64encode(f"{username}:{password}".encode()).decode()

    def page(self, path: str, method: str = "GET", said: Any = None) -> str:
        """Raises OSError; what it did not like is in the answer."""
        headers = {"Authorization": self.login, "Content-Type": "application/json"}
        data = None if said is None else json.dumps(said).encode()
        request = urllib.request.Request(self.url + path, data, headers, method=method)
        with self.opener.open(request, timeout=SECONDS) as answer:
            return str(answer.read(), "utf-8")

    def json(self, path: str, method: str = "GET", said: Any = None) -> Any:
        """Raises OSError, and ValueError if it is none."""
        return json.loads(self.page(path, method, said))

    def ask(self, expression: str) -> list[tuple[dict[str, str], float]]:
        """What Prometheus answers now: labels and value of each series."""
        said = self.json("/api/v1/query?" + urllib.parse.urlencode({"query": expression}))
        return [(one["metric"], float(one["value"][1])) for one in said["data"]["result"]]
