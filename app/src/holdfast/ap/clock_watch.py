"""Monitors the nodes' clocks, which generate AP versions. A node with a bad clock gets writes only as a last resort."""

from __future__ import annotations

import math
import time
from collections.abc import Callable
from functools import partial
from typing import Any

from ..locks import BriefLock
from ..nodes import scripts
from ..nodes.command import Answer
from ..nodes.pool import Nodes, Result
from ..telemetry.logs import LOG, event
from ..telemetry.metrics import Metrics
from . import clocks


class ClockWatch:
    """Tracks each node's clock offset.

    ``notify(event name, fields)`` receives CLOCK_BAD and CLOCK_GOOD for the audit log.
    """

    def __init__(
        self, nodes: Nodes, timeout_sec: float, drift_ms: int, notify: Callable[[str, dict[str, Any]], None]
    ) -> None:
        self._nodes, self._timeout, self._drift, self._notify = nodes, timeout_sec, drift_ms, notify
        self._offsets: dict[str, float | None] = dict.fromkeys(nodes.names)
        self._good = dict.fromkeys(nodes.names, True)
        #: Each node's last reading, and the one before it.
        self._readings: dict[str, tuple[clocks.Reading, clocks.Reading]] = {}
        self._lock = BriefLock()

    def order(self, nodes: tuple[str, ...]) -> tuple[str, ...]:
        """Sort nodes with good clocks first, and otherwise keep their order."""
        good = self._good
        return tuple(sorted(nodes, key=lambda n: not good[n]))

    def latest(self, node: str, until: float) -> int | None:
        """A lower bound in ms for the node's clock at the monotonic time ``until``, or None if it was never read.

        The bound holds unless the clock was set back since the last reading, about a second ago.
        """
        readings = self._readings.get(node)
        return None if readings is None else clocks.deadline(*readings, until * 1000)

    def record(self, node: str, reading: clocks.Reading) -> None:
        self._readings[node] = (reading, self._readings.get(node, (reading,))[0])

    def poll(self) -> None:
        """Read all clocks concurrently, and compare them once every read has finished. Never blocks."""
        sent = time.monotonic()
        readings: dict[str, clocks.Reading] = {}
        pending = set(self._nodes.names)

        def done(name: str, result: Result) -> None:
            received = time.monotonic()
            with self._lock:
                if isinstance(result, Answer):
                    readings[name] = clocks.reading(sent * 1000, received * 1000, float(result.value[0]))
                    self.record(name, readings[name])
                pending.remove(name)
                if not pending:
                    self._evaluate(readings)

        for name in self._nodes.names:
            self._nodes.send(name, scripts.CLOCK_READ, [], [], sent + self._timeout, partial(done, name))

    def _evaluate(self, readings: dict[str, clocks.Reading]) -> None:
        offsets = {n: clocks.offset(n, readings, self._drift) for n in self._nodes.names}
        before = self._good
        self._good = {n: clocks.good(before[n], offsets[n], self._drift) for n in self._nodes.names}
        self._offsets = offsets
        for name, is_good in self._good.items():
            if is_good != before[name]:
                ahead = offsets[name]
                fields = {"node": name, "ahead_ms": None if ahead is None else round(ahead)}
                event(LOG, 20 if is_good else 40, "CLOCK_GOOD" if is_good else "CLOCK_BAD", **fields)
                self._notify("CLOCK_GOOD" if is_good else "CLOCK_BAD", fields)

    def expose(self, metrics: Metrics) -> None:
        metrics.per_node(
            "node_clock_offset_ms",
            "How far the node's clock is ahead of the majority of the other nodes; NaN if unknown.",
            lambda: {n: math.nan if a is None else a for n, a in self._offsets.items()},
        )
        metrics.per_node(
            "node_clock_good",
            "0 if the node's clock is known to be bad: AP writes then go to another zone's node.",
            lambda: {n: float(g) for n, g in self._good.items()},
        )
