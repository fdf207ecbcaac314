"""Sends a request to one edge after another until it is answered, and never repeats a write unless that is safe.

Built on http.client because that separates connecting from sending: only a request that was never sent is certain to have had no effect.
"""

import contextlib
import http.client
import json
import os
import random
import select
import ssl
import time
from collections import deque
from collections.abc import Mapping, Sequence
from dataclasses import dataclass
from typing import Any
from urllib.parse import urlsplit

from .errors import ConditionFailed, HoldfastError, OutcomeUnknown, RateLimited, Refused, Unavailable

CP_PORT = 5001
#: So that an edge that went silent leaves time to try the others.
CONNECT_SECONDS, RESPONSE_SECONDS = 2.0, 5.0
#: With these codes the service promises that nothing was written.
NOT_APPLIED = ("no_quorum", "fenced", "unavailable")


@dataclass(frozen=True)
class Response:
    status: int
    headers: http.client.HTTPMessage
    body: bytes

    def json(self) -> dict[str, Any]:
        """Empty unless the body is a JSON object, as from a load balancer's error page."""
        with contextlib.suppress(ValueError):
            if isinstance(found := json.loads(self.body), dict):
                return found
        return {}


class Edge:
    """One address, with its idle connections."""

    def __init__(self, url: str, tls: ssl.SSLContext) -> None:
        parts = urlsplit(url if "://" in url else f"https://{url}")
        if parts.scheme not in ("http", "https") or not parts.hostname or parts.path.strip("/") or parts.query or parts.username:
            raise ValueError(f"{url!r} is not an edge's address, such as https://kv.example.net:{CP_PORT}")
        self.url, self._host, self._port = url, parts.hostname, parts.port or (None if "://" in url else CP_PORT)
        self._tls = tls if parts.scheme == "https" else None
        self._idle: deque[http.client.HTTPConnection] = deque()
        self._pid = os.getpid()

    def send(self, method: str, target: str, body: bytes | None, headers: Mapping[str, str], seconds: float) -> Response:
        """Raises Unavailable if the request was not sent, and OutcomeUnknown if it got no complete response."""
        connection = self._connection(min(seconds, CONNECT_SECONDS))
        try:
            connection.sock.settimeout(min(seconds, RESPONSE_SECONDS))
            with contextlib.suppress(ConnectionError, ssl.SSLEOFError):  # a refusal may arrive before a large body has been sent
                connection.request(method, target, body, headers)
            received = connection.getresponse()
            response = Response(received.status, received.headers, received.read())
        except (OSError, http.client.HTTPException) as error:
            connection.close()
            raise OutcomeUnknown(f"{self.url} did not answer: {error!r}") from None
        if not received.will_close:
            self._idle.append(connection)
        return response

    def close(self) -> None:
        with contextlib.suppress(IndexError):
            while True:
                self._idle.pop().close()

    def _connection(self, seconds: float) -> http.client.HTTPConnection:
        if self._pid != os.getpid():  # after a fork, parent and child would read each other's responses
            self._idle, self._pid = deque(), os.getpid()
        with contextlib.suppress(IndexError):
            while True:
                connection = self._idle.pop()
                if not _was_closed(connection):
                    return connection
                connection.close()
        if self._tls:
            connection = http.client.HTTPSConnection(self._host, self._port, timeout=seconds, context=self._tls)
        else:
            connection = http.client.HTTPConnection(self._host, self._port, timeout=seconds)
        try:
            connection.connect()
        except OSError as error:
            connection.close()
            code = "certificate" if isinstance(error, ssl.SSLCertVerificationError) else ""
            raise Unavailable(f"cannot connect to {self.url}: {error}", code) from None
        return connection


class Transport:
    """Thread-safe. Stays with an edge for as long as it serves."""

    def __init__(self, urls: Sequence[str], token: str, ca_file: str | os.PathLike[str] | None, timeout: float) -> None:
        token = token.strip("\ufeff \t\r\n")
        if not urls or not token or not (token.isascii() and token.isprintable()):
            raise ValueError("a token is one line of ASCII text" if urls else "at least one edge's address is required")
        tls = ssl.create_default_context(cafile=ca_file)
        self._edges, self._preferred = [Edge(url, tls) for url in urls], 0
        self._authorization, self.timeout = {"Authorization": f"Bearer {token}"}, timeout

    def request(self, method: str, target: str, body: bytes | None, headers: Mapping[str, str], repeatable: bool) -> Response:
        """A success, or the 404 of a missing key. `repeatable`: the request may be sent again although it may have been applied."""
        deadline, count = time.monotonic() + self.timeout, len(self._edges)
        unknown: OutcomeUnknown | None = None
        failures: dict[str, HoldfastError] = {}
        number, attempts = self._preferred, 0
        while True:
            edge, attempts = self._edges[number], attempts + 1
            pause = 0.0 if attempts % count else backoff(attempts // count)
            try:
                seconds = max(deadline - time.monotonic(), 1.0)
                return _checked(edge.send(method, target, body, {**headers, **self._authorization}, seconds), edge.url)
            except RateLimited as error:
                failures[edge.url], pause = error, error.retry_after
            except (Unavailable, OutcomeUnknown) as error:
                failures[edge.url] = error
                number = self._preferred = (number + 1) % count
                if isinstance(error, OutcomeUnknown) and method != "GET":
                    unknown = error
                    if not repeatable:
                        raise
            except HoldfastError as error:
                raise unknown or error from None  # the earlier attempt may be the reason why a condition now fails
            last = failures[edge.url]
            if len(failures) == count and all(each.code == "certificate" for each in failures.values()):
                raise unknown or Refused(f"{last}. Give the deployment's CA certificate, and a name that is in the edge's", last.code)
            if time.monotonic() + pause >= deadline:
                summary = Unavailable("; ".join(map(str, failures.values())), last.code, last.reason)
                raise unknown or (last if isinstance(last, RateLimited) else summary)
            time.sleep(pause)

    def close(self) -> None:
        for edge in self._edges:
            edge.close()


def backoff(failures: int) -> float:
    """Seconds to wait: exponential with jitter, up to one."""
    return random.uniform(0.5, 1) * min(1.0, 0.01 * 2.0 ** min(failures, 10))


def _checked(response: Response, url: str) -> Response:
    if response.status == 200:
        return response
    fields = response.json()
    described = fields["error"] if isinstance(fields.get("error"), dict) else {}
    code, reason = described.get("code", ""), fields.get("reason", "")
    message = f"{url} answered {response.status} {code}: {described.get('message', 'not a response of Holdfast')}"
    if response.status == 404:
        if reason == "no_key":
            return response
        raise Refused(f"{url} does not serve /v1/kv. Check the address, or upgrade the deployment", "not_supported")
    if response.status == 412:
        raise ConditionFailed(message, code)
    if response.status == 429:
        limited = RateLimited(message, code)
        with contextlib.suppress(ValueError):
            limited.retry_after = max(1, int(response.headers.get("Retry-After", "")))
        raise limited
    if code in NOT_APPLIED:
        raise Unavailable(message, code, reason)
    raise (OutcomeUnknown if response.status >= 500 else Refused)(message, code, reason)


def _was_closed(connection: http.client.HTTPConnection) -> bool:
    """An idle connection is readable only if its peer has closed it."""
    if not hasattr(select, "poll"):  # Windows. Elsewhere select fails on descriptors above 1023
        return bool(select.select([connection.sock], [], [], 0)[0])
    poll = select.poll()
    poll.register(connection.sock, select.POLLIN)
    return bool(poll.poll(0))
