"""The Flask application: its factory, its routes and its error handlers."""

from __future__ import annotations

from collections.abc import Callable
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
from ..telemetry.metrics import CONTENT_TYPE
from . import auth, breakers, readiness, tfstate
from .openapi import document
from .operations import Operations, route
from .request import Request
from .responses import Response, failed
from .runtime import Runtime

#: Endpoints that are authenticated and rate-limited here. The rest are public, or are checked by ``Operations``.
ADMITTED = ("openapi", "force_breaker")


class RawPath:
    """WSGI: route /read, /write and /v1 on the raw target, so that an encoded slash stays in its segment."""

    def __init__(self, inner: Callable[[WSGIEnvironment, StartResponse], Any]) -> None:
        self._inner = inner

    def __call__(self, environ: WSGIEnvironment, start_response: StartResponse) -> Any:
        raw = environ.get("RAW_URI") or environ.get("REQUEST_URI") or environ.get("PATH_INFO", "/")
        segments = raw_segments(str(raw))
        if segments[0] in ("read", "write"):
            environ |= {"PATH_INFO": f"/{segments[0]}", "holdfast.segments": segments}
        elif segments[:2] == ["v1", "kv"]:
            environ |= {"PATH_INFO": "/v1/kv/key" if segments[2:] else "/v1/kv", "holdfast.segments": segments}
        elif segments[:2] == ["v1", "tfstate"]:
            environ |= {"PATH_INFO": "/v1/tfstate", "holdfast.segments": segments}
        return self._inner(environ, start_response)


def create_app(runtime: Runtime, operations: Operations) -> Flask:
    settings = runtime.settings
    app = Flask("holdfast", static_folder=None)
    app.json.sort_keys = False  # type: ignore[attr-defined]
    app.url_map.merge_slashes = False
    app.config.update(MAX_CONTENT_LENGTH=settings.max_value_bytes, PROPAGATE_EXCEPTIONS=False)

    @app.before_request
    def admit() -> None:
        if request.endpoint in ADMITTED:
            g.token = operations.tokens.identify(request.headers.get("Authorization"))
            operations.check(g.token, client_address())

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
    options: dict[str, Any] = {"provide_automatic_options": False}
    spec = document(runtime.settings.mode, runtime.settings.data_format, runtime.settings.tfstate)

    @app.get("/health", **options)
    def health() -> ResponseReturnValue:
        return _response(readiness.ready(runtime))

    @app.get("/health/live", **options)
    def live() -> ResponseReturnValue:
        return _response(readiness.live(runtime))

    @app.get("/metrics", **options)
    def metrics() -> ResponseReturnValue:
        return FlaskResponse(runtime.metrics.exposition(), content_type=CONTENT_TYPE)

    @app.get("/circuit-breaker", **options)
    def circuit_breaker() -> ResponseReturnValue:
        return {"mode": runtime.settings.mode, "zone": runtime.settings.zone, "nodes": runtime.breakers.view()}

    @app.post("/circuit-breaker/<node>", **options)
    def force_breaker(node: str) -> ResponseReturnValue:
        actor = auth.require(g.token, "admin")
        auth.require_prefix(actor, "")  # require a token without prefix limits: a breaker affects every key
        state, seconds = breakers.parse(request.get_json(force=True, silent=True))
        shown = runtime.breakers.force(node, state, seconds, actor.name, client_address())
        return {"mode": runtime.settings.mode, "zone": runtime.settings.zone, "node": node, **shown}

    @app.get("/openapi.json", **options)
    def openapi() -> ResponseReturnValue:
        auth.require(g.token, "read")
        return jsonify(spec)

    @app.get("/read", **options)
    @app.route("/write", methods=["POST", "DELETE"], **options)
    @app.get("/v1/kv", **options)
    @app.route("/v1/kv/key", methods=["GET", "PUT", "DELETE"], **options)
    @app.route("/v1/tfstate", methods=list(tfstate.METHODS), **options)
    def data() -> ResponseReturnValue:
        return _handle(operations)


def _handle(operations: Operations) -> FlaskResponse:
    """Pass a data request to ``Operations``, using RawPath's segments. A body without a length is chunked or empty."""
    environ = request.environ
    if "holdfast.segments" not in environ:  # Flask found the route only by decoding or normalising the path
        raise NotFound("no such path")
    length = environ.get("CONTENT_LENGTH") or ""
    chunked = "HTTP_TRANSFER_ENCODING" in environ
    incoming = Request(
        *route(environ["REQUEST_METHOD"], environ["holdfast.segments"]),
        client_address(),
        request.headers.get,
        int(length) if length.isdecimal() else None if chunked else 0,
        environ["wsgi.input"].read,
        environ["RAW_URI"],
        environ["gunicorn.socket"],
        request.method if request.path == "/v1/tfstate" else "",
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
            with_value = request.path == "/write" and len(request.environ.get("holdfast.segments", [])) == 3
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
