"""Checks every second whether the other region is active at the same or a higher epoch.

Each `serve` worker polls the other region and updates its guard book, which then rejects requests as *fenced*. On a
standby it also caches the heartbeats, because a replica whose link is down refuses reads. In addition, `replicate`
fences its own region's nodes at that epoch, confirms restarted nodes (``may_confirm``), writes the heartbeats that
measure replication lag, and records its nodes' state changes in the audit log.

A poll is bounded by the network timeout. An unreachable node costs one connection attempt per second and is not logged.
"""

from __future__ import annotations

import logging
import math
import threading
import time
from collections.abc import Callable
from functools import partial
from typing import Any

from .. import ticks
from ..nodes import scripts
from ..nodes.command import Answer, Outcome
from ..nodes.guard import FENCED, MEMBER, PROMOTED, REPLICA, VOTING
from ..nodes.poll import RegionNodes
from ..nodes.pool import Nodes
from ..nodes.status import Status, served_by, superseded_by, with_last_heartbeat
from ..settings import Settings
from ..telemetry.logs import LOG, event
from ..telemetry.metrics import Metrics
from .detection import REPORT_GAP_MS
from .lease import Lease, replicas_grant
from .serving import may_confirm, to_self_fence
from .witness import Witness

#: ``start`` waits this much longer than the network timeout, because the first poll takes the whole timeout if the
#: other region is unreachable.
FIRST_POLL_MARGIN_SEC = 0.5
#: A confirmation must reach the node this soon after the poll, by the node's clock. After that, the other region may
#: have been promoted.
CONFIRM_WITHIN_MS = 3000
#: Several processes write the heartbeat, so one that is younger than this is not overwritten.
HEARTBEAT_MS = 800
#: In a split brain, wait this long before fencing, so that processes in both regions can detect the cause.
SPLIT_BRAIN_DELAY_SEC = 5.0
_AUDITED = {FENCED: "REGION_FENCED", PROMOTED: "REGION_PROMOTED", MEMBER: "REGION_SETTLED"}
HEARTBEAT_METRIC = "region_replication_heartbeat_timestamp_seconds"
UNCHANGED_METRIC = "region_replication_heartbeat_unchanged_seconds"
FOREIGN_METRIC = "region_peer_epoch"
Notify = Callable[[str, dict[str, Any]], None]


class PeerWatch:
    """A thread that polls the other region, if there is one. Call ``start`` after any fork."""

    def __init__(self, settings: Settings, nodes: Nodes) -> None:
        self._settings, self._nodes = settings, nodes
        self._peers = RegionNodes(settings.peers, settings.redis, settings.network_timeout_sec)
        #: Local replica -> (its last heartbeat in ms by the primary's clock, the monotonic time when we first saw it).
        self._heartbeats: dict[str, tuple[int, float]] = {}
        self._stop, self._polled = threading.Event(), threading.Event()
        self._thread = threading.Thread(target=self._run, name="region", daemon=True)

    def start(self) -> None:
        """Block until the first poll completes or times out, so that no request is served before that check."""
        if self._settings.peers:
            self._peers.start()
            self._thread.start()
            self._polled.wait(self._settings.network_timeout_sec + FIRST_POLL_MARGIN_SEC)
            self._nodes.every_second(self._heartbeat, "REGION_WATCH_ERROR")

    def stop(self) -> None:
        self._stop.set()
        if self._settings.peers:
            self._thread.join(timeout=self._settings.network_timeout_sec + 1)
            self._peers.stop()

    def _run(self) -> None:
        while not self._stop.is_set():
            started = time.monotonic()
            try:
                self._poll()
            except Exception:
                LOG.exception("REGION_WATCH_ERROR")
            self._stop.wait(max(ticks.SLACK_SEC, ticks.after(started) - time.monotonic()))

    def expose(self, metrics: Metrics) -> None:
        """Register the metrics that `holdfast region status` reads when a replica's link is down."""
        metrics.per_node(
            HEARTBEAT_METRIC,
            "Standby only: time of the last heartbeat seen on the node, by the active region's clock; NaN if none.",
            lambda: {n: h[0] / 1000 if (h := self._heartbeats.get(n)) else math.nan for n in self._settings.node_names},
        )
        metrics.per_node(
            UNCHANGED_METRIC,
            "Standby only: time since this process last saw a new heartbeat on the node; NaN if it never did.",
            lambda: {n: _or_nan(self._unchanged(n)) for n in self._settings.node_names},
        )

        metrics.computed(
            FOREIGN_METRIC,
            "Highest region epoch at which this process has seen the other region active; 0 if never.",
            lambda: float(self._nodes.guards.foreign_epoch),
        )

    def _unchanged(self, node: str) -> float | None:
        beat = self._heartbeats.get(node)
        return None if beat is None else time.monotonic() - beat[1]

    def _poll(self) -> None:
        self._learn(self._peers.poll(brief=True, compact=True).wait())

    def _heartbeat(self) -> None:
        """Read the heartbeat of each node that is a replica. Never blocks."""

        def read(node: str, outcome: Outcome) -> None:
            if isinstance(outcome, Answer) and outcome.value and outcome.value.isdigit():
                self._remember(node, int(outcome.value))

        for node in self._nodes.names:
            if self._nodes.guard_state(node) == REPLICA and self._nodes.breakers[node].allows():
                self._nodes.get(node, scripts.HEARTBEAT, partial(read, node))

    def _remember(self, node: str, heartbeat_ms: int) -> None:
        if self._heartbeats.get(node, (None,))[0] != heartbeat_ms:
            self._heartbeats[node] = (heartbeat_ms, time.monotonic())

    def _learn(self, peers: dict[str, Status]) -> tuple[int, str]:
        epoch, peer = served_by(peers, self._settings.region)
        book = self._nodes.guards
        if book.learn_peer_epoch(epoch):
            event(LOG, logging.WARNING, "PEER_REGION_SERVES", node=peer, region_epoch=epoch)
        if epoch and epoch == book.served_epoch() and book.learn_shared_epoch(epoch):
            fix = (
                "split brain: choose the region to keep and open it with runbooks/open_region.yml (or holdfast "
                "region open there); then make the other region its standby"
            )
            event(LOG, logging.ERROR, "TWO_REGIONS_AT_ONE_EPOCH", node=peer, region_epoch=epoch, cure=fix)
        self._polled.set()
        return epoch, peer


