"""A combined view of the circuit breakers in all of an instance's workers, and temporary overrides.

Overrides are stored in a file (shared_state.py), which each worker reads at startup and within 0.1 s of a change. They
expire on time even in a worker that can no longer read the file.
"""

from __future__ import annotations

import logging
import os
import time
from collections.abc import Callable
from datetime import UTC, datetime
from typing import Any

from ..errors import BadRequest, NotFound
from ..nodes.breaker import State
from ..nodes.pool import Nodes
from ..telemetry.logs import LOG, event
from .shared_state import NEVER_FORCED, Force, SharedState

#: How often a worker republishes unchanged breaker states, to update its call counts and show that it is alive.
PUBLISH_SEC = 1.0
MAX_SECONDS = 3600
AUTO = "AUTO"
STATES = (State.OPEN.name, State.CLOSED.name, AUTO)


def parse(body: Any) -> tuple[str, int]:
    """Parse an override request's JSON body into (state, seconds). Seconds is 0 for AUTO. Raises BadRequest."""
    if not isinstance(body, dict):
        raise BadRequest('send a JSON object such as {"state": "OPEN", "seconds": 300}')
    unknown = sorted(set(map(str, body)) - {"state", "seconds"})
    if unknown:
        raise BadRequest(f"unknown field {unknown[0][:40]!r}; valid fields are state and seconds")
    state, seconds = body.get("state"), body.get("seconds")
    if state not in STATES:
        raise BadRequest(f"state must be one of {', '.join(STATES)}")
    if state == AUTO:
        return AUTO, 0
    if type(seconds) is not int or not 1 <= seconds <= MAX_SECONDS:
        raise BadRequest(f"seconds must be a whole number from 1 to {MAX_SECONDS}")
    return state, seconds


class BreakerAdmin:
    """Applies overrides to this worker's breakers, and shares their states with the other workers.

    The thread that monitors the nodes calls ``tick``, which never raises. ``audit`` takes an event name and fields.

    ``on_publish`` is called whenever this worker publishes its view. ``alone``: this is the only worker.
    """

    def __init__(
        self,
        nodes: Nodes,
        shared: SharedState,
        audit: Callable[..., None],
        on_publish: Callable[[], None] = lambda: None,
        alone: bool = False,
    ) -> None:
        self._nodes, self._shared, self._audit = nodes, shared, audit
        self._on_publish, self._alone = on_publish, alone
        self._mark: tuple[int, int] | None = None
        self._published_at = float("-inf")
        self._published: tuple[Any, ...] = ()
        self._failed = False

    def force(self, node: str, state: str, seconds: int, actor: str, client: str) -> dict[str, Any]:
        """Override a breaker in all workers, or clear the override (AUTO). Returns the node's view. Raises NotFound."""
        if node not in self._nodes.breakers:
            raise NotFound(f"no such node; valid nodes are {', '.join(self._nodes.names)}")
        who = {"node": node, "actor": actor, "client": client}
        if state == AUTO:
            before = self._shared.force(node, None)
            if before is not None:
                self._audit("BREAKER_RELEASED", **who, state=before.state, why="released")
        else:
            self._shared.force(node, Force(state, time.time() + seconds, actor))
            self._audit("BREAKER_FORCED", **who, state=state, seconds=seconds)
        self._apply(time.monotonic())
        self._publish(time.monotonic())
        return self.view()[node]

    def tick(self, now: float) -> None:
        """Apply overrides, and publish this worker's breaker states on every change and once a second."""
        if self._alone and self._mark == NEVER_FORCED:
            return
        try:
            if self._shared.changed() != self._mark:
                self._apply(now)
            shown = tuple((b.state, b.forced) for b in self._nodes.breakers.values())
            if shown != self._published or now - self._published_at >= PUBLISH_SEC:
                for node, ended in self._shared.drop_expired().items():
                    self._audit("BREAKER_RELEASED", node=node, actor=ended.actor, state=ended.state, why="time is over")
                self._publish(now)
            self._failed = False
        except Exception as error:
            # Do not raise: if the thread that monitors the nodes died, no breaker would ever close again.
            if not self._failed:
                LOG.error("BREAKER_BOARD_ERROR", exc_info=error)
            self._failed = True

    def view(self) -> dict[str, dict[str, Any]]:
        """Per node: the details from the worker in the worst state, any override, and each worker's state."""
        forced = self._shared.forced()
        views = [v for v in self._shared.workers() if v["pid"] != os.getpid()] + [self._own(time.monotonic())]
        shown: dict[str, dict[str, Any]] = {}
        for node in self._nodes.names:
            workers = [{"pid": v["pid"], **v["nodes"][node]} for v in views if node in v["nodes"]]
            worst = max(workers, key=lambda w: State[w["state"]])
            force = forced.get(node)
            shown[node] = {
                **{k: v for k, v in worst.items() if k != "pid"},
                "guard": self._nodes.guard_state(node),
                "forced": None if force is None else {"state": force.state, "until": _iso(force.until)},
                "workers": sorted(workers, key=lambda w: w["pid"]),
            }
        return shown

    def _apply(self, now: float) -> None:
        self._mark = self._shared.changed()
        forced = self._shared.forced()
        for node, breaker in self._nodes.breakers.items():
            before, force = breaker.state, forced.get(node)
            if force is not None:
                breaker.force(State[force.state], now, now + force.until - time.time())
            elif breaker.forced:
                breaker.release(now)
            if breaker.state is not before:
                fields = {"node": node, "old": before.name, "new": breaker.state.name, "forced": force is not None}
                event(LOG, logging.WARNING, "BREAKER_CHANGE", **fields)

    def _publish(self, now: float) -> None:
        self._published = tuple((b.state, b.forced) for b in self._nodes.breakers.values())
        self._published_at = now
        self._on_publish()
        self._shared.publish(self._own(now))

    def _own(self, now: float) -> dict[str, Any]:
        wall = time.time()

        def stamp(at: float | None) -> str | None:
            return None if at is None else _iso(wall - (now - at))

        nodes = {}
        for name, breaker in self._nodes.breakers.items():
            status = breaker.status(now)
            nodes[name] = {
                "state": status.state.name,
                "last_failure": status.last_failure,
                "reasons": status.reasons,
                "since": stamp(status.since),
                "next_probe": stamp(status.next_probe),
                "window": {"calls": status.calls, "failures": status.failures},
            }
        return {"pid": os.getpid(), "nodes": nodes}


def _iso(wall: float) -> str:
    return datetime.fromtimestamp(wall, UTC).isoformat(timespec="milliseconds")
