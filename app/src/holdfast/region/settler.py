"""Runs region/settle.py on real nodes, for `holdfast region settle` and in the background of `holdfast replicate`.

AP data needs no copying here: every promoted node has a fresh incarnation, so each zone's replicator does a full merge
from every other node. Only the tombstone collection marks are aligned. If one replica had missed a collection, merges
from it would otherwise be rejected.
"""

from __future__ import annotations

import logging
import secrets
import threading
import time
from collections.abc import Callable

from .. import ticks
from ..nodes import scripts
from ..nodes.command import Answer
from ..nodes.guard import PROMOTED, Guard
from ..nodes.pool import Nodes
from ..repair.driver import RepairNodes
from ..repair.merge_ap import ApMerge, MergeFailed
from ..repair.plan import Code, Progress, Stopped, check_recorded, inspect_nodes
from ..settings import NodeSettings, Settings
from ..telemetry.logs import LOG, event
from .settle import promoted_at, settle

PROGRESS_INTERVAL_SEC, LEASE_MS = 5.0, 15_000


def settle_region(
    settings: NodeSettings,
    without: frozenset[str] = frozenset(),
    progress: Progress = lambda _phase, _source, _scanned, _copied: None,
    log: Callable[[str], None] = lambda _message: None,
) -> dict[str, Guard]:
    """Settle the region, and return the guards of the nodes that this call made members. Raises Stopped."""
    with RepairNodes(settings) as nodes:
        states = nodes.drive(inspect_nodes(nodes.names))
        check_recorded(states, nodes.names)
        waiting, members = promoted_at(states, settings.region)
        for node, guard in waiting.items():
            if not members and node not in without:
                _align_marks(nodes, node, guard, [n for n in waiting if n not in (node, *without)], settings, log)
        return nodes.drive(settle(nodes.names, settings.region, progress, without))


def _align_marks(
    nodes: RepairNodes,
    node: str,
    guard: Guard,
    others: list[str],
    settings: NodeSettings,
    log: Callable[[str], None],
) -> None:
    merge = ApMerge(nodes, node, guard, settings.max_clock_drift_ms)
    try:
        removed = merge.purge(others)
        merge.settle()
    except MergeFailed as error:
        raise Stopped(Code.UNREACHABLE, f"{error}; this will be retried") from None
    if removed:
        log(f"{node}: removed {removed} AP entries that predate a tombstone collection")


class BackgroundSettle:
    """A thread of `replicate` that settles the region after a promotion.

    To avoid duplicate work, it takes the AP tombstone collector's lease first. Safety does not depend on that lease.
    """

    def __init__(self, settings: Settings, nodes: Nodes, stop: threading.Event) -> None:
        self._settings, self._nodes, self._stop = settings, nodes, stop
        self._lease_node = min(set(nodes.names) - settings.changing)
        self._owner = f"settle-{secrets.token_hex(8)}"
        self._last_progress = self._leased = float("-inf")
        self._last_warning = ""
        self.thread = threading.Thread(target=self._run, name="settle", daemon=True)

    def _run(self) -> None:
        while not self._stop.wait(ticks.until_next()):
            try:
                voters = self._nodes.guards.voters()
                unsettled = any(g.state == PROMOTED for g in voters.values())
                if unsettled and not self._nodes.guards.withheld() and self._lease(LEASE_MS):
                    self._settle()
            except Exception:
                LOG.exception("SETTLE_ERROR")

    def _settle(self) -> None:
        member_settings = self._settings.only(self._nodes.guards.members())
        try:
            members = settle_region(member_settings, frozenset(), self._progress, self._log)
        except Stopped as error:
            if str(error) != self._last_warning:
                self._last_warning = str(error)
                event(LOG, logging.WARNING, "SETTLE_WAITS", code=error.code.name.lower(), why=str(error))
            return
        finally:
            self._lease(1)
        self._last_warning = ""
        for node, guard in members.items():
            event(LOG, logging.INFO, "SETTLED", node=node, region_epoch=guard.region_epoch)

    def _lease(self, length_ms: int) -> bool:
        guard = self._nodes.guards.voters().get(self._lease_node)
        if guard is None:
            return False
        self._leased = time.monotonic()
        args = [*guard.expectation(), self._owner, length_ms]
        keys = [scripts.GUARD, scripts.COLLECTOR_KEY]
        result = self._nodes.call(
            self._lease_node, scripts.LEASE, keys, args, self._leased + self._settings.network_timeout_sec
        )
        return isinstance(result, Answer) and result.value[0] == 1

    def _progress(self, _phase: str, source: str, scanned: int, copied: int) -> None:
        now = time.monotonic()
        if now - self._leased >= LEASE_MS / 3000:
            self._lease(LEASE_MS)
        if now - self._last_progress >= PROGRESS_INTERVAL_SEC:
            self._last_progress = now
            event(LOG, logging.INFO, "SETTLE_PROGRESS", source=source, looked_at=scanned, copied=copied)

    def _log(self, message: str) -> None:
        event(LOG, logging.INFO, "SETTLE", what=message)
