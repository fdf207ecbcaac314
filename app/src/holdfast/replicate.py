"""`holdfast replicate`: pulls the other zones' outboxes and applies them to this zone's node, one thread per origin.

A lease keeps one replicator active per zone, but only to save work: every apply checks the expected cursor. The process
also serves /metrics and /health/live, and shuts down gracefully on SIGTERM.
"""

from __future__ import annotations

import json
import secrets
import signal
import socket
import threading
import time
from collections.abc import Callable
from functools import partial
from http.server import BaseHTTPRequestHandler, ThreadingHTTPServer
from typing import Any

from .ap.collector import ApTombstoneCollector
from .ap.counters import Counters
from .ap.divergence_check import DivergenceCheck
from .ap.outbox_watch import OutboxWatch
from .ap.positions import trim_point
from .ap.puller import ADMITTED, Puller, Skip
from .ap.staleness_watch import StalenessWatch
from .cp.collector import TombstoneCollector
from .nodes import scripts
from .nodes.command import Answer
from .nodes.guard import Guard
from .nodes.horizon import LEASE_SUFFIX
from .nodes.pool import Nodes, Result
from .region.horizon_watch import HorizonWatch
from .region.settler import BackgroundSettle
from .region.watch import RegionWatch
from .repair.quorum_keeper import QuorumKeeper
from .repair.verifier import BackgroundVerify
from .settings import AgentSettings, NodeSettings, Settings
from .telemetry import logs
from .telemetry.audit import Audit
from .telemetry.logs import LOG, event
from .telemetry.metrics import Metrics

#: The pause after catching up, which lets new writes accumulate into one batch.
POLL_SEC = 0.05
LEASE_MS = 5000
INDEX_PAGE_KEYS = 500
#: A callback for a script's reply, which is None on failure.
OnReply = Callable[[list[Any] | None], None]


