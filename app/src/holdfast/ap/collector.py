"""Runs ap/collect.py in `holdfast replicate`. Each pass scans one node for old AP tombstones, page by page.

One collector runs per region: the replicator that holds both its zone's lease and the collector lease. The latter is
stored on the first node by name, since collection needs all nodes anyway, and only avoids duplicate work. Each batch
waits for replication, so it is filled from several pages.
"""

from __future__ import annotations

import threading
import time
from collections.abc import Callable
from typing import Any

from prometheus_client import Counter

from ..kinds import is_value
from ..nodes import scripts
from ..nodes.command import Answer
from ..nodes.horizon import Horizon
from ..nodes.links import drive
from ..nodes.pool import Nodes, Refused, Result
from ..settings import Settings
from ..telemetry.logs import LOG, event
from ..telemetry.metrics import Metrics
from .collect import (
    Collected,
    Copy,
    Done,
    Drop,
    Failed,
    Inspect,
    Mark,
    Marks,
    NodeState,
    Reason,
    Round,
    Send,
    Step,
    StepReply,
    collect,
)
from .merging import MergeAborted, Merger
from .positions import parse_peers

PAGE_KEYS = 200
#: The pause between pages, and the longest pause between passes.
PAGE_PAUSE_SEC, PASS_PAUSE_SEC = 0.05, 60.0
LEASE_MS = 15_000


class ApTombstoneCollector:
    """A thread that collects while ``held`` (the zone's lease) is set, until ``stop`` is set."""

    def __init__(
        self,
        settings: Settings,
        nodes: Nodes,
        metrics: Metrics,
        horizon: Horizon,
        collected: Counter,
        owner: str,
        held: threading.Event,
        stop: threading.Event,
    ) -> None:
        self._grace_ms, self._drift = int(settings.tombstone_grace_sec * 1000), settings.max_clock_drift_ms
        self._timeout = max(2.0, settings.network_timeout_sec * 3)
        self._pause = min(PASS_PAUSE_SEC, max(0.5, settings.expiry_grace_sec / 4))
        self._nodes, self._owner, self._held, self._stop = nodes, owner, held, stop
        self._lease_node, self._leading, self._renewed_at = min(nodes.names), False, float("-inf")
        self._passes, self._last_blocked = 0, Collected()
        self._horizon, self._collected = horizon, collected
        self._merging = Merger(settings, nodes, lambda _node, _twins: 0)
        self._waiting = metrics.gauge(
            "ap_tombstones_waiting",
            "Expired AP tombstones that the last pass could not remove; 0 unless this is the active collector.",
        )
        self._blocked = dict.fromkeys(Reason, 0.0)
        metrics.per_label(
            "reason",
            "ap_tombstones_blocked",
            "1 if this reason blocked a tombstone in the last pass.",
            lambda: {r.value: float(v) for r, v in self._blocked.items()},
        )
        self.thread = threading.Thread(target=self._run, name="collect-ap", daemon=True)

    def _run(self) -> None:
        while not self._stop.is_set():
            try:
                if self._held.is_set() and self._lead():
                    self._pass(self._nodes.names[self._passes % len(self._nodes.names)])
                    self._passes += 1
                else:
                    self._report(0, Collected())
            except Exception:
                LOG.exception("TOMBSTONES_ERROR")
            self._stop.wait(self._pause)
        if self._leading:
            self._acquire_lease(1)

    def _lead(self) -> bool:
        """Acquire or renew the collector lease.

        This fails while the node that stores the lease is down, but nothing can be collected then anyway.
        """
        if self._leading and time.monotonic() - self._renewed_at < LEASE_MS / 3000:
            return True
        started = time.monotonic()
        leading = self._acquire_lease(LEASE_MS)
        if leading != self._leading:
            event(LOG, 20, "TOMBSTONES_LEASE", mode="ap", held=leading)
        self._leading, self._renewed_at = leading, started
        return leading

    def _acquire_lease(self, length_ms: int) -> bool:
        guard = self._nodes.guards.voters().get(self._lease_node)
        if guard is None or self._nodes.guards.unsettled_epoch():
            return False
        keys = [scripts.GUARD, scripts.COLLECTOR_KEY]
        reply = self._call(self._lease_node, scripts.LEASE, keys, [*guard.expectation(), self._owner, length_ms])
        return isinstance(reply, list) and reply[0] == 1

    def _pass(self, node: str) -> None:
        """Collect all old tombstones found on one node."""
        cursor, waiting, blocked = b"0", 0, Collected()
        text: list[str] = []
        while self._held.is_set() and not self._stop.is_set() and self._lead():
            members = self._nodes.guards.voters()
            if node not in members:
                self._report(waiting, Collected(0, Reason.MEMBER_AWAY, f"all nodes are required; not voting: {node}"))
                return
            horizon = self._horizon(members[node].region_epoch)
            args = [*members[node].expectation(), cursor, PAGE_KEYS, self._grace_ms, horizon.ap_hlc]
            reply = self._call(node, scripts.AP_COLLECT_SCAN, [scripts.GUARD, scripts.AP_STATE], args)
            if isinstance(reply, str):
                self._report(waiting, Collected(0, Reason.MEMBER_AWAY, f"all nodes are required; {node}: {reply}"))
                return
            cursor, _seen, flat = reply
            text += [field.decode() for field in flat]
            rows = tuple(zip(text[::3], text[1::3], strict=True))
            if len(rows) >= PAGE_KEYS or (rows and cursor == b"0"):
                expired = frozenset(key for key, kind in zip(text[::3], text[2::3], strict=True) if is_value(kind))
                steps = collect(rows, members, self._nodes.names, self._grace_ms, expired=expired, horizon=horizon)
                result, text = drive(steps, self._round), []
                waiting += len(rows) - result.count
                blocked = result if result.reason else blocked
                if result.count:
                    self._collected.labels("ap").inc(result.count)
                    event(LOG, 20, "TOMBSTONES_COLLECTED", mode="ap", count=result.count)
            if cursor == b"0":
                self._report(waiting, blocked)
                return
            self._stop.wait(PAGE_PAUSE_SEC)

    def _report(self, waiting: int, blocked: Collected) -> None:
        self._waiting.set(waiting)
        self._blocked = dict.fromkeys(Reason, 0.0)
        if blocked.reason:
            self._blocked[blocked.reason] = 1.0
        if blocked.why and blocked.why != self._last_blocked.why:
            event(
                LOG,
                20,
                "TOMBSTONES_WAIT",
                mode="ap",
                count=waiting,
                reason=blocked.reason.value if blocked.reason else "",
                why=blocked.why,
            )
        self._last_blocked = blocked

    def _round(self, requests: Round) -> list[StepReply]:
        pause = max((s.rest_sec for _, s in requests if isinstance(s, Inspect)), default=0.0)
        if pause and self._stop.wait(pause):
            return [Failed("stopping") for _ in requests]
        calls = [(node, *_command(step, self._drift)) for node, step in requests if not isinstance(step, Copy)]
        results = iter(self._nodes.run(calls, self._timeout))
        return [
            self._copy(n, step) if isinstance(step, Copy) else _parse_reply(step, next(results)) for n, step in requests
        ]

    def _copy(self, node: str, step: Copy) -> StepReply:
        try:
            self._merging.merge(node, step.guard, step.source, [key.encode() for key in step.keys])
        except MergeAborted as error:
            return Failed(str(error))
        return Done()

    def _call(self, node: str, script: scripts.Script, keys: list[Any], args: list[Any]) -> list[Any] | str:
        """Return the reply, or an error message."""
        result = self._nodes.call(node, script, keys, args, time.monotonic() + self._timeout)
        if isinstance(result, Answer):
            value: list[Any] = result.value
            return value
        return "its guard changed" if isinstance(result, Refused) else result.reason


