"""Handles requests for the data routes from authentication to the audit log, independently of any web framework.

The fast path and Flask both call this module, so requests are checked, counted and audited identically. The order is:
rate limit, token and role, key, body, unsupported options, the operation. Errors become responses here.
"""

from __future__ import annotations

import time
from collections.abc import Callable
from dataclasses import dataclass
from functools import partial
from typing import Any

from ..ap.service import ApWritten
from ..cp.contract import Condition
from ..cp.service import CpAnswer
from ..errors import (
    DATA_FORMAT,
    DISABLED,
    MODE,
    WITHHELD,
    BadKey,
    BadRequest,
    BadValue,
    Fenced,
    Internal,
    NotFound,
    NotSupported,
    OutcomeUnknown,
    ServiceError,
    TooLarge,
    Unavailable,
)
from ..keys import decode_key, decode_path_value, is_text
from ..nodes.command import Admit
from ..settings import Token
from ..telemetry import logs
from ..telemetry.logs import LOG
from ..tfstate.compression import Limits
from . import auth, kv_syntax, rate_limits, responses, tfstate
from .admission import Admission, Claim
from .budget import SMALL_BYTES
from .request import Request
from .responses import Found, Response, default_headers, failed, json_response
from .routes import KV, READ, TFSTATE, WRITE
from .runtime import Runtime
from .unsupported import refuse_headers, refuse_unsupported
from .waiters import MAX_WAIT_SEC, PAUSE_SEC, Waiter, Waiters

#: The routes whose key is a single segment, and which take no conditions.
_TEXT_ROUTES = (READ, WRITE)
_READS = ("read", "list")
_EVENTS = {"cp": "CP", "ap": "AP"}


@dataclass(slots=True, eq=False)
class _Context(Claim):
    """Per-request state, including the audit fields gathered so far."""

    token: Token | None = None
    key: str | None = None
    version: str | None = None
    operation: str | None = None
    leased: bool = False
    waiter: Waiter | None = None