class LeaseWatch(PeerWatch):
    """The PeerWatch that `serve` uses if there is a witness. It also renews the worker's lease (region/lease.py).

    Polling the nodes normally renews the lease. The witness is read only while the standby's nodes grant no lease.
    """

    def __init__(self, settings: Settings, nodes: Nodes, lease: Lease) -> None:
        super().__init__(settings, nodes)
        self._lease, self._standby_grants = lease, False
        self._witness = Witness(settings, settings.network_timeout_sec)
        nodes.on_switch_off = lease.renew

    def start(self) -> None:
        self._witness.links.start()
        super().start()
        self._nodes.every_second(self._report_lease, "REGION_WATCH_ERROR")

    def stop(self) -> None:
        super().stop()
        self._witness.links.stop()

    def expose(self, metrics: Metrics) -> None:
        super().expose(metrics)
        metrics.computed(
            "failover_lease_seconds",
            "Time left on this worker's lease. At 0 it refuses requests.",
            lambda: max(0.0, self._lease.until - ticks.boottime()),
        )

    def _poll(self) -> None:
        sent, poll = ticks.boottime(), self._peers.poll(brief=True, compact=True)
        if not self._standby_grants and self._nodes.guards.served_epoch():
            [named] = self._witness.ask_region().wait()
            if isinstance(named, Answer) and named.value == self._settings.region.encode():
                self._lease.renew(sent)
        peers = poll.wait()
        self._standby_grants = replicas_grant({n: peers[n] for n in self._nodes.guards.members()})
        if self._standby_grants:
            self._lease.renew(sent)
        self._learn(peers)

    def _report_lease(self) -> None:
        """Update the nodes' no-lease report (region/detection.py): delete it if we hold a lease, else extend it.

        Never blocks, and sends nothing while every worker has a lease.
        """
        held = ticks.boottime() < self._lease.until
        deadline = time.monotonic() + self._settings.network_timeout_sec
        for node in self._nodes.names:
            if (not held or node in self._nodes.no_lease) and (guard := self._nodes.guards.usable(node)):
                args = [*guard.expectation(), int(held), REPORT_GAP_MS]
                self._nodes.send(node, scripts.REGION_LEASE_REPORT, [scripts.GUARD], args, deadline, lambda _: None)


