"""Sends a request to one edge after another until it is answered, and never repeats a write unless that is safe."""

import contextlib
import os
import random
import ssl
import time
from collections.abc import Mapping, Sequence

from .endpoint import Endpoint, Response
from .errors import ConditionFailed, HoldfastError, OutcomeUnknown, RateLimited, Refused, Unavailable

#: Outlasts a planned switchover between distant regions (about 15 s, plus the DNS TTL), even from a busy control machine.
DEFAULT_TIMEOUT_SECONDS = 60
#: With these codes the service promises that nothing was written.
NOT_APPLIED = ("no_quorum", "fenced", "unavailable")


class Transport:
    """Thread-safe. Stays with an edge for as long as it serves."""

    def __init__(self, urls: Sequence[str], token: str, ca_file: str | os.PathLike[str] | None, timeout: float) -> None:
        token = token.strip("\ufeff \t\r\n")
        if not urls or not token or not (token.isascii() and token.isprintable()):
            raise ValueError("a token is one line of ASCII text" if urls else "at least one edge's address is required")
        tls = ssl.create_default_context(cafile=ca_file)
        self._endpoints, self._preferred = [Endpoint(url, tls) for url in urls], 0
        self._authorization, self.timeout = {"Authorization": f"Bearer {token}"}, timeout

    def request(self, method: str, target: str, body: bytes | None, headers: Mapping[str, str], repeatable: bool) -> Response:
        """A success, or the 404 of a missing key. `repeatable`: the request may be sent again although it may have been applied."""
        deadline, count = time.monotonic() + self.timeout, len(self._endpoints)
        unknown: OutcomeUnknown | None = None
        failures: dict[str, HoldfastError] = {}
        number, attempts = self._preferred, 0
        while True:
            endpoint, attempts = self._endpoints[number], attempts + 1
            pause = 0.0 if attempts % count else backoff(attempts // count)
            try:
                seconds = max(deadline - time.monotonic(), 1.0)
                response = endpoint.send(method, target, body, {**headers, **self._authorization}, seconds)
                if response.edge_failed:  # also if this request is not retried
                    self._preferred = (number + 1) % count
                return _checked(response, endpoint.url)
            except RateLimited as error:
                failures[endpoint.url], pause = error, error.retry_after
            except (Unavailable, OutcomeUnknown) as error:
                failures[endpoint.url] = error
                number = self._preferred = (number + 1) % count
                if isinstance(error, OutcomeUnknown) and method != "GET":
                    unknown = error
                    if not repeatable:
                        raise
            except HoldfastError as error:
                raise unknown or error from None  # the earlier attempt may be the reason why a condition now fails
            last = failures[endpoint.url]
            if len(failures) == count and all(each.code == "certificate" for each in failures.values()):
                raise unknown or Refused(f"{last}. Give the deployment's CA certificate, and a name that is in the edge's", last.code)
            if time.monotonic() + pause >= deadline:
                summary = Unavailable("; ".join(map(str, failures.values())), last.code, last.reason)
                raise unknown or (last if isinstance(last, RateLimited) else summary)
            time.sleep(pause)

    def close(self) -> None:
        for endpoint in self._endpoints:
            endpoint.close()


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
