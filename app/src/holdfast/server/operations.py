"""What GET /read, POST /write and DELETE /write do, from the token to the audit line, knowing no web framework.

The server's fast path and Flask's routes both end here, so a request is judged, counted, audited and answered alike
whichever way it came. Order: rate limit, token and role, key, body, unsupported options, the operation.
Errors become answers here.
"""

from __future__ import annotations

import json
import queue
import time
from collections.abc import Callable
from dataclasses import dataclass
from functools import partial
from typing import Any

from ..ap.service import require_found
from ..errors import (
    OVERLOADED,
    BadKey,
    BadRequest,
    BadValue,
    Internal,
    NoQuorum,
    NoRoom,
    NotFound,
    ServiceError,
    TooLarge,
    Unauthorized,
    Unavailable,
)
from ..keys import decode_body_value, decode_key, decode_path_value
from ..nodes.command import Admit
from ..settings import Token
from ..telemetry import logs
from ..telemetry.logs import LOG
from . import auth, rate_limits
from .budget import SHARE, SMALL_BYTES, Budget, container_limit
from .connection import Connection
from .runtime import Runtime
from .unsupported import refuse_unsupported

#: Which operation a method is on a path's first segment. HEAD is a read whose body the server leaves out.
OPERATIONS = {
    ("GET", "read"): "read",
    ("HEAD", "read"): "read",
    ("POST", "write"): "write",
    ("DELETE", "write"): "delete",
}
_EVENTS = {"cp": "CP", "ap": "AP"}
_json = json.JSONEncoder(separators=(",", ":")).encode


@dataclass(slots=True)
class Request:
    """A request. ``segments``: the still-encoded path after /read or /write. ``header`` takes a lower-case name.

    ``address``: what the trusted proxies saw. ``length`` is the declared size of the body, None if it is chunked;
    ``body(n)`` reads at most n bytes of it. ``target``: as it was sent, with its query string.
    """

    operation: str
    segments: list[str]
    address: str
    header: Callable[[str], str | None]
    length: int | None
    body: Callable[[int], bytes]
    target: str
    connection: Connection


@dataclass(slots=True)
class Response:
    """An answer. ``headers`` lack Content-Length only."""

    status: int
    headers: list[tuple[str, str]]
    body: bytes


@dataclass(slots=True, eq=False)
class _Noted:
    """What the audit line will say, as far as the request got. It also holds the request's share of ``work``:
    ``needs`` bytes, until it has ``ended``."""

    token: Token | None = None
    key: str | None = None
    version: str | None = None
    needs: int = 0
    ended: bool = False


class _Busy(Exception):
    """No slot came free in time, so nothing was begun."""


class _Slots:
    """At most ``count`` holders at once, others wait ``seconds``. threading's own semaphores are slow under gevent."""

    def __init__(self, count: int, seconds: float) -> None:
        self._count, self._seconds = count, seconds
        self._free: queue.SimpleQueue[None] = queue.SimpleQueue()
        for _ in range(count):
            self._free.put(None)

    def __enter__(self) -> None:
        try:
            self._free.get(timeout=self._seconds)
        except queue.Empty:
            raise _Busy from None

    def __exit__(self, *_exc: object) -> None:
        self._free.put(None)

    @property
    def held(self) -> int:
        return self._count - self._free.qsize()


