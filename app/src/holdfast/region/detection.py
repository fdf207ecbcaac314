"""Decides when a standby agent considers the active region lost. Pure: no I/O, no clock.

It is lost when one of these has lasted for the detection time:

* NO_HEARTBEAT: neither the witness nor a majority of the replicas gets a heartbeat, and the region shows no quorum.
* NO_LEASE: a majority of its nodes report that no worker has a lease. A region that accepts connections but cannot open
  any still has its quorum and replicates its heartbeats, yet serves nothing.

Each second, a worker without a lease extends the report on its region's nodes, and a worker with one deletes it
(region_lease_report.lua). So a report grows old only while some worker runs and none has a lease.

A wrong verdict costs a needless failover or an outage, never two active regions: that is up to region/lease.py.
"""

from __future__ import annotations

from collections.abc import Collection, Iterable, Mapping
from typing import NamedTuple

from ..nodes.guard import VOTING
from ..nodes.status import Status, Statuses, majority
from ..settings import LEASED
from .lease import LEASE_SEC, switch, voters

NO_HEARTBEAT, NO_LEASE = "no_heartbeat", "no_lease"
#: One polling round counts as at most this many seconds of silence: a longer gap means that the agent itself stalled.
MAX_STEP_SEC = 2.0
#: After this long without a replicated heartbeat, the agent also polls the active region's nodes.
SUSPECT_SEC = 2.0
#: A no-lease report is stale if no worker has extended it for this long. This is below the shortest detection time.
REPORT_GAP_MS = 3000
#: A server's CLIENT LIST; None if it did not answer.
Clients = Iterable[Mapping[str, str]] | None


class Loss(NamedTuple):
    cause: str
    seconds: float


class Silence:
    """Tracks how long each heartbeat has been unchanged. Time during which it was unreadable does not count."""

    def __init__(self) -> None:
        self._seen: dict[str, tuple[int, float]] = {}

    def observe(self, name: str, value: int | None, elapsed_sec: float) -> float:
        if value is None:
            return 0.0
        before, seconds = self._seen.get(name, (None, 0.0))
        seconds = seconds + min(elapsed_sec, MAX_STEP_SEC) if value == before else 0.0
        self._seen[name] = value, seconds
        return seconds


class Detector:
    """Detects the loss of the active region.

    Call ``observe`` once per round. While ``suspicious`` is set, poll the active region and pass the result to
    ``loss``.
    """

    def __init__(self, active_region: str, detection_sec: float) -> None:
        self._region, self._detection_sec = active_region, detection_sec
        self._silence, self._silent_sec = Silence(), 0.0
        self.suspicious = False

    def observe(self, own: Statuses, witness_beat: int | None, elapsed_sec: float) -> dict[str, float]:
        """Record this round's heartbeats. Return the seconds for which each replica has had no new heartbeat."""
        unchanged = {n: self._silence.observe(n, s.heartbeat_ms, elapsed_sec) for n, s in own.items()}
        replicas_sec = _of_majority(unchanged.values())
        self._silent_sec = min(replicas_sec, self._silence.observe("", witness_beat, elapsed_sec))
        self.suspicious = replicas_sec >= SUSPECT_SEC or any(s.no_lease for s in own.values())
        return unchanged

    def loss(self, own: Statuses, peers: Statuses) -> Loss | None:
        if self._silent_sec >= self._detection_sec and not _has_quorum(peers, self._region):
            return Loss(NO_HEARTBEAT, self._silent_sec)
        # Prefer each primary's no-lease report. Fall back to its replica, which may lag, if the primary is unreachable.
        nodes = {n: peers[n] if peers[n].reachable else replica for n, replica in own.items()}
        seconds = _of_majority([_reported_sec(node) for node in nodes.values()])
        return Loss(NO_LEASE, seconds) if seconds >= self._detection_sec and not switch(nodes).off else None


def _has_quorum(nodes: Statuses, region: str) -> bool:
    """Whether a majority of the region's nodes can vote.

    A restarted node counts only once it is confirmed, which may need a connection to the standby.
    """
    confirmed = [g for g in voters(nodes, region) if nodes[g.node].is_confirmed or not nodes[g.node].confirmed]
    return len(confirmed) >= majority(len(nodes))


def _reported_sec(node: Status) -> float:
    """For how long the node has reported that no worker has a lease; 0 if the report is missing or stale."""
    if node.no_lease is None or node.clock_ms is None or node.guard is None or node.guard.state not in VOTING:
        return 0.0
    first_ms, last_ms = node.no_lease
    return (last_ms - first_ms) / 1000 if abs(node.clock_ms - last_ms) <= REPORT_GAP_MS else 0.0


def _of_majority(seconds: Collection[float]) -> float:
    """Return the longest duration that a majority of the values in ``seconds`` reach or exceed."""
    return sorted(seconds)[-majority(len(seconds))]


def unreported_lease(witness: Clients, replicas: Collection[Clients]) -> bool:
    """Whether a worker of release 76714929 may hold a lease. Such workers never clear the no-lease report.

    They are recognized in CLIENT LIST by their last command: HGET on the witness, or HMGET on a replica. Workers of
    later releases end their polls with another command (nodes/poll.py).
    """

    def polled(clients: Clients, command: str) -> bool:
        return clients is None or any(
            (c["name"], c["cmd"]) == (LEASED, command) and int(c["idle"]) < LEASE_SEC for c in clients
        )

    return polled(witness, "hget") or sum(polled(clients, "hmget") for clients in replicas) >= majority(len(replicas))
