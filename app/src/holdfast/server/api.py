"""The Flask application: its factory, the views for routes.py, and its error handlers."""

from __future__ import annotations

from collections.abc import Callable
from functools import partial
from typing import Any
from wsgiref.types import StartResponse, WSGIEnvironment

from flask import Flask, g, jsonify, request
from flask import Response as FlaskResponse
from flask.typing import ResponseReturnValue
from werkzeug.exceptions import HTTPException
from werkzeug.middleware.proxy_fix import ProxyFix

from ..errors import BadRequest, Internal, MethodNotAllowed, NotFound, ServiceError, TooLarge
from ..keys import raw_segments
from ..telemetry.logs import LOG
from . import auth, breakers, readiness, routes
from .openapi import document
from .operations import Operations
from .request import Request
from .responses import Response, failed
from .runtime import Runtime

View = Callable[..., ResponseReturnValue]


class RawPath:
    """WSGI: match data routes on the raw target, so that an encoded slash stays in its segment."""

    def __init__(self, inner: Callable[[WSGIEnvironment, StartResponse], Any]) -> None:
        self._inner = inner

    def __call__(self, environ: WSGIEnvironment, start_response: StartResponse) -> Any:
        raw = environ.get("RAW_URI") or environ.get("REQUEST_URI") or environ.get("PATH_INFO", "/")
        segments = raw_segments(str(raw))
        if route := routes.data_route(segments):
            environ |= {"PATH_INFO": route.path, "holdfast.segments": segments[len(route.segments) :]}
        return self._inner(environ, start_response)


def create_app(runtime: Runtime, operations: Operations) -> Flask:
    settings = runtime.settings
    app = Flask("holdfast", static_folder=None)
    app.json.sort_keys = False  # type: ignore[attr-defined]
    app.url_map.merge_slashes = False
    app.config.update(MAX_CONTENT_LENGTH=settings.max_value_bytes, PROPAGATE_EXCEPTIONS=False)
    app.wsgi_app = RawPath(app.wsgi_app)  # type: ignore[method-assign]
    if settings.trusted_proxy_count:
        app.wsgi_app = ProxyFix(app.wsgi_app, x_for=settings.trusted_proxy_count, x_proto=0)  # type: ignore[method-assign]
    _install_routes(app, runtime, operations)
    _install_error_handlers(app, runtime)
    return app


def client_address() -> str:
    """The client address that the trusted edge saw. ProxyFix ignores X-Forwarded-For entries from the client."""
    return request.remote_addr or "unknown"


def _install_routes(app: Flask, runtime: Runtime, operations: Operations) -> None:
    spec = document(runtime.settings.mode, runtime.settings.data_format, runtime.settings.tfstate)

    roles: dict[str, str | None] = {}

    @app.before_request
    def authenticate() -> None:
        if request.endpoint is None:  # a 404 or 405 follows
            return
        if (role := roles.get(request.endpoint, routes.DEFAULT_ROLE)) is not None:
            token = operations.tokens.identify(request.headers.get("Authorization"))
            operations.check(token, client_address())
            g.token = auth.require(token, role)
            if role == "admin":
                auth.require_prefix(g.token, "")  # administration affects every key

    def add(rule: str, methods: list[str], role: str | None, view: View) -> None:
        endpoint = f"{','.join(methods)} {rule}"
        roles[endpoint] = role
        app.add_url_rule(rule, endpoint, view, provide_automatic_options=False, methods=methods)

    def serves(route: routes.ViewRoute) -> Callable[[View], None]:
        return partial(add, route.path.replace("{", "<").replace("}", ">"), [route.method], route.role)

    for data in routes.DATA:  # ``Operations`` checks their tokens, so that refusals are audited
        add(data.path, list(data.operations), None, partial(_handle, operations, data))

    @serves(routes.HEALTH)
    def health() -> ResponseReturnValue:
        return _response(readiness.ready(runtime, request.headers.get("Host")))

    @serves(routes.LIVE)
    def live() -> ResponseReturnValue:
        return _response(readiness.live(runtime))

    @serves(routes.METRICS)
    def metrics() -> ResponseReturnValue:
        return runtime.metrics.response(request.headers.get("Accept-Encoding", ""))

    @serves(routes.BREAKERS)
    def circuit_breaker() -> ResponseReturnValue:
        return {"mode": runtime.settings.mode, "zone": runtime.settings.zone, "nodes": runtime.breakers.view()}

    @serves(routes.FORCE_BREAKER)
    def force_breaker(node: str) -> ResponseReturnValue:
        state, seconds = breakers.parse(request.get_json(force=True, silent=True))
        shown = runtime.breakers.force(node, state, seconds, g.token.name, client_address())
        return {"mode": runtime.settings.mode, "zone": runtime.settings.zone, "node": node, **shown}

    @serves(routes.OPENAPI)
    def openapi() -> ResponseReturnValue:
        return jsonify(spec)


def _handle(operations: Operations, route: routes.DataRoute) -> FlaskResponse:
    """Pass a data request to ``Operations``, using RawPath's segments. A body without a length is chunked or empty."""
    environ = request.environ
    if "holdfast.segments" not in environ:  # Flask found the route only by decoding or normalising the path
        raise NotFound("no such path")
    length = environ.get("CONTENT_LENGTH") or ""
    chunked = "HTTP_TRANSFER_ENCODING" in environ
    incoming = Request(
        route,
        request.method,
        route.operations[request.method],
        environ["holdfast.segments"],
        client_address(),
        request.headers.get,
        int(length) if length.isdecimal() else None if chunked else 0,
        environ["wsgi.input"].read,
        environ["RAW_URI"],
        environ["gunicorn.socket"],
    )
    return _response(operations.answer(incoming))


def _response(done: Response) -> FlaskResponse:
    return FlaskResponse(done.body, done.status, done.headers)


def _install_error_handlers(app: Flask, runtime: Runtime) -> None:
    mode = runtime.settings.mode

    @app.errorhandler(ServiceError)
    def refused(error: ServiceError) -> FlaskResponse:
        return _response(failed(mode, error))

    @app.errorhandler(HTTPException)
    def http_failed(problem: HTTPException) -> ResponseReturnValue:
        response = refused(_translate(problem, runtime.settings.max_value_bytes))
        if problem.code == 405 and isinstance(getattr(problem, "valid_methods", None), (list, tuple, set)):
            with_value = request.path == routes.WRITE.path and len(request.environ.get("holdfast.segments", [])) == 2
            allowed = ["POST"] if with_value else sorted(problem.valid_methods)  # type: ignore[attr-defined]
            response.headers["Allow"] = ", ".join(allowed)
        return response

    @app.errorhandler(Exception)
    def broken(problem: Exception) -> ResponseReturnValue:
        LOG.error("UNEXPECTED_ERROR", exc_info=problem, extra={"fields": {"endpoint": request.endpoint}})
        return refused(Internal("unexpected error; see UNEXPECTED_ERROR in the service log"))

    @app.after_request
    def never_cached(response: FlaskResponse) -> FlaskResponse:
        response.headers.setdefault("Cache-Control", "no-store")
        return response


def _translate(problem: HTTPException, max_value_bytes: int) -> ServiceError:
    if problem.code == 404:
        return NotFound("no such path")
    if problem.code == 405:
        return MethodNotAllowed(f"{request.method} is not allowed here")
    if problem.code == 413:
        return TooLarge(f"a value must be at most {max_value_bytes} bytes long")
    if problem.code is not None and 400 <= problem.code < 500:
        return BadRequest(problem.description or problem.name)
    return Internal(problem.name)
