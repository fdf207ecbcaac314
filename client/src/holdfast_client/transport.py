"""Sends a request to one edge after another until it is answered, and never repeats a write unless that is safe."""

import contextlib
import os
import random
import ssl
import threading
import time
from collections.abc import Callable, Mapping, Sequence
from dataclasses import dataclass

from . import cancellation
from .endpoint import Endpoint, Response
from .errors import ConditionFailed, HoldfastError, OutcomeUnknown, RateLimited, Refused, Unavailable

#: The default timeout outlasts a planned switchover between distant regions (about 6 s), even on busy hosts.
DEFAULT_TIMEOUT_SECONDS = 60
MAX_BACKOFF_SECONDS = 1.0
#: With these codes the service promises that nothing was written.
NOT_APPLIED = ("no_quorum", "fenced", "unavailable")
#: How long an attempt waits for a silent edge, which leaves time to try the others.
RESPONSE_SECONDS = 5.0
#: The assumed upload rate, used to extend RESPONSE_SECONDS for a request with a body. Socket buffers and proxies hide
#: the real progress.
UPLOAD_BYTES_PER_SECOND = 32_000


@dataclass(frozen=True)
class Options:
    """A request is retried for `timeout` seconds, or until `stop` is set."""

    timeout: float
    wait_out_rate_limit: bool = True
    stop: threading.Event | None = None
    #: For a long poll: the seconds for which the service may hold it. It gets that much longer, and only one attempt.
    hold: int = 0


class Transport:
    """Sends requests to the same edge until it fails, then moves to the next. Thread-safe."""

    def __init__(self, urls: Sequence[str], token: str, ca_file: str | os.PathLike[str] | None) -> None:
        if not urls:
            raise ValueError("at least one edge's address is required")
        self._authorization = _authorization(token)
        #: Returns the current token, or raises ValueError. It is called after a 401, in case of a rotation.
        self.read_token: Callable[[], str] = lambda: token
        # Check this before an error can quote a URL: a password with a comma may have been split across two URLs.
        if any("@" in url for url in urls):
            raise ValueError("an edge's address takes no user or password. Give the token separately")
        tls = ssl.create_default_context(cafile=ca_file)
        self._endpoints, self._preferred = [Endpoint(url, tls) for url in urls], 0

    def request(
        self,
        method: str,
        target: str,
        body: bytes | None,
        headers: Mapping[str, str],
        options: Options,
        repeatable: bool,
    ) -> Response:
        """Send a request with retries, and return a successful response, a conditional read's 304, or the 404 of a
        missing key.

        Any other result raises a HoldfastError. `repeatable` allows a retry even if the request may already have been
        applied.
        """
        deadline, count = time.monotonic() + options.timeout, len(self._endpoints)
        unknown: OutcomeUnknown | None = None
        failures: dict[str, HoldfastError] = {}
        number, attempts = self._preferred, 0
        allowances = [options.hold + RESPONSE_SECONDS + len(body or b"") / UPLOAD_BYTES_PER_SECOND] * count
        while True:
            endpoint, attempts = self._endpoints[number], attempts + 1
            pause = 0.0 if attempts % count else backoff(attempts // count)
            try:
                seconds = options.hold + max(deadline - time.monotonic(), 1.0)
                sent = self._authorization
                response = endpoint.send(method, target, body, {**headers, **sent}, seconds, allowances[number])
                if response.status == 401 and self._reloaded_authorization() != sent:
                    continue
                if response.edge_failed:  # send later requests to the next edge, even if this request is not retried
                    self._preferred = (number + 1) % count
                if response.status == 304 and method == "GET" and "If-None-Match" in headers:
                    return response
                return _checked(response, endpoint.url)
            except RateLimited as error:
                if not (options.wait_out_rate_limit or unknown):
                    raise
                failures[endpoint.url], pause = error, error.retry_after
            except (Unavailable, OutcomeUnknown) as error:
                failures[endpoint.url] = error
                if isinstance(error.__cause__, TimeoutError):  # the link may be slow rather than dead
                    allowances[number] *= 2
                number = self._preferred = (number + 1) % count
                if isinstance(error, OutcomeUnknown) and method != "GET":
                    unknown = error
                    if not repeatable:
                        raise
            except HoldfastError as error:
                # Prefer an earlier OutcomeUnknown: that attempt may have been applied, and caused a condition to fail
                # now.
                raise unknown or error from None
            last = failures[endpoint.url]
            if len(failures) == count and all(each.code == "certificate" for each in failures.values()):
                raise unknown or Refused(
                    f"{last}. Give the deployment's CA certificate, and a name that is in the edge's", last.code
                )
            misconfigured = len(failures) == count and all(
                each.code in ("certificate", "scheme") for each in failures.values()
            )
            exhausted = options.hold or time.monotonic() + pause >= deadline
            if misconfigured or exhausted or (options.stop and options.stop.wait(pause)):
                summary = Unavailable("; ".join(map(str, failures.values())), last.code, last.reason)
                raise unknown or (last if isinstance(last, RateLimited) else summary)
            if not options.stop:
                for step in cancellation.steps(pause):
                    time.sleep(step)

    def close(self) -> None:
        for endpoint in self._endpoints:
            endpoint.close()

    def _reloaded_authorization(self) -> dict[str, str]:
        with contextlib.suppress(ValueError):  # the file may be missing or half written
            self._authorization = _authorization(self.read_token())
        return self._authorization


def _authorization(token: str) -> dict[str, str]:
    token = token.strip("\ufeff \t\r\n")
    if not (token and token.isascii() and token.isprintable()):
        raise ValueError("a token is one line of ASCII text")
    return {"Authorization": f"Bearer {token}"}


def backoff(failures: int) -> float:
    """Seconds to wait: exponential with jitter."""
    return random.uniform(0.5, 1) * min(MAX_BACKOFF_SECONDS, 0.01 * 2.0 ** min(failures, 10))  # noqa: S311 - jitter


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
        with contextlib.suppress(ValueError, KeyError, TypeError):
            limited.retry_after = max(1, int(response.headers.get("Retry-After", "")))
            limited.limits = tuple((int(each["requests"]), int(each["seconds"])) for each in fields["limits"])
        raise limited
    if code in NOT_APPLIED or response.status == 408:  # the edge's 408 has no code if the headers came late
        raise Unavailable(message, code, reason)
    raise (OutcomeUnknown if response.status >= 500 else Refused)(message, code, reason)