def prepare_merge(
    call: Callable[[str, scripts.Script, list[Any], list[Any]], list[Any]], local: str, origin: str
) -> tuple[int, str]:
    """Check that ``origin`` may be fully merged into ``local``.

    Return (the local node's collection mark, an error message or ''). Each page of the merge must carry that mark.
    """
    ours, theirs = (
        Marks.parse(call(n, scripts.AP_MARKS, [scripts.GUARD, scripts.AP_STATE], [])[1:]) for n in (local, origin)
    )
    reason = f"{origin} has data that predates a tombstone collection: run holdfast repair {origin} --suspect"
    return ours.mark, reason if theirs.before(ours) else ""


def _command(step: Inspect | Send | Mark | Drop, drift_ms: int) -> tuple[scripts.Script, list[Any], list[Any]]:
    expected = step.guard.expectation()
    keys: list[Any] = [scripts.GUARD, scripts.AP_STATE]
    if isinstance(step, Inspect):
        keys += [scripts.PEERS, scripts.PARKED, *map(scripts.ap_key, step.keys)]
        return scripts.AP_COLLECT_LOOK, keys, [*expected]
    if isinstance(step, Mark):
        return scripts.AP_COLLECT_MARK, keys, [*expected, step.mark, step.floor]
    named = [scripts.ap_key(key) for key, _ in step.rows]
    if isinstance(step, Drop):
        return scripts.AP_COLLECT_DROP, [*keys, *named], [*expected, step.mark, *(v for _, v in step.rows), step.safe]
    keys = [scripts.GUARD, scripts.PEERS, scripts.AP_STATE, scripts.PARKED, *named]
    args: list[Any] = [*expected, step.guard.node, "*", step.mark, drift_ms, len(step.rows)]
    for key, version in step.rows:
        args += [key, version, "d", "", ""]
    return scripts.AP_APPLY, keys, args


def _parse_reply(step: Step, result: Result) -> StepReply:
    if isinstance(result, Refused):
        return Failed("its guard changed")
    if not isinstance(result, Answer):
        return Failed(result.reason)
    value = result.value
    if value and value[0] in (b"LATE", b"MARK"):
        return Failed("another collector ran first")
    if not isinstance(step, Inspect):
        return Done(value[0] if isinstance(step, Drop) else 0)
    now, sequence, mark, done, peers, held, parked, more = value
    text = [field.decode() for field in held]
    return NodeState(
        int(now),
        int(sequence),
        int(mark),
        int(done),
        parse_peers(peers),
        tuple(zip(text[::2], text[1::2], strict=True)),
        frozenset(key.decode() for key in parked),
        bool(more),
    )