class Replicator:
    """The threads of one `replicate` process."""

    def __init__(self, settings: Settings, nodes: Nodes, metrics: Metrics, audit: Audit) -> None:
        self._settings, self._nodes = settings, nodes
        origins = tuple(n for n in nodes.names if n != settings.local_node)
        self._counters = Counters(metrics, origins, audit)
        self._pullers = [Puller(o, settings, nodes, self._counters, audit) for o in origins]
        self._outboxes = {o: OutboxWatch(o, settings) for o in origins}
        self._owner = f"{settings.zone}-{secrets.token_hex(8)}{LEASE_SUFFIX}"
        self._held, self._expires = threading.Event(), 0.0
        self._lease_lock = threading.Lock()
        self._unparking = self._indexing = False
        self._stop = threading.Event()
        watch = HorizonWatch(settings, nodes, metrics, self._held, self._stop)
        horizon = watch.horizon
        cp = TombstoneCollector(settings, nodes, metrics, horizon, self._held, self._stop)
        ap = ApTombstoneCollector(settings, nodes, metrics, horizon, cp.collected, self._owner, self._held, self._stop)
        # Collect no tombstones while nodes are joining or leaving; repair/membership.py explains why.
        collectors = [] if settings.changing else [watch.thread, cp.thread, ap.thread]
        self._threads = collectors + [
            threading.Thread(target=self._pull, args=(p,), name=f"pull-{p.origin}", daemon=True) for p in self._pullers
        ]
        self._threads.append(BackgroundSettle(settings, nodes, self._stop).thread)
        self._verifier = BackgroundVerify(settings, nodes, self._held, self._stop)
        self._threads += self._verifier.threads
        check = DivergenceCheck(settings, nodes, metrics, horizon, self._counters.twins)
        self._threads.append(
            threading.Thread(target=check.run, args=(self._held, self._stop), name="divergence", daemon=True)
        )

    def start(self) -> None:
        for outbox in self._outboxes.values():
            outbox.start()
        for thread in self._threads:
            thread.start()
        self._nodes.every_second(self._housekeeping)
        self._nodes.every_second(self._verifier.wake)
        self._nodes.every_second(QuorumKeeper(self._settings, self._nodes, eager=True).check)

    def stop(self) -> None:
        """Finish the running rounds and give the lease back."""
        with self._lease_lock:
            self._stop.set()
            self._held.set()  # wakes the pullers that wait for the lease
        self._verifier.wake()
        for outbox in self._outboxes.values():
            outbox.stop()
        for thread in self._threads:
            thread.join(timeout=5)
        released = threading.Event()
        self._take_lease(1, lambda _reply: released.set())
        released.wait(self._settings.network_timeout_sec)

    def _pull(self, puller: Puller) -> None:
        last_error, outbox = "", self._outboxes[puller.origin]
        while self._held.wait() and not self._stop.is_set():
            try:
                more = puller.step(self._held)
            except Skip as error:
                self._counters.errors.labels(puller.origin).inc()
                if str(error) != last_error:
                    last_error = str(error)
                    event(LOG, 30, "REPLICATION_PAUSED", origin=puller.origin, why=last_error)
                self._stop.wait(POLL_SEC * 6)
            except Exception:
                self._counters.errors.labels(puller.origin).inc()
                LOG.exception("REPLICATION_ERROR", extra={"fields": {"origin": puller.origin}})
                self._stop.wait(1.0)
            else:
                last_error = ""
                if not more and not (puller.idle and outbox.blocked):
                    self._stop.wait(POLL_SEC)
                if puller.idle is not None:
                    outbox.wait(*puller.idle)

    def _housekeeping(self) -> None:
        """Renew the lease, apply future-dated entries that are now due, trim the outbox and build the key index.

        Runs every second.
        """
        if self._stop.is_set():
            return
        self._take_lease(LEASE_MS, partial(self._renewed, time.monotonic()))
        if self._check_lease():
            if not self._unparking:
                self._unpark(b"0")
            self._trim()
            if self._settings.data_format > 1 and not self._indexing:
                self._index()

    def _renewed(self, sent_at: float, reply: list[Any] | None) -> None:
        if reply is not None and reply[0] == 1:
            self._expires = sent_at + LEASE_MS / 1000 * 0.8
            self._check_lease()

    def _check_lease(self) -> bool:
        with self._lease_lock:
            held = time.monotonic() < self._expires
            if held != self._held.is_set() and not self._stop.is_set():
                event(LOG, 20, "REPLICATION_LEASE", held=held)
                (self._held.set if held else self._held.clear)()
                self._counters.active.set(float(held))
            return held

    def _local_guard(self) -> Guard | None:
        guard = self._nodes.guards.known(self._settings.local_node)
        if guard is None or guard.state not in ADMITTED or guard.node != self._settings.local_node:
            return None
        if guard.region != self._settings.region or self._nodes.guards.withheld():
            return None
        return guard

    def _send(self, script: scripts.Script, keys: list[str], args: list[Any], done: OnReply) -> None:
        """Run a script on the zone's own node, provided that the node's guard is as expected. Never blocks."""

        def answered(result: Result) -> None:
            done(result.value if isinstance(result, Answer) else None)

        guard = self._local_guard()
        if guard is None:
            done(None)
            return
        deadline = time.monotonic() + self._settings.network_timeout_sec
        args = [*guard.expectation(*ADMITTED), *args]
        self._nodes.send(self._settings.local_node, script, [scripts.GUARD, *keys], args, deadline, answered)

    def _take_lease(self, length_ms: int, done: OnReply) -> None:
        self._send(scripts.LEASE, [scripts.LEASE_KEY], [self._owner, length_ms], done)

    def _unpark(self, cursor: bytes) -> None:
        """Apply the due entries in one page of parked (future-dated) entries. The reply starts the next page."""

        def next_page(reply: list[Any] | None) -> None:
            if reply is None or reply[0] == b"0":
                self._unparking = False
            else:
                self._unpark(reply[0])

        self._unparking = True
        args = [self._settings.max_clock_drift_ms, cursor, 200]
        self._send(scripts.AP_UNPARK, [scripts.AP_STATE, scripts.PARKED], args, next_page)

    def _index(self) -> None:
        """Index one page of keys, unless the index is complete. The node's reply starts the next page."""

        def next_page(reply: list[Any] | None) -> None:
            if reply == [b"more"] and not self._stop.is_set():
                self._index()
                return
            self._indexing = False
            if reply == [b"built"]:
                event(LOG, 20, "INDEX_BUILT", node=self._settings.local_node)

        self._indexing = True
        self._send(scripts.INDEX_BUILD, [scripts.CP_STATE], [INDEX_PAGE_KEYS], next_page)

    def _trim(self) -> None:
        guard = self._local_guard()
        if guard is not None:
            point = trim_point(guard.incarnation, [p.acknowledged for p in self._pullers])
            caps = [self._settings.outbox_max_entries, self._settings.outbox_max_bytes]
            self._send(scripts.AP_TRIM, [scripts.OUTBOX], [point, *caps], lambda _reply: None)