class Operations:
    """Serves data requests. Flask's other routes also use ``tokens`` and ``check``."""

    def __init__(self, runtime: Runtime) -> None:
        self._runtime = runtime
        settings = runtime.settings
        self.tokens, self.check = runtime.tokens, rate_limits.Check(settings, runtime.counts)
        self._mode, self._max, self._format = settings.mode, settings.max_value_bytes, settings.data_format
        self._wait = settings.network_timeout_sec
        self.admission = admission = Admission(settings)
        transfers, work = admission.transfers, admission.work
        runtime.metrics.per_label(
            "budget",
            "app_body_budget_used_ratio",
            "Fraction of this worker's memory budget for large values in use.",
            lambda: {"transfers": transfers.used / transfers.limit, "work": work.used / work.limit},
        )
        self._output = logs.output()
        self._waiters = Waiters(runtime)
        runtime.metrics.computed(
            "app_requests_running", "Operations in progress in this worker.", lambda: float(admission.slots.held)
        )

    def answer(self, request: Request) -> Response:
        """Serve, count and audit one request. Never raises: every error becomes a documented error response."""
        started = time.perf_counter()
        if self._output is not None and not self._output.ready(self._wait):
            return self._unaudited(request, started)
        context = _Context(request.connection)
        try:
            code, response = "success", self._serve(request, context)
        except ServiceError as error:
            code, response = error.code, failed(self._mode, error)
        except Exception as problem:
            LOG.error("UNEXPECTED_ERROR", exc_info=problem, extra={"fields": {"endpoint": request.operation}})
            unexpected = Internal("unexpected error; see UNEXPECTED_ERROR in the service log")
            code, response = unexpected.code, failed(self._mode, unexpected)
        # Recheck the lease after the nodes have replied, for every response that reflects stored data (404s too).
        if context.leased and response.status < 500 and self._runtime.lease_expired():
            lapsed = (Fenced if request.operation in _READS else OutcomeUnknown)(WITHHELD["no_lease"])
            code, response = lapsed.code, failed(self._mode, lapsed)
        if (waiter := context.waiter) and waiter.idle_sec is not None:
            response.headers.append(("Preference-Applied", f"wait={waiter.seconds}"))
            if response.status in (304, 404) and context.token and self.check.is_low(context.token):
                response.headers.append(("Retry-After", str(PAUSE_SEC)))
            started += waiter.idle_sec  # waiting is not latency, and would fire SlowRequests
        self._runtime.metrics.request(request.operation, code, time.perf_counter() - started)
        self._audit(request, context, code, response.status)
        return response

    def _unaudited(self, request: Request, started: float) -> Response:
        """Reject a request while the audit log is blocked. It gets no audit line, but LOG_RESUMED reports the count."""
        error = Unavailable("this instance's audit log is blocked; the request was not executed")
        self._runtime.metrics.request(request.operation, error.code, time.perf_counter() - started)
        return failed(self._mode, error)

    def _serve(self, request: Request, context: _Context) -> Response:
        if request.header("x-holdfast-mode") not in (None, self._mode):
            raise Unavailable(f"the request reached an instance in {self._mode.upper()} mode, and was not executed")
        route = request.route
        context.token = self.tokens.identify(request.header("authorization"), basic=route is TFSTATE)
        if context.token is None or not self._region_closed():
            holder = tfstate.from_holder(request) if route is TFSTATE else request.header("if-match") is not None
            reserve = holder and route not in _TEXT_ROUTES and self._mode == "cp"
            self.check(context.token, request.address, may_use_reserve=reserve)
        operation = request.operation
        token = auth.require(context.token, "read" if operation in _READS else "write")
        context.token_name = token.name
        if operation == "list":
            query = kv_syntax.listing(request.target)
            context.key = query.prefix
            auth.require_prefix(token, query.prefix)
            self._require_format_2("listing")
            self._require_lease(context)
            return self._fetch(context, request.target, self._list, query)
        key = self._key(request, context)
        auth.require_prefix(token, key)
        self._require_lease(context)
        if route is TFSTATE:
            return self._tfstate(request, context, key, partial(auth.require_prefix, token))
        if operation == "read":
            if (prefer := request.header("prefer")) and route is KV and self._mode == "cp":
                return self._long_poll(request, context, key, kv_syntax.wait_seconds(prefer))
            read = self._get if route is KV else self._read
            return self._fetch(context, key, read, request, key)
        value = self._value(request, context)
        if route is KV:
            return self._write_v1(request, context, key, value)
        refuse_unsupported(request.target, request.header, len(request.segments) == 2, value == b"")
        return self._write(request, context, key, value)

    def _long_poll(self, request: Request, context: _Context, key: str, seconds: int) -> Response:
        """Read a key, but hold back a 304, or a 404 if there is no If-None-Match, for up to ``seconds``.

        The response is that of the latest quorum read. It was made during the request, so it is linearizable.
        """
        etags = kv_syntax.etags("If-None-Match", request.header("if-none-match"))
        latest: Response | NotFound

        def read() -> bool:
            """Update ``latest``, and return whether it ends the wait."""
            nonlocal latest
            auth.require_prefix(auth.require(self.tokens.identify(request.header("authorization")), "read"), key)
            self._require_lease(context)
            try:
                latest = self._fetch(context, key, self._get, request, key)
            except NotFound as missing:
                latest = missing
            if latest.status != (404 if etags is None else 304):
                return True
            self.admission.transfers.release(request.connection)
            return False

        if not read() and seconds and request.header("if-match") is None:
            context.waiter = Waiter(context.token_name, key, etags, min(seconds, MAX_WAIT_SEC))
            self._waiters.hold(context.waiter, read)
        if isinstance(latest, NotFound):
            raise latest
        return latest

    def _tfstate(self, request: Request, context: _Context, key: str, authorize: Callable[[str], None]) -> Response:
        cp = self._runtime.cp
        if cp is None:
            raise NotSupported("AP mode cannot lock a state: use the CP port").because(MODE)
        if not self._runtime.settings.tfstate:
            fix = "set app_tfstate: true and run `holdfast-deploy site`, or set TFSTATE=on"
            raise NotSupported(f"the state backend is off: an operator must {fix}").because(DISABLED)
        self._require_format_2("the state backend")
        admission, seconds = self.admission, max(self._wait, tfstate.WAIT_SEC)
        reserve = partial(admission.reserve_transfer, context, seconds=seconds)
        admit = partial(admission.admit, context)
        state = tfstate.StateRequest(request, key, cp, Limits(self._max), reserve, admit, authorize)
        if request.operation == "read":
            return tfstate.response(admission.fetch(context, state.read, key, tfstate.response_bytes, seconds))
        context.operation, change = state.receive()
        self._require_lease(context)  # check again: the lease may have expired during the upload

        def commit() -> None:
            context.key = state.key_for(context.operation or request.operation)
            context.version = state.commit(context.key, change)

        admission.run(context, commit, key, state.compressed_bytes)
        return json_response(200, {"status": "SUCCESS", "mode": self._mode, "key": context.key}, default_headers())

    def _region_closed(self) -> bool:
        """Whether this region is refusing requests, for example because it is fenced or the lease has expired.

        Rate limiting is then skipped: retries during a switchover would use up the limit before the region opens.
        """
        runtime = self._runtime
        # Check readiness too, because AP can still serve if a single node is usable.
        if runtime.nodes.guards.withheld() and (runtime.cp or runtime.need_ap()).not_ready():
            return True
        return runtime.lease_expired()

    def _require_lease(self, context: _Context) -> None:
        if self._runtime.lease_expired():
            raise Fenced(WITHHELD[self._runtime.nodes.guards.withheld() or "no_lease"])
        context.leased = True

    def _fetch(self, context: _Context, name: str, read: Callable[..., Response], *arguments: object) -> Response:
        """Call ``read(*arguments, admit)`` when it is the request's turn. ``name`` identifies what it reads."""
        operation = partial(read, *arguments, partial(self.admission.admit, context))
        return self.admission.fetch(context, operation, name, _body_bytes, self._wait)

    def _read(self, request: Request, key: str, admit: Admit) -> Response:
        return responses.as_json(self._mode, key, self._find(request, key, admit))

    def _get(self, request: Request, key: str, admit: Admit) -> Response:
        kv_syntax.parameters(request.target)
        if_match = kv_syntax.etags("If-Match", request.header("if-match"))
        if_none_match = kv_syntax.etags("If-None-Match", request.header("if-none-match"))
        return responses.as_bytes(self._find(request, key, admit), if_match, if_none_match)

    def _find(self, request: Request, key: str, admit: Admit) -> Found:
        cp = self._runtime.cp
        if cp is not None:
            try:
                got = cp.read(key, admit)
            except NotFound:
                return Found(None, "", None, {}, [])
            return Found(got.value or b"", got.version, got.expires_ms, {}, [])
        sessions = self._runtime.http_sessions()
        answer, more = sessions.read(key, request.header("x-session-token"), request.header("cookie"), admit)
        freshness = {"staleness_ms": answer.staleness_ms, "stale": answer.stale, "source": answer.source}
        if answer.read_your_writes is not None:
            freshness["read_your_writes"] = answer.read_your_writes
        return Found(answer.value, answer.version, answer.expires_ms, freshness, more)

    def _list(self, query: kv_syntax.ListQuery, admit: Admit) -> Response:
        cp = self._runtime.cp
        if cp is not None:
            return responses.page(self._mode, cp.list(*query, admit), {})
        got = self._runtime.need_ap().page(*query, admit)
        freshness = {"staleness_ms": got.staleness_ms, "stale": got.stale, "source": got.source}
        return responses.page(self._mode, got.page, freshness)

    def _write_v1(self, request: Request, context: _Context, key: str, value: bytes | None) -> Response:
        header = request.header
        refuse_headers(header)
        ttl_ms = kv_syntax.ttl_ms(kv_syntax.parameters(request.target, () if value is None else ("ttl",)).get("ttl"))
        if ttl_ms is not None:
            self._require_format_2("ttl")
        if value and self._format < 2 and not is_text(value):
            self._require_format_2("a value that is not UTF-8")
        if header("if-match") is None and header("if-none-match") is None:
            return self._write(request, context, key, value, ttl_ms)
        if self._mode == "ap":
            reason = "AP mode has no conditional writes, because two zones could both accept one: use CP mode"
            raise NotSupported(reason).because(MODE)
        condition = kv_syntax.condition(header("if-match"), header("if-none-match"))
        self._require_format_2("a conditional write")
        return self._write(request, context, key, value, ttl_ms, condition)

    def _write(
        self,
        request: Request,
        context: _Context,
        key: str,
        value: bytes | None,
        ttl_ms: int | None = None,
        condition: Condition | None = None,
    ) -> Response:
        """Write ``value`` in the instance's mode, or delete the key if ``value`` is None."""
        cp, headers = self._runtime.cp, default_headers()
        done: CpAnswer | ApWritten
        admission, size = self.admission, len(value) if value else 0
        if cp is not None:
            reads, admit = (None, None) if condition is None else (key, partial(admission.admit, context))
            if value is None:
                done = admission.run(context, partial(cp.delete, key, condition, admit), reads)
            else:
                done = admission.run(context, partial(cp.write, key, value, ttl_ms, condition, admit), reads, size)
        else:
            session = request.header("x-session-token"), request.header("cookie")
            write = partial(self._runtime.http_sessions().write, key, value, *session, ttl_ms)
            done, more = admission.run(context, write, None, size)
            headers += more
        context.version = done.version
        body: dict[str, Any] = {
            "status": "SUCCESS",
            "mode": self._mode,
            "key": key,
            "version": done.version,
            "acks": done.acks,
        }
        if request.route is KV and value is not None:
            body["expires"] = done.expires_ms
            headers.append(("ETag", f'"{done.version}"'))
        return json_response(200, body, headers)

    def _require_format_2(self, what: str) -> None:
        if self._format < 2:
            fix = "run the switch_format runbook, or set DATA_FORMAT=2"
            raise NotSupported(f"{what} needs data format 2: an operator must {fix}").because(DATA_FORMAT)

    def _key(self, request: Request, context: _Context) -> str:
        segments, text = request.segments, request.route in _TEXT_ROUTES
        if not segments:
            raise BadKey("the path has no key")
        if text and len(segments) > (2 if request.operation == "write" else 1):
            raise NotFound("no such path (encode a slash in a key or value as %2F)")
        context.key = key = decode_key(segments[0] if text else "/".join(segments))
        intended = request.header("holdfast-key")
        if intended is not None and decode_key(intended) != key:
            raise BadKey("the path's key differs from Holdfast-Key: make any proxy pass the path unchanged")
        return key

    def _value(self, request: Request, context: _Context) -> bytes | None:
        """Return the value to write, from the body or the path. Return None for a delete."""
        body = self._body(request, context)
        if request.operation == "delete":
            if body.strip() not in (b"", b"{}", b"null"):  # what some clients send for no body
                raise BadRequest("nothing was deleted: a delete takes no body")
            return None
        if request.route is KV:
            return body
        if len(request.segments) == 1:
            if not is_text(body):
                raise BadValue("the value is not valid UTF-8: store binary values with PUT /v1/kv/<key>")
            return body
        if body:
            raise BadValue("both the path and the body contain a value: send only one")
        return decode_path_value(request.segments[1], self._max).encode()

    def _body(self, request: Request, context: _Context) -> bytes:
        """The whole body. A body that was cut off on its way is refused, never stored."""
        if request.length is not None and request.length > self._max:
            raise TooLarge(f"a value must be at most {self._max} bytes long")
        # A chunked body's size is unknown. Once it exceeds SMALL_BYTES, reserve memory for the largest allowed value.
        body = request.receive(min(SMALL_BYTES, self._max) + 1) if request.length is None else b""
        size = request.length if request.length is not None else self._max if len(body) > SMALL_BYTES else 0
        if size > SMALL_BYTES:
            self.admission.reserve_transfer(context, size, self._wait)
        if size:
            body += request.receive(self._max + 1 - len(body))
        if len(body) > self._max:
            raise TooLarge(f"a value must be at most {self._max} bytes long")
        if request.length is not None and len(body) != request.length:
            raise BadRequest("the body is shorter than its Content-Length")
        return body

    def _audit(self, request: Request, context: _Context, status: str, http_status: int) -> None:
        prefix = _EVENTS[self._mode]
        if status == "unauthorized":
            name = "AUTHENTICATION_FAILURE"
        elif status == "forbidden":
            name = "AUTHORIZATION_FAILURE"
        elif status == "rate_limited":
            name = "RATE_LIMITED"
        elif request.operation in _READS:
            name = f"{prefix}_{request.operation.upper()}"
        elif status == "success":
            name = f"{prefix}_COMMIT"
        else:
            name = f"{prefix}_OUTCOME_UNKNOWN" if status == "outcome_unknown" else f"{prefix}_ABORTED"
        self._runtime.audit.request(
            name,
            key=context.key,
            client=request.address,
            actor=context.token.name if context.token is not None else None,
            operation=context.operation or request.operation,
            outcome=status,
            http_status=http_status,
            version=context.version,
        )


def _body_bytes(response: Response) -> int:
    return len(response.body)
