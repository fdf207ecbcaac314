"""Wires together the components of one `serve` worker. Must be built after the fork."""

from __future__ import annotations

import shutil
import time
from pathlib import Path

from .. import ticks
from ..ap.clock_watch import ClockWatch
from ..ap.http_sessions import HttpSessions
from ..ap.service import ApService
from ..ap.staleness_watch import StalenessWatch
from ..cp.service import CpService
from ..nodes.pool import Nodes
from ..region.lease import Lease
from ..region.watch import LeaseWatch, PeerWatch
from ..repair.quorum_keeper import QuorumKeeper
from ..settings import Settings
from ..telemetry import logs
from ..telemetry.audit import Audit, derive_key
from ..telemetry.metrics import Metrics
from ..telemetry.output import STREAMS, Output
from .breakers import BreakerAdmin
from .rate_counts import LimitCounts
from .shared_state import SharedState, make_directory
from .token_file import TokenFile


class Runtime:
    """The components of one worker. Exactly one of ``cp`` and ``ap`` is set, depending on the mode.

    ``shared_directory`` is shared by an instance's workers, or None for a single process. It is created at each start,
    on tmpfs if available, and removed at exit. prometheus_client owns its ``metrics`` subdirectory. Workers are
    identified there by process id.
    """

    def __init__(self, settings: Settings, shared_directory: Path | None = None) -> None:
        self.settings = settings
        self.shared_directory = shared_directory
        self._directory = shared_directory or make_directory()
        self._owns_directory = shared_directory is None
        self._shared = SharedState(self._directory)
        self.metrics = Metrics(settings.mode, settings.node_names)
        self.metrics.version(settings.version)
        self.metrics.formats(**settings.formats)
        self.tokens = TokenFile(settings.secrets_dir)
        self.metrics.per_label(
            "digest",
            "holdfast_tokens_info",
            "Always 1; the label identifies the client tokens in use.",
            lambda: {self.tokens.digest(): 1.0},
        )
        self.audit = Audit(settings.secret_key, settings.audit_pseudonymise)
        self.nodes = Nodes(settings, notify=lambda name, fields: self.audit.record(name, **fields))
        self.cp: CpService | None = None
        self.ap: ApService | None = None
        self._sessions: HttpSessions | None = None
        self._draining = False
        if settings.mode == "cp":
            self.cp = CpService(self.nodes, settings.network_timeout_sec)
            self.nodes.every_second(QuorumKeeper(settings, self.nodes, eager=False).check)
        else:
            clocks = ClockWatch(
                self.nodes,
                settings.network_timeout_sec,
                settings.max_clock_drift_ms,
                lambda name, fields: self.audit.record(name, **fields),
            )
            clocks.expose(self.metrics)
            self.nodes.every_second(clocks.poll, "CLOCK_WATCH_ERROR")
            self.ap = ApService(
                self.nodes,
                settings.local_node,
                settings.network_timeout_sec,
                settings.max_staleness_ms,
                settings.max_clock_drift_ms,
                clocks.order,
                settings.session_ttl_sec,
                clocks.latest,
            )
            self._sessions = HttpSessions(self.ap, settings.secret_keys, settings.session_ttl_sec)
            staleness = StalenessWatch(self.nodes, settings.local_node, settings.network_timeout_sec)
            staleness.expose(self.metrics)
            self.nodes.every_second(staleness.poll)
        self.nodes.expose(self.metrics)
        self._output = logs.output()
        expose_output(self.metrics, self._output)
        alone = settings.workers == 1
        self.breakers = BreakerAdmin(self.nodes, self._shared, self.audit.record, self.metrics.publish, alone)
        self.nodes.on_wake, self.nodes.keep_awake = self.breakers.tick, not alone
        self._lease = Lease() if settings.witness else None
        self._peers = LeaseWatch(settings, self.nodes, self._lease) if self._lease else PeerWatch(settings, self.nodes)
        self._peers.expose(self.metrics)
        limit_key = derive_key(settings.secret_key, "holdfast limit counters 1")
        self.counts = LimitCounts(self.nodes, settings.mode, limit_key, settings.network_timeout_sec)
        self.metrics.computed(
            "rate_limiter_shared", "1 if rate limits are shared across the region.", lambda: float(self.counts.shared)
        )

    def need_ap(self) -> ApService:
        if self.ap is None:
            raise RuntimeError("this instance does not run in AP mode")
        return self.ap

    def http_sessions(self) -> HttpSessions:
        if self._sessions is None:
            raise RuntimeError("this instance does not run in AP mode")
        return self._sessions

    def start(self) -> None:
        self.breakers.tick(time.monotonic())  # apply overrides before the first call to a node
        self.nodes.start()
        self._peers.start()
        self.counts.start()

    def stop(self) -> None:
        self._peers.stop()
        self.counts.stop()
        self.nodes.stop()
        self._shared.leave()
        if self._owns_directory:
            shutil.rmtree(self._directory, ignore_errors=True)

    def drain(self) -> None:
        """Fail readiness checks but keep serving. Takes no lock, because signal handlers call it."""
        self._draining = True

    def not_ready(self) -> str | None:
        """None if this instance can serve with its mode's guarantees, otherwise a reason code. Does no I/O."""
        if self._draining:
            return "draining"
        if self._output is not None and self._output.blocked:
            return "log_blocked"
        reason = self.cp.not_ready() if self.cp is not None else self.need_ap().not_ready()
        return reason or ("no_lease" if self.lease_expired() else None)

    def lease_expired(self) -> bool:
        """Whether the other region may have taken over, so that nothing may be acknowledged. Does no I/O."""
        return self._lease is not None and ticks.boottime() >= self._lease.until

    def node_latency_sec(self) -> float:
        """The latest round-trip time to the nodes that a request waits for. Does no I/O."""
        return (self.cp or self.need_ap()).node_latency_sec()

    def lacks_room(self, full: list[str]) -> bool:
        """Whether writes are refused because these nodes are full. Does no I/O."""
        return (self.cp or self.need_ap()).lacks_room(full)


def expose_output(metrics: Metrics, output: Output | None) -> None:
    dropped = metrics.counter("log_lines_dropped_total", "Log lines dropped: output blocked.", {"stream": STREAMS})
    metrics.computed("log_bytes_waiting", "Unread log buffer in bytes.", lambda: float(output.waiting if output else 0))
    if output is not None:
        output.on_drop = lambda stream: dropped.labels(stream).inc()