class Operations:
    """``tokens`` and ``check`` are for Flask's other routes too. The server releases a connection's share of
    ``transfers`` once the response has been sent."""

    def __init__(self, runtime: Runtime) -> None:
        self._runtime = runtime
        settings = runtime.settings
        self.tokens, self.check = auth.Tokens(settings.tokens), rate_limits.Check(settings, runtime.counts)
        self._mode, self._max = settings.mode, settings.max_value_bytes
        self._wait = wait = settings.network_timeout_sec
        self._slots = _Slots(settings.requests_at_once, wait)
        share = int((settings.memory_limit_bytes or container_limit()) * SHARE / settings.workers)
        self.transfers: Budget[Connection] = Budget(share, Connection.cut_if_stalled)
        self._work: Budget[_Noted] = Budget(share)
        # A value is held as text and as bytes, and twice for each node that it is sent to or comes from.
        self._copies = 2 + 2 * (len(settings.nodes) if settings.mode == "cp" else 1)
        runtime.metrics.per_label(
            "budget",
            "app_body_budget_used_ratio",
            "Fraction of this worker's memory budget for large values in use.",
            lambda: {"transfers": self.transfers.used / max(share, 1), "work": self._work.used / max(share, 1)},
        )
        self._output = logs.output()
        runtime.metrics.computed(
            "app_requests_running", "Operations in progress in this worker.", lambda: float(self._slots.held)
        )

    def answer(self, request: Request) -> Response:
        """Never raises: whatever goes wrong becomes an answer of the contract."""
        started = time.perf_counter()
        if self._output is not None and not self._output.ready(self._wait):
            return self._unaudited(request, started)
        noted = _Noted()
        try:
            code, response = "success", self._serve(request, noted)
        except ServiceError as error:
            code, response = error.code, failed(self._mode, error)
        except _Busy:
            busy = (NoQuorum if self._mode == "cp" else Unavailable)("too many concurrent requests; not executed")
            code, response = busy.code, failed(self._mode, busy.because(OVERLOADED))
        except Exception as problem:
            LOG.error("UNEXPECTED_ERROR", exc_info=problem, extra={"fields": {"endpoint": request.operation}})
            unexpected = Internal("unexpected error; see UNEXPECTED_ERROR in the service log")
            code, response = unexpected.code, failed(self._mode, unexpected)
        noted.ended = True
        if noted.needs:
            self._work.release(noted)
        self._runtime.metrics.request(request.operation, code, time.perf_counter() - started)
        self._audit(request, noted, code, response.status)
        return response

    def _unaudited(self, request: Request, started: float) -> Response:
        """Refuse before anything is looked at. There is no audit line of it: LOG_RESUMED says how many there were."""
        error = Unavailable("this instance's audit log is blocked; the request was not executed")
        self._runtime.metrics.request(request.operation, error.code, time.perf_counter() - started)
        return failed(self._mode, error)

    def _serve(self, request: Request, noted: _Noted) -> Response:
        noted.token = self.tokens.identify(request.header("authorization"))
        self.check(noted.token, request.address)
        token = auth.require(noted.token, "read" if request.operation == "read" else "write")
        key = self._key(request, noted)
        auth.require_prefix(token, key)
        if request.operation == "read":
            return self._read_within_budget(request, noted, key)
        value = self._value(request, noted)
        refuse_unsupported(request.target, request.header, len(request.segments) == 2, value == "")
        with self._slots:
            return in_json(200, *self._write(request, noted, key, value))

    def _read_within_budget(self, request: Request, noted: _Noted, key: str) -> Response:
        """A value's size is known only once it has been read. If there is no room for it, it is dropped, and read again
        when there is."""
        deadline = time.monotonic() + self._wait
        for _attempt in range(3):  # once for each budget, and once with both
            try:
                with self._slots:
                    response = in_json(200, *self._read(request, key, partial(self._admit, noted)))
            except NoRoom:
                pass
            else:
                size = len(response.body)
                if size <= SMALL_BYTES or self.transfers.take(request.connection, size):
                    return response
                del response
                self._work.release(noted)
                if not self.transfers.wait(request.connection, size, deadline):
                    break
            if not self._work.wait(noted, noted.needs, deadline):
                break
        raise _overloaded()

    def _admit(self, noted: _Noted, size: int) -> bool:
        """Called by a node's link, perhaps after the request has ended."""
        if size <= SMALL_BYTES:
            return True
        noted.needs = max(noted.needs, size * self._copies)
        return not noted.ended and self._work.take(noted, noted.needs)

    def _read(self, request: Request, key: str, admit: Admit) -> tuple[dict[str, Any], list[tuple[str, str]]]:
        cp = self._runtime.cp
        body = self._about(key)
        if cp is not None:
            got = cp.read(key, admit)
            body |= {"value": (got.value or b"").decode(), "version": got.version, "staleness_ms": 0, "stale": False}
            return body | {"source": "majority"}, usual_headers()
        sessions = self._runtime.http_sessions()
        answer, more = sessions.read(key, request.header("x-session-token"), request.header("cookie"), admit)
        require_found(answer)
        body |= {"value": answer.value, "version": answer.version, "staleness_ms": answer.staleness_ms}
        body |= {"stale": answer.stale, "source": answer.source}
        if answer.read_your_writes is not None:
            body["read_your_writes"] = answer.read_your_writes
        return body, [*usual_headers(), *more]

    def _write(
        self, request: Request, noted: _Noted, key: str, value: str | None
    ) -> tuple[dict[str, Any], list[tuple[str, str]]]:
        """Write or (None) delete, in the instance's mode."""
        cp = self._runtime.cp
        if cp is not None:
            done = cp.delete(key) if value is None else cp.write(key, value.encode())
            noted.version = done.version
            return self._about(key) | {"version": done.version, "acks": list(done.acks)}, usual_headers()
        sessions = self._runtime.http_sessions()
        written, more = sessions.write(key, value, request.header("x-session-token"), request.header("cookie"))
        noted.version = written.version
        return self._about(key) | {"version": written.version, "acks": list(written.acks)}, [*usual_headers(), *more]

    def _about(self, key: str) -> dict[str, Any]:
        return {"status": "SUCCESS", "mode": self._mode, "key": key}

    def _key(self, request: Request, noted: _Noted) -> str:
        segments = request.segments
        if not segments:
            raise BadKey("the path has no key")
        if len(segments) > (2 if request.operation == "write" else 1):
            raise NotFound("no such path (encode a slash in a key or value as %2F)")
        noted.key = key = decode_key(segments[0])
        return key

    def _value(self, request: Request, noted: _Noted) -> str | None:
        """None for a delete."""
        body = self._body(request)
        if request.operation == "delete":
            if body.strip() not in (b"", b"{}", b"null"):  # what some clients send for no body
                raise BadRequest("nothing was deleted: a delete takes no body, and there are no conditional deletes")
            return None
        if len(body) > SMALL_BYTES:
            noted.needs = len(body) * self._copies
            if not self._work.wait(noted, noted.needs, time.monotonic() + self._wait):
                raise _overloaded()
        if len(request.segments) == 1:
            return decode_body_value(body, self._max)
        if body:
            raise BadValue("both the path and the body contain a value: send only one")
        return decode_path_value(request.segments[1], self._max)

    def _body(self, request: Request) -> bytes:
        """The whole body. A body that was cut off on its way is refused, never stored."""
        if request.length is not None and request.length > self._max:
            raise TooLarge(f"a value must be at most {self._max} bytes long")
        # A chunked body counts as the largest value once it has proved not to be small.
        body = _receive(request, min(SMALL_BYTES, self._max) + 1) if request.length is None else b""
        size = request.length if request.length is not None else self._max if len(body) > SMALL_BYTES else 0
        if size > SMALL_BYTES and not self.transfers.wait(request.connection, size, time.monotonic() + self._wait):
            raise _overloaded()
        if size:
            body += _receive(request, self._max + 1 - len(body))
        if len(body) > self._max:
            raise TooLarge(f"a value must be at most {self._max} bytes long")
        if request.length is not None and len(body) != request.length:
            raise BadRequest("the body is shorter than its Content-Length")
        return body

    def _audit(self, request: Request, noted: _Noted, status: str, http_status: int) -> None:
        prefix = _EVENTS[self._mode]
        if status == "unauthorized":
            name = "AUTHENTICATION_FAILURE"
        elif status == "forbidden":
            name = "AUTHORIZATION_FAILURE"
        elif status == "rate_limited":
            name = "RATE_LIMITED"
        elif request.operation == "read":
            name = f"{prefix}_READ"
        elif status == "success":
            name = f"{prefix}_COMMIT"
        else:
            name = f"{prefix}_OUTCOME_UNKNOWN" if status == "outcome_unknown" else f"{prefix}_ABORTED"
        self._runtime.audit.request(
            name,
            key=noted.key,
            client=request.address,
            actor=noted.token.name if noted.token is not None else None,
            operation=request.operation,
            outcome=status,
            http_status=http_status,
            version=noted.version,
        )


def _receive(request: Request, most: int) -> bytes:
    try:
        return request.body(most)
    except Exception as problem:  # whatever kind of error this server's reader has for broken chunks
        raise BadRequest("the body could not be read") from problem


def _overloaded() -> ServiceError:
    return Unavailable("too many large values are in transit at once; nothing was written").because(OVERLOADED)


def in_json(status: int, fields: dict[str, Any], headers: list[tuple[str, str]]) -> Response:
    return Response(status, headers, (_json(fields) + "\n").encode())


def usual_headers() -> list[tuple[str, str]]:
    return [("Content-Type", "application/json"), ("Cache-Control", "no-store")]


def failure(mode: str, error: ServiceError) -> dict[str, Any]:
    """The body of every answer that is not a success."""
    return {"status": "FAILURE", "mode": mode, "error": {"code": error.code, "message": error.message}, **error.details}


def failed(mode: str, error: ServiceError) -> Response:
    """The whole answer that an error becomes."""
    headers = usual_headers()
    if error.retry_after is not None:
        headers.append(("Retry-After", str(error.retry_after)))
    if isinstance(error, Unauthorized):
        headers.append(("WWW-Authenticate", 'Bearer realm="holdfast"'))
    return in_json(error.status, failure(mode, error), headers)
