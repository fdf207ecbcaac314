"""Runs repair/verify.py on real nodes, in the background of `holdfast replicate` and before commands that copy data.

Any zone's replicator verifies any restarted node, because the node's own replicator may be down. The scheduled
comparison is left to the node's own.
"""

from __future__ import annotations

import logging
import secrets
import threading
import time
from collections.abc import Collection

from ..nodes.pool import Nodes
from ..settings import NodeSettings, Settings
from ..telemetry.logs import LOG, event
from .driver import RepairNodes
from .plan import Code, Stopped
from .reconcile import ATTEMPTS
from .verify import compare, inspect_members, verify

#: The pause between attempts. It doubles after each failure, because every attempt raises the membership epoch.
RETRY_SEC, MAX_RETRY_SEC = 1.0, 60.0
#: With two regions, verification starts this long after the node's confirmation, when every instance has polled that.
#: Earlier releases answer "fenced" if they see an epoch being raised while a node is unconfirmed.
CONFIRMED_FOR_SEC = 1.5
#: How often a node is compared with its peers, and how often its replicator checks whether that is due.
COMPARE_EVERY_SEC, COMPARE_CHECK_SEC = 12 * 3600.0, 60.0
#: The comparison rests this many times as long as each page took, up to a limit for slow links.
REST_FACTOR, MAX_REST_SEC = 9, 0.2


def finish_verification(settings: NodeSettings, without: Collection[str] = ()) -> None:
    """Verify restarted nodes, or wait for the replicator that is doing so. Returns at once if that is impossible.

    A command calls this before it uses members as sources. ``without``: nodes to leave as they are. Raises Stopped.
    """
    failures = 0
    with RepairNodes(settings) as nodes:
        while True:
            members = nodes.drive(inspect_members(nodes.names, settings.region))
            waiting = [node for node in members.unverified if node not in without]
            if not waiting or not members.can_verify:
                return
            try:
                nodes.drive(verify(waiting[0], members, secrets.token_hex(8), lambda *_progress: None))
            except Stopped:  # a replicator may have been faster
                failures += 1
                if failures == ATTEMPTS:
                    raise


class BackgroundVerify:
    """Two threads of `replicate`. The scheduled comparison runs only while ``held`` (the zone's lease) is set."""

    def __init__(self, settings: Settings, nodes: Nodes, held: threading.Event, stop: threading.Event) -> None:
        self._settings, self._nodes, self._held, self._stop = settings, nodes, held, stop
        self._wake = threading.Event()
        self._rested_at = 0.0
        #: Each confirmed, distrusted node, and the monotonic time from which it may be verified.
        self._due: dict[str, float] = {}
        self.threads = [
            threading.Thread(target=self._run_verifications, name="verify", daemon=True),
            threading.Thread(target=self._run_comparisons, name="compare", daemon=True),
        ]

    def wake(self) -> None:
        """Call this every second, whenever a guard changes, and after setting ``stop``. Never blocks."""
        book, due = self._nodes.guards, time.monotonic() + (CONFIRMED_FOR_SEC if self._settings.peers else 0)
        self._due = {node: self._due.get(node, due) for node in book.distrusted if not book.unconfirmed(node)}
        if self._stop.is_set() or self._pending():
            self._wake.set()

    def _due_nodes(self) -> set[str]:
        return {node for node, due in self._due.items() if due <= time.monotonic()}

    def _pending(self) -> tuple[object, ...]:
        """Describe the work that the latest polls show, or return () if there is none."""
        book, available = self._nodes.guards, set(self._nodes.available())
        due = self._due_nodes() & available
        return (available, due) if due and not book.withheld() else ()

    def _run_verifications(self) -> None:
        tried: tuple[object, ...] = ()
        pause, retry_at = RETRY_SEC, 0.0
        while self._wake.wait() and not self._stop.is_set():
            self._wake.clear()
            pending = self._pending()
            if not pending or (pending == tried and time.monotonic() < retry_at):
                continue
            tried, pause = pending, min(2 * pause, MAX_RETRY_SEC)
            try:
                self._verify()
                pause = RETRY_SEC
            except Stopped as error:
                event(LOG, logging.WARNING, "VERIFY_WAITS", why=str(error))
            except Exception:
                LOG.exception("VERIFY_ERROR")
            retry_at = time.monotonic() + pause

    def _verify(self) -> None:
        with self._connect() as nodes:
            nearest_first = tuple(sorted(nodes.names, key=self._nodes.poll_sec.__getitem__))
            members = nodes.drive(inspect_members(nearest_first, self._settings.region))
            for node in sorted(self._due_nodes() & members.unverified.keys()) if members.can_verify else ():
                if done := nodes.drive(verify(node, members, secrets.token_hex(8), self._check_running)):
                    _log("NODE_VERIFIED", done.damaged, node=node, replaced=done.replaced, kept=done.kept)

    def _run_comparisons(self) -> None:
        while not self._stop.wait(COMPARE_CHECK_SEC):
            try:
                self._compare_if_due()
            except Stopped as error:
                event(LOG, logging.INFO, "VERIFY_WAITS", why=str(error))
            except Exception:
                LOG.exception("VERIFY_ERROR")

    def _compare_if_due(self) -> None:
        node = self._settings.local_node
        if self._held.is_set() and abs(time.time() - self._nodes.verified_at[node]) >= COMPARE_EVERY_SEC:
            with self._connect() as nodes:
                members = nodes.drive(inspect_members(nodes.names, self._settings.region))
                self._rested_at = time.monotonic()
                _log("NODE_COMPARED", nodes.drive(compare(node, members, self._rest)).damaged, node=node)

    def _connect(self) -> RepairNodes:
        return RepairNodes(self._settings.only(self._nodes.guards.members()))

    def _rest(self, *_progress: object) -> None:
        self._stop.wait(min(MAX_REST_SEC, REST_FACTOR * (time.monotonic() - self._rested_at)))
        self._rested_at = time.monotonic()
        self._check_running()

    def _check_running(self, *_progress: object) -> None:
        if self._stop.is_set():
            raise Stopped(Code.OVERTAKEN, "this replicator is stopping")


def _log(name: str, damaged: set[str], **fields: object) -> None:
    event(LOG, logging.ERROR if damaged else logging.INFO, name, damaged=sorted(damaged), **fields)