def handler(metrics: Metrics, settings: NodeSettings) -> type[BaseHTTPRequestHandler]:
    live = json.dumps({"status": "LIVE", **settings.formats}, separators=(",", ":")).encode()

    class Handler(BaseHTTPRequestHandler):
        timeout = 10
        server_version = "holdfast"
        sys_version = ""

        def do_GET(self) -> None:
            if self.path == "/metrics":
                self._answer(200, *metrics.response(self.headers.get("Accept-Encoding", "")))
            elif self.path == "/health/live":
                self._answer(200, live, {"Content-Type": "application/json"})
            else:
                error = {"code": "not_found", "message": "no such path"}
                body = json.dumps({"status": "FAILURE", "mode": "ap", "error": error}).encode()
                self._answer(404, body, {"Content-Type": "application/json"})

        def _answer(self, status: int, body: bytes, headers: dict[str, str]) -> None:
            self.send_response(status)
            for name, value in headers.items():
                self.send_header(name, value)
            self.send_header("Content-Length", str(len(body)))
            self.end_headers()
            self.wfile.write(body)

        def log_message(self, *_args: Any) -> None:
            """Do not log scrapes."""

    return Handler


class _Server(ThreadingHTTPServer):
    daemon_threads = True
    request_queue_size = 64

    def handle_error(self, _request: Any, _client_address: Any) -> None:
        """Log no traceback when a client disconnects early, as health checks do."""
        event(LOG, 10, "CLIENT_GONE")


def serve_metrics(settings: Settings | AgentSettings, metrics: Metrics) -> None:
    """Serve /metrics and /health/live until the process ends."""
    listen = settings.listen
    _Server.address_family = socket.AF_INET6 if ":" in listen.host else socket.AF_INET
    server = _Server((listen.host, listen.port), handler(metrics, settings))
    # Pass poll_interval=None: the server need not poll for shutdown, because its thread ends with the process.
    threading.Thread(target=server.serve_forever, args=(None,), name="http", daemon=True).start()


def run(settings: Settings) -> int:
    """Blocks until SIGTERM or SIGINT. Returns the exit code."""
    logs.configure(settings.log_level, {"mode": "replicate", "zone": settings.zone})
    metrics = Metrics("ap", settings.node_names)
    metrics.version(settings.version)
    metrics.formats(**settings.formats)
    audit = Audit(settings.secret_key, settings.audit_pseudonymise)
    nodes = Nodes(settings, lambda name, fields: audit.record(name, **fields))
    nodes.expose(metrics)
    watch = StalenessWatch(nodes, settings.local_node, settings.network_timeout_sec)
    watch.expose(metrics)
    nodes.every_second(watch.poll)
    replicator = Replicator(settings, nodes, metrics, audit)
    region = RegionWatch(settings, nodes, metrics, lambda name, fields: audit.record(name, **fields))
    # Block the signals before any thread starts, and wait for them below. A handler could deadlock on a held lock.
    stop_signals = {signal.SIGTERM, signal.SIGINT}
    signal.pthread_sigmask(signal.SIG_BLOCK, stop_signals)
    nodes.start()
    region.start()
    replicator.start()
    serve_metrics(settings, metrics)
    event(LOG, 20, "REPLICATE_STARTED", local_node=settings.local_node)
    signal.sigwait(stop_signals)
    event(LOG, 20, "REPLICATE_STOPPING")
    replicator.stop()
    region.stop()
    nodes.stop()
    return 0
