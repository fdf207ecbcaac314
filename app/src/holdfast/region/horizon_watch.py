"""Advances the horizon up to which expired keys may be collected (nodes/horizon.py), in `holdfast replicate`.

The checkpoints are stored on the zone's node, so that they survive a restart.
"""

from __future__ import annotations

import json
import threading
from typing import Any

from ..ap.positions import parse_peers, staleness, worst
from ..nodes import scripts
from ..nodes.command import Answer
from ..nodes.guard import Guard
from ..nodes.horizon import (
    CHECKPOINTS_PER_GRACE,
    CLOSED,
    MAX_LAG_MS,
    Blocked,
    Blocker,
    Checkpoint,
    Progress,
    advance,
    checkpoint,
)
from ..nodes.links import Call
from ..nodes.poll import RegionNodes
from ..nodes.pool import Nodes
from ..settings import Settings
from ..telemetry.logs import LOG, event
from ..telemetry.metrics import Metrics

#: The delay before the first check: long enough to take over the zone's lease from a replicator that was killed.
FIRST_CHECK_SEC = 15.0
_KEYS = [scripts.GUARD, scripts.CP_STATE, scripts.AP_STATE, scripts.PEERS, scripts.PARKED, scripts.LEASE_KEY]


class HorizonWatch:
    """A thread that advances the horizon while ``held`` (the zone's lease) is set, until ``stop`` is set."""

    def __init__(
        self, settings: Settings, nodes: Nodes, metrics: Metrics, held: threading.Event, stop: threading.Event
    ) -> None:
        self._settings, self._nodes, self._held, self._stop = settings, nodes, held, stop
        self._timeout = max(2.0, settings.network_timeout_sec * 3)
        self._replicas = RegionNodes(settings.peers, settings.redis, self._timeout)
        self._horizon = CLOSED
        self._blocked: Blocked | None = None
        metrics.per_label(
            "reason",
            "expiry_collection_blocked",
            "1 if this reason makes expired keys wait for the tombstone grace instead of the expiry grace.",
            lambda: {b.value: float(b is getattr(self._blocked, "blocker", None)) for b in Blocker},
        )
        self.thread = threading.Thread(target=self._run, name="horizon", daemon=True)

    def horizon(self, region_epoch: int) -> Checkpoint:
        horizon = self._horizon
        return horizon if horizon.region_epoch == region_epoch else CLOSED

    def _run(self) -> None:
        if self._settings.data_format == 1:
            return
        interval = max(0.25, self._settings.expiry_grace_sec / CHECKPOINTS_PER_GRACE)
        pause = min(FIRST_CHECK_SEC, interval)
        with self._replicas:
            while not self._stop.wait(pause):
                pause, blocked = interval, None
                try:
                    self._horizon, blocked = self._check() if self._held.is_set() else (CLOSED, None)
                except Blocked as error:
                    self._horizon, blocked = CLOSED, error
                except Exception:
                    self._horizon = CLOSED
                    LOG.exception("TOMBSTONES_ERROR")
                if blocked and str(blocked) != str(self._blocked):
                    event(LOG, 30, "EXPIRY_COLLECTION_BLOCKED", reason=blocked.blocker.value, why=str(blocked))
                self._blocked = blocked

    def _check(self) -> tuple[Checkpoint, Blocked | None]:
        """Return the horizon, and any blocker that affects only AP keys. Raises Blocked."""
        local, voters = self._settings.local_node, self._nodes.guards.voters()
        replicas = self._replicas.poll().wait()
        calls: list[Call] = [(n, scripts.HORIZON_READ, _KEYS, [*g.expectation()]) for n, g in voters.items()]
        results = zip(voters, self._nodes.run(calls, self._timeout), strict=True)
        replies = {n: result.value for n, result in results if isinstance(result, Answer)}
        nodes = {n: _progress(n, voters, reply) for n, reply in replies.items()}
        now = checkpoint(self._nodes.names, nodes, replicas)
        recorded = [Checkpoint(*fields) for fields in json.loads(replies[local][0])]
        horizon, kept = advance(recorded, now, int(self._settings.expiry_grace_sec * 1000))
        stored = {local: json.dumps(kept, separators=(",", ":"))}
        args = {n: [*g.expectation(), horizon.at_ms, stored.get(n, "")] for n, g in voters.items()}
        calls = [(n, scripts.HORIZON_RECORD, _KEYS[:2], args[n]) for n in voters]
        if not all(isinstance(result, Answer) for result in self._nodes.run(calls, self._timeout)):
            raise Blocked(Blocker.NODE, "a node became unavailable: see holdfast health")
        if behind := [n for n, node in nodes.items() if node.ap_lag_ms is None or node.ap_lag_ms > MAX_LAG_MS]:
            reason = f"{', '.join(behind)}: AP replication lags, or entries are parked: see holdfast health"
            return horizon, Blocked(Blocker.AP_LAG, reason)
        return horizon, None


def _progress(node: str, voters: dict[str, Guard], reply: list[Any]) -> Progress:
    _recorded, clock_ms, replicator, hlc, peers, parked = reply
    current = {n: p for n, p in parse_peers(peers).items() if n in voters and p.incarnation == voters[n].incarnation}
    lag = None if parked else worst(staleness(node, voters, current, clock_ms))
    return Progress(voters[node], clock_ms, replicator.decode(), hlc.decode(), lag)
