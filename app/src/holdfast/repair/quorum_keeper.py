"""Restores the quorum when a verification (repair/verify.py) cannot go on, or was cut short.

A verification leaves its node an epoch behind, where no process can count it. If a source then fails or slows down,
someone must accept the node. The replicators may be lost, stuck on that source or of an earlier release, so every CP
instance does this too, but only once it has no quorum of its own.
"""

from __future__ import annotations

import logging
import math
import threading
import time

from ..nodes.guard import MEMBER
from ..nodes.pool import Nodes
from ..settings import Settings
from ..telemetry.logs import LOG, event
from .driver import RepairNodes
from .plan import Stopped, majority
from .verify import inspect_members, restore_quorum

#: An instance leaves this long to the process that is raising the epoch, and to the replicators.
INSTANCE_WAITS_SEC = 1.5
RETRY_SEC = 0.5


class QuorumKeeper:
    """``eager``: act at once, and even while this process has a quorum. Replicators do that."""

    def __init__(self, settings: Settings, nodes: Nodes, eager: bool) -> None:
        self._settings, self._nodes, self._eager = settings, nodes, eager
        self._stalled_since, self._next_attempt = math.inf, 0.0

    def check(self) -> None:
        """A job for ``Nodes.every_second``. Never blocks."""
        book, available, now = self._nodes.guards, self._nodes.available(), time.monotonic()
        names, voters = book.quorum()
        has_quorum = sum(node in voters for node in available) >= majority(names)
        self._stalled_since = math.inf if has_quorum else min(self._stalled_since, now)
        due = now >= self._next_attempt and (self._eager or now - self._stalled_since >= INSTANCE_WAITS_SEC)
        if due and not book.withheld() and self._has_work(available):
            self._next_attempt = math.inf
            threading.Thread(target=self._run, args=(names, tuple(available)), name="quorum", daemon=True).start()

    def _has_work(self, available: list[str]) -> bool:
        book = self._nodes.guards
        guards = {n: g for n in available if n not in book.distrusted and (g := book.usable(n)) and g.state == MEMBER}
        uneven = len({guard.membership_epoch for guard in guards.values()}) > 1
        return len(guards) >= majority(book.members()) and (uneven or bool(book.fallback & guards.keys()))

    def _run(self, names: tuple[str, ...], available: tuple[str, ...]) -> None:
        try:
            with RepairNodes(self._settings.only(available)) as nodes:
                members = nodes.drive(inspect_members(names, self._settings.region, available))
                for node in nodes.drive(restore_quorum(members, bool(self._nodes.guards.fallback))):
                    event(LOG, logging.WARNING, "NODE_ACCEPTED", node=node, why="no usable quorum of verified nodes")
            self._nodes.refresh(self._settings.network_timeout_sec)
        except Stopped as error:
            event(LOG, logging.WARNING, "VERIFY_WAITS", why=str(error))
        except Exception:
            LOG.exception("VERIFY_ERROR")
        finally:
            self._next_attempt = time.monotonic() + RETRY_SEC