class RegionWatch(PeerWatch):
    """The PeerWatch of `replicate`. It also fences and confirms this region's nodes, and writes their heartbeats."""

    def __init__(self, settings: Settings, nodes: Nodes, metrics: Metrics, notify: Notify) -> None:
        super().__init__(settings, nodes)
        self._own = RegionNodes(settings.nodes, settings.redis, settings.network_timeout_sec)
        self._notify = notify
        self._statuses: dict[str, Status] = {}
        self._states: dict[str, str] = {}
        self._last_warning = ("", "")
        self._shared_since = math.inf
        metrics.per_node(
            "region_replication_lag_seconds",
            "Standby only: age of the newest heartbeat replicated from the node's primary; NaN if none.",
            lambda: {n: _or_nan(self._status(n).lag_seconds) for n in settings.node_names},
        )
        metrics.per_node(
            "region_replication_link_up",
            "Standby only: 1 if the node is connected to its primary; NaN if it is unreachable or not a replica.",
            lambda: {n: _link(self._status(n)) for n in settings.node_names},
        )
        metrics.computed(
            "region_settled",
            "0 while the nodes are syncing after a promotion, otherwise 1.",
            lambda: float(not nodes.guards.unsettled_epoch()),
        )

    def start(self) -> None:
        self._own.start()
        super().start()

    def stop(self) -> None:
        super().stop()
        self._own.stop()

    def _status(self, node: str) -> Status:
        return self._statuses.get(node, Status(False, "not checked yet"))

    def _poll(self) -> None:
        own_poll, peer_poll = self._own.poll(compact=True), self._peers.poll(brief=True, compact=True)
        own, peers = own_poll.wait(), peer_poll.wait()
        for node, status in own.items():
            if status.role == "replica" and status.heartbeat_ms is not None:
                self._remember(node, status.heartbeat_ms)
        last = {n: beat[0] for n, beat in self._heartbeats.items()}
        self._statuses = {n: with_last_heartbeat(s, last.get(n), self._unchanged(n)) for n, s in own.items()}
        self._audit_state_changes(own)
        epoch, peer = self._learn(peers)
        self._fence(own, epoch, peer)
        members = self._nodes.guards.members()
        waiting = self._confirm({n: own[n] for n in members}, {n: peers[n] for n in members})
        fix = _unconfirmed_fix(peers, self._settings.region) if waiting else ""
        if (waiting, fix) != self._last_warning:
            self._last_warning = (waiting, fix)
            if waiting:
                event(LOG, logging.WARNING, "REGION_UNCONFIRMED", nodes=waiting, cure=fix)

    def _fence(self, own: dict[str, Status], epoch: int, peer: str) -> None:
        region, now, book = self._settings.region, time.monotonic(), self._nodes.guards
        shared = book.withheld() == "two_regions"
        self._shared_since = min(self._shared_since, now) if shared else math.inf
        overdue = book.shared_epoch if now - self._shared_since >= SPLIT_BRAIN_DELAY_SEC else 0
        for node, (guard, fenced) in to_self_fence(own, region, epoch, overdue).items():
            reason = f"{peer} in the other region is or was active at region epoch {epoch}"
            problem = self._own.move(node, own[node].run_id, guard, fenced, False, reason)
            event(LOG, logging.WARNING, "REGION_FENCE", node=node, region_epoch=epoch, why=reason, problem=problem)

    def _confirm(self, own: dict[str, Status], peers: dict[str, Status]) -> str:
        """Confirm restarted nodes, and return the names of those that cannot be confirmed yet."""
        region, waiting = self._settings.region, []
        for node, status in own.items():
            guard = status.own_guard(region, node)
            if guard is None or guard.state not in VOTING or status.is_confirmed or status.clock_ms is None:
                continue
            reason, latest = may_confirm(node, own, peers, region), status.clock_ms + CONFIRM_WITHIN_MS
            if not reason:
                waiting.append(node)
            elif not self._own.move(node, status.run_id, guard, guard, True, reason, latest_ms=latest):
                self._notify("REGION_CONFIRMED", {"node": node, "region_epoch": guard.region_epoch, "reason": reason})
        return ", ".join(waiting)

    def _heartbeat(self) -> None:
        """Write a heartbeat to each usable node. Unlike PeerWatch, this class reads heartbeats in ``_poll``."""
        deadline = time.monotonic() + self._settings.network_timeout_sec
        keys = [scripts.GUARD, scripts.HEARTBEAT]
        for node in self._nodes.names:
            guard = self._nodes.guards.usable(node)
            if guard is not None:
                args = [*guard.expectation(), HEARTBEAT_MS]
                self._nodes.send(node, scripts.REGION_HEARTBEAT, keys, args, deadline, lambda _result: None)

    def _audit_state_changes(self, own: dict[str, Status]) -> None:
        for node, status in own.items():
            if not status.reachable:
                continue
            guard = status.own_guard(self._settings.region, node)
            before, now = self._states.get(node), guard.state if guard is not None else "copy"
            self._states[node] = now
            if guard is None or before in (None, now) or now not in _AUDITED or (now == MEMBER and before != PROMOTED):
                continue
            reason = "all nodes are in sync" if now == MEMBER else status.note
            self._notify(_AUDITED[now], {"node": node, "region_epoch": guard.region_epoch, "reason": reason})


def _unconfirmed_fix(peers: dict[str, Status], region: str) -> str:
    """The suggested fix for nodes that cannot be confirmed."""
    epoch, peer = superseded_by(peers, region)
    if epoch:
        return (
            f"split brain: {peer} in the other region is voting at region epoch {epoch}. Choose the region to keep, "
            "and in the other one run: holdfast region fence"
        )
    return "start the other nodes or the other region, or run runbooks/open_region.yml"


def _or_nan(value: float | None) -> float:
    return math.nan if value is None else value


def _link(status: Status) -> float:
    return float(status.link == "up") if status.reachable and status.role == "replica" else math.nan
