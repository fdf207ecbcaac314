"""Measures how far the zone's node lags behind the others, and exposes that as metrics."""

from __future__ import annotations

import math
import threading
import time
from functools import partial

from ..nodes import scripts
from ..nodes.command import Answer
from ..nodes.guard import FENCED, REPLICA
from ..nodes.pool import Nodes, Result
from ..telemetry.metrics import Metrics
from .positions import parse_peers, staleness


class StalenessWatch:
    """Tracks the replication lag of ``node``. The reported lag keeps growing between polls and while the node is down.

    An inactive region does not replicate, so it reports no lag.
    """

    def __init__(self, nodes: Nodes, node: str, timeout_sec: float) -> None:
        self._nodes, self._node, self._timeout = nodes, node, timeout_sec
        self._lock = threading.Lock()
        self._lags: dict[str, int | None] = {n: None for n in nodes.names if n != node}
        self._polled_at = time.monotonic()
        self._parked = 0
        self._outbox = 0

    def poll(self) -> None:
        keys = [scripts.GUARD, scripts.AP_STATE, scripts.PEERS, scripts.PARKED, scripts.OUTBOX]
        started = time.monotonic()
        self._nodes.send(
            self._node, scripts.AP_STATUS, keys, [], started + self._timeout, partial(self._on_reply, started)
        )

    def _on_reply(self, started: float, result: Result) -> None:
        if not isinstance(result, Answer):
            return
        _guard, now, _seq, parked, outbox, peers = result.value
        lags = staleness(self._node, self._nodes.guards.members(), parse_peers(peers), int(now))
        with self._lock:
            self._lags, self._polled_at = lags, started
            self._parked, self._outbox = int(parked), int(outbox)

    def lags(self) -> dict[str, int | None]:
        """The current lag in ms behind each other node, or None if unknown."""
        closed = self._nodes.guard_state(self._node) in (FENCED, REPLICA)
        closed = closed or self._node not in self._nodes.guards.members()
        with self._lock:
            since = int((time.monotonic() - self._polled_at) * 1000)
            return {n: None if lag is None or closed else lag + since for n, lag in self._lags.items()}

    def expose(self, metrics: Metrics) -> None:
        """Register the metrics. An unknown lag is reported as NaN, never as 0."""
        metrics.per_node(
            "data_staleness_ms",
            "Time since this zone was last known to be caught up with the node; NaN if the region is not active.",
            lambda: {n: math.nan if lag is None else float(lag) for n, lag in self.lags().items()},
        )
        metrics.per_node(
            "data_staleness_known",
            "1 if data_staleness_ms is known.",
            lambda: {n: float(lag is not None) for n, lag in self.lags().items()},
        )
        metrics.computed(
            "ap_parked_entries",
            "Future-dated entries parked on this zone's node.",
            lambda: float(self._parked),
        )
        metrics.computed("ap_outbox_entries", "Entries in the outbox of this zone's node.", lambda: float(self._outbox))
